package io.tidemark.statemachine;

import io.tidemark.client.BackPressureException;
import io.tidemark.client.Consumer;
import io.tidemark.client.TidemarkException;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.thread.Headroom;
import io.tidemark.wire.ErrorCode;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs each query once the host has applied the records below a read barrier that started after the call. One barrier
 * is in flight, and the reads that arrive meanwhile share the next. A read moves from {@code waiting} through {@code
 * inFlight} to {@code confirmed}, under the monitor. Queries and futures run outside it.
 */
final class Reads {
    static final int PENDING_MAX = 16_384;

    private final HostContext host;
    private final Consumer consumer;
    private final TopicPartition partition;
    private final ArrayDeque<Read<?>> waiting = new ArrayDeque<>();
    private final ArrayDeque<Read<?>> inFlight = new ArrayDeque<>();
    private final ArrayDeque<Read<?>> confirmed = new ArrayDeque<>();
    private boolean barrierPending;
    private @Nullable Throwable barrierFailure;
    private @Nullable TidemarkException rejection;

    private static final class Read<T> {
        final Supplier<T> query;
        final CompletableFuture<T> future;
        final long deadlineNs;
        long barrier;

        Read(Supplier<T> query, CompletableFuture<T> future, long deadlineNs) {
            this.query = query;
            this.future = future;
            this.deadlineNs = deadlineNs;
        }

        void run() {
            try {
                future.complete(query.get());
            } catch (Throwable e) {
                Persistently.fail(future, e);
            }
        }
    }

    Reads(HostContext host, Consumer consumer) {
        this.host = host;
        this.consumer = consumer;
        this.partition = host.settings.commands();
    }

    <T> CompletableFuture<T> add(Supplier<T> query) {
        Headroom.requireStack();
        final Read<T> read = new Read<>(query, host.newFuture(), host.deadlineNs());
        synchronized (this) {
            if (rejection != null) {
                return CompletableFuture.failedFuture(rejection);
            }
            if (waiting.size() + inFlight.size() + confirmed.size() >= PENDING_MAX) {
                return CompletableFuture.failedFuture(new BackPressureException(
                        "too many reads are pending: reads=" + PENDING_MAX + ", " + host.describe()));
            }
            // Unlike add, it grows before it stores, so that a lack of memory loses no other read.
            waiting.addAll(List.of(read));
        }
        startBarrier();
        return read.future;
    }

    void startBarrier() {
        synchronized (this) {
            if (barrierPending || (waiting.isEmpty() && inFlight.isEmpty()) || !host.ready) {
                return;
            }
            inFlight.addAll(waiting);
            waiting.clear();
            barrierPending = true;
        }
        try {
            var unused = consumer.readBarrierAsync(List.of(partition)).whenComplete(this::onBarrier);
        } catch (RuntimeException | VirtualMachineError e) {
            onBarrier(null, e);
        }
    }

    private void onBarrier(@Nullable Map<TopicPartition, Long> offsets, @Nullable Throwable failure) {
        final long barrier;
        synchronized (this) {
            barrierPending = false;
            barrierFailure = failure instanceof CompletionException ? failure.getCause() : failure;
            if (offsets == null) {
                // The timer starts the next barrier.
                return;
            }
            barrier = Objects.requireNonNull(offsets.get(partition));
            inFlight.forEach(read -> read.barrier = barrier);
            confirmed.addAll(inFlight);
            inFlight.clear();
        }
        // Otherwise the missing records end the apply thread's poll.
        if (host.nextOffset >= barrier) {
            consumer.wakeup();
        }
        startBarrier();
    }

    /** Called by the apply thread between commands. Leaves reads that are confirmed meanwhile for the next call. */
    void serve() {
        // One at a time, so that those behind a query that blocks can still expire.
        for (int left = confirmedCount(); left > 0; left--) {
            final Read<?> read = takeDue();
            if (read == null) {
                return;
            }
            read.run();
        }
    }

    private synchronized int confirmedCount() {
        return confirmed.size();
    }

    private synchronized @Nullable Read<?> takeDue() {
        return !confirmed.isEmpty() && confirmed.getFirst().barrier <= host.nextOffset ? confirmed.removeFirst() : null;
    }

    void expire(long nowNs) {
        final Throwable cause;
        synchronized (this) {
            cause = barrierFailure;
        }
        Persistently.forEach(
                read -> read.future.completeExceptionally(new TidemarkException(
                        ErrorCode.REQUEST_TIMED_OUT, "the read timed out: " + host.describe(), cause)),
                removeUntil(nowNs));
    }

    void close(TidemarkException reason) {
        synchronized (this) {
            rejection = reason;
        }
        Persistently.forEach(read -> read.future.completeExceptionally(reason), removeUntil(host.deadlineNs()));
    }

    private synchronized List<Read<?>> removeUntil(long deadlineNs) {
        // With room for all, so that nothing is allocated after the first removal.
        final List<Read<?>> due = new ArrayList<>(confirmed.size() + inFlight.size() + waiting.size());
        for (ArrayDeque<Read<?>> reads : List.of(confirmed, inFlight, waiting)) {
            while (!reads.isEmpty() && reads.getFirst().deadlineNs - deadlineNs <= 0) {
                due.add(reads.removeFirst());
            }
        }
        return due;
    }
}
