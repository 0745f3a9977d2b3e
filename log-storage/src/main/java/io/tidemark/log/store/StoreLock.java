package io.tidemark.log.store;

import io.tidemark.log.StorageException;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.LockHeldException;
import io.tidemark.log.io.internal.Denials;
import io.tidemark.log.io.internal.DirectoryOwnership;
import io.tidemark.log.layout.LogFile;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Path;

/** Locks a data directory against other processes and stores. */
public final class StoreLock {

    private StoreLock() {}

    public static DirectoryOwnership take(FileSystem fileSystem, Path directory) {
        try {
            create(fileSystem, directory);
            DirectoryLayout.requireDataDirectory(fileSystem, directory);
            final Closeable lock = fileSystem.lock(LogFile.LOCK.in(directory));
            try {
                return new DirectoryOwnership(fileSystem, LogFile.LOCK.in(directory), lock);
            } catch (final IOException e) {
                throw giveBack(lock, directory, e);
            }
        } catch (final LockHeldException e) {
            throw new StorageException(
                    "data directory is in use: directory=" + directory
                            + "; stop the process that uses it, because only one may have it open",
                    e);
        } catch (final IOException e) {
            throw notOpened(directory, e);
        }
    }

    /** Makes the name of a directory that is used for the first time durable, and those of new parents. */
    private static void create(FileSystem fileSystem, Path directory) throws IOException {
        Path existing = directory.toAbsolutePath();
        while (existing.getParent() != null && !fileSystem.exists(existing)) {
            existing = existing.getParent();
        }
        fileSystem.createDirectories(directory);
        // On Windows, the fsync of any new file covers the earlier changes of the volume.
        if (fileSystem.isWindows() || fileSystem.exists(LogFile.META.in(directory))) {
            return;
        }
        Path child = directory.toAbsolutePath();
        do {
            final Path parent = child.getParent();
            if (parent == null) {
                return;
            }
            try {
                fileSystem.syncDirectory(parent);
            } catch (final IOException e) {
                // The parent may be unreadable, or a read-only file system on which the directory is mounted.
                if (!child.equals(existing) && !(e instanceof AccessDeniedException)) {
                    throw e;
                }
            }
            child = parent;
        } while (child.getNameCount() > existing.getNameCount());
    }

    public static StorageException giveBack(Closeable lock, Path directory, Exception cause) {
        final StorageException error = cause instanceof StorageException known ? known : notOpened(directory, cause);
        release(lock, error);
        return error;
    }

    /** Releases the lock after a failed open, without hiding that failure. */
    public static void release(Closeable lock, Throwable failure) {
        try {
            lock.close();
        } catch (final IOException e) {
            failure.addSuppressed(e);
        }
    }

    private static StorageException notOpened(Path directory, Exception cause) {
        return new StorageException(
                "data directory cannot be opened: directory=" + directory + "; "
                        + Denials.adviceOr(cause, "check that it is a directory and can be written"),
                cause);
    }
}
