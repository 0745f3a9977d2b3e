package io.tidemark.kafka.coordinator;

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

    /** What is known about the connection of a request. */
    enum Verdict {
        LATEST,
        /** The producer has used a newer connection here. */
        REPLACED,
        /** The producer may have continued at another coordinator, or on a connection that was forgotten. */
        UNSURE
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
     * Judges the connection of a request.
     *
     * @param isOlderThanCoordinator whether the connection predates the coordinator's epoch
     */
    Verdict judge(
            long producerId, Purpose purpose, long connection, int coordinatorEpoch, boolean isOlderThanCoordinator) {
        Latest known = latest.get(new Key(producerId, purpose));
        if (known != null && known.connection > connection) {
            return Verdict.REPLACED;
        }
        boolean isKnown = known != null && known.connection == connection && known.coordinatorEpoch == coordinatorEpoch;
        return !isKnown && (isOlderThanCoordinator || (known == null && connection < newestForgotten))
                ? Verdict.UNSURE
                : Verdict.LATEST;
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
