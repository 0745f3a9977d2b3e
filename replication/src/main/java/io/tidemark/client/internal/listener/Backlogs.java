package io.tidemark.client.internal.listener;

import io.tidemark.client.Consumer;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.RecordHandler;
import io.tidemark.client.RecordView;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.log.TopicPartition;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The backlogs of a listener. Passes the polled records to them, and keeps their memory within the listener's share.
 * Only the dispatcher's thread uses it, except where noted.
 */
final class Backlogs implements RecordHandler {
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
    private final ListenerReport report;
    private final Function<String, @Nullable TopicDescription> topics;
    private final WorkerTasks tasks;
    private final long excessBytesMax;
    private final KeyBudget keyBudget;

    /** Also has revoked partitions, whose abandoned turn must end before they get another. */
    private final Map<TopicPartition, Backlog> known = new HashMap<>();

    /** Any thread may read it. */
    private volatile List<Backlog> assigned = List.of();

    /** The place of each backlog in {@link #assigned}. */
    private final Map<Backlog, Integer> places = new HashMap<>();

    /** The assigned backlogs that are not {@link Backlog#isQuiet quiet}, by their place. A step looks at no other. */
    private final NavigableMap<Integer, Backlog> active = new TreeMap<>();

    /** The partitions of the retry topic in the last assignment. */
    private List<Backlog> delays = List.of();

    private @Nullable Consumer consumer;
    private @Nullable Backlog last;
    private boolean needsCommitted;
    private long usedBytes;
    private long shareBytes;
    private long partitionBytes;

    /** The turns that are running or could begin. */
    private long busy;

    Backlogs(
            Turn.Context context,
            ListenerReport report,
            Function<String, @Nullable TopicDescription> topics,
            long heapBytes,
            AtomicInteger clientSlept) {
        this.excessBytesMax = context.settings().isOrderedByKey() ? heapBytes / 4 : Long.MAX_VALUE;
        this.context = context;
        this.report = report;
        this.topics = topics;
        this.keyBudget = new KeyBudget(
                context.settings().workers(),
                heapBytes,
                clientSlept,
                context.clock().nanoTime());
        this.tasks = new WorkerTasks(context.settings(), report);
    }

    /** Thread-safe. */
    List<Backlog> assigned() {
        return assigned;
    }

    /** Thread-safe. */
    WorkerTasks tasks() {
        return tasks;
    }

    /** Returns {@link Ordering#finishedBelow} for the partitions of the retry topic. Thread-safe. */
    Map<TopicPartition, Long> finishedCopies() {
        return assigned.stream()
                .filter(Backlog::holdsCopies)
                .collect(Collectors.toMap(
                        Backlog::name, backlog -> backlog.ordering().finishedBelow()));
    }

    /** Returns the backlogs that may have work, by their place in the assignment. */
    NavigableMap<Integer, Backlog> active() {
        return active;
    }

    Consumer consumer() {
        return Objects.requireNonNull(consumer);
    }

    void assign(Consumer owner, Collection<TopicPartition> partitions) {
        owner.resume(partitions);
        consumer = owner;
        assigned = partitions.stream()
                .map(name -> known.computeIfAbsent(name, key -> new Backlog(name, context, report, topics, keyBudget)))
                .toList();
        assigned.forEach(backlog -> backlog.onAssigned(owner));
        places.clear();
        active.clear();
        for (Backlog backlog : assigned) {
            places.put(backlog, active.size());
            active.put(active.size(), backlog);
        }
        delays = assigned.stream().filter(Backlog::holdsCopies).toList();
        known.values().removeIf(backlog -> !places.containsKey(backlog) && !tasks.hasTurnOf(backlog));
        needsCommitted = true;
    }

    /**
     * Reads the commits of the new partitions that have a position. The consumer has read their offsets, so no open
     * transaction holds those. Asking for another partition could block the dispatcher for the 15 s until the
     * transaction of a killed owner times out.
     */
    void readCommitted(long nowNs) {
        needsCommitted = needsCommitted
                && active.values().stream()
                        .anyMatch(backlog -> backlog.ordering().needsCommitted());
        if (!needsCommitted) {
            return;
        }
        final Consumer owner = consumer();
        final List<TopicPartition> names = owner.groupPositions().offsets().keySet().stream()
                .filter(name -> get(name).ordering().needsCommitted())
                .toList();
        final Map<TopicPartition, OffsetAndMetadata> offsets = names.isEmpty() ? Map.of() : owner.committed(names);
        names.forEach(name -> get(name).ordering().onCommittedRead(offsets.get(name), nowNs));
    }

    /** Drops the records. Their turns must have been abandoned. */
    void revoke() {
        known.values().forEach(backlog -> backlog.ordering().clear());
        assigned = List.of();
        places.clear();
        active.clear();
        last = null;
        usedBytes = 0;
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
        busy += backlog.ordering().wouldUseWorker() ? 1 : 0;
        final long bytes = backlog.add(record);
        usedBytes += bytes;
        if (isFull()) {
            // Ends the poll. A pause would let the consumer discard what it has fetched.
            consumer().wakeup();
        } else if (backlog.ordering().hasEnough(partitionBytes) || (usedBytes >= shareBytes && bytes > 0)) {
            backlog.pause(true);
        }
    }

    @Override
    public void onMarker(String topic, int partition, long offset) {
        get(new TopicPartition(topic, partition)).ordering().onMarker();
    }

    /**
     * A worker that would be idle may have one record above the share, so that large records stop no other worker. By
     * key, those records get at most a quarter of the heap: 64 workers with 2 MiB each would fill one of 128 MiB.
     */
    boolean isFull() {
        return usedBytes >= shareBytes && busy >= (usedBytes - shareBytes < excessBytesMax ? tasks.threadsMax() : 1);
    }

    /** A turn of a backlog has taken this long. */
    void onTimeUsed(Backlog user, long elapsedNs) {
        for (int i = 0; i < delays.size(); i++) {
            delays.get(i).onTimeUsed(user, elapsedNs);
        }
    }

    /** Pauses and resumes partitions for the next poll. Returns how long that poll may wait. */
    long limit(long bytesMax, long nowNs) {
        final Collection<Backlog> all = active.values();
        shareBytes = bytesMax;
        // With a share of 10 MiB, four workers and many partitions, a backlog gets 2 MiB. Four partitions with slow
        // handlers then leave 2 MiB for the records of the others.
        final int parts = Math.min(assigned.size(), tasks.threadsMax()) + 1;
        partitionBytes = Math.max(PARTITION_BYTES_MIN, Math.min(PARTITION_BYTES_MAX, shareBytes / parts));
        final Ordering.Limits limits = new Ordering.Limits(limitBytes(), usedBytes >= shareBytes);
        long waitNs = Deadlines.FOREVER_NS;
        usedBytes = 0;
        busy = 0;
        long failingKeys = 0;
        for (Backlog backlog : all) {
            final Ordering ordering = backlog.ordering();
            ordering.tidy(limits, nowNs);
            usedBytes += ordering.bytes();
            busy += ordering.demand(nowNs);
            failingKeys += ordering.failingKeys();
            waitNs = Math.min(waitNs, ordering.waitNs(nowNs));
        }
        keyBudget.limit(shareBytes, assigned.size(), failingKeys, busy, nowNs);
        final long limitBytes = limitBytes();
        for (Backlog backlog : all) {
            backlog.limit(limitBytes, nowNs);
        }
        all.removeIf(Backlog::isQuiet);
        last = null;
        report.usedBytes(usedBytes);
        return waitNs;
    }

    /**
     * Above the share, only an empty backlog gets a record. That takes a limit of 2 bytes, because a paused partition
     * resumes below half of its limit.
     */
    private long limitBytes() {
        return usedBytes >= shareBytes && !isFull() ? 2 : partitionBytes;
    }

    /** Commits these partitions at once. */
    CompletableFuture<?> commit(Collection<Backlog> backlogs) {
        return consumer().commitAsync(committable(backlogs, false));
    }

    /** Returns the offsets to commit; see {@link Ordering#committable}. */
    Map<TopicPartition, OffsetAndMetadata> committable(boolean isLast) {
        return committable(assigned, isLast);
    }

    private Map<TopicPartition, OffsetAndMetadata> committable(Collection<Backlog> backlogs, boolean isLast) {
        final Map<TopicPartition, OffsetAndMetadata> positions = consumer == null || backlogs.isEmpty()
                ? Map.of()
                : consumer.groupPositions().offsets();
        final Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        for (Backlog backlog : backlogs) {
            final OffsetAndMetadata offset = backlog.ordering().committable(positions.get(backlog.name()), isLast);
            if (offset != null) {
                offsets.put(backlog.name(), offset);
            }
        }
        return offsets;
    }
}
