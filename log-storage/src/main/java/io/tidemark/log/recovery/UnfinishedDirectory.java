package io.tidemark.log.recovery;

import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.segment.BatchScanner;
import io.tidemark.log.segment.SegmentFileName;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Set;

/**
 * Knows a folder that was being made for a log when the process or the machine stopped: it states no topic id, and
 * nothing was ever stored in it. As the id is durable before anything else in the folder is, nobody misses it.
 */
public final class UnfinishedDirectory {
    private static final Set<String> OTHERS = Set.of(
            PartitionMetadata.FILE_NAME,
            EpochHistory.FILE_NAME,
            RecoveredMarker.FILE_NAME,
            ReplicaMetadataFile.FILE_NAME,
            ReplicaMetadataFile.TEMPORARY_NAME);

    private UnfinishedDirectory() {}

    /**
     * Looks at a folder.
     *
     * @param fileSystem that holds it
     * @param directory with the name of a log's
     * @return false when it states a topic id, holds a byte of a batch, began elsewhere than at offset 0, or has
     *     anything in it that is not ours
     * @throws IOException when it cannot be read
     */
    public static boolean is(FileSystem fileSystem, Path directory) throws IOException {
        final String metadata = SmallFile.read(fileSystem, directory.resolve(PartitionMetadata.FILE_NAME));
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

    private static boolean isOfAnEmptyLog(FileSystem fileSystem, Path path) throws IOException {
        final String name = path.getFileName().toString();
        if (name.equals(SegmentFileName.of(0, SegmentFileName.LOG))) {
            try (FileHandle file = fileSystem.open(path, OpenMode.READ)) {
                return new BatchScanner(file, 0, file.size(), false).isZeroFrom(0);
            }
        }
        return OTHERS.contains(name)
                || name.equals(SegmentFileName.of(0, SegmentFileName.SNAPSHOT))
                || DirectoryCleanup.DERIVED.stream().anyMatch(suffix -> name.equals(SegmentFileName.of(0, suffix)));
    }
}
