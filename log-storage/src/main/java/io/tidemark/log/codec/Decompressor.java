package io.tidemark.log.codec;

import io.tidemark.log.Compression;
import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.MissingCodecException;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.memory.Buffers;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A window that moves over the decompressed records of a batch. Most batches fit in it whole, and uncompressed ones are
 * read in place. Compressed input is copied first, because a fault on a mapped page in native code would crash the JVM.
 * A call that fails can be repeated. Not thread-safe.
 */
public final class Decompressor implements AutoCloseable {
    /** With its header, the array fits in one G1 region of the smallest size. */
    public static final int WINDOW_BYTES = (1 << 20) - 64;

    private static final int WINDOW_BYTES_MIN = 4096;
    /** Up to this size, {@link #loadAll} allocates too much rather than decompress twice. */
    private static final int GUESSED_BYTES = 4 << 20;

    private static final byte[] EMPTY = new byte[0];

    private final MutableDirectBuffer view = Buffers.wrap(EMPTY);
    private final @Nullable Codec[] codecs = new Codec[BatchDescriptor.COMPRESSION_MAX + 1];
    private Compression compression = Compression.NONE;
    private long baseOffset;
    private int historyMax;
    private byte[] packed = EMPTY;
    private int packedLength;
    /** Grows up to {@link #WINDOW_BYTES} and is reused. */
    private byte[] window = EMPTY;
    /** The window, or a larger array for as long as the caller needs one. */
    private byte[] bytes = EMPTY;

    private @Nullable InputStream stream;
    private int start;
    private int position;
    private int limit;
    /** The number of bytes that have left the buffer. */
    private int dropped;

    private boolean isEnd = true;

    /**
     * Begins a batch with a validated header, and fills the window.
     *
     * @param historyMax the most heap that a codec may take for earlier output
     */
    public void open(DirectBuffer batch, int index, int size, int historyMax) {
        close();
        compression = Compression.ofId(BatchDescriptor.codec(batch, index));
        if (compression == Compression.NONE) {
            view.wrap(batch);
            start = index + BatchDescriptor.HEADER_LENGTH;
            position = start;
            limit = index + size;
            return;
        }
        this.historyMax = historyMax;
        baseOffset = BatchDescriptor.baseOffset(batch, index);
        packedLength = size - BatchDescriptor.HEADER_LENGTH;
        if (packed.length < packedLength) {
            packed = new byte[packedLength];
        }
        batch.getBytes(index + BatchDescriptor.HEADER_LENGTH, packed, 0, packedLength);
        isEnd = false;
        fill(WINDOW_BYTES, true);
    }

    /** Moves back to the first byte. */
    void rewind() {
        if (dropped > 0) {
            closeStream();
            dropped = 0;
            limit = 0;
            isEnd = false;
        }
        position = start;
    }

    /** Makes bytes available from the position on, or all that remain. Invalidates indexes into the buffer. */
    void require(int count) {
        if (isEnd || limit - position >= count) {
            return;
        }
        final byte[] target = count > WINDOW_BYTES ? new byte[count] : window;
        System.arraycopy(bytes, position, target, 0, limit - position);
        use(target);
        dropped += position;
        limit -= position;
        position = 0;
        fill(count, false);
    }

    /** Rejects the batch if so many more bytes would exceed the size limit. */
    void checkSize(long count) {
        if (count > Compression.DECOMPRESSED_BYTES_MAX - dropped - position) {
            throw rejected(LimitException.ofSize(Compression.DECOMPRESSED_BYTES_MAX));
        }
    }

    /** Passes on the next bytes, and returns false if the records end first. */
    boolean transfer(int count, ByteSink to) {
        int left = count;
        while (left > 0) {
            require(1);
            final int piece = Math.min(left, limit - position);
            if (piece == 0) {
                return false;
            }
            to.accept(view, position, piece);
            position += piece;
            left -= piece;
        }
        return true;
    }

    /** Puts all records of a batch that was just opened in the buffer. */
    public void loadAll() {
        require(GUESSED_BYTES);
        if (!isEnd) {
            require(measure() + 1);
        }
    }

    /** Returns a copy of all records of a batch that was just opened. */
    public byte[] copyAll() {
        final byte[] all = new byte[isEnd ? limit - position : measure()];
        transfer(all.length, (buffer, index, length) -> buffer.getBytes(index, all, dropped + index - start, length));
        return all;
    }

    private int measure() {
        transfer(Integer.MAX_VALUE, ByteSink.DISCARD);
        final int length = dropped + limit;
        rewind();
        return length;
    }

    private void fill(int count, boolean isFirst) {
        boolean isFilled = false;
        try {
            final Codec codec = codec();
            if (isFirst && codec.prefersArrays()) {
                decompressWhole(codec);
            }
            while (!isEnd && limit < count) {
                read(codec);
            }
            isFilled = true;
        } catch (final IOException | RuntimeException e) {
            // Codecs throw many exception types on malformed input, including unchecked ones.
            throw rejected(e);
        } catch (final LinkageError e) {
            throw new MissingCodecException(compression, e);
        } finally {
            // After a failure the stream's state is unknown, so the next read creates another.
            if (isEnd || !isFilled) {
                closeStream();
            }
        }
    }

    private void decompressWhole(Codec codec) throws IOException {
        int length = window.length == 0 ? Codec.NO_ROOM : codec.decompress(packed, packedLength, window);
        while (length == Codec.NO_ROOM && window.length < WINDOW_BYTES) {
            growWindow();
            length = codec.decompress(packed, packedLength, window);
        }
        isEnd = length != Codec.NO_ROOM;
        limit = isEnd ? length : 0;
    }

    private void read(Codec codec) throws IOException {
        InputStream source = stream;
        if (source == null) {
            source = codec.decompressing(packed, packedLength, historyMax);
            stream = source;
            source.skipNBytes(dropped + (long) limit);
        }
        if (limit == bytes.length) {
            growWindow();
        }
        final int count = source.read(bytes, limit, bytes.length - limit);
        if (count > Compression.DECOMPRESSED_BYTES_MAX - dropped - limit) {
            throw LimitException.ofSize(Compression.DECOMPRESSED_BYTES_MAX);
        }
        isEnd = count < 0;
        limit += Math.max(count, 0);
    }

    private void growWindow() {
        window = Arrays.copyOf(window, Math.min(WINDOW_BYTES, Math.max(WINDOW_BYTES_MIN, 2 * window.length)));
        use(window);
    }

    private void use(byte[] array) {
        bytes = array;
        view.wrap(array);
    }

    private Codec codec() {
        Codec codec = codecs[compression.id()];
        if (codec == null) {
            codec = Codec.of(compression);
            codecs[compression.id()] = codec;
        }
        return codec;
    }

    private InvalidBatchException rejected(Exception cause) {
        final String where = ": field=records, codec=" + compression.label() + ", baseOffset=" + baseOffset + ", ";
        final InvalidBatchException rejected = new InvalidBatchException(
                cause instanceof LimitException
                        ? "decompressed records exceed the size limit" + where + cause.getMessage()
                                + "; put fewer or smaller records in a batch"
                        : "records cannot be decompressed" + where + "problem=" + cause.getMessage()
                                + "; the batch is malformed or corrupt");
        rejected.initCause(cause);
        return rejected;
    }

    /** Always the same object. */
    public DirectBuffer buffer() {
        return view;
    }

    public int position() {
        return position;
    }

    void position(int index) {
        position = index;
    }

    public int limit() {
        return limit;
    }

    /** Whether the records end at the limit. */
    public boolean isEnd() {
        return isEnd;
    }

    /** Ends the batch, and frees the codec's native memory and any array larger than the window. */
    @Override
    public void close() {
        closeStream();
        use(window);
        if (packed.length > WINDOW_BYTES) {
            packed = EMPTY;
        }
        start = 0;
        position = 0;
        limit = 0;
        dropped = 0;
        isEnd = true;
    }

    private void closeStream() {
        final InputStream source = stream;
        stream = null;
        if (source != null) {
            try {
                source.close();
            } catch (final IOException e) {
                // It only read from memory, so nothing is lost.
            }
        }
    }
}
