package io.tidemark.log.segment;

import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.memory.Buffers;
import io.tidemark.log.memory.SafeBuffer;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Objects;
import org.agrona.MutableDirectBuffer;

/**
 * Shows a file as a buffer, so that one implementation searches mapped and unmapped segments. It supports only the
 * accessors that batch headers and checksums need, which read through a small window. Not thread-safe.
 */
public class FileWindow extends SafeBuffer {
    private static final int WINDOW_BYTES_MIN = 8 << 10;
    private static final int WINDOW_BYTES_MAX = 64 << 10;
    private static final byte[] EMPTY = new byte[0];

    /** Fills the start of an array from the file. */
    interface Source {
        void read(int position, byte[] into, int length);
    }

    private final Source source;
    private final int size;
    private final MutableDirectBuffer window = Buffers.empty();
    private byte[] bytes = EMPTY;
    private int windowStart;

    FileWindow(Source source, int size) {
        this.source = source;
        this.size = size;
    }

    /** Returns a buffer for the first bytes of an open file. Its accessors throw {@link UncheckedIOException}. */
    public static FileWindow of(FileHandle file, int size) {
        return new FileWindow(
                (position, into, length) -> {
                    try {
                        if (file.read(ByteBuffer.wrap(into, 0, length), position) < length) {
                            throw new EOFException("segment file is shorter than expected: expectedBytes=" + size);
                        }
                    } catch (final IOException e) {
                        throw new UncheckedIOException(e);
                    }
                },
                size);
    }

    /** Fills the start of an array. */
    final void read(int position, byte[] into, int length) {
        if (holds(position, length)) {
            window.getBytes(position - windowStart, into, 0, length);
        } else {
            source.read(position, into, length);
        }
    }

    private boolean holds(int position, int length) {
        return position >= windowStart && position - windowStart <= window.capacity() - length;
    }

    /** Returns the index of a field in the window. The window grows while the file is read in order. */
    private int indexOf(int position, int length) {
        if (!holds(position, length)) {
            Objects.checkFromToIndex(position, position + length, size);
            // The fields of a header are read in any order.
            final int from = Math.max(0, position - BatchDescriptor.HEADER_LENGTH);
            final boolean isNext = from >= windowStart && from - windowStart < window.capacity() + WINDOW_BYTES_MIN;
            final int wanted = Math.max(WINDOW_BYTES_MIN, isNext ? 2 * window.capacity() : 0);
            load(from, Math.min(Math.min(wanted, WINDOW_BYTES_MAX), size - from));
        }
        return position - windowStart;
    }

    private void load(int position, int length) {
        window.wrap(EMPTY);
        if (bytes.length < length) {
            bytes = new byte[length];
        }
        source.read(position, bytes, length);
        window.wrap(bytes, 0, length);
        windowStart = position;
    }

    @Override
    public int capacity() {
        return size;
    }

    @Override
    public byte getByte(int index) {
        return window.getByte(indexOf(index, Byte.BYTES));
    }

    @Override
    public short getShort(int index, ByteOrder order) {
        return window.getShort(indexOf(index, Short.BYTES), order);
    }

    @Override
    public int getInt(int index, ByteOrder order) {
        return window.getInt(indexOf(index, Integer.BYTES), order);
    }

    @Override
    public long getLong(int index, ByteOrder order) {
        return window.getLong(indexOf(index, Long.BYTES), order);
    }
}
