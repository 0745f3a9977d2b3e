package io.tidemark.log.io;

import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.io.internal.WholeTransfer;
import io.tidemark.log.memory.NativeMemory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import org.jspecify.annotations.Nullable;

/**
 * A file whose operations complete despite interrupts and keep the caller's interrupt flag. Thread-safe.
 *
 * <p>The JDK closes a {@link FileChannel} when a thread that uses it is interrupted. The file is then reopened and the
 * operation repeated. That is not enough for an fsync: the interrupt hides its result, and a descriptor opened later
 * would not report the same error again (D-05). An fsync is therefore repeated on a second, uninterruptible descriptor
 * that was opened before it began; Linux reports a write error to every descriptor that was open at the time.
 *
 * <p>Once the second descriptor stays open, platform threads use only that one. On Linux, a virtual thread still tries
 * the channel first: the JDK then adds a spare carrier, which costs less than a helper thread and works in a monitor.
 */
final class ChannelHandle implements FileHandle {
    /** After this many fsyncs the second descriptor stays open. Files that are rarely flushed keep only one. */
    private static final int FSYNCS_TO_KEEP_CHANNEL = 4;

    /** There, msync is an fdatasync of a range of the file. Elsewhere it may leave the bytes in the disk's cache. */
    private static final boolean IS_LINUX = "Linux".equals(System.getProperty("os.name"));

    private final Path path;
    private final OpenMode mode;
    private final @Nullable Object fileKey;
    /** Created once, so that reads and writes do not allocate. */
    private final WholeTransfer.Call reading = (target, position) -> this.channel.read(target, position);

    private final WholeTransfer.Call writing = (source, position) -> this.channel.write(source, position);
    private volatile FileChannel channel;
    private volatile boolean closed;
    private volatile @Nullable AsynchronousFileChannel fsyncChannel;
    /** The last channel known to have missed no write error, as one that was reopened since the last fsync may have. */
    private volatile FileChannel reporting;

    private int fsyncs;
    /** Whether an fsync may have failed unnoticed: without memory, the JVM throws an Error for its IOException. */
    private volatile boolean isInDoubt;

    ChannelHandle(Path path, OpenMode mode, FileChannel channel) throws IOException {
        this.path = path;
        this.mode = mode;
        this.channel = channel;
        this.reporting = channel;
        try {
            this.fileKey = keyOf(path);
        } catch (final IOException e) {
            channel.close();
            throw e;
        }
    }

    private static @Nullable Object keyOf(Path path) throws IOException {
        return Files.readAttributes(path, BasicFileAttributes.class).fileKey();
    }

    /** Opens the file again after an interrupt closed it; the same file, not another one of that name. */
    private synchronized void reopen(FileChannel broken, ClosedChannelException cause) throws IOException {
        if (closed) {
            throw cause;
        }
        if (channel == broken) {
            final FileChannel again = mode == OpenMode.READ
                    ? FileChannel.open(path, StandardOpenOption.READ)
                    : FileChannel.open(path, StandardOpenOption.READ, StandardOpenOption.WRITE);
            final Object key = keyOf(path);
            if (key == null || !key.equals(fileKey)) {
                again.close();
                throw new IOException(
                        "an interrupt closed the file, which has since been moved or deleted: file=" + path, cause);
            }
            channel = again;
        }
    }

    private static void restore(boolean wasInterrupted) {
        if (wasInterrupted) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public int read(ByteBuffer target, long position) throws IOException {
        return transfer(reading, target, position);
    }

    @Override
    public void write(ByteBuffer source, long position) throws IOException {
        try {
            transfer(writing, source, position);
        } catch (final ClosedChannelException e) {
            throw e;
        } catch (final IOException e) {
            throw OsErrors.ofWrite(path, e);
        }
    }

    /** Like {@link #despiteInterrupts}, but resumes after the bytes already transferred and does not allocate. */
    private int transfer(WholeTransfer.Call call, ByteBuffer buffer, long position) throws IOException {
        final int start = buffer.position();
        boolean isInterrupted = Thread.interrupted();
        try {
            while (true) {
                final FileChannel current = channel;
                try {
                    WholeTransfer.run(call, buffer, position + (buffer.position() - start));
                    return buffer.position() - start;
                } catch (final ClosedChannelException e) {
                    isInterrupted |= Thread.interrupted();
                    reopen(current, e);
                }
            }
        } finally {
            restore(isInterrupted);
        }
    }

    private interface Operation<T> {
        T apply(FileChannel channel) throws IOException;
    }

    /** Repeats the operation on a reopened channel whenever an interrupt closes the current one. */
    private <T> T despiteInterrupts(Operation<T> operation) throws IOException {
        boolean isInterrupted = Thread.interrupted();
        try {
            while (true) {
                final FileChannel current = channel;
                try {
                    return operation.apply(current);
                } catch (final ClosedChannelException e) {
                    isInterrupted |= Thread.interrupted();
                    reopen(current, e);
                }
            }
        } finally {
            restore(isInterrupted);
        }
    }

    @Override
    public long size() throws IOException {
        return despiteInterrupts(FileChannel::size);
    }

    @Override
    public void truncate(long size) throws IOException {
        despiteInterrupts(current -> current.truncate(size));
    }

    @Override
    public void force() throws IOException {
        if (isInDoubt) {
            throw new IOException(
                    "an Error interrupted an earlier fsync; recent writes may not be durable: file=" + path);
        }
        final AsynchronousFileChannel kept = fsyncChannel;
        if (kept != null) {
            try {
                forceWith(kept);
            } catch (final Error e) {
                isInDoubt = true;
                throw e;
            }
            return;
        }
        final AsynchronousFileChannel second = openFsyncChannel();
        final boolean isInterrupted = Thread.interrupted();
        try {
            final FileChannel current = channel;
            if (!current.isOpen()) {
                reopen(current, new ClosedChannelException());
            }
            // Only this descriptor is sure to report errors from before the second one was opened.
            forceChannel();
        } catch (final ClosedChannelException e) {
            if (closed) {
                throw e;
            }
            if (second == null) {
                throw new IOException("fsync interrupted; recent writes may not be durable: file=" + path, e);
            }
            UninterruptibleFsync.force(second, false);
        } finally {
            restore(isInterrupted);
            if (second != null) {
                keepOrClose(second);
            }
        }
    }

    @SuppressWarnings("ReferenceEquality") // compares identity, not content
    private void forceWith(AsynchronousFileChannel kept) throws IOException {
        final FileChannel current = channel;
        if (IS_LINUX && UninterruptibleFsync.isCallerVirtual() && current == reporting && tryForce(current)) {
            return;
        }
        UninterruptibleFsync.force(kept, false);
        reporting = current;
    }

    /** Returns false if an interrupt has closed the channel, which hides the result. The next write reopens it. */
    private static boolean tryForce(FileChannel current) throws IOException {
        final boolean isInterrupted = Thread.interrupted();
        try {
            current.force(false);
            return true;
        } catch (final ClosedChannelException e) {
            return false;
        } finally {
            restore(isInterrupted);
        }
    }

    @Override
    public void forceRange(MappedFile mapping, int length) throws IOException {
        try {
            if (IS_LINUX && !isInDoubt && mapping.tryForce(length)) {
                return;
            }
        } catch (final Error e) {
            isInDoubt = true;
            throw e;
        }
        force();
    }

    /** Returns null if the file was moved or no descriptor is left; neither prevents an undisturbed fsync. */
    private @Nullable AsynchronousFileChannel openFsyncChannel() throws IOException {
        AsynchronousFileChannel opened = null;
        boolean isSameFile;
        try {
            opened = AsynchronousFileChannel.open(
                    path, mode == OpenMode.READ ? StandardOpenOption.READ : StandardOpenOption.WRITE);
            isSameFile = fileKey != null && fileKey.equals(keyOf(path));
        } catch (final IOException e) {
            isSameFile = false;
        }
        if (opened != null && !isSameFile) {
            opened.close();
            return null;
        }
        return opened;
    }

    private synchronized void keepOrClose(AsynchronousFileChannel second) throws IOException {
        if (++fsyncs == FSYNCS_TO_KEEP_CHANNEL && !closed) {
            fsyncChannel = second;
        } else {
            second.close();
        }
    }

    private void forceChannel() throws IOException {
        try {
            channel.force(false);
        } catch (final Error e) {
            isInDoubt = true;
            throw e;
        }
    }

    @Override
    public MappedFile map(int size, boolean writable) throws IOException {
        final FileChannel.MapMode mapMode = writable ? FileChannel.MapMode.READ_WRITE : FileChannel.MapMode.READ_ONLY;
        try {
            final NativeMemory mapping = despiteInterrupts(current -> UninterruptibleMap.map(current, mapMode, size));
            return new MappedFile(mapping.bytes(), mapping::close);
        } catch (final ClosedChannelException e) {
            throw e;
        } catch (final IOException e) {
            throw OsErrors.ofMap(path, size, e);
        }
    }

    @Override
    public synchronized void close() throws IOException {
        closed = true;
        final AsynchronousFileChannel kept = fsyncChannel;
        try (kept) {
            channel.close();
        }
    }
}
