package io.tidemark.log.checkpoint;

import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.io.NoDescriptorException;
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

    /** Replaces the file atomically, but not durably. Returns false on an error, which {@link #write} can report. */
    public static boolean tryWriteUnsynced(FileSystem fileSystem, Path logDirectory, String text) {
        final Path path = LogFile.REPLICA.in(logDirectory);
        try {
            SmallFile.overwrite(fileSystem, SmallFile.temporaryOf(path), SmallFile.sealed(text));
            SmallFile.rename(fileSystem, path);
            return true;
        } catch (final IOException failed) {
            return false;
        }
    }

    /**
     * Fsyncs the file if it exists. An error in this optional file does not fail the log: if a power failure then loses
     * the file, the broker writes it again.
     *
     * @throws NoDescriptorException if the call should be repeated
     */
    public static void force(FileSystem fileSystem, Path logDirectory) throws NoDescriptorException {
        try (FileHandle file = fileSystem.open(LogFile.REPLICA.in(logDirectory), OpenMode.WRITE)) {
            file.force();
        } catch (final NoDescriptorException e) {
            throw e;
        } catch (final IOException missingOrFailed) {
            return;
        }
    }
}
