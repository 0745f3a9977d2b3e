package io.tidemark.log.core;

import io.tidemark.log.StorageException;
import io.tidemark.log.runtime.Job;
import io.tidemark.log.runtime.Scheduler;
import io.tidemark.log.state.FlushWaiters;
import io.tidemark.log.state.FlushWaiters.Outcome;
import io.tidemark.log.state.LogContext;
import io.tidemark.log.state.LogSegments;
import io.tidemark.log.state.LogStatus;
import io.tidemark.log.thread.Headroom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The futures of {@code Log.whenDurable}. One job flushes for them, and another completes them. Both have queues of
 * their own, so that they hold no maintenance thread, and are urgent, so that they wait for no other log. Both sleep
 * while no future is pending. Thread-safe.
 */
public final class DurableFutures implements FlushWaiters.Listener {
    /** A callback may be waiting for the closing thread. */
    private static final long CLOSE_WAIT_MS = 1_000;

    private record Flushes(Object disk) {}

    private final class Request extends FlushWaiters.Waiter {
        private final CompletableFuture<@Nullable Void> future = new DurableFuture<>(this::completeIfDecided);

        Request(long offset) {
            super(offset);
        }

        void completeIfDecided() {
            if (outcome() == Outcome.DURABLE) {
                future.complete(null);
            } else if (outcome() != Outcome.PENDING && !future.isDone()) {
                future.completeExceptionally(errorFor(outcome(), offset()));
            }
        }
    }

    private final OpenLog log;
    private final LogContext context;
    private final LogStatus status;
    private final LogSegments segments;
    private final FlushWaiters waiters;
    private final Scheduler scheduler;
    private final Job flushes;
    private final Job completions;
    private final CountDownLatch completedAll = new CountDownLatch(1);
    private volatile @Nullable Thread completer;
    private volatile boolean isClosed;
    /** Kept until it is completed, which can run out of memory. Owned by the job of the completions. */
    private @Nullable Request current;

    /** The log must stay open during the call. */
    public DurableFutures(OpenLog log, Scheduler scheduler, Object disk) {
        this.log = log;
        this.scheduler = scheduler;
        context = log.owners().context();
        status = log.owners().status();
        segments = log.owners().segments();
        waiters = log.owners().flushPoint().waiters();
        completions = scheduler.addUrgent(Scheduler.CALLBACKS, this::runCompletions);
        try {
            flushes = scheduler.addUrgent(new Flushes(disk), this::runFlushes);
        } catch (final RuntimeException | Error e) {
            scheduler.cancel(completions);
            throw e;
        }
        waiters.reportTo(this);
    }

    /** See {@code Log.whenDurable}. */
    public CompletableFuture<@Nullable Void> whenDurable(long offset) {
        Headroom.requireStack();
        status.requireOpen();
        final long generation = segments.view().generation();
        final Request request = new Request(offset);
        while (!status.isFailed()) {
            if (waiters.add(request, segments, () -> requireAppended(offset))) {
                return request.future;
            }
            if (request.outcome() != Outcome.PENDING) {
                request.completeIfDecided();
                return request.future;
            }
            // There are too many futures, so the caller waits instead.
            try {
                log.flusher().flush();
            } catch (final StorageException e) {
                return CompletableFuture.failedFuture(e);
            }
            if (isTruncatedSince(generation, offset)) {
                return CompletableFuture.failedFuture(errorFor(Outcome.TRUNCATED, offset));
            }
        }
        return CompletableFuture.failedFuture(errorFor(Outcome.FAILED, offset));
    }

    private void requireAppended(long offset) {
        final long end = segments.view().endOffset();
        if (offset >= end) {
            throw new IllegalArgumentException("offset has no record yet: log=" + context.partition() + ", offset="
                    + offset + ", logEndOffset=" + end + "; pass an offset that an append has returned");
        }
    }

    private boolean isTruncatedSince(long generation, long offset) {
        return segments.view().generation() != generation
                && (segments.truncationHistory().lowestEndSince(generation) <= offset
                        || segments.view().startOffset() > offset);
    }

    private StorageException errorFor(Outcome outcome, long offset) {
        if (outcome == Outcome.TRUNCATED) {
            return new StorageException("record was truncated before it was flushed: log=" + context.partition()
                    + ", offset=" + offset + "; append it again");
        }
        return status.isFailed()
                ? status.failed("record at offset=" + offset + " may not be durable, because the log has failed")
                : new StorageException("log was closed without flushing the record: log=" + context.partition()
                        + ", offset=" + offset + "; open the log again to see whether it has the record");
    }

    @Override
    public void awaited() {
        scheduler.wake(flushes);
    }

    @Override
    public void decided() {
        scheduler.wake(completions);
    }

    /** If it throws, as it does while no file descriptor is free, the scheduler repeats it after a pause. */
    private long runFlushes() {
        try {
            if (status.isUsable() && waiters.hasPending()) {
                log.flusher().flush();
            }
        } finally {
            if (status.isFailed()) {
                waiters.failed();
            }
        }
        return !status.isClosed() && waiters.hasPending() ? 0 : Job.NEVER;
    }

    private long runCompletions() {
        final boolean isLast = isClosed;
        completer = Thread.currentThread();
        if (current == null) {
            current = (Request) waiters.poll();
        }
        for (; current != null; current = (Request) waiters.poll()) {
            current.completeIfDecided();
        }
        completer = null;
        if (isLast) {
            scheduler.cancel(completions);
            completedAll.countDown();
        }
        return Job.NEVER;
    }

    /** Waits for the callbacks, because the process may exit next. */
    @Override
    public void closed() {
        isClosed = true;
        scheduler.cancel(flushes);
        scheduler.wake(completions);
        if (completer != Thread.currentThread() && awaitCallbacks()) {
            // Waits for the threads to end if this was the last job.
            scheduler.cancel(completions);
        }
    }

    private boolean awaitCallbacks() {
        boolean isInterrupted = Thread.interrupted();
        try {
            return completedAll.await(CLOSE_WAIT_MS, TimeUnit.MILLISECONDS);
        } catch (final InterruptedException e) {
            isInterrupted = true;
            return false;
        } finally {
            if (isInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
