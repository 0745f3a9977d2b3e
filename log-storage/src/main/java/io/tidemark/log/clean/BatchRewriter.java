package io.tidemark.log.clean;

import static java.nio.ByteOrder.BIG_ENDIAN;

import io.tidemark.log.RecordBatch;
import io.tidemark.log.codec.ByteSink;
import io.tidemark.log.codec.RecordStream;
import io.tidemark.log.format.BatchChecksum;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.format.LostBatch;
import java.io.IOException;
import java.util.BitSet;
import org.agrona.MutableDirectBuffer;

/**
 * Rebuilds a batch from some of its records, preserving offsets, sequence numbers, timestamps, headers and the codec.
 * It reads the selected records again from the reader's stream.
 */
public final class BatchRewriter {
    private final BatchReader reader;
    private final int batchBytesMax;
    /** By the number of the record in the reader's batch. */
    private final BitSet selected = new BitSet();

    private final RewrittenBatch target = new RewrittenBatch();
    private final BatchChecksum checksum = new BatchChecksum();
    private int count;
    private long maxTimestampDelta;

    public BatchRewriter(BatchReader reader, int batchBytesMax) {
        this.reader = reader;
        this.batchBytesMax = batchBytesMax;
    }

    void clear() {
        selected.clear();
        count = 0;
    }

    void add(int number) {
        selected.set(number);
        count++;
    }

    int count() {
        return count;
    }

    /** Writes what remains of the reader's batch. */
    public void write(RecordFilter.Verdict verdict, CleanedSegment output) throws IOException {
        final RecordBatch batch = reader.batch();
        if (verdict == RecordFilter.Verdict.COPY) {
            output.append(batch.buffer(), batch.index(), batch.sizeInBytes());
        } else if (verdict == RecordFilter.Verdict.REWRITE) {
            writeRange(selected.nextSetBit(0), count, 0, (int) (batch.lastOffset() - batch.baseOffset()), output);
        }
    }

    /** Writes selected records from a number on, as the batch for an inclusive range of the original offset deltas. */
    private void writeRange(int first, int records, int firstDelta, int lastDelta, CleanedSegment output)
            throws IOException {
        final RecordBatch batch = reader.batch();
        final int sizeMax = Math.max(batchBytesMax, batch.sizeInBytes());
        target.begin(batch, sizeMax, false);
        int size = encode(first, records, firstDelta);
        if (size > sizeMax && records > 1) {
            // The producer compressed better than this codec does. Split the batch, or it might not fit in a fetch.
            int middle = first;
            for (int i = 0; i < records / 2; i++) {
                middle = selected.nextSetBit(middle + 1);
            }
            final int middleDelta = offsetDeltaOf(middle);
            writeRange(first, records / 2, firstDelta, middleDelta - 1, output);
            writeRange(middle, records - records / 2, middleDelta, lastDelta, output);
            return;
        }
        if (target.isIncomplete()) {
            // One large record cannot be split, and must be written whatever its size.
            target.begin(batch, Integer.MAX_VALUE, true);
            size = encode(first, records, firstDelta);
        }
        final MutableDirectBuffer bytes = target.buffer();
        bytes.putLong(BatchDescriptor.BASE_OFFSET, batch.baseOffset() + firstDelta, BIG_ENDIAN);
        bytes.putInt(BatchDescriptor.LENGTH, size - BatchDescriptor.LENGTH_OVERHEAD, BIG_ENDIAN);
        bytes.putInt(BatchDescriptor.LAST_OFFSET_DELTA, lastDelta - firstDelta, BIG_ENDIAN);
        bytes.putInt(BatchDescriptor.RECORD_COUNT, records, BIG_ENDIAN);
        if (records > 0 && !BatchDescriptor.isAppendTime(bytes, 0)) {
            bytes.putLong(BatchDescriptor.MAX_TIMESTAMP, batch.baseTimestamp() + maxTimestampDelta, BIG_ENDIAN);
        }
        if (LostBatch.is(batch.buffer(), batch.index())) {
            bytes.putInt(BatchDescriptor.BASE_SEQUENCE, -1, BIG_ENDIAN);
        } else if (batch.baseSequence() >= 0) {
            bytes.putInt(
                    BatchDescriptor.BASE_SEQUENCE, (batch.baseSequence() + firstDelta) & Integer.MAX_VALUE, BIG_ENDIAN);
        }
        final int crc = checksum.sum(bytes, BatchDescriptor.ATTRIBUTES, size - BatchDescriptor.ATTRIBUTES);
        bytes.putInt(BatchDescriptor.CRC, crc, BIG_ENDIAN);
        output.append(bytes, 0, size);
    }

    /** Copies records to the target and returns its size. Stops early once the target is incomplete. */
    private int encode(int first, int records, int firstDelta) throws IOException {
        final RecordStream stream = reader.records();
        maxTimestampDelta = Long.MIN_VALUE;
        try {
            if (records > 0) {
                stream.rewind();
            }
            for (int number = 0, left = records; left > 0 && !target.isIncomplete(); number++) {
                if (number >= first && selected.get(number)) {
                    stream.copy(firstDelta, target);
                    maxTimestampDelta =
                            Math.max(maxTimestampDelta, stream.record().timestampDelta());
                    left--;
                } else {
                    stream.skip();
                }
            }
            return target.finish();
        } finally {
            target.close();
        }
    }

    private int offsetDeltaOf(int number) {
        final RecordStream stream = reader.records();
        stream.rewind();
        for (int i = 0; i < number; i++) {
            stream.skip();
        }
        stream.copy(0, ByteSink.DISCARD);
        return stream.record().offsetDelta();
    }
}
