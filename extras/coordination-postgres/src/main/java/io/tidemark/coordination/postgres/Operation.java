package io.tidemark.coordination.postgres;

import io.tidemark.coordination.Session;
import io.tidemark.coordination.TxnOp;
import java.time.Duration;

/** One operation of {@code tidemark_write}. The fields that its kind does not use are empty or 0. */
@SuppressWarnings("ArrayRecordComponent") // Only passed to the driver, and never compared.
record Operation(String kind, String path, byte[] value, long token, long session, long millis) {
    private static final byte[] NO_VALUE = {};

    static Operation of(TxnOp op, Location location) {
        String kind = op.kind().name();
        String path = location.path(op.key());
        return switch (op.kind()) {
            case CREATE -> new Operation(kind, path, op.value(), 0, 0, 0);
            case CREATE_EPHEMERAL ->
                new Operation(kind, path, op.value(), 0, op.session().id(), 0);
            case UPDATE -> new Operation(kind, path, op.value(), op.expected().casToken(), 0, 0);
            case DELETE, CHECK ->
                new Operation(kind, path, NO_VALUE, op.expected().casToken(), 0, 0);
        };
    }

    static Operation open(long session, Duration ttl) {
        return new Operation("OPEN", "", NO_VALUE, 0, session, roundedUp(ttl));
    }

    static Operation renew(Session session) {
        return new Operation("RENEW", "", NO_VALUE, 0, session.id(), roundedUp(session.ttl()));
    }

    static Operation close(long session) {
        return new Operation("CLOSE", "", NO_VALUE, 0, session, 0);
    }

    /** Reports that a session has had the same token for some time. */
    static Operation silent(long session, long token, long millis) {
        return new Operation("SILENT", "", NO_VALUE, token, session, millis);
    }

    /** Returns whether this shows that a session's owner uses the database; see {@link LocalSessions}. */
    boolean isSignOfLife() {
        return kind.equals("OPEN") || kind.equals("RENEW");
    }

    private static long roundedUp(Duration ttl) {
        return ttl.plusNanos(999_999).toMillis();
    }
}
