package io.tidemark.log.clean;

import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.codec.RecordStream;
import io.tidemark.log.format.BatchDefect;
import io.tidemark.log.format.RecordFields;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.segment.BatchScanner;
import io.tidemark.log.segment.FileWindow;
import io.tidemark.log.segment.OrderedScanner;
import io.tidemark.log.segment.Segment;
import java.io.IOException;

/**
 * Reads and validates the batches and records of a closed segment. It holds each batch whole, as it is stored. Invalid
 * bytes cause an {@link InvalidBatchException}.
 */
public final class BatchReader {
    private static final int READ_BYTES = 256 << 10;

    private final RecordBatch batch = new RecordBatch();
    private final RecordStream records = new RecordStream(new RecordFields());
    private FileWindow window = FileWindow.closed(0, READ_BYTES);
    private OrderedScanner scanner = scannerOf(0, 0);
    private long startOffset;
    private long workBytes;

    /** Moves to before the first batch of a segment. Corruption below the log's start offset is skipped. */
    public void begin(Segment segment, long endOffset, long logStartOffset) {
        startOffset = logStartOffset;
        window = FileWindow.closed(segment.size(), READ_BYTES);
        scanner = scannerOf(segment.baseOffset(), endOffset);
    }

    private OrderedScanner scannerOf(long baseOffset, long endOffset) {
        return new OrderedScanner(BatchScanner.loading(window), baseOffset, endOffset, (next, expected) -> true);
    }

    public boolean hasNext() {
        return position() + scanner.batch().sizeInBytes() < window.capacity();
    }

    /** Reads the next batch from the segment's file. */
    public void next(FileHandle file) throws IOException {
        window.use(file);
        while (!scanner.next()) {
            final String problem = scanner.problem();
            if (!scanner.skipCorruptionBelow(startOffset)) {
                throw new InvalidBatchException(problem);
            }
        }
        final int size = scanner.batch().sizeInBytes();
        batch.wrap(window.loaded(), window.load(position(), size), size);
        workBytes += size;
    }

    /** Moves to before the first record of the batch, which must have one. */
    void openRecords() {
        records.open(window.loaded(), batch.index(), batch.sizeInBytes());
        if (batch.isCompressed()) {
            workBytes += records.bytes().limit();
        }
    }

    /** Reads the next record's numbers and key. */
    boolean nextRecord() {
        if (!records.hasNext()) {
            return false;
        }
        final BatchDefect defect = records.skimWithKey();
        if (defect != BatchDefect.NONE) {
            throw new InvalidBatchException(defect.text());
        }
        return true;
    }

    /** Frees the codec's native memory. */
    public void release() {
        records.close();
    }

    /** The position of the current batch in its file. */
    public int position() {
        return (int) scanner.batch().position();
    }

    /** The offset after the batches that have been read. */
    public long nextOffset() {
        return scanner.nextOffset();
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
