package io.tidemark.controller;

import io.tidemark.metadata.image.TopicConfig;
import io.tidemark.partition.Durability;
import java.util.List;
import java.util.Map;

/** Requests to the controller, with the defaults that most tests need. */
public final class TopicRequests {
    private TopicRequests() {}

    public static CreateTopic create(
            String name, int partitions, int replicationFactor, int minIsr, Durability durability) {
        return new CreateTopic(
                name,
                partitions,
                replicationFactor,
                minIsr,
                durability,
                Placement.SPREAD,
                List.of(),
                TopicConfig.DEFAULT);
    }

    public static AlterTopic alter(String topic, Map<String, String> changes) {
        return new AlterTopic(topic, changes, List.of());
    }
}
