package io.tidemark.backup.internal.store;

import io.tidemark.backup.BackupException;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.SystemFileSystem;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A writer's private directory. Its lock tells the next writer whether a killed process has left it. */
final class WorkDirectory implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(WorkDirectory.class);
    private static final String PREFIX = "tidemark-backup-";
    private static final String LOCK = "backup-writer.lock";

    private final FileSystem files = new SystemFileSystem();
    private final Path path;
    private final Closeable lock;

    WorkDirectory(Path parent) {
        try {
            files.createDirectories(parent);
            // Only its owner may read such a directory.
            path = Files.createTempDirectory(parent, PREFIX);
            lock = files.lock(path.resolve(LOCK));
        } catch (IOException e) {
            throw new BackupException(
                    "the backup has no work directory: directory=" + parent + ", cause=" + e
                            + "; choose a writable one with 256 MiB of free space",
                    e);
        }
        try (DirectoryStream<Path> others = Files.newDirectoryStream(parent, PREFIX + "*")) {
            others.forEach(this::deleteIfLeft);
        } catch (IOException | RuntimeException e) {
            LOG.debug("the work directories of earlier writers cannot be listed: directory={}", parent, e);
        }
    }

    Path logDirectory() {
        return path.resolve("journal");
    }

    private void deleteIfLeft(Path other) {
        try {
            // A writer creates the journal only after it has the lock.
            if (!other.equals(path)
                    && Files.isDirectory(other, LinkOption.NOFOLLOW_LINKS)
                    && Files.getOwner(other, LinkOption.NOFOLLOW_LINKS).equals(Files.getOwner(path))
                    && Files.exists(other.resolve(LOCK))
                    && Files.exists(other.resolve("journal"))) {
                files.lock(other.resolve(LOCK)).close();
                delete(other);
            }
        } catch (IOException | UncheckedIOException e) {
            LOG.debug("the work directory of another writer stays: directory={}, cause={}", other, e.toString());
        }
    }

    private static void delete(Path directory) throws IOException {
        try (Stream<Path> all = Files.walk(directory)) {
            for (Path file : all.sorted(Comparator.reverseOrder()).toList()) {
                Files.deleteIfExists(file);
            }
        }
    }

    @Override
    public void close() {
        try {
            lock.close();
            delete(path);
        } catch (IOException | UncheckedIOException e) {
            LOG.debug("the work directory stays until the next writer starts: directory={}", path, e);
        }
    }
}
