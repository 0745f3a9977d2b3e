package io.tidemark.statemachine.core;

/**
 * Decides when one host requests an automatic snapshot. The leader does so as soon as one is due or the last request
 * has led to none. Any other host does so if the leader has not, so one host that can write snapshots is enough. A host
 * whose own snapshots fail waits longer after each. Thread-safe.
 */
public final class SnapshotSchedule {
    /** A writer that takes longer announces that with a {@link Hold}. */
    private static final long WRITER_NS = 3_000_000_000L;

    private static final long FOLLOWER_NS = 2_000_000_000L;
    private static final long RETRY_MIN_NS = 5_000_000_000L;
    private static final long RETRY_MAX_NS = 600_000_000_000L;

    /** Differs between hosts, so that they rarely request at once. */
    private final long followerNs;

    private long request = -1;
    private long writerUntilNs;
    private boolean isWanted;
    private long wantedSinceNs;
    private long retryNs;
    private long notBeforeNs;

    public SnapshotSchedule(long host, long nowNs) {
        this.followerNs = FOLLOWER_NS + Math.floorMod(Results.mix(host), FOLLOWER_NS);
        this.notBeforeNs = nowNs;
    }

    /**
     * Returns whether this host should request a snapshot now.
     *
     * @param isDue whether the log has grown enough since the last request
     * @param isPostponed whether this host has a request in progress, or a hold is in effect
     */
    public synchronized boolean poll(Replica replica, boolean isDue, boolean isPostponed, long nowNs) {
        final long incomplete = replica.snapshots().incompleteRequest();
        if (incomplete != request) {
            request = incomplete;
            writerUntilNs = nowNs + WRITER_NS;
        }
        final boolean wasWanted = isWanted;
        isWanted = !isPostponed && (incomplete >= 0 ? nowNs - writerUntilNs >= 0 : isDue);
        if (!wasWanted) {
            wantedSinceNs = nowNs;
        }
        return isWanted && nowNs - notBeforeNs >= 0 && (replica.holdsLease() || nowNs - wantedSinceNs >= followerNs);
    }

    /** Reports the end of a snapshot of this host, whose last record it may not have read yet. */
    public synchronized void onEnded(boolean isComplete, long nowNs) {
        writerUntilNs = nowNs + WRITER_NS;
        retryNs = isComplete ? 0 : Math.min(RETRY_MAX_NS, Math.max(RETRY_MIN_NS, 2 * retryNs));
        notBeforeNs = nowNs + retryNs;
    }
}
