package io.tidemark.statemachine;

import io.tidemark.client.BackPressureException;
import io.tidemark.client.Consumer;
import io.tidemark.client.TidemarkException;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.thread.Headroom;
import io.tidemark.wire.ErrorCode;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs each query once the host has applied the records below a read barrier that started after the call. One barrier
 * is in flight, and the reads that arrive meanwhile share the next. A read moves from {@code waiting} through {@code
 * inFlight} to {@code confirmed}, under the monitor. A local read has its offset from the start. Queries and futures
 * run outside the monitor.
 */
final class Reads {
    static final int PENDING_MAX = 16_384;

    private static final Comparator<Read<?>> ORDER =
            Comparator.<Read<?>>comparingLong(read -> read.barrier).thenComparingLong(read -> read.number);

    private final HostContext host;
    private final Consumer consumer;
    private final TopicPartition partition;
    private final ArrayDeque<Read<?>> waiting = new ArrayDeque<>();
    private final ArrayDeque<Read<?>> inFlight = new ArrayDeque<>();
    private final PriorityQueue<Read<?>> confirmed = new PriorityQueue<>(ORDER);
    private long nextNumber;
    private boolean isApplierWaiting;
    private boolean barrierPending;
    private @Nullable Throwable barrierFailure;
    private @Nullable TidemarkException rejection;

    /** The lowest barrier of a confirmed read. */
    private volatile long dueOffset = Long.MAX_VALUE;

    private static final class Read<T> {
        final Supplier<T> query;
        final CompletableFuture<T> future;
        final long deadlineNs;
        long barrier;
        long number;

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
        // Unlike add, addAll grows before it stores, so that a lack of memory loses no other read.
        final CompletableFuture<T> future = admit(query, read -> waiting.addAll(List.of(read)));
        startBarrier();
        return future;
    }

    <T> CompletableFuture<T> addLocal(long barrier, Supplier<T> query) {
        final CompletableFuture<T> future = admit(query, read -> confirm(read, barrier));
        wakeIfDue();
        return future;
    }

    private <T> CompletableFuture<T> admit(Supplier<T> query, java.util.function.Consumer<Read<?>> queue) {
        Headroom.requireStack();
        final Read<T> read = new Read<>(query, host.newFuture(), host.deadlineNs());
        synchronized (this) {
            if (rejection != null) {
                return CompletableFuture.failedFuture(rejection);
            }
            if (pending() >= PENDING_MAX) {
                return CompletableFuture.failedFuture(new BackPressureException(
                        "too many reads are pending: reads=" + PENDING_MAX + ", " + host.describe()));
            }
            read.number = nextNumber++;
            queue.accept(read);
        }
        return read.future;
    }

    synchronized int pending() {
        return waiting.size() + inFlight.size() + confirmed.size();
    }

    private void confirm(Read<?> read, long barrier) {
        read.barrier = barrier;
        confirmed.add(read);
        updateDue();
    }

    private void updateDue() {
        final Read<?> first = confirmed.peek();
        dueOffset = first == null ? Long.MAX_VALUE : first.barrier;
    }

    boolean isDue() {
        return dueOffset <= host.nextOffset();
    }

    /** Returns whether the apply thread may wait in a poll. If it can serve, a read that becomes due ends the wait. */
    synchronized boolean beginWait(boolean canServe) {
        isApplierWaiting = canServe && !isDue();
        return isApplierWaiting || !canServe;
    }

    synchronized void endWait() {
        isApplierWaiting = false;
    }

    /** If no read is due, the missing records end the apply thread's poll. */
    private void wakeIfDue() {
        synchronized (this) {
            if (!isApplierWaiting || !isDue()) {
                return;
            }
            isApplierWaiting = false;
        }
        consumer.wakeup();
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
        synchronized (this) {
            barrierPending = false;
            barrierFailure = failure instanceof CompletionException ? failure.getCause() : failure;
            if (offsets == null) {
                // The timer starts the next barrier.
                return;
            }
            final long barrier = Objects.requireNonNull(offsets.get(partition));
            for (; !inFlight.isEmpty(); inFlight.removeFirst()) {
                confirm(inFlight.getFirst(), barrier);
            }
        }
        wakeIfDue();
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
        final Read<?> read = isDue() ? confirmed.poll() : null;
        updateDue();
        return read;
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
        final List<Read<?>> due = new ArrayList<>(pending());
        final List<ArrayDeque<Read<?>>> inOrder = List.of(inFlight, waiting);
        for (Read<?> read : confirmed) {
            if (read.deadlineNs - deadlineNs <= 0) {
                due.add(read);
            }
        }
        confirmed.removeIf(read -> read.deadlineNs - deadlineNs <= 0);
        updateDue();
        for (int i = 0; i < inOrder.size(); i++) {
            final ArrayDeque<Read<?>> reads = inOrder.get(i);
            while (!reads.isEmpty() && reads.getFirst().deadlineNs - deadlineNs <= 0) {
                due.add(reads.removeFirst());
            }
        }
        return due;
    }
}
