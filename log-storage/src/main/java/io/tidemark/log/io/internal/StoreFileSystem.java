package io.tidemark.log.io.internal;

import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.ForwardingFileSystem;
import io.tidemark.log.io.NoSpaceException;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The file system as a store uses it. A change by path first checks the {@link DirectoryOwnership}, at the cost of one
 * or two system calls. Writes to open files need no check, because they cannot reach a replacement. On a full disk,
 * small changes use the {@link ReserveFiles}, which get freed space back first. Thread-safe.
 */
public final class StoreFileSystem extends ForwardingFileSystem {
    private final FileSystem disk;
    private final DirectoryOwnership ownership;
    private final ReserveFiles reserve;

    public StoreFileSystem(FileSystem disk, Path reserveDirectory, DirectoryOwnership ownership) {
        super(disk);
        this.disk = disk;
        this.ownership = ownership;
        reserve = new ReserveFiles(disk, reserveDirectory, ownership);
    }

    public ReserveFiles reserve() {
        return reserve;
    }

    /**
     * Writes a temporary file, with the help of the reserve if the file system is a store's. The change may find the
     * file with any content, and should overwrite its blocks instead of freeing them.
     */
    public static void writeMetadata(FileSystem fileSystem, Path file, ReserveFiles.Change change) throws IOException {
        withReserve(fileSystem, file, change);
    }

    /** Does both {@link #writeMetadata} and {@link #replaceMetadata}, which on a full disk needs no new name. */
    public static void writeAndReplace(FileSystem fileSystem, Path temporary, Path file, ReserveFiles.Content content)
            throws IOException {
        try {
            content.writeTo(temporary);
        } catch (final NoSpaceException e) {
            final ReserveFiles reserve = reserveOf(fileSystem, e);
            if (!fileSystem.exists(temporary) && reserve.exchange(file, content)) {
                return;
            }
            reserve.retry(() -> content.writeTo(temporary), temporary, false, e);
        }
        replaceMetadata(fileSystem, temporary, file);
    }

    /** Renames a temporary file over a small one that nothing keeps open, whose inode the reserve may reuse. */
    public static void replaceMetadata(FileSystem fileSystem, Path temporary, Path file) throws IOException {
        if (!(fileSystem instanceof StoreFileSystem store
                && store.reserve.recycle(file, () -> store.rename(temporary, file)))) {
            fileSystem.rename(temporary, file);
        }
    }

    /** Deletes such a file, if it exists. */
    public static void deleteMetadata(FileSystem fileSystem, Path file) throws IOException {
        if (!(fileSystem instanceof StoreFileSystem store && store.reserve.recycle(file, () -> store.delete(file)))) {
            fileSystem.delete(file);
        }
    }

    /**
     * Deletes a file that will be written again. If no file can be created, it becomes its own temporary file instead.
     * XFS would free the block of a directory that gets small enough, and then have no room for another name.
     */
    public static void deleteUntilRewritten(FileSystem fileSystem, Path file, Path temporary) throws IOException {
        if (!(fileSystem instanceof StoreFileSystem store && store.reserve.keepAs(file, temporary))) {
            deleteMetadata(fileSystem, file);
        }
    }

    /** Whether the inode of a replaced file may have been reused. Only the store itself can rule that out. */
    public static boolean mayReuseInodes(FileSystem fileSystem) {
        return !(fileSystem instanceof StoreFileSystem store) || store.reserve.hasRecycled();
    }

    /** Creates the empty segment that lets retention delete the active one. It may use half of the reserve files. */
    public static void createSegment(FileSystem fileSystem, Path path) throws IOException {
        try {
            fileSystem.open(path, OpenMode.CREATE_NEW).close();
        } catch (final NoSpaceException e) {
            reserveOf(fileSystem, e)
                    .retry(() -> fileSystem.open(path, OpenMode.CREATE).close(), path, true, e);
        }
    }

    private static void withReserve(FileSystem fileSystem, @Nullable Path created, ReserveFiles.Change change)
            throws IOException {
        try {
            change.run();
        } catch (final NoSpaceException e) {
            reserveOf(fileSystem, e).retry(change, created, false, e);
        }
    }

    private static ReserveFiles reserveOf(FileSystem fileSystem, NoSpaceException failure) throws NoSpaceException {
        if (fileSystem instanceof StoreFileSystem store) {
            return store.reserve;
        }
        throw failure;
    }

    @Override
    public FileHandle open(Path path, OpenMode mode) throws IOException {
        if (mode != OpenMode.READ) {
            ownership.requireParentOf(path);
        }
        return disk.open(path, mode);
    }

    @Override
    public void createDirectories(Path directory) throws IOException {
        ownership.requireParentOf(directory);
        disk.createDirectories(directory);
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        ownership.requireParentOf(to);
        withReserve(this, null, () -> disk.rename(from, to));
        reserve.refill();
    }

    @Override
    public boolean delete(Path path) throws IOException {
        ownership.requireParentOf(path);
        final boolean existed = disk.delete(path);
        if (existed) {
            reserve.refill();
        }
        return existed;
    }

    @Override
    public void setLastModifiedMs(Path path, long timeMs) throws IOException {
        ownership.requireParentOf(path);
        disk.setLastModifiedMs(path, timeMs);
    }
}
