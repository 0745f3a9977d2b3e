package io.tidemark.log.compaction;

import static java.nio.ByteOrder.BIG_ENDIAN;

import io.tidemark.log.Compression;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.codec.Compressor;
import io.tidemark.log.format.BatchChecksum;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.format.RecordFields;
import io.tidemark.log.format.Varint;
import java.io.IOException;
import org.agrona.ExpandableArrayBuffer;
import org.agrona.collections.IntArrayList;
import org.jspecify.annotations.Nullable;

/**
 * Rebuilds a batch from some of its records, preserving offsets, sequence numbers, timestamps, headers and the codec.
 */
public final class BatchRewriter {
    private static final int HEADER = BatchDescriptor.HEADER_LENGTH;

    private final BatchReader reader;
    private final int batchBytesMax;
    /** The indexes of the selected records in the reader's buffer. */
    private final IntArrayList selected = new IntArrayList();

    private final RecordFields record = new RecordFields();
    private final ExpandableArrayBuffer target = new ExpandableArrayBuffer();
    private final BatchChecksum checksum = new BatchChecksum();
    private final @Nullable Compressor[] compressors = new Compressor[BatchDescriptor.COMPRESSION_MAX + 1];

    public BatchRewriter(BatchReader reader, int batchBytesMax) {
        this.reader = reader;
        this.batchBytesMax = batchBytesMax;
    }

    void clear() {
        selected.clear();
    }

    void add(int recordStart) {
        selected.addInt(recordStart);
    }

    int count() {
        return selected.size();
    }

    /** Writes what remains of the reader's batch. */
    public void write(RecordFilter.Verdict verdict, CleanedSegment output) throws IOException {
        final RecordBatch batch = reader.batch();
        if (verdict == RecordFilter.Verdict.COPY) {
            output.append(batch.buffer(), batch.index(), batch.sizeInBytes());
        } else if (verdict == RecordFilter.Verdict.REWRITE) {
            writeRange(0, count(), 0, (int) (batch.lastOffset() - batch.baseOffset()), output);
        }
    }

    /** Writes a range of the selected records as the batch for an inclusive range of the original offset deltas. */
    private void writeRange(int from, int to, int firstDelta, int lastDelta, CleanedSegment output) throws IOException {
        final RecordBatch batch = reader.batch();
        target.putBytes(0, batch.buffer(), batch.index(), HEADER);
        final int size = HEADER + compress(copyRecords(from, to, firstDelta) - HEADER);
        if (size > Math.max(batchBytesMax, batch.sizeInBytes()) && to - from > 1) {
            // The producer compressed better than this codec does. Split the batch, or it might not fit in a fetch.
            final int middle = (from + to) >>> 1;
            read(middle);
            final int middleDelta = record.offsetDelta();
            writeRange(from, middle, firstDelta, middleDelta - 1, output);
            writeRange(middle, to, middleDelta, lastDelta, output);
            return;
        }
        target.putLong(BatchDescriptor.BASE_OFFSET, batch.baseOffset() + firstDelta, BIG_ENDIAN);
        target.putInt(BatchDescriptor.LENGTH, size - BatchDescriptor.LENGTH_OVERHEAD, BIG_ENDIAN);
        target.putInt(BatchDescriptor.LAST_OFFSET_DELTA, lastDelta - firstDelta, BIG_ENDIAN);
        target.putInt(BatchDescriptor.RECORD_COUNT, to - from, BIG_ENDIAN);
        if (batch.baseSequence() >= 0) {
            target.putInt(
                    BatchDescriptor.BASE_SEQUENCE, (batch.baseSequence() + firstDelta) & Integer.MAX_VALUE, BIG_ENDIAN);
        }
        final int crc = checksum.sum(target, BatchDescriptor.ATTRIBUTES, size - BatchDescriptor.ATTRIBUTES);
        target.putInt(BatchDescriptor.CRC, crc, BIG_ENDIAN);
        output.append(target, 0, size);
    }

    /** Copies records after the header, updates its maximum timestamp, and returns their end. */
    private int copyRecords(int from, int to, int firstDelta) {
        long maxDelta = Long.MIN_VALUE;
        int at = HEADER;
        for (int i = from; i < to; i++) {
            final int end = read(i);
            int start = selected.getInt(i);
            if (firstDelta > 0) {
                start = record.keyOffset();
                at = putPrefix(at, record.offsetDelta() - firstDelta, end - start);
            }
            target.putBytes(at, reader.records(), start, end - start);
            at += end - start;
            maxDelta = Math.max(maxDelta, record.timestampDelta());
        }
        if (from < to && !BatchDescriptor.isAppendTime(target, 0)) {
            target.putLong(BatchDescriptor.MAX_TIMESTAMP, reader.batch().baseTimestamp() + maxDelta, BIG_ENDIAN);
        }
        return at;
    }

    private int read(int number) {
        return record.read(
                reader.records(), selected.getInt(number), reader.records().capacity(), 0, Integer.MAX_VALUE);
    }

    /** Writes the fields that precede the key's bytes, with a new offset delta. */
    private int putPrefix(int index, int offsetDelta, int restBytes) {
        final int length = 1
                + Varint.sizeOf(record.timestampDelta())
                + Varint.sizeOf(offsetDelta)
                + Varint.sizeOf(record.keyLength())
                + restBytes;
        int at = Varint.putInt(target, index, length);
        target.putByte(at++, (byte) 0);
        at = Varint.putLong(target, at, record.timestampDelta());
        at = Varint.putInt(target, at, offsetDelta);
        return Varint.putInt(target, at, record.keyLength());
    }

    /** Returns the new length of the records. Clears the codec if it saves nothing. */
    private int compress(int length) {
        final int codec = BatchDescriptor.codec(target, 0);
        int packed = length;
        if (codec != 0 && length > 0) {
            Compressor compressor = compressors[codec];
            if (compressor == null) {
                compressor = new Compressor(Compression.ofId(codec));
                compressors[codec] = compressor;
            }
            packed = compressor.compress(target, HEADER, length);
        }
        if (packed == length) {
            final int attributes = BatchDescriptor.attributes(target, 0) & ~BatchDescriptor.COMPRESSION_MASK;
            target.putShort(BatchDescriptor.ATTRIBUTES, (short) attributes, BIG_ENDIAN);
        }
        return packed;
    }
}
