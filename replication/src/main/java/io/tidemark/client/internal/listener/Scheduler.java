package io.tidemark.client.internal.listener;

import io.tidemark.client.GroupPositions;
import io.tidemark.client.internal.listener.Ordering.Work;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Gives a listener's free workers to its partitions in rotation, and applies the turns that have ended. Only the
 * dispatcher's thread uses it, except where noted.
 */
final class Scheduler {
    private final Backlogs backlogs;
    private final Turn.Context context;
    private final ListenerSettings settings;
    private final Executor executor;
    private final Commits commits;
    private final Isolation isolation;
    private final WorkerTasks tasks;
    private final WorkerTask.Sizes taskSizes;

    /** The place of the partition that is next in the rotation. */
    private int next;

    /** Written before the isolation is read, so that its holder sees a turn that is about to begin. */
    private volatile boolean isStarting;

    /** Replaces the mark of the last isolated turn. Until then, a crash would count against its record. */
    private CompletableFuture<?> isolatedCommit = CompletableFuture.completedFuture(true);

    // What the turns that have just ended need.
    private final Set<Backlog> staleMarks = new HashSet<>();
    private boolean hasEndedIsolation;

    Scheduler(Backlogs backlogs, Turn.Context context, Executor executor, Commits commits, Isolation isolation) {
        this.backlogs = backlogs;
        this.context = context;
        this.settings = context.settings();
        this.executor = executor;
        this.commits = commits;
        this.isolation = isolation;
        this.tasks = backlogs.tasks();
        this.taskSizes = new WorkerTask.Sizes(settings.workers());
    }

    /** Returns whether a handler may be running that is not overdue. Thread-safe. */
    boolean isWorking(long nowNs) {
        return isStarting || tasks.turns().anyMatch(turn -> !turn.hasEnded() && !turn.isOverdue(nowNs));
    }

    /** Stops the turns after their current records. Returns whether all have ended. */
    boolean cancelTurns() {
        tasks.turns().forEach(Turn::cancel);
        return tasks.turns().allMatch(turn -> turn.hasEnded() || turn.isAbandoned());
    }

    /** Abandons the turns that have not ended, and drops the records. Returns the number of interrupted handlers. */
    int revoke(long nowNs) {
        isolation.release(this);
        staleMarks.clear();
        // First, so that no worker begins the next turn of its task when its handler is interrupted.
        cancelTurns();
        final int interrupted =
                tasks.turns().mapToInt(turn -> turn.abandon(nowNs) ? 1 : 0).sum();
        backlogs.revoke();
        return interrupted;
    }

    /**
     * Applies the turns that have ended.
     *
     * @throws Outputs.UnknownOutcomeException if only the group's offsets can tell where a partition continues
     */
    void endTurns(long nowNs) {
        hasEndedIsolation = false;
        tasks.endTurns((backlog, turn) -> endTurn(backlog, turn, nowNs), nowNs);
        if (!staleMarks.isEmpty()) {
            final CompletableFuture<?> commit = backlogs.commit(staleMarks);
            isolatedCommit = hasEndedIsolation ? commit : isolatedCommit;
            staleMarks.clear();
        }
    }

    private void endTurn(Backlog backlog, Turn turn, long nowNs) {
        backlog.ordering().endTurn(turn, nowNs);
        backlogs.onTimeUsed(backlog, nowNs - turn.startNs());
        if (turn.isAbandoned()) {
            return;
        }
        if (turn.sendFailure() instanceof Outputs.UnknownOutcomeException unknown) {
            throw unknown;
        } else if (turn.sendFailure() instanceof Error error && settings.isTransactional()) {
            // The error may have followed the commit.
            throw new Outputs.UnknownOutcomeException(error);
        }
        // A step stores a crash in advance. If the handler throws at record 40 and the process is killed during the
        // backoff, the next owner would count that crash against record 40. After an isolated turn, the same holds for
        // a crash in the handlers that were kept waiting. A transactional step has replaced its mark itself.
        if (!settings.isTransactional() && (turn.isIsolated() || (turn.isStep() && turn.finished() == 0))) {
            staleMarks.add(backlog);
            hasEndedIsolation |= turn.isIsolated();
        }
    }

    private int freeWorkers() {
        return (context.handling().isPaused().get() ? 0 : tasks.threadsMax()) - tasks.workersOf(task -> true);
    }

    /** Starts an isolated turn if a partition needs one, and otherwise as many tasks as there are free workers. */
    void startTurns(long nowNs) {
        final int free = freeWorkers();
        final boolean isIsolating = !isolatedCommit.isDone() || tasks.isIsolating(nowNs);
        if (isIsolating || (free > 0 && hasSuspect(nowNs))) {
            if (isolation.acquire(this, nowNs) && !isIsolating) {
                new Round(1, Work.SUSPECT, nowNs).run();
            }
            return;
        }
        isolation.release(this);
        isStarting = true;
        try {
            if (free > 0 && !isolation.isHeld()) {
                new Round(free, Work.ANY, nowNs).run();
            }
        } finally {
            isStarting = false;
        }
    }

    private boolean hasSuspect(long nowNs) {
        for (Backlog backlog : backlogs.active().values()) {
            if (backlog.ordering().has(Work.SUSPECT, nowNs)) {
                return true;
            }
        }
        return false;
    }

    /** Returns whether a turn has ended, or a free worker has work, so that the dispatcher must not wait. */
    boolean needsStep(long nowNs) {
        if (tasks.hasOutcome(nowNs)) {
            return true;
        }
        final int free = isolation.isHeld() ? 0 : freeWorkers();
        return free > 0 && (hasSuspect(nowNs) || new Round(free, Work.ANY, nowNs).hasWork());
    }

    /** One distribution of the free workers. */
    private final class Round {
        private final NavigableMap<Integer, Backlog> active = backlogs.active();
        private final Work wanted;
        private final long nowNs;

        /** The places of the partitions that may have work for a further worker. */
        private final ArrayDeque<Integer> again = new ArrayDeque<>(0);

        private final List<WorkerTask> needingMark = new ArrayList<>();
        private int free;

        /** The workers that have a copy or a failed record. Counted only if the listener is ordered by key. */
        private int retryWorkers;

        private @Nullable GroupPositions positions;

        Round(int workers, Work wanted, long nowNs) {
            this.free = workers;
            this.wanted = wanted;
            this.nowNs = nowNs;
            this.retryWorkers = settings.isOrderedByKey() ? tasks.workersOf(WorkerTask::isRetry) : 0;
        }

        boolean hasWork() {
            for (Backlog backlog : active.values()) {
                if (workFor(backlog) != null) {
                    return true;
                }
            }
            return false;
        }

        void run() {
            for (int left = active.size(), place = next - 1; left > 0 && free > 0; left--) {
                place = Objects.requireNonNullElse(active.higherKey(place), active.firstKey());
                start(place);
            }
            while (free > 0 && !again.isEmpty()) {
                start(again.remove());
            }
            if (!needingMark.isEmpty()) {
                submitWithMarks();
            }
        }

        /**
         * Returns what a partition may begin, or null. Retries are often slow timeouts: 64 of 10 s each would soon have
         * all of 64 workers. So once they owe time or have half of the workers, they get only a worker that new records
         * do not need.
         */
        private @Nullable Work workFor(Backlog backlog) {
            if (!backlog.ordering().has(wanted, nowNs)) {
                return null;
            }
            final boolean hadShare = backlog.owesTime() || 2 * retryWorkers >= settings.workers();
            if (wanted == Work.SUSPECT || !hadShare || workersWanted() < free) {
                return wanted;
            }
            return !backlog.holdsCopies() && backlog.ordering().has(Work.NEW, nowNs) ? Work.NEW : null;
        }

        private long workersWanted() {
            return active.values().stream()
                    .filter(backlog -> !backlog.holdsCopies())
                    .mapToLong(backlog -> backlog.ordering().workersWanted(nowNs))
                    .sum();
        }

        private void start(int place) {
            final Backlog backlog = Objects.requireNonNull(active.get(place));
            final Work work = workFor(backlog);
            final List<Turn> turns = work == null ? List.of() : beginTurns(backlog.ordering(), work);
            if (turns.isEmpty()) {
                return;
            }
            final WorkerTask task = new WorkerTask(backlog, turns, context, taskSizes);
            tasks.add(task);
            next = place + 1;
            free--;
            retryWorkers += settings.isOrderedByKey() && task.isRetry() ? 1 : 0;
            if (needsMark(backlog, turns.get(0))) {
                needingMark.add(task);
            } else {
                submit(task);
            }
            // After an executor has run a handler in this thread, the consumer must poll.
            if (settings.isOrderedByKey() && !task.hasRunHere()) {
                again.add(place);
            }
        }

        private List<Turn> beginTurns(Ordering ordering, Work work) {
            if (positions == null && settings.isTransactional()) {
                positions = backlogs.consumer().groupPositions();
            }
            final Turn first = ordering.beginTurn(work, positions, nowNs);
            if (first == null || !settings.isOrderedByKey() || first.isRetry() || first.mark() != null) {
                return first == null ? List.of() : List.of(first);
            }
            // A record waits behind another key only if every worker has as much to do.
            final int count = Math.min(taskSizes.turnsMax(), ordering.workersWanted(nowNs) / settings.workers());
            final List<Turn> turns = new ArrayList<>(Math.max(1, count));
            for (Turn turn = first; turn != null; ) {
                turns.add(turn);
                turn = turns.size() < count ? ordering.beginTurn(Work.NEW, null, nowNs) : null;
            }
            return turns;
        }

        private boolean needsMark(Backlog backlog, Turn turn) {
            final CrashSearch.Mark mark = turn.mark();
            return mark != null && !settings.isTransactional() && (mark.isStep() || !commits.hasStored(backlog.name()));
        }

        /** One commit stores the marks of all these tasks. */
        private void submitWithMarks() {
            CompletableFuture<?> commit;
            try {
                commit = backlogs.commit(
                        needingMark.stream().map(WorkerTask::backlog).collect(Collectors.toSet()));
            } catch (RuntimeException | Error e) {
                commit = CompletableFuture.failedFuture(e);
            }
            for (WorkerTask task : needingMark) {
                Objects.requireNonNull(task.turn(0)).awaitMark(commit);
                submit(task);
            }
        }
    }

    private void submit(WorkerTask task) {
        try {
            executor.execute(task);
        } catch (RuntimeException | Error e) {
            task.reject(e);
        }
    }
}
