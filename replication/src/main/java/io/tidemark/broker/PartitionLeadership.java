package io.tidemark.broker;

import java.util.UUID;

/**
 * A broker's leadership of one partition during one leader epoch.
 *
 * @param topic the name of the topic
 * @param topicId distinguishes the topic from deleted topics of the same name
 * @param partition the partition number
 * @param leaderEpoch increases with every change of leader, so it can serve as a fencing token; starts at 0 for each
 *     topic id
 */
public record PartitionLeadership(String topic, UUID topicId, int partition, int leaderEpoch) {}
