package io.tidemark.coordinator.group;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;

/** The ids given to new classic members that have yet to join with them. */
final class OfferedIds {
    /** The oldest offer is withdrawn for a new one, and its member asks again. */
    private static final int COUNT_MAX = 1024;

    /** When each offer expires. Most groups have none, and share the empty map. */
    private Map<String, Long> endsMs = Map.of();

    private long bytes;

    void add(String id, long endMs) {
        if (endsMs.isEmpty()) {
            endsMs = new LinkedHashMap<>();
        } else if (endsMs.size() == COUNT_MAX) {
            withdraw(endsMs.keySet().iterator().next());
        }
        endsMs.put(id, endMs);
        bytes += GroupLimits.offeredIdBytes(id);
    }

    boolean contains(String id) {
        return endsMs.containsKey(id);
    }

    /** Returns whether the id was on offer. */
    boolean withdraw(String id) {
        if (!contains(id)) {
            return false;
        }
        endsMs.remove(id);
        bytes -= GroupLimits.offeredIdBytes(id);
        if (endsMs.isEmpty()) {
            endsMs = Map.of();
        }
        return true;
    }

    void expire(long nowMs) {
        endsMs.entrySet().stream()
                .filter(offer -> nowMs >= offer.getValue())
                .map(Map.Entry::getKey)
                .toList()
                .forEach(this::withdraw);
    }

    long deadlineMs() {
        return endsMs.isEmpty() ? Long.MAX_VALUE : Collections.min(endsMs.values());
    }

    long bytes() {
        return bytes;
    }
}
