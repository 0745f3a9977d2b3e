package io.tidemark.log.io;

import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.io.internal.WholeTransfer;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;

/**
 * A file on Windows whose operations complete despite interrupts and keep the caller's interrupt flag. Thread-safe.
 *
 * <p>An interrupt closes a {@link FileChannel}. It cannot be reopened safely, because Java has no file keys on Windows
 * to tell whether the path still names the same file. The file is therefore opened twice from the start. The second
 * channel ignores interrupts, but needs another thread for each transfer, so it only takes over from the first.
 */
final class WindowsHandle implements FileHandle {
    private final Path path;
    private final OpenMode mode;
    private final FileChannel fast;
    private final AsynchronousFileChannel steady;
    private final WholeTransfer.Call reading = (buffer, position) -> transfer(false, buffer, position);
    private final WholeTransfer.Call writing = (buffer, position) -> transfer(true, buffer, position);

    WindowsHandle(Path path, OpenMode mode, FileChannel channel) throws IOException {
        this.path = path;
        this.mode = mode;
        this.fast = channel;
        try {
            this.steady = mode == OpenMode.READ
                    ? AsynchronousFileChannel.open(path, StandardOpenOption.READ)
                    : AsynchronousFileChannel.open(path, StandardOpenOption.READ, StandardOpenOption.WRITE);
        } catch (final IOException e) {
            channel.close();
            if (mode == OpenMode.CREATE_NEW) {
                Files.deleteIfExists(path);
            }
            throw e;
        }
    }

    @Override
    public int read(ByteBuffer target, long position) throws IOException {
        return WholeTransfer.run(reading, target, position);
    }

    @Override
    public void write(ByteBuffer source, long position) throws IOException {
        try {
            WholeTransfer.run(writing, source, position);
        } catch (final IOException e) {
            throw OsErrors.ofWrite(path, e);
        }
    }

    private int transfer(boolean isWrite, ByteBuffer buffer, long position) throws IOException {
        final int start = buffer.position();
        boolean isInterrupted = Thread.interrupted();
        try {
            if (fast.isOpen()) {
                try {
                    return isWrite ? fast.write(buffer, position) : fast.read(buffer, position);
                } catch (final ClosedChannelException e) {
                    buffer.position(start);
                }
            }
            final Future<Integer> result = isWrite ? steady.write(buffer, position) : steady.read(buffer, position);
            while (true) {
                try {
                    return result.get();
                } catch (final InterruptedException e) {
                    isInterrupted = true;
                }
            }
        } catch (final ExecutionException e) {
            throw e.getCause() instanceof IOException cause ? cause : new IOException("file=" + path, e);
        } finally {
            if (isInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    @Override
    public long size() throws IOException {
        return steady.size();
    }

    @Override
    public void truncate(long size) throws IOException {
        steady.truncate(size);
    }

    @Override
    public void force() throws IOException {
        if (mode == OpenMode.READ) {
            // FlushFileBuffers would be denied, and the JDK ignores that error.
            throw new IOException("Windows cannot fsync a file that is open for reading only: file=" + path);
        }
        UninterruptibleFsync.force(steady, true);
    }

    @Override
    public MappedFile map(int size, boolean writable) throws IOException {
        throw new IOException("files are not mapped on Windows, see FileSystem.canMap: file=" + path);
    }

    @Override
    public void close() throws IOException {
        try (steady) {
            fast.close();
        }
    }
}
