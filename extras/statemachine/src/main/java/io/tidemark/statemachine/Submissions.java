package io.tidemark.statemachine;

import io.tidemark.client.BackPressureException;
import io.tidemark.client.DeliveryTimeoutException;
import io.tidemark.client.OffsetCallback;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.TidemarkException;
import io.tidemark.statemachine.core.Outcome;
import io.tidemark.statemachine.core.Records;
import io.tidemark.statemachine.core.Replica;
import io.tidemark.wire.ErrorCode;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The commands of this host that have no outcome yet. Callers send them under the monitor, which keeps them in sequence
 * order and, unlike a lock, is released after a stack overflow. Whoever removes a command completes its future, outside
 * the monitor. The client's thread never takes it.
 */
final class Submissions<R> {
    static final int PENDING_MAX = 16_384;
    static final int PENDING_BYTES_MAX = 8 << 20;
    static final int COMMAND_BYTES_MAX = 4 << 20;

    /** The part of the size limit that one host may have pending. */
    private static final int SIZE_LIMIT_PARTS = 64;

    /** After this time without progress, the brokers are the reason and not the application. Covers several ticks. */
    private static final long STALL_NS = 200_000_000;

    private static final byte[] NO_COMMAND = new byte[0];

    private final HostContext host;
    private final TypedMachine<?, R> machine;
    private final String topic;
    private final long timeoutNs;
    private final Window window;
    private final CallRing<Pending> ring = new CallRing<>(PENDING_MAX);
    private @Nullable TidemarkException rejection;
    private @Nullable CountDownLatch waiting;

    /** Whether a command waits to be sent, so that later ones must wait too. */
    private volatile boolean backlog = true;

    /** The removal of this command or a later one wakes the threads that wait. */
    private volatile long wakeSequence = Long.MAX_VALUE;

    private final AtomicReference<@Nullable Pending> completing = new AtomicReference<>();

    private final class Pending implements OffsetCallback {
        final CompletableFuture<R> future = host.newFuture();
        final long calledNs = System.nanoTime();
        final @Nullable RequestId id;
        final long term;
        final byte[] command;

        /** The version of an upgrade, or 0 for a command. */
        final int version;

        long deadlineNs = calledNs + timeoutNs;
        long sequence = -1;
        long floor = -1;
        volatile long storedEnd;
        volatile boolean isSent;
        volatile boolean maybeStored;
        volatile @Nullable TidemarkException sendFailure;

        Pending(@Nullable RequestId id, long term, byte[] command, int version) {
            this.version = version;
            this.id = id;
            this.term = term;
            this.command = command;
        }

        @Override
        public void onOffset(String name, int partition, long offset, @Nullable TidemarkException failure) {
            if (failure == null) {
                storedEnd = offset + 1;
            } else {
                maybeStored |= failure.outcomeUnknown();
                sendFailure = failure;
                isSent = false;
                backlog = true;
            }
        }

        boolean isOutcomeUnknown() {
            return isSent || maybeStored;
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
        this.timeoutNs = host.settings.timeout().toNanos();
        this.window = new Window(host.settings);
    }

    /** Does without the monitor, which a send can hold for long. */
    int pending() {
        return ring.toList().size();
    }

    CompletableFuture<R> upgrade(int version) {
        return add(new Pending(null, Records.NO_TERM, NO_COMMAND, version));
    }

    CompletableFuture<R> submit(@Nullable RequestId id, long term, byte[] command) {
        if (command.length > COMMAND_BYTES_MAX) {
            throw new IllegalArgumentException(
                    "the command is too large: bytes=" + command.length + ", max=" + COMMAND_BYTES_MAX);
        }
        return add(new Pending(id, term, command, 0));
    }

    private CompletableFuture<R> add(Pending pending) {
        for (long nowNs = pending.calledNs; ; nowNs = System.nanoTime()) {
            final CountDownLatch removal;
            synchronized (this) {
                final int size = ring.size();
                if (rejection != null) {
                    return CompletableFuture.failedFuture(rejection);
                }
                if (!isFull(size, pending) && !isAhead(size, nowNs)) {
                    return enqueue(pending, nowNs);
                }
                if (!mayWait() || nowNs - pending.calledNs >= timeoutNs) {
                    return CompletableFuture.failedFuture(
                            new BackPressureException("too many commands are pending: commands=" + size + ", bytes="
                                    + ring.bytes() + ", " + host.describe()));
                }
                // Not for each command, or a caller would be woken to submit just one.
                removal = removalOf(ring.firstSequence() + size / 8);
            }
            await(removal, STALL_NS / 4);
        }
    }

    private CompletableFuture<R> enqueue(Pending pending, long nowNs) {
        final boolean sendsNow = !backlog;
        pending.deadlineNs = nowNs + timeoutNs;
        pending.sequence = ring.nextSequence();
        if (sendsNow) {
            window.onSent(pending.sequence, (int) (pending.sequence - ring.firstSequence()) + 1, nowNs);
        }
        ring.add(pending, pending.command.length);
        try {
            if (sendsNow) {
                send(pending, nowNs);
            }
        } catch (StackOverflowError e) {
            // There was no stack for the call, and the timer repeats it.
            backlog = true;
        }
        return pending.future;
    }

    private boolean isFull(int size, Pending pending) {
        final long bytesMax = Math.min(PENDING_BYTES_MAX, host.sizeLimit.bytes() / SIZE_LIMIT_PARTS);
        return host.isLogFull || size >= PENDING_MAX || (size > 0 && ring.bytes() + pending.command.length > bytesMax);
    }

    /** Returns whether callers are faster than the application. An outage fills the ring without blocking them. */
    private boolean isAhead(int size, long nowNs) {
        if (size < window.size() || !host.ready || !mayWait()) {
            return false;
        }
        final Pending oldest = ring.at(ring.firstSequence());
        return oldest != null
                && (machine.isBusy()
                        || host.hasProgressed(STALL_NS, nowNs)
                        || nowNs - (oldest.deadlineNs - timeoutNs) < STALL_NS);
    }

    private boolean mayWait() {
        return !host.isHostThread.getAsBoolean() && !Thread.currentThread().isInterrupted();
    }

    /** Returns a latch that opens when a command or a later one is removed, or earlier. */
    private synchronized CountDownLatch removalOf(long sequence) {
        final CountDownLatch latch = waiting == null ? new CountDownLatch(1) : waiting;
        waiting = latch;
        wakeSequence = Math.min(wakeSequence, sequence);
        if (ring.size() == 0 ? !host.isLogFull : ring.firstSequence() > sequence) {
            wake();
        }
        return latch;
    }

    private synchronized void wake() {
        wakeSequence = Long.MAX_VALUE;
        if (waiting != null) {
            waiting.countDown();
            waiting = null;
        }
    }

    /** Runs outside the monitor, where a virtual thread releases its carrier. */
    private static void await(CountDownLatch removal, long durationNs) {
        try {
            final boolean unused = removal.await(durationNs, TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void send(Pending pending, long nowNs) {
        try {
            trySend(pending, nowNs);
        } catch (VirtualMachineError e) {
            // Nothing was sent, and the timer repeats it.
            pending.isSent = false;
            backlog = true;
        }
    }

    private void trySend(Pending pending, long nowNs) {
        if (pending.floor < 0) {
            pending.floor = host.nextOffset();
        }
        final byte[] record = encode(pending);
        final long wallMs = System.currentTimeMillis();
        final long timestampMs = host.clock.stamp(wallMs, nowNs);
        pending.isSent = true;
        try {
            if (timestampMs == wallMs) {
                host.producer.sendBuffer(topic, 0, null, ByteBuffer.wrap(record), pending);
            } else {
                host.producer.send(
                        new ProducerRecord(topic, 0, null, record).withTimestamp(timestampMs),
                        (position, failure) ->
                                pending.onOffset(topic, 0, position == null ? -1 : position.offset(), failure));
            }
        } catch (TidemarkException e) {
            pending.onOffset(topic, 0, -1, e);
        }
    }

    private byte[] encode(Pending pending) {
        if (pending.version > 0) {
            return Records.upgrade(host.id, pending.sequence, pending.version);
        }
        final long confirmed = ring.firstSequence();
        return pending.id == null
                ? Records.command(host.id, pending.sequence, confirmed, pending.floor, pending.term, pending.command)
                : Records.request(host.id, pending.sequence, pending.id, pending.command);
    }

    /** Sends the commands that waited for the host to catch up, and those whose send failed. */
    void sendBacklog() {
        if (!backlog || !host.ready) {
            return;
        }
        Persistently.forEach(pending -> pending.fail(Objects.requireNonNull(pending.sendFailure)), sendOrRemove());
    }

    /** Returns the commands that the broker has rejected. */
    private synchronized List<Pending> sendOrRemove() {
        final List<Pending> all = ring.toList();
        final List<Pending> rejected = new ArrayList<>(all.size());
        backlog = false;
        for (int i = 0; i < all.size(); i++) {
            final Pending pending = all.get(i);
            if (!pending.isSent) {
                final TidemarkException failure = pending.sendFailure;
                if (failure != null && !failure.retriable() && !failure.outcomeUnknown()) {
                    removeInto(rejected, pending);
                } else if (!backlog) {
                    send(pending, System.nanoTime());
                }
            }
        }
        return rejected;
    }

    void onOutcome(long sequence, Outcome outcome) {
        final Pending pending = ring.at(sequence);
        if (pending == null || pending.sequence != sequence) {
            return;
        }
        completing.setRelease(pending);
        if (remove(pending)) {
            if (outcome.status() == Outcome.Status.APPLIED) {
                machine.complete(pending.future, outcome.result());
            } else {
                pending.future.completeExceptionally(failureOf(pending, outcome.status()));
            }
        }
        completing.setRelease(null);
    }

    /** Fails the command whose completion an error has interrupted. */
    void failCompleting(TidemarkException reason) {
        final Pending pending = completing.get();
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
                        "the request id belongs to another state machine" + where + "; submit it there",
                        null);
            case OTHER_BYTES ->
                new TidemarkException(
                        ErrorCode.INVALID_REQUEST,
                        "a command with this request id was applied, but its bytes differ" + where
                                + "; if this is a retry, it has taken effect and must not be submitted again;"
                                + " to get its result, make the codec's encoding the same on all hosts",
                        null,
                        true);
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
        synchronized (this) {
            for (Pending pending : ring.toList()) {
                final Outcome outcome = outcomeIn(replica, pending);
                if (pending.floor >= 0 && outcome != null) {
                    covered.put(pending.sequence, outcome);
                }
            }
        }
        covered.forEach(this::onOutcome);
    }

    private @Nullable Outcome outcomeIn(Replica replica, Pending pending) {
        if (pending.version > 0) {
            return replica.outcome(pending.version);
        }
        return pending.id == null
                ? replica.outcome(pending.sequence, pending.floor)
                : replica.outcome(pending.id, pending.command);
    }

    /** A stored command gets its outcome if the host continues to apply, so only a stall makes that unknown. */
    void expire(long nowNs) {
        final long sparedFrom = host.hasProgressed(timeoutNs, nowNs) ? host.nextOffset() - 1 : Long.MAX_VALUE;
        Persistently.forEach(this::timeOut, removeUntil(nowNs, Math.max(0, sparedFrom)));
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
        synchronized (this) {
            rejection = reason;
            wake();
        }
        while (deadlineNs - System.nanoTime() > 0 && !Thread.currentThread().isInterrupted()) {
            final CountDownLatch removal;
            synchronized (this) {
                if (ring.size() == 0) {
                    break;
                }
                removal = removalOf(ring.firstSequence());
            }
            await(removal, deadlineNs - System.nanoTime());
        }
        Persistently.forEach(pending -> pending.fail(reason), removeUntil(host.deadlineNs(), Long.MAX_VALUE));
    }

    /** Deadlines increase with the sequence, except by the time that a caller waited for the monitor. */
    private synchronized List<Pending> removeUntil(long deadlineNs, long sparedOffset) {
        final Pending oldest = ring.size() == 0 ? null : ring.at(ring.firstSequence());
        if (oldest != null && oldest.deadlineNs - deadlineNs > 0) {
            return List.of();
        }
        final List<Pending> all = ring.toList();
        final List<Pending> due = new ArrayList<>(all.size());
        for (int i = 0; i < all.size(); i++) {
            if (all.get(i).deadlineNs - deadlineNs <= 0 && all.get(i).storedEnd <= sparedOffset) {
                removeInto(due, all.get(i));
            }
        }
        return due;
    }

    private void removeInto(List<Pending> removed, Pending pending) {
        if (remove(pending)) {
            removed.add(pending);
        }
    }

    private boolean remove(Pending pending) {
        if (!ring.remove(pending.sequence, pending)) {
            return false;
        }
        window.onRemoved(pending.sequence);
        if (pending.sequence >= wakeSequence) {
            wake();
        }
        return true;
    }
}
