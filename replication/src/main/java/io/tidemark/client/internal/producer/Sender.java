package io.tidemark.client.internal.producer;

import io.tidemark.client.Acks;
import io.tidemark.client.AuthorizationException;
import io.tidemark.client.DeliveryTimeoutException;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.RecordPosition;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.internal.agent.BrokerConnection;
import io.tidemark.client.internal.agent.BrokerConnections;
import io.tidemark.client.internal.agent.Calls;
import io.tidemark.client.internal.agent.ClientAgent;
import io.tidemark.client.internal.agent.HostPort;
import io.tidemark.client.internal.agent.Metadata;
import io.tidemark.client.internal.agent.ReplyHandler;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.security.ResourceType;
import io.tidemark.security.Right;
import io.tidemark.transport.Frame;
import io.tidemark.wire.BatchSizeLimit;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.KafkaAppend;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.Schema;
import io.tidemark.wire.TransactionRef;
import io.tidemark.wire.sbe.ProduceReplyDecoder;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import org.agrona.concurrent.EpochClock;
import org.jspecify.annotations.Nullable;

/**
 * Sends and completes one producer's batches. Client thread only.
 *
 * <p>At most {@link PartitionQueue#WINDOW_MAX} batches per partition are in flight. They complete in send order and are
 * retried in that order with their original sequences. The broker rejects a batch that overtakes a lost one, and it is
 * retried after it. Without idempotence it cannot, so only one batch is in flight until the leader has stored one.
 *
 * <p>The valid records of a rejected batch are sent again as {@link BatchParts}, with the batch's sequences, which keep
 * later batches from overtaking them. Without idempotence, no batch is sent behind one whose rejection is likely.
 *
 * <p>A batch enters the window before it is compressed, and takes its sequences afterwards. No later batch passes it.
 *
 * <p>{@link Acks#NONE} is sent as {@link Acks#LEADER}, because a healthy broker also rejects batches: before it has
 * opened a new log, and after it has handed over its leadership. Only the callbacks do not wait for the reply.
 */
final class Sender {
    private static final long TIMER_NS = 10_000_000L;

    /** With so many batches in flight, more requests only lengthen the brokers' queues. */
    private static final int BACKLOG_BATCHES = 512;

    private final ProducerConfig config;
    private final BatchPool pool;
    private final Compressors.@Nullable Source compression;
    private final BrokerConnections connections;
    private final Metadata metadata;
    private final Calls calls;
    private final Retries retries;
    private final long requestTimeoutNs;
    private final long lingerNs;
    private final ProducerIdentity identity;
    private final @Nullable ProducerTransactions transactions;
    private final ClientAgent agent;
    private final EpochClock epochClock;
    /** The only part that other threads use. */
    final ListedQueues listed = new ListedQueues();

    private final List<PartitionQueue> active = new ArrayList<>();
    private final UnseenFailures unseen;
    private final MessageWriter writer = new MessageWriter();
    private final MessageReader reader = new MessageReader();
    private final Flushes flushes;
    private final SplittableRandom order = new SplittableRandom(1);

    private long nowNs;
    private long timersAtNs;
    private long nextDueNs;
    private boolean lookedAtTimers;
    private int batchesInWindows;
    /** Whether a queue found its connection full in the last cycle. */
    private boolean wasBlocked;

    Sender(
            ProducerConfig config,
            BatchPool pool,
            ClientAgent.Context context,
            Compressors.@Nullable Source compression,
            Flushes flushes,
            BooleanSupplier isFlushed) {
        this.config = config;
        this.pool = pool;
        this.compression = compression;
        this.agent = context.agent();
        this.epochClock = context.epochClock();
        this.connections = context.connections();
        this.metadata = context.metadata();
        this.calls = context.calls();
        this.retries = new Retries(config, context);
        this.requestTimeoutNs = context.requestTimeoutNs();
        // Records must not expire while they linger.
        this.lingerNs =
                Math.min(Deadlines.durationNs(config.linger()), Deadlines.durationNs(config.deliveryTimeout()) / 2);
        this.identity = new ProducerIdentity(
                config.idempotent() && config.acks() == Acks.ALL, config.transactionalId() != null);
        this.transactions = config.transactionalId() == null
                ? null
                : new ProducerTransactions(config, context, identity, () -> isIdle() && isFlushed.getAsBoolean());
        this.flushes = flushes;
        this.unseen = new UnseenFailures(context.clock());
    }

    /** Any thread. */
    UnseenFailures unseen() {
        return unseen;
    }

    /** Returns null unless the producer has a transactional id. */
    @Nullable
    ProducerTransactions transactions() {
        return transactions;
    }

    /**
     * Sends a newly listed queue if no other has batches and its leader is in this process. Runs no callback.
     *
     * @return the connection if one batch is in flight on it and nothing else is due; otherwise null
     */
    @Nullable
    BrokerConnection sendAlone(PartitionQueue queue, long now) {
        final BrokerConnection leader = active.isEmpty() ? leaderOf(queue) : null;
        if (leader == null || leader.localEnd() == null || !queue.route().isConfirmed()) {
            return null;
        }
        nowNs = now;
        listed.moveTo(active, metadata.mark());
        metadata.markInUse();
        final boolean isSent = active.size() == 1 && active.get(0) == queue && send(queue, false) == 1;
        return isSent && queue.hasBatchInFlight() ? leader : null;
    }

    /** Completes the stored batch of {@link #sendAlone}, and returns whether that leaves nothing to do. */
    boolean finishAlone(PartitionQueue queue, long now) {
        nowNs = now;
        completeFirst(queue);
        return queue.unlist() && active.remove(queue) && identity.isReady();
    }

    /** Whether every record is completed. */
    boolean isIdle() {
        return active.isEmpty() && listed.isEmpty();
    }

    /** Sends and completes the batches that are due, and returns their number. */
    int tick(long now) {
        nowNs = now;
        listed.moveTo(active, metadata.mark());
        pool.trim(now);
        unseen.tick(now);
        if (active.isEmpty()) {
            return 0;
        }
        metadata.markInUse();
        if (identity.tick(calls, now)) {
            restamp();
        }
        final boolean timers = !lookedAtTimers || Deadlines.passed(now, timersAtNs);
        if (timers) {
            lookedAtTimers = true;
            timersAtNs = Deadlines.after(now, TIMER_NS);
        }
        nextDueNs = Deadlines.after(now, Deadlines.FOREVER_NS);
        final TidemarkException aborted = transactions == null ? null : transactions.failureOfSends();
        final boolean hasBacklog = !isFlushing() && (batchesInWindows >= BACKLOG_BATCHES || pool.isLow());
        batchesInWindows = 0;
        if (wasBlocked) {
            // In a fixed order, the same partitions would take all the room that a slow connection has.
            Collections.rotate(active, order.nextInt(active.size()));
            wasBlocked = false;
        }
        int work = 0;
        for (int i = active.size() - 1; i >= 0; i--) {
            final PartitionQueue queue = active.get(i);
            if (aborted != null) {
                work += failBatches(queue, aborted);
            }
            if (timers) {
                work += expire(queue) + failWithoutAccess(queue);
                learnLimits(queue);
            }
            work += send(queue, hasBacklog) + complete(queue);
            batchesInWindows += queue.window().size();
            if (config.acks() == Acks.NONE) {
                queue.reportInFlight(agent);
            }
            if (queue.unlist()) {
                active.set(i, active.get(active.size() - 1));
                active.remove(active.size() - 1);
            }
        }
        if (identity.isDraining() && active.stream().noneMatch(PartitionQueue::hasUnknownOutcome)) {
            identity.drained();
        }
        return work;
    }

    /** Returns how long the client thread may park before this sender has work. */
    long idleNs(long now) {
        return active.isEmpty() ? Deadlines.FOREVER_NS : Math.min(TIMER_NS, Deadlines.left(now, nextDueNs));
    }

    /** Any replica can become the leader, so batches grow to their largest size only after a handshake with each. */
    private void learnLimits(PartitionQueue queue) {
        final boolean mayGrow = queue.heldBytes() > pool.sizes().batchBytes();
        final TopicDescription topic = mayGrow ? metadata.view().topic(queue.topic()) : null;
        queue.areLimitsKnown(topic != null
                && queue.partition() < topic.partitions().size()
                && connections
                        .batchLimit()
                        .includes(topic.partitions().get(queue.partition()).assignment()));
    }

    /** Under a backlog, a partial batch keeps filling until the partition's earlier batches are completed. */
    private int send(PartitionQueue queue, boolean hasBacklog) {
        final BrokerConnection connection = leaderOf(queue);
        if (connection == null || !connection.readyOrConnect(nowNs)) {
            metadata.refresh();
            return 0;
        }
        if (transactions != null
                && !transactions.admits(
                        queue, Objects.requireNonNull(queue.route().topicId()))) {
            return 0;
        }
        if (!connection.isWritable()) {
            // There may be no request in flight whose late reply would reveal a silent leader.
            metadata.poll();
            wasBlocked = true;
        }
        int sent = 0;
        boolean isCompressing = false;
        final ArrayDeque<BatchDelivery> window = queue.window();
        for (BatchDelivery batch : window) {
            if (batch.state() == BatchDelivery.State.TO_SEND && maySendAgain(batch)) {
                if (!Deadlines.passed(nowNs, batch.retryAtNs()) || !maySend(queue, connection)) {
                    return sent;
                }
                if (batch.isSealed()) {
                    send(queue, batch, connection);
                } else if (!sendFirstTime(queue, batch, connection)) {
                    isCompressing = true;
                    break;
                }
                sent++;
            }
            if (holdsBackOthers(batch)) {
                return sent;
            }
        }
        while (window.size() < PartitionQueue.WINDOW_MAX && identity.isReady() && maySend(queue, connection)) {
            final boolean holdsPartial = isCompressing || (hasBacklog && !window.isEmpty());
            final BatchDelivery batch = holdsPartial ? queue.takeFull() : queue.take(nowNs - lingerNow());
            if (batch == null) {
                if (!holdsPartial) {
                    noteLinger(queue);
                }
                return sent;
            }
            window.addLast(batch);
            if (transactions != null) {
                batch.records.builder.transactional(true);
            }
            if (compression != null) {
                batch.records.compress(compression);
            }
            isCompressing = isCompressing || !sendFirstTime(queue, batch, connection);
            sent++;
            if (holdsBackOthers(batch)) {
                break;
            }
        }
        return sent;
    }

    private boolean holdsBackOthers(BatchDelivery batch) {
        return batch.goesAlone() && !identity.isIdempotent();
    }

    /** Sends or fails a batch, or returns false while it must wait. A failure affects its records only. */
    private boolean sendFirstTime(PartitionQueue queue, BatchDelivery batch, BrokerConnection connection) {
        batch.writePart();
        if (compression != null) {
            final Compressors.Job job = batch.records.compress(compression);
            if (!job.isDone()) {
                return false;
            }
            final TidemarkException failure = job.failure(queue.topic(), queue.partition());
            if (failure != null) {
                batch.fail(failure);
                gap(batch);
                return true;
            }
        }
        final int bytes = batch.records.length();
        // Up to the broker's limit, the leader applies the topic's limit to each record of a batch.
        if (bytes > Math.min(connection.batchBytesMax(), queue.topicBytesMax())) {
            final BatchSizeLimit limit =
                    TopicBatchLimit.on(connection, metadata.view().topic(queue.topic()));
            if (bytes > limit.bytes() && (batch.records.recordCount() == 1 || bytes > connection.batchBytesMax())) {
                return failTooLarge(queue, batch, limit);
            }
        }
        if (!batch.isStamped()) {
            stamp(queue, batch);
        }
        batch.seal();
        if (!identity.isIdempotent()) {
            batch.goesAlone(
                    Rejections.isLikely(queue, batch.records, metadata.view().topic(queue.topic()), epochClock.time()));
        }
        send(queue, batch, connection);
        return true;
    }

    private boolean maySend(PartitionQueue queue, BrokerConnection connection) {
        return connection.isWritable()
                && (identity.isIdempotent() || queue.route().isConfirmed() || !queue.hasBatchInFlight());
    }

    /**
     * Splits a batch that the leader would reject, or fails its only record before that takes a sequence or is reported
     * as sent. Returns false while the batch must wait for its next part, or for a refresh of the metadata, because the
     * topic's limit may have been raised.
     */
    private boolean failTooLarge(PartitionQueue queue, BatchDelivery batch, BatchSizeLimit limit) {
        if (metadata.refreshesSince(batch.tooLargeSince(metadata.mark())) == 0) {
            metadata.refresh();
            return false;
        }
        final String text = "record too large: topic=" + queue.topic() + ", partition=" + queue.partition()
                + ", records=" + batch.records.recordCount() + ", sizeBytes=" + batch.records.length()
                + ", batchBytesMax=" + limit.bytes() + ", " + limit.advice();
        final boolean maybeStored = batch.maybeStored();
        final BiFunction<ErrorCode, String, TidemarkException> failure =
                (code, why) -> new TidemarkException(code, why, null, maybeStored);
        if (batch.maySplit()) {
            batch.reject(ErrorCode.BATCH_TOO_LARGE, text, List.of(), failure);
            agent.wakeUp();
        } else {
            batch.fail(failure.apply(ErrorCode.BATCH_TOO_LARGE, text));
        }
        gap(batch);
        return batch.state() == BatchDelivery.State.DONE;
    }

    private long lingerNow() {
        return isFlushing() || pool.hasWaiters() ? 0 : lingerNs;
    }

    private boolean isFlushing() {
        return flushes.isAny() || (transactions != null && transactions.isFlushing());
    }

    private void noteLinger(PartitionQueue queue) {
        if (lingerNs > 0) {
            final long dueNs = Deadlines.after(queue.openSinceNs(nextDueNs), lingerNs);
            if (nextDueNs - dueNs > 0) {
                nextDueNs = dueNs;
            }
        }
    }

    private boolean maySendAgain(BatchDelivery batch) {
        return identity.isReady() || (identity.isDraining() && batch.maybeStored());
    }

    private void stamp(PartitionQueue queue, BatchDelivery batch) {
        final int sequence = identity.isIdempotent() ? queue.takeSequences(identity.term(), batch.openCount()) : -1;
        batch.stamp(identity.granted(), sequence);
    }

    private void restamp() {
        for (PartitionQueue queue : active) {
            for (BatchDelivery batch : queue.window()) {
                if (batch.state() == BatchDelivery.State.TO_SEND && batch.isStamped()) {
                    stamp(queue, batch);
                }
            }
        }
    }

    private void send(PartitionQueue queue, BatchDelivery batch, BrokerConnection connection) {
        final UUID topicId = queue.route().topicId();
        if (topicId == null) {
            throw new IllegalStateException("leader known without topic: topic=" + queue.topic());
        }
        final long correlationId = connection.nextCorrelationId();
        // Shorter than the client's timeout, so that the broker's timeout reply arrives before the client disconnects.
        final long leftNs = Math.min(requestTimeoutNs / 4 * 3, Deadlines.left(nowNs, batch.records.deadlineNs()));
        writer.produceRequest()
                .correlationId(correlationId)
                .topicIdHigh(topicId.getMostSignificantBits())
                .topicIdLow(topicId.getLeastSignificantBits())
                .partition(queue.partition())
                // A new epoch would abort a transaction, so a leader that has forgotten its producer lets it continue.
                .leaderEpoch(
                        transactions == null
                                ? -1
                                : queue.isFirstUnsettled(batch) ? KafkaAppend.OLDEST_BATCH : KafkaAppend.ANY_BATCH)
                .transactionNumber(transactions == null ? TransactionRef.ANY : transactions.number())
                .acks((config.acks() == Acks.NONE ? Acks.LEADER : config.acks()).code())
                .timeoutMs((int) Math.max(1, Math.min(Integer.MAX_VALUE, leftNs / 1_000_000L)));
        if (batch.wasSent()) {
            agent.metrics().onSendRetried();
        }
        final Attempt attempt = new Attempt(queue, batch);
        batch.markSent(attempt);
        connection.request(
                correlationId,
                writer,
                batch.records.builder.buffer(),
                batch.records.length(),
                Deadlines.after(nowNs, requestTimeoutNs),
                attempt);
    }

    private int expire(PartitionQueue queue) {
        int work = 0;
        BatchDelivery expired;
        final boolean wasGone = metadata.isGone(queue.topic());
        final boolean isGone = wasGone && metadata.refreshesSince(queue.metadataMark) > 0;
        if (wasGone) {
            // The topic may have been recreated.
            metadata.refresh();
        }
        final long earlyNs = agent.cluster().brokerWaitsForPool() ? Retries.earlyForPoolNs(config) : 0;
        do {
            for (BatchDelivery batch : queue.window()) {
                final boolean isOver = Deadlines.passed(nowNs + earlyNs, Retries.expiryNs(queue, batch))
                        || (isGone && batch.state() == BatchDelivery.State.TO_SEND);
                if (batch.state() != BatchDelivery.State.DONE && isOver) {
                    failUndelivered(
                            queue,
                            batch,
                            earlyNs > 0 ? Retries.POOL_IS_BUSY : "no reply in time",
                            "deliveryTimeout=" + config.deliveryTimeout());
                }
            }
            work += complete(queue);
            // Later batches expire later, so those in the window keep the ones behind it waiting.
            expired = queue.window().size() < PartitionQueue.WINDOW_MAX
                    ? queue.takeExpired(nowNs + earlyNs, isGone)
                    : null;
            if (expired != null) {
                queue.window().addLast(expired);
            }
        } while (expired != null);
        return work;
    }

    /** Fails the waiting batches if their leader rejects the client, which retrying would not change. */
    private int failWithoutAccess(PartitionQueue queue) {
        final BrokerConnection leader = leaderOf(queue);
        TidemarkException failure = connections.rejection(leader, nowNs);
        if (failure == null && metadata.isDenied(queue.topic())) {
            // The cached leader may be gone, so no reply would report the denial.
            metadata.refresh();
            if (metadata.refreshesSince(queue.metadataMark) > 0) {
                failure = metadata.denial(Right.WRITE, ResourceType.TOPIC, queue.topic());
            }
        }
        if (failure == null) {
            return 0;
        }
        queue.fillWindow(nowNs);
        for (BatchDelivery batch : queue.window()) {
            if (batch.state() == BatchDelivery.State.TO_SEND) {
                batch.fail(batch.maybeStored() ? failure.withUnknownOutcome() : failure);
                gap(batch);
            }
        }
        return complete(queue);
    }

    private void failUndelivered(PartitionQueue queue, BatchDelivery batch, String why, String limit) {
        batch.fail(retries.undelivered(queue, batch, why, limit, nowNs));
        gap(batch);
    }

    private @Nullable BrokerConnection leaderOf(PartitionQueue queue) {
        return queue.route().find(metadata.view(), connections, queue.topic(), queue.partition());
    }

    /** A batch that had sequences and is not known to be stored leaves a gap that only a new epoch can close. */
    private void gap(BatchDelivery batch) {
        if (batch.baseSequence() >= 0 && batch.state() == BatchDelivery.State.DONE && batch.failedCount() > 0) {
            identity.raiseEpoch(false);
        }
    }

    private int complete(PartitionQueue queue) {
        int count = 0;
        while (!queue.window().isEmpty() && queue.window().getFirst().state() == BatchDelivery.State.DONE) {
            completeFirst(queue);
            count++;
        }
        return count;
    }

    private void completeFirst(PartitionQueue queue) {
        final BatchDelivery first = queue.window().getFirst();
        final TidemarkException failure = transactions == null ? null : first.firstFailure();
        if (transactions != null && failure != null) {
            transactions.onSendFailed(failure);
        }
        queue.window().removeFirst();
        try {
            first.countIn(agent.metrics(), nowNs);
            // With acks NONE, the send has completed before, and its thread is no longer known.
            final TidemarkException late = first.unreportedFailure();
            if (late != null) {
                unseen.add(UnseenFailures.NO_THREAD, queue.topic(), late, first.failedCount());
            }
        } finally {
            first.report(queue.topic(), queue.partition(), agent);
            queue.completed(first);
            flushes.onProgress();
        }
    }

    /** Fails all incomplete batches and rejects further records. */
    void failAll(Iterable<PartitionQueue> queues, TidemarkException failure) {
        for (PartitionQueue queue : queues) {
            queue.close();
            failBatches(queue, failure);
        }
        active.clear();
    }

    private int failBatches(PartitionQueue queue, TidemarkException failure) {
        for (int total = 0, count; ; total += count) {
            queue.fillWindow(nowNs);
            for (BatchDelivery left : queue.window()) {
                if (left.state() != BatchDelivery.State.DONE) {
                    left.fail(left.isOutcomeUnknown() ? failure.withUnknownOutcome() : failure);
                }
            }
            count = complete(queue);
            if (count == 0) {
                return total;
            }
        }
    }

    private void onReply(PartitionQueue queue, BatchDelivery batch, Frame frame) {
        final ProduceReplyDecoder reply =
                reader.produceReply(frame.buffer(), frame.headerIndex(), frame.headerLength());
        final ErrorCode code = ErrorCode.of(reply.code());
        final long baseOffset = reply.baseOffset();
        // The message can be read only once, because reading advances the decoder.
        final String text = reply.message();
        queue.route().isConfirmed(code == ErrorCode.NONE);
        if (code == ErrorCode.NONE || Retries.lasts(code)) {
            queue.route().obstacle(code == ErrorCode.NONE ? "" : code + ": " + text);
        }
        switch (ReplyKind.of(code)) {
            case STORED -> {
                batch.succeed(config.acks() == Acks.NONE ? RecordPosition.NO_OFFSET : baseOffset);
                gap(batch);
            }
            case RETRY_NOT_STORED, RETRY_MAYBE_STORED -> {
                final boolean isOpen = ReplyKind.of(code) == ReplyKind.RETRY_MAYBE_STORED;
                retry(batch, code, text, isOpen && baseOffset != Schema.NOT_APPENDED);
                checkRetries(queue, batch);
            }
            case SEQUENCE -> onSequenceRejected(queue, batch, code, text);
            case DENIED -> {
                final TidemarkException denial = new AuthorizationException(text);
                batch.fail(batch.maybeStored() ? denial.withUnknownOutcome() : denial);
                gap(batch);
            }
            case REJECTED -> {
                Rejections.apply(queue, batch, code, text, frame);
                gap(batch);
            }
        }
    }

    private void retry(BatchDelivery batch, ErrorCode code, String text, boolean stored) {
        batch.retry(
                code,
                code + ": " + (text.isEmpty() ? code.text() : text),
                stored,
                Deadlines.after(nowNs, retries.pauseNs(batch, code, nowNs)));
        metadata.refresh();
    }

    /** Applies the retry limit. Rejected sequences do not count: another batch or an expired id causes them. */
    private void checkRetries(PartitionQueue queue, BatchDelivery batch) {
        if (batch.countFailure() > config.retries()) {
            failUndelivered(queue, batch, "the retry limit was reached", "retries=" + config.retries());
        }
    }

    private void onSequenceRejected(PartitionQueue queue, BatchDelivery batch, ErrorCode code, String text) {
        if (transactions != null && queue.isFirstUnsettled(batch)) {
            batch.fail(new TidemarkException(code, text, null, batch.maybeStored()));
        } else if (queue.isFirstUnsettled(batch) || identity.isDraining()) {
            if (batch.maybeStored()) {
                batch.fail(new DeliveryTimeoutException("outcome unknown, the broker cannot detect a duplicate: topic="
                        + queue.topic() + ", partition=" + queue.partition() + ", records=" + batch.recordCount()
                        + ", code=" + code));
            }
            identity.raiseEpoch(code == ErrorCode.STALE_PRODUCER_EPOCH);
        }
        if (batch.state() != BatchDelivery.State.DONE) {
            retry(batch, code, text, false);
        }
    }

    /** One send of a batch, waiting for its reply. */
    private final class Attempt implements ReplyHandler {
        private final PartitionQueue queue;
        private final BatchDelivery batch;

        Attempt(PartitionQueue queue, BatchDelivery batch) {
            this.queue = queue;
            this.batch = batch;
        }

        @Override
        public void onReply(Frame frame) {
            if (batch.isAwaiting(this)) {
                Sender.this.onReply(queue, batch, frame);
            }
        }

        @Override
        public boolean hasMovedFrom(HostPort address) {
            return metadata.isLedElsewhere(queue.topic(), queue.partition(), address);
        }

        @Override
        public void onLost(String reason) {
            if (batch.isAwaiting(this)) {
                queue.route().isConfirmed(false);
                batch.retry(ErrorCode.REQUEST_TIMED_OUT, reason, true, nowNs);
                checkRetries(queue, batch);
                metadata.refresh();
            }
        }
    }
}
