package io.tidemark.client.internal.listener;

import io.tidemark.client.ListenerStatus;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The tasks of a listener that have a turn whose outcome is not applied, also those of revoked partitions. Only the
 * dispatcher's thread uses it, except where noted.
 */
final class WorkerTasks {
    /** The most workers that replace those of overdue turns. */
    private static final int SPARE_WORKERS = 64;

    private static final Comparator<Turn> OLDEST_FIRST =
            Comparator.comparingLong(turn -> turn.records().get(0).offset());

    private final ListenerSettings settings;
    private final ListenerReport report;
    private final Queue<WorkerTask> tasks = new ConcurrentLinkedQueue<>();
    private int spareWorkers;

    WorkerTasks(ListenerSettings settings, ListenerReport report) {
        this.settings = settings;
        this.report = report;
    }

    void add(WorkerTask task) {
        tasks.add(task);
    }

    /** Thread-safe. */
    Stream<Turn> turns() {
        return tasks.stream().flatMap(WorkerTask::turns);
    }

    /** Returns whether this thread runs a handler of the listener. Thread-safe. */
    boolean isWorker(Thread thread) {
        return turns().anyMatch(turn -> turn.isRunBy(thread));
    }

    boolean hasTurnOf(Backlog backlog) {
        return tasks.stream().anyMatch(task -> task.backlog() == backlog);
    }

    int threadsMax() {
        return settings.workers() + spareWorkers;
    }

    /** Returns whether a spare worker replaces that of each overdue turn. Thread-safe. */
    boolean hasSpareWorkers(long nowNs) {
        return turns().filter(turn -> turn.isOverdue(nowNs)).count() <= SPARE_WORKERS;
    }

    /** Returns the number of workers that such tasks have or wait for. */
    int workersOf(Predicate<WorkerTask> isCounted) {
        int count = 0;
        for (WorkerTask task : tasks) {
            count += isCounted.test(task) && task.needsWorker() ? 1 : 0;
        }
        return count;
    }

    boolean isIsolating(long nowNs) {
        for (WorkerTask task : tasks) {
            if (task.isIsolated() && task.turns().anyMatch(turn -> !turn.isAbandoned() && !turn.isOverdue(nowNs))) {
                return true;
            }
        }
        return false;
    }

    boolean hasOutcome(long nowNs) {
        for (WorkerTask task : tasks) {
            if (task.hasOutcome(nowNs)) {
                return true;
            }
        }
        return false;
    }

    /** Passes each turn that has ended to the action, and stops those that have had their time. */
    void endTurns(BiConsumer<Backlog, Turn> action, long nowNs) {
        int overdue = 0;
        for (Iterator<WorkerTask> each = tasks.iterator(); each.hasNext(); ) {
            final WorkerTask task = each.next();
            if (task.isPastSlice(nowNs)) {
                task.stop();
            } else if (task.needsWorker()) {
                continue;
            }
            boolean isFinished = true;
            for (int i = 0; i < task.size(); i++) {
                final Turn turn = task.turn(i);
                if (turn != null && turn.hasEnded()) {
                    task.remove(i);
                    action.accept(task.backlog(), turn);
                } else if (turn != null) {
                    isFinished = false;
                    if (turn.isOverdue(nowNs)) {
                        overdue++;
                        turn.logOverdue(report, nowNs);
                    }
                }
            }
            if (isFinished) {
                each.remove();
            }
        }
        spareWorkers = Math.min(overdue, SPARE_WORKERS);
    }

    /**
     * Returns the oldest overdue turn of each assigned partition, and also of the revoked ones if their turns have used
     * up the spare workers. Thread-safe.
     */
    Map<Backlog, ListenerStatus.Failure> overdue(List<Backlog> assigned, long nowNs) {
        final List<Map.Entry<Backlog, Turn>> all = tasks.stream()
                .flatMap(task ->
                        task.turns().filter(turn -> turn.isOverdue(nowNs)).map(turn -> Map.entry(task.backlog(), turn)))
                .toList();
        return all.stream()
                .filter(entry -> all.size() > SPARE_WORKERS || assigned.contains(entry.getKey()))
                .collect(Collectors.toMap(
                        Map.Entry::getKey,
                        Map.Entry::getValue,
                        (one, other) -> OLDEST_FIRST.compare(one, other) <= 0 ? one : other))
                .entrySet()
                .stream()
                .collect(Collectors.toMap(
                        Map.Entry::getKey, entry -> entry.getValue().asFailure(nowNs)));
    }
}
