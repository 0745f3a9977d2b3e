package io.tidemark.pipeline.progress;

import io.tidemark.fetch.PartitionMap;
import io.tidemark.partition.TransactionTable;
import io.tidemark.pipeline.context.LaneService;
import io.tidemark.pipeline.state.LanePartition;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Ages the producers of a lane's partitions. Publishes the age of each led partition's oldest open transaction, and
 * reports those that stay open or pin space.
 */
public final class ProducerTimers {
    private static final long TRANSACTIONS_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);
    private static final long PINS_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final long HOUR_NS = TimeUnit.HOURS.toNanos(1);

    private final PartitionMap<LanePartition> partitions;
    private final LaneService service;
    private final Consumer<LanePartition> check = this::check;

    /** The partitions that had an open transaction or pinned space at the last check. */
    private final List<LanePartition> watched = new ArrayList<>();

    private long pinsDueNs;
    private long nowNs;
    private long transactionsDueNs;
    private long nextHourNs;

    public ProducerTimers(PartitionMap<LanePartition> partitions, LaneService service, long startNs) {
        this.partitions = partitions;
        this.service = service;
        this.transactionsDueNs = startNs;
        this.pinsDueNs = startNs;
        this.nextHourNs = startNs + HOUR_NS;
    }

    /** Transactions need no deadline of their own, because a lane that leads a partition has a shorter timer. */
    public long deadlineNs() {
        return nextHourNs;
    }

    public void onTime(long timeNs) {
        if (timeNs - transactionsDueNs >= 0) {
            nowNs = timeNs;
            transactionsDueNs = timeNs + TRANSACTIONS_INTERVAL_NS;
            watched.clear();
            partitions.forEach(check);
        }
        if (!watched.isEmpty() && timeNs - pinsDueNs >= 0) {
            pinsDueNs = timeNs + PINS_INTERVAL_NS;
            for (int i = 0; i < watched.size(); i++) {
                unpin(watched.get(i));
            }
        }
        if (timeNs - nextHourNs >= 0) {
            nextHourNs += HOUR_NS;
            partitions.forEach(partition -> partition.handle.producers().onHour());
        }
    }

    private void check(LanePartition partition) {
        TransactionTable table = partition.handle.producers().transactions();
        long ageNs = partition.progress.leader() == null || !table.hasOpen()
                ? 0
                : table.checkOpen(nowNs, open -> service.onLongTransaction(partition.id, open));
        partition.handle.gauge().oldestTransactionNs(ageNs);
        if (table.hasOpen() || partition.handle.gauge().pinnedBelow() >= 0) {
            watched.add(partition);
        }
    }

    /** Retention need not wait for the marker of a decided transaction, which full followers cannot commit (R34). */
    private void unpin(LanePartition partition) {
        long belowOffset = Math.min(partition.handle.gauge().pinnedBelow(), partition.progress.highWatermark());
        if (belowOffset < 0 || partition.append.hasFailed() || partition.followed.isTruncating()) {
            return;
        }
        TransactionTable table = partition.handle.producers().transactions();
        List<TransactionTable.Producer> undecided = table.undecidedBelow(belowOffset);
        undecided.forEach(open -> service.abortPinning(partition.id, open, () -> table.onDecided(open)));
        if (!partition.log.config().cleanupPolicy().compacts()) {
            partition
                    .handle
                    .gauge()
                    .deletingBefore(
                            undecided.isEmpty() ? belowOffset : undecided.get(0).openOffset());
        }
    }
}
