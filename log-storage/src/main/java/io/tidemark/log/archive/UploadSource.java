package io.tidemark.log.archive;

import io.tidemark.log.CleanupPolicy;
import io.tidemark.log.CorruptLogException;
import io.tidemark.log.archive.upload.BatchInput;
import io.tidemark.log.archive.upload.LocalState;
import io.tidemark.log.archive.upload.Manifest;
import io.tidemark.log.checkpoint.LowerBounds;
import io.tidemark.log.checkpoint.PositionsFile;
import io.tidemark.log.checkpoint.SettingsFile;
import io.tidemark.log.read.LogReader;
import io.tidemark.log.retention.RetentionRules;
import io.tidemark.log.segment.LogView;
import io.tidemark.log.segment.SliceLease;
import io.tidemark.log.state.CleanerProgress;
import io.tidemark.log.state.FlushPoint;
import io.tidemark.log.state.LogContext;
import io.tidemark.log.state.LogOwners;
import io.tidemark.log.state.LogSegments;
import io.tidemark.log.state.LogSettings;
import io.tidemark.log.state.LogStatus;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Shows a log to its uploader. Thread-safe. */
final class UploadSource implements Supplier<BatchInput> {
    private static final int READ_BYTES = 1 << 20;

    private final LogContext context;
    private final LogStatus status;
    private final LogSegments segments;
    private final FlushPoint flushPoint;
    private final LogSettings settings;
    private final CleanerProgress progress;
    private final LogReader reader;
    private final PositionsFile positions;

    UploadSource(LogOwners owners, LogReader reader, Path positionsDirectory) {
        context = owners.context();
        status = owners.status();
        segments = owners.segments();
        flushPoint = owners.flushPoint();
        settings = owners.settings();
        progress = owners.progress();
        this.reader = reader;
        positions = new PositionsFile(context.files().fileSystem(), positionsDirectory);
    }

    PositionsFile positions() {
        return positions;
    }

    /** Returns the log's state for a step that uploads no record. */
    LocalState state() {
        final Map<String, Long> committed = readPositions();
        synchronized (status.flushLock()) {
            final LogView view = segments.view();
            final CleanupPolicy policy = settings.config().cleanupPolicy();
            final long deletedBelow =
                    segments.remote().isEnabled() ? segments.remote().file().deletedBelow() : 0;
            final Map<String, String> stored = SettingsFile.valuesOf(settings.config());
            stored.remove(SettingsFile.REMOTE);
            return new LocalState(
                    view.startOffset(),
                    // A compacted log stays wholly local, so its archive follows the local retention.
                    policy.compacts() && policy.deletes() ? Math.max(deletedBelow, view.startOffset()) : deletedBelow,
                    flushPoint.flushedOffset(),
                    view.sizeBytes(),
                    policy.compacts() ? RetentionRules.KEEP_ALL : settings.totalRetention(),
                    new Manifest.Compaction(
                            progress.checkpoint().cleanedOffset(), progress.safeBelow(), progress.removedBelow()),
                    stored,
                    committed,
                    context.storeClock().nowMs(),
                    context.storeClock().wallClock().time());
        }
    }

    /** Like {@link #state}, and protects the flushed records from truncation. */
    LocalState stateForUpload() {
        synchronized (status.flushLock()) {
            final LocalState state = state();
            segments.remote().limitTruncation(state.flushedOffset());
            return state;
        }
    }

    /** A file that is corrupt, missing or an older copy must not replace the archive's positions. */
    private @Nullable Map<String, Long> readPositions() {
        try {
            return positions.read(flushPoint.bounds().get(LowerBounds.Bound.POSITIONS_SUM));
        } catch (final IOException | CorruptLogException e) {
            return null;
        }
    }

    @Override
    public BatchInput get() {
        return new SliceInput(new SliceLease(), (at, slice) -> reader.read(at, READ_BYTES, Long.MAX_VALUE, slice));
    }
}
