package io.tidemark.partition;

/** Says why a replica must stop: it would lose committed records if it continued (R18). */
public final class InvariantException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final boolean mayLackRecords;

    private InvariantException(String message, boolean mayLackRecords) {
        super(message);
        this.mayLackRecords = mayLackRecords;
    }

    public static InvariantException highWatermarkOutsideLog(long highWatermark, long logStart, long logEnd) {
        return new InvariantException(
                "its high watermark is outside its log: highWatermark=" + highWatermark + ", logStartOffset=" + logStart
                        + ", logEndOffset=" + logEnd
                        + "; copy the log's directory, restart the broker, and report this bug",
                true);
    }

    public static InvariantException epochBelowLog(int leaderEpoch, int logEpoch) {
        return new InvariantException(
                StoreRollback.message("leaderEpoch=" + leaderEpoch + ", logEpoch=" + logEpoch)
                        + "; the replica is offline; bring back the current store and restart the broker, or "
                        + StoreRollback.REPAIR,
                false);
    }

    public static InvariantException undeclaredLoss(int leaderEpoch, long divergesAt, long highWatermark) {
        return new InvariantException(
                "its leader lacks committed records and no loss is declared: leaderEpoch=" + leaderEpoch
                        + ", divergesAt=" + divergesAt + ", highWatermark=" + highWatermark
                        + "; the coordination store or the leader's data directory has gone back in time; "
                        + StoreRollback.REPAIR,
                false);
    }

    /** Returns whether the replica's own log is in doubt, and not the metadata or its leader's log. */
    public boolean mayLackRecords() {
        return mayLackRecords;
    }
}
