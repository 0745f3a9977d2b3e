package io.tidemark.conductor;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.log.LogConfig;
import io.tidemark.log.LogStore;
import io.tidemark.log.LogStoreConfig;
import io.tidemark.log.TopicPartition;
import io.tidemark.metadata.ReplicaMetadata;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.partition.Durability;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReplicaMetadataWriterTest {
    private static final TopicPartition NAME = new TopicPartition("t", 0);
    private static final TopicState TOPIC = new TopicState("t", new UUID(1, 1), 1, 2, 1, Durability.REPLICATED);
    private static final Replica LEADER = new Replica(1, 1);
    private static final PartitionState STATE =
            PartitionState.initial(List.of(1, 2), List.of(LEADER), 1, Durability.REPLICATED, 1);
    private static final ReplicaMetadata FIRST = new ReplicaMetadata(TOPIC, STATE);

    @TempDir
    Path root;

    @Test
    void shouldSaveOnlyNewerTopicsAndAssignments() {
        try (LogStore store = open()) {
            ReplicaMetadata newer =
                    new ReplicaMetadata(TOPIC.withPartitions(2), STATE.withReplicas(List.of(1, 3), List.of(), LEADER));
            PartitionState expanded = STATE.withIsr(List.of(LEADER, new Replica(2, 1)), List.of());

            assertEquals(FIRST, save(store, FIRST));
            assertEquals(FIRST, save(store, new ReplicaMetadata(TOPIC, expanded.withNextEpoch())));
            assertEquals(newer, save(store, newer));
            assertEquals(newer, save(store, FIRST));
        }
    }

    @Test
    void shouldRetryAFailedWriteAndReplaceACorruptFile() throws IOException {
        try (LogStore store = open()) {
            Path file = Files.createDirectory(root.resolve("t-0/tidemark.replica"));
            ReplicaMetadataWriter writer = new ReplicaMetadataWriter(store);
            writer.add(NAME, FIRST);
            writer.writeAll();
            assertEquals(Optional.empty(), store.replicas().replicaMetadata(NAME));

            Files.delete(file);
            Files.writeString(file, "corrupt");
            writer.writeAll();
            assertEquals(Optional.of(FIRST.encode()), store.replicas().replicaMetadata(NAME));
        }
    }

    private LogStore open() {
        LogStore store = LogStore.open(root, LogStoreConfig.defaults());
        store.openLog(NAME, TOPIC.topicId(), LogConfig.defaults()).close();
        return store;
    }

    private static ReplicaMetadata save(LogStore store, ReplicaMetadata metadata) {
        ReplicaMetadataWriter writer = new ReplicaMetadataWriter(store);
        writer.add(NAME, metadata);
        writer.writeAll();
        return store.replicas()
                .replicaMetadata(NAME)
                .flatMap(ReplicaMetadata::decode)
                .orElseThrow();
    }
}
