package io.tidemark.tools.verify;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.zip.CRC32C;

/** Reads ranges of a file through a buffer that reads ahead. */
final class FileWindow implements AutoCloseable {
    private static final int SIZE = 1 << 18;
    private static final ByteBuffer ZEROS = ByteBuffer.allocate(SIZE);

    private final FileChannel channel;
    private final Path file;

    private ByteBuffer window = ByteBuffer.allocate(SIZE).limit(0);
    private long windowPosition;

    FileWindow(Path file) throws IOException {
        this.channel = FileChannel.open(file, StandardOpenOption.READ);
        this.file = file;
    }

    long fileSize() throws IOException {
        return channel.size();
    }

    /** Returns a buffer whose remaining bytes are the range. It is valid until the next call. */
    ByteBuffer view(long from, int count) throws IOException {
        if (from < windowPosition || from + count > windowPosition + window.limit()) {
            if (count > window.capacity()) {
                window = ByteBuffer.allocate(count);
            }
            window.clear();
            windowPosition = from;
            while (window.hasRemaining()) {
                if (channel.read(window, from + window.position()) < 0) {
                    break;
                }
            }
            window.flip();
            if (window.limit() < count) {
                throw new EOFException("the file became shorter while it was read: file=" + file + ", position=" + from
                        + "; read it while no broker uses the directory");
            }
        }
        int start = (int) (from - windowPosition);
        return window.duplicate().limit(start + count).position(start);
    }

    /** Returns whether every byte from {@code from} up to {@code to}, exclusive, is zero. */
    boolean isZero(long from, long to) throws IOException {
        for (long at = from; at < to; at += SIZE) {
            int count = (int) Math.min(SIZE, to - at);
            if (!view(at, count).equals(ZEROS.slice(0, count))) {
                return false;
            }
        }
        return true;
    }

    /** Returns the CRC32C of the same range, without holding it in memory. */
    int checksum(long from, long to) throws IOException {
        CRC32C crc = new CRC32C();
        for (long at = from; at < to; at += SIZE) {
            crc.update(view(at, (int) Math.min(SIZE, to - at)));
        }
        return (int) crc.getValue();
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
