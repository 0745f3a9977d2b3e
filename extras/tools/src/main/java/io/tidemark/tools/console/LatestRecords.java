package io.tidemark.tools.console;

import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.log.TopicPartition;
import io.tidemark.text.Cells;
import io.tidemark.tools.system.CommandFailure;
import io.tidemark.tools.system.Machine;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Finds the latest records of some partitions, for {@code consume --last}.
 *
 * <p>Ten offsets are not ten records: compaction leaves gaps, and transactions add markers. So this reads a window at
 * the end of each partition, and then ever larger ones before it. It stops in a partition at the first record that is
 * not among the latest.
 *
 * <p>Timestamps decide between partitions, and offsets within one. If a partition ends with the timestamps 90, 500 and
 * 95, the second record counts as 95. Otherwise it would be chosen, or printed, as if it came after the third.
 */
final class LatestRecords {
    private static final int WINDOW_GROWTH = 4;
    private static final int RECORD_OVERHEAD_BYTES = 200;

    private record Ranked(long time, ConsumedRecord record) {}

    /** The search in one partition. It is reading the offsets from {@code from} up to {@code to}. */
    private static final class Search {
        private final TopicPartition name;
        private final long start;
        private final Deque<ConsumedRecord> window = new ArrayDeque<>();
        private long from;
        private long to;
        private long earliestTime = Long.MAX_VALUE;
        private int ranked;
        private boolean hasEnough;

        Search(TopicPartition name, long start, long end) {
            this.name = name;
            this.start = start;
            this.from = end;
        }
    }

    private final Consumer consumer;
    private final Function<Consumer, List<ConsumedRecord>> poll;
    private final int count;
    private final Duration timeout;
    private final long bytesMax;
    private final Map<Integer, Search> searches = new HashMap<>();
    private final TreeSet<Ranked> latest = new TreeSet<>(Comparator.comparingLong(Ranked::time)
            .thenComparingLong(ranked -> ranked.record.offset())
            .thenComparingInt(ranked -> ranked.record.partition()));
    private long bytes;

    /** The search fails if no partition advances for {@code timeout}, or if it holds more than {@code bytesMax}. */
    LatestRecords(
            Consumer consumer,
            Function<Consumer, List<ConsumedRecord>> poll,
            int count,
            Duration timeout,
            long bytesMax) {
        this.consumer = consumer;
        this.poll = poll;
        this.count = count;
        this.timeout = timeout;
        this.bytesMax = bytesMax;
    }

    /** Returns the records, oldest first. The partitions must belong to one topic. */
    List<ConsumedRecord> find(Collection<TopicPartition> partitions) {
        Map<TopicPartition, Long> starts = consumer.beginningOffsets(partitions);
        consumer.endOffsets(partitions)
                .forEach((name, end) -> searches.put(
                        name.partition(), new Search(name, Objects.requireNonNull(starts.get(name)), end)));
        // With two more offsets, the first window usually reaches past a marker, and to a record that is too old.
        for (long length = count / Math.max(1, partitions.size()) + 2L; ; length *= WINDOW_GROWTH) {
            Map<Integer, Search> open = new HashMap<>(searches);
            open.values().removeIf(search -> search.hasEnough || search.ranked == count || search.from <= search.start);
            if (open.isEmpty()) {
                return latest.stream().map(Ranked::record).toList();
            }
            consumer.assign(open.values().stream().map(search -> search.name).toList());
            consumer.resume(consumer.assignment());
            for (Search search : open.values()) {
                search.to = search.from;
                search.from = Math.max(search.start, search.to - length);
                consumer.seek(search.name, search.from);
            }
            readWindows(open);
        }
    }

    private void readWindows(Map<Integer, Search> open) {
        long advancedAtNs = Machine.nanoTime();
        long lastPositions = -1;
        while (!open.isEmpty()) {
            poll.apply(consumer).forEach(record -> add(open.get(record.partition()), record));
            long positions = 0;
            for (Search search : List.copyOf(open.values())) {
                long position = consumer.position(search.name);
                positions += position;
                if (position >= search.to) {
                    consumer.pause(List.of(search.name));
                    open.remove(search.name.partition());
                    rank(search);
                }
            }
            if (positions != lastPositions) {
                lastPositions = positions;
                advancedAtNs = Machine.nanoTime();
            } else if (Machine.nanoTime() - advancedAtNs > timeout.toNanos()) {
                throw new CommandFailure("timed out reading the latest records: partitions="
                        + new TreeSet<>(open.keySet()) + "; check 'cluster describe', or raise --timeout");
            }
        }
    }

    private void add(@Nullable Search search, ConsumedRecord record) {
        if (search == null || record.offset() < search.from || record.offset() >= search.to) {
            return;
        }
        search.window.addLast(record);
        bytes += sizeOf(record);
        // If this record is too old, so are all before it in its partition.
        boolean isTooOld =
                latest.size() == count && Math.min(search.earliestTime, record.timestamp()) < latest.first().time;
        while (search.window.size() > (isTooOld ? 0 : count - search.ranked)) {
            bytes -= sizeOf(search.window.removeFirst());
            search.hasEnough = true;
        }
        if (bytes > bytesMax) {
            throw new CommandFailure("the latest records do not fit into memory: last=" + count + ", limit="
                    + Cells.size(bytesMax) + "; ask for fewer, or use --from 15m --timeout 5s instead");
        }
    }

    /** Moves a complete window to the latest records, and drops those that are now too old. */
    private void rank(Search search) {
        while (!search.window.isEmpty()) {
            ConsumedRecord record = search.window.removeLast();
            search.earliestTime = Math.min(search.earliestTime, record.timestamp());
            latest.add(new Ranked(search.earliestTime, record));
            search.ranked++;
            if (latest.size() > count) {
                ConsumedRecord dropped =
                        Objects.requireNonNull(latest.pollFirst()).record();
                bytes -= sizeOf(dropped);
                Objects.requireNonNull(searches.get(dropped.partition())).hasEnough = true;
            }
        }
    }

    private static long sizeOf(ConsumedRecord record) {
        return RECORD_OVERHEAD_BYTES
                + length(record.key())
                + length(record.value())
                + record.headers().stream()
                        .mapToLong(header -> RECORD_OVERHEAD_BYTES + header.keyBytes().length + length(header.value()))
                        .sum();
    }

    private static long length(byte @Nullable [] bytes) {
        return bytes == null ? 0 : bytes.length;
    }
}
