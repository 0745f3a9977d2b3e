package io.tidemark.fetch;

import io.tidemark.log.Log;
import io.tidemark.partition.EpochEnd;
import io.tidemark.partition.EpochHistory;

/** Adapts a {@link Log} to {@link EpochHistory}. */
public record LogEpochs(Log log) implements EpochHistory {
    @Override
    public int lastBatchEpoch() {
        return lastBatchEpoch(log);
    }

    @Override
    public EpochEnd endOffsetForEpoch(int epoch) {
        io.tidemark.log.replica.shared.EpochEnd end = log.replica().endOffsetForEpoch(epoch);
        return new EpochEnd(end.epoch(), end.endOffset());
    }

    /**
     * Returns the epoch of the last batch, or -1 for an empty log. Only the latest epoch can be empty, because an epoch
     * replaces any other that starts at the same offset.
     */
    static int lastBatchEpoch(Log log) {
        int latest = log.replica().latestEpoch();
        if (latest == Log.NO_EPOCH || log.logStartOffset() == log.logEndOffset()) {
            return NO_EPOCH;
        }
        io.tidemark.log.replica.shared.EpochEnd before = log.replica().endOffsetForEpoch(latest - 1);
        return before.endOffset() < log.logEndOffset() ? latest : before.epoch();
    }
}
