package io.tidemark.fetch;

import io.tidemark.log.Log;
import io.tidemark.log.replica.shared.EpochEnd;
import io.tidemark.log.retention.Eviction;
import io.tidemark.log.retention.RetentionRules;
import io.tidemark.partition.PartitionLeader;
import io.tidemark.partition.Replica;
import io.tidemark.wire.ErrorCode;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The rules for a leader whose own settings have evicted records that other replicas may still have (R36). Owned by the
 * progress stage.
 */
public final class EvictedRecords {
    private EvictedRecords() {}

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
                .min(Comparator.comparingLong(fetch -> fetch.kept.logStartOffset))
                .ifPresent(fetch -> leader.yieldTo(fetch.session.broker, nowNs));
    }

    /** Tells the leader whether the preferred leader would hand the partition back, by the latter's last fetch. */
    public static void checkPreferred(ServedPartition partition) {
        PartitionLeader leader = partition.leader();
        FetchEntry fetch = leader == null
                ? null
                : partition.newestFetchOf(leader.state().assignment().get(0));
        if (fetch != null && fetch.code == ErrorCode.NONE) {
            checkPreferred(partition, fetch);
        }
    }

    /** Does the same for a new fetch of any follower, so that the write that adds it to the ISR has the result. */
    static void checkPreferred(ServedPartition partition, FetchEntry fetch) {
        PartitionLeader leader = partition.leader();
        if (leader == null
                || fetch.session.broker != leader.state().assignment().get(0)) {
            return;
        }
        boolean isLower = fetch.kept.yieldsAboveBytes
                < partition.log.replica().retention().limitBytes();
        boolean wouldYield = isLower && partition.log.logStartOffset() < fetch.kept.logStartOffset;
        leader.onPreferredChecked(fetch.session.incarnation, wouldYield);
    }

    /**
     * Returns whether an ISR member keeps evicted records, or has not said yet. The leader's log start is then not the
     * one that clients and new replicas should use, so they must retry.
     */
    public static boolean mayYield(ServedPartition partition) {
        PartitionLeader leader = partition.leader();
        if (leader == null
                || partition.log.replica().retention().eviction() == null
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

    private static boolean mayKeepAny(ServedPartition partition, int broker) {
        FetchEntry fetch = partition.newestFetchOf(broker);
        return fetch == null || keepsAny(partition, fetch);
    }

    /**
     * Returns the end of a follower's last epoch. An eviction also removes epochs from the leader's history, which must
     * not make a follower discard the evicted records. An ISR member has the right ones, because they are committed.
     * Any other follower has them if its log passes through the last evicted epoch.
     */
    static EpochEnd endOfLastEpoch(ServedPartition partition, FetchEntry fetch) {
        int epoch = fetch.lastFetchedEpoch;
        EpochEnd end = partition.log.replica().endOffsetForEpoch(epoch);
        Eviction eviction = end.epoch() == Log.NO_EPOCH
                ? partition.log.replica().retention().eviction()
                : null;
        PartitionLeader leader = partition.leader();
        if (eviction == null || leader == null) {
            return end;
        }
        if (leader.state().isInIsr(fetch.session.broker, fetch.session.incarnation)) {
            return new EpochEnd(epoch, end.endOffset());
        }
        int lastEpoch = epochBefore(eviction, end.endOffset());
        return lastEpoch <= epoch ? new EpochEnd(lastEpoch, end.endOffset()) : end;
    }

    /** Returns the epoch of the record before a log start, or -1 if the eviction does not tell. */
    static int epochBefore(@Nullable Eviction eviction, long logStartOffset) {
        return eviction != null && eviction.toOffset() == logStartOffset ? eviction.lastEpoch() : Log.NO_EPOCH;
    }

    /** A follower whose own settings are no higher does not count, because it will delete those records too. */
    private static boolean keepsAny(ServedPartition partition, FetchEntry fetch) {
        Eviction eviction = partition.log.replica().retention().eviction();
        RetentionRules defaults = Objects.requireNonNullElse(fetch.session.defaults, RetentionRules.KEEP_NONE);
        return eviction != null
                && (fetch.kept.limitBytes > eviction.limitBytes()
                        || eviction.retention().isExceededBy(defaults))
                && Math.max(fetch.kept.logStartOffset, eviction.fromOffset())
                        < Math.min(fetch.fetchOffset, partition.log.logStartOffset());
    }
}
