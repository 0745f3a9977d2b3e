package io.tidemark.pipeline.context;

import io.tidemark.partition.PartitionState;
import java.util.Collection;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;

/** A lane's cumulative counters. Written only by the lane, with release stores; readable from any thread. */
public final class LaneCounters {
    private final AtomicLong isrShrinks = new AtomicLong();
    private final AtomicLong isrGrows = new AtomicLong();
    private final AtomicLong logTruncations = new AtomicLong();
    private final AtomicLong logCorruptions = new AtomicLong();
    private final AtomicLong leaderEpochs = new AtomicLong();
    private final AtomicLong recordsAppended = new AtomicLong();
    private final AtomicLong recordsAppendedLocal = new AtomicLong();
    private final AtomicLong batchesAppended = new AtomicLong();
    private final AtomicLong fetchReplies = new AtomicLong();
    private final AtomicLong acksSent = new AtomicLong();
    private final AtomicLong producerPauses = new AtomicLong();
    private final AtomicLong partitionsFailed = new AtomicLong();
    private final AtomicLong backPressure = new AtomicLong();
    private final LaneMetrics metrics = new LaneMetrics();

    public Map<String, Long> snapshot() {
        Map<String, Long> values = new TreeMap<>();
        values.put("isr.shrinks", isrShrinks.get());
        values.put("isr.grows", isrGrows.get());
        values.put("log.truncations", logTruncations.get());
        values.put("log.corruptions", logCorruptions.get());
        values.put("leader.epochs", leaderEpochs.get());
        values.put("records.appended", recordsAppended.get());
        values.put("records.appended.local", recordsAppendedLocal.get());
        values.put("batches.appended", batchesAppended.get());
        values.put("fetch.replies", fetchReplies.get());
        values.put("acks.sent", acksSent.get());
        values.put("producer.pauses", producerPauses.get());
        values.put("partitions.failed", partitionsFailed.get());
        values.put("requests.refused", backPressure.get());
        return values;
    }

    public static Map<String, Long> sum(Collection<LaneCounters> lanes) {
        Map<String, Long> sums = new TreeMap<>();
        lanes.forEach(lane -> lane.snapshot().forEach((name, value) -> sums.merge(name, value, Long::sum)));
        return sums;
    }

    public LaneMetrics metrics() {
        return metrics;
    }

    /**
     * Counts the ISR change, if any, that leads to a state in which this broker is the leader. The end of a
     * reassignment is no shrink, or draining a broker would raise the alerts for followers that fall behind.
     */
    public void onLeadersState(PartitionState before, PartitionState after) {
        boolean hasShrunk = before.isrMissingFrom(after).stream().anyMatch(member -> after.isReplica(member.broker()));
        add(isrShrinks, hasShrunk ? 1 : 0);
        add(isrGrows, after.isrMissingFrom(before).isEmpty() ? 0 : 1);
    }

    public AtomicLong logTruncations() {
        return logTruncations;
    }

    /** Open logs that were found corrupt. */
    AtomicLong logCorruptions() {
        return logCorruptions;
    }

    /** Epochs begun as leader. */
    public AtomicLong leaderEpochs() {
        return leaderEpochs;
    }

    /** Counts a batch that was appended, as leader or follower. */
    public void onAppended(int records) {
        add(batchesAppended, 1);
        add(recordsAppended, records);
    }

    /** Records that embedded clients appended through the ring, without a socket. */
    public AtomicLong recordsAppendedLocal() {
        return recordsAppendedLocal;
    }

    public AtomicLong fetchReplies() {
        return fetchReplies;
    }

    public AtomicLong producerPauses() {
        return producerPauses;
    }

    public AtomicLong acksSent() {
        return acksSent;
    }

    /** Partitions fenced because of their log. */
    public AtomicLong partitionsFailed() {
        return partitionsFailed;
    }

    /** Requests rejected because a limit was reached. */
    public AtomicLong backPressure() {
        return backPressure;
    }

    /** The caller must be the counter's only writer. */
    public static void add(AtomicLong counter, long count) {
        counter.lazySet(counter.getPlain() + count);
    }
}
