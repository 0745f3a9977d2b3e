package io.tidemark.client.internal.listener;

import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The turns of one partition that one worker runs in a row. That is one turn, unless the listener is ordered by key, is
 * behind, and has a fast handler. Waking a worker takes some 10 µs, so a handler of 1 µs would otherwise be idle for
 * most of the time. The dispatcher removes each turn whose outcome it has applied. Thread-safe.
 */
final class WorkerTask implements Runnable {
    /** After this long, a turn ends with its current record, so that other queues get the worker. */
    static final long SLICE_NS = TimeUnit.MILLISECONDS.toNanos(50);

    /** Estimates how many turns fit into a task. Workers may overwrite each other's measurement. */
    static final class Sizes {
        private static final long TASK_NS = TimeUnit.MICROSECONDS.toNanos(500);

        /** The open keys of a partition suffice for the tasks of this many workers, if the listener has them. */
        private static final int TASKS_PER_PARTITION = 4;

        private final int turnsMax;
        private volatile long turnNs = TASK_NS;

        Sizes(int workers) {
            turnsMax = Progress.KEYS_MAX / Math.min(workers, TASKS_PER_PARTITION);
        }

        int turnsMax() {
            return (int) Math.max(1, Math.min(turnsMax, TASK_NS / Math.max(1, turnNs)));
        }

        private void onTurnsTook(long averageNs) {
            final long earlierNs = turnNs;
            turnNs = (3 * earlierNs + Math.min(averageNs, SLICE_NS)) / 4;
        }
    }

    private final Backlog backlog;
    private final Turn.Context context;
    private final Sizes sizes;
    private final AtomicReferenceArray<@Nullable Turn> turns;
    private final long startNs;
    private final boolean isRetry;
    private final boolean isIsolated;
    private volatile @Nullable Thread worker;

    WorkerTask(Backlog backlog, List<Turn> begun, Turn.Context context, Sizes sizes) {
        this.backlog = backlog;
        this.context = context;
        this.sizes = sizes;
        this.turns = new AtomicReferenceArray<>(begun.toArray(new Turn[0]));
        this.startNs = begun.get(0).startNs();
        this.isRetry = backlog.holdsCopies() || begun.get(0).isRetry();
        this.isIsolated = begun.get(0).isIsolated();
    }

    @Override
    public void run() {
        worker = Thread.currentThread();
        final long beginNs = context.clock().nanoTime();
        try {
            boolean hasFailed = false;
            for (int i = 0; i < turns.length(); i++) {
                final Turn turn = turns.get(i);
                if (turn != null && hasFailed) {
                    // In an outage, the dispatcher must count each error before the next one takes memory.
                    turn.cancel();
                } else if (turn != null) {
                    turn.run();
                    hasFailed = turn.attempts().error() != null;
                }
            }
        } finally {
            sizes.onTurnsTook((context.clock().nanoTime() - beginNs) / turns.length());
            context.signal().run();
        }
    }

    Backlog backlog() {
        return backlog;
    }

    boolean isRetry() {
        return isRetry;
    }

    boolean isIsolated() {
        return isIsolated;
    }

    /** Returns whether the executor has run the task in this thread. */
    boolean hasRunHere() {
        return worker == Thread.currentThread();
    }

    int size() {
        return turns.length();
    }

    /** Returns null if the turn has been removed. */
    @Nullable
    Turn turn(int index) {
        return turns.get(index);
    }

    void remove(int index) {
        turns.lazySet(index, null);
    }

    Stream<Turn> turns() {
        return IntStream.range(0, turns.length()).mapToObj(turns::get).filter(Objects::nonNull);
    }

    /** Returns whether the task has or waits for a worker. A turn that waits for acknowledgements needs none. */
    boolean needsWorker() {
        for (int i = turns.length() - 1; i >= 0; i--) {
            final Turn turn = turns.get(i);
            if (turn != null && turn.needsWorker()) {
                return true;
            }
        }
        return false;
    }

    /** Ends a task that the executor has not accepted. */
    void reject(Throwable cause) {
        for (int i = 0; i < turns.length(); i++) {
            Objects.requireNonNull(turns.get(i)).reject(cause);
        }
    }

    boolean isPastSlice(long nowNs) {
        return nowNs - startNs >= SLICE_NS;
    }

    /** Returns whether the dispatcher has an outcome to apply. It leaves a task alone that is about to end. */
    boolean hasOutcome(long nowNs) {
        if (!isPastSlice(nowNs) && needsWorker()) {
            return false;
        }
        for (int i = 0; i < turns.length(); i++) {
            final Turn turn = turns.get(i);
            if (turn != null && turn.hasEnded()) {
                return true;
            }
        }
        return false;
    }

    /** Ends the running turn after its record. Those behind it end at once, so that a slow key does not hold them. */
    void stop() {
        for (int i = 0; i < turns.length(); i++) {
            final Turn turn = turns.get(i);
            if (turn != null && i == 0) {
                turn.stop();
            } else if (turn != null && turn.needsWorker()) {
                turn.cancel();
                sizes.turnNs = turn.needsWorker() ? sizes.turnNs : SLICE_NS;
            }
        }
    }
}
