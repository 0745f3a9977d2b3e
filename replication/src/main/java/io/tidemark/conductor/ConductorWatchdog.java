package io.tidemark.conductor;

import io.tidemark.conductor.session.BrokerSession;
import io.tidemark.conductor.session.LeaseHolder;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Ends the session of a broker whose conductor stands still. The coordination client would renew it for ever, and the
 * cluster would keep a leader whose ISRs nobody changes, or a controller that does nothing. When the conductor moves
 * again it finds its session over and registers anew. Used by one thread, which is not the conductor's, but for
 * {@link #guard}.
 */
final class ConductorWatchdog {
    private final ConductorEventLogger log;
    private final ConductorObserver observer;
    private final LeaseHolder lease;
    private final Watchdog watchdog;
    private volatile @Nullable BrokerSession session;

    /**
     * Begins to watch.
     *
     * @param moves grows while the conductor moves, which it does without being told
     * @param context has the time to live of a session: that long it may stand still, but at least two seconds
     * @param lease names the current incarnation
     * @param log is told
     */
    ConductorWatchdog(LongSupplier moves, ConductorContext context, LeaseHolder lease, ConductorEventLogger log) {
        this.log = log;
        this.observer = context.observer();
        this.lease = lease;
        this.watchdog = new Watchdog(
                moves,
                () -> true,
                Watchdog.patienceNs(context.identity().sessionTtl().toNanos()));
    }

    /**
     * Names what there is to end. The conductor, before it registers.
     *
     * @param own the session of this broker
     */
    void guard(BrokerSession own) {
        session = own;
    }

    /**
     * Looks at the conductor. To be called many times within a session's time to live.
     *
     * @param nowNs the time
     */
    void look(long nowNs) {
        BrokerSession guarded = session;
        // Read first: the conductor may resume and register again at any moment.
        long incarnation = lease.incarnation();
        if (watchdog.isStill(nowNs) && guarded != null && guarded.giveUp()) {
            observer.fenced(incarnation, "the conductor is stalled, or the host does not call invoke()");
            log.conductorStandsStill();
        }
    }
}
