package io.tidemark.log.archive;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.OffsetOutOfRangeException;
import io.tidemark.log.archive.remote.ClosePace;
import io.tidemark.log.archive.remote.RemoteAccess;
import io.tidemark.log.archive.upload.Audit;
import io.tidemark.log.archive.upload.Auditor;
import io.tidemark.log.archive.upload.Claim;
import io.tidemark.log.archive.upload.Entry;
import io.tidemark.log.archive.upload.EntryTree;
import io.tidemark.log.archive.upload.LocalState;
import io.tidemark.log.archive.upload.Manifest;
import io.tidemark.log.archive.upload.Uploader;
import io.tidemark.log.core.OpenLog;
import io.tidemark.log.state.FlushPoint;
import io.tidemark.log.state.LogOwners;
import io.tidemark.log.state.LogSegments;
import io.tidemark.log.state.LogSettings;
import io.tidemark.log.state.LogStatus;
import io.tidemark.log.state.RemoteRange;
import io.tidemark.log.state.StoreClock;
import io.tidemark.log.write.LogFlusher;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a log's {@link Uploader} takes which step. A round flushes the log and uploads it up to that end. It
 * begins when the interval has passed, a segment has rolled or the application asks. Belongs to one job.
 */
final class UploadRounds {
    private static final long NO_ROUND = -1;

    /** An idle log asks the store at most this often whether it is still the writer. */
    private static final long CHECK_MS_MIN = 1_000;

    private static final long MAINTENANCE_RETRY_MS = 30_000;

    /** An upload waits for these. */
    private static final int CHECKS_MAX = 32;

    private final LogStatus status;
    private final LogSegments segments;
    private final FlushPoint flushPoint;
    private final LogSettings settings;
    private final StoreClock clock;
    private final LogFlusher flusher;
    private final UploadSource source;
    private final UploadProgress progress;
    private final Claim claim;
    private final Auditor auditor;
    private final ClosePace pace;
    private @Nullable Uploader uploader;
    private long target = NO_ROUND;
    private long ticket;
    private long roundMs;
    private long checkedMs;
    private long maintainAtMs = Long.MIN_VALUE;

    UploadRounds(
            OpenLog log, UploadSource source, UploadProgress progress, Claim claim, ClosePace pace, Auditor auditor) {
        final LogOwners owners = log.owners();
        status = owners.status();
        segments = owners.segments();
        flushPoint = owners.flushPoint();
        settings = owners.settings();
        clock = owners.context().storeClock();
        flusher = log.flusher();
        this.source = source;
        this.progress = progress;
        this.claim = claim;
        this.pace = pace;
        this.auditor = auditor;
        roundMs = clock.nowMs();
        checkedMs = roundMs;
    }

    /** Continues after a claim of this run. */
    void begin(Manifest.Stored claimed) {
        uploader = new Uploader(claim.store(), new EntryTree(claim.store()), source, claimed);
        synchronized (status.flushLock()) {
            segments.remote().limitTruncation(claimed.manifest().endOffset());
        }
    }

    /** Takes the steps that are due, and returns the milliseconds until the next. */
    long step() throws IOException {
        while (true) {
            try {
                return withManifest(this::takeSteps);
            } catch (final CancellationException tooSlow) {
                // A close gives up maintenance once, and an object of the full size once.
            }
        }
    }

    /** Work that needs the store's manifest. */
    @FunctionalInterface
    interface Work<T> {
        T run() throws IOException;
    }

    /** Runs work, and once more if the manifest was missing and could be uploaded again. */
    <T> T withManifest(Work<T> work) throws IOException {
        try {
            return work.run();
        } catch (final FileNotFoundException noManifest) {
            final Manifest known = uploader != null
                    ? uploader.manifest()
                    : segments.remote().file().manifest();
            if (progress.isFenced()
                    || !claim.origin().mayClaim()
                    || !Audit.replaceLostManifest(claim.store(), known, claim.run())) {
                throw noManifest;
            }
            progress.log(Level.WARNING, "the manifest of the archive was missing, and was uploaded again");
            return work.run();
        }
    }

    private long takeSteps() throws IOException {
        final Uploader writer = Objects.requireNonNull(uploader);
        final long intervalMs = settings.config().remote().uploadInterval().toMillis();
        // The manifest must have the cleanup policy before compaction may begin.
        if (progress.isConnecting()) {
            writer.refresh(source.state());
        }
        if (progress.isRetrying()) {
            maintainAtMs = Long.MIN_VALUE;
        }
        if (target == NO_ROUND
                && (progress.isRequested() || progress.isRetrying() || clock.nowMs() - roundMs >= intervalMs)) {
            beginRound();
        } else if (target == NO_ROUND && hasRolled(writer.manifest())) {
            // The background flush has often done this, which saves an fsync.
            flusher.flush(segments.view().active().baseOffset());
            target = flushPoint.flushedOffset();
        }
        try {
            if (target != NO_ROUND) {
                continueRound(writer);
            }
        } finally {
            final String warning = writer.takeWarning();
            if (warning != null) {
                progress.log(
                        Level.WARNING,
                        warning,
                        "; give it more space, or lower remoteGracePeriod or the retention",
                        null);
            }
            segments.remote().confirm(writer.manifest());
        }
        if (target != NO_ROUND && writer.manifest().endOffset() >= target) {
            target = NO_ROUND;
            progress.served(ticket, roundMs);
        }
        final boolean hasWorked;
        pace.optional(true);
        try {
            if (!progress.isClosing()) {
                checkBeforeDeletion(writer);
            }
            progress.succeeded();
            hasWorked = maintain(writer);
        } finally {
            pace.optional(false);
        }
        return hasWorked
                        || target != NO_ROUND
                        || progress.isRequested()
                        || (segments.remote().isCheckDue() && !progress.isClosing())
                        || hasRolled(writer.manifest())
                ? 0
                : Math.max(0, intervalMs - (clock.nowMs() - roundMs));
    }

    private boolean hasRolled(Manifest manifest) {
        return !status.isFailed() && segments.view().active().baseOffset() > manifest.endOffset();
    }

    private void beginRound() {
        ticket = progress.requested();
        roundMs = clock.nowMs();
        // A log that has failed still uploads what it had flushed.
        if (!status.isFailed()) {
            flusher.flush();
        }
        target = flushPoint.flushedOffset();
    }

    private void continueRound(Uploader writer) throws IOException {
        final LocalState state = source.stateForUpload();
        writer.limitObjects(pace.nextObjectBytes());
        try {
            if (writer.upload(state)) {
                checkedMs = clock.nowMs();
                return;
            }
        } catch (final IOException | OffsetOutOfRangeException e) {
            if (segments.view().startOffset()
                    > Math.max(state.startOffset(), writer.manifest().endOffset())) {
                // The application has deleted the records meanwhile.
                return;
            }
            throw e;
        }
        if (!writer.refresh(state)
                && (progress.isRequested() || progress.isRetrying() || clock.nowMs() - checkedMs >= CHECK_MS_MIN)) {
            writer.check();
            checkedMs = clock.nowMs();
        }
        // A truncation may have lowered the end.
        target = Math.min(target, writer.manifest().endOffset());
    }

    /** A store that refuses deletions or listings still takes uploads. */
    private boolean maintain(Uploader writer) throws IOException {
        if (clock.nowMs() < maintainAtMs || progress.isClosing()) {
            return false;
        }
        final long compactions = segments.view().compactions();
        try {
            final Entry lost = auditor.takeReplacement();
            if (lost != null) {
                writer.replace(lost, source.state());
            }
            final boolean hasWorked = writer.maintain(source.state());
            segments.remote().confirm(writer.manifest());
            if (!segments.remote().isCheckBlocked()) {
                progress.maintained(null);
            }
            return hasWorked;
        } catch (final IOException | CorruptLogException | OffsetOutOfRangeException e) {
            maintainAtMs = clock.nowMs() + MAINTENANCE_RETRY_MS;
            // A compaction may change the records that are being copied.
            if (segments.view().compactions() == compactions) {
                progress.maintained(
                        RemoteAccess.failed("the cleanup of the archive failed, and is repeated", claim.store(), e));
            }
            return false;
        }
    }

    /** Checks objects whose records retention wants to delete. A missing one is looked for again at every step. */
    private void checkBeforeDeletion(Uploader writer) throws IOException {
        final RemoteRange remote = segments.remote();
        for (int i = 0; i < CHECKS_MAX && (remote.isCheckDue() || remote.isCheckBlocked()); i++) {
            final LocalState state = source.state();
            final long from = Math.max(remote.checkedBelow(), state.startOffset());
            try {
                final long next = writer.ensureStored(
                        from,
                        state,
                        entry -> progress.log(
                                Level.WARNING,
                                "an object of the archive was missing or corrupt, and was uploaded again: key="
                                        + entry.key()));
                // That has read only the index.
                final long doubt = auditor.firstInDoubt(from);
                remote.checked(Math.max(from, Math.min(next, doubt)), doubt == from);
                if (doubt == from) {
                    return;
                }
            } catch (final CorruptLogException e) {
                remote.checked(from, true);
                progress.maintained(new CorruptLogException(
                        "the records from offset " + from
                                + " stay on the disk until the archive is repaired, or you delete" + " them: "
                                + e.getMessage(),
                        e));
                return;
            }
        }
    }
}
