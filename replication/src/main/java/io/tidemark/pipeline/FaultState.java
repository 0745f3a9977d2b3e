package io.tidemark.pipeline;

import io.tidemark.log.CorruptLogException;
import org.jspecify.annotations.Nullable;

/** The faults that a lane has seen in one partition. The counts limit how often it logs a fault that repeats. */
final class FaultState {
    private @Nullable CorruptLogException corruption;
    private int corruptReads;
    private int corruptReplies;
    private int truncationRejectedIn = -1;
    private boolean isTouched;

    /** Keeps the first corruption that was found in the log, and returns whether this is that one. */
    boolean noteCorruption(CorruptLogException cause) {
        if (corruption != null) {
            return false;
        }
        corruption = cause;
        return true;
    }

    /** Counts a corrupt read of the only in-sync replica, and returns the count. */
    int countCorruptRead() {
        return ++corruptReads;
    }

    /** Counts a fetch reply with an invalid batch, and returns the count. */
    int countCorruptReply() {
        return ++corruptReplies;
    }

    /** Returns whether this is the first truncation that the follower has rejected in the leader epoch. */
    boolean noteRejectedTruncation(int leaderEpoch) {
        boolean isFirst = truncationRejectedIn != leaderEpoch;
        truncationRejectedIn = leaderEpoch;
        return isFirst;
    }

    void markTouched() {
        isTouched = true;
    }

    void forgetTouch() {
        isTouched = false;
    }

    @Nullable
    CorruptLogException corruption() {
        return corruption;
    }

    int corruptReplies() {
        return corruptReplies;
    }

    /** Returns whether the log's memory was used in this batch of work. */
    boolean isTouched() {
        return isTouched;
    }
}
