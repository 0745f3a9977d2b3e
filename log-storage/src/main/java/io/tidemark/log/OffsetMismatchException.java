package io.tidemark.log;

/** A conditional append found that the log does not end at the expected offset. Nothing was stored. */
public final class OffsetMismatchException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final long expectedOffset;
    private final long endOffset;

    /** Creates the error for a log that ends at another offset than the expected one. */
    public OffsetMismatchException(TopicPartition log, long expectedOffset, long endOffset) {
        super("the log does not end at the expected offset: log=" + log + ", expectedOffset=" + expectedOffset
                + ", endOffset=" + endOffset + "; nothing was stored, read to the end and try again");
        this.expectedOffset = expectedOffset;
        this.endOffset = endOffset;
    }

    /** Returns the offset that the caller expected. */
    public long expectedOffset() {
        return expectedOffset;
    }

    /** Returns the log end offset at the time of the append. */
    public long endOffset() {
        return endOffset;
    }
}
