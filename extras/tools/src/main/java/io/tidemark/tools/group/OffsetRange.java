package io.tidemark.tools.group;

import io.tidemark.client.Client;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.IsolationLevel;
import io.tidemark.log.TopicPartition;
import io.tidemark.tools.system.CommandFailure;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/** The log start offset and the high watermark of a partition. */
record OffsetRange(TopicPartition name, long start, long end) {
    /** Opens a consumer for which a range also covers the records of open transactions, as a group's lag does. */
    static Consumer openReader(Client client) {
        return client.consumer(ConsumerConfig.builder()
                .isolationLevel(IsolationLevel.READ_UNCOMMITTED)
                .build());
    }

    static Map<TopicPartition, OffsetRange> read(Consumer consumer, Collection<TopicPartition> partitions) {
        Map<TopicPartition, Long> starts = consumer.beginningOffsets(partitions);
        Map<TopicPartition, OffsetRange> ranges = new HashMap<>();
        consumer.endOffsets(partitions)
                .forEach((name, end) ->
                        ranges.put(name, new OffsetRange(name, Objects.requireNonNull(starts.get(name)), end)));
        return ranges;
    }

    /** Returns the offset if a consumer can start there. */
    long require(long offset) {
        if (offset < start || offset > end) {
            throw new CommandFailure("the offset is outside the log: partition=" + name + ", offset=" + offset
                    + ", startOffset=" + start + ", endOffset=" + end + "; choose another offset or --partition");
        }
        return offset;
    }
}
