package io.tidemark.client;

import io.tidemark.log.RecordHeaders;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A record to send. The key, value and headers are not copied until the send, and may be reused after it.
 *
 * <pre>{@code
 * producer.send(new ProducerRecord("orders", key, value).withTimestamp(createdMs).withHeader("trace", traceId));
 * }</pre>
 */
public final class ProducerRecord {
    private final String topic;
    private final @Nullable Integer partition;
    private final @Nullable Long timestamp;
    private final byte @Nullable [] key;
    private final byte @Nullable [] value;
    private final @Nullable RecordHeaders headers;

    /** Creates a record without a key. The value may be null. */
    public ProducerRecord(String topic, byte @Nullable [] value) {
        this(topic, null, null, null, value, null);
    }

    /** Creates a record whose partition the producer selects. The key and value may be null. */
    public ProducerRecord(String topic, byte @Nullable [] key, byte @Nullable [] value) {
        this(topic, null, null, key, value, null);
    }

    /** Creates a record for a partition. All arguments but the topic may be null. */
    public ProducerRecord(String topic, @Nullable Integer partition, byte @Nullable [] key, byte @Nullable [] value) {
        this(topic, partition, null, key, value, null);
    }

    /**
     * Creates a record.
     *
     * @param topic the topic name
     * @param partition the partition number, or null to let the producer select it
     * @param timestamp milliseconds since the Unix epoch, or null for the time of the send
     * @param key the key, or null
     * @param value the value, or null
     * @param headers the headers, or null
     * @throws IllegalArgumentException if the partition or the timestamp is negative
     */
    public ProducerRecord(
            String topic,
            @Nullable Integer partition,
            @Nullable Long timestamp,
            byte @Nullable [] key,
            byte @Nullable [] value,
            @Nullable RecordHeaders headers) {
        this.topic = Objects.requireNonNull(topic, "topic");
        if ((partition != null && partition < 0) || (timestamp != null && timestamp < 0)) {
            throw new IllegalArgumentException("partition and timestamp must not be negative: topic=" + topic
                    + ", partition=" + partition + ", timestamp=" + timestamp);
        }
        this.partition = partition;
        this.timestamp = timestamp;
        this.key = key;
        this.value = value;
        this.headers = headers;
    }

    /** Returns a copy with these bytes as its key, such as those of a {@link ConsumedRecord}. They may be null. */
    public ProducerRecord withKey(byte @Nullable [] bytes) {
        return new ProducerRecord(topic, partition, timestamp, bytes, value, headers);
    }

    /** Returns a copy for the given partition. */
    public ProducerRecord withPartition(int number) {
        return new ProducerRecord(topic, number, timestamp, key, value, headers);
    }

    /** Returns a copy with a timestamp in milliseconds since the Unix epoch. */
    public ProducerRecord withTimestamp(long epochMs) {
        return new ProducerRecord(topic, partition, epochMs, key, value, headers);
    }

    /** Returns a copy with one more header. Its value may be null. */
    public ProducerRecord withHeader(String headerKey, byte @Nullable [] headerValue) {
        return withHeaders(List.of(new RecordHeader(headerKey, headerValue)));
    }

    /** Returns a copy with more headers, such as those of a {@link ConsumedRecord}. */
    public ProducerRecord withHeaders(Iterable<RecordHeader> added) {
        final RecordHeaders all = headers == null ? new RecordHeaders() : headers.copy();
        added.forEach(header -> all.add(header.keyBytes(), header.value()));
        return new ProducerRecord(topic, partition, timestamp, key, value, all);
    }

    /** Returns the topic name. */
    public String topic() {
        return topic;
    }

    /** Returns the partition number, or null if the producer selects it. */
    public @Nullable Integer partition() {
        return partition;
    }

    /** Returns the timestamp in milliseconds since the Unix epoch, or null for the time of the send. */
    public @Nullable Long timestamp() {
        return timestamp;
    }

    /** Returns the key without copying it, or null. */
    public byte @Nullable [] key() {
        return key;
    }

    /** Returns the value without copying it, or null. */
    public byte @Nullable [] value() {
        return value;
    }

    /** Returns the headers without copying them, or null. */
    public @Nullable RecordHeaders headers() {
        return headers;
    }

    @Override
    public String toString() {
        return "ProducerRecord[topic=" + topic + ", partition=" + partition + ", timestamp=" + timestamp + "]";
    }
}
