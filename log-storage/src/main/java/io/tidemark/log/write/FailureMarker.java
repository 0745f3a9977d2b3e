package io.tidemark.log.write;

import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.segment.SegmentDirectory;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Records that a write or fsync failed. The kernel may then mark unwritten pages clean, so that later fsyncs falsely
 * succeed, even in another process. The next start therefore rewrites all data not known to be durable. See Rebello et
 * al., "Can Applications Recover from fsync Failures?", USENIX ATC 2020.
 */
public final class FailureMarker {

    private FailureMarker() {}

    private static Path path(SegmentDirectory logDir) {
        return LogFile.FAILED.in(logDir.directory());
    }

    /** Writes the marker on a best-effort basis. */
    public static void write(SegmentDirectory logDir) {
        try {
            logDir.fileSystem().open(path(logDir), OpenMode.CREATE).close();
            logDir.fileSystem().syncDirectory(logDir.directory());
        } catch (final IOException e) {
            // Best effort on a failing disk. No clean shutdown marker is written in either case.
            return;
        }
    }

    public static boolean exists(SegmentDirectory logDir) {
        return logDir.fileSystem().exists(path(logDir));
    }

    /** Removes the marker durably: everything is on the disk now. */
    public static void remove(SegmentDirectory logDir) throws IOException {
        final FileSystem fileSystem = logDir.fileSystem();
        if (fileSystem.delete(path(logDir))) {
            fileSystem.syncDirectory(logDir.directory());
        }
    }
}
