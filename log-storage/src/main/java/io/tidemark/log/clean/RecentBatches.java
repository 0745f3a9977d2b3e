package io.tidemark.log.clean;

import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Tracks the last batches of each idempotent producer. Compaction keeps their headers, because a broker rebuilds its
 * duplicate detection from them. The limits are those of the broker's producer table.
 */
final class RecentBatches {
    private static final int BATCHES = 5;
    private static final int PRODUCERS_MAX = 16_384;

    /** Base offsets by producer id; the oldest batch and the least recently active producer come first. */
    private final Map<Long, long[]> producers = new LinkedHashMap<>(16, 0.75f, true);

    void add(long producerId, long baseOffset) {
        final long[] offsets = producers.computeIfAbsent(producerId, id -> new long[BATCHES]);
        System.arraycopy(offsets, 1, offsets, 0, BATCHES - 1);
        offsets[BATCHES - 1] = baseOffset;
        if (producers.size() > PRODUCERS_MAX) {
            producers.remove(producers.keySet().iterator().next());
        }
    }

    int producerCount() {
        return producers.size();
    }

    boolean contains(long producerId, long baseOffset) {
        final long[] offsets = producers.get(producerId);
        return offsets != null && baseOffset >= offsets[0];
    }
}
