package io.tidemark.pipeline.context;

import io.tidemark.partition.PartitionState;
import io.tidemark.pipeline.event.AcksCode;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;

/**
 * Decides what a leader may acknowledge, based on its coordination session. While the lease is valid, no other process
 * can lead its partitions. After that, nothing that depends on this broker alone is acknowledged. Acks ALL can safely
 * continue if there are other ISR members, because one that has seen a later epoch stops acknowledging the earlier one.
 * Thread-safe.
 *
 * @param isValid tests whether the given incarnation's session is certainly still valid
 * @param mayContinue tests whether the given incarnation continues with acks ALL without a valid lease
 * @param isStoreEmbedded tests whether the session is in an ensemble that the brokers run
 * @param continuesAll whether the operator has chosen to continue, which includes requests that rely on the lease
 */
public record LeaseRule(
        LongPredicate isValid, LongPredicate mayContinue, BooleanSupplier isStoreEmbedded, boolean continuesAll) {
    /** Committing without a lease needs at least one follower that is still in this epoch. */
    private static final int MEMBERS_MIN = 2;

    /** Returns whether the leader may acknowledge: with a valid lease (R10), or for acks ALL without one (R10a). */
    public boolean allows(int acks, PartitionState state) {
        return isValid.test(state.leader().incarnation())
                || (acks == AcksCode.ALL
                        && mayContinue.test(state.leader().incarnation())
                        && hasEnoughFollowers(state));
    }

    /** Returns whether an unclean election could have chosen a replica that takes no part in this leader's commits. */
    public boolean mayMissUncleanElection(PartitionState state) {
        return !continuesAll
                && lacksReplica(state)
                && !isValid.test(state.leader().incarnation());
    }

    public static boolean lacksReplica(PartitionState state) {
        return state.isr().size() < state.assignment().size();
    }

    public static boolean hasEnoughFollowers(PartitionState state) {
        return state.isr().size() >= Math.max(MEMBERS_MIN, state.effectiveMinIsr());
    }

    /**
     * Returns whether this broker is continuing without a lease. It then changes no ISR.
     */
    public boolean isLapsed(long incarnation) {
        return mayContinue.test(incarnation) && !isValid.test(incarnation);
    }
}
