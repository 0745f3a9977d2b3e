package io.tidemark.log.checkpoint;

import io.tidemark.log.io.FileSystem;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.layout.SegmentFileName;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/** The checksummed file in which a broker keeps a copy of a partition's metadata. Storage does not interpret it. */
public final class ReplicaMetadataFile {
    public static final String FILE_NAME = LogFile.REPLICA.text();
    public static final String TEMPORARY_NAME = FILE_NAME + SegmentFileName.TEMPORARY;

    private ReplicaMetadataFile() {}

    /** Returns the text, or empty if the file is missing or corrupt. */
    public static Optional<String> read(FileSystem fileSystem, Path logDirectory) throws IOException {
        return Optional.ofNullable(SmallFile.readSealed(fileSystem, logDirectory.resolve(FILE_NAME)));
    }

    /** Replaces the file atomically and durably. */
    public static void write(FileSystem fileSystem, Path logDirectory, String text) throws IOException {
        try {
            SmallFile.replaceSealed(fileSystem, logDirectory.resolve(FILE_NAME), text);
        } catch (final IOException failed) {
            try {
                fileSystem.delete(logDirectory.resolve(TEMPORARY_NAME));
            } catch (final IOException notDeleted) {
                failed.addSuppressed(notDeleted);
            }
            throw failed;
        }
    }
}
