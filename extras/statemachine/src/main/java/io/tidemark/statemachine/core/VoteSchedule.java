package io.tidemark.statemachine.core;

import org.jspecify.annotations.Nullable;

/** Decides when a host publishes a {@link Vote}, and which of its results the vote covers. */
final class VoteSchedule {
    static final long ROUND_NS = 1_000_000_000;

    /** The results that callers have seen are published sooner, in case their host crashes. */
    private static final long OWN_DELAY_NS = 50_000_000;

    private final Results results;
    private boolean hasVoted;
    private boolean isUrgent;
    private long sentNs;
    private long sentEnd;
    private long storedEnd;
    private boolean isWaiting;
    private long waitingSinceNs;

    VoteSchedule(Results results) {
        this.results = results;
    }

    boolean hasVoted() {
        return hasVoted;
    }

    boolean hasUnsent() {
        return results.end() > sentEnd;
    }

    /** Returns whether the votes in the log lack something that this host knows. */
    boolean hasNews() {
        return isUrgent || results.end() > storedEnd;
    }

    /** Makes the next poll vote without waiting for the round. */
    void hurryIf(boolean condition) {
        isUrgent |= condition;
    }

    /** Reports that the host has read its own vote from the log. */
    void onStored(long end) {
        storedEnd = Math.max(storedEnd, end);
    }

    /** Returns the results to vote on now, or null. The first poll always votes. */
    Results.@Nullable Interval poll(long nowNs, boolean isDueThisRound) {
        if (!isWaiting) {
            waitingSinceNs = nowNs;
        }
        isWaiting = isDueThisRound;
        final boolean isOwnDue = results.ownEnd() > sentEnd && nowNs - sentNs >= OWN_DELAY_NS;
        final boolean isRoundDue = isWaiting && nowNs - waitingSinceNs >= ROUND_NS;
        if (hasVoted && !isUrgent && !isOwnDue && !isRoundDue) {
            return null;
        }
        hasVoted = true;
        // A send can fail, so each round starts again after the last vote that the host has read back.
        final Results.Interval interval = results.after(isRoundDue ? storedEnd : sentEnd);
        sentEnd = Math.max(sentEnd, interval.end);
        sentNs = nowNs;
        isUrgent = hasUnsent();
        isWaiting = false;
        return interval;
    }
}
