package io.tidemark.coordinator.service;

import io.tidemark.coordinator.group.GroupEvents;
import io.tidemark.text.LogText;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs every removal by a lane's coordinators, and their lack of memory at a limited rate. Owned by the lane. */
final class GroupWarnings implements GroupEvents {
    private static final Logger LOG = LoggerFactory.getLogger(GroupWarnings.class);
    private static final long NEARLY_FULL_INTERVAL_NS = TimeUnit.HOURS.toNanos(1);
    private static final long REJECTED_INTERVAL_NS = TimeUnit.MINUTES.toNanos(1);

    private final int brokerId;
    private final LongSupplier nowNs;
    private long nearlyFullAtNs = Long.MIN_VALUE;
    private long rejectedAtNs = Long.MIN_VALUE;
    private long unreported;
    private long allocationFailures;

    GroupWarnings(int brokerId, LongSupplier nowNs) {
        this.brokerId = brokerId;
        this.nowNs = nowNs;
    }

    @Override
    public void onNearlyFull(long usedBytes, long limitBytes) {
        if (nowNs.getAsLong() >= nearlyFullAtNs) {
            nearlyFullAtNs = nowNs.getAsLong() + NEARLY_FULL_INTERVAL_NS;
            LOG.warn(
                    "Broker {} is running out of memory for new groups: usedBytes={}, limit={}; at the limit it"
                            + " removes groups with their offsets if they have been idle for a week, or were used only"
                            + " briefly and have been idle for an hour or more, or else rejects new ones;"
                            + " delete unused groups, set offsets.retention.ms, or raise group.memory.bytes",
                    brokerId,
                    usedBytes,
                    limitBytes);
        }
    }

    @Override
    public void onRejected(String reason) {
        unreported++;
        if (nowNs.getAsLong() >= rejectedAtNs) {
            rejectedAtNs = nowNs.getAsLong() + REJECTED_INTERVAL_NS;
            LOG.warn("Broker {} rejects group requests (count={}): {}", brokerId, unreported, LogText.escape(reason));
            unreported = 0;
        }
    }

    void onAllocationFailed(int partition, OutOfMemoryError cause) {
        if (Long.bitCount(++allocationFailures) == 1) {
            LOG.warn(
                    "Broker {} ran out of memory while coordinating groups: partition={}, times={}; raise the JVM's"
                            + " limit, or lower memory.bytes",
                    brokerId,
                    partition,
                    allocationFailures,
                    cause);
        }
    }

    @Override
    public void onRemoved(String group, long idleMs, boolean isForRoom) {
        if (isForRoom) {
            LOG.warn(
                    "Broker {} removed an idle group and its offsets to make room for others: group={}, idleHours={};"
                            + " raise group.memory.bytes to keep more groups",
                    brokerId,
                    LogText.escape(group),
                    TimeUnit.MILLISECONDS.toHours(idleMs));
        } else {
            LOG.info(
                    "Broker {} removed an idle group and its offsets after offsets.retention.ms: group={}, idleMs={}",
                    brokerId,
                    LogText.escape(group),
                    idleMs);
        }
    }
}
