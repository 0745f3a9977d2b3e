package io.tidemark.log.remote;

import io.tidemark.log.OffsetOutOfRangeException;
import io.tidemark.log.StorageException;
import io.tidemark.log.thread.Runner;
import io.tidemark.log.thread.Workers;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.FileSystemException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.agrona.concurrent.SystemNanoClock;
import org.jspecify.annotations.Nullable;

/**
 * Runs requests to a store on threads of their own, so that a caller can give up on one that hangs. A request that
 * makes no progress for the timeout is interrupted. Thread-safe.
 */
public final class StoreCalls implements AutoCloseable {
    /** Short, because each log has its own threads. */
    private static final Duration IDLE_TIME = Duration.ofMillis(20);

    private static final long JOIN_MS = 50;

    /** A request. It reports every transfer, which throws once the request is given up. */
    @FunctionalInterface
    interface Task<T> {
        T run(Progress progress) throws IOException;
    }

    /** Receives the progress of a request. */
    @FunctionalInterface
    interface Progress {
        void made() throws IOException;
    }

    private final Workers workers;
    private final int threadsMax;
    private final LongSupplier timeoutNs;
    private final Object lock = new Object();
    private volatile long transferNs = nowNs();

    // Guarded by the lock.
    private final ArrayList<Call<?>> running;
    private boolean isClosed;

    public StoreCalls(String name, int threadsMax, Supplier<Duration> timeout) {
        workers = new Workers(new Runner(name, Runner.DETACHED), threadsMax, IDLE_TIME, thrown -> {});
        this.threadsMax = threadsMax;
        timeoutNs = () -> TimeUnit.NANOSECONDS.convert(timeout.get());
        running = new ArrayList<>(threadsMax);
    }

    private static long nowNs() {
        return SystemNanoClock.INSTANCE.nanoTime();
    }

    <T> T call(Task<T> task) throws IOException {
        return start(task).await();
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
        synchronized (lock) {
            final long lastNs = transferNs;
            if (isClosed || running.size() >= threadsMax) {
                pause(lastNs - sinceNs > 0 ? lastNs : sinceNs);
            }
        }
    }

    /** Starts a request if that leaves {@code spare} threads free, and returns null otherwise. */
    <T> @Nullable Call<T> tryStart(Task<T> task, int spare) {
        synchronized (lock) {
            for (final Call<?> other : running) {
                if (nowNs() - other.progressNs >= timeoutNs.getAsLong()) {
                    other.giveUp();
                }
            }
            if (isClosed || running.size() + spare >= threadsMax) {
                return null;
            }
            final Call<T> call = new Call<>(task);
            workers.execute(call::run);
            running.add(call);
            return call;
        }
    }

    /** Waits for a change. An interrupt ends the wait, unless it came before, as it does not stop a local read. */
    @SuppressWarnings("WaitNotInLoop") // The callers loop.
    private void pause(long sinceNs) throws IOException {
        final long leftNs = timeoutNs.getAsLong() - (nowNs() - sinceNs);
        if (isClosed || leftNs <= 0) {
            throw givenUp();
        }
        boolean isInterrupted = Thread.interrupted();
        try {
            TimeUnit.NANOSECONDS.timedWait(lock, leftNs);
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

    /** Gives up all requests. Waits only briefly for the threads, because a store may ignore interrupts. */
    @Override
    public void close() {
        synchronized (lock) {
            isClosed = true;
            running.forEach(Call::giveUp);
        }
        workers.shutDown();
        final long startNs = nowNs();
        try {
            for (int i = 0; i < threadsMax; i++) {
                final Thread thread = workers.thread(i);
                if (thread != null) {
                    TimeUnit.NANOSECONDS.timedJoin(
                            thread, TimeUnit.MILLISECONDS.toNanos(JOIN_MS) - (nowNs() - startNs));
                }
            }
        } catch (final InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** A request that has started. Several threads may wait for it. */
    final class Call<T> {
        private final Task<T> task;
        private volatile long progressNs = nowNs();
        private volatile boolean isGivenUp;
        private @Nullable Thread thread;
        private @Nullable T result;
        private @Nullable Throwable error;
        private boolean isDone;

        private Call(Task<T> task) {
            this.task = task;
        }

        private void run() {
            synchronized (lock) {
                thread = Thread.currentThread();
            }
            try {
                requireWanted();
                result = task.run(this::progress);
                transferNs = nowNs();
            } catch (final Throwable thrown) {
                error = thrown;
            }
            synchronized (lock) {
                thread = null;
                isDone = true;
                running.remove(this);
                lock.notifyAll();
            }
        }

        private void requireWanted() throws IOException {
            if (isGivenUp) {
                throw new InterruptedIOException("the request was given up");
            }
        }

        private void progress() throws IOException {
            requireWanted();
            progressNs = nowNs();
            transferNs = progressNs;
        }

        private void giveUp() {
            if (!isGivenUp && thread != null) {
                thread.interrupt();
            }
            isGivenUp = true;
            lock.notifyAll();
        }

        /** Whether the request has ended without a result, or was given up. */
        boolean hasFailed() {
            synchronized (lock) {
                return isGivenUp || (isDone ? error != null : nowNs() - progressNs >= timeoutNs.getAsLong());
            }
        }

        T await() throws IOException {
            synchronized (lock) {
                while (!isDone && !hasFailed()) {
                    pause(progressNs);
                }
                if (isDone && error == null) {
                    return Objects.requireNonNull(result);
                }
                if (!isDone || isGivenUp) {
                    giveUp();
                    throw givenUp();
                }
            }
            if (error instanceof StorageException || error instanceof OffsetOutOfRangeException) {
                throw (RuntimeException) error;
            }
            // The message of a file system's exception is often only the path.
            final boolean isClear = error instanceof IOException
                    && !(error instanceof FileSystemException)
                    && error.getMessage() != null;
            throw new IOException(isClear ? Objects.requireNonNull(error).getMessage() : String.valueOf(error), error);
        }
    }
}
