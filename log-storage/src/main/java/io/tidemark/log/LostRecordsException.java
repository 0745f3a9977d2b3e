package io.tidemark.log;

/**
 * Thrown once by a tail that reaches offsets whose records were corrupt and have been removed by salvage. The tail has
 * then moved past them, so its next call continues at {@link #nextValidOffset()}.
 */
public final class LostRecordsException extends CorruptLogException {
    private static final long serialVersionUID = 1L;

    /** The first lost offset that the tail would have read. */
    private final long fromOffset;
    /** The offset after the lost ones. */
    private final long nextValidOffset;

    /**
     * Creates the exception.
     *
     * @param log the name or directory of the log
     * @param fromOffset the first lost offset
     * @param nextValidOffset the offset after the lost ones
     */
    public LostRecordsException(String log, long fromOffset, long nextValidOffset) {
        super("records were lost to corruption and removed by salvage: log=" + log + ", fromOffset=" + fromOffset
                + ", nextValidOffset=" + nextValidOffset + "; read again to continue after them");
        this.fromOffset = fromOffset;
        this.nextValidOffset = nextValidOffset;
    }

    /** Returns the first lost offset at or after the position that the tail had. */
    public long fromOffset() {
        return fromOffset;
    }

    /** Returns the offset after the lost ones, which is now the tail's position. */
    public long nextValidOffset() {
        return nextValidOffset;
    }
}
