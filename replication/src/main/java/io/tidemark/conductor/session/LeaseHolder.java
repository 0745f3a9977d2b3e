package io.tidemark.conductor.session;

import io.tidemark.coordination.Session;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * What the lane's right to acknowledge rests on: a session that is certainly valid for a while. Written by the
 * conductor, read by any thread.
 */
public final class LeaseHolder {
    /** The lease must be valid for this part of the time to live, so that a late renewal is noticed in time. */
    private static final int MARGIN_DIVISOR = 3;

    private volatile @Nullable Lease lease;

    private record Lease(Session session, long incarnation, Duration margin) {}

    /** There is none. */
    public LeaseHolder() {}

    /**
     * A life began.
     *
     * @param session its session
     * @param incarnation its number
     */
    public void begin(Session session, long incarnation) {
        lease = new Lease(session, incarnation, session.ttl().dividedBy(MARGIN_DIVISOR));
    }

    /** The life is over. */
    public void end() {
        lease = null;
    }

    /**
     * Whether this broker is in a life.
     *
     * @return true from its beginning to its end
     */
    public boolean isHeld() {
        return lease != null;
    }

    /**
     * Returns the incarnation that holds the lease.
     *
     * @return its number, or -1 if there is none
     */
    public long incarnation() {
        Lease current = lease;
        return current == null ? -1 : current.incarnation();
    }

    /**
     * Whether acknowledging is safe for who has a role of this life. A lane may still have roles of an earlier life
     * when a new one begins, since it has not heard of the end yet. Any thread; cheap.
     *
     * @param incarnation number of the life that gave the role
     * @return false from the moment on at which others may have taken over
     */
    public boolean isValid(long incarnation) {
        Lease current = lease;
        return current != null
                && current.incarnation() == incarnation
                && current.session().isValid(current.margin());
    }
}
