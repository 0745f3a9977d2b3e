package io.tidemark.log.store;

import io.tidemark.log.LogStoreConfig;
import io.tidemark.log.segment.MappingCache;
import io.tidemark.log.segment.SegmentScrubber;
import io.tidemark.log.state.BuilderPool;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** The memory and mappings that the logs of one or more stores share. Thread-safe. */
public final class StoreBudgets {
    private final LogStoreConfig limits;
    private final BuilderPool builders = new BuilderPool();
    private final AtomicReference<byte @Nullable []> scrubBuffer = new AtomicReference<>();
    private final Map<Boolean, MappingCache> caches = new HashMap<>();

    // Sums over the stores, each of which adds the change of its part.
    final AtomicInteger stores = new AtomicInteger();
    final AtomicLong activeIndexBytes = new AtomicLong();
    final AtomicLong closedSegments = new AtomicLong();
    final AtomicLong writers = new AtomicLong();

    public StoreBudgets(LogStoreConfig limits) {
        this.limits = limits;
    }

    /** Returns whether a configuration has the limits of these budgets. */
    public boolean matches(LogStoreConfig config) {
        return config.mappingsMax() == limits.mappingsMax()
                && config.indexMemoryBytes() == limits.indexMemoryBytes()
                && config.segmentMemoryBytes() == limits.segmentMemoryBytes()
                && config.writersMax() == limits.writersMax();
    }

    LogStoreConfig limits() {
        return limits;
    }

    public BuilderPool builders() {
        return builders;
    }

    /** Returns the cache for disks on which files can be mapped, or for the others. */
    public synchronized MappingCache cache(boolean canMap) {
        return caches.computeIfAbsent(
                canMap, unused -> new MappingCache(limits.mappingsMax(), limits.indexMemoryBytes(), canMap));
    }

    byte[] takeScrubBuffer() {
        final byte[] idle = scrubBuffer.getAndSet(null);
        return idle == null ? new byte[SegmentScrubber.PIECE_BYTES] : idle;
    }

    void giveBack(byte[] buffer) {
        scrubBuffer.set(buffer);
    }
}
