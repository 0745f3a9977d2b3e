package io.tidemark.partition;

/**
 * Declares that committed records may have been lost in an unclean election.
 *
 * @param leaderEpoch the epoch that began without them, or -1 if there was no loss
 * @param fromOffset the start offset of that epoch; -1 until its leader stores it, and permanently if it fails first
 */
public record RecordLoss(int leaderEpoch, long fromOffset) {
    public static final RecordLoss NONE = new RecordLoss(-1, -1);

    public boolean isNone() {
        return leaderEpoch < 0;
    }
}
