package io.tidemark.fetch;

import io.tidemark.transport.Connection;
import io.tidemark.wire.ErrorCode;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Queues a lane's loads and passes a few at a time to the loader threads. Owned by the lane.
 *
 * <p>The kinds take turns, and so do the connections within a kind. A connection runs one load of a kind at a time,
 * oldest first. One thread is reserved for urgent loads. A client's loads count against the reply budget; a follower
 * has one per partition.
 */
public final class LoadScheduler {
    /** The loads that a lane runs at once. */
    public static final int RUNNING_MAX = 3;

    static final int CLIENT_LOADS_MAX = 4096;

    /** The estimate for a queued load. */
    private static final int LOAD_BYTES = 192;

    private static final long SLOW_NS = 10_000_000_000L;
    private static final List<Kind> KINDS = List.of(Kind.values());

    /** Who waits for a load. */
    public enum Kind {
        /** An in-sync follower or a lane service, for which other clients wait in turn. */
        URGENT,
        /** A follower outside the ISR. */
        CATCH_UP,
        CLIENT
    }

    /** The connection is null for the lane's own loads. */
    private record Source(Kind kind, @Nullable Connection connection) {}

    /** A source's loads by key. The first may be running. */
    private record LoadQueue(Source source, Map<Object, Load> loads) {}

    private record Running(LoadQueue queue, Object key, Load load, long startNs, long number) {}

    private final Executor threads;
    private final Runnable wakeUp;
    private final LongSupplier clock;
    private final Consumer<String> warnings;
    private final Map<Source, LoadQueue> queues = new LinkedHashMap<>();
    /** The queues that have loads, but no running one. */
    private final Map<Kind, ArrayDeque<LoadQueue>> turns = new EnumMap<>(Kind.class);

    private final List<Running> running = new ArrayList<>(RUNNING_MAX);
    private volatile boolean hasResults;
    private volatile @Nullable Running oldestRunning;
    private long started;
    private int nextKind;
    private @Nullable Load reportedSlow;

    /** {@code wakeUp} runs on a loader thread, and must make the lane call {@link #poll}. */
    public LoadScheduler(Executor threads, Runnable wakeUp, LongSupplier clock, Consumer<String> warnings) {
        this.warnings = warnings;
        this.threads = threads;
        this.wakeUp = wakeUp;
        this.clock = clock;
        KINDS.forEach(kind -> turns.put(kind, new ArrayDeque<>()));
    }

    long nowNs() {
        return clock.getAsLong();
    }

    /** Returns null if a client may add a load, and otherwise the message for it. It may always have one. */
    public @Nullable String rejectLoad(Requester client) {
        LoadQueue queue = queues.get(new Source(Kind.CLIENT, client.connection()));
        if (queue == null) {
            return null;
        }
        return queue.loads.size() < CLIENT_LOADS_MAX
                ? client.rejectWait()
                : "too many reads of this connection wait for the disk: max=" + CLIENT_LOADS_MAX + "; retry";
    }

    /** Queues a load and returns it, unless the connection has an unfinished one with this key, which is returned. */
    public Load submit(Kind kind, @Nullable Connection connection, Object key, Load load) {
        Source source = new Source(kind, connection);
        LoadQueue queue = queues.get(source);
        if (queue == null) {
            queue = new LoadQueue(source, new LinkedHashMap<>());
            turns(kind).addLast(queue);
            queues.put(source, queue);
        }
        Load earlier = queue.loads.putIfAbsent(key, load);
        if (earlier == null) {
            charge(source, 1);
        }
        dispatch();
        warnIfSlow();
        return earlier == null ? load : earlier;
    }

    /** Thread-safe. */
    public boolean hasResults() {
        return hasResults;
    }

    /** Returns whether the oldest load is unfinished. A busy lane may take its result much later. Thread-safe. */
    public boolean isLoading() {
        Running oldest = oldestRunning;
        return oldest != null && !oldest.load.hasRun();
    }

    /** Returns a number that changes when the oldest load advances, or another takes its place. Thread-safe. */
    public long progress(ToLongFunction<Thread> diskCalls) {
        Running oldest = oldestRunning;
        return oldest == null ? 0 : (oldest.number << Integer.SIZE) + oldest.load.progress(diskCalls);
    }

    /** Completes the loads that have run, starts the next ones, and returns the number completed. */
    public int poll() {
        if (!hasResults) {
            return 0;
        }
        hasResults = false;
        int completed = 0;
        try {
            for (Running next = takeResult(); next != null; next = takeResult()) {
                completed++;
                if (remove(next)) {
                    next.load.complete();
                }
            }
            dispatch();
        } catch (RuntimeException | Error e) {
            // Other results may remain.
            hasResults = true;
            throw e;
        }
        return completed;
    }

    private @Nullable Running takeResult() {
        for (int i = 0; i < running.size(); i++) {
            if (running.get(i).load.hasRun()) {
                Running finished = running.remove(i);
                oldestRunning = running.isEmpty() ? null : running.get(0);
                return finished;
            }
        }
        return null;
    }

    /** Returns false if the load was dropped while it ran. */
    private boolean remove(Running finished) {
        LoadQueue queue = finished.queue;
        if (queue.loads.remove(finished.key) == null) {
            return false;
        }
        charge(queue.source, -1);
        if (queue.loads.isEmpty()) {
            queues.remove(queue.source);
        } else {
            turns(queue.source.kind).addLast(queue);
        }
        return true;
    }

    /** Drops the loads of a closed connection. */
    public void onClosed(Connection connection) {
        for (int i = 0; i < KINDS.size() && !queues.isEmpty(); i++) {
            LoadQueue queue = queues.get(new Source(KINDS.get(i), connection));
            if (queue != null) {
                drop(queue);
            }
        }
    }

    /** Drops all loads without waiting for the running ones. */
    public void abortAll(ErrorCode code) {
        for (LoadQueue queue : List.copyOf(queues.values())) {
            List<Load> dropped = List.copyOf(queue.loads.values());
            drop(queue);
            dropped.forEach(load -> load.onAborted(code));
        }
    }

    private void drop(LoadQueue queue) {
        queues.remove(queue.source);
        charge(queue.source, -queue.loads.size());
        queue.loads.clear();
        turns(queue.source.kind).removeIf(waiting -> waiting.loads.isEmpty());
    }

    private static void charge(Source source, int loads) {
        if (source.kind == Kind.CLIENT && source.connection != null) {
            source.connection.memory().add((long) loads * LOAD_BYTES);
        }
    }

    private ArrayDeque<LoadQueue> turns(Kind kind) {
        return Objects.requireNonNull(turns.get(kind));
    }

    private void dispatch() {
        int skipped = 0;
        while (running.size() < RUNNING_MAX && skipped < KINDS.size()) {
            Kind kind = KINDS.get(nextKind);
            nextKind = (nextKind + 1) % KINDS.size();
            if (turns(kind).isEmpty() || (kind != Kind.URGENT && countNotUrgent() == RUNNING_MAX - 1)) {
                skipped++;
            } else {
                skipped = 0;
                start(turns(kind).removeFirst());
            }
        }
    }

    private int countNotUrgent() {
        int count = 0;
        for (int i = 0; i < running.size(); i++) {
            count += running.get(i).queue.source.kind == Kind.URGENT ? 0 : 1;
        }
        return count;
    }

    private void start(LoadQueue queue) {
        if (queue.loads.isEmpty()) {
            // An allocation failed in submit.
            queues.remove(queue.source);
            return;
        }
        Map.Entry<Object, Load> first = queue.loads.entrySet().iterator().next();
        Load load = first.getValue();
        Runnable task = () -> execute(load);
        running.add(new Running(queue, first.getKey(), load, nowNs(), ++started));
        oldestRunning = running.get(0);
        try {
            threads.execute(task);
        } catch (RejectedExecutionException | OutOfMemoryError noThread) {
            // A delayed lane is better than a reader without records.
            task.run();
        }
    }

    private void execute(Load load) {
        try {
            load.execute();
        } finally {
            hasResults = true;
            wakeUp.run();
        }
    }

    private void warnIfSlow() {
        Running oldest = running.isEmpty() ? null : running.get(0);
        if (oldest != null && nowNs() - oldest.startNs > SLOW_NS && !oldest.load.equals(reportedSlow)) {
            reportedSlow = oldest.load;
            warnings.accept("A read still waits for the disk: " + oldest.load + ", waitedMs="
                    + (nowNs() - oldest.startNs) / 1_000_000 + "; check the disk");
        }
    }
}
