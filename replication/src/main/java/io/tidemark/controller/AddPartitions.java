package io.tidemark.controller;

import java.util.List;

/**
 * A request to add partitions to a topic.
 *
 * @param partitions the new total
 * @param placement ignored if an assignment is given
 * @param assignment replicas of each new partition, preferred leader first; empty to let the controller choose
 */
public record AddPartitions(String topic, int partitions, Placement placement, List<List<Integer>> assignment)
        implements ControllerRequest {
    public AddPartitions {
        assignment = assignment.stream().map(List::copyOf).toList();
    }
}
