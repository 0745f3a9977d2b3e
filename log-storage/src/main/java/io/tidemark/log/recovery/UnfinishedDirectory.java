package io.tidemark.log.recovery;

import io.tidemark.log.checkpoint.PartitionMetadata;
import io.tidemark.log.checkpoint.SmallFile;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.segment.BatchScanner;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Set;

/**
 * Detects a log directory whose creation was interrupted: it has no topic id and no data. The id is always durable
 * first, so deleting such a directory loses nothing.
 */
public final class UnfinishedDirectory {
    /** The files that are no evidence of records, apart from the derived ones. */
    private static final Set<LogFile> OTHERS = Set.of(LogFile.PARTITION_METADATA, LogFile.RECOVERED, LogFile.TRUNCATED);

    private UnfinishedDirectory() {}

    /** Returns false if the directory has a topic id, batch data, a non-zero base offset or an unknown file. */
    public static boolean is(FileSystem fileSystem, Path directory) throws IOException {
        final String metadata = SmallFile.read(fileSystem, LogFile.PARTITION_METADATA.in(directory));
        if (PartitionMetadata.parse(metadata).isPresent()
                || PartitionMetadata.laterVersion(metadata).isPresent()) {
            return false;
        }
        for (final Path path : fileSystem.list(directory)) {
            if (fileSystem.isDirectory(path) || !isOfAnEmptyLog(fileSystem, path)) {
                return false;
            }
        }
        return true;
    }

    public static boolean isOfAnEmptyLog(FileSystem fileSystem, Path path) throws IOException {
        final String name = path.getFileName().toString();
        final LogFile file = LogFile.inLogDirectory(name);
        if (file == null || file.offsetOf(name) > 0) {
            return false;
        }
        if (file == LogFile.SEGMENT) {
            try (FileHandle segment = fileSystem.open(path, OpenMode.READ)) {
                return new BatchScanner(segment, 0, segment.size(), false).isZeroFrom(0);
            }
        }
        return file.kind() == LogFile.Kind.DERIVED
                || OTHERS.contains(file)
                || name.equals(LogFile.REPLICA.text() + LogFile.UNFINISHED.text());
    }
}
