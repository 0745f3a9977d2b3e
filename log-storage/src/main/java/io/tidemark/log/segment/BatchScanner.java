package io.tidemark.log.segment;

import static java.nio.ByteOrder.BIG_ENDIAN;

import io.tidemark.log.format.BatchDefect;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.format.BatchValidator;
import io.tidemark.log.format.LostBatch;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.memory.Buffers;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.agrona.MutableDirectBuffer;

/** Steps over the batches of a file, and checks each by itself. Not thread-safe. */
public final class BatchScanner {
    private final FileWindow window;
    private final long limit;
    private final boolean checksums;
    /** A copy, because the window may move on. */
    private final MutableDirectBuffer header = Buffers.wrap(new byte[BatchDescriptor.HEADER_LENGTH]);

    private final CRC32C crc = new CRC32C();
    private boolean loadsBatches;
    private long position;
    private int size;
    private BatchDefect defect = BatchDefect.NONE;

    public BatchScanner(FileHandle file, long from, long limit, boolean checksums) {
        this(FileWindow.of(file, limit), from, limit, checksums);
    }

    /**
     * Creates an instance.
     *
     * @param window holds a header at least, and belongs to the scanner as long as it is used
     */
    public BatchScanner(FileHandle file, long from, long limit, boolean checksums, ByteBuffer window) {
        this(FileWindow.of(file, limit, window), from, limit, checksums);
    }

    BatchScanner(FileWindow window, long from, long limit, boolean checksums) {
        this.window = window;
        this.position = from;
        this.limit = limit;
        this.checksums = checksums;
    }

    /** Returns a scanner that leaves each batch whole in the window, and verifies it there. */
    public static BatchScanner loading(FileWindow window) {
        final BatchScanner scanner = new BatchScanner(window, 0, window.capacity(), true);
        scanner.loadsBatches = true;
        return scanner;
    }

    /**
     * Advances to the next batch.
     *
     * @return false at the limit, and when the bytes there are not a valid batch; {@link #defect()} tells which
     */
    public boolean next() throws IOException {
        moveTo(position + size);
        if (position >= limit) {
            return false;
        }
        defect = check();
        size = defect == BatchDefect.NONE ? (int) BatchDescriptor.sizeInBytes(header, 0) : 0;
        return size > 0;
    }

    /** Lets {@link #next()} continue at a position. */
    void moveTo(long batchPosition) {
        position = batchPosition;
        size = 0;
        defect = BatchDefect.NONE;
    }

    private BatchDefect check() throws IOException {
        final int count = Math.min(available(), BatchDescriptor.HEADER_LENGTH);
        final int index = window.load(position, count);
        if (index < 0) {
            return BatchDefect.SHORT_HEADER;
        }
        header.putBytes(0, window.loaded(), index, count);
        BatchDefect found = BatchValidator.checkHeader(header, 0, available(), Integer.MAX_VALUE);
        if (found == BatchDefect.NONE) {
            found = BatchValidator.checkPlace(header, 0);
        }
        if (found != BatchDefect.NONE || !checksums) {
            return found;
        }
        final int bytes = (int) BatchDescriptor.sizeInBytes(header, 0);
        // Checked before the window grows, so that a corrupt length cannot exhaust the heap.
        final boolean isReady =
                !loadsBatches || ((window.hasRoomFor(bytes) || matches(bytes)) && window.load(position, bytes) >= 0);
        return isReady && matches(bytes) ? BatchDefect.NONE : BatchDefect.BAD_CRC;
    }

    private boolean matches(int bytes) throws IOException {
        return window.matches(crc, position + BatchDescriptor.ATTRIBUTES, position + bytes, storedChecksum());
    }

    private int available() {
        return (int) Math.min(limit - position, Integer.MAX_VALUE);
    }

    FileWindow window() {
        return window;
    }

    public BatchDefect defect() {
        return defect;
    }

    /** Describes why {@link #next()} returned false. Must be called before any other method. */
    public String problem() {
        return window.earlyEndOr(limit, defect.textAt(header, 0, available()));
    }

    /** Where the current batch begins; after {@code next()} returned false, where the good batches end. */
    public long position() {
        return position;
    }

    public int sizeInBytes() {
        return size;
    }

    public long baseOffset() {
        return BatchDescriptor.baseOffset(header, 0);
    }

    /**
     * Returns the last offset of the current batch.
     *
     * @return an offset, inclusive
     */
    public long lastOffset() {
        return BatchDescriptor.lastOffset(header, 0);
    }

    /** Returns the base offset stored behind the current batch, unchecked, or 0 if none is completely stored. */
    public long nextBaseOffset() throws IOException {
        final long next = position + size;
        return isUnfinished(next, lastOffset() + 1) ? 0 : longAt(next);
    }

    /** Whether the base offset at a position is 0, or that of the last batch and only partly stored. */
    public boolean isUnfinished(long at, long expectedOffset) throws IOException {
        final long stored = longAt(at);
        if (stored == 0 || !BatchOrder.isPartlyStored(stored, expectedOffset)) {
            return stored == 0;
        }
        final long length = longAt(at + BatchDescriptor.LENGTH) >>> Integer.SIZE;
        return longAt(at + BatchDescriptor.LENGTH_OVERHEAD + length) == 0;
    }

    private long longAt(long at) throws IOException {
        return at + Long.BYTES > limit ? 0 : window.peekLong(at);
    }

    /** Whether compaction has removed records of the current batch. */
    public boolean isCompacted() {
        return BatchDescriptor.recordCount(header, 0) <= lastOffset() - baseOffset() && !LostBatch.is(header, 0);
    }

    public boolean isTransactional() {
        return (BatchDescriptor.attributes(header, 0) & BatchDescriptor.TRANSACTIONAL_MASK) != 0;
    }

    public long maxTimestamp() {
        return BatchDescriptor.maxTimestamp(header, 0);
    }

    public int storedChecksum() {
        return header.getInt(BatchDescriptor.CRC, BIG_ENDIAN);
    }

    public int recordCount() {
        return BatchDescriptor.recordCount(header, 0);
    }

    /** Whether the current batch stands for records that salvage has lost. */
    public boolean isLost() {
        return LostBatch.is(header, 0);
    }

    public int leaderEpoch() {
        return BatchDescriptor.leaderEpoch(header, 0);
    }

    /**
     * Returns whether everything from a position to the limit is zero: an unused tail.
     *
     * @return false when any byte is set
     */
    public boolean isZeroFrom(long from) throws IOException {
        return window.dataEnd(from, Long.MAX_VALUE, 0) == from;
    }
}
