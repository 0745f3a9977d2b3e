package io.tidemark.controller;

import java.util.List;

/**
 * A request that applies to individual partitions, each of which succeeds or fails independently.
 *
 * @param targets empty for all partitions of the cluster, if the kind allows it
 */
public record PartitionChanges(Kind kind, List<Target> targets) implements ControllerRequest {
    public static final int ALL_PARTITIONS = -1;

    public static final int TARGETS_MAX = 10_000;

    /** The operation applied to each target. */
    public enum Kind {
        REASSIGN,
        /** Stops a reassignment and restores the original replicas. */
        CANCEL_REASSIGNMENT,
        /** Elects the first replica of the assignment. */
        ELECT_PREFERRED,
        /** Elects a replica that may lack committed records. */
        ELECT_UNCLEAN
    }

    /**
     * One partition, or all partitions of a topic.
     *
     * @param partition the index, or {@link #ALL_PARTITIONS}
     * @param brokers for REASSIGN, the target replicas with the preferred leader first
     */
    public record Target(String topic, int partition, List<Integer> brokers) {
        public Target {
            brokers = List.copyOf(brokers);
        }
    }

    public PartitionChanges {
        targets = List.copyOf(targets);
    }
}
