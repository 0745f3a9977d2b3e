package io.tidemark.statemachine;

import io.tidemark.statemachine.core.Replica;
import io.tidemark.statemachine.core.Results;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What the apply thread does between polls: publishes its progress, records results, and requests snapshots. */
final class Upkeep {
    private static final Logger LOG = LoggerFactory.getLogger(Upkeep.class);

    /** The shortest by default. A log that grows faster also replays fast, and each trim costs several fsyncs. */
    private static final long SNAPSHOT_INTERVAL_NS = 1_000_000_000;

    private final Host<?, ?> host;
    private final HostContext context;
    private final Settings settings;
    private final Replica replica;
    private final Results results;

    /** The offset of this host's snapshot that waits for the comparison of its results, or -1. */
    private long awaitedOffset = -1;

    private long requestedNs = System.nanoTime() - SNAPSHOT_INTERVAL_NS;
    private boolean hasWarnedOfClock;

    Upkeep(Host<?, ?> host, Replica replica) {
        this.host = host;
        this.context = host.context;
        this.settings = context.settings;
        this.replica = replica;
        this.results = replica.results();
    }

    /** Returns whether something will be due soon, even if no record arrives. */
    boolean isWaiting() {
        return settings.checksResults() && results.hasUnrecorded();
    }

    void observe(long nowNs) {
        context.clock.onTime(replica.timeMs(), nowNs);
        context.isLogFull = replica.snapshots().isFull(context.sizeLimit.bytes());
        host.monitor.onApplied(replica);
        if (hasDiverged() != (context.divergence != null)) {
            context.divergence = hasDiverged() ? describeDivergence() : null;
            host.duties.giveWay(hasDiverged());
            if (hasDiverged()) {
                LOG.error("state machine {} has diverged: {}", settings.name(), context.divergence);
            }
        }
    }

    private boolean hasDiverged() {
        return settings.checksResults() && results.divergedBelow() >= 0;
    }

    private String describeDivergence() {
        return "this host's results differ from those in the log, so it writes no snapshot: belowOffset="
                + results.divergedBelow()
                + "; restart it with an empty state and the code that gave the recorded results,"
                + " make apply() deterministic, and change its logic only through upgrade()";
    }

    void requireAgreement() {
        if (hasDiverged()) {
            throw new IllegalStateException(describeDivergence());
        }
    }

    void compareBelow(long snapshotOffset) {
        awaitedOffset = snapshotOffset;
    }

    void act(long nowNs) {
        if (!context.ready) {
            return;
        }
        if (awaitedOffset >= 0 && (!isWaiting() || results.isComparedBelow(awaitedOffset))) {
            host.snapshots.onCompared(hasDiverged() ? new IllegalStateException(describeDivergence()) : null);
            awaitedOffset = -1;
        }
        recordResults(nowNs, awaitedOffset >= 0);
        final long sizeLimit = context.sizeLimit.bytes();
        final boolean isPaced = settings.snapshotEvery() == 0 && sizeLimit == Long.MAX_VALUE;
        final boolean isDue = replica.snapshots().isDue(settings.snapshotEvery(), sizeLimit)
                && (!isPaced || nowNs - requestedNs >= SNAPSHOT_INTERVAL_NS);
        final boolean isPostponed = hasDiverged() || !host.snapshots.isIdle() || host.hold.postponesSnapshots(nowNs);
        if (host.schedule.poll(replica, isDue, isPostponed, nowNs)) {
            requestedNs = nowNs;
            var unused = host.snapshots.request();
        }
        warnOfClock(nowNs);
    }

    void recordResults(long nowNs, boolean isUrgent) {
        final byte[] record = context.ready && settings.checksResults() ? results.poll(nowNs, isUrgent) : null;
        if (record != null) {
            context.tryAppend(record);
        }
    }

    private void warnOfClock(long nowNs) {
        final long differenceMs = context.clock.differenceMs(System.currentTimeMillis(), nowNs);
        if (differenceMs != 0 && !hasWarnedOfClock) {
            LOG.warn(
                    "state machine {} does not use this host's clock for timeMs, because it differs from the leader's"
                            + " or from an earlier command's: correctionMs={}; check the clocks of all hosts",
                    settings.name(),
                    differenceMs);
            hasWarnedOfClock = true;
        }
    }
}
