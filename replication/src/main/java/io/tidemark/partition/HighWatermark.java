package io.tidemark.partition;

/**
 * A leader's high watermark: the exclusive end of the committed records.
 *
 * <p>It stays within the log and never decreases during an epoch. A new leader starts from the value it had as a
 * follower, which may be below the previous leader's. Clients therefore get no end offset until the value reaches the
 * epoch's start offset.
 *
 * <p>Owned by the progress stage. Does not allocate.
 *
 * <p>Source: KIP-207 (end offsets after an election); KAFKA-3978 (clamping).
 */
final class HighWatermark {
    private long value;
    private long epochStartOffset;
    private long logStartOffset;
    private long logEndOffset;

    /** Starts an epoch at the log end, keeping the local high watermark clamped to the log (R4). */
    void begin(long newLogStartOffset, long newLogEndOffset, long local) {
        checkLog(newLogStartOffset, newLogEndOffset);
        logStartOffset = newLogStartOffset;
        logEndOffset = newLogEndOffset;
        epochStartOffset = newLogEndOffset;
        value = Math.max(newLogStartOffset, Math.min(local, newLogEndOffset));
    }

    /**
     * Updates the log bounds and returns whether the log start raised the value. A leader never truncates, so a lower
     * log end is stale and ignored.
     */
    boolean onLog(long newLogStartOffset, long newLogEndOffset) {
        long end = Math.max(logEndOffset, newLogEndOffset);
        checkLog(newLogStartOffset, end);
        logStartOffset = newLogStartOffset;
        logEndOffset = end;
        boolean raised = value < logStartOffset;
        value = Math.max(value, logStartOffset);
        return raised;
    }

    /** Advances to the offset acknowledged by the maximal ISR (-1 if unknown), and returns whether it moved. */
    boolean advanceTo(long acknowledged) {
        long target = Math.min(acknowledged, logEndOffset);
        if (target <= value) {
            return false;
        }
        value = target;
        return true;
    }

    long value() {
        return value;
    }

    long epochStartOffset() {
        return epochStartOffset;
    }

    long logEndOffset() {
        return logEndOffset;
    }

    /** Returns the offset needed to join the ISR, which covers the commits of this and all earlier leaders (R5). */
    long joinOffset() {
        return Math.max(value, epochStartOffset);
    }

    /** Returns whether clients may be given the value as the partition's end offset. */
    boolean isVisible() {
        return value >= epochStartOffset;
    }

    private static void checkLog(long start, long end) {
        if (start < 0 || end < start) {
            throw new IllegalArgumentException(
                    "log offsets are out of order: logStartOffset=" + start + ", logEndOffset=" + end);
        }
    }
}
