package io.tidemark.client;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** A record that was read, copied out of its batch. The arrays belong to the caller and are not copied again. */
public final class ConsumedRecord {
    private final RecordPosition position;
    private final int leaderEpoch;
    private final long timestamp;
    private final byte @Nullable [] key;
    private final byte @Nullable [] value;
    private final List<RecordHeader> headers;

    /** Creates a record whose leader epoch is unknown. */
    public ConsumedRecord(
            RecordPosition position,
            long timestamp,
            byte @Nullable [] key,
            byte @Nullable [] value,
            List<RecordHeader> headers) {
        this(position, -1, timestamp, key, value, headers);
    }

    /**
     * Creates a record.
     *
     * @param position the topic, partition and offset
     * @param leaderEpoch the epoch of the leader that appended the record, or -1
     * @param timestamp epoch milliseconds, set by the producer or the leader
     * @param key the key, or null
     * @param value the value, or null
     * @param headers the headers, in the order they were added
     */
    public ConsumedRecord(
            RecordPosition position,
            int leaderEpoch,
            long timestamp,
            byte @Nullable [] key,
            byte @Nullable [] value,
            List<RecordHeader> headers) {
        this.position = position;
        this.leaderEpoch = leaderEpoch;
        this.timestamp = timestamp;
        this.key = key;
        this.value = value;
        this.headers = List.copyOf(headers);
    }

    /** Returns the topic name. */
    public String topic() {
        return position.topic();
    }

    /** Returns the partition number. */
    public int partition() {
        return position.partition();
    }

    /** Returns the record's offset. */
    public long offset() {
        return position.offset();
    }

    /** Returns the epoch of the leader that appended the record, or -1 if it is unknown. */
    public int leaderEpoch() {
        return leaderEpoch;
    }

    /** Returns the record's timestamp in epoch milliseconds. */
    public long timestamp() {
        return timestamp;
    }

    /** Returns the key without copying it, or null if there is none. */
    public byte @Nullable [] key() {
        return key;
    }

    /** Returns the value without copying it, or null if there is none. */
    public byte @Nullable [] value() {
        return value;
    }

    /** Returns an immutable list of the headers, in the order they were added. */
    public List<RecordHeader> headers() {
        return headers;
    }

    /** Returns the value of the last header with this key, or null if there is no such header or it has no value. */
    public byte @Nullable [] header(String headerKey) {
        for (int i = headers.size() - 1; i >= 0; i--) {
            if (headers.get(i).hasKey(headerKey)) {
                return headers.get(i).value();
            }
        }
        return null;
    }

    @Override
    public String toString() {
        return "ConsumedRecord[" + position + ", timestamp=" + timestamp + "]";
    }
}
