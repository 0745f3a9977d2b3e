package io.tidemark.coordination.internal.support;

import io.tidemark.coordination.thread.Runner;
import java.io.CharConversionException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** This module's single access point to the system clock, random ids, thread creation and secret files. */
public final class SystemSeam {
    private SystemSeam() {}

    /** Returns the system's monotonic clock, in nanoseconds from an arbitrary origin. */
    public static LongSupplier nanoClock() {
        return System::nanoTime;
    }

    /** Returns an unstarted daemon thread. Include the client name in its name, so that leaks can be traced. */
    public static Thread newDaemonThread(String name, Runnable task) {
        return new Runner(name).newThread(task);
    }

    /** Returns an executor that delays each task, using the JDK's shared scheduler. */
    public static Executor delayedExecutor(Duration pause) {
        return CompletableFuture.delayedExecutor(TimeUnit.NANOSECONDS.convert(pause), TimeUnit.NANOSECONDS);
    }

    /** Returns a supplier of random UUIDs. */
    public static Supplier<UUID> randomIds() {
        return UUID::randomUUID;
    }

    static boolean exists(Path path) {
        return Files.exists(path, LinkOption.NOFOLLOW_LINKS);
    }

    static boolean isEmptyDirectory(Path path) {
        if (!Files.isDirectory(path)) {
            return false;
        }
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(path)) {
            return !entries.iterator().hasNext();
        } catch (IOException unreadable) {
            return false;
        }
    }

    static boolean isSameFile(Path one, Path other) {
        try {
            return Files.isSameFile(one, other);
        } catch (IOException unreadable) {
            return false;
        }
    }

    /**
     * Reads a small file in UTF-8, or in UTF-16 with a byte order mark. The result has no such mark.
     *
     * @throws IOException if it is unreadable, larger than {@code sizeBytesMax} or malformed; the message never quotes
     *     its contents
     */
    public static String readSecret(Path file, int sizeBytesMax) throws IOException {
        byte[] bytes = readFile(file, sizeBytesMax);
        try {
            return TypedText.decodeStrictly(bytes);
        } catch (IllegalArgumentException malformed) {
            throw new CharConversionException(malformed.getMessage());
        }
    }

    /**
     * Reads a small file.
     *
     * @throws IOException if it is unreadable or larger than {@code sizeBytesMax}; the message never quotes its
     *     contents
     */
    public static byte[] readFile(Path file, int sizeBytesMax) throws IOException {
        try (InputStream input = Files.newInputStream(file)) {
            byte[] bytes = input.readNBytes(sizeBytesMax + 1);
            if (bytes.length > sizeBytesMax) {
                throw new IOException("file is too long: file=" + file + ", sizeBytesMax=" + sizeBytesMax);
            }
            return bytes;
        }
    }
}
