package io.tidemark.log.state;

import io.tidemark.log.LogConfig;
import io.tidemark.log.checkpoint.LowerBounds;
import io.tidemark.log.recovery.RecoveredLog;

/** Hands the owners of one log's state to constructors. A class keeps only those that it uses. */
public record LogOwners(
        LogContext context,
        LogStatus status,
        LogSegments segments,
        FlushPoint flushPoint,
        LogSettings settings,
        CleanerProgress progress) {
    public static LogOwners of(LogContext context, LogConfig config, RecoveredLog recovered, LowerBounds bounds) {
        final LogStatus status = new LogStatus(context);
        final LogSettings settings =
                new LogSettings(config, status, context.callbacks().sizeLimit());
        final LogSegments segments =
                new LogSegments(context.partition(), status, recovered, new RemoteRange(context, status, settings));
        return new LogOwners(
                context,
                status,
                segments,
                new FlushPoint(context.files(), status, bounds, recovered.flushedOffset()),
                settings,
                new CleanerProgress(context, segments, status.changed()));
    }
}
