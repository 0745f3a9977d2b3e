package io.tidemark.backup.internal.write;

import io.tidemark.backup.internal.Leaders;
import io.tidemark.backup.internal.store.LastBatch;
import io.tidemark.backup.internal.store.PartitionBackup;
import io.tidemark.backup.internal.store.PartitionCopy;
import io.tidemark.client.Client;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.consumer.BatchReader;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.TopicPartition;
import io.tidemark.wire.GroupOffset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Checks that the logs still have the batches with which their copies end. After a return to copied data directories,
 * offsets and epochs repeat, so nothing else shows that a log of 300 records does not continue a copy of 200.
 *
 * <p>Such a return restarts the brokers. A writer therefore checks each copy once, and again only after its client has
 * lost a connection.
 */
final class HistoryCheck implements BatchReader.Handler {
    private static final long QUIET_NS_MAX = TimeUnit.SECONDS.toNanos(10);
    private static final long POLL_NS = TimeUnit.MILLISECONDS.toNanos(200);

    private final Client client;
    private final long lostConnections;
    private final Set<TopicPartition> open = new HashSet<>();
    /** The first batch of each read that has succeeded, or null if it has no records. */
    private final Map<TopicPartition, @Nullable LastBatch> found = new HashMap<>();

    private @Nullable TopicPartition replied;

    HistoryCheck(Client client, long lostConnections) {
        this.client = client;
        this.lostConnections = lostConnections;
    }

    /** Stops the copies that their logs do not continue. */
    void run(ClusterCut cut) throws InterruptedException {
        final List<PartitionBackup> due = new ArrayList<>();
        final Map<TopicPartition, BatchReader.Position> positions = new HashMap<>();
        cut.ends().forEach((partition, end) -> {
            final PartitionCopy copy = partition.copy();
            // The copy ends at 20. An unclean election leaves 10 records, and producers append 10 others. The cut is at
            // 20 again, so the copier would read nothing, and never notice the loss. An unconfirmed end proves no loss,
            // because it may be below committed records.
            if (end.isConfirmed() && end.lacksRecordsOf(copy) && !copy.isBroken()) {
                partition.markLost();
            }
            final LastBatch last = copy.lastBatch();
            final long start = Math.max(copy.startOffset(), end.before().start());
            if (copy.isBroken() || copy.isCheckedAt(lostConnections) || end.offset() < copy.endOffset()) {
                return;
            }
            if (start >= copy.endOffset()) {
                copy.onChecked(lostConnections);
                return;
            }
            due.add(partition);
            if (last != null && start < last.nextOffset()) {
                positions.put(partition.name(), at(partition, Math.max(start, last.baseOffset())));
            }
        });
        read(positions);
        // The next cut tries a failed read again.
        due.removeIf(each -> positions.containsKey(each.name()) && !found.containsKey(each.name()));
        final boolean hasOtherRecords = due.stream().anyMatch(each -> isCompared(each) && !isConfirmed(each));
        for (PartitionBackup partition : due) {
            // A batch that compaction has removed is no reason for doubt, unless another partition gives one.
            if (isCompared(partition) && !isConfirmed(partition)) {
                partition.markLost();
            } else if (hasOtherRecords && !isConfirmed(partition)) {
                partition.markAllBroken("other partitions have lost records");
            }
        }
        due.removeIf(each -> each.copy().isBroken());
        updateLastBatches(due);
    }

    private boolean isCompared(PartitionBackup partition) {
        final LastBatch copied = partition.copy().lastBatch();
        final LastBatch logged = found.get(partition.name());
        return copied != null && logged != null && copied.overlaps(logged);
    }

    private boolean isConfirmed(PartitionBackup partition) {
        final LastBatch copied = partition.copy().lastBatch();
        final LastBatch logged = found.get(partition.name());
        return copied != null && logged != null && copied.overlaps(logged) && copied.matches(logged);
    }

    /** Takes the log's batch for each copy that knows none at its end, so that the next check has one. */
    private void updateLastBatches(List<PartitionBackup> checked) throws InterruptedException {
        final Map<TopicPartition, BatchReader.Position> positions = new HashMap<>();
        for (PartitionBackup partition : checked) {
            final LastBatch last = partition.copy().lastBatch();
            if (last == null || last.nextOffset() < partition.copy().endOffset()) {
                positions.put(partition.name(), at(partition, partition.copy().endOffset() - 1));
            }
        }
        read(positions);
        for (PartitionBackup partition : checked) {
            final LastBatch logged = found.get(partition.name());
            if (logged != null && logged.nextOffset() <= partition.copy().endOffset()) {
                partition.copy().lastBatch(logged);
            }
            partition.copy().onChecked(lostConnections);
        }
    }

    private static BatchReader.Position at(PartitionBackup partition, long offset) {
        return new BatchReader.Position(partition.topicId(), offset, -1, GroupOffset.UNCHECKED);
    }

    private void read(Map<TopicPartition, BatchReader.Position> positions) throws InterruptedException {
        found.clear();
        if (positions.isEmpty()) {
            return;
        }
        open.clear();
        open.addAll(positions.keySet());
        try (BatchReader reader = Leaders.openReaderOfOneBatch(client)) {
            reader.assign(positions);
            long repliedNs = System.nanoTime();
            while (!open.isEmpty() && System.nanoTime() - repliedNs < QUIET_NS_MAX) {
                if (Thread.interrupted()) {
                    throw new InterruptedException();
                }
                replied = null;
                reader.poll(POLL_NS, this);
                if (replied != null) {
                    var unused = reader.stop(replied, 0);
                    repliedNs = System.nanoTime();
                }
            }
        }
    }

    @Override
    public void onBatch(TopicPartition name, RecordBatch batch, boolean isAborted) {
        replied = name;
        if (open.remove(name)) {
            found.put(name, LastBatch.of(batch));
        }
    }

    @Override
    public void onFailure(TopicPartition name, TidemarkException failure) {
        replied = name;
        open.remove(name);
    }
}
