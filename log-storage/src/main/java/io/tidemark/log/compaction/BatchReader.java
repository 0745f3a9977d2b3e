package io.tidemark.log.compaction;

import io.tidemark.log.Compression;
import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.codec.Decompressor;
import io.tidemark.log.format.BatchChecksum;
import io.tidemark.log.format.BatchDefect;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.format.BatchValidator;
import io.tidemark.log.format.RecordFields;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.segment.BatchScanner;
import io.tidemark.log.segment.Segment;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * Reads and validates the batches and records of a closed segment. Like {@code BatchScanner} it uses the channel, but
 * it holds each batch whole. Invalid bytes cause an {@link InvalidBatchException}.
 */
public final class BatchReader {
    private static final int WINDOW_BYTES = 256 << 10;

    private final BatchChecksum checksum = new BatchChecksum();
    private final Decompressor decompressor = new Decompressor(4 << 20, Compression.DECOMPRESSED_BYTES_MAX);
    private final RecordBatch batch = new RecordBatch();
    private final RecordFields record = new RecordFields();
    private final UnsafeBuffer window = new UnsafeBuffer(new byte[0]);
    private int windowStart;
    private int windowEnd;
    private int segmentSize;
    private long segmentEndOffset;
    private int position;
    private int nextPosition;
    private long nextOffset;
    private long workBytes;

    private DirectBuffer records = window;
    private int recordStart;
    private int recordEnd;
    private int recordsLimit;
    private int recordsLeft;
    private int nextDelta;
    private int lastDelta;

    /** Moves to before the first batch of a segment. */
    public void begin(Segment segment, long endOffset) {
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
        at = load(file, size);
        require(BatchValidator.checkCrc(window, at, size, checksum));
        batch.wrap(window, at, size);
        if (batch.baseOffset() < nextOffset || batch.nextOffset() > segmentEndOffset) {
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

    /** Moves to before the first record of the batch, decompressing if necessary. */
    void openRecords() {
        recordsLeft = batch.recordCount();
        nextDelta = 0;
        lastDelta = (int) (batch.lastOffset() - batch.baseOffset());
        if (recordsLeft == 0 || BatchDescriptor.codec(window, batch.index()) == 0) {
            records = window;
            recordEnd = batch.index() + BatchDescriptor.HEADER_LENGTH;
            recordsLimit = batch.index() + batch.sizeInBytes();
        } else {
            recordEnd = 0;
            recordsLimit = decompressor.open(window, batch.index(), batch.sizeInBytes());
            records = decompressor.buffer();
            workBytes += recordsLimit;
        }
    }

    boolean nextRecord() {
        if (recordsLeft == 0) {
            return false;
        }
        recordsLeft--;
        recordStart = recordEnd;
        recordEnd = record.read(records, recordStart, recordsLimit, nextDelta, lastDelta);
        if (recordEnd < 0) {
            require(RecordFields.defectOf(recordEnd));
        }
        nextDelta = record.offsetDelta() + 1;
        return true;
    }

    /** The position of the current batch in its file. */
    public int position() {
        return position;
    }

    /** The total bytes read and decompressed. */
    public long workBytes() {
        return workBytes;
    }

    RecordBatch batch() {
        return batch;
    }

    RecordFields record() {
        return record;
    }

    /** The buffer that the fields of {@link #record} refer to. */
    DirectBuffer records() {
        return records;
    }

    int recordStart() {
        return recordStart;
    }
}
