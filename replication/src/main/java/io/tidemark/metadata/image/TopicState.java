package io.tidemark.metadata.image;

import io.tidemark.partition.Durability;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.wire.GroupsTopic;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;

/**
 * The stored metadata of a topic.
 *
 * @param topicId never reused for another topic
 * @param replicationFactor the factor when the topic was created or its min ISR was last set;
 *     see {@link #withCurrentFactor}
 * @param revision the number of changes since creation, which orders the states of one topic id
 */
public record TopicState(
        String name,
        UUID topicId,
        int partitions,
        int replicationFactor,
        int minIsr,
        Durability durability,
        int revision,
        TopicConfig config,
        GrowthScope growth) {
    /** Ends the name of each topic in which a listener's failed records wait. */
    public static final String RETRY_SUFFIX = ".tidemark-retry";

    public TopicState {
        if (partitions < 1 || replicationFactor < 1 || minIsr < 1 || revision < 0) {
            throw new IllegalArgumentException("invalid topic: name=" + name + ", partitions=" + partitions
                    + ", replicationFactor=" + replicationFactor + ", minIsr=" + minIsr + ", revision=" + revision
                    + "; the revision must be at least 0, the others at least 1");
        }
    }

    public TopicState(
            String name, UUID topicId, int partitions, int replicationFactor, int minIsr, Durability durability) {
        this(
                name,
                topicId,
                partitions,
                replicationFactor,
                minIsr,
                durability,
                0,
                TopicConfig.DEFAULT,
                GrowthScope.NONE);
    }

    public TopicState withPartitions(int count) {
        return new TopicState(
                name, topicId, count, replicationFactor, minIsr, durability, revision + 1, config, growth);
    }

    public TopicState with(int newMinIsr, Durability newDurability, TopicConfig newConfig) {
        return new TopicState(
                name,
                topicId,
                partitions,
                replicationFactor,
                newMinIsr,
                newDurability,
                revision + 1,
                newConfig,
                growth);
    }

    /** Sets the configuration of a new topic without raising the revision. */
    public TopicState configured(TopicConfig newConfig) {
        return new TopicState(
                name, topicId, partitions, replicationFactor, minIsr, durability, revision, newConfig, growth);
    }

    public TopicState withRevision(int newRevision) {
        return new TopicState(
                name, topicId, partitions, replicationFactor, minIsr, durability, newRevision, config, growth);
    }

    /** Sets the scope without raising the revision. */
    public TopicState scoped(GrowthScope scope) {
        return new TopicState(
                name, topicId, partitions, replicationFactor, minIsr, durability, revision, config, scope);
    }

    /**
     * Returns this revision with the factor that its partitions have after their reassignments: the largest number of
     * replicas that any of them has or is being moved to. The internal topic counts those that it grows to.
     */
    public TopicState withCurrentFactor(Function<PartitionId, Optional<VersionedState>> states) {
        int factor = 1;
        for (int i = 0; i < partitions; i++) {
            int replicas = states.apply(new PartitionId(topicId, i))
                    .map(VersionedState::state)
                    .map(state ->
                            Math.max(state.assignment().size(), state.target().size()))
                    .orElse(replicationFactor);
            factor = Math.max(factor, Math.max(replicas, isInternal() && grows(i) ? GrowthScope.REPLICAS : 1));
        }
        return new TopicState(name, topicId, partitions, factor, minIsr, durability, revision, config, growth);
    }

    /**
     * Returns the min ISR of a partition with this many replicas. Recovery with a majority needs a member of the ISR or
     * ELR in every majority, so at least half of the replicas must be members.
     */
    public int minIsrOf(int replicas) {
        return durability.requiresFsync() && config.recoversWithMajority()
                ? Math.max(minIsr, (replicas + 1) / 2)
                : minIsr;
    }

    /** Returns whether the controller chooses the number of replicas of any partition. */
    public boolean grows() {
        return (growth.isEnabled() || isInternal()) && growth.fixed().bitCount() < partitions;
    }

    public boolean grows(int partition) {
        return (growth.isEnabled() || isInternal()) && !growth.fixed().testBit(partition);
    }

    /** Returns whether the partition gets more replicas as brokers join. */
    public boolean lacksReplicas(int partition, PartitionState state) {
        return state.assignment().size() < GrowthScope.REPLICAS && grows(partition);
    }

    /**
     * Within a revision, the more complete copy is the newer one. Release 0.2 saved {@code cleanup.policy=none} beside
     * its logs as two limits of -1. If that copy stayed, a rebuild of the metadata would restore the wrong policy.
     */
    public boolean isNewerThan(TopicState other) {
        if (revision != other.revision) {
            return revision > other.revision;
        }
        return config.formatVersion() > other.config.formatVersion()
                || (other.growth.equals(GrowthScope.NONE) && !growth.equals(GrowthScope.NONE));
    }

    /**
     * Returns whether the topic has what other topics' records depend on: their offsets, transactions or retries. If a
     * power failure kept the commit of a failed record but lost its retry, nobody would handle that record.
     */
    public boolean isAlwaysFsynced() {
        return isInternal() || name.endsWith(RETRY_SUFFIX);
    }

    /** Differs from the stored durability where release 0.9 or earlier has created a topic that is always fsynced. */
    public Durability durabilityInEffect() {
        return isAlwaysFsynced() ? Durability.FSYNCED : durability;
    }

    /**
     * Returns whether the groups topic must keep as many copies of this topic's offsets. A retry topic does not count:
     * its default min ISR of 2 would stop the groups of two brokers whose operator has chosen 1 for every other topic.
     */
    public boolean raisesGroupsTopic() {
        return durability.requiresFsync() && !isAlwaysFsynced();
    }

    /** Returns whether this is the topic that stores consumer groups. */
    public boolean isInternal() {
        return topicId.getMostSignificantBits() == GroupsTopic.ID_HIGH;
    }
}
