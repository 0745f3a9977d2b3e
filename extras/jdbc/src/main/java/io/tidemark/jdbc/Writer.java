package io.tidemark.jdbc;

import java.sql.SQLException;
import java.util.UUID;

/**
 * Gives the rows of this instance their {@linkplain Destination tag}. Until the instance has reached its cluster, that
 * is a token. If a row has got the token, the database must learn that this instance is running, and later its
 * cluster. Thread-safe: sends read the tag without a lock, and the lock keeps the writes to the database in order.
 */
final class Writer {
    private final GroupTable groups;
    private final String token = Destination.TOKEN_PREFIX + UUID.randomUUID();
    private volatile String clusterId = "";
    private volatile boolean isTokenUsed;
    private boolean isStored;

    Writer(GroupTable groups) {
        this.groups = groups;
    }

    String tag() {
        String known = clusterId;
        if (known.isEmpty()) {
            isTokenUsed = true;
            return token;
        }
        return known;
    }

    /** Returns an empty text until the instance has reached its cluster. */
    String clusterId() {
        return clusterId;
    }

    void onConnected(String id) {
        clusterId = id;
    }

    /** Stores the token's cluster once it is known, and until then renews the token's lease. */
    synchronized void store() throws SQLException {
        if (isTokenUsed && !isStored) {
            String known = clusterId;
            groups.storeWriter(token, known);
            isStored = !known.isEmpty();
        }
    }

    /** Without a cluster, it gives the token to the one that the database names, so that no row awaits the lease. */
    synchronized void close() throws SQLException {
        if (isTokenUsed && !isStored) {
            groups.storeWriter(token, clusterId.isEmpty() ? groups.namedCluster() : clusterId);
            isStored = true;
        }
    }
}
