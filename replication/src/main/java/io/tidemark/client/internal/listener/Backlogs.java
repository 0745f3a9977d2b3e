package io.tidemark.client.internal.listener;

import io.tidemark.client.Consumer;
import io.tidemark.client.GroupPositions;
import io.tidemark.client.ListenerStatus;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.RecordHandler;
import io.tidemark.client.RecordView;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.log.TopicPartition;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The backlogs of a listener. Gives them turns, and keeps their memory within the listener's share. Only the
 * dispatcher's thread uses it, except where noted.
 */
final class Backlogs implements RecordHandler {
    /** After this long, a turn ends with its current record, so that other partitions get the worker. */
    static final long SLICE_NS = TimeUnit.MILLISECONDS.toNanos(50);

    /** A record that was dropped is normally fetched again within this time. */
    private static final long REFETCH_NS = TimeUnit.MILLISECONDS.toNanos(500);

    /** The most workers that replace those of overdue turns. */
    private static final int SPARE_WORKERS = 64;

    private static final long PARTITION_BYTES_MIN = 64 * 1024;
    private static final long PARTITION_BYTES_MAX = 4 * 1024 * 1024;

    /** Leaves a record with the consumer, which delivers it again. */
    static final class FullException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        FullException() {
            super(null, null, false, false);
        }
    }

    private final Turn.Context context;
    private final ListenerSettings settings;
    private final Executor executor;
    private final ListenerReport report;
    private final Commits commits;
    private final Isolation isolation;
    private final ToIntFunction<TopicPartition> leaderEpochs;

    /** Also has revoked partitions, whose abandoned turn must end before they get another. Any thread may read it. */
    private final Map<TopicPartition, Backlog> known = new ConcurrentHashMap<>();

    /** Any thread may read it. */
    private volatile List<Backlog> assigned = List.of();

    /** The place of each backlog in {@link #assigned}. */
    private final Map<Backlog, Integer> places = new HashMap<>();

    // A step looks only at these two, so that quiet partitions cost it nothing.
    /** The assigned backlogs that are not {@link Backlog#isQuiet quiet}, by their place. */
    private final NavigableMap<Integer, Backlog> active = new TreeMap<>();

    /** Includes all known backlogs that have a turn. */
    private final Set<Backlog> withTurn = new LinkedHashSet<>();

    /** The partitions of the retry topic in the last assignment. */
    private List<Backlog> delays = List.of();

    private @Nullable Consumer consumer;
    private @Nullable Backlog last;
    private int next;
    private long usedBytes;
    private long shareBytes;
    private long partitionBytes;

    /** The partitions that have a turn or are ready for one. */
    private int busy;

    private int spareWorkers;

    /** Written before the isolation is read, so that its holder sees a turn that is about to begin. */
    private volatile boolean isStarting;

    /** Replaces the mark of the last isolated turn. Until then, a crash would count against its record. */
    private CompletableFuture<?> isolatedCommit = CompletableFuture.completedFuture(true);

    Backlogs(
            Turn.Context context,
            Executor executor,
            ListenerReport report,
            Commits commits,
            Isolation isolation,
            ToIntFunction<TopicPartition> leaderEpochs) {
        this.context = context;
        this.settings = context.settings();
        this.executor = executor;
        this.report = report;
        this.commits = commits;
        this.isolation = isolation;
        this.leaderEpochs = leaderEpochs;
    }

    /** Thread-safe. */
    List<Backlog> assigned() {
        return assigned;
    }

    /** Returns whether this thread runs a handler of the listener. Thread-safe. */
    boolean isWorker(Thread thread) {
        return turns().anyMatch(turn -> turn.isRunBy(thread));
    }

    /** Returns whether a handler may be running that is not overdue. Thread-safe. */
    boolean isWorking(long nowNs) {
        return isStarting || turns().anyMatch(turn -> !turn.hasEnded() && !turn.isOverdue(nowNs));
    }

    /** Returns the overdue turns that hold up an assigned partition. Thread-safe. */
    List<ListenerStatus.Failure> overdue(long nowNs) {
        final boolean lacksWorkers =
                turns().filter(turn -> turn.isOverdue(nowNs)).count() > SPARE_WORKERS;
        return (lacksWorkers ? turns() : assigned.stream().map(Backlog::turn).filter(Objects::nonNull))
                .filter(turn -> turn.isOverdue(nowNs))
                .map(turn -> turn.asFailure(nowNs))
                .toList();
    }

    int threadsMax() {
        return settings.workers() + spareWorkers;
    }

    private Stream<Turn> turns() {
        return known.values().stream().map(Backlog::turn).filter(Objects::nonNull);
    }

    void assign(Consumer owner, Collection<TopicPartition> partitions) {
        owner.resume(partitions);
        consumer = owner;
        assigned = partitions.stream()
                .map(name -> known.computeIfAbsent(name, key -> new Backlog(name, context)))
                .toList();
        assigned.forEach(backlog -> backlog.onAssigned(leaderEpochs.applyAsInt(backlog.name())));
        places.clear();
        active.clear();
        for (Backlog backlog : assigned) {
            places.put(backlog, active.size());
            active.put(active.size(), backlog);
        }
        delays = assigned.stream().filter(Backlog::holdsCopies).toList();
        known.values().removeIf(backlog -> backlog.turn() == null && !places.containsKey(backlog));
    }

    /** Reads the marks of new partitions. One that has a position has no open transaction for which this would wait. */
    void readCommitted(long nowNs) {
        if (settings.deadLetters() == null || active.values().stream().noneMatch(Backlog::needsCommitted)) {
            return;
        }
        final Consumer owner = Objects.requireNonNull(consumer);
        final List<TopicPartition> names = owner.groupPositions().offsets().keySet().stream()
                .filter(name -> get(name).needsCommitted())
                .toList();
        final Map<TopicPartition, OffsetAndMetadata> offsets = names.isEmpty() ? Map.of() : owner.committed(names);
        names.forEach(name -> get(name).onCommittedRead(offsets.get(name), report, nowNs));
    }

    /** Stops the turns after their current records. Returns whether all have ended. */
    boolean cancelTurns() {
        turns().forEach(Turn::cancel);
        return turns().allMatch(turn -> turn.hasEnded() || turn.isAbandoned());
    }

    /** Drops the records, and abandons the turns that have not ended. Returns the number of interrupted handlers. */
    int revoke(long nowNs) {
        isolation.release(this);
        int interrupted = 0;
        for (Backlog backlog : known.values()) {
            final Turn turn = backlog.turn();
            interrupted += turn != null && turn.abandon(nowNs) ? 1 : 0;
            backlog.clear();
        }
        assigned = List.of();
        places.clear();
        active.clear();
        last = null;
        usedBytes = 0;
        return interrupted;
    }

    /** Returns a backlog for the caller to change, so the next step looks at it. */
    Backlog get(TopicPartition partition) {
        final Backlog backlog = Objects.requireNonNull(known.get(partition));
        final Integer place = places.get(backlog);
        if (place != null) {
            active.put(place, backlog);
        }
        return backlog;
    }

    @Override
    public void onRecord(RecordView record) {
        if (isFull()) {
            throw new FullException();
        }
        Backlog backlog = last;
        if (backlog == null
                || backlog.name().partition() != record.partition()
                || !backlog.name().topic().equals(record.topic())) {
            backlog = get(new TopicPartition(record.topic(), record.partition()));
            last = backlog;
        }
        final boolean wasEmpty = backlog.isEmpty();
        usedBytes += backlog.add(record.toRecord(), Objects.requireNonNull(consumer));
        busy += wasEmpty && backlog.turn() == null ? 1 : 0;
        if (isFull()) {
            // Ends the poll. A pause would let the consumer discard what it has fetched.
            Objects.requireNonNull(consumer).wakeup();
        } else if (backlog.hasEnough(partitionBytes) || usedBytes >= shareBytes) {
            backlog.pause(Objects.requireNonNull(consumer), true);
        }
    }

    @Override
    public void onMarker(String topic, int partition, long offset) {
        get(new TopicPartition(topic, partition)).onMarker();
    }

    /** A worker that would be idle may have one record above the share, so that large records stop no other worker. */
    boolean isFull() {
        return usedBytes >= shareBytes && busy >= threadsMax();
    }

    /**
     * Applies the turns that have ended.
     *
     * @throws Outputs.UnknownOutcomeException if only the group's offsets can tell where a partition continues
     */
    void endTurns(long nowNs) {
        withTurn.removeIf(backlog -> backlog.turn() == null);
        int overdue = 0;
        for (Backlog backlog : withTurn) {
            final Turn turn = backlog.turn();
            if (turn != null && turn.hasEnded()) {
                backlog.endTurn(turn, report, nowNs);
                delays.forEach(delay -> delay.onTimeUsed(backlog, nowNs - turn.startNs()));
                final Throwable failure = turn.isAbandoned() ? null : turn.sendFailure();
                if (failure instanceof Outputs.UnknownOutcomeException unknown) {
                    throw unknown;
                } else if (failure instanceof Error error && settings.isTransactional()) {
                    // The error may have followed the commit.
                    throw new Outputs.UnknownOutcomeException(error);
                }
                replaceMark(backlog, turn);
            } else if (turn != null && nowNs - turn.startNs() >= SLICE_NS) {
                turn.stop();
                if (turn.isOverdue(nowNs)) {
                    overdue++;
                    turn.logOverdue(report, nowNs);
                }
            }
        }
        spareWorkers = Math.min(overdue, SPARE_WORKERS);
    }

    /** Commits at once after a step whose mark could blame its record. A transactional step has done that itself. */
    private void replaceMark(Backlog backlog, Turn ended) {
        final boolean isUrgent = ended.isIsolated() || (ended.isStep() && ended.finished() == 0);
        if (isUrgent && !ended.isAbandoned() && !settings.isTransactional()) {
            final Map<TopicPartition, OffsetAndMetadata> offsets = committable(false);
            offsets.keySet().retainAll(Set.of(backlog.name()));
            final CompletableFuture<?> commit = Objects.requireNonNull(consumer).commitAsync(offsets);
            isolatedCommit = ended.isIsolated() ? commit : isolatedCommit;
        }
    }

    private int freeWorkers() {
        int free = context.handling().isPaused().get() ? 0 : threadsMax();
        for (Backlog backlog : withTurn) {
            final Turn turn = backlog.turn();
            free -= turn != null && turn.needsWorker() ? 1 : 0;
        }
        return free;
    }

    /** Starts an isolated turn if a partition needs one, and otherwise as many turns as there are free workers. */
    void startTurns(long nowNs) {
        final int free = freeWorkers();
        boolean isIsolating = !isolatedCommit.isDone();
        boolean hasSuspect = false;
        for (Backlog backlog : active.values()) {
            final Turn turn = backlog.turn();
            isIsolating |= turn != null && turn.isIsolated() && !turn.isOverdue(nowNs);
            hasSuspect |= free > 0 && backlog.isSuspect() && backlog.isReady(nowNs);
        }
        if (isIsolating || hasSuspect) {
            if (isolation.acquire(this, nowNs) && !isIsolating) {
                start(1, true, nowNs);
            }
            return;
        }
        isolation.release(this);
        isStarting = true;
        try {
            start(isolation.isHeld() ? 0 : free, false, nowNs);
        } finally {
            isStarting = false;
        }
    }

    /** Gives workers to the ready partitions in rotation. */
    private void start(int workers, boolean isIsolated, long nowNs) {
        int free = workers;
        GroupPositions positions = null;
        for (int left = active.size(), place = next - 1; left > 0 && free > 0; left--) {
            place = Objects.requireNonNullElse(active.higherKey(place), active.firstKey());
            final Backlog backlog = Objects.requireNonNull(active.get(place));
            if (mayStart(backlog, nowNs) && backlog.isSuspect() == isIsolated) {
                if (positions == null && settings.isTransactional()) {
                    positions = Objects.requireNonNull(consumer).groupPositions();
                }
                withTurn.add(backlog);
                submit(backlog.name(), backlog.beginTurn(positions, nowNs));
                next = place + 1;
                free--;
            }
        }
    }

    /** Retries that owe time get only a worker that new records do not need. */
    private boolean mayStart(Backlog backlog, long nowNs) {
        final boolean isReady = backlog.isReady(nowNs);
        if (isReady && backlog.owesTime() && !backlog.isSuspect()) {
            return active.values().stream()
                            .filter(other -> other.hasNewWork(nowNs))
                            .count()
                    < freeWorkers();
        }
        return isReady;
    }

    private void submit(TopicPartition name, Turn turn) {
        try {
            final CrashSearch.Mark mark = turn.mark();
            if (mark != null && !settings.isTransactional() && (mark.isStep() || !commits.hasStored(name))) {
                turn.awaitMark(Objects.requireNonNull(consumer).commitAsync(Map.of(name, mark.position())));
            }

            executor.execute(turn);
        } catch (RuntimeException | Error e) {
            turn.reject(e);
        }
    }

    /** Pauses and resumes partitions for the next poll. Returns how long that poll may wait. */
    long limit(long bytesMax, long nowNs) {
        final Collection<Backlog> all = active.values();
        shareBytes = bytesMax;
        // Each worker can have a full backlog, and there is still room for the records of other partitions.
        final int parts = Math.min(assigned.size(), threadsMax()) + 1;
        partitionBytes = Math.max(PARTITION_BYTES_MIN, Math.min(PARTITION_BYTES_MAX, shareBytes / parts));
        final boolean evicts = usedBytes >= shareBytes;
        long waitNs = Deadlines.FOREVER_NS;
        usedBytes = 0;
        busy = 0;
        for (Backlog backlog : all) {
            if (evicts) {
                backlog.evict(Objects.requireNonNull(consumer), nowNs);
            }
            usedBytes += backlog.bytes();
            final Retry retry = backlog.retry();
            if (backlog.turn() != null || backlog.isReady(nowNs)) {
                busy++;
                waitNs = Math.min(waitNs, SLICE_NS);
            } else if (backlog.isBackingOff(nowNs)) {
                waitNs = Math.min(waitNs, backlog.waitNs(nowNs));
            } else if (retry != null) {
                forgetPassedRetry(backlog, retry, nowNs);
            }
        }
        // Above the share, only an empty backlog gets a record.
        final long limitBytes = usedBytes >= shareBytes && !isFull() ? 2 : partitionBytes;
        for (Backlog backlog : all) {
            backlog.limit(Objects.requireNonNull(consumer), limitBytes, leaderEpochs, nowNs);
        }
        all.removeIf(Backlog::isQuiet);
        last = null;
        report.usedBytes(usedBytes);
        return waitNs;
    }

    /** The record of an empty backlog's retry may have been deleted, or finished by another member. */
    private void forgetPassedRetry(Backlog backlog, Retry retry, long nowNs) {
        if (Deadlines.passed(nowNs, retry.dueNs() + REFETCH_NS)) {
            final OffsetAndMetadata position =
                    Objects.requireNonNull(consumer).groupPositions().offsets().get(backlog.name());
            if (position != null) {
                backlog.forgetRetryUnlessAt(position.offset());
            }
        }
    }

    /** Returns whether a turn has ended, or a free worker has work, so that the dispatcher must not wait. */
    boolean needsStep(long nowNs) {
        for (Backlog backlog : withTurn) {
            final Turn turn = backlog.turn();
            if (turn != null && turn.hasEnded()) {
                return true;
            }
        }
        boolean hasReady = false;
        for (Backlog backlog : active.values()) {
            hasReady |= mayStart(backlog, nowNs);
        }
        return hasReady && !isolation.isHeld() && freeWorkers() > 0;
    }

    /** Returns the offsets to commit; see {@link Backlog#committable}. */
    Map<TopicPartition, OffsetAndMetadata> committable(boolean isLast) {
        final Map<TopicPartition, OffsetAndMetadata> positions = consumer == null || assigned.isEmpty()
                ? Map.of()
                : consumer.groupPositions().offsets();
        final Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        for (Backlog backlog : assigned) {
            final OffsetAndMetadata position = positions.get(backlog.name());
            final OffsetAndMetadata offset = position == null ? null : backlog.committable(position, isLast);
            if (offset != null) {
                offsets.put(backlog.name(), offset);
            }
        }
        return offsets;
    }
}
