package io.tidemark.client.internal.listener;

import io.tidemark.client.Admin;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.IsolationLevel;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.log.TopicPartition;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongBinaryOperator;
import java.util.function.Supplier;
import java.util.function.ToIntBiFunction;

/** Counts the records in a member's partitions of its retry topic, and deletes the finished ones. Thread-safe. */
public final class WaitingRecords {
    private static final Duration POLL_TIMEOUT = Duration.ofMillis(100);
    private static final int EMPTY_POLLS_MAX = 600;
    private static final ConsumerConfig CONFIG = ConsumerConfig.builder()
            .isolationLevel(IsolationLevel.READ_COMMITTED)
            .build();

    /** The number of records between two offsets of a partition. */
    private record Count(long from, long to, long records) {}

    private final Admin admin;
    private final Function<ConsumerConfig, Consumer> newConsumer;
    private final ToIntBiFunction<TopicPartition, Long> epochBefore;
    private final ListenerSettings settings;

    /** For each assigned partition of the retry topic, the offset below which this member has finished its records. */
    private final Supplier<Map<TopicPartition, Long>> finishedBelow;

    private final Map<TopicPartition, Count> counts = new ConcurrentHashMap<>();

    WaitingRecords(
            Admin admin,
            Function<ConsumerConfig, Consumer> newConsumer,
            ToIntBiFunction<TopicPartition, Long> epochBefore,
            ListenerSettings settings,
            Supplier<Map<TopicPartition, Long>> finishedBelow) {
        this.admin = admin;
        this.newConsumer = newConsumer;
        this.epochBefore = epochBefore;
        this.settings = settings;
        this.finishedBelow = finishedBelow;
    }

    long total() {
        return counts.values().stream().mapToLong(Count::records).sum();
    }

    /** Blocks. Only one thread may call it. */
    void maintain() {
        final Map<TopicPartition, Long> owned = finishedBelow.get();
        counts.keySet().retainAll(owned.keySet());
        if (owned.isEmpty()) {
            return;
        }
        try (Consumer reader = newConsumer.apply(settings.consumer())) {
            final Map<TopicPartition, OffsetAndMetadata> committed = reader.committed(owned.keySet());
            final Map<TopicPartition, Long> starts = reader.beginningOffsets(committed.keySet());
            final Map<TopicPartition, Long> ends = reader.endOffsets(committed.keySet());
            committed.forEach((partition, at) -> {
                final long start = starts.getOrDefault(partition, 0L);
                final long from = Math.max(start, at.offset());
                counts.put(
                        partition, recount(partition, start, from, Math.max(from, ends.getOrDefault(partition, 0L))));
            });
            // Read again, because a loss of records may have lowered it meanwhile.
            final Map<TopicPartition, Long> finished = finishedBelow.get();
            committed.forEach((partition, at) -> {
                // An offset that was reset is no proof that the records below it are finished.
                final long end = Math.min(at.offset(), finished.getOrDefault(partition, 0L));
                if (end > starts.getOrDefault(partition, 0L) && isInLog(partition, at)) {
                    admin.deleteRecords(partition.topic(), partition.partition(), end);
                }
            });
        }
    }

    /**
     * Returns false if the log may have lost records below the position. Suppose that the listener has finished the
     * copies below 30, and reads nothing while the next one waits for its delay. A power failure ends the log at 20,
     * and new copies fill it up to 35. Deleting below 30 would remove ten copies that were never retried. Their later
     * epoch reveals them.
     */
    private boolean isInLog(TopicPartition partition, OffsetAndMetadata position) {
        final int epoch = epochBefore.applyAsInt(partition, position.offset());
        return epoch >= 0 && epoch <= position.leaderEpoch();
    }

    /** Transactions also use offsets for markers, so this reads what has arrived and left since the last round. */
    private Count recount(TopicPartition partition, long logStart, long from, long to) {
        if (!settings.isTransactional()) {
            return new Count(from, to, to - from);
        }
        final LongBinaryOperator read =
                (first, end) -> count(newConsumer, partition, first, end, Thread.currentThread()::isInterrupted);
        final Count last = counts.get(partition);
        if (last == null || last.from < logStart || last.from > from || last.to <= from || last.to > to) {
            return new Count(from, to, read.applyAsLong(from, to));
        }
        return new Count(from, to, last.records + read.applyAsLong(last.to, to) - read.applyAsLong(last.from, from));
    }

    /** Counts the committed records between two offsets. Once it must stop, each unread offset counts as one. */
    public static long count(
            Function<ConsumerConfig, Consumer> newConsumer,
            TopicPartition name,
            long from,
            long to,
            BooleanSupplier mustStop) {
        if (from >= to) {
            return 0;
        }
        try (Consumer consumer = newConsumer.apply(CONFIG)) {
            consumer.assign(List.of(name));
            consumer.seek(name, from);
            final long[] count = {0};
            int emptyPolls = 0;
            while (consumer.position(name) < to && emptyPolls < EMPTY_POLLS_MAX && !mustStop.getAsBoolean()) {
                final int polled = consumer.poll(POLL_TIMEOUT, record -> count[0] += record.offset() < to ? 1 : 0);
                emptyPolls = polled == 0 ? emptyPolls + 1 : 0;
            }
            return count[0] + Math.max(0, to - consumer.position(name));
        }
    }
}
