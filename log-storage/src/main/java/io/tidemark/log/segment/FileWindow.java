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
import java.util.zip.Checksum;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;

/**
 * Reads the first bytes of a segment file through a window, for every scan that does not use the mapping. Checksumming
 * an inaccessible mapped page would crash the JVM. Not thread-safe.
 *
 * <p>It also shows the file as a buffer, so that one implementation searches mapped and unmapped segments. It supports
 * only the accessors that batch headers need, and they throw {@link UncheckedIOException}.
 */
public class FileWindow extends SafeBuffer {
    static final int SHORT_READ_BYTES = 8 << 10;
    private static final int LONG_READ_BYTES = 64 << 10;

    /** See {@link FileHandle#read}. */
    interface Source {
        int read(ByteBuffer target, long position) throws IOException;
    }

    private final long size;
    private final int readBytesMin;
    private final MutableDirectBuffer window;
    private Source source;
    private ByteBuffer bytes;
    private long start;
    private int length;
    private boolean hasEndedEarly;

    FileWindow(Source source, long size, int readBytesMin, ByteBuffer bytes) {
        this.source = source;
        this.size = size;
        this.readBytesMin = readBytesMin;
        this.bytes = bytes;
        window = Buffers.wrap(bytes);
    }

    public static FileWindow of(FileHandle file, long size) {
        return new FileWindow(file::read, size, LONG_READ_BYTES, ByteBuffer.allocate(0));
    }

    /** Fills the given buffer with each read. It belongs to the window as long as that is used. */
    public static FileWindow of(FileHandle file, long size, ByteBuffer bytes) {
        return new FileWindow(file::read, size, bytes.capacity(), bytes);
    }

    /** Returns a window for a pass in several steps, each of which first calls {@link #use}. */
    public static FileWindow closed(long size, int readBytes) {
        return new FileWindow((target, position) -> 0, size, readBytes, ByteBuffer.allocate(0));
    }

    /** Continues with another handle of the same file. */
    public final void use(FileHandle file) {
        source = file::read;
    }

    /** Returns the buffer to which the results of {@link #load} refer, until the next read. */
    public final DirectBuffer loaded() {
        return window;
    }

    /** Returns the index of these bytes in {@link #loaded()}, which grows if it must, or -1 if they do not exist. */
    public final int load(long position, int count) throws IOException {
        if (holds(position, count)) {
            return (int) (position - start);
        }
        if (position < 0 || position + count > size) {
            return -1;
        }
        // The reads grow while the file is read in order.
        final boolean isNext = position >= start && position - start < length + SHORT_READ_BYTES;
        final long ahead = Math.max(readBytesMin, isNext ? Math.min(2L * length, LONG_READ_BYTES) : 0);
        final int wanted = (int) Math.max(count, Math.min(ahead, size - position));
        // A header comes from one read, because a writer may complete it between two.
        final int kept = holds(position, BatchDescriptor.HEADER_LENGTH) ? (int) (start + length - position) : 0;
        bytes.limit(length).position(length - kept);
        if (wanted > bytes.capacity()) {
            bytes = ByteBuffer.allocate(wanted).put(bytes);
            window.wrap(bytes.array());
        } else {
            bytes.compact();
        }
        start = position;
        length = kept;
        length += source.read(bytes.limit(wanted), position + kept);
        hasEndedEarly = count > length;
        return hasEndedEarly ? -1 : 0;
    }

    private boolean holds(long position, int count) {
        return position >= start && position - start <= length - count;
    }

    /** Whether {@link #load} takes this many bytes without more memory. */
    final boolean hasRoomFor(int count) {
        return count <= bytes.capacity();
    }

    /** Fills an array if that needs no read. */
    final boolean copyIfLoaded(int position, byte[] into) {
        final boolean isLoaded = holds(position, into.length);
        if (isLoaded) {
            window.getBytes((int) (position - start), into);
        }
        return isLoaded;
    }

    /** Adds a range of the file to a checksum, or returns false if the file ends before the range does. */
    final boolean update(Checksum sum, long from, long to) throws IOException {
        long at = from;
        while (at < to) {
            final int index = load(at, 1);
            if (index < 0) {
                return false;
            }
            final int count = (int) Math.min(to - at, length - index);
            sum.update(bytes.limit(index + count).position(index));
            at += count;
        }
        return true;
    }

    /** Whether a range of the file exists and has this checksum. */
    public final boolean matches(Checksum sum, long from, long to, int expected) throws IOException {
        sum.reset();
        return update(sum, from, to) && (int) sum.getValue() == expected;
    }

    /**
     * Returns the position behind the last byte from {@code from} on that is not zero.
     *
     * @param zerosMax the search ends after so many zeros in a row
     * @param bytesMax the search ends once the result is further from the start than this
     */
    public final long dataEnd(long from, long zerosMax, long bytesMax) throws IOException {
        long end = from;
        for (long at = from; at - end < zerosMax && end - from <= bytesMax && load(at, 1) >= 0; at = start + length) {
            final int first = (int) (at - start);
            int i = length;
            while (i - Long.BYTES >= first && window.getLong(i - Long.BYTES) == 0) {
                i -= Long.BYTES;
            }
            while (i > first && window.getByte(i - 1) == 0) {
                i--;
            }
            end = i > first ? start + i : end;
        }
        return end;
    }

    /** Describes the end of the file if the last read has missed bytes there, and otherwise returns the other text. */
    final String earlyEndOr(long expectedSize, String other) {
        return hasEndedEarly ? "the file ends at " + (start + length) + " instead of " + expectedSize : other;
    }

    private int indexOf(int position, int count) {
        if (!holds(position, count)) {
            Objects.checkFromToIndex(position, position + count, capacity());
            // The fields of a header are read in any order.
            final int from = Math.max(0, position - BatchDescriptor.HEADER_LENGTH);
            try {
                if (load(from, position + count - from) < 0) {
                    throw new EOFException("segment file is shorter than expected: expectedBytes=" + size);
                }
            } catch (final IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        return (int) (position - start);
    }

    @Override
    public int capacity() {
        return (int) Math.min(size, Integer.MAX_VALUE);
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

    /** Returns eight bytes of the file without moving the window, with zeros for those that do not exist. */
    final long peekLong(long position) throws IOException {
        if (holds(position, Long.BYTES)) {
            return window.getLong((int) (position - start), ByteOrder.BIG_ENDIAN);
        }
        final ByteBuffer value = ByteBuffer.allocate(Long.BYTES);
        source.read(value, position);
        return value.getLong(0);
    }
}
