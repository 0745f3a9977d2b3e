package io.tidemark.pipeline.append;

import io.tidemark.log.DiskFullException;
import io.tidemark.log.StorageException;
import io.tidemark.log.io.NoDescriptorException;
import io.tidemark.partition.PartitionLeader;
import io.tidemark.pipeline.context.LaneFaults;
import io.tidemark.pipeline.state.LanePartition;
import java.util.LinkedHashMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls the logs that rejected a write for lack of space until they have space again, and passes the result to their
 * leader or follower role. Owned by the lane; polls only while no event is between the stages.
 */
public final class FullLogs {
    private static final Logger LOG = LoggerFactory.getLogger(FullLogs.class);
    private static final long POLL_NS = 100_000_000L;
    /** Only a fetch reply can retry a truncation. Without one, the rejection expires after this many polls. */
    private static final int TRUNCATION_POLLS = 20;

    /** The full logs, each with the polls for which its rejected truncation still counts. */
    private final Map<LanePartition, Integer> full = new LinkedHashMap<>();

    private final LaneFaults faults;
    private long nextPollNs = Long.MIN_VALUE;

    public FullLogs(LaneFaults faults) {
        this.faults = faults;
    }

    void add(LanePartition partition, DiskFullException cause) {
        if (full.isEmpty()) {
            Throwable reason = cause.getCause();
            boolean lacksDescriptors = reason != null && NoDescriptorException.explains(reason);
            LOG.warn(
                    "{}; replicas that cannot append hand over leadership where possible and leave the ISR until"
                            + " that ends: {}",
                    lacksDescriptors ? "The broker is out of file descriptors" : "The disk is full",
                    cause.getMessage());
        }
        full.putIfAbsent(partition, 0);
    }

    void onTruncationRejected(LanePartition partition, DiskFullException cause) {
        add(partition, cause);
        full.put(partition, TRUNCATION_POLLS);
    }

    void onTruncated(LanePartition partition) {
        full.replace(partition, 0);
    }

    public long deadlineNs() {
        return full.isEmpty() ? Long.MAX_VALUE : nextPollNs;
    }

    public void onTime(long nowNs) {
        if (nowNs < deadlineNs()) {
            return;
        }
        nextPollNs = nowNs + POLL_NS;
        full.entrySet().removeIf(entry -> entry.getKey().append.hasFailed() || !poll(entry, nowNs));
    }

    /** Returns whether the log is still waiting for space. */
    private boolean poll(Map.Entry<LanePartition, Integer> entry, long nowNs) {
        LanePartition partition = entry.getKey();
        if (partition.append.truncation() != null) {
            return true;
        }
        int pollsLeft = partition.progress.follower() == null ? 0 : Math.max(0, entry.getValue() - 1);
        entry.setValue(pollsLeft);
        boolean isFull;
        faults.touch(partition);
        try {
            isFull = pollsLeft > 0 || !partition.log.replica().retryAllocation();
        } catch (StorageException e) {
            faults.fail(partition, e);
            return false;
        }
        partition.followed.setDiskFull(isFull);
        PartitionLeader leader = partition.progress.leader();
        if (leader != null) {
            leader.onDiskFull(isFull, nowNs);
        }
        if (!isFull && full.size() == 1) {
            LOG.info("All replicas can append again: lastPartition={}", partition.log.partition());
        }
        return isFull;
    }
}
