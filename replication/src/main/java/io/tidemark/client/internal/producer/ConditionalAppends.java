package io.tidemark.client.internal.producer;

import io.tidemark.client.AppendCondition;
import io.tidemark.client.BackPressureException;
import io.tidemark.client.OffsetMismatchException;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.RecordPosition;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.agent.ClientAgent;
import io.tidemark.client.internal.agent.ClientMetrics;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.client.internal.support.SafeDeque;
import io.tidemark.log.thread.Headroom;
import io.tidemark.transport.HostMemory;
import io.tidemark.wire.ErrorCode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * One producer's conditional appends, of which one per partition is in flight. They have their own producer id, so a
 * rejection leaves no gap in the sequence of ordinary sends. Client thread only, except where noted.
 */
final class ConditionalAppends {
    /** An estimate of the heap that an incomplete append takes. */
    private static final int OBJECT_BYTES = 1536;

    private final ProducerConfig config;
    private final HostMemory host;
    private final int overheadBytes;
    private final ClientAgent.Context context;
    private final Compressors.@Nullable Source compression;
    private final ProducerIdentity identity = new ProducerIdentity(true, false);
    private final Map<Target, Partition> partitions = new HashMap<>();
    private final Set<Append> incomplete = ConcurrentHashMap.newKeySet();
    private final List<Partition> active = new ArrayList<>();
    private final int memoryBytes;
    private final Semaphore memory;
    private volatile @Nullable TidemarkException ended;

    private record Target(String topic, int partition) {}

    /** The caller may cancel {@code result}, so a flush waits for {@code done}. */
    private record Append(
            ConditionalBatch batch,
            ConditionalAppendCall call,
            int bytes,
            long createdNs,
            SendFuture result,
            AtomicBoolean isReleased,
            CountDownLatch done) {}

    private static final class Partition {
        private final SafeDeque<Append> queue = new SafeDeque<>();
        private boolean isActive;
        private boolean isFirstStarted;
        private int nextSequence;
    }

    ConditionalAppends(
            ProducerConfig config,
            ClientAgent.Context context,
            Compressors.@Nullable Source compression,
            HostMemory host) {
        this.config = config;
        this.context = context;
        this.compression = compression;
        this.memoryBytes = (int) Math.min(Integer.MAX_VALUE, config.bufferBytes());
        this.host = host;
        // Charged so that the objects of the appends stay within their part of the heap.
        this.overheadBytes = (int) Math.min(1 << 30, (long) OBJECT_BYTES * memoryBytes / host.waitingBytesMax());
        this.memory = new Semaphore(memoryBytes, true);
    }

    /** Thread-safe. */
    void add(String topic, int partition, AppendCondition condition, List<ProducerRecord> records, SendFuture result) {
        Headroom.requireStack();
        final int batchBytes = ConditionalBatch.check(topic, partition, condition, records);
        // While the JVM is short of direct memory, an append waits until it is the only one.
        final int bytes = host.mayAllocate(memoryBytes - memory.availablePermits(), batchBytes)
                ? Math.min(memoryBytes, batchBytes + overheadBytes)
                : memoryBytes;
        if (!reserve(bytes)) {
            context.agent().metrics().onSendFailed(records.size());
            throw new BackPressureException("timed out or interrupted waiting for buffer memory: topic=" + topic
                    + ", partition=" + partition + ", " + condition + ", bufferBytes=" + config.bufferBytes()
                    + "; append more slowly, or raise bufferBytes");
        }
        final Append append;
        try {
            final long nowMs = context.epochClock().time();
            append =
                    create(ConditionalBatch.of(topic, partition, condition, records, batchBytes, nowMs), bytes, result);
            incomplete.add(append);
        } catch (RuntimeException | Error e) {
            memory.release(bytes);
            throw e;
        }
        try {
            context.agent().execute(() -> enqueue(append));
        } catch (TidemarkException closed) {
            complete(append, null, closed);
        } catch (Error e) {
            incomplete.remove(append);
            append.done.countDown();
            memory.release(bytes);
            throw e;
        }
    }

    private Append create(ConditionalBatch batch, int bytes, SendFuture result) {
        final long nowNs = context.clock().nanoTime();
        final long deadlineNs = Deadlines.after(nowNs, Deadlines.durationNs(config.deliveryTimeout()));
        final ConditionalAppendCall call =
                new ConditionalAppendCall(batch, identity, context, deadlineNs, config.retries());
        return new Append(batch, call, bytes, nowNs, result, new AtomicBoolean(), new CountDownLatch(1));
    }

    private boolean reserve(int bytes) {
        try {
            return memory.tryAcquire(bytes)
                    || (!context.agent().isOwnThread()
                            && memory.tryAcquire(
                                    bytes, Deadlines.durationNs(config.blockTimeout()), TimeUnit.NANOSECONDS));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    private void enqueue(Append append) {
        final ConditionalBatch batch = append.batch;
        if (ended != null) {
            complete(append, null, ended);
            return;
        }
        final Partition partition =
                partitions.computeIfAbsent(new Target(batch.topic(), batch.partition()), key -> new Partition());
        if (compression != null && !append.call.hasCompression()) {
            append.call.compression(compression.submit(batch.builder()));
        }
        if (!partition.isActive) {
            active.add(partition);
            partition.isActive = true;
        }
        partition.queue.addLast(append);
        append.call.sequence(partition.nextSequence);
        partition.nextSequence = (partition.nextSequence + batch.builder().recordCount()) & Integer.MAX_VALUE;
    }

    /** Completes the appends whose calls have ended, starts the next ones, and returns the number completed. */
    int tick() {
        int count = 0;
        for (int i = active.size() - 1; i >= 0; i--) {
            final Partition partition = active.get(i);
            while (!partition.queue.isEmpty()
                    && partition.queue.getFirst().call.result().isDone()) {
                complete(partition.queue.getFirst());
                partition.queue.removeFirst();
                partition.isFirstStarted = false;
                context.agent().clearInterrupt();
                count++;
            }
            if (partition.queue.isEmpty()) {
                active.remove(i).isActive = false;
            } else if (!partition.isFirstStarted) {
                context.calls().add(partition.queue.getFirst().call);
                partition.isFirstStarted = true;
            }
        }
        return count;
    }

    private void complete(Append append) {
        try {
            complete(append, append.call.result().join(), null);
        } catch (CompletionException e) {
            complete(append, null, e.getCause());
        }
    }

    /** Can be repeated. */
    private void complete(Append append, @Nullable RecordPosition position, @Nullable Throwable failure) {
        final Throwable outcome = failure == null ? null : append.call.withOutcome(failure);
        if (!append.isReleased.get()) {
            final ClientMetrics metrics = context.agent().metrics();
            final int records = append.batch.builder().recordCount();
            final int length = append.batch.builder().length();
            final Runnable release = () -> {
                try {
                    append.batch.free();
                } finally {
                    memory.release(append.bytes);
                }
            };
            append.isReleased.set(true);
            append.call.release(release);
            if (outcome == null) {
                metrics.onSent(records, length, context.clock().nanoTime() - append.createdNs);
            } else if (!isUnmetCondition(outcome)) {
                metrics.onSendFailed(records);
            }
        }
        if (outcome == null) {
            append.result.complete(Objects.requireNonNull(position));
        } else {
            append.result.fail(append.batch.topic(), outcome);
        }
        incomplete.remove(append);
        append.done.countDown();
    }

    /** Losing to another writer or a later leader is a normal result of a conditional append. */
    private static boolean isUnmetCondition(Throwable failure) {
        return failure instanceof TidemarkException known
                && !known.outcomeUnknown()
                && (known instanceof OffsetMismatchException || known.reason() == ErrorCode.FENCED_LEADER_EPOCH);
    }

    /** Waits for all appends made so far, whatever their outcome. Any thread but the client's. */
    void flush() {
        try {
            for (Append append : List.copyOf(incomplete)) {
                while (!append.done.await(1, TimeUnit.SECONDS)) {
                    context.agent().cleanUpIfAbandoned();
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw Flushes.interrupted(e);
        }
    }

    /** Thread-safe. */
    boolean isIdle() {
        return incomplete.isEmpty();
    }

    void failAll(TidemarkException failure) {
        ended = failure;
        active.forEach(partition -> partition.queue.forEach(append -> append.call.fail(failure)));
        tick();
    }
}
