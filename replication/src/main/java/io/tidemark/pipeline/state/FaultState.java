package io.tidemark.pipeline.state;

import io.tidemark.log.CorruptLogException;
import io.tidemark.partition.InvariantException;
import org.jspecify.annotations.Nullable;

/** The faults that a lane has seen in one partition. The counts limit how often it logs a fault that repeats. */
public final class FaultState {
    private @Nullable CorruptLogException corruption;
    private int corruptReads;
    private int corruptReplies;
    private volatile @Nullable InvariantException violation;
    private boolean isTouched;

    public void setCorruption(CorruptLogException cause) {
        corruption = cause;
    }

    /** Counts a corrupt read of the only in-sync replica, and returns the count. */
    public int countCorruptRead() {
        return ++corruptReads;
    }

    /** Counts a fetch reply with an invalid batch, and returns the count. */
    public int countCorruptReply() {
        return ++corruptReplies;
    }

    public void setViolation(@Nullable InvariantException cause) {
        violation = cause;
    }

    /** Returns the violated invariant that has stopped the replica, or null. Any thread may call this. */
    public @Nullable InvariantException violation() {
        return violation;
    }

    public void markTouched() {
        isTouched = true;
    }

    public void forgetTouch() {
        isTouched = false;
    }

    public @Nullable CorruptLogException corruption() {
        return corruption;
    }

    public int corruptReplies() {
        return corruptReplies;
    }

    /** Returns whether the log's memory was used in this batch of work. */
    public boolean isTouched() {
        return isTouched;
    }
}
