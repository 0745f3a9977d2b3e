package io.tidemark.jdbc;

import java.sql.SQLException;
import java.util.UUID;

/**
 * Gives the rows of this instance their {@linkplain Destination tag}. Until the instance has reached its cluster, that
 * is a token. If a row has got the token, the database must learn that this instance is running, and later its
 * cluster. Thread-safe: sends read the tag without a lock, and the lock keeps the writes to the database in order.
 */
final class WriterIdentity {
    private final GroupTable groups;
    private final String token = Destination.TOKEN_PREFIX + UUID.randomUUID();
    private volatile String clusterId = "";
    private volatile String tag = token;
    private volatile boolean isTokenUsed;
    private boolean isStored;

    WriterIdentity(GroupTable groups) {
        this.groups = groups;
    }

    String tag() {
        String current = tag;
        if (Destination.isToken(current)) {
            isTokenUsed = true;
        }
        return current;
    }

    /** Returns an empty text until the instance has reached its cluster. */
    String clusterId() {
        return clusterId;
    }

    void onConnected(String id) throws SQLException {
        clusterId = id;
        store();
    }

    /** Stores the token's cluster once it is known, and until then renews the token's lease. */
    synchronized void store() throws SQLException {
        String known = clusterId;
        if (isTokenUsed && !isStored) {
            groups.storeWriter(token, known);
            isStored = !known.isEmpty();
        }
        if (!known.isEmpty()) {
            // Only now, because a row with this tag could pass those whose token has no cluster.
            tag = known;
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
