package io.tidemark.log.io;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Passes every call to another file system. A wrapper extends this class and overrides what it changes, so that it
 * cannot fall back to a default method of {@link FileSystem} by accident.
 */
public abstract class ForwardingFileSystem implements FileSystem {
    private final FileSystem delegate;

    /**
     * Wraps a file system.
     *
     * @param delegate the file system that receives the calls
     */
    protected ForwardingFileSystem(FileSystem delegate) {
        this.delegate = delegate;
    }

    /**
     * Translates each path argument before a call is passed on.
     *
     * @param path the caller's path
     * @return the path for the other file system; the same by default
     */
    protected Path translate(Path path) {
        return path;
    }

    @Override
    public FileHandle open(Path path, OpenMode mode) throws IOException {
        return delegate.open(translate(path), mode);
    }

    @Override
    public boolean exists(Path path) {
        return delegate.exists(translate(path));
    }

    @Override
    public boolean isDirectory(Path path) {
        return delegate.isDirectory(translate(path));
    }

    @Override
    public boolean isSymbolicLink(Path path) {
        return delegate.isSymbolicLink(translate(path));
    }

    @Override
    public long sizeOf(Path path) throws IOException {
        return delegate.sizeOf(translate(path));
    }

    @Override
    public List<Path> list(Path directory) throws IOException {
        return delegate.list(translate(directory));
    }

    @Override
    public void createDirectories(Path directory) throws IOException {
        delegate.createDirectories(translate(directory));
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        delegate.rename(translate(from), translate(to));
    }

    @Override
    public void link(Path file, Path link) throws IOException {
        delegate.link(translate(file), translate(link));
    }

    @Override
    public int linkCount(Path path) {
        return delegate.linkCount(translate(path));
    }

    @Override
    public boolean delete(Path path) throws IOException {
        return delegate.delete(translate(path));
    }

    @Override
    public void syncDirectory(Path directory) throws IOException {
        delegate.syncDirectory(translate(directory));
    }

    @Override
    public Closeable lock(Path path) throws IOException {
        return delegate.lock(translate(path));
    }

    @Override
    public Closeable lockShared(Path path) throws IOException {
        return delegate.lockShared(translate(path));
    }

    @Override
    public String bootId() {
        return delegate.bootId();
    }

    @Override
    public String mountId(Path directory) {
        return delegate.mountId(translate(directory));
    }

    @Override
    public long lastModifiedMs(Path path) throws IOException {
        return delegate.lastModifiedMs(translate(path));
    }

    @Override
    public long statusChangedMs(Path path) {
        return delegate.statusChangedMs(translate(path));
    }

    @Override
    public long bornMs(Path path) {
        return delegate.bornMs(translate(path));
    }

    @Override
    public long inode(Path path) {
        return delegate.inode(translate(path));
    }

    @Override
    public @Nullable Object fileKey(Path path) throws IOException {
        return delegate.fileKey(translate(path));
    }

    @Override
    public boolean hasStableInodes(Path directory) {
        return delegate.hasStableInodes(translate(directory));
    }

    @Override
    public boolean hasStableFileKeys(Path directory) {
        return delegate.hasStableFileKeys(translate(directory));
    }

    @Override
    public void setLastModifiedMs(Path path, long timeMs) throws IOException {
        delegate.setLastModifiedMs(translate(path), timeMs);
    }

    @Override
    public long usableBytes(Path directory) throws IOException {
        return delegate.usableBytes(translate(directory));
    }

    @Override
    public long totalBytes(Path directory) throws IOException {
        return delegate.totalBytes(translate(directory));
    }

    @Override
    public UUID newId() {
        return delegate.newId();
    }

    @Override
    public boolean isCopyOnWrite(Path directory) {
        return delegate.isCopyOnWrite(translate(directory));
    }

    @Override
    public boolean canMap(Path directory) {
        return delegate.canMap(translate(directory));
    }

    @Override
    public boolean flushesMappings() {
        return delegate.flushesMappings();
    }

    @Override
    public boolean isWindows() {
        return delegate.isWindows();
    }

    @Override
    public int spareMappedFiles() {
        return delegate.spareMappedFiles();
    }
}
