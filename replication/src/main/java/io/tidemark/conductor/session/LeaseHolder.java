package io.tidemark.conductor.session;

import io.tidemark.coordination.Session;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Holds the lease that allows lanes to acknowledge writes. Written by the conductor, read by any thread. */
public final class LeaseHolder {
    /** This fraction of the session timeout must remain, as a margin for late renewals. */
    static final int MARGIN_DIVISOR = 3;

    private final boolean outlivesSessions;
    private volatile @Nullable Lease lease;
    /** Written by the thread of the conductor's watchdog. */
    private volatile long abandoned = -1;

    private record Lease(Session session, long incarnation, Duration margin) {}

    public LeaseHolder(boolean outlivesSessions) {
        this.outlivesSessions = outlivesSessions;
    }

    public void begin(Session session, long incarnation) {
        lease = new Lease(session, incarnation, session.ttl().dividedBy(MARGIN_DIVISOR));
    }

    public void end() {
        lease = null;
    }

    /** Keeps an incarnation from continuing without a lease. A stalled conductor would not notice its replacement. */
    public void abandon(long incarnation) {
        abandoned = incarnation;
    }

    /** Returns whether the roles of the incarnation may serve without a valid lease (R10a). */
    public boolean mayContinue(long incarnation) {
        return outlivesSessions && incarnation > abandoned && incarnation == incarnation();
    }

    /** Returns whether the broker is serving without a valid lease. */
    public boolean isLapsed() {
        long current = incarnation();
        return mayContinue(current) && !isValid(current);
    }

    /** Returns whether the store has confirmed a renewal that was sent within this time. */
    boolean wasRenewedWithin(long ns) {
        Lease current = lease;
        if (current == null) {
            return false;
        }
        Duration left = current.session().ttl().minusNanos(ns);
        return current.session().isValid(left.isNegative() ? Duration.ZERO : left);
    }

    /** Returns the incarnation that holds the lease, or -1. */
    public long incarnation() {
        Lease current = lease;
        return current == null ? -1 : current.incarnation();
    }

    /**
     * Returns whether a role of the given incarnation may acknowledge; false as soon as another broker may have taken
     * over (R10). A lane can still hold roles of an old incarnation after a new one has registered.
     */
    public boolean isValid(long incarnation) {
        Lease current = lease;
        return current != null
                && current.incarnation() == incarnation
                && current.session().isValid(current.margin());
    }
}
