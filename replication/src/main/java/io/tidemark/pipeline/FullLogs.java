package io.tidemark.pipeline;

import io.tidemark.log.DiskFullException;
import io.tidemark.log.StorageException;
import io.tidemark.partition.PartitionLeader;
import java.util.LinkedHashSet;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls the logs that rejected a write for lack of space until they have space again, and passes the result to their
 * leader or follower role. Owned by the lane; polls only while no event is between the stages.
 */
final class FullLogs {
    private static final Logger LOG = LoggerFactory.getLogger("io.tidemark.pipeline.FullLogs");
    private static final long POLL_NS = 100_000_000L;
    /** Only a fetch reply can retry a truncation. Without one, the rejection expires after this many polls. */
    private static final int TRUNCATION_POLLS = 20;

    private final Set<LanePartition> full = new LinkedHashSet<>();
    private final LaneFaults faults;
    private long nextPollNs = Long.MIN_VALUE;

    FullLogs(LaneFaults faults) {
        this.faults = faults;
    }

    void add(LanePartition partition, DiskFullException cause) {
        if (full.isEmpty()) {
            LOG.warn(
                    "The disk is full; replicas that cannot append hand over leadership where possible and leave"
                            + " the ISR until there is space: {}",
                    cause.getMessage());
        }
        full.add(partition);
    }

    void onTruncationRejected(LanePartition partition, DiskFullException cause) {
        partition.truncationPollsLeft = TRUNCATION_POLLS;
        add(partition, cause);
    }

    void onTruncated(LanePartition partition) {
        partition.truncationPollsLeft = 0;
    }

    long deadlineNs() {
        return full.isEmpty() ? Long.MAX_VALUE : nextPollNs;
    }

    void onTime(long nowNs) {
        if (nowNs < deadlineNs()) {
            return;
        }
        nextPollNs = nowNs + POLL_NS;
        full.removeIf(partition -> partition.failed || !poll(partition, nowNs));
    }

    /** Returns whether the log is still waiting for space. */
    private boolean poll(LanePartition partition, long nowNs) {
        partition.truncationPollsLeft = partition.follower == null ? 0 : Math.max(0, partition.truncationPollsLeft - 1);
        boolean isFull;
        faults.touch(partition);
        try {
            isFull = partition.truncationPollsLeft > 0 || !partition.log.retryAllocation();
        } catch (StorageException e) {
            faults.fail(partition, e);
            return false;
        }
        partition.followed.setDiskFull(isFull);
        PartitionLeader leader = partition.leader;
        if (leader != null) {
            leader.onDiskFull(isFull, nowNs);
        }
        if (!isFull && full.size() == 1) {
            LOG.info("The disk has space again: lastPartition={}", partition.log.partition());
        }
        return isFull;
    }
}
