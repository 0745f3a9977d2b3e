package io.tidemark.client.internal.producer;

import static io.tidemark.client.internal.producer.RecordContent.WHOLE;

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
import io.tidemark.client.internal.agent.Metadata;
import io.tidemark.client.internal.agent.MetadataSnapshot;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.client.internal.support.TopicNames;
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

/**
 * The application side of a producer. Every send is checked, {@linkplain #route routed} to its partition's queue, and
 * written by {@link #append}. Keys and values have the forms of {@link RecordContent}. Thread-safe.
 */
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
    private final UnseenFailures unseen;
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
        this.unseen = sender.unseen();
        this.transactions = sender.transactions();
        this.blockTimeoutNs = Deadlines.durationNs(config.blockTimeout());
        this.deliveryTimeoutNs = Deadlines.durationNs(config.deliveryTimeout());
        this.conditional =
                new ConditionalAppends(config, context, owner.compressors().source(config.compression()), host);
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
        return submit(record.topic(), partitionOf(record), record.key(), record, record.headers());
    }

    @Override
    public void send(ProducerRecord record, SendCallback callback) {
        submit(record.topic(), partitionOf(record), record.key(), record, record.headers(), callback);
    }

    @Override
    public CompletableFuture<RecordPosition> send(String topic, byte @Nullable [] key, byte @Nullable [] value) {
        return submit(topic, BY_KEY, key, value, null);
    }

    @Override
    public void send(String topic, byte @Nullable [] key, byte @Nullable [] value, SendCallback callback) {
        submit(topic, BY_KEY, key, value, null, callback);
    }

    @Override
    public CompletableFuture<RecordPosition> send(
            String topic, byte @Nullable [] key, byte @Nullable [] value, RecordHeaders headers) {
        return submit(topic, BY_KEY, key, value, headers);
    }

    @Override
    public void send(
            String topic,
            byte @Nullable [] key,
            byte @Nullable [] value,
            RecordHeaders headers,
            SendCallback callback) {
        submit(topic, BY_KEY, key, value, headers, callback);
    }

    @Override
    public CompletableFuture<RecordPosition> send(
            String topic, int partition, byte @Nullable [] key, byte @Nullable [] value) {
        return submit(topic, partition, key, value, null);
    }

    @Override
    public void send(
            String topic, int partition, byte @Nullable [] key, byte @Nullable [] value, SendCallback callback) {
        submit(topic, partition, key, value, null, callback);
    }

    @Override
    public CompletableFuture<RecordPosition> send(
            String topic, int partition, byte @Nullable [] key, byte @Nullable [] value, RecordHeaders headers) {
        return submit(topic, partition, key, value, headers);
    }

    @Override
    public void send(
            String topic,
            int partition,
            byte @Nullable [] key,
            byte @Nullable [] value,
            RecordHeaders headers,
            SendCallback callback) {
        submit(topic, partition, key, value, headers, callback);
    }

    @Override
    public void sendBuffer(
            String topic,
            @Nullable ByteBuffer key,
            @Nullable ByteBuffer value,
            @Nullable RecordHeaders headers,
            OffsetCallback callback) {
        submit(topic, BY_KEY, key, value, headers, callback);
    }

    @Override
    public void sendBuffer(
            String topic,
            int partition,
            @Nullable ByteBuffer key,
            @Nullable ByteBuffer value,
            @Nullable RecordHeaders headers,
            OffsetCallback callback) {
        submit(topic, partition, key, value, headers, callback);
    }

    @Override
    public void sendBuffer(
            String topic,
            @Nullable DirectBuffer key,
            @Nullable DirectBuffer value,
            @Nullable RecordHeaders headers,
            OffsetCallback callback) {
        submit(topic, BY_KEY, key, value, headers, callback);
    }

    @Override
    public void sendBuffer(
            String topic,
            int partition,
            @Nullable DirectBuffer key,
            @Nullable DirectBuffer value,
            @Nullable RecordHeaders headers,
            OffsetCallback callback) {
        submit(topic, partition, key, value, headers, callback);
    }

    @Override
    public void sendBuffer(String topic, DirectBuffer value, int index, int length, OffsetCallback callback) {
        submitRange(topic, BY_KEY, value, index, length, callback);
    }

    @Override
    public void sendBuffer(
            String topic, int partition, DirectBuffer value, int index, int length, OffsetCallback callback) {
        submitRange(topic, partition, value, index, length, callback);
    }

    private SendFuture submit(
            String topic,
            long partition,
            @Nullable Object key,
            @Nullable Object value,
            @Nullable RecordHeaders headers) {
        // The commit reports the failed sends of a transaction, and an abort fails them on purpose.
        final SendFuture future = new SendFuture(lone, transactions == null ? unseen : null);
        submit(topic, partition, key, value, headers, future);
        return future;
    }

    private void submit(
            String topic,
            long partition,
            @Nullable Object key,
            @Nullable Object value,
            @Nullable RecordHeaders headers,
            OffsetCallback callback) {
        final int bytes = checkRecord(topic, RecordContent.size(key, value, WHOLE, headers));
        if (mustDefer(topic, partition)) {
            defer(copyOf(topic, partition, key, value, WHOLE, headers), bytes, callback);
        } else {
            append(route(topic, partition, key, bytes, callback), key, value, WHOLE, headers, callback);
        }
    }

    private void submitRange(
            String topic, long partition, DirectBuffer value, int index, int length, OffsetCallback callback) {
        // The host may have turned Agrona's bounds checks off.
        Objects.checkFromIndexSize(index, length, value.capacity());
        checkRecord(topic, length);
        final long range = RecordContent.range(index, length);
        if (mustDefer(topic, partition)) {
            defer(copyOf(topic, partition, null, value, range, null), length, callback);
        } else {
            append(route(topic, partition, null, length, callback), null, value, range, null, callback);
        }
    }

    /** Writes a record to its queue, unless {@link #route} has failed it. Waits for memory if necessary. */
    private void append(
            @Nullable PartitionQueue queue,
            @Nullable Object key,
            @Nullable Object value,
            long range,
            @Nullable RecordHeaders headers,
            OffsetCallback callback) {
        if (queue == null) {
            return;
        }
        final Long ownTimestamp = RecordContent.timestampOf(value);
        final long timestamp = ownTimestamp != null ? ownTimestamp : epochClock.time();
        final int bytes = (int) RecordContent.size(key, value, range, headers);
        final BatchBuilder room = lockIfRoom(queue, bytes, callback, key != null);
        final BatchBuilder batch = room != null ? room : awaitRoom(queue, bytes, callback, key != null);
        try {
            // Another thread may have ended the transaction meanwhile.
            checkTransaction();
            RecordContent.write(batch, timestamp, key, value, range, headers);
            if (ownTimestamp != null) {
                queue.onOwnTimestamp(timestamp);
            }
        } finally {
            try {
                unlock(queue);
            } catch (Throwable noStack) {
                queue.lock.state = 0;
            }
        }
    }

    private static long partitionOf(ProducerRecord record) {
        return record.partition() == null ? BY_KEY : record.partition();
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

    private static ProducerRecord copyOf(
            String topic,
            long partition,
            @Nullable Object key,
            @Nullable Object value,
            long range,
            @Nullable RecordHeaders headers) {
        return new ProducerRecord(
                topic,
                partition == BY_KEY ? null : (int) partition,
                RecordContent.timestampOf(value),
                RecordContent.copy(key, WHOLE),
                RecordContent.copy(value, range),
                headers == null ? null : headers.copy());
    }

    /** The record must share no memory with the caller. */
    private void defer(ProducerRecord record, int bytes, OffsetCallback callback) {
        Objects.requireNonNull(callback, "callback");
        checkRecord(record.topic(), bytes);
        final long target = partitionOf(record);
        final OffsetCallback onFailure =
                (topic, partition, offset, failure) -> fail(callback, topic, Objects.requireNonNull(failure));
        deferred.add(record.topic(), (int) Math.max(0, target), bytes, onFailure, () -> {
            final PartitionQueue queue = route(record.topic(), target, record.key(), bytes, callback);
            append(queue, record.key(), record, WHOLE, record.headers(), callback);
        });
    }

    private void checkTransaction() {
        final RuntimeException rejection = transactions == null ? null : transactions.rejectSend();
        if (rejection != null) {
            throw rejection;
        }
    }

    /** Checks that a record can be accepted whose key, value and headers have this size, and returns the size. */
    private int checkRecord(String topic, long size) {
        checkOpen();
        checkTransaction();
        Objects.requireNonNull(topic, "topic");
        if (size > BatchLimit.HIGHEST_BYTES) {
            throw notSent(new IllegalArgumentException(
                    "record too large for any broker: topic=" + topic + ", sizeBytes=" + size
                            + ", batchBytesMax=" + pool.sizes().brokerLimitBytes() + ", highestBatchBytesMax="
                            + BatchLimit.HIGHEST_BYTES + "; send less in one record"));
        }
        return (int) size;
    }

    /** Returns the record's queue. If the topic is unknown or denied, fails the callback and returns null. */
    private @Nullable PartitionQueue route(
            String topic, long partition, @Nullable Object key, int bytes, OffsetCallback callback) {
        final long keyHash = key == null || partition != BY_KEY ? NO_HASH : RecordContent.hash(key);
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

    /** Returns with the queue locked until {@link #unlock}, unless it returns null or throws. */
    private @Nullable BatchBuilder lockIfRoom(
            PartitionQueue queue, int bytes, OffsetCallback callback, boolean hasKey) {
        BatchBuilder batch = null;
        queue.lock.lockAmongMany();
        try {
            batch = queue.beginAppend(bytes, callback, hasKey, clock);
            return batch;
        } finally {
            if (batch == null) {
                queue.lock.state = 0;
            }
        }
    }

    private BatchBuilder awaitRoom(PartitionQueue queue, int contentBytes, OffsetCallback callback, boolean hasKey) {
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
                final BatchBuilder batch = lockIfRoom(queue, contentBytes, callback, hasKey);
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
    private void unlock(PartitionQueue queue) {
        final boolean isFirst = queue.endAppend();
        queue.lock.unlock();
        if (isFirst) {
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
        final SendFuture result = new SendFuture(lone, unseen);
        if (TopicNames.isLegal(topic)) {
            conditional.add(topic, partition, condition, records, result);
        } else {
            result.fail(topic, TopicNames.illegal(topic));
        }
        return result;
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
        unseen.throwOwn();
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
        unseen.throwAll();
    }

    UnseenFailures unseen() {
        return unseen;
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
        unseen.logAll();
        finished.complete(true);
        flushes.onProgress();
    }

    @Override
    public String toString() {
        return "Producer[acks=" + config.acks() + ", deliveryTimeoutMs="
                + TimeUnit.NANOSECONDS.toMillis(deliveryTimeoutNs) + "]";
    }
}
