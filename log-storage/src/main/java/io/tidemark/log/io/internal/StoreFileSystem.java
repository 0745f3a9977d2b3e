package io.tidemark.log.io.internal;

import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The file system as a store uses it. A change by path first checks the {@link DirectoryOwnership}, at the cost of one or
 * two system calls. Writes to open files need no check, because they cannot reach a replacement. Thread-safe.
 */
public final class StoreFileSystem implements FileSystem {
    private final FileSystem disk;
    private final DirectoryOwnership ownership;

    public StoreFileSystem(FileSystem disk, DirectoryOwnership ownership) {
        this.disk = disk;
        this.ownership = ownership;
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
        disk.rename(from, to);
    }

    @Override
    public boolean delete(Path path) throws IOException {
        ownership.requireParentOf(path);
        return disk.delete(path);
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
