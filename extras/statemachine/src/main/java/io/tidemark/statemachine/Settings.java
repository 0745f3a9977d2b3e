package io.tidemark.statemachine;

import io.tidemark.client.NewTopic;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.thread.Runner;
import java.time.Duration;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The values of a {@link Replicated.Builder}.
 *
 * @param replicas the replication factor, or 0 for topics that grow as brokers join
 * @param snapshotEvery the commands between snapshots, or 0 for the default
 * @param spares creates the machines into which snapshots are restored on trial, or null
 */
record Settings(
        String name,
        int replicas,
        NewTopic.Durability durability,
        long snapshotEvery,
        Duration timeout,
        Duration leaderTimeout,
        boolean mayLead,
        boolean checksResults,
        boolean isStrict,
        @Nullable Supplier<? extends StateMachine<?, ?>> spares) {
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
