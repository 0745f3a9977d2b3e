package io.tidemark.statemachine;

import io.tidemark.statemachine.core.Agreement;
import io.tidemark.statemachine.core.Agreement.Verdict;
import io.tidemark.statemachine.core.Replica;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What the apply thread does between polls: publishes its progress, votes on results, and requests snapshots. */
final class Upkeep {
    private static final Logger LOG = LoggerFactory.getLogger(Upkeep.class);

    /** The shortest by default. A log that grows faster also replays fast, and each trim costs several fsyncs. */
    private static final long SNAPSHOT_INTERVAL_NS = 1_000_000_000;

    private final Host<?, ?> host;
    private final HostContext context;
    private final Settings settings;
    private final Replica replica;
    private final Agreement agreement;

    /** Whether this host's snapshot waits for the comparison of its results. */
    private boolean isComparing;

    private Verdict reported = Verdict.AGREES;
    private boolean hasWarnedOfOpponent;

    private long requestedNs = System.nanoTime() - SNAPSHOT_INTERVAL_NS;
    private boolean hasWarnedOfClock;

    Upkeep(Host<?, ?> host, Replica replica) {
        this.host = host;
        this.context = host.context;
        this.settings = context.settings;
        this.replica = replica;
        this.agreement = replica.agreement();
        if (settings.isStrict()) {
            agreement.enforce();
        }
    }

    /** Returns whether something will be due soon, even if no record arrives. */
    boolean isWaiting() {
        return settings.checksResults() && (isComparing || agreement.hasVoteDue());
    }

    void observe(long nowNs) {
        context.clock.onTime(replica.timeMs(), nowNs);
        context.isLogFull = replica.snapshots().isFull(context.sizeLimit.bytes());
        host.monitor.onApplied(replica);
    }

    /** Publishes the verdict on this host's results. A host that is still replaying has not read all votes. */
    void judge() {
        if (!settings.checksResults()) {
            return;
        }
        context.betterHost = agreement.betterHost();
        final Verdict verdict = agreement.verdict();
        if (verdict != reported) {
            context.divergence = verdict == Verdict.AGREES ? null : describe(verdict);
            host.duties.giveWay(verdict == Verdict.OUTVOTED || context.hasDiverged());
            reported = verdict;
            if (verdict == Verdict.AGREES) {
                LOG.info("state machine {} no longer reports differing results", settings.name());
            } else if (settings.isStrict()) {
                LOG.error("state machine {} has diverged: {}", settings.name(), context.divergence);
            } else {
                LOG.warn("state machine {} has diverged: {}", settings.name(), context.divergence);
            }
        }
        if (!hasWarnedOfOpponent && verdict == Verdict.AGREES && agreement.hasOpponent()) {
            hasWarnedOfOpponent = true;
            LOG.warn(
                    "state machine {}: the results of another host differ from this one's; see that host's status",
                    settings.name());
        }
    }

    private String describe(Verdict verdict) {
        final boolean isOutvoted = verdict == Verdict.OUTVOTED;
        final String effect;
        if (settings.isStrict()) {
            effect = "so it writes no snapshot";
        } else {
            effect = isOutvoted ? "so it leaves snapshots to them" : "which it reports until the next snapshot";
        }
        return "this host's results differ from those of " + (isOutvoted ? "other" : "earlier") + " hosts, " + effect
                + ": belowOffset=" + agreement.differsBelow()
                + "; if the difference is not intended, restart it with an"
                + " empty state and their code, make apply() deterministic, and change its logic only through upgrade()"
                + (settings.isStrict() ? "; to accept the difference, restart it without strictResults" : "");
    }

    void beginComparison() {
        isComparing = true;
        agreement.beginComparison(System.nanoTime());
    }

    void act(long nowNs) {
        if (!context.ready) {
            return;
        }
        final boolean isHeld = host.hold.postponesSnapshots(nowNs);
        final boolean isRequested = replica.snapshots().incompleteRequest() >= 0;
        final boolean isCompared = isComparing && (!settings.checksResults() || agreement.isCompared(nowNs));
        final byte[] vote = settings.checksResults() ? agreement.poll(nowNs, isRequested && !isHeld) : null;
        if (vote != null) {
            context.tryAppend(vote);
        }
        judge();
        if (isCompared) {
            host.snapshots.onCompared(null);
            isComparing = false;
        }
        final long sizeLimit = context.sizeLimit.bytes();
        final boolean isPaced = settings.snapshotEvery() == 0 && sizeLimit == Long.MAX_VALUE;
        final boolean needsInterval = settings.checksResults() && agreement.needsInterval();
        final boolean isDue = (needsInterval || replica.snapshots().isDue(settings.snapshotEvery(), sizeLimit))
                && (!isPaced || nowNs - requestedNs >= SNAPSHOT_INTERVAL_NS);
        // A host that leaves snapshots to a better one still requests them, but only once.
        final boolean isPostponed =
                context.hasDiverged() || (context.betterHost != 0 && isRequested) || !host.snapshots.isIdle() || isHeld;
        if (host.schedule.poll(replica, isDue, isPostponed, nowNs)) {
            requestedNs = nowNs;
            var unused = host.snapshots.request();
        }
        warnOfClock(nowNs);
    }

    /** Publishes the last results, and spares the other hosts the wait for this one's votes. */
    void leave() {
        if (context.ready && settings.checksResults()) {
            context.tryAppend(agreement.leave());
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
