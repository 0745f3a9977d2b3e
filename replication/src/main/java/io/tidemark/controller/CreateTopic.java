package io.tidemark.controller;

import io.tidemark.metadata.image.TopicConfig;
import io.tidemark.partition.Durability;
import java.util.List;

/**
 * A request to create a topic. A number that is 0 or {@link #DEFAULT} is taken from the assignment, if there is one, or
 * else from the defaults in {@link TopicCreation}.
 *
 * @param placement ignored if an assignment is given
 * @param assignment replicas of each partition, preferred leader first; empty to let the controller choose
 */
public record CreateTopic(
        String name,
        int partitions,
        int replicationFactor,
        int minIsr,
        Durability durability,
        Placement placement,
        List<List<Integer>> assignment,
        TopicConfig config)
        implements ControllerRequest {
    public static final int DEFAULT = -1;

    public CreateTopic {
        assignment = assignment.stream().map(List::copyOf).toList();
    }
}
