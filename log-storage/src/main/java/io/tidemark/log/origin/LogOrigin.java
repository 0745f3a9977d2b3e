package io.tidemark.log.origin;

import io.tidemark.log.checkpoint.LowerBounds;
import io.tidemark.log.checkpoint.LowerBounds.Bound;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.origin.OriginEvidence.Sign;
import java.io.IOException;
import java.nio.file.Path;

/**
 * What the directory of a log is, which decides what counts as evidence about its records.
 *
 * <p><b>Only a live copy may lack flushed records, and only new inodes prove a copy.</b> A change of owner, mode, label
 * or times looks like a copy over the existing files, so both leave the log an original, which is checked strictly.
 * The ctimes only decide whether to believe a bounds file that the data directory contradicts.
 *
 * @param bounds without the bounds that other software may have made wrong
 * @param logStart records below it were deleted
 */
public record LogOrigin(Kind kind, LowerBounds bounds, Checkpointed store, long logStart) {
    /** The verdict. */
    public enum Kind {
        /** The log is where it was written. Its bounds file and the data directory both describe it. */
        ORIGINAL,
        /** An earlier release may have changed the log without its bounds file. The data directory describes it. */
        OUTDATED,
        /** The same, for a log that Kafka has had. */
        FROM_KAFKA,
        /** The data directory is about other files. The bounds file describes the log. */
        MOVED,
        /** The same, for new files that are all from one moment. */
        CLOSED_COPY,
        /** The same, for new files that were copied while the log ran, so that each is from another moment. */
        LIVE_COPY
    }

    /** For a new log, a replica, and a log whose open has corrected the data directory. */
    public static LogOrigin original(LowerBounds bounds, Checkpointed store) {
        return new LogOrigin(
                Kind.ORIGINAL, bounds, store, Math.max(store.logStart(), bounds.startOwnedAt(store.home())));
    }

    /** Must be called before anything changes the log's directory. */
    public static LogOrigin read(FileSystem fileSystem, Path logDir, Checkpointed store) throws IOException {
        return of(OriginEvidence.read(fileSystem, logDir, store));
    }

    /** Reads no file. */
    public static LogOrigin of(OriginEvidence evidence) {
        final Kind kind = kindOf(evidence);
        final Checkpointed store = evidence.store();
        final LowerBounds bounds = evidence.bounds();
        return switch (kind) {
            case ORIGINAL -> bounds.isTied() ? original(bounds, store) : EarlierReleases.originalOf(evidence);
            case OUTDATED, FROM_KAFKA -> new LogOrigin(kind, bounds.emptied(), store, store.logStart());
            case MOVED, CLOSED_COPY, LIVE_COPY -> new LogOrigin(kind, bounds, store, bounds.get(Bound.LOG_START));
        };
    }

    private static Kind kindOf(OriginEvidence evidence) {
        final Checkpointed store = evidence.store();
        final LowerBounds bounds = evidence.bounds();
        if (store.isUnused() && (store.isListed() || store.logStart() > 0 || evidence.has(Sign.KAFKA_SNAPSHOT))) {
            return Kind.FROM_KAFKA;
        }
        if (!bounds.isTied()) {
            return EarlierReleases.isMovedIn(evidence) ? Kind.MOVED : Kind.ORIGINAL;
        }
        if (EarlierReleases.mayHaveChanged(evidence)) {
            return Kind.OUTDATED;
        }
        if (evidence.has(Sign.NEW_FILES)) {
            return wasRunning(evidence) ? Kind.LIVE_COPY : Kind.CLOSED_COPY;
        }
        final boolean isPutBack = evidence.has(Sign.TOUCHED) && isContradicted(evidence);
        return isPutBack || !bounds.isAt(store.home()) ? Kind.MOVED : Kind.ORIGINAL;
    }

    /**
     * The log may also have closed or opened during the copy. Without a sign of that, a difference is damage. The
     * bounds file of a backup has no home, and its log never ran.
     */
    private static boolean wasRunning(OriginEvidence evidence) {
        final LowerBounds bounds = evidence.bounds();
        final long closedBytes = bounds.get(Bound.CLOSED_BYTES);
        return bounds.get(Bound.HOME) != 0
                && (closedBytes == 0
                        || evidence.logBytes() > closedBytes
                        || evidence.lastBase() > bounds.get(Bound.LAST_SEGMENT)
                        || evidence.has(Sign.ZERO_TAIL));
    }

    /** Whether the data directory would hide records of the log, or expects others than a complete, closed log has. */
    private static boolean isContradicted(OriginEvidence evidence) {
        final Checkpointed store = evidence.store();
        final LowerBounds bounds = evidence.bounds();
        final boolean expectsOthers = store.logStart() != bounds.get(Bound.LOG_START)
                || store.recoveryPoint() > bounds.get(Bound.FLUSHED_OFFSET)
                || (store.closedBytes() > 0 && store.closedBytes() != evidence.logBytes());
        return store.logStart() > bounds.get(Bound.LOG_START) || (expectsOthers && isAsClosed(evidence));
    }

    /** Whether the segments are exactly those that the bounds file has recorded at a clean close. */
    static boolean isAsClosed(OriginEvidence evidence) {
        return evidence.logBytes() > 0
                && evidence.logBytes() == evidence.bounds().get(Bound.CLOSED_BYTES)
                && evidence.lastBase() == evidence.bounds().get(Bound.LAST_SEGMENT);
    }

    /** Whether the bounds file alone describes the log, so that an open must correct the data directory. */
    public boolean isForeign() {
        return kind == Kind.MOVED || isCopy();
    }

    /** Whether the files are a copy that has not been opened yet. */
    public boolean isCopy() {
        return kind == Kind.CLOSED_COPY || isLive();
    }

    /** Whether a backup wrote the bounds file, and no log has claimed it since. */
    public boolean isBackup() {
        return bounds.isTied() && bounds.get(Bound.HOME) == 0;
    }

    public boolean isLive() {
        return kind == Kind.LIVE_COPY;
    }

    /** Returns the offset below which the log had flushed its records. */
    public long flushedOffset() {
        return Math.max(bounds.get(Bound.FLUSHED_OFFSET), isForeign() ? 0 : store.recoveryPoint());
    }
}
