package io.tidemark.log.archive;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.StorageException;
import io.tidemark.log.archive.remote.RemoteAccess;
import io.tidemark.log.archive.upload.Auditor;
import io.tidemark.log.archive.upload.Entry;
import io.tidemark.log.archive.upload.OffsetRanges;
import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.runtime.Job;
import io.tidemark.log.state.LogSegments;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Runs a log's {@link Auditor} while its uploads succeed, and reports what it finds. It uses the threads for downloads,
 * so that it delays no upload. One thread at a time calls {@link #step}.
 */
final class ArchiveAudit {
    /** A process that only opens the log for a moment does not pay for an audit. */
    static final long START_NS = 250_000_000;

    private static final long OUTAGE_NS = 5_000_000_000L;
    private static final long RETRY_MS_MAX = 600_000;

    /** The uploader reports an outage. Failures that outlast this many attempts have another cause. */
    private static final int SILENT_FAILURES = 3;

    private static final int RANGES_SHOWN = 4;

    private final LogSegments segments;
    private final UploadSource source;
    private final UploadProgress progress;
    private final ObjectStore store;
    private final Auditor auditor;
    private int failures;
    private long repairs;

    ArchiveAudit(LogSegments segments, UploadSource source, UploadProgress progress, ObjectStore downloads) {
        this.segments = segments;
        this.source = source;
        this.progress = progress;
        store = downloads;
        auditor = new Auditor(downloads, source, this::repaired);
    }

    Auditor auditor() {
        return auditor;
    }

    /** Takes a step, and returns the nanoseconds until the next. */
    long step(Runnable wakeUploader) {
        if (progress.isClosing() || progress.isFenced()) {
            return Job.NEVER;
        }
        if (!progress.isActive()) {
            return progress.isConnecting() && !progress.isRetrying() ? START_NS : OUTAGE_NS;
        }
        long delayMs;
        StorageException failure = null;
        try {
            delayMs = auditor.step(segments.remote().file().manifest(), source.state());
            failures = 0;
        } catch (final IOException | RuntimeException | Error e) {
            failures++;
            delayMs = Math.min(RETRY_MS_MAX, 1_000L << Math.min(failures - 1, 10));
            if (failures > SILENT_FAILURES) {
                failure = RemoteAccess.failed("the audit of the archive failed, and is repeated", store, e);
            }
        }
        progress.audited(this::loss, failure);
        if (!auditor.lost().isEmpty() || segments.remote().isCheckBlocked()) {
            wakeUploader.run();
        }
        return TimeUnit.MILLISECONDS.toNanos(Math.min(delayMs, TimeUnit.HOURS.toMillis(1)));
    }

    private void repaired(Entry entry) {
        // A lifecycle rule may have deleted thousands.
        if (Long.bitCount(++repairs) == 1) {
            progress.log(
                    Level.WARNING,
                    "an object of the archive was missing or corrupt, and was uploaded again: key=" + entry.key()
                            + ", objectsSinceOpen=" + repairs + "; check that nothing else deletes or changes objects");
        }
    }

    /** Describes the lost offsets that retention has not passed, or returns null. */
    private @Nullable StorageException loss() {
        final OffsetRanges lost = auditor.lost().from(segments.remote().file().startOffset());
        if (lost.isEmpty()) {
            return null;
        }
        final StringBuilder text = new StringBuilder("objects of the archive are missing or corrupt: location="
                + store.location() + ", key=" + auditor.firstLostKey() + ", lostOffsets=" + lost.count());
        lost.ranges().stream()
                .limit(RANGES_SHOWN)
                .forEach(range -> text.append(", fromOffset=" + range.from() + ", nextOffset=" + range.next()));
        final long localStart = segments.view().startOffset();
        final OffsetRanges gone = lost.without(localStart, Long.MAX_VALUE);
        if (gone.isEmpty() || segments.startOffset() == localStart) {
            text.append("; the disk has these records and keeps them, and the log tries to upload them again");
            return new CorruptLogException(
                    segments.startOffset() == localStart
                            ? text.toString()
                            : text + "; if it cannot, put the objects back, or give up all earlier records with"
                                    + " deleteRecordsBefore(" + localStart + ")");
        }
        return new CorruptLogException(text + "; put the objects back, or give up these and all earlier records with"
                + " deleteRecordsBefore(" + gone.end() + "); to keep the intact ones, first copy them with 'tidemark"
                + " remote restore --salvage'");
    }
}
