package io.tidemark.kafka;

import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Recognizes a delayed request of a transactional producer (R28). Kafka's requests do not name their transaction, so a
 * late one would act on the next. But a client repeats a request only on a new connection: here, or after a change of
 * the coordinator on another broker. Listener thread only.
 */
final class LatestConnections {
    /** A client may use a separate connection for each. */
    enum Purpose {
        COORDINATOR,
        OFFSETS,
        RECORDS
    }

    private record Key(long producerId, Purpose purpose) {}

    private record Latest(long connection, int coordinatorEpoch) {}

    private final Map<Key, Latest> latest = new LinkedHashMap<>(16, 0.75f, true);
    private final long entriesMax;

    /** Stands for the connection of every producer that was forgotten. */
    private long newestForgotten = -1;

    LatestConnections(long entriesMax) {
        this.entriesMax = entriesMax;
    }

    /**
     * Returns false if the producer may have used a newer connection.
     *
     * @param isOlderThanCoordinator whether the connection predates the coordinator's epoch
     */
    boolean accept(
            long producerId, Purpose purpose, long connection, int coordinatorEpoch, boolean isOlderThanCoordinator) {
        Latest known = latest.get(new Key(producerId, purpose));
        if (known != null && known.connection == connection && known.coordinatorEpoch == coordinatorEpoch) {
            return true;
        }
        if (isOlderThanCoordinator || connection < (known == null ? newestForgotten : known.connection)) {
            return false;
        }
        put(producerId, purpose, connection, coordinatorEpoch);
        return true;
    }

    /** Notes a connection, unless a newer one is known. */
    void put(long producerId, Purpose purpose, long connection, int coordinatorEpoch) {
        latest.merge(
                new Key(producerId, purpose),
                new Latest(connection, coordinatorEpoch),
                (known, next) -> known.connection > connection ? known : next);
        if (latest.size() > entriesMax) {
            Iterator<Latest> oldest = latest.values().iterator();
            newestForgotten = Math.max(newestForgotten, oldest.next().connection);
            oldest.remove();
        }
    }
}
