package io.tidemark.log.format;

import static java.nio.ByteOrder.BIG_ENDIAN;

import org.agrona.DirectBuffer;

/** Validates record batches without throwing or allocating. Each length or count is checked before it is used. */
public final class BatchValidator {
    private BatchValidator() {}

    public static BatchDefect checkHeader(DirectBuffer buffer, int index, int available, int batchBytesMax) {
        if (available < BatchDescriptor.LENGTH_OVERHEAD) {
            return BatchDefect.SHORT_HEADER;
        }
        final long size = BatchDescriptor.sizeInBytes(buffer, index);
        if (size == BatchDescriptor.LENGTH_OVERHEAD) {
            return BatchDefect.EMPTY;
        }
        if (size < BatchDescriptor.HEADER_LENGTH) {
            return BatchDefect.BAD_LENGTH;
        }
        if (available > BatchDescriptor.MAGIC
                && buffer.getByte(index + BatchDescriptor.MAGIC) != BatchDescriptor.MAGIC_VALUE) {
            return BatchDefect.BAD_MAGIC;
        }
        if (size > batchBytesMax) {
            return BatchDefect.TOO_LARGE;
        }
        if (available < BatchDescriptor.HEADER_LENGTH) {
            return BatchDefect.SHORT_HEADER;
        }
        return size > available ? BatchDefect.BAD_LENGTH : checkFields(buffer, index);
    }

    private static BatchDefect checkFields(DirectBuffer buffer, int index) {
        final int attributes = BatchDescriptor.attributes(buffer, index);
        if ((attributes & BatchDescriptor.COMPRESSION_MASK) > BatchDescriptor.COMPRESSION_MAX) {
            return BatchDefect.BAD_ATTRIBUTES;
        }
        final int count = BatchDescriptor.recordCount(buffer, index);
        final int lastDelta = buffer.getInt(index + BatchDescriptor.LAST_OFFSET_DELTA, BIG_ENDIAN);
        if (count < 0 || lastDelta < 0 || count > lastDelta + 1L) {
            return BatchDefect.BAD_COUNT;
        }
        return checkProducer(buffer, index);
    }

    private static BatchDefect checkProducer(DirectBuffer buffer, int index) {
        final long producerId = buffer.getLong(index + BatchDescriptor.PRODUCER_ID, BIG_ENDIAN);
        if (producerId == -1) {
            // Kafka ignores epoch and sequence without a producer id. KafkaJS and Sarama write 0 there.
            return BatchDefect.NONE;
        }
        final short producerEpoch = buffer.getShort(index + BatchDescriptor.PRODUCER_EPOCH, BIG_ENDIAN);
        final int sequence = buffer.getInt(index + BatchDescriptor.BASE_SEQUENCE, BIG_ENDIAN);
        // A control batch has a producer and an epoch, but no sequence.
        return producerId >= 0 && producerEpoch >= 0 && sequence >= -1 ? BatchDefect.NONE : BatchDefect.BAD_PRODUCER;
    }

    public static BatchDefect checkPlace(DirectBuffer buffer, int index) {
        final long baseOffset = BatchDescriptor.baseOffset(buffer, index);
        final long lastOffset = BatchDescriptor.lastOffset(buffer, index);
        if (baseOffset < 0 || lastOffset < baseOffset || lastOffset == Long.MAX_VALUE) {
            return BatchDefect.BAD_OFFSET;
        }
        return BatchDescriptor.leaderEpoch(buffer, index) < 0 ? BatchDefect.BAD_EPOCH : BatchDefect.NONE;
    }

    /**
     * Checks the checksum of a batch whose header is good.
     *
     * @param buffer the buffer that holds the bytes, not a mapped file
     */
    public static BatchDefect checkCrc(DirectBuffer buffer, int index, int size, BatchChecksum checksum) {
        final int from = BatchDescriptor.ATTRIBUTES;
        final int actual = checksum.sum(buffer, index + from, size - from);
        return actual == buffer.getInt(index + BatchDescriptor.CRC, BIG_ENDIAN)
                ? BatchDefect.NONE
                : BatchDefect.BAD_CRC;
    }

    /** Checks that a producer's batch does not claim append time, and has a record at each offset if it must. */
    public static BatchDefect checkNew(DirectBuffer buffer, int index, boolean allowsGaps) {
        final int count = BatchDescriptor.recordCount(buffer, index);
        if (!allowsGaps && buffer.getInt(index + BatchDescriptor.LAST_OFFSET_DELTA, BIG_ENDIAN) != count - 1) {
            return BatchDefect.BAD_COUNT;
        }
        return BatchDescriptor.isAppendTime(buffer, index) ? BatchDefect.BAD_TIMESTAMP_TYPE : BatchDefect.NONE;
    }

    /**
     * Walks the uncompressed records of a batch that {@link #checkNew} has passed: each must fit, the offset deltas
     * must rise within the batch's range, the largest timestamp must be the one that the header states, and together
     * they must fill their place.
     */
    public static BatchDefect checkRecords(DirectBuffer batch, int index, int end, RecordFields record) {
        final int count = BatchDescriptor.recordCount(batch, index);
        final long baseTimestamp = batch.getLong(index + BatchDescriptor.BASE_TIMESTAMP, BIG_ENDIAN);
        long maxTimestamp = BatchDescriptor.NO_TIMESTAMP;
        int at = index + BatchDescriptor.HEADER_LENGTH;
        final int gaps = batch.getInt(index + BatchDescriptor.LAST_OFFSET_DELTA, BIG_ENDIAN) - (count - 1);
        for (int number = 0; number < count; number++) {
            // Without gaps, no record's limits depend on the record before it.
            final int deltaMin = gaps == 0 || number == 0 ? number : record.offsetDelta() + 1;
            final int next = record.read(batch, at, end, deltaMin, number + gaps);
            if (next < 0) {
                return RecordFields.defectOf(next);
            }
            final long timestamp = baseTimestamp + record.timestampDelta();
            if (timestamp < BatchDescriptor.NO_TIMESTAMP) {
                return BatchDefect.BAD_TIMESTAMP;
            }
            maxTimestamp = Math.max(maxTimestamp, timestamp);
            at = next;
        }
        if (at != end) {
            return BatchDefect.LEFT_IN_BATCH;
        }
        return maxTimestamp == BatchDescriptor.maxTimestamp(batch, index)
                ? BatchDefect.NONE
                : BatchDefect.BAD_TIMESTAMP;
    }

    /** Checks that each of the records, which {@link #checkRecords} has passed, has a key. */
    public static BatchDefect checkKeys(DirectBuffer records, int from, int end, RecordFields record) {
        int at = from;
        while (at < end) {
            at = record.read(records, at, end, 0, Integer.MAX_VALUE);
            if (at < 0 || record.keyLength() < 0) {
                return BatchDefect.NO_KEY;
            }
        }
        return BatchDefect.NONE;
    }
}
