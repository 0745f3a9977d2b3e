package io.tidemark.conductor;

import io.tidemark.conductor.session.BrokerSession;
import io.tidemark.conductor.session.LeaseHolder;
import java.util.function.LongSupplier;
import org.agrona.concurrent.Agent;
import org.jspecify.annotations.Nullable;

/**
 * Closes the session of a broker whose conductor is stalled. Otherwise the coordination client would keep renewing it,
 * leaving a leader that cannot change its ISRs or an inactive controller. The conductor registers again when it
 * resumes. Used by one thread other than the conductor's.
 */
final class ConductorWatchdog {
    private final ConductorEventLogger log;
    private final ConductorObserver observer;
    private final LeaseHolder lease;
    private final Watchdog watchdog;
    private volatile @Nullable BrokerSession session;

    ConductorWatchdog(
            Agent conductor,
            LongSupplier progress,
            ConductorContext context,
            LeaseHolder lease,
            ConductorEventLogger log) {
        this.log = log;
        this.observer = context.observer();
        this.lease = lease;
        // A host that runs the agents itself also makes the disk calls of the lanes on this thread.
        this.watchdog = Watchdog.of(
                conductor,
                progress,
                context.diskProgress(),
                () -> true,
                Watchdog.timeoutNs(context.identity().sessionTtl().toNanos()));
    }

    /** Sets the session to close. Called by the conductor before it registers. */
    void watch(BrokerSession own) {
        session = own;
    }

    /** Must be called many times per session timeout. */
    void check(long nowNs) {
        BrokerSession guarded = session;
        // Read first, because the conductor may resume at any moment. If it replaced incarnation 7 with 8 after the
        // check, a later read would abandon 8, which could then not serve through an outage (R10a).
        long incarnation = lease.incarnation();
        if (!watchdog.isStalled(nowNs)) {
            return;
        }
        lease.abandon(incarnation);
        if (guarded != null && guarded.abandon()) {
            observer.fenced(incarnation, "the conductor is stalled, or the host does not call invoke()");
            log.conductorStalled();
        }
    }
}
