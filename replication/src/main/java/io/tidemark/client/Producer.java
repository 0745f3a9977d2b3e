package io.tidemark.client;

import io.tidemark.log.RecordHeaders;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Appends records to topics. Any thread.
 *
 * <p>Records are collected in one batch per partition and sent by the client's thread, up to five batches per
 * partition ahead of their answers. While those are under way the next batch fills by itself, so that batches grow
 * with the load. Failed sends are repeated until the delivery timeout. With an idempotent producer (the default with
 * acks ALL) a repeated batch is stored once and in its order; without, it may be stored twice, or after batches that
 * were sent later.
 *
 * <p>Each send is completed exactly once, per partition in the order of sending: with a position, or with a {@link
 * TidemarkException}. {@link TidemarkException#outcomeUnknown()} tells whether the record may be stored nevertheless.
 * That happens only with {@link DeliveryTimeoutException} and {@link ClientClosedException}.
 *
 * <p>Key, value and headers are copied before a send returns. Memory for records under way is bounded ({@link
 * ProducerConfig#bufferBytes()}): when it is used up a send waits, at most {@link ProducerConfig#blockTimeout()}, and
 * then throws {@link BackPressureException}; called from a callback on the client's thread it throws at once.
 *
 * <p>The producers of a {@link Client} copy the buffers of {@code sendBuffer} straight into the batch. The default
 * methods, which serve other implementations, copy them to arrays first.
 *
 * <p>An interrupt ends only the wait of the interrupted call, and the interrupt status stays set. Neither an interrupt
 * nor cancelling a future withdraws a record that a send has accepted.
 */
public interface Producer extends AutoCloseable {
    /**
     * Sends a record to the partition that its key selects (the murmur2 hash that Kafka's producer uses), or in turn to
     * each partition that has a leader if there is no key.
     *
     * @param topic name
     * @param key or null
     * @param value or null
     * @return completed by the client's thread; fails with {@link UnknownTopicException} if no broker knows the topic
     * @throws BackPressureException if there was no memory for it in time; the record is not sent
     * @throws ClientClosedException if the producer or its client is closed
     * @throws IllegalArgumentException if the record is larger than a batch may be
     */
    CompletableFuture<RecordPosition> send(String topic, byte @Nullable [] key, byte @Nullable [] value);

    /**
     * Sends a record to a given partition.
     *
     * @param topic name
     * @param partition from 0
     * @param key or null
     * @param value or null
     * @return as {@link #send(String, byte[], byte[])}
     * @throws BackPressureException if there was no memory for it in time; the record is not sent
     * @throws ClientClosedException if the producer or its client is closed
     * @throws IllegalArgumentException if the topic has no such partition, naming topic, partition and count, or the
     *     record is larger than a batch may be; the record is not sent
     */
    CompletableFuture<RecordPosition> send(String topic, int partition, byte @Nullable [] key, byte @Nullable [] value);

    /**
     * As {@link #send(String, byte[], byte[])}, with a callback instead of a future: allocates less.
     *
     * @param topic name
     * @param key or null
     * @param value or null
     * @param callback hears the outcome
     */
    void send(String topic, byte @Nullable [] key, byte @Nullable [] value, SendCallback callback);

    /**
     * As {@link #send(String, int, byte[], byte[])}, with a callback instead of a future: allocates less.
     *
     * @param topic name
     * @param partition from 0
     * @param key or null
     * @param value or null
     * @param callback hears the outcome
     */
    void send(String topic, int partition, byte @Nullable [] key, byte @Nullable [] value, SendCallback callback);

    /**
     * As {@link #send(String, byte[], byte[])}, with headers.
     *
     * @param topic name
     * @param key or null
     * @param value or null
     * @param headers copied before this returns; may be used again
     * @return completed by the client's thread
     */
    CompletableFuture<RecordPosition> send(
            String topic, byte @Nullable [] key, byte @Nullable [] value, RecordHeaders headers);

    /**
     * As {@link #send(String, int, byte[], byte[])}, with headers.
     *
     * @param topic name
     * @param partition from 0
     * @param key or null
     * @param value or null
     * @param headers copied before this returns; may be used again
     * @return completed by the client's thread
     */
    CompletableFuture<RecordPosition> send(
            String topic, int partition, byte @Nullable [] key, byte @Nullable [] value, RecordHeaders headers);

    /**
     * As {@link #send(String, byte[], byte[], RecordHeaders)}, with a callback instead of a future.
     *
     * @param topic name
     * @param key or null
     * @param value or null
     * @param headers copied before this returns; may be used again
     * @param callback hears the outcome
     */
    void send(
            String topic, byte @Nullable [] key, byte @Nullable [] value, RecordHeaders headers, SendCallback callback);

    /**
     * As {@link #send(String, int, byte[], byte[], RecordHeaders)}, with a callback instead of a future.
     *
     * @param topic name
     * @param partition from 0
     * @param key or null
     * @param value or null
     * @param headers copied before this returns; may be used again
     * @param callback hears the outcome
     */
    void send(
            String topic,
            int partition,
            byte @Nullable [] key,
            byte @Nullable [] value,
            RecordHeaders headers,
            SendCallback callback);

    /**
     * As {@link #send(String, byte[], byte[])}, from buffers and with no allocation per record.
     *
     * @param topic name
     * @param key its remaining bytes, or null; position and limit do not change
     * @param value its remaining bytes, or null; position and limit do not change
     * @param callback receives the outcome
     */
    default void sendBuffer(
            String topic, @Nullable ByteBuffer key, @Nullable ByteBuffer value, OffsetCallback callback) {
        sendBuffer(topic, key, value, null, callback);
    }

    /**
     * As {@link #send(String, byte[], byte[])}, from buffers, with headers and no allocation per record.
     *
     * @param topic name
     * @param key its remaining bytes, or null; position and limit do not change
     * @param value its remaining bytes, or null; position and limit do not change
     * @param headers or null
     * @param callback receives the outcome
     */
    default void sendBuffer(
            String topic,
            @Nullable ByteBuffer key,
            @Nullable ByteBuffer value,
            @Nullable RecordHeaders headers,
            OffsetCallback callback) {
        send(
                topic,
                copy(key),
                copy(value),
                headers == null ? new RecordHeaders() : headers,
                adapt(topic, -1, callback));
    }

    /**
     * As {@link #send(String, int, byte[], byte[])}, from buffers and with no allocation per record.
     *
     * @param topic name
     * @param partition from 0
     * @param key its remaining bytes, or null; position and limit do not change
     * @param value its remaining bytes, or null; position and limit do not change
     * @param callback receives the outcome
     */
    default void sendBuffer(
            String topic,
            int partition,
            @Nullable ByteBuffer key,
            @Nullable ByteBuffer value,
            OffsetCallback callback) {
        sendBuffer(topic, partition, key, value, null, callback);
    }

    /**
     * As {@link #send(String, int, byte[], byte[])}, from buffers, with headers and no allocation per record.
     *
     * @param topic name
     * @param partition from 0
     * @param key its remaining bytes, or null; position and limit do not change
     * @param value its remaining bytes, or null; position and limit do not change
     * @param headers or null
     * @param callback receives the outcome
     */
    default void sendBuffer(
            String topic,
            int partition,
            @Nullable ByteBuffer key,
            @Nullable ByteBuffer value,
            @Nullable RecordHeaders headers,
            OffsetCallback callback) {
        send(
                topic,
                partition,
                copy(key),
                copy(value),
                headers == null ? new RecordHeaders() : headers,
                adapt(topic, partition, callback));
    }

    /**
     * As {@link #send(String, byte[], byte[])}, from buffers and with no allocation per record.
     *
     * @param topic name
     * @param key its bytes from index 0 to its capacity, or null
     * @param value its bytes from index 0 to its capacity, or null
     * @param callback receives the outcome
     */
    default void sendBuffer(
            String topic, @Nullable DirectBuffer key, @Nullable DirectBuffer value, OffsetCallback callback) {
        sendBuffer(topic, key, value, null, callback);
    }

    /**
     * As {@link #send(String, byte[], byte[])}, from buffers, with headers and no allocation per record.
     *
     * @param topic name
     * @param key its bytes from index 0 to its capacity, or null
     * @param value its bytes from index 0 to its capacity, or null
     * @param headers or null
     * @param callback receives the outcome
     */
    default void sendBuffer(
            String topic,
            @Nullable DirectBuffer key,
            @Nullable DirectBuffer value,
            @Nullable RecordHeaders headers,
            OffsetCallback callback) {
        send(
                topic,
                copy(key),
                copy(value),
                headers == null ? new RecordHeaders() : headers,
                adapt(topic, -1, callback));
    }

    /**
     * As {@link #send(String, int, byte[], byte[])}, from buffers and with no allocation per record.
     *
     * @param topic name
     * @param partition from 0
     * @param key its bytes from index 0 to its capacity, or null
     * @param value its bytes from index 0 to its capacity, or null
     * @param callback receives the outcome
     */
    default void sendBuffer(
            String topic,
            int partition,
            @Nullable DirectBuffer key,
            @Nullable DirectBuffer value,
            OffsetCallback callback) {
        sendBuffer(topic, partition, key, value, null, callback);
    }

    /**
     * As {@link #send(String, int, byte[], byte[])}, from buffers, with headers and no allocation per record.
     *
     * @param topic name
     * @param partition from 0
     * @param key its bytes from index 0 to its capacity, or null
     * @param value its bytes from index 0 to its capacity, or null
     * @param headers or null
     * @param callback receives the outcome
     */
    default void sendBuffer(
            String topic,
            int partition,
            @Nullable DirectBuffer key,
            @Nullable DirectBuffer value,
            @Nullable RecordHeaders headers,
            OffsetCallback callback) {
        send(
                topic,
                partition,
                copy(key),
                copy(value),
                headers == null ? new RecordHeaders() : headers,
                adapt(topic, partition, callback));
    }

    /**
     * Sends part of a buffer, without a key, to the next partition in turn, with no allocation per record.
     *
     * @param topic name
     * @param value buffer that holds the value
     * @param index of its first byte
     * @param length in bytes
     * @param callback receives the outcome
     * @throws IndexOutOfBoundsException if the range is outside the buffer; the record is not sent
     */
    default void sendBuffer(String topic, DirectBuffer value, int index, int length, OffsetCallback callback) {
        Objects.checkFromIndexSize(index, length, value.capacity());
        sendBuffer(topic, null, new UnsafeBuffer(value, index, length), callback);
    }

    /**
     * Sends part of a buffer, without a key, to a given partition, with no allocation per record.
     *
     * @param topic name
     * @param partition from 0
     * @param value buffer that holds the value
     * @param index of its first byte
     * @param length in bytes
     * @param callback receives the outcome
     * @throws IndexOutOfBoundsException if the range is outside the buffer; the record is not sent
     */
    default void sendBuffer(
            String topic, int partition, DirectBuffer value, int index, int length, OffsetCallback callback) {
        Objects.checkFromIndexSize(index, length, value.capacity());
        sendBuffer(topic, partition, null, new UnsafeBuffer(value, index, length), callback);
    }

    private static byte @Nullable [] copy(@Nullable ByteBuffer buffer) {
        if (buffer == null) {
            return null;
        }
        final byte[] bytes = new byte[buffer.remaining()];
        buffer.get(buffer.position(), bytes);
        return bytes;
    }

    private static byte @Nullable [] copy(@Nullable DirectBuffer buffer) {
        if (buffer == null) {
            return null;
        }
        final byte[] bytes = new byte[buffer.capacity()];
        buffer.getBytes(0, bytes);
        return bytes;
    }

    private static SendCallback adapt(String topic, int partition, OffsetCallback callback) {
        return (position, failure) -> callback.onOffset(
                topic,
                position == null ? partition : position.partition(),
                position == null ? RecordPosition.NO_OFFSET : position.offset(),
                failure);
    }

    /**
     * Sends what is collected without waiting for linger, and waits until everything sent before this call is
     * completed. Ends within the delivery timeout. Must not be called from a callback.
     */
    void flush();

    /**
     * Flushes, then closes. Ends within the delivery timeout; idempotent. Nothing is completed after it has returned,
     * whoever closes at the same time. The client stays open. What is still under way when the client itself is closed
     * fails with {@link ClientClosedException}.
     *
     * @throws IllegalStateException if it is called from a callback, which it would wait for; nothing is closed then
     * @throws TidemarkException if the wait is interrupted; the producer then delivers its records and closes in the
     *     background, and another call waits for that
     */
    @Override
    void close();
}
