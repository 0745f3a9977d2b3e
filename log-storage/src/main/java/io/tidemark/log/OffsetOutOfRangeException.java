package io.tidemark.log;

/** Thrown when a requested offset is outside the log. */
public final class OffsetOutOfRangeException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** The requested offset. */
    private final long offset;
    /** First offset kept. */
    private final long logStartOffset;
    /** End of the log. */
    private final long logEndOffset;

    /** Creates the exception for the named log. The end offset is exclusive. */
    public OffsetOutOfRangeException(String log, long offset, long logStartOffset, long logEndOffset) {
        super("offset is outside the log: log=" + log + ", offset=" + offset + ", logStartOffset=" + logStartOffset
                + ", logEndOffset=" + logEndOffset + "; request an offset within these bounds");
        this.offset = offset;
        this.logStartOffset = logStartOffset;
        this.logEndOffset = logEndOffset;
    }

    /** Returns the requested offset. */
    public long offset() {
        return offset;
    }

    /** Returns the log start offset at the time of the request. */
    public long logStartOffset() {
        return logStartOffset;
    }

    /** Returns the exclusive log end offset at the time of the request. */
    public long logEndOffset() {
        return logEndOffset;
    }
}
