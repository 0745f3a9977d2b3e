package io.tidemark.client.internal.consumer;

import io.tidemark.client.TidemarkException;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.internal.agent.BarrierCall;
import io.tidemark.client.internal.agent.ClientAgent;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.client.internal.support.SafeDeque;
import io.tidemark.log.TopicPartition;
import io.tidemark.wire.ErrorCode;
import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * A consumer's incomplete barriers of one partition. They share one request at a time, whose reply completes only those
 * that began before it was sent. Client thread only.
 */
final class PartitionBarriers {
    /** One caller's barrier. It gets exactly one outcome, which is repeated if it runs out of memory. */
    interface Waiter {
        long deadlineNs();

        void complete(TopicPartition partition, long endOffset);

        void fail(Throwable cause);
    }

    private final TopicPartition name;
    private final ClientAgent.Context context;
    private final ArrayDeque<Waiter> waiters = new SafeDeque<>();
    private @Nullable CompletableFuture<TopicDescription> lookup;
    private @Nullable BarrierCall call;
    /** How many of the oldest waiters the request in flight covers. */
    private int covered;

    PartitionBarriers(TopicPartition name, ClientAgent.Context context) {
        this.name = name;
        this.context = context;
    }

    void add(Waiter waiter) {
        waiters.addLast(waiter);
    }

    /** Returns true when no waiter is left. */
    boolean tick(long nowNs) {
        if (call != null && call.result().isDone()) {
            deliver(call.result());
            call = null;
        }
        while (!waiters.isEmpty() && Deadlines.passed(nowNs, waiters.getFirst().deadlineNs())) {
            waiters.getFirst().fail(timeout());
            waiters.removeFirst();
            covered = Math.max(0, covered - 1);
        }
        if (call == null && !waiters.isEmpty() && isPartitionKnown()) {
            context.metadata().add(name.topic());
            call = context.calls().add(new BarrierCall(name, context, nowNs, () -> covered = waiters.size()));
        }
        if (call != null && waiters.isEmpty()) {
            call.result().cancel(false);
        }
        return waiters.isEmpty();
    }

    /** Like the first {@link #tick}, and returns whether the request has also reached a broker in this process. */
    boolean trySendInProcess(long nowNs) {
        return !tick(nowNs)
                && call != null
                && context.calls().trySendInProcess(call, context.metadata().view(), nowNs);
    }

    private void deliver(CompletableFuture<Long> result) {
        final long endOffset;
        try {
            endOffset = result.join();
        } catch (CompletionException e) {
            failAll(e);
            return;
        }
        while (covered > 0) {
            waiters.getFirst().complete(name, endOffset);
            waiters.removeFirst();
            covered--;
        }
    }

    /** Looks the topic up unless it is cached, and fails the waiters if the partition does not exist. */
    private boolean isPartitionKnown() {
        final TopicDescription known = context.metadata().view().topic(name.topic());
        if (known != null && name.partition() < known.partitions().size()) {
            lookup = null;
            return true;
        }
        if (lookup == null) {
            lookup = context.agent().lookUp(name.topic(), name.partition(), context.requestTimeoutNs() / 4 * 3);
        } else if (lookup.isDone()) {
            try {
                fail(new IllegalArgumentException("no such partition: topic=" + name.topic() + ", partition="
                        + name.partition() + ", partitionCount="
                        + lookup.join().partitions().size()));
            } catch (CompletionException e) {
                if (e.getCause() instanceof TidemarkException cause && cause.reason() == ErrorCode.REQUEST_TIMED_OUT) {
                    // Each waiter has its own deadline.
                    lookup = null;
                } else {
                    failAll(e);
                }
            }
        }
        return false;
    }

    private TidemarkException timeout() {
        return call != null
                ? call.timeout(context.agent().cluster())
                : new TidemarkException(
                        ErrorCode.REQUEST_TIMED_OUT,
                        "read barrier for " + name + " timed out; check that brokers are running"
                                + context.agent().cluster().warning(),
                        null);
    }

    private void failAll(CompletionException failure) {
        fail(failure.getCause() == null ? failure : failure.getCause());
    }

    /** Fails all waiters. */
    void fail(Throwable cause) {
        if (call != null) {
            call.result().cancel(false);
        }
        covered = 0;
        while (!waiters.isEmpty()) {
            waiters.getFirst().fail(cause);
            waiters.removeFirst();
        }
    }
}
