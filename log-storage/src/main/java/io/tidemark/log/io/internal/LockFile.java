package io.tidemark.log.io.internal;

import java.io.Closeable;
import java.io.File;
import java.io.IOException;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A lock on a file, taken without disturbing another holder in this JVM.
 *
 * <p>POSIX releases a process's lock when it closes any descriptor of the file. The file is therefore opened only under
 * a guard: a shared lock on one byte of its directory. The JDK rejects overlapping locks by inode for the whole JVM,
 * whatever the path or class loader. coordination-api, which does not depend on this module, has a copy that must
 * choose the same byte.
 */
public final class LockFile implements Closeable {
    /** Locks on Windows belong to a handle and forbid reads of the range, so only one distant byte is locked. */
    private static final boolean IS_WINDOWS = File.separatorChar == '\\';

    private static final long FIRST_BYTE = IS_WINDOWS ? Integer.MAX_VALUE - 1 : 0;
    private static final long BYTES = IS_WINDOWS ? 1 : Long.MAX_VALUE;

    private @Nullable AsynchronousFileChannel guard;
    private @Nullable AsynchronousFileChannel channel;

    private @Nullable FileLock guardLock;
    private @Nullable FileLock fileLock;

    private LockFile() {}

    /** Returns an exclusive lock, or null if this or another process holds a lock. Creates a missing file. */
    public static @Nullable LockFile tryLock(Path file) throws IOException {
        return acquire(file, false);
    }

    /** Returns a lock that other processes can share, or null if it is unavailable. Needs only read access. */
    public static @Nullable LockFile tryLockShared(Path file) throws IOException {
        return acquire(file, true);
    }

    private static @Nullable LockFile acquire(Path file, boolean isShared) throws IOException {
        LockFile lock = new LockFile();
        boolean isLocked = false;
        try {
            isLocked = lock.lockGuard(file.toAbsolutePath()) && lock.lockFile(file, isShared);
            return isLocked ? lock : null;
        } finally {
            if (!isLocked) {
                lock.close();
            }
        }
    }

    private boolean lockGuard(Path file) {
        long position =
                Integer.toUnsignedLong(String.valueOf(file.getFileName()).hashCode());
        try {
            guard = AsynchronousFileChannel.open(Objects.requireNonNull(file.getParent()), StandardOpenOption.READ);
            guardLock = guard.tryLock(position, 1, true);
            return true;
        } catch (OverlappingFileLockException heldInThisJvm) {
            return false;
        } catch (IOException unsupported) {
            // Not every file system can lock a directory. lockFile still detects a holder in this JVM.
            return true;
        }
    }

    private boolean lockFile(Path file, boolean isShared) throws IOException {
        channel = isShared
                ? AsynchronousFileChannel.open(file, StandardOpenOption.READ)
                : AsynchronousFileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        try {
            fileLock = channel.tryLock(FIRST_BYTE, BYTES, isShared);
            return fileLock != null;
        } catch (OverlappingFileLockException heldWithoutGuard) {
            // Held through a link in another directory, or by other code. Closing the descriptor would release that
            // lock, so it is leaked. Unlike a FileChannel, this channel is not closed by the garbage collector.
            if (!IS_WINDOWS) {
                channel = null;
            }
            return false;
        }
    }

    @Override
    public void close() throws IOException {
        try {
            close(channel, fileLock);
        } finally {
            close(guard, guardLock);
        }
    }

    /** A channel that runs out of memory while it closes never frees its locks. Releasing one allocates nothing. */
    private static void close(@Nullable AsynchronousFileChannel opened, @Nullable FileLock lock) throws IOException {
        try (opened) {
            if (lock != null && lock.isValid()) {
                lock.release();
            }
        }
    }
}
