package io.tidemark.statemachine;

import io.tidemark.client.TidemarkException;
import io.tidemark.log.thread.Runner;
import io.tidemark.statemachine.core.Hold;
import io.tidemark.statemachine.core.Records;
import io.tidemark.statemachine.core.SnapshotSchedule;
import io.tidemark.statemachine.core.SnapshotTask;
import io.tidemark.wire.ErrorCode;
import java.io.IOException;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Requests this host's snapshots, one at a time, and has a new thread store each. */
final class SnapshotWriter {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotWriter.class);

    private final HostContext host;
    private final Hold hold;
    private final SnapshotSchedule schedule;
    private final HostMonitor monitor;
    private final @Nullable SpareMachine spare;
    private final AwaitedSnapshots awaited;

    // Guarded by the monitor.
    private @Nullable Attempt next;
    private @Nullable Attempt current;
    private @Nullable Thread thread;
    private @Nullable TidemarkException rejection;
    private CompletableFuture<Void> compared = new CompletableFuture<>();
    private @Nullable TidemarkException requestFailure;
    private @Nullable SnapshotTask writing;
    private long requestOffset;
    private boolean isOwnRequest;
    private boolean hasStalled;
    private long doubtfulSnapshots;

    /** The deadline is for the request to appear in the log. */
    private record Attempt(long id, long deadlineNs, CompletableFuture<Long> future) {}

    /** Ends an attempt without a failure, because a better host should write the snapshot. */
    private static final class Declined extends RuntimeException {
        private static final long serialVersionUID = 1;

        final long betterHost;

        Declined(long betterHost) {
            super("the snapshot is left to another host, because this host's results differ");
            this.betterHost = betterHost;
        }
    }

    SnapshotWriter(
            HostContext host, Hold hold, SnapshotSchedule schedule, HostMonitor monitor, @Nullable SpareMachine spare) {
        this.host = host;
        this.hold = hold;
        this.schedule = schedule;
        this.monitor = monitor;
        this.spare = spare;
        this.awaited = new AwaitedSnapshots(host);
    }

    /** Returns the offset of a snapshot that starts after this call. */
    CompletableFuture<Long> request() {
        final CompletableFuture<Long> future;
        synchronized (this) {
            if (rejection != null) {
                return CompletableFuture.failedFuture(rejection);
            }
            if (next == null) {
                next = new Attempt(host.newId(), host.deadlineNs(), host.newFuture());
            }
            future = next.future.copy();
        }
        sendNext();
        return future;
    }

    synchronized boolean isIdle() {
        return current == null && next == null;
    }

    void sendNext() {
        final long id;
        synchronized (this) {
            if (current != null || next == null || !host.ready) {
                return;
            }
            id = next.id;
            current = new Attempt(id, host.deadlineNs(), next.future);
            next = null;
            requestFailure = null;
        }
        host.tryAppend(Records.snapshotRequest(host.id, id), (position, failure) -> onRequestSent(id, failure));
    }

    private synchronized void onRequestSent(long id, @Nullable TidemarkException failure) {
        if (current != null
                && current.id == id
                && failure != null
                && !failure.retriable()
                && !failure.outcomeUnknown()) {
            requestFailure = failure;
        }
    }

    void expire(long nowNs) {
        awaited.complete(monitor.snapshotOffset(), hold.postponesSnapshots(nowNs), nowNs);
        watchProgress(nowNs);
        final Attempt overdue;
        final TidemarkException timeout;
        synchronized (this) {
            overdue = current == null ? next : current;
            if (thread != null && !thread.isAlive()) {
                // Its cleanup kept failing. The request times out.
                thread = null;
                writing = null;
                hold.onWriting(false, nowNs);
            }
            if (overdue == null || thread != null || (requestFailure == null && nowNs - overdue.deadlineNs < 0)) {
                return;
            }
            timeout = requestFailure != null
                    ? requestFailure
                    : new TidemarkException(
                            ErrorCode.REQUEST_TIMED_OUT, "the snapshot request timed out: " + host.describe(), null);
            monitor.onSnapshotEnded(timeout);
            if (requestFailure != null) {
                schedule.onEnded(false, nowNs);
                LOG.error("state machine {} could not request a snapshot", host.settings.name(), timeout);
            }
            requestFailure = null;
            next = current == null ? null : next;
            current = null;
        }
        Persistently.fail(overdue.future, timeout);
    }

    /** Reports a stalled snapshot. It is not interrupted, which would close the application's file channels. */
    private void watchProgress(long nowNs) {
        final Attempt queued;
        final TidemarkException stall;
        synchronized (this) {
            if (writing != null && writing.pollProgress()) {
                hold.onProgress(nowNs);
            }
            queued = next != null && nowNs - next.deadlineNs >= 0 ? next : null;
            if (thread == null || current == null || !hold.isStalled(nowNs) || (hasStalled && queued == null)) {
                return;
            }
            stall = new TidemarkException(
                    ErrorCode.REQUEST_TIMED_OUT,
                    "the snapshot hangs or does not end, so this host leaves snapshots to the others until it has"
                            + " ended: name=" + host.settings.name() + ", offset=" + requestOffset + ", thread="
                            + thread.getName() + "; take a thread dump, and restart the host if snapshot() or"
                            + " Snapshot.writeTo stays blocked",
                    null);
            if (!hasStalled) {
                awaited.add(requestOffset, current.future, stall, nowNs);
                hasStalled = true;
                monitor.onSnapshotEnded(stall);
                LOG.warn("state machine {}: {}", host.settings.name(), stall.getMessage());
            }
            next = queued == null ? next : null;
        }
        if (queued != null) {
            Persistently.fail(queued.future, stall);
        }
    }

    /** Called by the apply thread at the request's offset. */
    void onRequest(long offset, long id, Supplier<SnapshotTask> capture) {
        final CompletableFuture<SnapshotTask> captured = new CompletableFuture<>();
        synchronized (this) {
            if (thread != null || rejection != null || (current != null && current.id != id)) {
                return;
            }
            // A request that has timed out is still served, or an overloaded host would never write a snapshot.
            isOwnRequest = current != null;
            final Attempt attempt = current == null ? new Attempt(id, 0, host.newFuture()) : current;
            current = attempt;
            requestOffset = offset;
            hasStalled = false;
            final CompletableFuture<Void> comparison = new CompletableFuture<>();
            compared = comparison;
            final Runner runner = host.settings.runner("snapshot");
            thread = runner.newThread(
                    () -> {
                        runner.step();
                        write(captured.join(), comparison);
                    },
                    () -> finish(attempt, captured, runner.failure()));
            thread.start();
            hold.onWriting(true, System.nanoTime());
        }
        try {
            captured.complete(capture.get());
        } catch (Throwable e) {
            Persistently.fail(captured, e);
        }
    }

    /** Can be repeated. */
    private void finish(Attempt attempt, CompletableFuture<SnapshotTask> captured, @Nullable Throwable thrown) {
        final Throwable failure =
                thrown instanceof CompletionException && thrown.getCause() != null ? thrown.getCause() : thrown;
        if (failure instanceof Declined declined) {
            passOn(attempt, declined.betterHost);
            return;
        }
        final boolean closed;
        synchronized (this) {
            closed = rejection != null;
            if (Thread.currentThread().equals(thread)) {
                if (!closed) {
                    monitor.onSnapshotEnded(failure);
                }
                if (failure == null) {
                    hold.onWritten(System.nanoTime());
                }
                hold.onWriting(false, System.nanoTime());
                schedule.onEnded(failure == null, System.nanoTime());
                current = null;
                thread = null;
                writing = null;
            }
        }
        if (failure == null) {
            attempt.future.complete(captured.join().offset());
        } else {
            if (!closed) {
                LOG.error(
                        "state machine {} could not write a snapshot; the log grows until a host writes one",
                        host.settings.name(),
                        failure);
            }
            attempt.future.completeExceptionally(closed ? Objects.requireNonNull(rejection()) : failure);
        }
    }

    /** Can be repeated. A request that another host has passed on is not passed on again. */
    private void passOn(Attempt attempt, long betterHost) {
        final TidemarkException timeout = new TidemarkException(
                ErrorCode.REQUEST_TIMED_OUT,
                "this host leaves snapshots to others because its results differ, but none has written one: name="
                        + host.settings.name() + "; see the snapshot failures of the other hosts",
                null);
        synchronized (this) {
            if (!Thread.currentThread().equals(thread) || rejection != null) {
                return;
            }
            awaited.add(requestOffset, attempt.future, timeout, System.nanoTime());
            hold.onWriting(false, System.nanoTime());
            current = null;
            thread = null;
            writing = null;
            if (!isOwnRequest) {
                return;
            }
        }
        host.tryAppend(Records.snapshotRequest(betterHost, host.newId()));
    }

    /** Throws if this host's results keep it from writing a snapshot now. */
    void checkMayWrite() {
        final long betterHost = host.betterHost;
        if (host.hasDiverged()) {
            throw new IllegalStateException(host.divergence);
        }
        if (betterHost != 0) {
            throw new Declined(betterHost);
        }
    }

    private void write(SnapshotTask task, CompletableFuture<Void> comparison) {
        synchronized (this) {
            writing = task;
        }
        final SnapshotUpload upload =
                new SnapshotUpload(host, this::checkRunning, () -> hold.onProgress(System.nanoTime()));
        try {
            final UUID topicId;
            try (task) {
                host.sizeLimit.refresh(host.client.admin());
                comparison.join();
                checkRunning();
                topicId = upload.write(task);
            }
            if (spare != null) {
                upload.verify(task, spare);
            }
            upload.complete(task, topicId);
            if (task.isDoubtful()) {
                warnOfDoubt(task.offset());
            }
        } catch (IOException e) {
            throw new CompletionException(e);
        }
    }

    private synchronized void warnOfDoubt(long offset) {
        if (Long.bitCount(++doubtfulSnapshots) == 1) {
            LOG.warn(
                    "state machine {} does not trim its log for a snapshot without bytes, because writeTo may have"
                            + " forgotten to flush a stream: offset={}, count={}; flush the streams that writeTo wraps"
                            + " around its argument, and return Snapshot.empty() from snapshot() while the state is"
                            + " empty",
                    host.settings.name(),
                    offset,
                    doubtfulSnapshots);
        }
    }

    private synchronized void checkRunning() {
        if (rejection != null) {
            throw rejection;
        }
        checkMayWrite();
    }

    /** Lets the snapshot in progress continue, because its results have been compared, or else fails it. */
    void onCompared(@Nullable Exception failure) {
        final CompletableFuture<Void> comparison;
        synchronized (this) {
            comparison = compared;
        }
        if (failure == null) {
            comparison.complete(null);
        } else {
            comparison.completeExceptionally(failure);
        }
    }

    private synchronized @Nullable TidemarkException rejection() {
        return rejection;
    }

    /** Fails the requests, and returns the thread of a snapshot in progress, which stops at its next chunk. */
    @Nullable
    Thread close(TidemarkException reason) {
        final Attempt[] open;
        final Thread running;
        synchronized (this) {
            rejection = reason;
            open = new Attempt[] {current, next};
            current = null;
            next = null;
            running = thread;
        }
        onCompared(reason);
        awaited.close(reason);
        for (Attempt attempt : open) {
            if (attempt != null) {
                Persistently.fail(attempt.future, reason);
            }
        }
        return running;
    }
}
