package io.tidemark.client;

import io.tidemark.log.RecordHeaders;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Appends records to topics. Thread-safe.
 *
 * <pre>{@code
 * try (Client client = Client.connect("localhost:9092");
 *         Producer producer = client.producer()) {
 *     byte[] key = "order-17".getBytes(StandardCharsets.UTF_8);
 *     byte[] value = "paid".getBytes(StandardCharsets.UTF_8);
 *     RecordPosition position = producer.send("orders", key, value).join();
 *     System.out.println("stored at offset " + position.offset());
 * }
 * }</pre>
 *
 * <p>Records are batched per partition and sent by the client thread, with up to five batches in flight per partition.
 * The next batch fills meanwhile, so batches grow with the load. Failed sends are retried until the delivery timeout.
 * With idempotence (the default with {@link Acks#ALL}), a retried batch is stored once and in order; without it,
 * retries can duplicate or reorder batches.
 *
 * <p>The client thread runs all callbacks, and completes the futures. The exception is an embedded producer's only
 * incomplete record, whose future the sending thread may complete while it waits, if no stage depends on it.
 *
 * <p>Each send completes exactly once, in send order per partition, with a position or a {@link TidemarkException}.
 * {@link TidemarkException#outcomeUnknown()} indicates that a failed record may still be stored, as after a {@link
 * DeliveryTimeoutException} or a {@link ClientClosedException}.
 *
 * <p>The key, value and headers are copied before a send returns. When {@link ProducerConfig#bufferBytes()} is
 * exhausted, a send blocks for up to {@link ProducerConfig#blockTimeout()} and then throws {@link
 * BackPressureException}. In a callback on the client thread it throws immediately.
 *
 * <p>The buffers of {@code sendBuffer} are copied straight into the batch.
 *
 * <p>An interrupt ends only the wait of the interrupted call, and the interrupt status stays set. Neither an interrupt
 * nor cancelling a future withdraws a record that a send has accepted.
 *
 * <p>Threads that wait for memory are served in order within a partition, and partitions take turns. A record that is
 * larger than {@code bufferBytes} waits until the buffer is empty.
 *
 * <p>A batch is filled at most to its topic's {@code max.message.bytes} and {@code segment.bytes}. Just after these
 * have changed, the broker may reject a batch that was filled under the old limits. Without idempotence, later records
 * can then overtake the records of that batch.
 *
 * <p>If the broker rejects a record, the producer sends the other records of its batch again. The reason is
 * {@code BATCH_TOO_LARGE}, {@code INVALID_TIMESTAMP} for a timestamp outside the topic's limits, or
 * {@code INVALID_REQUEST} for a record without a key in a compacted topic.
 */
public interface Producer extends AutoCloseable {
    /**
     * Sends a record, which can carry a partition, a timestamp and headers.
     *
     * @param record the record
     * @return as {@link #send(String, byte[], byte[])}, which also lists the exceptions
     */
    CompletableFuture<RecordPosition> send(ProducerRecord record);

    /**
     * Like {@link #send(ProducerRecord)}, with a callback instead of a future.
     *
     * @param record the record
     * @param callback receives the outcome
     */
    void send(ProducerRecord record, SendCallback callback);

    /**
     * Encodes a value and sends it.
     *
     * @param key is encoded as UTF-8; may be null
     * @param value null sends a tombstone
     * @return as {@link #send(String, byte[], byte[])}, which also lists the exceptions
     * @throws IllegalArgumentException if the topic's codec cannot encode the value
     */
    default <T> CompletableFuture<RecordPosition> send(Topic<T> topic, @Nullable String key, @Nullable T value) {
        return send(topic.record(key, value));
    }

    /**
     * Sends a record to the partition selected by the murmur2 hash of its key, as Kafka's producer does. Records
     * without a key go round-robin to the partitions that have a leader. Under a backlog, a turn lasts for a batch, and
     * a partition that lags far behind is skipped. A {@link Partitioner} replaces both rules.
     *
     * @param topic the topic name
     * @param key the key, or null
     * @param value the value, or null
     * @return the record's position; fails with {@link UnknownTopicException} if the topic is unknown
     * @throws BackPressureException if the buffer stays full for the block timeout; the record is not sent
     * @throws ClientClosedException if the producer or its client is closed
     * @throws IllegalArgumentException if the record exceeds 15 MiB; a smaller one above the
     *     broker's limit fails the future with {@code BATCH_TOO_LARGE}
     */
    CompletableFuture<RecordPosition> send(String topic, byte @Nullable [] key, byte @Nullable [] value);

    /**
     * Sends a record to a given partition.
     *
     * @param topic the topic name
     * @param partition the partition number
     * @param key the key, or null
     * @param value the value, or null
     * @return as {@link #send(String, byte[], byte[])}
     * @throws BackPressureException if the buffer stays full for the block timeout; the record is not sent
     * @throws ClientClosedException if the producer or its client is closed
     * @throws IllegalArgumentException if the topic has no such partition, or the
     *     record exceeds 15 MiB; the record is not sent
     */
    CompletableFuture<RecordPosition> send(String topic, int partition, byte @Nullable [] key, byte @Nullable [] value);

    /**
     * Like {@link #send(String, byte[], byte[])}, with a callback instead of a future: allocates less.
     *
     * @param topic the topic name
     * @param key the key, or null
     * @param value the value, or null
     * @param callback receives the outcome
     */
    void send(String topic, byte @Nullable [] key, byte @Nullable [] value, SendCallback callback);

    /**
     * Like {@link #send(String, int, byte[], byte[])}, with a callback instead of a future: allocates less.
     *
     * @param topic the topic name
     * @param partition the partition number
     * @param key the key, or null
     * @param value the value, or null
     * @param callback receives the outcome
     */
    void send(String topic, int partition, byte @Nullable [] key, byte @Nullable [] value, SendCallback callback);

    /**
     * Like {@link #send(String, byte[], byte[])}, with headers.
     *
     * @param topic the topic name
     * @param key the key, or null
     * @param value the value, or null
     * @param headers copied before this returns; may be reused
     * @return the record's position
     */
    CompletableFuture<RecordPosition> send(
            String topic, byte @Nullable [] key, byte @Nullable [] value, RecordHeaders headers);

    /**
     * Like {@link #send(String, int, byte[], byte[])}, with headers.
     *
     * @param topic the topic name
     * @param partition the partition number
     * @param key the key, or null
     * @param value the value, or null
     * @param headers copied before this returns; may be reused
     * @return the record's position
     */
    CompletableFuture<RecordPosition> send(
            String topic, int partition, byte @Nullable [] key, byte @Nullable [] value, RecordHeaders headers);

    /**
     * Like {@link #send(String, byte[], byte[], RecordHeaders)}, with a callback instead of a future.
     *
     * @param topic the topic name
     * @param key the key, or null
     * @param value the value, or null
     * @param headers copied before this returns; may be reused
     * @param callback receives the outcome
     */
    void send(
            String topic, byte @Nullable [] key, byte @Nullable [] value, RecordHeaders headers, SendCallback callback);

    /**
     * Like {@link #send(String, int, byte[], byte[], RecordHeaders)}, with a callback instead of a future.
     *
     * @param topic the topic name
     * @param partition the partition number
     * @param key the key, or null
     * @param value the value, or null
     * @param headers copied before this returns; may be reused
     * @param callback receives the outcome
     */
    void send(
            String topic,
            int partition,
            byte @Nullable [] key,
            byte @Nullable [] value,
            RecordHeaders headers,
            SendCallback callback);

    /**
     * Like {@link #send(String, byte[], byte[])}, from buffers and with no allocation per record.
     *
     * @param topic the topic name
     * @param key its remaining bytes, or null; position and limit do not change
     * @param value its remaining bytes, or null; position and limit do not change
     * @param callback receives the outcome
     */
    default void sendBuffer(
            String topic, @Nullable ByteBuffer key, @Nullable ByteBuffer value, OffsetCallback callback) {
        sendBuffer(topic, key, value, null, callback);
    }

    /**
     * Like {@link #send(String, byte[], byte[])}, from buffers, with headers and no allocation per record.
     *
     * @param topic the topic name
     * @param key its remaining bytes, or null; position and limit do not change
     * @param value its remaining bytes, or null; position and limit do not change
     * @param headers the headers, or null
     * @param callback receives the outcome
     */
    void sendBuffer(
            String topic,
            @Nullable ByteBuffer key,
            @Nullable ByteBuffer value,
            @Nullable RecordHeaders headers,
            OffsetCallback callback);

    /**
     * Like {@link #send(String, int, byte[], byte[])}, from buffers and with no allocation per record.
     *
     * @param topic the topic name
     * @param partition the partition number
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
     * Like {@link #send(String, int, byte[], byte[])}, from buffers, with headers and no allocation per record.
     *
     * @param topic the topic name
     * @param partition the partition number
     * @param key its remaining bytes, or null; position and limit do not change
     * @param value its remaining bytes, or null; position and limit do not change
     * @param headers the headers, or null
     * @param callback receives the outcome
     */
    void sendBuffer(
            String topic,
            int partition,
            @Nullable ByteBuffer key,
            @Nullable ByteBuffer value,
            @Nullable RecordHeaders headers,
            OffsetCallback callback);

    /**
     * Like {@link #send(String, byte[], byte[])}, from buffers and with no allocation per record.
     *
     * @param topic the topic name
     * @param key its bytes from index 0 to its capacity, or null
     * @param value its bytes from index 0 to its capacity, or null
     * @param callback receives the outcome
     */
    default void sendBuffer(
            String topic, @Nullable DirectBuffer key, @Nullable DirectBuffer value, OffsetCallback callback) {
        sendBuffer(topic, key, value, null, callback);
    }

    /**
     * Like {@link #send(String, byte[], byte[])}, from buffers, with headers and no allocation per record.
     *
     * @param topic the topic name
     * @param key its bytes from index 0 to its capacity, or null
     * @param value its bytes from index 0 to its capacity, or null
     * @param headers the headers, or null
     * @param callback receives the outcome
     */
    void sendBuffer(
            String topic,
            @Nullable DirectBuffer key,
            @Nullable DirectBuffer value,
            @Nullable RecordHeaders headers,
            OffsetCallback callback);

    /**
     * Like {@link #send(String, int, byte[], byte[])}, from buffers and with no allocation per record.
     *
     * @param topic the topic name
     * @param partition the partition number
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
     * Like {@link #send(String, int, byte[], byte[])}, from buffers, with headers and no allocation per record.
     *
     * @param topic the topic name
     * @param partition the partition number
     * @param key its bytes from index 0 to its capacity, or null
     * @param value its bytes from index 0 to its capacity, or null
     * @param headers the headers, or null
     * @param callback receives the outcome
     */
    void sendBuffer(
            String topic,
            int partition,
            @Nullable DirectBuffer key,
            @Nullable DirectBuffer value,
            @Nullable RecordHeaders headers,
            OffsetCallback callback);

    /**
     * Sends part of a buffer, without a key, to the next partition in turn, with no allocation per record.
     *
     * @param topic the topic name
     * @param value buffer that holds the value
     * @param index of its first byte
     * @param length in bytes
     * @param callback receives the outcome
     * @throws IndexOutOfBoundsException if the range is outside the buffer; the record is not sent
     */
    void sendBuffer(String topic, DirectBuffer value, int index, int length, OffsetCallback callback);

    /**
     * Sends part of a buffer, without a key, to a given partition, with no allocation per record.
     *
     * @param topic the topic name
     * @param partition the partition number
     * @param value buffer that holds the value
     * @param index of its first byte
     * @param length in bytes
     * @param callback receives the outcome
     * @throws IndexOutOfBoundsException if the range is outside the buffer; the record is not sent
     */
    void sendBuffer(String topic, int partition, DirectBuffer value, int index, int length, OffsetCallback callback);

    /**
     * Sends buffered records immediately and waits until all earlier sends are complete. Returns within the delivery
     * timeout. Must not be called from a callback.
     *
     * <p>A failed send that nobody has seen is logged after a second, and thrown once: by the next flush on the thread
     * that sent it, or else by {@link #close()}. A failure is seen if the send has a callback, or if its future or a
     * stage that depends on it
     *
     * <ul>
     *   <li>has reported the failure, as from {@code join}, {@code get} or {@code isCompletedExceptionally}, or
     *   <li>has a stage that receives failures: {@code whenComplete}, {@code handle} or {@code exceptionally}.
     * </ul>
     *
     * <p>A failure that passes to another future, through its {@code thenCompose} or through {@code allOf}, is only
     * logged. One that happened before the call of {@code allOf} is thrown too, because that call leaves no trace. In a
     * transaction, the commit reports failed sends instead.
     *
     * @throws FailedSendsException after the wait, if sends of this thread have failed unseen
     */
    void flush();

    /**
     * Flushes and closes the producer, within the delivery timeout. Idempotent. No send completes after this method
     * returns, even if several threads call it. The client stays open. If one callback blocks the client thread for
     * the delivery timeout (at least 2 and at most 10 seconds), this logs a warning and returns, and the producer
     * closes in the background.
     *
     * @throws FailedSendsException after closing, if sends of any thread have failed {@linkplain #flush() unseen}
     * @throws IllegalStateException if called from a callback, which would deadlock; the producer stays open
     * @throws TidemarkException if the wait is interrupted; the producer then delivers its records and closes in the
     *     background, and another call waits for that
     */
    @Override
    void close();

    /**
     * Like {@link #close()}, with a limit on the flush. In a callback it returns at once, and the producer closes in
     * the background.
     *
     * @param timeout the time after which incomplete sends fail with {@link ClientClosedException}; zero or more
     */
    void close(Duration timeout);

    /**
     * Appends records atomically if the first one would get the expected offset. Of several racing calls, one succeeds.
     *
     * @see #appendIf(String, int, AppendCondition, List)
     */
    default CompletableFuture<RecordPosition> appendIf(
            String topic, int partition, long expectedOffset, List<ProducerRecord> records) {
        return appendIf(topic, partition, AppendCondition.atOffset(expectedOffset), records);
    }

    /**
     * Appends records as one batch if a condition holds. The append is always idempotent and uses {@link Acks#ALL}.
     * Calls for one partition run one at a time in call order, but are not ordered with {@code send}.
     *
     * @param records at least one, copied before the call returns
     * @return the position of the first record. Fails with {@link OffsetMismatchException}, with the reason {@code
     *     FENCED_LEADER_EPOCH} if the required epoch has ended, or like a send
     * @throws IllegalArgumentException if there is no record, or one names another topic or partition
     * @throws BackPressureException if incomplete appends fill the buffer for longer than the block timeout
     */
    CompletableFuture<RecordPosition> appendIf(
            String topic, int partition, AppendCondition condition, List<ProducerRecord> records);

    /**
     * Begins a transaction, to which all sends belong until it ends. A producer with a {@link
     * ProducerConfig#transactionalId()} can send only in a transaction.
     *
     * <p>The methods for transactions block for up to {@link ProducerConfig#blockTimeout()}, and must not be called
     * from a callback. Each can throw {@link ProducerFencedException}, after which the producer can only be closed.
     * After any other {@link TidemarkException}, call {@link #abortTransaction()}.
     *
     * <p>A transactional producer must be idempotent, with {@link Acks#ALL}, and cannot use {@code appendIf}. The
     * transaction's timeout counts from its first send, and starts again if the coordinator moves.
     *
     * <p>A producer whose idle id has expired continues with a new producer id, at worst after an abort. A producer
     * that was fenced before the expiry can then take the id again. At the broker's limit on ids, this call fails for a
     * new id with {@code GROUP_MAX_SIZE_REACHED}, and can be repeated.
     *
     * <p>Several threads may send in the same transaction. If it times out, an operator aborts it or a broker restarts,
     * the producer can abort it and begin a new one.
     *
     * @throws IllegalStateException if the producer has no transactional id, or has not ended its last transaction
     */
    void beginTransaction();

    /**
     * Makes a consumer's positions part of the transaction. Its group gets them if the transaction commits.
     *
     * <p>Pass the positions themselves, or a copy from {@link GroupPositions#withOffsets}. With positions that were
     * serialized, the consumer does not learn of the commit, and the first transaction after each rebalance fails.
     *
     * <p>To avoid a failure after a rebalance, a {@link ConsumerRebalanceListener} can commit the transaction, or abort
     * it and call {@link Consumer#seekToCommitted()}.
     *
     * @param positions from {@link Consumer#groupPositions()}
     * @throws CommitFailedException if the consumer has lost the assignment under which it read the records
     */
    void sendOffsets(GroupPositions positions);

    /**
     * Waits for the transaction's sends and commits it. It fails if any of them has failed or thrown. Consumers see the
     * records shortly after this returns. Repeating a successful call does nothing.
     *
     * @throws TidemarkException if the transaction is not known to be committed. If its {@link
     *     TidemarkException#outcomeUnknown() outcome is unknown}, the call can be repeated
     */
    void commitTransaction();

    /**
     * Aborts the transaction, and fails its incomplete sends. Closing the producer does so too. A consumer whose
     * records were processed in it must then {@link Consumer#seekToCommitted() read them again}.
     *
     * @throws IllegalStateException if the last transaction is committed, as it may be after an unknown outcome
     */
    void abortTransaction();
}
