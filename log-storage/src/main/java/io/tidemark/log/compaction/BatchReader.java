package io.tidemark.log.compaction;

import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.codec.RecordStream;
import io.tidemark.log.format.BatchChecksum;
import io.tidemark.log.format.BatchDefect;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.format.BatchValidator;
import io.tidemark.log.format.RecordFields;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.memory.Buffers;
import io.tidemark.log.segment.BatchOrder;
import io.tidemark.log.segment.BatchScanner;
import io.tidemark.log.segment.FileWindow;
import io.tidemark.log.segment.Segment;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import org.agrona.MutableDirectBuffer;

/**
 * Reads and validates the batches and records of a closed segment. Like {@code BatchScanner} it uses the channel, but
 * it holds each batch whole, as it is stored.
 * Invalid bytes cause an {@link InvalidBatchException}.
 */
public final class BatchReader {
    private static final int WINDOW_BYTES = 256 << 10;

    private final BatchChecksum checksum = new BatchChecksum();
    private final RecordBatch batch = new RecordBatch();
    private final RecordStream records = new RecordStream(new RecordFields());
    private final MutableDirectBuffer window = Buffers.empty();
    private int windowStart;
    private int windowEnd;
    private int segmentSize;
    private long segmentEndOffset;
    private int position;
    private int nextPosition;
    private long nextOffset;
    private long workBytes;
    private long segmentBaseOffset;
    private long startOffset;

    /** Moves to before the first batch of a segment. Corruption below the log's start offset is skipped. */
    public void begin(Segment segment, long endOffset, long logStartOffset) {
        startOffset = logStartOffset;
        segmentBaseOffset = segment.baseOffset();
        segmentSize = segment.size();
        segmentEndOffset = endOffset;
        nextOffset = segment.baseOffset();
        nextPosition = 0;
        windowStart = 0;
        windowEnd = 0;
    }

    public boolean hasNext() {
        return nextPosition < segmentSize;
    }

    /** Reads the next batch from the segment's file. */
    public void next(FileHandle file) throws IOException {
        try {
            while (!tryNext(file)) {
                windowStart = nextPosition;
                windowEnd = nextPosition;
            }
        } catch (final UncheckedIOException e) {
            throw e.getCause();
        }
    }

    /** Returns false if it has moved past deleted batches that are corrupt. */
    private boolean tryNext(FileHandle file) throws IOException {
        try {
            read(file);
            return true;
        } catch (final InvalidBatchException e) {
            if (nextOffset >= startOffset) {
                throw e;
            }
            final FileWindow bytes = FileWindow.of(file, segmentSize);
            final int at = BatchOrder.resume(
                    bytes, BatchOrder.NO_POSITION, position, segmentSize, segmentBaseOffset, segmentEndOffset);
            if (at == segmentSize || BatchDescriptor.baseOffset(bytes, at) > startOffset) {
                throw e;
            }
            nextPosition = at;
            nextOffset = BatchDescriptor.baseOffset(bytes, at);
            return false;
        }
    }

    private void read(FileHandle file) throws IOException {
        position = nextPosition;
        final int left = segmentSize - position;
        int at = load(file, Math.min(left, BatchDescriptor.HEADER_LENGTH));
        require(BatchValidator.checkHeader(window, at, left, Integer.MAX_VALUE));
        require(BatchValidator.checkPlace(window, at));
        final int size = (int) BatchDescriptor.sizeInBytes(window, at);
        if (size > window.capacity() && !new BatchScanner(file, position, segmentSize, true).next()) {
            // Checked before the window grows, so that a corrupt length cannot exhaust the heap.
            require(BatchDefect.BAD_CRC);
        }
        // With the header of its successor.
        final int span = (int) Math.min(left, (long) size + BatchDescriptor.HEADER_LENGTH);
        at = load(file, span);
        require(BatchValidator.checkCrc(window, at, size, checksum));
        batch.wrap(window, at, size);
        if (batch.nextOffset() > segmentEndOffset
                || (batch.baseOffset() != nextOffset
                        && !BatchOrder.fitsAfterGap(window, at, at + span, nextOffset, segmentEndOffset))) {
            throw new InvalidBatchException("field=baseOffset is out of order, stored=" + batch.baseOffset());
        }
        nextOffset = batch.nextOffset();
        nextPosition += size;
        workBytes += size;
    }

    /** Makes bytes at the position available, and returns their index in the window. */
    private int load(FileHandle file, int bytes) throws IOException {
        if (position + bytes > windowEnd) {
            final int wanted = Math.min(segmentSize - position, Math.max(bytes, WINDOW_BYTES));
            final byte[] array = wanted > window.capacity() ? new byte[wanted] : window.byteArray();
            final int kept = windowEnd - position;
            System.arraycopy(window.byteArray(), position - windowStart, array, 0, kept);
            window.wrap(array);
            windowStart = position;
            windowEnd += file.read(ByteBuffer.wrap(array, kept, wanted - kept), windowEnd);
            if (position + bytes > windowEnd) {
                throw new InvalidBatchException("the file ends at " + windowEnd + " instead of " + segmentSize);
            }
        }
        return position - windowStart;
    }

    private static void require(BatchDefect defect) {
        if (defect != BatchDefect.NONE) {
            throw new InvalidBatchException(defect.text());
        }
    }

    /** Moves to before the first record of the batch, which must have one. */
    void openRecords() {
        records.open(window, batch.index(), batch.sizeInBytes());
        if (batch.isCompressed()) {
            workBytes += records.bytes().limit();
        }
    }

    /** Reads the next record's numbers and key. */
    boolean nextRecord() {
        if (!records.hasNext()) {
            return false;
        }
        require(records.skimWithKey());
        return true;
    }

    /** Frees the codec's native memory. */
    public void release() {
        records.close();
    }

    /** The position of the current batch in its file. */
    public int position() {
        return position;
    }

    /** The offset after the batches that have been read. */
    public long nextOffset() {
        return nextOffset;
    }

    /** The total bytes read and decompressed. */
    public long workBytes() {
        return workBytes;
    }

    RecordBatch batch() {
        return batch;
    }

    RecordStream records() {
        return records;
    }
}
