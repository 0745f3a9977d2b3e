package io.tidemark.log.checkpoint;

import io.tidemark.log.io.FileSystem;
import io.tidemark.log.layout.LogFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.UUID;

/**
 * The sealed file that names the log whose positions a directory holds. A log without positions has neither file, so
 * its copy leaves both of a deleted log in place. The id has its own file, because releases up to 0.8 would take a
 * positions file with another line for corrupt.
 */
public final class PositionsId {
    private static final String PREFIX = "version=1\ntopicId=";

    private PositionsId() {}

    public static String encode(UUID topicId) {
        return SmallFile.sealed(PREFIX + PartitionMetadata.idText(topicId) + "\n");
    }

    /** Returns whether the file names another log, or nothing if it or the log's id is missing or corrupt. */
    public static Optional<Boolean> isOfAnotherLog(FileSystem fileSystem, Path logDirectory) throws IOException {
        final String text = SmallFile.readSealed(fileSystem, LogFile.POSITIONS_ID.in(logDirectory));
        return text == null
                ? Optional.empty()
                : topicIdIn(fileSystem, logDirectory).map(id -> !encode(id).equals(SmallFile.sealed(text)));
    }

    /** Names the log in the directory, without an fsync. */
    public static void claim(FileSystem fileSystem, Path logDirectory) {
        try {
            if (isOfAnotherLog(fileSystem, logDirectory).orElse(true)) {
                final Optional<UUID> id = topicIdIn(fileSystem, logDirectory);
                if (id.isPresent()) {
                    SmallFile.overwrite(fileSystem, LogFile.POSITIONS_ID.in(logDirectory), encode(id.get()));
                }
            }
        } catch (final IOException e) {
            // A commit must succeed on a full disk. The next open tries again.
        }
    }

    private static Optional<UUID> topicIdIn(FileSystem fileSystem, Path logDirectory) throws IOException {
        return PartitionMetadata.parse(SmallFile.read(fileSystem, LogFile.PARTITION_METADATA.in(logDirectory)));
    }
}
