package io.tidemark.log.queue;

import io.tidemark.log.Log;
import io.tidemark.log.LogRecord;
import io.tidemark.log.SetAsideHandler;
import io.tidemark.log.queue.BatchSource.Batch;
import io.tidemark.log.thread.Mutex;
import io.tidemark.log.thread.Runner;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.agrona.concurrent.NanoClock;
import org.agrona.concurrent.SystemNanoClock;
import org.jspecify.annotations.Nullable;

/** The threads that deliver to one destination and commit its position. {@link Relays} starts and stops them. */
@SuppressWarnings("try") // A Mutex is only entered and left.
final class Relay {
    private static final NanoClock CLOCK = SystemNanoClock.INSTANCE;
    private static final long JOIN_PAUSE_NS = 1_000_000;
    /** A relay that keeps up would otherwise commit every message, and its fsyncs would halve the rate of the adds. */
    private static final Duration COMMIT_INTERVAL = Duration.ofMillis(10);

    private final Log log;
    private final QueueSpace space;
    private final RelayOptions options;
    private final Delivered delivered;
    private final RelayHealth health;
    private final BatchSource source;
    private final List<Thread> threads = new ArrayList<>();
    private final Mutex committing = new Mutex();
    // Guarded by committing.
    private long committed;
    private boolean isFinished;

    private volatile boolean isStopped;

    Relay(Log log, QueueSpace space, RelayOptions options, Delivered delivered, RelayHealth health) {
        this.log = log;
        this.space = space;
        this.options = options;
        this.delivered = delivered;
        this.health = health;
        committed = delivered.position();
        source = new BatchSource(log, options, delivered);
        final Runner runner = new Runner("tidemark-relay-" + options.name(), Runner.DETACHED);
        for (int i = 0; i < options.workers(); i++) {
            threads.add(runner.newThread(new Worker()));
        }
    }

    void start() {
        threads.forEach(Thread::start);
    }

    RelayHealth health() {
        return health;
    }

    /** Lets the deliveries in progress end, and begins no other. */
    void stop() {
        isStopped = true;
        source.close();
        threads.forEach(LockSupport::unpark);
    }

    boolean isOwnThread() {
        return threads.contains(Thread.currentThread());
    }

    /** Returns whether all threads but the caller have ended in time. A join would keep a virtual thread's carrier. */
    boolean awaitEnd(long startNs, long timeoutNs) {
        for (final Thread thread : threads) {
            while (thread != Thread.currentThread() && thread.isAlive()) {
                if (CLOCK.nanoTime() - startNs >= timeoutNs) {
                    return false;
                }
                Runner.pause(JOIN_PAUSE_NS);
            }
        }
        return true;
    }

    void interrupt() {
        threads.stream().filter(thread -> thread != Thread.currentThread()).forEach(Thread::interrupt);
    }

    /** Commits for the last time. A delivery that returns later must not bring back a removed position. */
    void finish() {
        try (Mutex unused = committing.enter()) {
            try {
                commit();
            } finally {
                isFinished = true;
            }
        }
    }

    /** A worker that has waited for the lock often finds its progress committed by another. */
    private void commit() {
        try (Mutex unused = committing.enter()) {
            final long position = delivered.position();
            if (position > committed && !isFinished) {
                log.positions().commit(options.name(), position);
                committed = position;
            }
        }
    }

    /** One thread. It keeps its batch through every error, so that none can make it skip a message. */
    private final class Worker implements Runnable {
        private final long backoffMinNs = TimeUnit.NANOSECONDS.convert(options.backoffMin());
        private final long backoffMaxNs = TimeUnit.NANOSECONDS.convert(options.backoffMax());
        private @Nullable Batch batch;
        /** The index of the batch's first message that is not done. */
        private int index;

        private boolean isSingly;
        /** How often the destination has rejected what is being delivered. */
        private int rejections;
        /** The last pause, or 0 after a success. */
        private long backoffNs;

        private long commitDueNs = CLOCK.nanoTime();

        @Override
        public void run() {
            while (!isStopped) {
                try {
                    step();
                    if (backoffNs > 0) {
                        backoffNs = 0;
                        health.recovered();
                    }
                } catch (final Throwable failure) {
                    if (!isStopped) {
                        health.failed(failure, backoffNs == 0);
                        backOff();
                    }
                }
            }
        }

        private void step() throws Exception {
            // A destination may have left the flag set.
            final boolean unused = Thread.interrupted();
            final Batch current = batch;
            if (current == null) {
                final Duration wait = commitIfDue() ? QueueSpace.INTERVAL : COMMIT_INTERVAL;
                space.freeIfDue();
                batch = source.next(backoffNs > 0 ? Duration.ZERO : wait);
                index = 0;
                isSingly = false;
                rejections = 0;
            } else if (index < current.messages().size()) {
                deliverNext(current);
            } else {
                final long open = delivered.countOpen(current.from(), current.to());
                delivered.add(current.from(), current.to());
                batch = null;
                if (current.loss() != null) {
                    health.lost(open, current.loss());
                }
            }
        }

        /** Several workers do not postpone a commit, because one may next wait for another that is idle. */
        private boolean commitIfDue() {
            if (options.workers() == 1 && CLOCK.nanoTime() - commitDueNs < 0) {
                return false;
            }
            commit();
            commitDueNs = CLOCK.nanoTime() + COMMIT_INTERVAL.toNanos();
            return true;
        }

        private void deliverNext(Batch current) throws Exception {
            final List<LogRecord> messages = current.messages();
            if (backoffNs > 0) {
                // An outage may be long, so what was delivered before it must not wait for its end.
                commit();
                space.freeIfDue();
                skipDropped(messages);
            }
            final int end = isSingly ? Math.min(index + 1, messages.size()) : messages.size();
            if (index < end) {
                deliver(List.copyOf(messages.subList(index, end)));
            }
            index = end;
            rejections = 0;
            delivered.add(
                    current.from(), end < messages.size() ? messages.get(end).offset() : current.to());
        }

        /** Messages that the queue has dropped during an outage have been counted as such, and must not arrive. */
        private void skipDropped(List<LogRecord> messages) {
            final long start = log.logStartOffset();
            for (; index < messages.size() && messages.get(index).offset() < start; index++) {
                rejections = 0;
                health.lost(1, null);
            }
        }

        /** Returns if the messages were delivered or set aside. */
        private void deliver(List<LogRecord> messages) throws Exception {
            try {
                options.destination().deliver(messages);
            } catch (final Exception | Error failure) {
                final SetAsideHandler handler = options.handler();
                // During a close, the failure may come from the application's own shutdown.
                if (handler == null || isStopped || ++rejections < options.attempts()) {
                    throw failure;
                }
                if (messages.size() > 1) {
                    isSingly = true;
                    rejections = 0;
                    throw failure;
                }
                if (!handler.setAside(messages.get(0), failure)) {
                    throw failure;
                }
                health.setAside(failure);
            }
        }

        private void backOff() {
            backoffNs = backoffNs > backoffMaxNs / 2 ? backoffMaxNs : Math.max(backoffMinNs, 2 * backoffNs);
            final long startNs = CLOCK.nanoTime();
            while (!isStopped && CLOCK.nanoTime() - startNs < backoffNs) {
                Runner.pause(backoffNs - (CLOCK.nanoTime() - startNs));
            }
        }
    }
}
