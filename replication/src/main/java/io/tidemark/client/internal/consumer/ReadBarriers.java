package io.tidemark.client.internal.consumer;

import io.tidemark.client.BackPressureException;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.agent.ClientAgent;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.thread.Headroom;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The read barriers of a consumer. They share nothing with its polls, so {@link #start} and {@link #await} are
 * thread-safe. The rest runs on the client thread.
 */
final class ReadBarriers {
    /** Incomplete barriers, where each partition counts. */
    static final int WAITING_MAX = 65_536;

    private final ClientAgent.Context context;
    private final Semaphore room = new Semaphore(WAITING_MAX);
    private final Map<TopicPartition, PartitionBarriers> waiting = new LinkedHashMap<>();
    private final Predicate<Barrier> sendAlone = this::sendAlone;
    private @Nullable TidemarkException ended;
    /** Whether the client thread has loaded the classes for a barrier, for which a caller's stack may be too small. */
    private boolean hasServed;

    ReadBarriers(ClientAgent.Context context) {
        this.context = context;
    }

    Map<TopicPartition, Long> await(Collection<TopicPartition> partitions) {
        final ClientAgent agent = context.agent();
        agent.checkMayBlock();
        final CompletableFuture<Map<TopicPartition, Long>> result = start(partitions);
        agent.yieldUntilDone(result, context.requestTimeoutNs());
        try {
            return agent.await(result);
        } catch (IllegalStateException e) {
            throw e.getCause() != null && e.getCause().getCause() instanceof IllegalArgumentException cause ? cause : e;
        }
    }

    CompletableFuture<Map<TopicPartition, Long>> start(Collection<TopicPartition> partitions) {
        final Barrier barrier = new Barrier(partitions);
        Headroom.requireStack();
        if (!room.tryAcquire(barrier.missing)) {
            return CompletableFuture.failedFuture(new BackPressureException(
                    "too many read barriers are incomplete: max=" + WAITING_MAX + "; wait for earlier ones"));
        }
        try {
            if (!context.agent().tryRunWhileParked(sendAlone, barrier)) {
                context.agent().execute(() -> add(barrier));
            }
        } catch (TidemarkException closed) {
            room.release(barrier.offsets.size());
            barrier.result.completeExceptionally(closed);
        } catch (Error e) {
            room.release(barrier.offsets.size());
            throw e;
        }
        return barrier.result;
    }

    /** Nothing depends on the result yet, so no code of the application can run here. */
    private boolean sendAlone(Barrier barrier) {
        if (!hasServed || ended != null || barrier.missing != 1 || !waiting.isEmpty()) {
            return false;
        }
        final TopicPartition name = barrier.offsets.keySet().iterator().next();
        if (name.partition() >= context.metadata().view().partitionCount(name.topic())) {
            return false;
        }
        add(barrier);
        if (!Objects.requireNonNull(waiting.get(name))
                .trySendInProcess(context.clock().nanoTime())) {
            context.agent().wakeUp();
        }
        return true;
    }

    private void add(Barrier barrier) {
        if (barrier.added > 0 && barrier.added == barrier.offsets.size()) {
            // Its caller added it, and then ran out of memory.
            return;
        }
        if (ended != null) {
            barrier.result.completeExceptionally(ended);
            room.release(barrier.missing);
        } else if (barrier.missing == 0) {
            barrier.result.complete(barrier.offsets);
        } else {
            int index = 0;
            for (TopicPartition name : barrier.offsets.keySet()) {
                if (index++ == barrier.added) {
                    waiting.computeIfAbsent(name, key -> new PartitionBarriers(key, context))
                            .add(barrier);
                    barrier.added++;
                }
            }
        }
    }

    boolean isIdle() {
        return waiting.isEmpty();
    }

    void tick(long nowNs) {
        if (!waiting.isEmpty()) {
            waiting.values().removeIf(partition -> partition.tick(nowNs));
        }
    }

    void end(TidemarkException reason) {
        ended = reason;
        waiting.values().forEach(partition -> partition.fail(reason));
        waiting.clear();
    }

    /** One call, which waits in each of its partitions. */
    private final class Barrier implements PartitionBarriers.Waiter {
        private final CompletableFuture<Map<TopicPartition, Long>> result = new CompletableFuture<>();
        private final Map<TopicPartition, Long> offsets = new LinkedHashMap<>(2);
        private final long deadlineNs = Deadlines.after(context.clock().nanoTime(), context.requestTimeoutNs());
        private int missing;
        /** The partitions in which it waits, so that {@link #add} can be repeated. */
        private int added;

        Barrier(Collection<TopicPartition> partitions) {
            List.copyOf(partitions).forEach(name -> offsets.put(name, -1L));
            missing = offsets.size();
        }

        @Override
        public long deadlineNs() {
            return deadlineNs;
        }

        @Override
        public void complete(TopicPartition partition, long endOffset) {
            hasServed = true;
            offsets.put(partition, endOffset);
            if (missing == 1) {
                result.complete(offsets);
                context.agent().clearInterrupt();
            }
            missing--;
            room.release();
        }

        @Override
        public void fail(Throwable cause) {
            result.completeExceptionally(cause);
            room.release();
            context.agent().clearInterrupt();
        }
    }
}
