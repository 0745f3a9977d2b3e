package io.tidemark.log.io.internal;

import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.NoSpaceException;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The file system as a store uses it. A change by path first checks the {@link DirectoryOwnership}, at the cost of one
 * or two system calls. Writes to open files need no check, because they cannot reach a replacement. On a full disk,
 * small changes use the {@link ReserveFiles}, which get freed space back first. Thread-safe.
 */
public final class StoreFileSystem implements FileSystem {
    private final FileSystem disk;
    private final DirectoryOwnership ownership;
    private final ReserveFiles reserve;

    public StoreFileSystem(FileSystem disk, Path directory, DirectoryOwnership ownership) {
        this.disk = disk;
        this.ownership = ownership;
        reserve = new ReserveFiles(disk, directory, ownership);
    }

    public ReserveFiles reserve() {
        return reserve;
    }

    /** Writes metadata, with the help of the reserve if the file system is a store's. */
    public static void writeMetadata(FileSystem fileSystem, ReserveFiles.Change change) throws IOException {
        withReserve(fileSystem, change, 0);
    }

    /** Creates the empty segment that lets retention delete the active one. It may use half of the reserve. */
    public static void createSegment(FileSystem fileSystem, Path path) throws IOException {
        withReserve(fileSystem, () -> fileSystem.open(path, OpenMode.CREATE_NEW).close(), ReserveFiles.FILES / 2);
    }

    private static void withReserve(FileSystem fileSystem, ReserveFiles.Change change, int keptFiles)
            throws IOException {
        try {
            change.run();
        } catch (final NoSpaceException e) {
            if (!(fileSystem instanceof StoreFileSystem store)) {
                throw e;
            }
            store.reserve.retry(change, keptFiles, e);
        }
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
        writeMetadata(this, () -> disk.rename(from, to));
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

    @Override
    public boolean exists(Path path) {
        return disk.exists(path);
    }

    @Override
    public boolean isDirectory(Path path) {
        return disk.isDirectory(path);
    }

    @Override
    public boolean isSymbolicLink(Path path) {
        return disk.isSymbolicLink(path);
    }

    @Override
    public long sizeOf(Path path) throws IOException {
        return disk.sizeOf(path);
    }

    @Override
    public List<Path> list(Path directory) throws IOException {
        return disk.list(directory);
    }

    @Override
    public void syncDirectory(Path directory) throws IOException {
        disk.syncDirectory(directory);
    }

    @Override
    public Closeable lock(Path path) throws IOException {
        return disk.lock(path);
    }

    @Override
    public String bootId() {
        return disk.bootId();
    }

    @Override
    public String mountId(Path directory) {
        return disk.mountId(directory);
    }

    @Override
    public long lastModifiedMs(Path path) throws IOException {
        return disk.lastModifiedMs(path);
    }

    @Override
    public long statusChangedMs(Path path) {
        return disk.statusChangedMs(path);
    }

    @Override
    public @Nullable Object fileKey(Path path) throws IOException {
        return disk.fileKey(path);
    }

    @Override
    public boolean hasStableFileKeys(Path directory) {
        return disk.hasStableFileKeys(directory);
    }

    @Override
    public long usableBytes(Path directory) throws IOException {
        return disk.usableBytes(directory);
    }

    @Override
    public long totalBytes(Path directory) throws IOException {
        return disk.totalBytes(directory);
    }

    @Override
    public UUID newId() {
        return disk.newId();
    }

    @Override
    public boolean isCopyOnWrite(Path directory) {
        return disk.isCopyOnWrite(directory);
    }

    @Override
    public boolean canMap(Path directory) {
        return disk.canMap(directory);
    }

    @Override
    public boolean isWindows() {
        return disk.isWindows();
    }

    @Override
    public int spareMappedFiles() {
        return disk.spareMappedFiles();
    }
}
