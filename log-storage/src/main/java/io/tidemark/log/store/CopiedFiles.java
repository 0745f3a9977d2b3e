package io.tidemark.log.store;

import io.tidemark.log.TopicPartition;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.layout.LogFile;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Fsyncs files that another program has written. Tools such as {@code cp} leave their copies in the page cache. If the
 * copy of a log with 500 flushed records were trusted as it is, ten more records and a flush would fsync only the last
 * segment. A power failure would then take the earlier segments, although they count as flushed.
 */
final class CopiedFiles {
    private CopiedFiles() {}

    /** Covers all logs, and a broker's coordination store. */
    static void forceDataDirectory(LogDirectories directories, Path directory) throws IOException {
        final FileSystem fileSystem = directories.fileSystem();
        for (final TopicPartition log : directories.existing()) {
            forceTrusted(fileSystem, directories.directoryOf(log), LogFile::inLogDirectory);
        }
        forceTrusted(fileSystem, directory, LogFile::inDataDirectory);
        try {
            fileSystem.syncDirectory(directory.toAbsolutePath().resolve("..").normalize());
        } catch (final IOException e) {
            // The parent of a volume may be unreadable, or on a read-only file system. It has no new entry then.
        }
    }

    static void forceLog(FileSystem fileSystem, Path logDir) throws IOException {
        forceTrusted(fileSystem, logDir, LogFile::inLogDirectory);
        fileSystem.syncDirectory(Objects.requireNonNull(logDir.getParent()));
    }

    /** Leaves out foreign files, and those that a start checks and rebuilds. */
    private static void forceTrusted(FileSystem fileSystem, Path directory, Function<String, @Nullable LogFile> byName)
            throws IOException {
        for (final Path path : fileSystem.list(directory)) {
            final LogFile file = byName.apply(path.getFileName().toString());
            if (file != null && (file.kind() == LogFile.Kind.DATA || file.kind() == LogFile.Kind.MARKER)) {
                force(fileSystem, path);
            }
        }
        fileSystem.syncDirectory(directory);
    }

    private static void force(FileSystem fileSystem, Path path) throws IOException {
        try {
            if (fileSystem.isDirectory(path)) {
                for (final Path entry : fileSystem.list(path)) {
                    force(fileSystem, entry);
                }
                fileSystem.syncDirectory(path);
            } else if (fileSystem.sizeOf(path) > 0) {
                // This leaves out the lock files, whose locks would end with any of their descriptors.
                try (FileHandle file = fileSystem.open(path, fileSystem.isWindows() ? OpenMode.WRITE : OpenMode.READ)) {
                    file.force();
                }
            }
        } catch (final NoSuchFileException deleted) {
            // An embedded ZooKeeper is already running.
        }
    }
}
