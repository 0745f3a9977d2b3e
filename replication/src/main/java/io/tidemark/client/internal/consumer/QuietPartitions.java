package io.tidemark.client.internal.consumer;

import io.tidemark.client.internal.agent.BrokerConnection;
import java.util.BitSet;
import java.util.List;

/**
 * Keeps a consumer's work proportional to its records, however many of its partitions have none. Client thread only.
 *
 * <p>The {@link Fetcher} does not visit a partition that only waits for the reply to a read at its end.
 *
 * <p>An empty reply shows only that the broker still responds, and one connection needs few of those. So if many reads
 * wait on a connection, a read that follows an empty one waits longer. These waits differ, so that some read still ends
 * every few milliseconds, and is overdue as soon as a short one would be. A record ends any wait at once.
 */
final class QuietPartitions {
    private static final long WAIT_MAX_NS = 10_000_000_000L;

    /** For each so many reads, a wait may take the configured time once. */
    private static final int READS_PER_WAIT = 50;

    // Their ratio is near the golden one, which spreads consecutive ids evenly over the steps.
    private static final int SPREAD = 610;
    private static final int STEPS = 987;

    /** What is known of one partition. */
    static final class Entry {
        private int index;

        /** Whether the last read has waited and returned no records. */
        boolean wasEmpty;

        /** How much longer than configured the last read may wait. */
        long extraWaitNs;
    }

    private BitSet toVisit = new BitSet();
    private int count;

    /** Starts with all partitions to visit. */
    void assign(List<AssignedPartition> partitions) {
        final BitSet all = new BitSet(partitions.size());
        all.set(0, partitions.size());
        toVisit = all;
        count = partitions.size();
        for (int i = 0; i < count; i++) {
            partitions.get(i).fetch.quiet.index = i;
        }
    }

    /** Returns the first index from this one whose partition must be visited, or the number of partitions. */
    int next(int index) {
        final int next = toVisit.nextSetBit(index);
        return next < 0 ? count : next;
    }

    /** Leaves a partition out until {@link #visit}. */
    void skip(int index) {
        toVisit.clear(index);
    }

    /** For a partition that is no longer assigned, this may cause one needless visit of another. */
    void visit(AssignedPartition partition) {
        if (partition.fetch.quiet.index < count) {
            toVisit.set(partition.fetch.quiet.index);
        }
    }

    /** Returns how much longer than {@code waitNs} the read with this id may wait at its leader. */
    long extraWaitNs(Entry partition, BrokerConnection leader, long correlationId, long waitNs) {
        if (!partition.wasEmpty) {
            return 0;
        }
        final int reads = Math.min(leader.requestsInFlight(), count);
        final long longestNs = Math.min(WAIT_MAX_NS, reads / READS_PER_WAIT * waitNs);
        return Math.max(0, longestNs - waitNs) * (correlationId * SPREAD % STEPS) / STEPS;
    }
}
