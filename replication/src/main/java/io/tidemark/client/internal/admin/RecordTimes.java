package io.tidemark.client.internal.admin;

import io.tidemark.client.internal.agent.ClientAgent;
import io.tidemark.log.TopicPartition;
import io.tidemark.wire.Schema;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;
import org.agrona.collections.Long2LongHashMap;
import org.agrona.collections.LongHashSet;
import org.jspecify.annotations.Nullable;

/**
 * The last record of partitions, and the timestamps at the offsets where groups continue. The caller names what it
 * wants, calls {@link ClusterReader#read}, and then takes the results. One thread at a time.
 *
 * @param <K> identifies a partition
 */
public final class RecordTimes<K> {
    /** Stands for a timestamp that is unknown, or that the record does not have. */
    public static final long NONE = -1;

    private static final class Partition {
        private final long endOffset;
        private final LongHashSet wanted = new LongHashSet();
        private final Long2LongHashMap timestamps = new Long2LongHashMap(NONE);
        private long recordEnd = NONE;
        private long lastTimestamp = NONE;

        Partition(long endOffset) {
            this.endOffset = endOffset;
        }
    }

    /** One of the requests for a partition. */
    record Part<K>(K partition, int from) {}

    private final Map<K, Partition> partitions = new HashMap<>();

    /** Asks for the last record below the high watermark. */
    public void wantLast(K partition, long highWatermark) {
        partitions.computeIfAbsent(partition, key -> new Partition(highWatermark));
    }

    /** Asks for the last record of each partition that is not empty. */
    public void wantLast(ClusterReader.Progress<K> progress) {
        progress.highWatermarks().forEach((key, end) -> {
            if (end > progress.logStart(key)) {
                wantLast(key, end);
            }
        });
    }

    /** Asks for the last record, and for the timestamp of the first one at or after an offset. */
    public void want(K partition, long highWatermark, long offset) {
        partitions
                .computeIfAbsent(partition, key -> new Partition(highWatermark))
                .wanted
                .add(offset);
    }

    Map<Part<K>, RecordTimesCall> calls(
            Function<K, @Nullable TopicPartition> names, ClientAgent.Context context, long deadlineNs) {
        final Map<Part<K>, RecordTimesCall> calls = new HashMap<>();
        partitions.forEach((key, partition) -> {
            final TopicPartition name = names.apply(key);
            final long[] offsets = partition.wanted.stream()
                    .mapToLong(Long::longValue)
                    .sorted()
                    .toArray();
            for (int from = 0; name != null && from < Math.max(1, offsets.length); from += Schema.RECORD_TIMES_MAX) {
                final long[] part =
                        Arrays.copyOfRange(offsets, from, Math.min(offsets.length, from + Schema.RECORD_TIMES_MAX));
                calls.put(
                        new Part<>(key, from),
                        new RecordTimesCall(name, partition.endOffset, part, context.metadata(), deadlineNs));
            }
        });
        return calls;
    }

    void onReply(Part<K> part, RecordTimesCall.Reply reply) {
        final Partition partition = partitions.get(part.partition());
        if (partition != null) {
            partition.recordEnd = reply.recordEnd();
            partition.lastTimestamp = reply.lastTimestamp();
            reply.timestamps().forEachLong(partition.timestamps::put);
        }
    }

    /** Returns the offset after the last record that was not aborted, or {@link #NONE} if that is unknown. */
    public long recordEnd(K key) {
        final Partition partition = partitions.get(key);
        return partition == null ? NONE : partition.recordEnd;
    }

    /** Returns false if only markers and aborted records are known to follow an offset. */
    public boolean mayHaveRecords(K key, long fromOffset) {
        return recordEnd(key) == NONE || fromOffset < recordEnd(key);
    }

    /**
     * Returns the largest timestamp in the batch of each partition's last record, or {@link #NONE} if it has no record.
     * A partition is missing if that is unknown.
     */
    public Map<K, Long> lastTimestamps(ClusterReader.Progress<K> progress) {
        final Map<K, Long> timestamps = new HashMap<>();
        progress.highWatermarks().forEach((key, end) -> {
            final Partition partition = partitions.get(key);
            if (end == progress.logStart(key) || recordEnd(key) != NONE) {
                timestamps.put(key, partition == null ? NONE : partition.lastTimestamp);
            }
        });
        return timestamps;
    }

    public long timestampFrom(K key, long offset) {
        final Partition partition = partitions.get(key);
        return partition == null ? NONE : partition.timestamps.get(offset);
    }
}
