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
 * @param continuesAcksAll whether acks ALL continues without a valid lease
 * @param isStoreEmbedded tests whether the session is in an ensemble that the brokers run
 */
public record LeaseRule(LongPredicate isValid, boolean continuesAcksAll, BooleanSupplier isStoreEmbedded) {
    /** Committing without a lease needs at least one follower that is still in this epoch. */
    private static final int MEMBERS_MIN = 2;

    public boolean allows(int acks, PartitionState state) {
        return isValid.test(state.leader().incarnation())
                || (continuesAcksAll && acks == AcksCode.ALL && hasEnoughFollowers(state));
    }

    private static boolean hasEnoughFollowers(PartitionState state) {
        return state.isr().size() >= Math.max(MEMBERS_MIN, state.effectiveMinIsr());
    }

    /**
     * Returns whether this broker is continuing without a lease. It then neither changes ISRs nor reports end offsets,
     * because a newer leader may have reported higher ones.
     */
    public boolean isLapsed(long incarnation) {
        return continuesAcksAll && !isValid.test(incarnation);
    }
}
