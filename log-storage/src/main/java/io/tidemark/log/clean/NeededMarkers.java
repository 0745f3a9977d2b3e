package io.tidemark.log.clean;

import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;

/**
 * Finds the transaction markers that one pass must keep: those that end a transaction with records left, and each
 * producer's last, from which a broker recognizes late requests.
 */
final class NeededMarkers {
    private static final int PRODUCERS_MAX = 16_384;

    /** The least recently active producer comes first. */
    private final Map<Long, Long> lastMarkers = new LinkedHashMap<>(16, 0.75f, true);

    /** The producers with kept records after their last filtered marker. */
    private Set<Long> withRecords = new HashSet<>();

    private Set<Long> withRecordsBeforeGroup = Set.of();

    void onScanned(long producerId, long offset) {
        lastMarkers.put(producerId, offset);
        if (lastMarkers.size() > PRODUCERS_MAX) {
            lastMarkers.remove(lastMarkers.keySet().iterator().next());
        }
    }

    int producerCount() {
        return lastMarkers.size();
    }

    void onRecordsKept(long producerId) {
        withRecords.add(producerId);
    }

    /** Call it once for each marker, in order. */
    boolean isNeeded(long producerId, long offset) {
        return withRecords.remove(producerId) || lastMarkers.getOrDefault(producerId, -1L) == offset;
    }

    void beginGroup() {
        withRecordsBeforeGroup = Set.copyOf(withRecords);
    }

    void rewindGroup() {
        withRecords = new HashSet<>(withRecordsBeforeGroup);
    }
}
