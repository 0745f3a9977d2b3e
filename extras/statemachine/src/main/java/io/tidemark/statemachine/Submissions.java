package io.tidemark.statemachine;

import io.tidemark.client.BackPressureException;
import io.tidemark.client.DeliveryTimeoutException;
import io.tidemark.client.OffsetCallback;
import io.tidemark.client.TidemarkException;
import io.tidemark.statemachine.core.Outcome;
import io.tidemark.statemachine.core.Records;
import io.tidemark.statemachine.core.Replica;
import io.tidemark.wire.ErrorCode;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * The commands of this host that have no outcome yet. Callers send them under the lock, which keeps them in sequence
 * order. Futures complete outside it, and the client's thread never takes it.
 */
final class Submissions<R> {
    static final int PENDING_MAX = 16_384;
    static final int PENDING_BYTES_MAX = 8 << 20;
    static final int COMMAND_BYTES_MAX = 4 << 20;

    private final HostContext host;
    private final TypedMachine<?, R> machine;
    private final String topic;
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition removed = lock.newCondition();
    private final Map<Long, Pending> bySequence = new LinkedHashMap<>();
    private long nextSequence;
    private long pendingBytes;
    private @Nullable TidemarkException rejection;

    /** Whether a command waits to be sent, so that later ones must wait too. */
    private volatile boolean backlog = true;

    private volatile @Nullable Pending completing;

    private final class Pending implements OffsetCallback {
        final CompletableFuture<R> future = host.newFuture();
        final long deadlineNs = host.deadlineNs();
        final @Nullable RequestId id;
        final long term;
        final byte[] command;
        /** Boxed in advance, so that a removal needs no memory. */
        Long sequence = -1L;

        long floor = -1;
        volatile boolean unsent = true;
        volatile boolean maybeStored;
        volatile @Nullable TidemarkException sendFailure;

        Pending(@Nullable RequestId id, long term, byte[] command) {
            this.id = id;
            this.term = term;
            this.command = command;
        }

        @Override
        public void onOffset(String name, int partition, long offset, @Nullable TidemarkException failure) {
            if (failure != null) {
                maybeStored |= failure.outcomeUnknown();
                sendFailure = failure;
                unsent = true;
                backlog = true;
            }
        }

        boolean isOutcomeUnknown() {
            return !unsent || maybeStored;
        }

        void fail(TidemarkException failure) {
            future.completeExceptionally(
                    isOutcomeUnknown() && !failure.outcomeUnknown() ? failure.withUnknownOutcome() : failure);
        }
    }

    Submissions(HostContext host, TypedMachine<?, R> machine) {
        this.host = host;
        this.machine = machine;
        this.topic = host.settings.commands().topic();
    }

    CompletableFuture<R> submit(@Nullable RequestId id, long term, byte[] command) {
        if (command.length > COMMAND_BYTES_MAX) {
            throw new IllegalArgumentException(
                    "the command is too large: bytes=" + command.length + ", max=" + COMMAND_BYTES_MAX);
        }
        final Pending pending = new Pending(id, term, command);
        lock.lock();
        try {
            final TidemarkException failure = awaitRoom(pending);
            if (failure != null) {
                return CompletableFuture.failedFuture(failure);
            }
            pending.sequence = nextSequence++;
            try {
                bySequence.put(pending.sequence, pending);
            } catch (OutOfMemoryError e) {
                bySequence.remove(pending.sequence);
                throw e;
            }
            pendingBytes += command.length;
            if (!backlog) {
                send(pending);
            }
            return pending.future;
        } finally {
            lock.unlock();
        }
    }

    private @Nullable TidemarkException awaitRoom(Pending pending) {
        while (rejection == null
                && (bySequence.size() >= PENDING_MAX || pendingBytes + pending.command.length > PENDING_BYTES_MAX)) {
            if (host.isHostThread.getAsBoolean() || !awaitRemoval(pending.deadlineNs)) {
                return new BackPressureException("too many commands are pending: commands=" + bySequence.size()
                        + ", bytes=" + pendingBytes + ", " + host.describe());
            }
        }
        return rejection;
    }

    @SuppressWarnings("WaitNotInLoop") // The callers loop.
    private boolean awaitRemoval(long deadlineNs) {
        try {
            return removed.awaitNanos(deadlineNs - System.nanoTime()) > 0;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    private void send(Pending pending) {
        try {
            trySend(pending);
        } catch (VirtualMachineError e) {
            // Nothing was sent, and the timer repeats it.
            pending.unsent = true;
            backlog = true;
        }
    }

    private void trySend(Pending pending) {
        if (pending.floor < 0) {
            pending.floor = host.nextOffset;
        }
        final long confirmed = bySequence.keySet().iterator().next();
        final byte[] record = pending.id == null
                ? Records.command(host.id, pending.sequence, confirmed, pending.floor, pending.term, pending.command)
                : Records.request(host.id, pending.sequence, pending.id, pending.command);
        pending.unsent = false;
        try {
            host.producer.sendBuffer(topic, 0, null, ByteBuffer.wrap(record), pending);
        } catch (TidemarkException e) {
            pending.onOffset(topic, 0, -1, e);
        }
    }

    /** Sends the commands that waited for the host to catch up, and those whose send failed. */
    void sendBacklog() {
        if (!backlog || !host.ready) {
            return;
        }
        Persistently.forEach(pending -> pending.fail(Objects.requireNonNull(pending.sendFailure)), sendOrRemove());
    }

    /** Returns the commands that the broker has rejected. */
    private List<Pending> sendOrRemove() {
        lock.lock();
        try {
            final List<Pending> rejected = new ArrayList<>(bySequence.size());
            final Iterator<Pending> all = List.copyOf(bySequence.values()).iterator();
            backlog = false;
            while (all.hasNext()) {
                final Pending pending = all.next();
                if (pending.unsent) {
                    final TidemarkException failure = pending.sendFailure;
                    if (failure != null && !failure.retriable() && !failure.outcomeUnknown()) {
                        remove(pending);
                        rejected.add(pending);
                    } else if (!backlog) {
                        send(pending);
                    }
                }
            }
            return rejected;
        } finally {
            lock.unlock();
        }
    }

    void onOutcome(long sequence, Outcome outcome) {
        final Pending pending;
        lock.lock();
        try {
            pending = bySequence.get(sequence);
            if (pending == null) {
                return;
            }
            completing = pending;
            remove(pending);
        } finally {
            lock.unlock();
        }
        if (outcome.status() == Outcome.Status.APPLIED) {
            machine.complete(pending.future, outcome.result());
        } else {
            pending.future.completeExceptionally(failureOf(pending, outcome.status()));
        }
        completing = null;
    }

    /** Fails the command whose completion an error has interrupted. */
    void failCompleting(TidemarkException reason) {
        final Pending pending = completing;
        if (pending != null) {
            pending.fail(reason);
        }
    }

    private TidemarkException failureOf(Pending pending, Outcome.Status status) {
        final String where = ": name=" + host.settings.name() + (pending.id == null ? "" : ", requestId=" + pending.id);
        return switch (status) {
            case TERM_ENDED ->
                new TidemarkException(
                        ErrorCode.FENCED_LEADER_EPOCH,
                        "the command was not applied, because its term has ended" + where + ", term=" + pending.term,
                        null);
            case INVALID_ID ->
                new TidemarkException(
                        ErrorCode.INVALID_REQUEST,
                        "the request id belongs to another command or state machine" + where + "; use a new id",
                        null);
            case EXPIRED, APPLIED ->
                new TidemarkException(
                        ErrorCode.DUPLICATE_SEQUENCE,
                        "the command may have been applied, but its result is not retained" + where
                                + "; read the state to find out",
                        null,
                        true);
        };
    }

    /** Completes the commands that a restored snapshot covers, whose records this host will never read. */
    void onRestored(Replica replica) {
        final Map<Long, Outcome> covered = new LinkedHashMap<>();
        lock.lock();
        try {
            for (Pending pending : bySequence.values()) {
                final Outcome outcome = pending.id == null
                        ? replica.outcome(pending.sequence, pending.floor)
                        : replica.outcome(pending.id, pending.command);
                if (pending.floor >= 0 && outcome != null) {
                    covered.put(pending.sequence, outcome);
                }
            }
        } finally {
            lock.unlock();
        }
        covered.forEach(this::onOutcome);
    }

    void expire(long nowNs) {
        Persistently.forEach(this::timeOut, removeUntil(nowNs));
    }

    private void timeOut(Pending pending) {
        final TidemarkException failure = pending.sendFailure;
        pending.fail(new DeliveryTimeoutException(
                ErrorCode.REQUEST_TIMED_OUT,
                "the command timed out: " + host.describe()
                        + (failure == null ? "" : "; last error: " + failure.getMessage()),
                pending.isOutcomeUnknown()));
    }

    /** Rejects further commands, and lets the pending ones complete until the deadline. */
    void close(TidemarkException reason, long deadlineNs) {
        lock.lock();
        try {
            rejection = reason;
            removed.signalAll();
            while (!bySequence.isEmpty() && awaitRemoval(deadlineNs)) {
                // Each outcome signals.
            }
        } finally {
            lock.unlock();
        }
        Persistently.forEach(pending -> pending.fail(reason), removeUntil(host.deadlineNs()));
    }

    /** Deadlines increase with the sequence, except by the time that a caller waited for room. */
    private List<Pending> removeUntil(long deadlineNs) {
        lock.lock();
        try {
            final List<Pending> due = bySequence.values().stream()
                    .takeWhile(pending -> pending.deadlineNs - deadlineNs <= 0)
                    .toList();
            for (int i = 0; i < due.size(); i++) {
                remove(due.get(i));
            }
            return due;
        } finally {
            lock.unlock();
        }
    }

    private void remove(Pending pending) {
        bySequence.remove(pending.sequence);
        pendingBytes -= pending.command.length;
        removed.signalAll();
    }
}
