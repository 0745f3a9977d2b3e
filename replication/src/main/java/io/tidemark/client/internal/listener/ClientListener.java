package io.tidemark.client.internal.listener;

import io.tidemark.client.Listener;
import io.tidemark.client.ListenerStatus;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.log.thread.Runner;
import io.tidemark.metrics.internal.SnapshotBuilder;
import io.tidemark.text.LogText;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The threads of one listener, from one start to the next stop. Thread-safe. */
final class ClientListener {
    private static final Logger LOG = LoggerFactory.getLogger(Listener.class);

    /** After its handlers, a listener needs at most this long to commit, leave and close its producers. */
    private static final long LEAVE_NS = TimeUnit.SECONDS.toNanos(15);

    private static final long CLOSE_POLL_NS = 1_000_000;

    private final Listeners owner;
    private final ListenerSettings settings;
    private final ListenerReport report;
    private final Dispatcher dispatcher;
    private final Workers ownWorkers;
    private final Thread thread;
    private volatile boolean isClosed;

    ClientListener(Listeners owner, ListenerSettings settings, Handling<?> handling) {
        this.owner = owner;
        this.settings = settings;
        this.report = new ListenerReport(settings, owner.clock().nanoTime());
        final String name = "tidemark-listener-" + LogText.escape(settings.group());
        this.ownWorkers = new Workers(name + "-worker", () -> backlogs().tasks().threadsMax());
        this.dispatcher = new Dispatcher(
                owner, settings, handling, Objects.requireNonNullElse(settings.executor(), ownWorkers), report);
        final Runner runner = new Runner(name);
        this.thread = runner.newThread(() -> dispatcher.run(runner), () -> cleanUp(runner.failure()));
        thread.setDaemon(false);
    }

    void start() {
        try {
            thread.start();
        } catch (RuntimeException | Error e) {
            isClosed = true;
            cleanUp(null);
            throw e;
        }
    }

    private void cleanUp(@Nullable Throwable failure) {
        try {
            dispatcher.cleanUp();
        } finally {
            ownWorkers.close();
            report.onEnded(isClosed ? null : failure);
            if (isClosed) {
                owner.remove(this);
            }
        }
    }

    /** See {@link Scheduler#isWorking}. */
    boolean isWorking(long nowNs) {
        return dispatcher.scheduler().isWorking(nowNs);
    }

    private Backlogs backlogs() {
        return dispatcher.backlogs();
    }

    boolean isClosed() {
        return isClosed;
    }

    ListenerStatus status() {
        final long nowNs = owner.clock().nanoTime();
        final List<Backlog> assigned = backlogs().assigned();
        final Map<Backlog, ListenerStatus.Failure> hung =
                new HashMap<>(backlogs().tasks().overdue(assigned, nowNs));
        final List<ListenerStatus.Failure> failures = new ArrayList<>();
        final boolean otherKeysRun =
                settings.isOrderedByKey() && backlogs().tasks().hasSpareWorkers(nowNs);
        assigned.forEach(backlog -> backlog.addFailures(failures, hung.remove(backlog), otherKeysRun, nowNs));
        failures.addAll(hung.values());
        final List<Integer> partitions = assigned.stream()
                .filter(backlog -> !backlog.holdsCopies())
                .map(backlog -> backlog.name().partition())
                .sorted()
                .toList();
        return report.status(partitions, failures, dispatcher.retries().denial(), nowNs);
    }

    long waiting() {
        return dispatcher.retries().waiting()
                + backlogs().assigned().stream()
                        .mapToLong(backlog -> backlog.ordering().delayedKeys())
                        .sum();
    }

    void addMetrics(SnapshotBuilder snapshot) {
        report.addMetrics(snapshot, status(), waiting());
        if (settings.isOrderedByKey()) {
            final List<Ordering> all =
                    backlogs().assigned().stream().map(Backlog::ordering).toList();
            report.addKeyMetrics(
                    snapshot,
                    all.stream().mapToLong(Ordering::openKeys).sum(),
                    all.stream().mapToLong(Ordering::failingKeys).sum());
        }
    }

    void close() {
        beginClose(Deadlines.FOREVER_NS);
        awaitClosed(Deadlines.after(owner.clock().nanoTime(), settings.stopTimeoutNs() + LEAVE_NS));
    }

    /** Gives the running handlers this long, but no more than the stop timeout. */
    void beginClose(long timeoutNs) {
        isClosed = true;
        dispatcher.beginClose(Math.min(timeoutNs, settings.stopTimeoutNs()));
    }

    /** Returns at once on a thread that the close waits for. Keeps the interrupt status. */
    void awaitClosed(long deadlineNs) {
        final Thread caller = Thread.currentThread();
        if (caller == thread || owner.isClientThread() || backlogs().tasks().isWorker(caller)) {
            return;
        }
        // An earlier interrupt, as in a task that is shutting down, must not cost the commit. A new one ends the wait.
        final boolean isInterrupted = Thread.interrupted();
        // Up to JDK 23, a virtual thread in a join keeps the carrier that the handlers may need.
        while (thread.isAlive()
                && !caller.isInterrupted()
                && !Deadlines.passed(owner.clock().nanoTime(), deadlineNs)) {
            LockSupport.parkNanos(CLOSE_POLL_NS);
        }
        if (thread.isAlive()) {
            LOG.warn("the listener has not closed yet, and continues in the background: {}", settings.describe());
        } else {
            owner.remove(this);
        }
        if (isInterrupted) {
            caller.interrupt();
        }
    }
}
