package io.tidemark.log.segment;

import io.tidemark.log.io.SystemFileSystem;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;

/**
 * An LRU bound on the mappings and index memory of inactive segments, and the other memory that a store's segments
 * share. Leases survive eviction. Thread-safe; no segment lock is taken while the cache lock is held.
 */
public final class MappingCache {
    /** The most that a read copies, unless its first batch is larger. It fits the smallest region of G1. */
    static final int COPY_BYTES_MAX = 1_000_000;

    private static final int COPY_BYTES_MIN = 16 << 10;
    /** While open slices hold this much, reads copy only {@link #COPY_BYTES_MIN} or one batch. */
    private static final int COPIED_BYTES_MAX = 4 << 20;

    private static final int ENLARGED_PART = 8;
    private static final int ENLARGED_BYTES_MAX = 1 << 30;

    private final int mappingsMax;
    private final long indexBytesMax;
    private final IndexMemory memory;
    /** Each with the size of its indexes when it was last added. {@link IndexMemory} limits those that still grow. */
    private final Map<Segment, Long> mapped = new LinkedHashMap<>();
    /** As many as were ever in use at once. Guarded by itself. */
    private final ArrayDeque<ChannelWriter> channelWriters = new ArrayDeque<>();

    private final AtomicLong enlargedSegments = new AtomicLong();
    private final boolean canMap;
    private final AtomicLong copiedBytes = new AtomicLong();
    private volatile boolean isEnlarging;
    private int ticks;
    private long countedBytes;

    /** Unless {@code canMap}, the limit applies to files open for readers, and is at most an eighth of all. */
    public MappingCache(int mappingsMax, long indexBytesMax, boolean canMap) {
        this.canMap = canMap;
        this.mappingsMax = canMap ? mappingsMax : (int) Math.min(mappingsMax, SystemFileSystem.openFilesMax() / 8);
        this.indexBytesMax = indexBytesMax;
        this.memory = new IndexMemory(indexBytesMax);
    }

    public IndexMemory memory() {
        return memory;
    }

    public boolean canMap() {
        return canMap;
    }

    /** Claims heap for a copy, unless open slices hold too much. A small copy is always granted. */
    boolean tryTakeCopyBytes(int bytes) {
        if (copiedBytes.addAndGet(bytes) > 2 * COPIED_BYTES_MAX && bytes > COPY_BYTES_MIN) {
            giveBackCopyBytes(bytes);
            return false;
        }
        return true;
    }

    void giveBackCopyBytes(int bytes) {
        copiedBytes.addAndGet(-bytes);
    }

    int copyBytesMax() {
        return (int) Math.max(COPY_BYTES_MIN, Math.min(COPY_BYTES_MAX, COPIED_BYTES_MAX - copiedBytes.get()));
    }

    ChannelWriter takeChannelWriter() {
        synchronized (channelWriters) {
            return channelWriters.isEmpty() ? new ChannelWriter() : channelWriters.pop();
        }
    }

    void giveBack(ChannelWriter writer) {
        synchronized (channelWriters) {
            channelWriters.push(writer);
        }
    }

    public void enlargeSegments(boolean isDue) {
        isEnlarging = isDue;
    }

    /** Returns whether the closed segments exceed their share of the heap. */
    public boolean isEnlarging() {
        return isEnlarging;
    }

    /**
     * Returns the size for a log's active segment. While the store has too many segments, that is at least an eighth of
     * the log, so that their number grows only with the logarithm of the data.
     */
    public int segmentBytes(int configured, LogView log) {
        final int enlarged = isEnlarging ? (int) Math.min(ENLARGED_BYTES_MAX, log.sizeBytes() / ENLARGED_PART) : 0;
        if (enlarged <= configured) {
            return configured;
        }
        enlargedSegments.incrementAndGet();
        return enlarged;
    }

    public long enlargedSegments() {
        return enlargedSegments.get();
    }

    /** Returns the heap of all indexes and unused pages. */
    public long indexBytes() {
        return cachedIndexBytes() + memory.activeAndFreeBytes();
    }

    private synchronized long cachedIndexBytes() {
        long bytes = 0;
        for (final Segment segment : mapped.keySet()) {
            bytes += segment.indexBytes();
        }
        return bytes;
    }

    /** A number that grows with the use of mappings. Races only make the order of use less exact. */
    int tick() {
        return ++ticks;
    }

    /** Registers a segment and evicts others if over the limit. The caller must not hold a segment lock. */
    void add(Segment segment) {
        for (final Segment victim : addAndChoose(segment)) {
            victim.evict();
        }
    }

    private synchronized List<Segment> addAndChoose(Segment segment) {
        final long bytes = segment.indexBytes();
        remove(segment);
        mapped.put(segment, bytes);
        countedBytes += bytes;
        final List<Segment> victims = new ArrayList<>();
        while (mapped.size() > 1 && (mapped.size() > mappingsMax || countedBytes > indexBytesMax)) {
            final Segment victim = oldestExcept(segment);
            victims.add(victim);
            remove(victim);
        }
        return victims;
    }

    /** Returns the least recently used of the other segments. */
    private Segment oldestExcept(Segment newest) {
        Segment oldest = newest;
        for (final Segment each : mapped.keySet()) {
            // A difference, because the ticks may wrap.
            if (each != newest && (oldest == newest || each.lastUsed() - oldest.lastUsed() < 0)) {
                oldest = each;
            }
        }
        return oldest;
    }

    synchronized void remove(Segment segment) {
        final Long bytes = mapped.remove(segment);
        countedBytes -= bytes == null ? 0 : bytes;
    }
}
