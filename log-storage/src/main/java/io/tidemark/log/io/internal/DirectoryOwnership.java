package io.tidemark.log.io.internal;

import io.tidemark.log.io.FileSystem;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Knows whether paths still lead to the directories that a store opened. The data directory is the store's own while
 * its lock file is the one that was locked. A loss is permanent, because another process may have used the directory
 * meanwhile. Thread-safe.
 */
public final class DirectoryOwnership implements Closeable {
    private final FileSystem disk;
    private final Closeable lock;
    private final Claim lockFile;
    private final Map<Path, Claim> logs = new ConcurrentHashMap<>();
    private volatile long lockCheckedMs = Long.MIN_VALUE;
    private volatile boolean isReleased;

    /** A file or directory with the key that it had when it was claimed. */
    public final class Claim {
        private final Path path;
        private final @Nullable Object key;
        private volatile boolean isLost;

        private Claim(Path path) throws IOException {
            this.path = path;
            key = disk.fileKey(path);
        }

        /** Returns whether the path leads elsewhere now. The key of an open file is reliable on every disk. */
        public boolean isReplaced(boolean isOpen) throws IOException {
            final Object now = disk.fileKey(path);
            return now == null || (!now.equals(key) && (isOpen || areKeysStable()));
        }

        private void require(boolean isOpen) throws IOException {
            if (isLost || isReplaced(isOpen)) {
                throw lose();
            }
        }

        /** Returns the error for this path's loss. */
        public LostException lose() {
            isLost = true;
            return new LostException("deleted, moved or replaced while in use: path=" + path);
        }
    }

    /** Thrown for a path that is no longer the store's own. */
    public static final class LostException extends IOException {
        private static final long serialVersionUID = 1L;

        private LostException(String message) {
            super(message);
        }
    }

    /** Asked only after a key has changed, because that reads the table of mounts. */
    private volatile @Nullable Boolean areKeysStable;

    /** Takes over a lock that is held on a file. */
    public DirectoryOwnership(FileSystem disk, Path lockPath, Closeable lock) throws IOException {
        this.disk = disk;
        this.lock = lock;
        lockFile = new Claim(lockPath);
    }

    private boolean areKeysStable() {
        Boolean known = areKeysStable;
        if (known == null) {
            known = disk.hasStableFileKeys(Objects.requireNonNullElse(lockFile.path.getParent(), lockFile.path));
            areKeysStable = known;
        }
        return known;
    }

    public Claim claimFile(Path file) throws IOException {
        return new Claim(file);
    }

    /** Protects a log's directory until {@link #releaseLog}. */
    public void claimLog(Path directory) throws IOException {
        logs.put(directory, new Claim(directory));
    }

    /** Rejects all changes in a log's directory until {@link #releaseLog}. */
    public void loseLog(Path directory) {
        final Claim claim = logs.get(directory);
        if (claim != null) {
            claim.isLost = true;
        }
    }

    public void releaseLog(Path directory) {
        logs.remove(directory);
    }

    /** Throws unless the directory that holds a path may be changed. */
    public void requireParentOf(Path path) throws IOException {
        requireLock();
        final Path parent = path.getParent();
        if (parent != null) {
            requireClaim(parent);
        }
    }

    /** For periodic checks. Logs that are checked in the same millisecond share one look at the lock file. */
    public void requireLog(Path directory, long nowMs) throws IOException {
        if (nowMs != lockCheckedMs || lockFile.isLost) {
            requireLock();
            lockCheckedMs = nowMs;
        }
        requireClaim(directory);
    }

    private void requireClaim(Path directory) throws IOException {
        final Claim claim = logs.get(directory);
        if (claim != null) {
            claim.require(false);
        }
    }

    public void requireLock() throws IOException {
        if (isReleased) {
            throw new IOException("store is closed: lockFile=" + lockFile.path);
        }
        lockFile.require(true);
    }

    /** Returns whether the data directory is known to be lost or released. */
    public boolean hasEnded() {
        return isReleased || lockFile.isLost;
    }

    /** Rejects all later changes and releases the lock. */
    @Override
    public void close() throws IOException {
        isReleased = true;
        lock.close();
    }
}
