package io.tidemark.log.store;

import io.tidemark.log.TopicPartition;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.origin.LastSegment;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** Compares the log directories with what their data directory remembers, to find what another program has removed. */
final class MissingLogs {
    private MissingLogs() {}

    /**
     * Returns the logs whose directory or topic id is gone.
     *
     * @param checkpointed the logs that must exist by their checkpoints
     * @param closed the names in the clean shutdown marker, which never lists a log that the store deleted
     */
    static List<TopicPartition> among(LogDirectories directories, List<TopicPartition> checkpointed, Set<String> closed)
            throws IOException {
        final FileSystem fileSystem = directories.fileSystem();
        final Set<TopicPartition> lost = new LinkedHashSet<>();
        // A log that the store removed keeps a renamed directory until no checkpoint refers to it.
        final Set<String> movedAside = directories.movedAside();
        for (final TopicPartition partition : checkpointed) {
            final Path logDir = directories.directoryOf(partition);
            final boolean isThere = fileSystem.isDirectory(logDir)
                    || movedAside.contains(LogDirectories.movedName(partition))
                    // Release 0.7 kept some longer names whole.
                    || movedAside.contains(partition.toString());
            if (!isThere || hasNoTopicId(fileSystem, logDir)) {
                lost.add(partition);
            }
        }
        for (final String name : closed) {
            final TopicPartition partition = LogDirectories.parse(name);
            if (partition != null && !fileSystem.isDirectory(directories.directoryOf(partition))) {
                lost.add(partition);
            }
        }
        return List.copyOf(lost);
    }

    private static boolean hasNoTopicId(FileSystem fileSystem, Path logDir) {
        return fileSystem.isDirectory(logDir) && !fileSystem.exists(LogFile.PARTITION_METADATA.in(logDir));
    }

    /** Whether a log is marked as smaller than when it was closed. */
    static boolean isRejected(FileSystem fileSystem, Path logDir) {
        return fileSystem.exists(LogFile.MISSING.in(logDir));
    }

    /** Bytes of a log's segments, {@code Long.MAX_VALUE} when its directory is gone or cannot be read. */
    static long sizeOf(FileSystem fileSystem, Path logDir) {
        try {
            return fileSystem.exists(logDir)
                    ? LastSegment.in(fileSystem, logDir).logBytes()
                    : Long.MAX_VALUE;
        } catch (final IOException e) {
            return Long.MAX_VALUE;
        }
    }
}
