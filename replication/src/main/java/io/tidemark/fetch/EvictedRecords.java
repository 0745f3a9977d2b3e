package io.tidemark.fetch;

import io.tidemark.log.EpochEnd;
import io.tidemark.log.Eviction;
import io.tidemark.log.Log;
import io.tidemark.partition.PartitionLeader;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import io.tidemark.wire.ErrorCode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;

/**
 * The rules for a leader whose size limit has evicted records that other replicas may still have (R36). Owned by the
 * progress stage.
 */
public final class EvictedRecords {
    static final String AWAITED = "only a broker with a higher data.bytes.max may have these records; start it, or"
            + " give them up with 'tidemark topic delete-records'";

    private EvictedRecords() {}

    /** Keeps the state's list of the largest replicas current, whenever all replicas have reported their limits. */
    public static void listLargest(ServedPartition partition, PartitionLeader leader, long nowNs) {
        List<Integer> replicas = leader.state().assignment();
        long lowest = Long.MAX_VALUE;
        long highest = 0;
        for (int i = 0; i < replicas.size(); i++) {
            long limit = limitOf(partition, leader, replicas.get(i));
            lowest = Math.min(lowest, limit);
            highest = Math.max(highest, limit);
        }
        if (lowest <= 0 || (lowest == highest && leader.state().largest().isEmpty())) {
            return;
        }
        List<Integer> largest = new ArrayList<>();
        for (int broker : replicas) {
            if (lowest < highest && limitOf(partition, leader, broker) == highest) {
                largest.add(broker);
            }
        }
        leader.onLargest(largest, nowNs);
    }

    /** Returns 0 or less if the replica has reported none. */
    private static long limitOf(ServedPartition partition, PartitionLeader leader, int broker) {
        if (broker == leader.state().leader().broker()) {
            return partition.log.replicaRetention().limitBytes();
        }
        FetchEntry fetch = partition.newestFetchOf(broker);
        return fetch == null ? 0 : fetch.limitBytes;
    }

    /** Returns whether a larger replica keeps evicted records or is absent, so that they must not be skipped. */
    public static boolean awaitsLarger(ServedPartition partition) {
        PartitionLeader leader = partition.leader();
        if (leader == null || partition.log.replicaRetention().eviction() == null) {
            return false;
        }
        PartitionState state = leader.state();
        return !state.largest().contains(state.leader().broker())
                && state.largest().stream().filter(state::isReplica).anyMatch(broker -> mayKeepAny(partition, broker));
    }

    private static boolean mayKeepAny(ServedPartition partition, int broker) {
        FetchEntry fetch = partition.newestFetchOf(broker);
        return fetch == null || keepsAny(partition, fetch);
    }

    /** Hands the partition to the ISR member that keeps the most of those records, if there is one. */
    public static void yieldLeadership(ServedPartition partition, long nowNs) {
        PartitionLeader leader = partition.leader();
        if (leader == null || !mayYield(partition)) {
            return;
        }
        leader.state().isr().stream()
                .map(member -> partition.newestFetchOf(member.broker()))
                .filter(Objects::nonNull)
                .filter(fetch -> fetch.code == ErrorCode.NONE && keepsAny(partition, fetch))
                .min(Comparator.comparingLong(fetch -> fetch.logStartOffset))
                .ifPresent(fetch -> leader.yieldTo(fetch.session.broker, nowNs));
    }

    /**
     * Returns whether an ISR member keeps evicted records, or has not said yet. The leader's log start is then not the
     * one that clients and new replicas should use, so they must retry.
     */
    public static boolean mayYield(ServedPartition partition) {
        PartitionLeader leader = partition.leader();
        if (leader == null
                || partition.log.replicaRetention().eviction() == null
                || !leader.state().hasMinIsr()) {
            return false;
        }
        List<Replica> isr = leader.state().isr();
        for (int i = 0; i < isr.size(); i++) {

            if (!isr.get(i).equals(leader.state().leader())
                    && mayKeepAny(partition, isr.get(i).broker())) {
                return true;
            }
        }
        return false;
    }

    /** Returns the code to send in place of one that makes the follower discard its whole log. */
    static ErrorCode guardRestart(ServedPartition partition, FetchEntry fetch, ErrorCode restart) {
        if (mayYield(partition)) {
            return ErrorCode.NOT_LEADER;
        }
        if (fetch.limitBytes > partition.log.replicaRetention().limitBytes() && awaitsLarger(partition)) {
            // A log cannot be extended at its start, so this copy would stay incomplete.
            return ErrorCode.OFFSET_NOT_AVAILABLE;
        }
        return keepsAny(partition, fetch) ? ErrorCode.OFFSET_NOT_AVAILABLE : restart;
    }

    /** Also knows the epoch that ends at the log start, so that a follower which ends there can continue. */
    static EpochEnd endOffsetForEpoch(Log log, int epoch) {
        EpochEnd end = log.endOffsetForEpoch(epoch);
        Eviction eviction = end.epoch() == Log.NO_EPOCH ? log.replicaRetention().eviction() : null;
        return eviction != null && eviction.toOffset() == end.endOffset() && eviction.lastEpoch() <= epoch
                ? new EpochEnd(eviction.lastEpoch(), end.endOffset())
                : end;
    }

    /** A follower whose own limit is no higher does not count, because it has no more room for them. */
    private static boolean keepsAny(ServedPartition partition, FetchEntry fetch) {
        Eviction eviction = partition.log.replicaRetention().eviction();
        return eviction != null
                && fetch.limitBytes > eviction.limitBytes()
                && Math.max(fetch.logStartOffset, eviction.fromOffset())
                        < Math.min(fetch.fetchOffset, partition.log.logStartOffset());
    }
}
