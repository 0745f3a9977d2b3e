package io.tidemark.client.internal.consumer;

import io.tidemark.client.TidemarkException;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.WakeupException;
import io.tidemark.client.internal.agent.ClientAgent;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.client.internal.support.TopicNames;
import io.tidemark.log.TopicPartition;
import io.tidemark.wire.ErrorCode;
import java.util.Collection;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;

/** The blocking waits of a consumer, which a wakeup, an interrupt or a close ends. */
final class ConsumerWaits {
    private static final long INTERRUPTED_PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(100);

    private final ClientAgent.Context context;
    private final ChunkQueue chunks;
    private final AtomicBoolean woken = new AtomicBoolean();

    /** The polls whose wait an interrupt has ended, since a poll last began without one. Consumer thread only. */
    private long interruptedPolls;

    ConsumerWaits(ClientAgent.Context context, ChunkQueue chunks) {
        this.context = context;
        this.chunks = chunks;
    }

    /** Thread-safe. */
    void wakeup() {
        woken.set(true);
        chunks.stopDelivery();
    }

    /** Returns whether a wakeup was pending. */
    boolean clearWakeup() {
        return woken.get() && woken.getAndSet(false);
    }

    /** Throws if the consumer is closed or woken up. */
    void check() {
        chunks.checkOpen();
        context.agent().checkNotFailed();
        if (clearWakeup()) {
            throw new WakeupException();
        }
    }

    void onPoll() {
        if (interruptedPolls > 0 && !Thread.currentThread().isInterrupted()) {
            interruptedPolls = 0;
        }
    }

    /**
     * Keeps a loop of interrupted polls from spinning. The first may return, and the second throws. Later ones pause
     * before they throw, because the loop evidently catches the exception.
     */
    void onInterruptedPoll(long leftNs) {
        if (leftNs == 0 || ++interruptedPolls == 1) {
            return;
        }
        if (interruptedPolls > 2) {
            final long untilNs = context.clock().nanoTime() + Math.min(leftNs, INTERRUPTED_PAUSE_NS);
            final long seen = chunks.signals();
            do {
                Thread.interrupted();
            } while (chunks.await(seen, context.clock(), untilNs) && chunks.signals() == seen);
            Thread.currentThread().interrupt();
        }
        throw new TidemarkException(
                ErrorCode.REQUEST_TIMED_OUT,
                "the thread is still interrupted, so poll cannot wait; end the loop, or clear the interrupt status",
                new InterruptedException());
    }

    long requestDeadlineNs() {
        return Deadlines.after(context.clock().nanoTime(), context.requestTimeoutNs());
    }

    void checkMayBlock() {
        if (context.agent().isOwnThread()) {
            throw new IllegalStateException("a blocking call was made from a callback: it would deadlock");
        }
    }

    /** Waits for a condition whose changes signal the chunk queue. Returns false on timeout. */
    boolean until(BooleanSupplier condition, String what, long deadlineNs) {
        while (true) {
            final long seen = chunks.signals();
            if (condition.getAsBoolean()) {
                return true;
            }
            check();
            checkMayBlock();
            if (!chunks.await(seen, context.clock(), deadlineNs)) {
                if (Thread.currentThread().isInterrupted()) {
                    throw new TidemarkException(
                            ErrorCode.REQUEST_TIMED_OUT,
                            "interrupted while waiting for " + what,
                            new InterruptedException());
                }
                return false;
            }
        }
    }

    /** Waits for a request. Its own timeout has the better message, so this one is a little longer. */
    <T> T get(CompletableFuture<T> future, String what) {
        final var unused = future.whenComplete((result, failure) -> chunks.signal());
        if (!until(future::isDone, what, requestDeadlineNs() + TimeUnit.SECONDS.toNanos(1))) {
            throw new TidemarkException(
                    ErrorCode.REQUEST_TIMED_OUT,
                    "timed out waiting for " + what + "; check that brokers are running and no callback blocks",
                    null);
        }
        try {
            return future.join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof TidemarkException failure ? failure : e;
        }
    }

    /** Refreshes a topic's metadata, unless called from a callback, and checks that it has the partition. */
    TopicDescription topic(String topic, int partition) {
        if (!TopicNames.isLegal(topic)) {
            throw TopicNames.illegal(topic);
        }
        final ClientAgent agent = context.agent();
        final TopicDescription found = agent.isOwnThread()
                ? agent.awaitTopic(topic, context.requestTimeoutNs())
                : get(agent.lookUp(topic, partition, context.requestTimeoutNs()), "metadata: topic=" + topic);
        if (partition < 0 || partition >= found.partitions().size()) {
            throw new IllegalArgumentException("no such partition: topic=" + topic + ", partition=" + partition
                    + ", partitionCount=" + found.partitions().size());
        }
        return found;
    }

    /** Like {@link #topic}, for several partitions. */
    void checkExist(Collection<TopicPartition> partitions) {
        chunks.checkOpen();
        final Map<String, Integer> highest = new TreeMap<>();
        partitions.forEach(name -> highest.merge(name.topic(), name.partition(), Math::max));
        highest.forEach(this::topic);
    }
}
