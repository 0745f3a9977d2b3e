package io.tidemark.log.archive.remote;

import io.tidemark.log.OffsetOutOfRangeException;
import io.tidemark.log.StorageException;
import io.tidemark.log.io.NoSpaceException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.FileSystemException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.agrona.concurrent.SystemNanoClock;
import org.jspecify.annotations.Nullable;

/**
 * Runs one log's requests to a store on {@link StoreThreads}, so that a caller can give up on one that hangs. A request
 * that makes no progress for the timeout is interrupted. Thread-safe.
 */
public final class StoreCalls implements AutoCloseable {
    /** How long a close waits for its requests, because a store may ignore interrupts. */
    private static final long END_NS = 50_000_000;

    /** How often a caller asks whether its request is still wanted. */
    private static final long CHECK_NS = 50_000_000;

    /** A request. It reports every transfer, which throws once the request is given up. */
    @FunctionalInterface
    interface Task<T> {
        T run(Progress progress) throws IOException;
    }

    /** Receives the progress of a request. */
    @FunctionalInterface
    interface Progress {
        void made(int bytes) throws IOException;
    }

    private final StoreThreads.Share share;
    private final int threadsMax;
    private final LongSupplier timeoutNs;
    private final Object lock;
    private final ClosePace pace;

    // Written under the lock.
    private final AtomicInteger running = new AtomicInteger();
    private volatile boolean isClosed;

    /** Leaves the share when it is closed. */
    public StoreCalls(StoreThreads.Share share, int threadsMax, Supplier<Duration> timeout) {
        this.share = share;
        this.threadsMax = threadsMax;
        timeoutNs = () -> TimeUnit.NANOSECONDS.convert(timeout.get());
        lock = share.lock();
        pace = new ClosePace(share);
    }

    ClosePace pace() {
        return pace;
    }

    private static long nowNs() {
        return SystemNanoClock.INSTANCE.nanoTime();
    }

    <T> T call(Task<T> task) throws IOException {
        return start(task).await(0);
    }

    /** Starts a request as soon as a thread is free. */
    <T> Call<T> start(Task<T> task) throws IOException {
        final long sinceNs = nowNs();
        while (true) {
            final Call<T> call = tryStart(task, 0);
            if (call != null) {
                return call;
            }
            awaitThread(sinceNs);
        }
    }

    /** Waits until a thread may be free. Throws if no request has transferred anything for the timeout. */
    void awaitThread(long sinceNs) throws IOException {
        final long leftNs = timeoutNs.getAsLong() - Math.min(nowNs() - sinceNs, nowNs() - share.transferNs);
        if (isClosed || (leftNs <= 0 && !hasRoom(0))) {
            throw givenUp();
        }
        pause(() -> isClosed || hasRoom(0));
    }

    private boolean hasRoom(int spare) {
        return running.get() + spare < threadsMax && share.hasRoom(spare);
    }

    /** Starts a request if that leaves {@code spare} threads free, and returns null otherwise. */
    <T> @Nullable Call<T> tryStart(Task<T> task, int spare) {
        synchronized (lock) {
            share.calls.forEach(Call::giveUpIfStalled);
            if (isClosed || !hasRoom(spare)) {
                return null;
            }
            final Call<T> call = new Call<>(task);
            share.execute(call::run);
            share.calls.add(call);
            running.incrementAndGet();
            return call;
        }
    }

    /** Waits briefly. An interrupt ends the wait, unless it came before, as it does not stop a local read. */
    private void pause(BooleanSupplier isOver) throws IOException {
        boolean isInterrupted = Thread.interrupted();
        try {
            share.ends().await(isOver, CHECK_NS);
        } catch (final InterruptedException e) {
            isInterrupted = true;
            throw new InterruptedIOException("interrupted while waiting for the store");
        } finally {
            if (isInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private IOException givenUp() {
        return new IOException(
                isClosed
                        ? "the connection to the store is closed"
                        : "the store made no progress: remoteTimeout=" + Duration.ofNanos(timeoutNs.getAsLong()));
    }

    /** Gives up all requests, and waits briefly for them to end. Idempotent. */
    @Override
    public void close() {
        synchronized (lock) {
            if (isClosed) {
                return;
            }
            isClosed = true;
            share.calls.stream().filter(call -> call.isOf(this)).forEach(Call::giveUp);
        }
        share.ends().wakeAll();
        try {
            share.ends().await(() -> running.get() == 0, END_NS);
        } catch (final InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        share.leave();
    }

    /** A request that has started. Several threads may wait for it. */
    final class Call<T> {
        private final FutureTask<T> future;
        private final long startNs = nowNs();
        private volatile long progressNs = startNs;
        private final AtomicLong sentBytes = new AtomicLong();
        private volatile boolean hasSucceeded;

        /** Unlike the future's own state, it shows that {@code get} does not wait, and so ignores interrupts. */
        private volatile boolean hasEnded;

        private Call(Task<T> task) {
            future = new FutureTask<>(() -> {
                final T result = task.run(this::progress);
                share.transferNs = nowNs();
                hasSucceeded = true;
                return result;
            });
        }

        private boolean isOf(StoreCalls calls) {
            return calls.equals(StoreCalls.this);
        }

        private void run() {
            try {
                future.run();
            } finally {
                synchronized (lock) {
                    hasEnded = true;
                    running.decrementAndGet();
                    share.calls.remove(this);
                    share.finished();
                }
            }
        }

        private void progress(int bytes) throws IOException {
            if (future.isCancelled()) {
                throw new InterruptedIOException("the request was given up");
            }
            sentBytes.addAndGet(bytes);
            progressNs = nowNs();
            share.transferNs = progressNs;
        }

        private void giveUp() {
            future.cancel(true);
        }

        private void giveUpIfStalled() {
            if (nowNs() - progressNs >= timeoutNs.getAsLong()) {
                giveUp();
            }
        }

        /** Whether the request has ended without a result, or was given up. */
        boolean hasFailed() {
            giveUpIfStalled();
            return future.isCancelled() || (hasEnded && !hasSucceeded);
        }

        private boolean isOver() {
            return hasFailed() || hasEnded;
        }

        /** Returns the result. {@code bytes} is the size of the object that the request uploads, or 0. */
        T await(long bytes) throws IOException {
            try {
                while (!isOver()) {
                    pace.check(bytes, sentBytes.get(), startNs, progressNs);
                    pause(this::isOver);
                }
            } catch (final CancellationException tooSlow) {
                giveUp();
                throw tooSlow;
            }
            final T result = result();
            pace.succeeded(bytes, startNs);
            return result;
        }

        private T result() throws IOException {
            try {
                return future.get(0, TimeUnit.NANOSECONDS);
            } catch (final CancellationException | InterruptedException | TimeoutException e) {
                throw givenUp();
            } catch (final ExecutionException e) {
                final Throwable error = Objects.requireNonNull(e.getCause());
                if (error instanceof StorageException || error instanceof OffsetOutOfRangeException) {
                    throw (RuntimeException) error;
                } else if (error instanceof NoSpaceException full) {
                    throw full;
                }
                // The message of a file system's exception is often only the path.
                final boolean isClear = error instanceof IOException
                        && !(error instanceof FileSystemException)
                        && error.getMessage() != null;
                throw new IOException(isClear ? error.getMessage() : String.valueOf(error), error);
            }
        }
    }
}
