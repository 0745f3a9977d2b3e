package io.tidemark.log.store;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.LogFeature;
import io.tidemark.log.RemoteConfig;
import io.tidemark.log.StorageException;
import io.tidemark.log.archive.ArchiveThreads;
import io.tidemark.log.archive.LogArchive;
import io.tidemark.log.archive.remote.RemoteFile;
import io.tidemark.log.core.OpenLog;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.internal.StoreLocation;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.segment.SegmentDirectory;
import io.tidemark.log.state.LogSegments;
import java.io.IOException;
import java.nio.file.Path;
import java.util.UUID;

/** Decides whether a log that opens has an archive, and connects it. */
public final class ArchiveOpening {
    private ArchiveOpening() {}

    /** Applies the stored settings of a log that has them, and starts its uploads if it has an archive. */
    public static void open(OpenLog log, UUID topicId, LogUse use, ArchiveThreads threads) throws IOException {
        final boolean mayDefer =
                !log.partition().equals(DirectoryLayout.STANDALONE) && !use.isShared() && use != LogUse.ARCHIVE_ADMIN;
        if (use.isStandalone()) {
            openStandalone(log, topicId, mayDefer, use == LogUse.ARCHIVE_ADMIN, threads);
        } else if (use != LogUse.RECOVERY) {
            requireNone(log);
        }
        if (use == LogUse.PARTITION) {
            log.storedSettings().open(mayDefer, null, location -> {});
        }
    }

    private static void openStandalone(
            OpenLog log, UUID topicId, boolean mayDefer, boolean isIdle, ArchiveThreads threads) throws IOException {
        final SegmentDirectory files = log.owners().context().files();
        final RemoteFile known = RemoteFile.read(files.fileSystem(), files.directory());
        log.storedSettings().open(mayDefer, known, storedLocation -> {
            final RemoteConfig remote = log.config().remote();
            if (remote.isEnabled()) {
                requireOutside(remote.location(), files.directory().resolveSibling(""));
                log.owners().context().callbacks().recordFeature(LogFeature.ARCHIVE);
                // The archive names the topic id.
                log.owners().flushPoint().directorySync().sync();
                final Path positions = DirectoryLayout.positionsOf(log.partition(), files.directory());
                final LogArchive archive = new LogArchive(log, topicId, known, positions, threads);
                log.adopt(archive);
                final boolean wasUsed = remote.location().equals(storedLocation);
                if (isIdle) {
                    archive.ownership().attach(wasUsed);
                } else {
                    archive.connect(wasUsed);
                }
            } else if (files.fileSystem().exists(LogFile.REMOTE.in(files.directory()))) {
                throw new CorruptLogException("the location of the log's archive is unknown, because two files are"
                        + " corrupt: file=" + LogFile.REMOTE.in(files.directory())
                        + "; open the log once with LogConfig.Builder.remote");
            }
        });
        if (!isIdle && log.archive() instanceof LogArchive archive) {
            continueEpoch(log);
            archive.start();
        }
    }

    /** A log without local records has forgotten its epoch, and epochs must not fall within the archive. */
    private static void continueEpoch(OpenLog log) {
        final LogSegments segments = log.owners().segments();
        final int epoch = segments.remote().file().manifest().contents().last().leaderEpoch();
        if (epoch > Math.max(0, segments.epochs().latest())) {
            log.appender().startEpoch(epoch);
        }
    }

    /** An archive in the data directory would be lost with it. */
    public static void requireOutside(String location, Path dataDirectory) {
        final Path data = dataDirectory.toAbsolutePath().normalize();
        if (StoreLocation.isInside(location, data)) {
            throw new IllegalArgumentException("the archive must be outside the data directory: location=" + location
                    + ", directory=" + data + "; choose a directory on another disk");
        }
    }

    /** Rejects an archive for a log that is not standalone. Such a log could delete records before their upload. */
    private static void requireNone(OpenLog log) {
        final SegmentDirectory files = log.owners().context().files();
        final boolean hasArchive = files.fileSystem().exists(LogFile.REMOTE.in(files.directory()));
        if (hasArchive || !log.config().remote().equals(RemoteConfig.OFF)) {
            throw new IllegalArgumentException("only a standalone log can have an archive: log=" + log.partition()
                    + "; open it with Log.openShared or LogStore.openShared");
        }
    }

    /** Rejects a log whose restore was interrupted, because it lacks records or positions. */
    public static void requireRestored(FileSystem fileSystem, Path logDirectory) {
        if (fileSystem.exists(LogFile.RESTORING.in(logDirectory))) {
            throw new StorageException("the restore or backup that writes this log has not finished: directory="
                    + logDirectory + "; run the restore again, or the backup");
        }
    }
}
