package io.tidemark.log.format;

import static java.nio.ByteOrder.BIG_ENDIAN;

import org.agrona.DirectBuffer;

/** The result of validating a record batch. */
public enum BatchDefect {
    /** Nothing is wrong. */
    NONE("no defect"),
    /** The place holds zeros where a header should be: the unused tail of a file. */
    EMPTY("field=length is 0, no batch is present"),
    /** Fewer bytes are there than a header takes. */
    SHORT_HEADER("field=header is not complete"),
    /** The length field is smaller than a header, or larger than the bytes that are there. */
    BAD_LENGTH("field=length does not fit the bytes given"),
    /** The batch is larger than the limit. */
    TOO_LARGE("field=length is above the limit"),
    /** The version is not 2. */
    BAD_MAGIC("field=magic is not 2, the only version of the format that is supported"),
    /** The checksum does not match. */
    BAD_CRC("batch checksum mismatch, field=crc"),
    /** The attributes name an unknown codec. */
    BAD_ATTRIBUTES("field=attributes names an unknown compression codec"),
    /** Record count and last offset delta contradict each other or are negative. */
    BAD_COUNT("field=recordCount and the last offset delta contradict each other"),
    /** The offset is negative or runs over the largest offset. */
    BAD_OFFSET("field=baseOffset is negative or too large"),
    /** The epoch is negative. */
    BAD_EPOCH("field=leaderEpoch is negative"),
    /** The producer id is below -1, or is set with an invalid epoch or sequence. */
    BAD_PRODUCER("field=producerId contradicts the epoch or the sequence of the producer"),
    /** A timestamp is below -1, or the largest one is not that of the records. */
    BAD_TIMESTAMP("field=maxTimestamp is not the greatest timestamp of the records, or one is below -1"),
    /** The batch says that its time is that of an append, before it was appended. */
    BAD_TIMESTAMP_TYPE("field=attributes claims the append time, which only a leader sets"),
    /** The length of a record does not fit. */
    BAD_RECORD_LENGTH("field=length of a record does not fit the batch"),
    /** The timestamp of a record has no end. */
    BAD_RECORD_TIMESTAMP("field=timestampDelta of a record is not a valid varint"),
    /** The offset of a record is not its place in the batch. */
    BAD_RECORD_OFFSET("field=offsetDelta of a record is out of sequence"),
    /** The key of a record does not fit. */
    BAD_RECORD_KEY("field=key of a record does not fit the record"),
    /** A new record of a compacted log has no key. */
    NO_KEY("field=key of a record is null, but a compacted log requires keys"),
    /** The value of a record does not fit. */
    BAD_RECORD_VALUE("field=value of a record does not fit the record"),
    /** The headers of a record do not fit. */
    BAD_RECORD_HEADERS("field=headers of a record do not fit the record"),
    /** A record has bytes after its last field. */
    LEFT_IN_RECORD("field=length of a record leaves bytes after its last field"),
    /** The batch has bytes after its last record. */
    LEFT_IN_BATCH("field=recordCount leaves bytes after the last record");

    private final String text;

    BatchDefect(String text) {
        this.text = text;
    }

    /** The defect in words, for messages: it names the field. */
    public String text() {
        return text;
    }

    /** The defect in words, with what the header says in the field. For the defect that was found there. */
    public String textAt(DirectBuffer buffer, int index, int available) {
        return switch (this) {
            case SHORT_HEADER -> text + ", bytes=" + available;
            case BAD_LENGTH, TOO_LARGE -> text + stored(buffer.getInt(index + BatchDescriptor.LENGTH, BIG_ENDIAN));
            case BAD_MAGIC -> text + stored(buffer.getByte(index + BatchDescriptor.MAGIC));
            case BAD_ATTRIBUTES, BAD_TIMESTAMP_TYPE -> text + stored(BatchDescriptor.attributes(buffer, index));
            case BAD_COUNT ->
                text
                        + stored(BatchDescriptor.recordCount(buffer, index))
                        + ", lastOffsetDelta="
                        + buffer.getInt(index + BatchDescriptor.LAST_OFFSET_DELTA, BIG_ENDIAN);
            case BAD_OFFSET -> text + stored(BatchDescriptor.baseOffset(buffer, index));
            case BAD_EPOCH -> text + stored(BatchDescriptor.leaderEpoch(buffer, index));
            case BAD_PRODUCER -> text + stored(buffer.getLong(index + BatchDescriptor.PRODUCER_ID, BIG_ENDIAN));
            case BAD_TIMESTAMP -> text + stored(BatchDescriptor.maxTimestamp(buffer, index));
            default -> text;
        };
    }

    private static String stored(long value) {
        return ", stored=" + value;
    }
}
