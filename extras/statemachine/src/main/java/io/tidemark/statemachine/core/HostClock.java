package io.tidemark.statemachine.core;

/**
 * Chooses the timestamp of a host's commands. The replicated time is the highest timestamp so far, on hosts of every
 * release, so only submitters can protect it from a wrong clock. Two rules do that. A host whose clock is far ahead of
 * the leader's uses the leader's. And a host whose clock is behind the replicated time continues that time with its
 * monotonic clock. One thread reports; any thread may ask.
 */
public final class HostClock {
    private static final long TOLERANCE_MS = 60_000;
    private static final long UNKNOWN = Long.MIN_VALUE / 2;

    private final long originNs;

    /** The replicated time at the origin, had it always advanced as it does from now on. */
    private volatile long floorMs = UNKNOWN;

    /** The clock of another host at the origin. */
    private volatile long otherMs = UNKNOWN;

    /** When another host renewed its lease, if that was before this host started. */
    private volatile long replayedMs = UNKNOWN;

    public HostClock(long nowNs) {
        this.originNs = nowNs;
    }

    /** Reports {@link Replica#timeMs()}. */
    public void onTime(long timeMs, long nowNs) {
        if (timeMs > 0 && timeMs > floor(nowNs)) {
            floorMs = timeMs - slowElapsedMs(nowNs);
        }
    }

    /**
     * Reports the timestamp of another host's claim or renewal.
     *
     * @param isRecent whether it was appended after this host started
     */
    public void onOtherLeader(long timestampMs, boolean isRecent, long nowNs) {
        replayedMs = isRecent ? UNKNOWN : timestampMs;
        // A leader whose clock is behind the replicated time has the wrong one.
        if (isRecent && floorMs != UNKNOWN && timestampMs >= floor(nowNs) - TOLERANCE_MS) {
            otherMs = Math.max(otherMs, timestampMs - elapsedMs(nowNs));
        }
    }

    /** Reports that no other host leads. A clock that has agreed so far is then trusted, even if it is set later. */
    public void onNoOtherLeader(long wallMs, long nowNs) {
        replayedMs = UNKNOWN;
        if (!isAhead(wallMs, nowNs)) {
            otherMs = UNKNOWN;
        }
    }

    /** Returns whether the host's clock is wrong or the leader is long gone, which its next renewal would show. */
    public boolean isInDoubt(long wallMs) {
        final long replayed = replayedMs;
        return replayed != UNKNOWN && wallMs - replayed > TOLERANCE_MS;
    }

    /** Returns the timestamp for a command that is sent now. */
    public long stamp(long wallMs, long nowNs) {
        final long other = otherMs;
        return Math.max(floor(nowNs), isAhead(other, wallMs, nowNs) ? other + elapsedMs(nowNs) : wallMs);
    }

    /** Returns by how much the timestamps differ from the host's clock, or 0 if that is little. */
    public long differenceMs(long wallMs, long nowNs) {
        final long difference = stamp(wallMs, nowNs) - wallMs;
        return Math.abs(difference) > TOLERANCE_MS ? difference : 0;
    }

    private boolean isAhead(long wallMs, long nowNs) {
        return isAhead(otherMs, wallMs, nowNs);
    }

    private boolean isAhead(long other, long wallMs, long nowNs) {
        return other != UNKNOWN && wallMs - other - elapsedMs(nowNs) > TOLERANCE_MS;
    }

    private long floor(long nowNs) {
        return floorMs + slowElapsedMs(nowNs);
    }

    private long elapsedMs(long nowNs) {
        return (nowNs - originNs) / 1_000_000;
    }

    /** Is 1% slow, so that the clocks catch up with a time that is ahead, and no fast clock drives it further. */
    private long slowElapsedMs(long nowNs) {
        return (nowNs - originNs) / 1_010_000;
    }
}
