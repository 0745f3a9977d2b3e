package io.tidemark.backup.internal.write;

import io.tidemark.backup.internal.Leaders;
import io.tidemark.backup.internal.store.PartitionBackup;
import io.tidemark.backup.internal.store.Point;
import io.tidemark.backup.internal.store.TopicBackup;
import io.tidemark.backup.internal.store.WriterSettings;
import io.tidemark.client.Client;
import io.tidemark.client.IsolationLevel;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.internal.consumer.BatchReader;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.TransactionMarker;
import io.tidemark.wire.GroupOffset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Finds the committed transactions that have records on both sides of a cut, and omits them from the point. Single use.
 *
 * <p>Such a transaction was decided after the cut began, so its markers are above the high watermarks that were read
 * before the cut. It was decided before the copies reached the cut, so its records are below a later barrier. The
 * search reads the logs between those two. A marker has the transaction's number, and its first offset in that log.
 */
final class SplitTransactions implements BatchReader.Handler {
    private static final long POLL_NS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final String UNCHECKED = "its transactions could not be checked: ";

    /** What is read of one partition. */
    private static final class Window {
        /** Null for a partition that is newer than the cut. */
        final @Nullable PartitionBackup partition;

        final BatchReader.Position from;
        final long cutOffset;
        /** The producers with records above the cut, whose marker has not been read. */
        final Set<Long> unmarked = new HashSet<>();
        /** By producer id: the number in its last marker. */
        final Map<Long, Integer> lastNumbers = new HashMap<>();

        Window(@Nullable PartitionBackup partition, UUID topicId, long fromOffset, long cutOffset) {
            this.partition = partition;
            this.from = new BatchReader.Position(topicId, fromOffset, -1, GroupOffset.UNCHECKED);
            this.cutOffset = cutOffset;
        }
    }

    /** Where a committed transaction begins below the cut. */
    private record Part(PartitionBackup partition, long firstOffset) {}

    private final BatchReader reader;
    private final Map<TopicPartition, Window> windows = new HashMap<>();
    /** The partitions that have not been read up to their barrier, with that offset. */
    private final Map<TopicPartition, Long> unread = new HashMap<>();
    /** By producer id and number. */
    private final Map<Long, TreeMap<Integer, List<Part>>> below = new HashMap<>();
    /** By producer id: the first committed transaction with a record above the cut. */
    private final Map<Long, Integer> firstAbove = new HashMap<>();
    /** Why a partition that is newer than the cut could not be read. */
    private @Nullable String newPartitionProblem;

    private SplitTransactions(BatchReader reader) {
        this.reader = reader;
    }

    /** Searches the partitions that are not behind, and marks those as behind that it cannot read in time. */
    static void omit(
            Client client, Leaders leaders, Point point, ClusterCut cut, WriterSettings settings, long deadlineNs)
            throws InterruptedException {
        try (BatchReader reader = Leaders.openReader(client, IsolationLevel.READ_UNCOMMITTED)) {
            final SplitTransactions search = new SplitTransactions(reader);
            cut.ends().forEach(search::add);
            for (TopicDescription topic : client.admin().describeTopics()) {
                if (settings.includes(topic.name())) {
                    search.addNewPartitions(topic, point.topic(topic.topicId()));
                }
            }
            search.read(
                    leaders.ends(List.copyOf(search.windows.keySet()), cut.belowMinIsr(), search::onUnreachable),
                    deadlineNs);
            search.finish();
        }
    }

    private void add(PartitionBackup partition, ClusterCut.End end) {
        if (!partition.isBehind()) {
            final long from = Math.min(end.before().end(), end.offset());
            windows.put(partition.name(), new Window(partition, partition.topicId(), from, end.offset()));
        }
    }

    private void addNewPartitions(TopicDescription topic, @Nullable TopicBackup known) {
        for (int number = known == null ? 0 : known.partitions().size();
                number < topic.partitions().size();
                number++) {
            windows.put(new TopicPartition(topic.name(), number), new Window(null, topic.topicId(), 0, 0));
        }
    }

    private void read(Map<TopicPartition, Long> barriers, long deadlineNs) throws InterruptedException {
        final Map<TopicPartition, BatchReader.Position> positions = new HashMap<>();
        barriers.forEach((name, barrier) -> {
            final BatchReader.Position from = Objects.requireNonNull(windows.get(name)).from;
            if (from.offset() < barrier) {
                positions.put(name, from);
                unread.put(name, barrier);
            }
        });
        reader.assign(positions);
        while (!unread.isEmpty() || !undecided().isEmpty()) {
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
            if (System.nanoTime() - deadlineNs >= 0) {
                final List<TopicPartition> late = unread.isEmpty() ? undecided() : List.copyOf(unread.keySet());
                late.forEach(name -> giveUp(name, "the search has timed out"));
                return;
            }
            reader.poll(POLL_NS, this);
        }
    }

    /** Returns the partitions with records above the cut that may belong to a transaction that the point still has. */
    private List<TopicPartition> undecided() {
        final List<TopicPartition> names = new ArrayList<>();
        windows.forEach((name, window) -> {
            if (window.unmarked.stream().anyMatch(producerId -> mayBeSplit(window, producerId))) {
                names.add(name);
            }
        });
        return names;
    }

    /** Only a producer's last transaction below the cut can still lack a marker. */
    private boolean mayBeSplit(Window window, long producerId) {
        final TreeMap<Integer, List<Part>> transactions = below.get(producerId);
        return transactions != null
                && transactions.lastKey() < firstAbove.getOrDefault(producerId, Integer.MAX_VALUE)
                && transactions.lastKey() > window.lastNumbers.getOrDefault(producerId, -1);
    }

    @Override
    public void onBatch(TopicPartition name, RecordBatch batch, boolean isAborted) {
        final Window window = Objects.requireNonNull(windows.get(name));
        final TransactionMarker marker = TransactionMarker.of(batch);
        if (marker != null) {
            onMarker(window, marker);
        } else if (batch.isTransactional() && !batch.isControl() && batch.baseOffset() >= window.cutOffset) {
            window.unmarked.add(batch.producerId());
        }
        if (batch.nextOffset() >= unread.getOrDefault(name, 0L)) {
            unread.remove(name);
            if (window.unmarked.isEmpty()) {
                var unused = reader.stop(name, 0);
            }
        }
    }

    private void onMarker(Window window, TransactionMarker marker) {
        final long producerId = marker.producerId();
        window.lastNumbers.put(producerId, marker.number());
        if (window.unmarked.remove(producerId) && marker.commits()) {
            firstAbove.merge(producerId, marker.number(), Math::min);
        }
        if (marker.commits()
                && window.partition != null
                && marker.firstOffset() >= 0
                && marker.firstOffset() < window.cutOffset) {
            below.computeIfAbsent(producerId, id -> new TreeMap<>())
                    .computeIfAbsent(marker.number(), number -> new ArrayList<>())
                    .add(new Part(window.partition, marker.firstOffset()));
        }
    }

    @Override
    public void onFailure(TopicPartition name, TidemarkException failure) {
        var unused = reader.stop(name, 0);
        onUnreachable(name, failure);
    }

    private void onUnreachable(TopicPartition name, TidemarkException failure) {
        giveUp(name, String.valueOf(failure.getMessage()));
    }

    private void giveUp(TopicPartition name, String reason) {
        final Window window = Objects.requireNonNull(windows.get(name));
        unread.remove(name);
        window.unmarked.clear();
        if (window.partition != null) {
            window.partition.markBehind(UNCHECKED + reason);
        } else {
            newPartitionProblem = name + ": " + reason;
        }
    }

    private void finish() {
        firstAbove.forEach(this::omitFrom);
        if (newPartitionProblem != null) {
            below.values().stream()
                    .flatMap(transactions -> transactions.values().stream())
                    .flatMap(List::stream)
                    .forEach(part -> part.partition.markBehind(UNCHECKED + newPartitionProblem));
        }
    }

    /** A producer's later transactions go too, so that the point has a prefix of them. */
    private void omitFrom(long producerId, int number) {
        below.getOrDefault(producerId, new TreeMap<>())
                .tailMap(number)
                .values()
                .forEach(parts -> parts.forEach(part -> part.partition.omit(producerId, part.firstOffset)));
    }
}
