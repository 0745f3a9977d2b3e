package io.tidemark.log.origin;

import io.tidemark.log.checkpoint.CopyEvidence;
import io.tidemark.log.checkpoint.LowerBounds;
import io.tidemark.log.checkpoint.LowerBounds.Bound;
import io.tidemark.log.origin.OriginEvidence.Sign;

/**
 * The part of {@link LogOrigin} for the files of releases up to 0.4. Release 0.3 writes no bounds file, and changes a
 * log without changing one that it finds. Release 0.4 writes only the four bounds. Neither records inodes, so nothing
 * proves that such a log is a copy. Reads no file.
 */
final class EarlierReleases {
    private EarlierReleases() {}

    /** Whether the data directory lacks a log of 0.4, whose bounds file is then the only record of its start. */
    static boolean isMovedIn(OriginEvidence evidence) {
        return !evidence.store().isListed() && evidence.bounds().get(Bound.LOG_START) > 0;
    }

    /** Whether an earlier release has run here since a full bounds file was written, and had this very log. */
    static boolean mayHaveChanged(OriginEvidence evidence) {
        final Checkpointed store = evidence.store();
        final CopyEvidence copy = store.state().copy();
        // The run in the bounds file of a backup or a moved log is not one of this data directory.
        final boolean hasRun = evidence.bounds().isAt(store.home())
                ? evidence.bounds().get(Bound.RUN) < store.state().boundsSince()
                : copy.boundsSince() < 0 && copy.filesPlacedMs() > 0;
        final boolean isRestored =
                LogOrigin.isAsClosed(evidence) && store.closedBytes() > 0 && store.closedBytes() != evidence.logBytes();
        return hasRun && store.isListed() && !isRestored;
    }

    /** Leaves out the bounds that release 0.3 may have made wrong, as long as that loses no evidence of a flush. */
    static LogOrigin originalOf(OriginEvidence evidence) {
        final Checkpointed store = evidence.store();
        LowerBounds bounds = evidence.bounds();
        final boolean isAsClosed = store.isListed()
                && store.isClean()
                && (store.closedBytes() == 0 || store.closedBytes() == evidence.logBytes());
        if (isAsClosed) {
            bounds = bounds.without(Bound.FLUSHED_OFFSET);
        }
        // A copy may have lost the times that tell.
        if (evidence.has(Sign.NEWER_SMALL_FILES) || (isAsClosed && store.isTouched())) {
            bounds = bounds.without(Bound.POSITIONS_SUM).without(Bound.SETTINGS_GENERATION);
        }
        // A log writes no start until it has one, so a copy does not overwrite that of a deleted log of its name.
        final boolean isStartStale = store.isTouched()
                && evidence.has(Sign.OLDER_STARTS)
                && ((store.closedBytes() > 0 && store.logStart() >= store.recoveryPoint())
                        || (bounds.wasFound() && bounds.get(Bound.LOG_START) == 0));
        return new LogOrigin(LogOrigin.Kind.ORIGINAL, bounds, store, isStartStale ? 0 : store.logStart());
    }
}
