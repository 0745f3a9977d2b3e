package io.tidemark.coordination.internal.support;

import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * An exclusive lock on a file, taken without disturbing another holder in this JVM.
 *
 * <p>POSIX releases a process's lock when it closes any descriptor of the file. The file is therefore opened only under
 * a guard: a shared lock on one byte of its directory. The JDK rejects overlapping locks by inode for the whole JVM,
 * whatever the path or class loader. log-storage, which does not depend on this module, has a copy that must choose the
 * same byte.
 */
public final class LockFile implements Closeable {
    private @Nullable AsynchronousFileChannel guard;
    private @Nullable AsynchronousFileChannel channel;

    private LockFile() {}

    /** Returns the lock, or null if this or another process holds it. */
    public static @Nullable LockFile tryLock(Path file) throws IOException {
        LockFile lock = new LockFile();
        boolean isLocked = false;
        try {
            isLocked = lock.lockGuard(file.toAbsolutePath()) && lock.lockFile(file);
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
            guard.tryLock(position, 1, true);
            return true;
        } catch (OverlappingFileLockException heldInThisJvm) {
            return false;
        } catch (IOException unsupported) {
            // Windows and some file systems cannot lock a directory. lockFile still detects a holder in this JVM.
            return true;
        }
    }

    private boolean lockFile(Path file) throws IOException {
        channel = AsynchronousFileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        try {
            return channel.tryLock() != null;
        } catch (OverlappingFileLockException heldWithoutGuard) {
            // Held through a link in another directory, or by other code. Closing the descriptor would release that
            // lock, so it is leaked. Unlike a FileChannel, this channel is not closed by the garbage collector.
            // On Windows a lock belongs to its handle, and a leaked handle would keep the directory from being deleted.
            if (!DurableFiles.IS_WINDOWS) {
                channel = null;
            }
            return false;
        }
    }

    @Override
    public void close() throws IOException {
        try {
            if (channel != null) {
                channel.close();
            }
        } finally {
            if (guard != null) {
                guard.close();
            }
        }
    }
}
