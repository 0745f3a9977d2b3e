package io.tidemark.jdbc;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Keeps the order of a key while the cluster of one of its rows is unknown. That row's writer is usually about to reach
 * this cluster, or has died. But it may never connect, so the relay waits for each writer only once, for a limited
 * time. Reads no clock. Owned by the relay's thread.
 */
final class UnconnectedWriters {
    private static final int WRITERS_MAX = 1000;

    private record Key(String topic, ByteBuffer bytes) {}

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

    /** Leaves out the rows whose cluster is unknown, and the later ones of their keys. */
    List<Row> publishable(List<Row> rows, long nowNs) {
        Set<Key> held = new HashSet<>();
        List<Row> free = new ArrayList<>(rows.size());
        for (Row row : rows) {
            byte[] bytes = row.record().key();
            Key key = bytes == null ? null : new Key(row.record().topic(), ByteBuffer.wrap(bytes));
            if (Destination.isToken(row.cluster())) {
                remember(row.cluster(), nowNs);
                held.add(key);
            } else if (key == null || !held.contains(key)) {
                free.add(row);
            }
        }
        return free;
    }

    private void remember(String token, long nowNs) {
        if (firstSeenNs.putIfAbsent(token, nowNs) == null && firstSeenNs.size() > WRITERS_MAX) {
            firstSeenNs.remove(firstSeenNs.keySet().iterator().next());
        }
    }
}
