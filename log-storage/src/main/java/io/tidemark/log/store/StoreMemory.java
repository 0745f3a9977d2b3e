package io.tidemark.log.store;

import io.tidemark.log.LogStoreMemory;
import io.tidemark.log.core.OpenLog;
import io.tidemark.log.io.internal.Warnings;
import io.tidemark.log.segment.MappingCache;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Bounds the heap that grows with a store's data. The largest indexes of active segments are made evictable by rolling
 * them, and a store with too many segments makes new ones larger. Maintenance thread only, except for {@link #use}.
 */
public final class StoreMemory {
    /** A closed segment without its indexes. */
    private static final int SEGMENT_BYTES = 256;
    /** Rolling a segment with smaller indexes would save too little. */
    private static final int ROLLED_INDEX_BYTES_MIN = 8 * 1024;

    private static final int ROLLS_AT_ONCE_MAX = 64;

    private record Active(OpenLog log, long indexBytes) {}

    private final MappingCache cache;
    private final StoreBudgets budgets;
    private final long segmentBytesMax;
    private final Path directory;
    private final AtomicLong earlyRolls = new AtomicLong();
    private boolean hasWarned;
    private volatile long segmentBytes;

    // This store's parts of the budgets.
    private boolean isCounted;
    private long ownIndexBytes;
    private long ownSegments;
    private long ownWriters;

    public StoreMemory(MappingCache cache, StoreBudgets budgets, Path directory) {
        this.cache = cache;
        this.budgets = budgets;
        this.segmentBytesMax = budgets.limits().segmentMemoryBytes();
        this.directory = directory;
    }

    /** Measures all open logs, and returns the number of work items. */
    int run(List<OpenLog> logs, long nowMs) {
        long indexBytes = 0;
        long closedSegments = 0;
        long writers = 0;
        for (int i = 0; i < logs.size(); i++) {
            final OpenLog log = logs.get(i);
            indexBytes += log.view().active().indexBytes();
            closedSegments += log.view().segmentCount() - 1;
            writers += log.active().isWriting() ? 1 : 0;
        }
        report(true, indexBytes, closedSegments, writers);
        segmentBytes = budgets.closedSegments.get() * SEGMENT_BYTES;
        cache.enlargeSegments(segmentBytes > segmentBytesMax);
        if (segmentBytes > segmentBytesMax && !hasWarned && isAboveAverage(closedSegments, budgets.closedSegments)) {
            hasWarned = true;
            Warnings.ofStore(
                    "too many segments for the memory limit, so new ones are larger than configured: directory="
                            + directory + ", segments=" + closedSegments + ", limitBytes=" + segmentBytesMax
                            + "; raise the segment size, or segmentMemoryBytes (a broker's memory.bytes)");
        }
        final long excess = cache.memory().measuredActive(budgets.activeIndexBytes.get());
        return excess > 0 && isAboveAverage(indexBytes, budgets.activeIndexBytes)
                ? rollLargest(logs, excess, nowMs)
                : 0;
    }

    private boolean isAboveAverage(long own, AtomicLong sum) {
        return own * budgets.stores.get() >= sum.get();
    }

    private void report(boolean isOpen, long indexBytes, long segments, long writers) {
        budgets.stores.addAndGet((isOpen ? 1 : 0) - (isCounted ? 1 : 0));
        budgets.activeIndexBytes.addAndGet(indexBytes - ownIndexBytes);
        budgets.closedSegments.addAndGet(segments - ownSegments);
        budgets.writers.addAndGet(writers - ownWriters);
        isCounted = isOpen;
        ownIndexBytes = indexBytes;
        ownSegments = segments;
        ownWriters = writers;
    }

    /** Returns how many logs of the budgets have an open segment. */
    long writers() {
        return budgets.writers.get();
    }

    /** Returns whether the stores that share the budgets have more writers than they may keep idle. */
    boolean hasTooManyWriters() {
        return budgets.writers.get() > budgets.limits().writersMax();
    }

    /** Returns this store's parts to the budgets. */
    public void close() {
        report(false, 0, 0, 0);
    }

    private int rollLargest(List<OpenLog> logs, long excessBytes, long nowMs) {
        final List<Active> largest = logs.stream()
                .filter(log -> !log.isFailed())
                .map(log -> new Active(log, log.view().active().indexBytes()))
                .filter(active -> active.indexBytes >= ROLLED_INDEX_BYTES_MIN)
                .sorted(Comparator.comparingLong(Active::indexBytes).reversed())
                .limit(ROLLS_AT_ONCE_MAX)
                .toList();
        int work = 0;
        long left = excessBytes;
        for (int i = 0; i < largest.size() && left > 0; i++) {
            final Active active = largest.get(i);
            left -= active.indexBytes;
            // Otherwise its owner has probably been asked already.
            if (!active.log.active().hasRequests()) {
                earlyRolls.incrementAndGet();
                work += active.log.tryRoll(true, nowMs);
            }
        }
        return work;
    }

    /** Thread-safe. */
    public LogStoreMemory use(long cleanerBytes) {
        return new LogStoreMemory(
                cache.indexBytes(), earlyRolls.get(), segmentBytes, cache.enlargedSegments(), cleanerBytes);
    }
}
