package io.tidemark.log.archive;

import io.tidemark.log.archive.remote.ClosePace;
import io.tidemark.log.archive.remote.StoreThreads;
import io.tidemark.log.runtime.Job;
import io.tidemark.log.runtime.Scheduler;
import io.tidemark.log.thread.Signal;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.agrona.concurrent.SystemNanoClock;
import org.jspecify.annotations.Nullable;

/**
 * Runs the uploaders and audits of a runtime's logs on shared {@link StoreThreads}, one step at a time, and decides how
 * long a close waits for them. Logs that close go first, and then the step that has been due longest. Thread-safe.
 */
public final class ArchiveThreads {
    /** Of a store's 16 threads, logs that close may use 12, other logs 8, and those whose last step failed 4. */
    private static final int SPARE_PART = 4;

    /** Leaves two threads to the audits of a store, and six to those of all. */
    private static final int AUDIT_SPARE = 14;

    private static final long RETRY_NS = 20_000_000;
    private static final long CLOSE_NS = 10_000_000_000L;

    /** A store that is failing gets one short attempt. */
    private static final long CLOSE_FAILING_NS = 1_000_000_000;

    /** A failure that comes sooner has not delayed the close. */
    private static final long MISS_NS = 100_000_000;

    /** After this many closes, one waits long enough to notice that the store is back. */
    private static final int MISSES_CYCLE = 64;

    /** More stores than this that fail in a row are probably one, under several names. */
    private static final int MISSED_STORES_MAX = 2;

    private final Scheduler scheduler;
    private final Signal stepEnds = new Signal();
    private final StoreThreads threads = new StoreThreads();
    private final long originNs = SystemNanoClock.INSTANCE.nanoTime();

    // Guarded by this, as are the turns.
    private final List<Turn> turns = new ArrayList<>();
    private Misses missedStores = new Misses();
    private @Nullable Job dispatcher;

    /** Counts the closes in a row that have waited in vain. */
    private static final class Misses {
        private int count;
        private long missedNs;

        /** When a step of a closing log last succeeded. */
        private long servedNs;

        int at(long nowNs) {
            return nowNs - missedNs < CLOSE_NS ? count : 0;
        }

        /** Closes that waited at the same time count once. */
        void add(long askedNs, long nowNs) {
            if (askedNs >= missedNs) {
                count = at(askedNs) + 1;
            }
            missedNs = nowNs;
        }

        void served(long nowNs) {
            count = 0;
            servedNs = nowNs;
        }
    }

    public ArchiveThreads(Scheduler scheduler) {
        this.scheduler = scheduler;
    }

    StoreThreads threads() {
        return threads;
    }

    private long nowNs() {
        return SystemNanoClock.INSTANCE.nanoTime() - originNs;
    }

    /**
     * Adds an uploader, whose first step runs when it is woken, and its audit, which starts by itself and ends with it.
     * See {@link StoreThreads#storeOf}.
     */
    synchronized Turn add(Object store, UploadProgress progress, ClosePace pace, Job.Task step, ArchiveAudit audit) {
        if (dispatcher == null) {
            dispatcher = scheduler.add(this, this::dispatch);
            missedStores = new Misses();
        }
        final StoreThreads.Share share = threads.join(StoreThreads.Kind.STEP, store);
        final Misses misses = turns.stream()
                .filter(other -> other.share.equals(share))
                .findAny()
                .map(other -> other.misses)
                .orElseGet(Misses::new);
        final Turn uploader = new Turn(share, misses, progress, pace, step);
        turns.add(uploader);
        final StoreThreads.Share audits = threads.join(StoreThreads.Kind.AUDIT, store);
        final Turn auditor = new Turn(audits, new Misses(), progress, pace, () -> audit.step(uploader::wake));
        auditor.isAudit = true;
        auditor.dueNs = nowNs() + ArchiveAudit.START_NS;
        uploader.audit = auditor;
        turns.add(auditor);
        return uploader;
    }

    /** Starts the steps that are due and have a thread. The scheduler repeats it if no thread can be started. */
    private synchronized long dispatch() {
        while (true) {
            final long nowNs = nowNs();
            long nextNs = Job.NEVER;
            Turn first = null;
            for (int i = 0; i < turns.size(); i++) {
                final Turn turn = turns.get(i);
                if (!turn.isRunning && turn.dueNs > nowNs) {
                    nextNs = Math.min(nextNs, turn.dueNs);
                } else if (!turn.isRunning && (first == null || turn.precedes(first)) && turn.hasRoom()) {
                    first = turn;
                }
            }
            if (first == null) {
                return nextNs == Job.NEVER ? Job.NEVER : nextNs - nowNs;
            }
            first.start(nowNs);
        }
    }

    private void wakeDispatcher() {
        if (dispatcher != null) {
            scheduler.wake(dispatcher);
        }
    }

    /** The place of one log's uploader or audit. */
    final class Turn {
        private final StoreThreads.Share share;
        private final Misses misses;
        private final UploadProgress progress;
        private final ClosePace pace;
        private final Job.Task step;
        private final Runnable run = this::run;
        private @Nullable Turn audit;
        private boolean isAudit;
        private long dueNs = Job.NEVER;
        private boolean isRunning;
        private @Nullable Thread thread;
        private boolean isFailing;
        private boolean isClosing;
        private long askedNs;
        private long patienceNs;

        /** When the first step of the close began. */
        private long begunNs = Job.NEVER;

        private Turn(StoreThreads.Share share, Misses misses, UploadProgress progress, ClosePace pace, Job.Task step) {
            this.share = share;
            this.misses = misses;
            this.progress = progress;
            this.pace = pace;
            this.step = step;
        }

        private boolean precedes(Turn other) {
            return isClosing == other.isClosing ? dueNs < other.dueNs : isClosing;
        }

        private boolean hasRoom() {
            return share.hasRoom(isAudit ? AUDIT_SPARE : SPARE_PART * (isClosing ? 1 : isFailing ? 3 : 2));
        }

        private void start(long nowNs) {
            if (isClosing) {
                begunNs = Math.min(begunNs, nowNs);
                pace.closeIn(leftNs());
            }
            share.execute(run);
            isRunning = true;
            dueNs = Job.NEVER;
        }

        private void run() {
            synchronized (ArchiveThreads.this) {
                thread = Thread.currentThread();
            }
            long delayNs = RETRY_NS;
            try {
                delayNs = step.run();
            } finally {
                finish(delayNs, progress.isActive());
            }
        }

        private void finish(long delayNs, boolean hasSucceeded) {
            synchronized (ArchiveThreads.this) {
                share.finished();
                final long nowNs = nowNs();
                if (hasSucceeded && (isClosing || isFailing)) {
                    misses.served(nowNs);
                }
                if (hasSucceeded && isClosing) {
                    missedStores.served(nowNs);
                }
                isFailing = !hasSucceeded;
                isRunning = false;
                thread = null;
                dueNs = Math.min(dueNs, delayNs == Job.NEVER ? Job.NEVER : nowNs + delayNs);
                wakeDispatcher();
                stepEnds.wakeAll();
            }
        }

        /** Runs a step as soon as possible, and again if one is running. */
        void wake() {
            synchronized (ArchiveThreads.this) {
                wakeDispatcher();
                dueNs = Math.min(dueNs, nowNs());
            }
        }

        /** Asks for the last round. Each close in a row that the store has not served halves the next one's wait. */
        long requestLast() {
            final long ticket = progress.request(true);
            synchronized (ArchiveThreads.this) {
                isClosing = true;
                askedNs = nowNs();
                final int missed = misses.at(askedNs) + Math.max(0, missedStores.at(askedNs) - MISSED_STORES_MAX);
                patienceNs = missed > 0
                        ? CLOSE_FAILING_NS >> (missed - 1) % MISSES_CYCLE
                        : isFailing ? CLOSE_FAILING_NS : CLOSE_NS;
                pace.closeIn(patienceNs);
                wake();
            }
            return ticket;
        }

        /** Waits for the last round until it fails or its time is up. */
        void awaitLast(long ticket) throws InterruptedException {
            for (long leftNs = leftNs(); leftNs > 0; leftNs = leftNs()) {
                if (progress.awaitLast(ticket, leftNs)) {
                    break;
                }
            }
            final boolean isMissed = !progress.isServed(ticket) && !progress.isFenced();
            synchronized (ArchiveThreads.this) {
                final long nowNs = nowNs();
                if (isMissed && misses.servedNs < askedNs && nowNs - askedNs >= Math.min(patienceNs, MISS_NS)) {
                    if (misses.at(askedNs) == 0) {
                        missedStores.add(askedNs, nowNs);
                    }
                    misses.add(askedNs, nowNs);
                }
            }
        }

        /** The wait for a thread does not count for as long as other logs that close make progress. */
        private long leftNs() {
            synchronized (ArchiveThreads.this) {
                final long fromNs = Math.max(askedNs, Math.min(begunNs, missedStores.servedNs));
                return fromNs + (misses.servedNs > askedNs ? CLOSE_NS : patienceNs) - nowNs();
            }
        }

        /** Removes the uploader, and waits for its step. Idempotent; keeps the interrupt flag. */
        void cancel() {
            if (audit != null) {
                audit.cancel();
            }
            final Job last;
            synchronized (ArchiveThreads.this) {
                if (!turns.remove(this)) {
                    return;
                }
                last = turns.isEmpty() ? Objects.requireNonNull(dispatcher) : null;
                dispatcher = turns.isEmpty() ? null : dispatcher;
            }
            stepEnds.awaitUninterruptibly(this::hasNoOtherStep, Long.MAX_VALUE);
            if (last != null) {
                scheduler.cancel(last);
            }
            share.leave();
        }

        private boolean hasNoOtherStep() {
            synchronized (ArchiveThreads.this) {
                return !isRunning || thread == Thread.currentThread();
            }
        }
    }
}
