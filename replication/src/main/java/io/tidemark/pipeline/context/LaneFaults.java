package io.tidemark.pipeline.context;

import io.tidemark.fetch.PartitionFaults;
import io.tidemark.fetch.ServedPartition;
import io.tidemark.log.CorruptLogException;
import io.tidemark.log.StorageException;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.partition.InvariantException;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.pipeline.event.EventType;
import io.tidemark.pipeline.event.ReplicationEvent;
import io.tidemark.pipeline.state.LanePartition;
import io.tidemark.pipeline.state.PartitionRole;
import io.tidemark.wire.ErrorCode;
import java.util.ArrayList;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tracks the logs used in this batch of work, and the failed logs that await fencing. Owned by the lane. */
public final class LaneFaults implements PartitionFaults {
    private static final Logger LOG = LoggerFactory.getLogger(LaneFaults.class);

    private final ArrayList<LanePartition> touched = new ArrayList<>();
    private final ArrayList<LanePartition> failed = new ArrayList<>();
    private final ArrayList<Throwable> causes = new ArrayList<>();

    private final ConductorProxy conductor;
    private final Supplier<ClusterImage> image;
    private final LaneCounters counters;
    private @Nullable RuntimeException serviceFailure;
    private long serviceFailures;

    public LaneFaults(LaneContext context) {
        conductor = context.conductor();
        image = context.image();
        counters = context.counters();
    }

    @Override
    public void onUnknownEpoch(PartitionId id, int leaderEpoch) {
        conductor.laterEpochSeen(id, leaderEpoch);
    }

    @Override
    public void onFault(ServedPartition partition, Throwable cause) {
        fail((LanePartition) partition.owner(), cause);
    }

    @Override
    public boolean onCorruption(ServedPartition served, long lastOffset, CorruptLogException cause) {
        LanePartition partition = (LanePartition) served.owner();
        if (lastOffset < partition.log.logStartOffset()) {
            return partition.append.hasFailed();
        }
        if (!partition.handle.isCorrupt()) {
            partition.faults.setCorruption(cause);
            LaneCounters.add(counters.logCorruptions(), 1);
        }
        partition.handle.gauge().onCorruption(lastOffset);
        if (partition.append.hasFailed() || failIfReplaceable(partition)) {
            return true;
        }
        // Log only when the count doubles, because readers may retry rapidly.
        int times = partition.faults.countCorruptRead();
        if (Integer.bitCount(times) == 1) {
            LOG.error(
                    "The log of {} is corrupt but stays online while no other replica can replace it: times={}; "
                            + "start any stopped replica. If none gets back in sync, stop this broker, and restore the "
                            + "log or run 'tidemark log salvage' on its directory",
                    partition.log.partition(),
                    times,
                    cause);
        }
        return false;
    }

    /** A new state may end a rejected truncation, or make the only in-sync replica's corruption repairable. */
    public void afterProgress(ReplicationEvent event) {
        LanePartition partition = event.partition();
        if (event.stateChange.state() != null && partition != null && partition.progress.role() != PartitionRole.NONE) {
            if (event.stateChange.isNewRole() && !failed.contains(partition)) {
                partition.faults.setViolation(null);
            }
            failIfReplaceable(partition);
        }
    }

    /**
     * Fails a log that is known to be corrupt, and returns whether it did. It spares the only in-sync replica, and a
     * replica without a running leader, which may become that one.
     */
    private boolean failIfReplaceable(LanePartition partition) {
        CorruptLogException cause = partition.handle.isCorrupt() ? partition.faults.corruption() : null;
        PartitionState state = partition.progress.state();
        if (cause == null || state == null || !isReplaceable(partition.progress.role(), state)) {
            return false;
        }
        fail(partition, cause);
        return true;
    }

    private boolean isReplaceable(PartitionRole role, PartitionState state) {
        return switch (role) {
            case NONE -> false;
            case LEADER -> state.isr().size() > 1;
            case FOLLOWER -> image.get().brokers().containsKey(state.leader().broker());
        };
    }

    @Override
    public void onTouch(ServedPartition partition) {
        touch((LanePartition) partition.owner());
    }

    /** Records that a log's mapped memory is about to be accessed. */
    public void touch(LanePartition partition) {
        if (!partition.faults.isTouched()) {
            touched.add(partition);
            partition.faults.markTouched();
        }
    }

    public void fail(LanePartition partition, Throwable cause) {
        if (!partition.append.hasFailed() && !failed.contains(partition)) {
            // A failed allocation must not leave the lists out of step.
            causes.ensureCapacity(causes.size() + 1);
            failed.add(partition);
            causes.add(cause);
        }
    }

    /** Fails the event together with its log. */
    public void onStorageError(ReplicationEvent event, LanePartition partition, StorageException cause) {
        event.fail(ErrorCode.STORAGE_ERROR, cause.getMessage());
        fail(partition, cause);
    }

    /** Fails every log used in this batch, because compiled code may report a mapped-memory fault late. */
    public void failTouched(InternalError cause) {
        for (int i = 0; i < touched.size(); i++) {
            touched.get(i).log.replica().suspect(cause);
            fail(touched.get(i), cause);
        }
    }

    public boolean hasTouched() {
        return !touched.isEmpty();
    }

    /**
     * Returns whether a high watermark lies within the log, and otherwise takes the replica offline (R18). A follower's
     * may be below the log start, because retention can still be using the value from before a truncation.
     */
    public boolean checkHighWatermark(LanePartition partition, long highWatermark) {
        if (partition.followed.isTruncating()) {
            // The progress stage lowers it when it learns the new log end.
            return true;
        }
        long start = partition.log.logStartOffset();
        long end = partition.log.logEndOffset();
        if (highWatermark <= end && (highWatermark >= start || partition.progress.leader() == null)) {
            return true;
        }
        // A log that has failed in a truncation is recovered like any other failed log.
        if (!partition.append.hasFailed() && !failed.contains(partition)) {
            onViolation(partition, InvariantException.highWatermarkOutsideLog(highWatermark, start, end));
        }
        return false;
    }

    /** Takes a replica offline until the broker restarts. */
    public void onViolation(LanePartition partition, InvariantException cause) {
        fail(partition, cause);
        report(partition, cause);
    }

    /**
     * Reports that a follower keeps committed records that its leader lacks. Its own log is sound, so it stays open and
     * is compared with the leader of the next epoch.
     */
    public void truncationRejected(LanePartition partition, long target) {
        if (partition.faults.violation() == null) {
            report(
                    partition,
                    InvariantException.undeclaredLoss(
                            partition.progress.leaderEpoch(), target, partition.progress.highWatermark()));
        }
    }

    private static void report(LanePartition partition, InvariantException cause) {
        partition.faults.setViolation(cause);
        LOG.error(
                "The replica of {} keeps its log and stops replicating, because {}",
                partition.log.partition(),
                cause.getMessage());
    }

    /** Logs only when the count doubles, because the client repeats its request. */
    public void onServiceFailure(LanePartition partition, RuntimeException cause) {
        serviceFailure = cause;
        if (Long.bitCount(++serviceFailures) == 1) {
            LOG.error(
                    "The coordinator of {} failed because of a bug, and continues from its log: times={}; its clients"
                            + " retry, and other partitions are not affected; report this error",
                    partition.log.partition(),
                    serviceFailures,
                    cause);
        }
    }

    public @Nullable RuntimeException serviceFailure() {
        return serviceFailure;
    }

    public void forgetTouched() {
        for (int i = 0; i < touched.size(); i++) {
            touched.get(i).faults.forgetTouch();
        }
        touched.clear();
    }

    public boolean hasFailed() {
        return !failed.isEmpty();
    }

    /** Fills the event that fences the oldest failed partition, and returns that partition. */
    public LanePartition pollInto(ReplicationEvent event) {
        LanePartition partition = failed.remove(0);
        event.begin(EventType.PARTITION_FAILED, partition);
        event.command.fillPartitionFailed(causes.remove(0));
        return partition;
    }

    public void clear() {
        failed.clear();
        causes.clear();
    }
}
