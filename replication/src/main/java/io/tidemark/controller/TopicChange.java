package io.tidemark.controller;

import io.tidemark.metadata.image.TopicState;
import io.tidemark.partition.PartitionState;
import java.util.List;

/**
 * A topic to store, with the states of its new partitions, which are numbered from {@code firstPartition}.
 *
 * @param basisRevision the revision that the change replaces, or -1 for a new topic
 */
public record TopicChange(TopicState topic, int basisRevision, int firstPartition, List<PartitionState> partitions) {
    public TopicChange {
        partitions = List.copyOf(partitions);
    }

    public boolean isNew() {
        return topic.revision() == 0;
    }
}
