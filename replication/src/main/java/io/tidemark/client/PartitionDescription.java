package io.tidemark.client;

import java.util.List;

/**
 * One broker's view of a partition.
 *
 * @param partition the partition number
 * @param leader the leader's broker id, or -1 if there is none
 * @param leaderIncarnation the leader's incarnation, or -1 if there is none
 * @param leaderEpoch the leader epoch
 * @param partitionEpoch the version of the partition state
 * @param isr the in-sync replicas
 * @param elr the eligible leader replicas: outside the ISR, but holding all committed records
 * @param assignment all replicas, preferred leader first
 * @param minIsr the in-sync replicas required for {@link Acks#ALL}
 * @param durability the point at which a replica acknowledges a record
 * @param adding the replicas that a reassignment is adding
 * @param removing the replicas that a reassignment is removing
 * @param offlineReason why the partition is offline and what ends that, such as the brokers that it waits for; empty if
 *     it has a leader. The wording may change
 */
public record PartitionDescription(
        int partition,
        int leader,
        long leaderIncarnation,
        int leaderEpoch,
        int partitionEpoch,
        List<Integer> isr,
        List<Integer> elr,
        List<Integer> assignment,
        int minIsr,
        NewTopic.Durability durability,
        List<Integer> adding,
        List<Integer> removing,
        String offlineReason) {

    /** Returns whether fewer replicas are in sync than are assigned. */
    public boolean isUnderReplicated() {
        return isr.size() < assignment.size();
    }

    /** Returns whether the ISR is below its minimum, so that sends with {@link Acks#ALL} are rejected. */
    public boolean isBelowMinIsr() {
        return isr.size() < Math.min(minIsr, assignment.size());
    }

    /** Returns whether a reassignment is in progress. */
    public boolean isReassigning() {
        return !adding.isEmpty() || !removing.isEmpty();
    }
}
