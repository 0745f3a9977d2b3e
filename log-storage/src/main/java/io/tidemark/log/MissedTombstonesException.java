package io.tidemark.log;

/**
 * Thrown by a tail that fell so far behind that compaction removed a tombstone which it had not read. State that was
 * built from the earlier records may still contain the deleted key.
 *
 * <p>Every read throws until the tail seeks: to the log start after discarding that state, or to {@link #position()} to
 * continue without the deletions.
 *
 * <p>Tombstones do not count if they are in the part of the log that was already compacted when the tail was opened, or
 * at its last seek.
 */
public final class MissedTombstonesException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** The next offset that the tail would have read. */
    private final long position;
    /** The offset after the last removed tombstone. */
    private final long removedBelow;

    /**
     * Creates the exception.
     *
     * @param log the name or directory of the log
     * @param position the next offset that the tail would have read
     * @param removedBelow the offset after the last removed tombstone
     */
    public MissedTombstonesException(String log, long position, long removedBelow) {
        super("compaction removed tombstones that this reader has not read, so it may keep deleted keys: log=" + log
                + ", position=" + position + ", removedBelow=" + removedBelow
                + "; discard what was built from the log and seek to its start, or seek to " + position
                + " to continue without these deletions; a longer tombstoneRetention gives readers more time");
        this.position = position;
        this.removedBelow = removedBelow;
    }

    /** Returns the next offset that the tail would have read. */
    public long position() {
        return position;
    }

    /** Returns the offset after the last removed tombstone. */
    public long removedBelow() {
        return removedBelow;
    }
}
