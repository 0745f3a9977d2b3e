package io.tidemark.client.internal.producer;

import static io.tidemark.client.internal.producer.DeferredSends.copy;

import io.tidemark.client.AppendCondition;
import io.tidemark.client.AuthorizationException;
import io.tidemark.client.BackPressureException;
import io.tidemark.client.ClientClosedException;
import io.tidemark.client.GroupPositions;
import io.tidemark.client.OffsetCallback;
import io.tidemark.client.Partitioner;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.RecordPosition;
import io.tidemark.client.SendCallback;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.UnknownTopicException;
import io.tidemark.client.internal.agent.BatchLimit;
import io.tidemark.client.internal.agent.ClientAgent;
import io.tidemark.client.internal.agent.ClientTask;
import io.tidemark.client.internal.agent.Deadlines;
import io.tidemark.client.internal.agent.Metadata;
import io.tidemark.client.internal.agent.MetadataSnapshot;
import io.tidemark.client.internal.agent.TopicNames;
import io.tidemark.log.BatchBuilder;
import io.tidemark.log.RecordHeaders;
import io.tidemark.log.thread.Headroom;
import io.tidemark.metrics.internal.SnapshotBuilder;
import io.tidemark.security.ResourceType;
import io.tidemark.security.Right;
import io.tidemark.transport.HostMemory;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.EpochClock;
import org.agrona.concurrent.NanoClock;
import org.jspecify.annotations.Nullable;

/** The application side of a producer: routes records to their partition queues. Thread-safe. */
final class ClientProducer implements Producer {
    /** In place of a partition: the key selects it. Not an int, so that no caller's partition is mistaken for it. */
    private static final long BY_KEY = Long.MIN_VALUE;

    /** In place of the hash of a key, which can be any int. */
    private static final long NO_HASH = Long.MIN_VALUE;

    private final ProducerConfig config;
    private final @Nullable Partitioner partitioner;
    private final ClientAgent agent;
    private final Producers owner;
    private final Metadata metadata;
    private final NanoClock clock;
    private final EpochClock epochClock;
    private final BatchPool pool;
    private final Sender sender;
    private final LoneSends lone;
    private final @Nullable ProducerTransactions transactions;
    private final DeferredSends deferred;
    private final ConditionalAppends conditional;
    private final ConcurrentHashMap<String, TopicQueues> topics = new ConcurrentHashMap<>();
    private final long blockTimeoutNs;
    private final long deliveryTimeoutNs;

    private final Flushes flushes = new Flushes();
    private final CompletableFuture<Boolean> finished = new CompletableFuture<>();
    private volatile boolean closed;
    private volatile long closeDeadlineNs;
    private volatile @Nullable TidemarkException ended;

    ClientProducer(ProducerConfig config, ClientAgent.Context context, Producers owner, HostMemory host) {
        this.config = Objects.requireNonNull(config, "config");
        this.partitioner = config.partitioner();
        this.agent = context.agent();
        this.owner = owner;
        this.metadata = context.metadata();
        this.clock = context.clock();
        this.epochClock = context.epochClock();

        this.pool = new BatchPool(
                new BatchSizes(
                        config.batchBytes(),
                        config.bufferBytes(),
                        config.batchGrowth(),
                        context.connections().batchLimit()),
                host);
        this.sender = new Sender(
                config, pool, context, owner.compressors().source(config.compression()), flushes, this::isFlushed);
        this.lone = new LoneSends(config, context, sender);
        this.transactions = sender.transactions();
        this.blockTimeoutNs = Deadlines.durationNs(config.blockTimeout());
        this.deliveryTimeoutNs = Deadlines.durationNs(config.deliveryTimeout());
        this.conditional =
                new ConditionalAppends(config, context, owner.compressors().source(config.compression()), host, lone);
        this.deferred =
                new DeferredSends(agent, Math.min(config.bufferBytes(), host.waitingBytesMax()), deliveryTimeoutNs);
    }

    /** Returns the amount of work done. Client thread only. */
    int tick(long nowNs) {
        if (transactions != null) {
            // Before the sends to admit them, and after them to add their partitions or to commit.
            return transactions.tick(nowNs) + deferred.tick() + sender.tick(nowNs) + transactions.tick(nowNs);
        }
        return deferred.tick() + conditional.tick() + sender.tick(nowNs);
    }

    /** Returns how long the client thread may park. */
    long idleNs(long nowNs) {
        final boolean isQuiet = !closed && transactions == null && deferred.isEmpty() && conditional.isIdle();
        return Math.min(sender.idleNs(nowNs), isQuiet ? Deadlines.FOREVER_NS : ClientTask.TICK_NS);
    }

    void addMetrics(SnapshotBuilder snapshot) {
        if (ended == null) {
            pool.addMetrics(snapshot);
        }
    }

    @Override
    public CompletableFuture<RecordPosition> send(ProducerRecord record) {
        final SendFuture future = new SendFuture(lone);
        append(record, future);
        return future;
    }

    @Override
    public void send(ProducerRecord record, SendCallback callback) {
        append(record, callback);
    }

    @Override
    public CompletableFuture<RecordPosition> send(String topic, byte @Nullable [] key, byte @Nullable [] value) {
        final SendFuture future = new SendFuture(lone);
        append(topic, BY_KEY, key, value, null, future);
        return future;
    }

    @Override
    public void send(String topic, byte @Nullable [] key, byte @Nullable [] value, SendCallback callback) {
        append(topic, BY_KEY, key, value, null, callback);
    }

    @Override
    public CompletableFuture<RecordPosition> send(
            String topic, byte @Nullable [] key, byte @Nullable [] value, RecordHeaders headers) {
        final SendFuture future = new SendFuture(lone);
        append(topic, BY_KEY, key, value, headers, future);
        return future;
    }

    @Override
    public void send(
            String topic,
            byte @Nullable [] key,
            byte @Nullable [] value,
            RecordHeaders headers,
            SendCallback callback) {
        append(topic, BY_KEY, key, value, headers, callback);
    }

    @Override
    public CompletableFuture<RecordPosition> send(
            String topic, int partition, byte @Nullable [] key, byte @Nullable [] value) {
        final SendFuture future = new SendFuture(lone);
        append(topic, partition, key, value, null, future);
        return future;
    }

    @Override
    public void send(
            String topic, int partition, byte @Nullable [] key, byte @Nullable [] value, SendCallback callback) {
        append(topic, partition, key, value, null, callback);
    }

    @Override
    public CompletableFuture<RecordPosition> send(
            String topic, int partition, byte @Nullable [] key, byte @Nullable [] value, RecordHeaders headers) {
        final SendFuture future = new SendFuture(lone);
        append(topic, partition, key, value, headers, future);
        return future;
    }

    @Override
    public void send(
            String topic,
            int partition,
            byte @Nullable [] key,
            byte @Nullable [] value,
            RecordHeaders headers,
            SendCallback callback) {
        append(topic, partition, key, value, headers, callback);
    }

    @Override
    public void sendBuffer(
            String topic,
            @Nullable ByteBuffer key,
            @Nullable ByteBuffer value,
            @Nullable RecordHeaders headers,
            OffsetCallback callback) {
        append(topic, BY_KEY, key, value, headers, callback);
    }

    @Override
    public void sendBuffer(
            String topic,
            int partition,
            @Nullable ByteBuffer key,
            @Nullable ByteBuffer value,
            @Nullable RecordHeaders headers,
            OffsetCallback callback) {
        append(topic, partition, key, value, headers, callback);
    }

    @Override
    public void sendBuffer(
            String topic,
            @Nullable DirectBuffer key,
            @Nullable DirectBuffer value,
            @Nullable RecordHeaders headers,
            OffsetCallback callback) {
        append(topic, BY_KEY, key, value, headers, callback);
    }

    @Override
    public void sendBuffer(
            String topic,
            int partition,
            @Nullable DirectBuffer key,
            @Nullable DirectBuffer value,
            @Nullable RecordHeaders headers,
            OffsetCallback callback) {
        append(topic, partition, key, value, headers, callback);
    }

    @Override
    public void sendBuffer(String topic, DirectBuffer value, int index, int length, OffsetCallback callback) {
        appendRange(topic, BY_KEY, value, index, length, callback);
    }

    @Override
    public void sendBuffer(
            String topic, int partition, DirectBuffer value, int index, int length, OffsetCallback callback) {
        appendRange(topic, partition, value, index, length, callback);
    }

    private void append(ProducerRecord record, OffsetCallback callback) {
        final RecordHeaders headers = record.headers();
        final int bytes = checkRecord(record.topic(), length(record.key()), length(record.value()), headers);
        if (mustDefer(record.topic(), partitionOf(record))) {
            defer(
                    new ProducerRecord(
                            record.topic(),
                            record.partition(),
                            record.timestamp(),
                            copy(record.key()),
                            copy(record.value()),
                            headers == null ? null : headers.copy()),
                    callback);
        } else {
            appendNow(record, bytes, callback);
        }
    }

    private void append(
            String topic,
            long partition,
            byte @Nullable [] key,
            byte @Nullable [] value,
            @Nullable RecordHeaders headers,
            OffsetCallback callback) {
        final int bytes = checkRecord(topic, length(key), length(value), headers);
        if (mustDefer(topic, partition)) {
            defer(topic, partition, copy(key), copy(value), headers, callback);
            return;
        }
        final long keyHash = key == null || partition != BY_KEY ? NO_HASH : Murmur2.hash(key);
        final PartitionQueue queue = route(topic, partition, key, keyHash, bytes, callback);
        if (queue != null) {
            final long timestamp = epochClock.time();
            final BatchBuilder batch = beginAppend(queue, bytes, callback, key != null);
            try {
                batch.append(timestamp, key, value, headers);
            } finally {
                try {
                    endAppend(queue);
                } catch (Throwable noStack) {
                    queue.lock.state = 0;
                }
            }
        }
    }

    private void append(
            String topic,
            long partition,
            @Nullable ByteBuffer key,
            @Nullable ByteBuffer value,
            @Nullable RecordHeaders headers,
            OffsetCallback callback) {
        final int bytes =
                checkRecord(topic, key == null ? 0 : key.remaining(), value == null ? 0 : value.remaining(), headers);
        if (mustDefer(topic, partition)) {
            defer(topic, partition, copy(key), copy(value), headers, callback);
            return;
        }
        final long keyHash = key == null || partition != BY_KEY ? NO_HASH : Murmur2.hash(key);
        final PartitionQueue queue = route(topic, partition, key, keyHash, bytes, callback);
        if (queue != null) {
            final long timestamp = epochClock.time();
            final BatchBuilder batch = beginAppend(queue, bytes, callback, key != null);
            try {
                batch.appendBuffers(timestamp, key, value, headers);
            } finally {
                try {
                    endAppend(queue);
                } catch (Throwable noStack) {
                    queue.lock.state = 0;
                }
            }
        }
    }

    private void append(
            String topic,
            long partition,
            @Nullable DirectBuffer key,
            @Nullable DirectBuffer value,
            @Nullable RecordHeaders headers,
            OffsetCallback callback) {
        final int bytes =
                checkRecord(topic, key == null ? 0 : key.capacity(), value == null ? 0 : value.capacity(), headers);
        if (mustDefer(topic, partition)) {
            defer(topic, partition, copy(key), copy(value), headers, callback);
            return;
        }
        final long keyHash = key == null || partition != BY_KEY ? NO_HASH : Murmur2.hash(key);
        final PartitionQueue queue = route(topic, partition, key, keyHash, bytes, callback);
        if (queue != null) {
            final long timestamp = epochClock.time();
            final BatchBuilder batch = beginAppend(queue, bytes, callback, key != null);
            try {
                batch.appendBuffers(timestamp, key, value, headers);
            } finally {
                try {
                    endAppend(queue);
                } catch (Throwable noStack) {
                    queue.lock.state = 0;
                }
            }
        }
    }

    private void appendRange(
            String topic, long partition, DirectBuffer value, int index, int length, OffsetCallback callback) {
        // The host may have turned Agrona's bounds checks off.
        Objects.checkFromIndexSize(index, length, value.capacity());
        final int bytes = checkRecord(topic, 0, length, null);
        if (mustDefer(topic, partition)) {
            defer(topic, partition, null, copy(value, index, length), null, callback);
            return;
        }
        final PartitionQueue queue = route(topic, partition, null, NO_HASH, bytes, callback);
        if (queue != null) {
            final long timestamp = epochClock.time();
            final BatchBuilder batch = beginAppend(queue, bytes, callback, false);
            try {
                batch.append(timestamp, value, index, length);
            } finally {
                try {
                    endAppend(queue);
                } catch (Throwable noStack) {
                    queue.lock.state = 0;
                }
            }
        }
    }

    private void appendNow(ProducerRecord record, int bytes, OffsetCallback callback) {
        final long partition = partitionOf(record);
        final byte[] key = record.key();
        final long keyHash = key == null || partition != BY_KEY ? NO_HASH : Murmur2.hash(key);
        final PartitionQueue queue = route(record.topic(), partition, key, keyHash, bytes, callback);
        if (queue != null) {
            final long timestamp = record.timestamp() != null ? record.timestamp() : epochClock.time();
            final BatchBuilder batch = beginAppend(queue, bytes, callback, key != null);
            try {
                batch.append(timestamp, key, record.value(), record.headers());
                if (record.timestamp() != null) {
                    queue.onOwnTimestamp(timestamp);
                }
            } finally {
                try {
                    endAppend(queue);
                } catch (Throwable noStack) {
                    queue.lock.state = 0;
                }
            }
        }
    }

    private static long partitionOf(ProducerRecord record) {
        return record.partition() == null ? BY_KEY : record.partition();
    }

    private static int length(byte @Nullable [] bytes) {
        return bytes == null ? 0 : bytes.length;
    }

    /** Returns whether a callback's send must wait for metadata. Other threads wait here for such earlier sends. */
    private boolean mustDefer(String topic, long partition) {
        if (!agent.isOwnThread()) {
            deferred.await(topic);
            return false;
        }
        return (partition == BY_KEY || partition >= 0)
                && (deferred.has(topic)
                        || Math.max(0, partition) >= metadata.view().partitionCount(topic));
    }

    private void defer(
            String topic,
            long partition,
            byte @Nullable [] key,
            byte @Nullable [] value,
            @Nullable RecordHeaders headers,
            OffsetCallback callback) {
        final Integer explicit = partition == BY_KEY ? null : (int) partition;
        defer(new ProducerRecord(topic, explicit, null, key, value, headers == null ? null : headers.copy()), callback);
    }

    /** The record must share no memory with the caller. */
    private void defer(ProducerRecord record, OffsetCallback callback) {
        Objects.requireNonNull(callback, "callback");
        final int bytes = checkRecord(record.topic(), length(record.key()), length(record.value()), record.headers());
        deferred.add(
                record.topic(),
                (int) Math.max(0, partitionOf(record)),
                bytes,
                (topic, partition, offset, failure) -> fail(callback, topic, Objects.requireNonNull(failure)),
                () -> appendNow(record, bytes, callback));
    }

    /** Checks that a record can be accepted, and returns the size of its key, value and headers. */
    private int checkRecord(String topic, int keyLength, int valueLength, @Nullable RecordHeaders headers) {
        checkOpen();
        final RuntimeException rejection = transactions == null ? null : transactions.rejectSend();
        if (rejection != null) {
            throw rejection;
        }
        final int headersBytes = headers == null ? 0 : headers.sizeInBytes();
        Objects.requireNonNull(topic, "topic");
        final long size = (long) keyLength + valueLength + headersBytes;
        if (size > BatchLimit.HIGHEST_BYTES) {
            throw notSent(new IllegalArgumentException(
                    "record too large for any broker: topic=" + topic + ", sizeBytes=" + size
                            + ", batchBytesMax=" + pool.sizes().brokerLimitBytes() + ", highestBatchBytesMax="
                            + BatchLimit.HIGHEST_BYTES + "; send less in one record"));
        }
        return keyLength + valueLength + headersBytes;
    }

    /** Returns the record's queue. If the topic is unknown or denied, fails the callback and returns null. */
    private @Nullable PartitionQueue route(
            String topic, long partition, @Nullable Object key, long keyHash, int bytes, OffsetCallback callback) {
        Objects.requireNonNull(callback, "callback");
        try {
            return findQueue(topic, partition, key, keyHash, bytes, callback);
        } catch (RuntimeException e) {
            throw notSent(e);
        }
    }

    /** A transaction must not commit without a record whose send has thrown. */
    private RuntimeException notSent(RuntimeException e) {
        return transactions == null ? e : transactions.onThrown(e);
    }

    private @Nullable PartitionQueue findQueue(
            String topic, long partition, @Nullable Object key, long keyHash, int bytes, OffsetCallback callback) {
        TopicQueues queues = topics.get(topic);
        final int needed = (int) Math.max(0, partition);
        if (queues == null || needed >= queues.partitionCount(metadata.view())) {
            try {
                if (needed
                        >= agent.awaitTopic(topic, blockTimeoutNs).partitions().size()) {
                    agent.awaitFreshTopic(topic, needed, blockTimeoutNs);
                }
            } catch (UnknownTopicException e) {
                agent.metrics().onSendFailed(1);
                fail(callback, topic, e);
                return null;
            } catch (AuthorizationException e) {
                fail(callback, topic, metadata.denial(Right.WRITE, ResourceType.TOPIC, topic));
                return null;
            }
            queues = topics.computeIfAbsent(
                    topic, name -> new TopicQueues(name, pool, deliveryTimeoutNs, clock.nanoTime()));
        }
        final MetadataSnapshot view = metadata.view();
        if (partition != BY_KEY) {
            return queues.explicit(view, (int) partition);
        }
        if (partitioner != null) {
            return queues.byPartitioner(view, partitioner, key);
        }
        return keyHash == NO_HASH ? queues.next(view, bytes) : queues.byKeyHash(view, (int) keyHash);
    }

    /** Fails a record that reached no queue. */
    private void fail(OffsetCallback callback, String topic, TidemarkException failure) {
        if (transactions != null) {
            transactions.onSendFailed(failure);
        }
        callback.onOffset(topic, -1, RecordPosition.NO_OFFSET, failure);
    }

    /** Waits for memory if necessary. Returns with the queue locked until {@link #endAppend}. */
    private BatchBuilder beginAppend(PartitionQueue queue, int contentBytes, OffsetCallback callback, boolean hasKey) {
        final BatchBuilder batch = queue.beginAppend(contentBytes, callback, hasKey, clock);
        final BatchBuilder room = batch != null ? batch : awaitAppend(queue, contentBytes, callback, hasKey);
        // Another thread may have ended the transaction meanwhile.
        final RuntimeException rejection = transactions == null ? null : transactions.rejectSend();
        if (rejection != null) {
            endAppend(queue);
            throw rejection;
        }
        return room;
    }

    private BatchBuilder awaitAppend(PartitionQueue queue, int contentBytes, OffsetCallback callback, boolean hasKey) {
        Headroom.requireStack();
        try {
            final BatchBuilder batch = agent.isOwnThread() ? null : awaitTurn(queue, contentBytes, callback, hasKey);
            if (batch != null) {
                return batch;
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            checkOpen();
            throw notSent(new BackPressureException("interrupted while waiting for memory: topic=" + queue.topic()
                    + ", partition=" + queue.partition() + "; the record was not sent"));
        }
        checkOpen();
        agent.metrics().onSendFailed(1);
        throw notSent(
                new BackPressureException("timed out waiting for buffer memory: topic=" + queue.topic() + ", partition="
                        + queue.partition() + ", bufferBytes=" + config.bufferBytes() + ", blockTimeout="
                        + config.blockTimeout() + "; send more slowly, or raise " + pool.limitName()
                        + metadata.view().offlineClause(queue.topic(), queue.partition())
                        + agent.cluster().warning()));
    }

    /** The senders of a partition wait in order, and only the first waits at the pool. Returns null on timeout. */
    private @Nullable BatchBuilder awaitTurn(
            PartitionQueue queue, int contentBytes, OffsetCallback callback, boolean hasKey)
            throws InterruptedException {
        final long deadlineNs = Deadlines.after(clock.nanoTime(), blockTimeoutNs);
        boolean hasTurn = false;
        queue.addWaiter();
        try {
            hasTurn = queue.turn().tryLock(blockTimeoutNs, TimeUnit.NANOSECONDS);
            while (hasTurn) {
                checkOpen();
                final BatchBuilder batch = queue.beginAppend(contentBytes, callback, hasKey, clock);
                if (batch != null) {
                    return batch;
                }
                queue.waitsAtPool(true);
                if (!pool.await(agent::wakeUp, clock, deadlineNs)) {
                    break;
                }
                queue.waitsAtPool(false);
            }
            return null;
        } finally {
            if (hasTurn) {
                queue.waitsAtPool(false);
                pool.stopWaiting();
                queue.turn().unlock();
            }
            if (queue.removeWaiter()) {
                agent.wakeUp();
            }
        }
    }

    /** Throws only if there is no stack for the unlock, which the caller must then do without a call. */
    private void endAppend(PartitionQueue queue) {
        if (queue.endAppend()) {
            lone.onNewBatch(queue);
        }
    }

    private void checkOpen() {
        agent.checkNotFailed();
        if (closed) {
            throw closedException();
        }
    }

    private TidemarkException closedException() {
        final TidemarkException reason = ended;
        return reason != null
                ? reason
                : new ClientClosedException(owner.isDraining() ? "the client is closed" : "the producer is closed");
    }

    @Override
    public CompletableFuture<RecordPosition> appendIf(
            String topic, int partition, AppendCondition condition, List<ProducerRecord> records) {
        checkOpen();
        if (transactions != null) {
            throw new IllegalStateException(
                    "appendIf cannot be part of a transaction; use a producer without a transactional id");
        }
        return TopicNames.isLegal(topic)
                ? conditional.add(topic, partition, condition, records)
                : CompletableFuture.failedFuture(TopicNames.illegal(topic));
    }

    @Override
    public void beginTransaction() {
        transactions().await(transactions()::begin);
    }

    @Override
    public void sendOffsets(GroupPositions positions) {
        transactions().await(() -> transactions().sendOffsets(positions));
    }

    @Override
    public void commitTransaction() {
        transactions().await(transactions()::commit);
    }

    @Override
    public void abortTransaction() {
        transactions().await(transactions()::abort);
    }

    ProducerTransactions transactions() {
        checkOpen();
        if (transactions == null) {
            throw new IllegalStateException(
                    "the producer has no transactions; set transactionalId in its ProducerConfig");
        }
        return transactions;
    }

    @Override
    public void flush() {
        if (agent.isOwnThread()) {
            throw new IllegalStateException("flush called from a callback: it would deadlock");
        }
        Headroom.requireStack();
        deferred.awaitAll();
        conditional.flush();
        final List<PartitionQueue> queues = new ArrayList<>();
        topics.values().forEach(topic -> topic.addBusyTo(queues));
        flushes.await(queues, agent, finished);
    }

    @Override
    public void close() {
        if (ended == null && agent.isOwnThread()) {
            throw new IllegalStateException("the producer was closed from a callback: it would deadlock");
        }
        close(Duration.ofNanos(Deadlines.FOREVER_NS));
    }

    @Override
    public void close(Duration timeout) {
        final long timeoutNs = Deadlines.timeoutNs(timeout);
        Headroom.requireStack();
        beginClose(timeoutNs);
        if (agent.isOwnThread()) {
            return;
        }
        try {
            // A concurrent close waits too, so that no send completes after any close returns.
            agent.awaitClose(finished, Math.min(timeoutNs, deliveryTimeoutNs));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            if (!isFlushed()) {
                throw Flushes.interrupted(e);
            }
        }
    }

    /** Rejects further sends. The client thread finishes the close by the earliest deadline given. Thread-safe. */
    void beginClose(long timeoutNs) {
        final long deadlineNs = Deadlines.after(clock.nanoTime(), timeoutNs);
        synchronized (finished) {
            if (!closed || closeDeadlineNs - deadlineNs > 0) {
                closeDeadlineNs = deadlineNs;
                closed = true;
                flushes.startForGood();
                agent.wakeUp();
            }
        }
    }

    /** Finishes a close once all records are completed or time is up, and then returns true. Client thread only. */
    boolean finishClose() {
        if (!closed) {
            return false;
        }
        if (ended != null || (transactions == null ? sender.isIdle() && isFlushed() : transactions.close())) {
            end(closedException());
        } else if (Deadlines.passed(clock.nanoTime(), closeDeadlineNs)) {
            end(new ClientClosedException("the producer is closed; its close timeout ended incomplete sends"));
        }
        return finished.isDone();
    }

    private boolean isFlushed() {
        return deferred.isEmpty()
                && conditional.isIdle()
                && TopicQueues.allOf(topics.values()).stream()
                        .allMatch(queue -> queue.completedCount() == queue.appendedCount());
    }

    /** Fails all incomplete sends. Can be repeated. Client thread only. */
    void end(TidemarkException reason) {
        final TidemarkException failure = Objects.requireNonNullElse(ended, reason);
        closed = true;
        ended = failure;
        // First, so that a queue that a concurrent send creates from now on gets no batch.
        pool.close();
        sender.failAll(TopicQueues.allOf(topics.values()), failure);
        deferred.failAll(failure);
        conditional.failAll(failure);
        if (transactions != null) {
            transactions.end(failure);
        }
        finished.complete(true);
        flushes.onProgress();
    }

    @Override
    public String toString() {
        return "Producer[acks=" + config.acks() + ", deliveryTimeoutMs="
                + TimeUnit.NANOSECONDS.toMillis(deliveryTimeoutNs) + "]";
    }
}
