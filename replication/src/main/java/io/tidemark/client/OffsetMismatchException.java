package io.tidemark.client;

import io.tidemark.wire.ErrorCode;

/** A conditional append found that the partition does not end at the expected offset. Nothing was stored. */
public final class OffsetMismatchException extends TidemarkException {
    private static final long serialVersionUID = 1L;

    private final long expectedOffset;
    private final long endOffset;

    /** Creates an exception. */
    public OffsetMismatchException(String topic, int partition, long expectedOffset, long endOffset) {
        super(
                ErrorCode.OFFSET_MISMATCH,
                "the partition does not end at the expected offset: topic=" + topic + ", partition=" + partition
                        + ", expectedOffset=" + expectedOffset + ", endOffset=" + endOffset
                        + "; nothing was stored, read to the end and try again",
                null);
        this.expectedOffset = expectedOffset;
        this.endOffset = endOffset;
    }

    /** Returns the offset that the caller expected. */
    public long expectedOffset() {
        return expectedOffset;
    }

    /** Returns the end offset at the time of the append. The records below it are committed. */
    public long endOffset() {
        return endOffset;
    }
}
