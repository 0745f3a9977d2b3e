package io.tidemark.log.checkpoint;

import io.tidemark.log.io.FileSystem;
import io.tidemark.log.layout.LogFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/** The checksummed file in which a broker keeps a copy of a partition's metadata. Storage does not interpret it. */
public final class ReplicaMetadataFile {

    private ReplicaMetadataFile() {}

    /** Returns the text, or empty if the file is missing or corrupt. */
    public static Optional<String> read(FileSystem fileSystem, Path logDirectory) throws IOException {
        return Optional.ofNullable(SmallFile.readSealed(fileSystem, LogFile.REPLICA.in(logDirectory)));
    }

    /** Replaces the file atomically and durably. */
    public static void write(FileSystem fileSystem, Path logDirectory, String text) throws IOException {
        try {
            SmallFile.replaceSealed(fileSystem, LogFile.REPLICA.in(logDirectory), text);
        } catch (final IOException failed) {
            try {
                fileSystem.delete(LogFile.UNFINISHED.beside(LogFile.REPLICA.in(logDirectory)));
            } catch (final IOException notDeleted) {
                failed.addSuppressed(notDeleted);
            }
            throw failed;
        }
    }
}
