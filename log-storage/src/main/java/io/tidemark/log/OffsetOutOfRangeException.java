package io.tidemark.log;

import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** Thrown when a requested offset is outside the log, or the log was truncated below the position of a reader. */
public final class OffsetOutOfRangeException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** The requested offset. */
    private final long offset;
    /** First offset kept. */
    private final long logStartOffset;
    /** End of the log. */
    private final long logEndOffset;
    /** The log end that a truncation left, or null. */
    private final @Nullable Long truncationOffset;

    /** Creates the exception for the named log. The end offset is exclusive. */
    public OffsetOutOfRangeException(String log, long offset, long logStartOffset, long logEndOffset) {
        super("offset is outside the log: log=" + log + ", offset=" + offset + ", logStartOffset=" + logStartOffset
                + ", logEndOffset=" + logEndOffset + "; request an offset within these bounds");
        this.offset = offset;
        this.logStartOffset = logStartOffset;
        this.logEndOffset = logEndOffset;
        this.truncationOffset = null;
    }

    /** Creates the exception for a reader at {@code offset} of a log that was truncated to a lower offset. */
    public OffsetOutOfRangeException(
            String log, long offset, long logStartOffset, long logEndOffset, long truncationOffset) {
        super("log was truncated below the reader's position: log=" + log + ", offset=" + offset + ", truncationOffset="
                + truncationOffset + ", logStartOffset=" + logStartOffset + ", logEndOffset=" + logEndOffset
                + "; the records that were read from truncationOffset on were removed, open a new tail there");
        this.offset = offset;
        this.logStartOffset = logStartOffset;
        this.logEndOffset = logEndOffset;
        this.truncationOffset = truncationOffset;
    }

    /** Returns the first offset whose record may differ from the one that was read, if a truncation is the cause. */
    public OptionalLong truncationOffset() {
        return truncationOffset == null ? OptionalLong.empty() : OptionalLong.of(truncationOffset);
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
