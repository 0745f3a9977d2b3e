package io.tidemark.coordinator.service;

import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.wire.GroupOffset;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.TransactionRequest;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a coordinator from acknowledging a change to the offsets of a fsynced topic while its own partition has fewer
 * replicas in sync than that topic requires.
 */
final class CommitReplication {

    private CommitReplication() {}

    /** Returns why the request cannot be acknowledged under this state of the coordinator's partition, or null. */
    static @Nullable String shortfall(GroupRequest request, PartitionState own, ClusterImage image) {
        if (request instanceof GroupRequest.Commit commit) {
            return shortfall(commit.offsets(), own, image);
        }
        if (request instanceof TransactionRequest.Add add) {
            return shortfall(add.partitions(), own, image);
        }
        if (request instanceof GroupRequest.DeleteOffsets delete) {
            return shortfall(delete.offsets(), own, image);
        }
        return null;
    }

    private static @Nullable String shortfall(List<GroupOffset> offsets, PartitionState own, ClusterImage image) {
        for (GroupOffset offset : offsets) {
            TopicState topic = image.topic(offset.topicId()).orElse(null);
            if (topic == null || !topic.raisesGroupsTopic()) {
                continue;
            }
            int replicas = replicas(topic, offset.partition(), image);
            int minIsr = Math.min(topic.minIsrOf(replicas), replicas);
            if (own.isr().size() < minIsr) {
                return "too few replicas are in sync for the offsets of a fsynced topic (topic=" + topic.name()
                        + ", minIsr=" + minIsr + ", inSync=" + own.isr().size()
                        + "); start the missing brokers, or lower that topic's min.isr";
            }
        }
        return null;
    }

    private static int replicas(TopicState topic, int partition, ClusterImage image) {
        return partition < 0
                ? 1
                : image.partition(new PartitionId(topic.topicId(), partition))
                        .map(known -> known.state().assignment().size())
                        .orElse(1);
    }
}
