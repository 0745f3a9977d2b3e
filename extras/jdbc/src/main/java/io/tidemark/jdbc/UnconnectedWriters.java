package io.tidemark.jdbc;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Limits how long rows whose cluster is unknown hold the later ones of their keys. Their writer is usually about to
 * reach this cluster, or has died. But it may never connect, so a relay waits for each writer only once. Reads no
 * clock. Owned by the relay's thread.
 */
final class UnconnectedWriters {
    private static final int WRITERS_MAX = 1000;

    private final long waitNs;
    private final Map<String, Long> firstSeenNs = new LinkedHashMap<>();

    /** The wait outlasts the lease of a writer that has died. */
    UnconnectedWriters(Duration lease) {
        waitNs = lease.toNanos() * 3 / 2;
    }

    /** Returns the tokens of the writers whose rows hold nothing back any more. */
    List<String> overdue(long nowNs) {
        return firstSeenNs.entrySet().stream()
                .filter(writer -> nowNs - writer.getValue() > waitNs)
                .map(Map.Entry::getKey)
                .toList();
    }

    void onSeen(String token, long nowNs) {
        if (firstSeenNs.putIfAbsent(token, nowNs) == null && firstSeenNs.size() > WRITERS_MAX) {
            firstSeenNs.remove(firstSeenNs.keySet().iterator().next());
        }
    }
}
