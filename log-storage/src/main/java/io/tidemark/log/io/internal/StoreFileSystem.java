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
