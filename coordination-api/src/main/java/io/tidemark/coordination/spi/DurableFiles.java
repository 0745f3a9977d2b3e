package io.tidemark.coordination.spi;

import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.File;
import java.io.IOException;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;

/**
 * Fsyncs and renames on Linux, macOS and Windows, for files outside the log. An interrupt affects none of the methods.
 *
 * <p>On macOS only a channel's {@code force} issues {@code F_FULLFSYNC}. {@code FileDescriptor.sync} and the open
 * option {@code SYNC} leave the data in the drive's cache.
 */
public final class DurableFiles {
    /** Whether this JVM runs on Windows. */
    public static final boolean IS_WINDOWS = File.separatorChar == '\\';

    private static final int RENAME_ATTEMPTS_MAX = 40;
    private static final Duration RENAME_PAUSE = Duration.ofMillis(50);

    private DurableFiles() {}

    /** Fsyncs a file. */
    public static void force(Path file) throws IOException {
        force(file, WRITE);
    }

    private static void force(Path path, OpenOption access) throws IOException {
        try (AsynchronousFileChannel channel = AsynchronousFileChannel.open(path, access)) {
            channel.force(true);
        }
    }

    /** Fsyncs a directory. Does nothing on Windows, where Java cannot open one. */
    public static void forceDirectory(Path directory) throws IOException {
        if (!IS_WINDOWS) {
            force(directory, READ);
        }
    }

    /**
     * Renames a file atomically, replacing the target. Call {@link #forceDirectory} afterwards to make that durable.
     *
     * <p>Windows rejects the rename while a reader or a virus scanner has the target open, so it is repeated there for
     * two seconds. The renamed file is then fsynced, in place of its directory.
     */
    public static void rename(Path from, Path to) throws IOException {
        for (int attempt = 1; !tryRename(from, to, IS_WINDOWS && attempt < RENAME_ATTEMPTS_MAX); attempt++) {
            Uninterruptibly.await(RENAME_PAUSE, (left, unit) -> {
                unit.sleep(left);
                return true;
            });
        }
        if (IS_WINDOWS) {
            force(to);
        }
    }

    private static boolean tryRename(Path from, Path to, boolean mayRepeat) throws IOException {
        try {
            Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
            return true;
        } catch (FileSystemException failed) {
            if (!mayRepeat || failed instanceof NoSuchFileException) {
                throw failed;
            }
            return false;
        }
    }
}
