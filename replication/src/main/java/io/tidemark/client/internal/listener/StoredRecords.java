package io.tidemark.client.internal.listener;

import io.tidemark.client.Client;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.IsolationLevel;
import io.tidemark.client.OffsetReset;
import io.tidemark.client.TidemarkException;
import io.tidemark.log.TopicPartition;
import io.tidemark.wire.ErrorCode;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;

/** Reads the records that a topic has now, one partition after the other. */
public final class StoredRecords {
    private static final Duration POLL_TIMEOUT = Duration.ofMillis(100);
    private static final int EMPTY_POLLS_MAX = 600;
    private static final int RECORDS_PER_POLL = 500;

    private StoredRecords() {}

    /**
     * Passes at most {@code max} committed records to the action, in lists from one partition.
     *
     * @param action returns whether it wants more
     */
    public static void read(Client client, String topic, long max, Predicate<List<ConsumedRecord>> action) {
        read(client, topic, IsolationLevel.READ_COMMITTED, max, action);
    }

    static void read(
            Client client, String topic, IsolationLevel level, long max, Predicate<List<ConsumedRecord>> action) {
        ConsumerConfig config = ConsumerConfig.builder()
                .isolationLevel(level)
                .autoOffsetReset(OffsetReset.EARLIEST)
                .maxPollRecords(RECORDS_PER_POLL)
                .build();
        try (Consumer consumer = client.consumer(config)) {
            List<TopicPartition> partitions = client.admin().describeTopic(topic).partitions().stream()
                    .map(partition -> new TopicPartition(topic, partition.partition()))
                    .toList();
            // Records that are sent back can become dead letters again meanwhile.
            Map<TopicPartition, Long> ends = consumer.endOffsets(partitions);
            long left = max;
            for (TopicPartition name : partitions) {
                long end = Objects.requireNonNull(ends.get(name));
                consumer.assign(List.of(name));
                while (left > 0 && consumer.position(name) < end) {
                    List<ConsumedRecord> records = next(consumer, name).stream()
                            .filter(record -> record.offset() < end)
                            .limit(left)
                            .toList();
                    left -= records.size();
                    if (!records.isEmpty() && !action.test(records)) {
                        return;
                    }
                }
            }
        }
    }

    /** Polls until the position has moved, which markers can cause without a record. */
    private static List<ConsumedRecord> next(Consumer consumer, TopicPartition name) {
        long position = consumer.position(name);
        for (int polls = 0; polls < EMPTY_POLLS_MAX; polls++) {
            List<ConsumedRecord> records = consumer.poll(POLL_TIMEOUT);
            if (consumer.position(name) != position) {
                return records;
            }
        }
        throw new TidemarkException(
                ErrorCode.REQUEST_TIMED_OUT,
                "timed out reading: partition=" + name + ", offset=" + position
                        + "; check its leader with 'topic describe'",
                null);
    }
}
