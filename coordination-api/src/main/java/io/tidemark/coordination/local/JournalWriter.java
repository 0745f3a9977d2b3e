package io.tidemark.coordination.local;

import io.tidemark.coordination.Change;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.internal.support.BackgroundFailures;
import io.tidemark.coordination.internal.support.Uninterruptibly;
import io.tidemark.coordination.thread.Runner;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * The group commit thread of a {@link LocalStore}. It fsyncs pending steps together and then runs their deferred
 * actions. Reads pass through the same queue, in lock order, so no client sees state that a crash could undo.
 *
 * <p>The store's lock guards the store state and all fields but the volatile ones. The journal is confined to the
 * thread.
 */
final class JournalWriter implements AutoCloseable {
    private static final long GROUP_SIZE_BYTES_MAX = 4L * 1024 * 1024;
    private static final long RETRY_NS = Duration.ofMillis(250).toNanos();
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(10);

    private final Journal journal;
    private final StoreState state;
    private final ReentrantLock lock;
    private final Condition changed;
    private final Runnable onFailure;
    private final Runnable onRecovery;
    private final Runner runner = new Runner("coordination-local-journal");
    private final Runnable announce = this::announce;
    private final Thread thread;
    private final Deque<Step> steps = new ConcurrentLinkedDeque<>();
    private List<Change> recorded = new ArrayList<>();
    private boolean closing;
    private boolean ended;
    /** Whether rewriting the journal repairs the failure. Confined to the thread. */
    private boolean isRecoverable;

    private long retryInNs = RETRY_NS;
    /** Written by the thread. */
    private volatile @Nullable Throwable failure;
    /** Whether the state may be wrong, so that the failure lasts until the store is reopened. Written by the thread. */
    private volatile boolean isPermanent;
    /** What interrupted a change of the state on another thread, until this one has seen it. */
    private volatile @Nullable Throwable aborted;

    private @Nullable Throwable unreported;
    private boolean mustEndSessions;

    /** The changes, resulting revision and deferred actions of one critical section. */
    private record Step(List<Change> changes, long revision, List<Runnable> after) {}

    /** Steps that are fsynced together. If present, the snapshot is written instead of their changes. */
    private record Group(List<Step> steps, @Nullable List<Entry> snapshot) {}

    JournalWriter(Journal journal, StoreState state, ReentrantLock lock, Runnable onFailure, Runnable onRecovery) {
        this.journal = journal;
        this.state = state;
        this.lock = lock;
        this.changed = lock.newCondition();
        this.onFailure = onFailure;
        this.onRecovery = onRecovery;
        this.thread = runner.newThread(this::run);
    }

    void start() {
        thread.start();
    }

    @Nullable
    Throwable failure() {
        return failure;
    }

    boolean isPermanent() {
        return isPermanent;
    }

    void record(List<Change> changes) {
        recorded.addAll(changes);
    }

    /**
     * Defers actions until all changes so far are durable. Returns false if the thread has stopped and the caller must
     * run them.
     */
    boolean defer(List<Runnable> after) {
        if (ended) {
            return false;
        }
        if (!recorded.isEmpty() || !after.isEmpty()) {
            steps.add(new Step(recorded, state.revision(), List.copyOf(after)));
            recorded = new ArrayList<>();
            changed.signalAll();
        }
        return true;
    }

    /** Fails the store, whose state may differ from its journal. Requires the lock. Does not allocate. */
    void abort(Throwable cause) {
        aborted = cause;
        changed.signalAll();
    }

    private void run() {
        boolean isRunning = true;
        while (isRunning) {
            try {
                isRunning = writeNextGroup();
            } catch (Throwable thrown) {
                // Keep running: this thread also fails the pending calls.
                if (Runner.isOutOfMemory(thrown)) {
                    Runner.pause();
                } else {
                    fail(thrown);
                }
            }
        }
        try {
            journal.close();
        } catch (IOException failed) {
            // All acknowledged writes are fsynced, and the OS releases the lock when the process exits.
            fail(failed);
        }
    }

    private boolean writeNextGroup() {
        while (isRecoverable && awaitRetry()) {
            recover();
        }
        Group group = take();
        Throwable cause = aborted;
        if (cause != null) {
            aborted = null;
            isPermanent = true;
            fail(cause);
        }
        try {
            runner.step();
            makeDurable(group);
        } catch (IOException failed) {
            fail(failed, true);
        } catch (Throwable failed) {
            fail(failed);
        }
        // Indexes, because an iterator needs memory.
        for (int i = 0; i < group.steps().size(); i++) {
            List<Runnable> after = group.steps().get(i).after();
            for (int j = 0; j < after.size(); j++) {
                runDeferred(after.get(j));
            }
        }
        return !group.steps().isEmpty() || cause != null;
    }

    /** Waits until the next recovery attempt is due. Returns false as soon as there is other work. */
    private boolean awaitRetry() {
        lock.lock();
        try {
            while (steps.isEmpty() && !closing && aborted == null) {
                if (retryInNs <= 0) {
                    retryInNs = RETRY_NS;
                    return true;
                }
                try {
                    retryInNs = changed.awaitNanos(retryInNs);
                } catch (InterruptedException ignored) {
                    // Only close() stops this thread.
                }
            }
            return false;
        } finally {
            lock.unlock();
        }
    }

    /** Writes the state to a new file, because a repeated fsync of the old one could falsely succeed. */
    private void recover() {
        long revision;
        List<Entry> snapshot;
        lock.lock();
        try {
            if (!steps.isEmpty()) {
                return;
            }
            revision = state.revision();
            snapshot = state.entries();
        } finally {
            lock.unlock();
        }
        try {
            journal.compact(revision, snapshot);
        } catch (IOException stillFailing) {
            return;
        }
        lock.lock();
        try {
            // If a lease expired meanwhile, try again: watches must get a snapshot before any further change.
            if (state.revision() == revision) {
                isRecoverable = false;
                failure = null;
                onRecovery.run();
            }
        } finally {
            lock.unlock();
        }
    }

    private void runDeferred(Runnable action) {
        try {
            action.run();
        } catch (Throwable thrown) {
            // A user's executor or handler threw, with unknown effects, so fail the store.
            fail(thrown);
            if (Runner.isOutOfMemory(thrown)) {
                repeat(action);
            }
        }
    }

    /** Failing has waited for memory, and a call still waits for this action. */
    private void repeat(Runnable action) {
        try {
            action.run();
        } catch (Throwable again) {
            fail(again);
        }
    }

    /** Waits for the next group, which is empty once the store is closed and drained. */
    private Group take() {
        lock.lock();
        try {
            while (steps.isEmpty() && !closing && aborted == null) {
                changed.awaitUninterruptibly();
            }
            List<Step> taken = new ArrayList<>();
            if (failure == null && journal.isCompactionDue() && !steps.isEmpty()) {
                // The snapshot includes every pending step, so all of them belong to this group.
                taken.addAll(steps);
                Group group = new Group(taken, state.entries());
                steps.clear();
                return group;
            }
            long sizeBytes = 0;
            for (Step step : steps) {
                if (sizeBytes >= GROUP_SIZE_BYTES_MAX) {
                    break;
                }
                taken.add(step);
                for (Change change : step.changes()) {
                    sizeBytes += JournalFrame.sizeBytes(change);
                }
            }
            // Removed last, so that this can be repeated if memory runs out.
            Group group = new Group(taken, null);
            for (int i = 0; i < taken.size(); i++) {
                steps.remove();
            }
            ended = taken.isEmpty() && aborted == null;
            return group;
        } finally {
            lock.unlock();
        }
    }

    private void makeDurable(Group group) throws IOException {
        List<Change> changes = new ArrayList<>();
        group.steps().forEach(step -> changes.addAll(step.changes()));
        if (failure != null || (changes.isEmpty() && group.snapshot() == null)) {
            return;
        }
        long revision = group.steps().get(group.steps().size() - 1).revision();
        if (group.snapshot() == null) {
            journal.append(revision, changes);
        } else {
            journal.compact(revision, group.snapshot());
        }
    }

    private void fail(Throwable cause) {
        fail(cause, Runner.isOutOfMemory(cause));
    }

    private void fail(Throwable cause, boolean mayPass) {
        isPermanent = isPermanent || !mayPass;
        isRecoverable = !isPermanent;
        if (failure == null) {
            failure = cause;
            mustEndSessions = true;
        }
        unreported = cause;
        runner.cleanUp(announce);
    }

    private void announce() {
        if (mustEndSessions) {
            onFailure.run();
            mustEndSessions = false;
        }
        if (unreported != null) {
            BackgroundFailures.report("the journal of a local: store", unreported);
            unreported = null;
        }
    }

    /** Drains the pending steps and stops the thread, waiting for a bounded time. */
    @Override
    public void close() {
        lock.lock();
        try {
            closing = true;
            changed.signalAll();
        } finally {
            lock.unlock();
        }
        if (Thread.currentThread() != thread) {
            Uninterruptibly.join(thread, CLOSE_TIMEOUT);
        }
    }
}
