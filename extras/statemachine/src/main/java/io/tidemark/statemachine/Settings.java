package io.tidemark.statemachine;

import io.tidemark.client.NewTopic;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.thread.Runner;
import java.time.Duration;

/**
 * The values of a {@link Replicated.Builder}.
 *
 * @param replicas the replication factor, or 0 for topics that grow as brokers join
 * @param snapshotEvery the commands between snapshots, or 0 for the default
 */
record Settings(
        String name,
        int replicas,
        NewTopic.Durability durability,
        long snapshotEvery,
        Duration timeout,
        Duration leaderTimeout,
        boolean mayLead,
        boolean checksResults) {
    TopicPartition commands() {
        return new TopicPartition(name + ".commands", 0);
    }

    TopicPartition snapshots() {
        return new TopicPartition(name + ".snapshots", 0);
    }

    Runner runner(String role) {
        return new Runner("tidemark-machine-" + name + "-" + role);
    }
}
