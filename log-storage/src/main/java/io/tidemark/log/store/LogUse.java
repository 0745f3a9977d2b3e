package io.tidemark.log.store;

/** What a log is opened for. */
public enum LogUse {
    /** Like {@link #SHARED}, for one of a store's named logs. It starts again if its directory was removed. */
    NAMED,
    /** A standalone log to which any thread may append. */
    SHARED,
    /** A standalone log with an owner thread. */
    SINGLE_WRITER,
    /** A standalone log, for an operator's step. It does not contact its archive by itself. */
    ARCHIVE_ADMIN,
    /** A log that stores its settings, and has no positions. */
    PARTITION,
    /** A log whose settings are kept elsewhere. It may lack records, because the caller can fetch them. */
    REPLICA,
    /** Any log, to be closed again at once. Its stored settings do not change. */
    RECOVERY;

    /** Whether any thread may append. */
    public boolean isShared() {
        return this == NAMED || this == SHARED;
    }

    /** Whether the log has reader positions, and stores its truncations for readers in other processes. */
    public boolean isStandalone() {
        return isShared() || this == SINGLE_WRITER || this == ARCHIVE_ADMIN;
    }
}
