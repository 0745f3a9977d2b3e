package io.tidemark.log.segment;

import java.util.ArrayList;
import java.util.List;

/**
 * An LRU bound on the mappings and index memory of inactive segments. Leases survive eviction. Thread-safe; no segment
 * lock is taken while the cache lock is held.
 */
public final class MappingCache {
    private final int mappingsMax;
    private final long indexBytesMax;
    private final IndexMemory memory = new IndexMemory();
    private final List<Segment> mapped = new ArrayList<>();
    private int ticks;

    public MappingCache(int mappingsMax, long indexBytesMax) {
        this.mappingsMax = mappingsMax;
        this.indexBytesMax = indexBytesMax;
    }

    IndexMemory memory() {
        return memory;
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
        mapped.remove(segment);
        mapped.add(segment);
        long bytes = 0;
        for (int i = 0; i < mapped.size(); i++) {
            bytes += mapped.get(i).indexBytes();
        }
        List<Segment> victims = List.of();
        while (mapped.size() > 1 && (mapped.size() > mappingsMax || bytes > indexBytesMax)) {
            final Segment victim = mapped.remove(oldest());
            bytes -= victim.indexBytes();
            if (victims.isEmpty()) {
                victims = new ArrayList<>();
            }
            victims.add(victim);
        }
        return victims;
    }

    /** The place of the least recently used segment, apart from the last one. */
    private int oldest() {
        int oldest = 0;
        for (int i = 1; i < mapped.size() - 1; i++) {
            // A difference, because the ticks may wrap.
            if (mapped.get(i).lastUsed() - mapped.get(oldest).lastUsed() < 0) {
                oldest = i;
            }
        }
        return oldest;
    }

    synchronized void remove(Segment segment) {
        mapped.remove(segment);
    }

    public synchronized int size() {
        return mapped.size();
    }
}
