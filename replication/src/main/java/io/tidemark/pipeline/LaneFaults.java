package io.tidemark.pipeline;

import io.tidemark.fetch.PartitionFaults;
import io.tidemark.fetch.ServedPartition;
import io.tidemark.log.CorruptLogException;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.StoreRollback;
import java.util.ArrayList;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Which logs were used in this batch of work, and which failed and are to be fenced after the current event. Owned
 * by the lane.
 */
final class LaneFaults implements PartitionFaults {
    private static final Logger LOG = LoggerFactory.getLogger(LaneFaults.class);

    private final ArrayList<LanePartition> touched = new ArrayList<>();
    private final ArrayList<LanePartition> failed = new ArrayList<>();
    private final ArrayList<Throwable> causes = new ArrayList<>();

    /** Creates a record of no faults. */
    LaneFaults() {}

    @Override
    public void onFault(ServedPartition partition, Throwable cause) {
        fail((LanePartition) partition.owner(), cause);
    }

    @Override
    public boolean onDamage(ServedPartition served, CorruptLogException cause) {
        LanePartition partition = (LanePartition) served.owner();
        PartitionState state = partition.state;
        if (partition.role != PartitionRole.LEADER
                || (state != null && state.isr().size() > 1)) {
            fail(partition, cause);
            return true;
        }
        // Whoever reads it may ask again often, which must not fill the host's disk: each doubling is told.
        if (Integer.bitCount(++partition.corruptReads) == 1) {
            LOG.error(
                    "the only replica in sync of partition {} has damaged bytes, and goes on, since nobody can take"
                            + " over: times={}; bring another replica back, or restore the log",
                    partition.id,
                    partition.corruptReads,
                    cause);
        }
        return false;
    }

    @Override
    public void onTouch(ServedPartition partition) {
        touch((LanePartition) partition.owner());
    }

    /**
     * Notes that a log's memory is about to be used.
     *
     * @param partition whose log it is
     */
    void touch(LanePartition partition) {
        if (!partition.touched) {
            partition.touched = true;
            touched.add(partition);
        }
    }

    /**
     * Notes that a log failed.
     *
     * @param partition whose log it is
     * @param cause of the failure
     */
    void fail(LanePartition partition, Throwable cause) {
        if (!partition.failed && !failed.contains(partition)) {
            failed.add(partition);
            causes.add(cause);
        }
    }

    /**
     * Notes an error of mapped memory: in compiled code it may come late, so that each log used in this batch is
     * suspect.
     *
     * @param cause as thrown
     */
    void failTouched(InternalError cause) {
        for (int i = 0; i < touched.size(); i++) {
            touched.get(i).log.suspect(cause);
            fail(touched.get(i), cause);
        }
    }

    /**
     * Whether a log was used in this batch of work.
     *
     * @return true if one was
     */
    boolean hasTouched() {
        return !touched.isEmpty();
    }

    /** Reports, once per leader epoch, that a follower keeps committed records that its leader lacks. */
    void truncationRejected(LanePartition partition, long target) {
        if (partition.truncationRejectedIn != partition.leaderEpoch()) {
            partition.truncationRejectedIn = partition.leaderEpoch();
            LOG.error(
                    "replica keeps its log and stops replicating, because its leader lacks committed records and no"
                            + " loss is declared: partition={}, leaderEpoch={}, divergesAt={}, highWatermark={}; the"
                            + " coordination store or the leader's data directory has gone back in time; {}",
                    partition.log.partition(),
                    partition.leaderEpoch(),
                    target,
                    partition.highWatermark,
                    StoreRollback.REPAIR);
        }
    }

    /** Ends the batch of work. */
    void forgetTouched() {
        for (int i = 0; i < touched.size(); i++) {
            touched.get(i).touched = false;
        }
        touched.clear();
    }

    /**
     * Whether a failed log has not been fenced yet.
     *
     * @return true if one waits
     */
    boolean hasFailed() {
        return !failed.isEmpty();
    }

    /**
     * Takes the oldest failed partition into an event that fences it.
     *
     * @param event to fill
     */
    void pollInto(ReplicationEvent event) {
        event.type = EventType.PARTITION_FAILED;
        event.partition = failed.remove(0);
        @Nullable Throwable cause = causes.remove(0);
        event.cause = cause;
    }

    /** Forgets what failed, because everything is fenced. */
    void clear() {
        failed.clear();
        causes.clear();
    }
}
