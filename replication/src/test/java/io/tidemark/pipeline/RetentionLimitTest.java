package io.tidemark.pipeline;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.conductor.MaintenanceAgent;
import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogStore;
import io.tidemark.log.LogStoreConfig;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.partition.ProducerMemory;
import io.tidemark.pipeline.state.LogHandle;
import io.tidemark.pipeline.state.PartitionRole;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.agrona.concurrent.SystemEpochClock;
import org.agrona.concurrent.SystemNanoClock;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Retention on a broker. */
final class RetentionLimitTest {
    @TempDir
    Path directory = Path.of("");

    // ST-22: a broker whose partition has no role yet deletes nothing, and then nothing that is not committed.
    @Test
    void shouldDeleteOnlyBelowTheHighWatermarkThatTheLanePublished() {
        LogConfig config = LogConfig.builder()
                .segmentBytes(4096)
                .batchBytesMax(1024)
                .retentionBytes(0)
                .build();
        try (LogStore store = LogStore.open(
                directory,
                LogStoreConfig.builder().retentionInterval(Duration.ZERO).build())) {
            MaintenanceAgent agent = new MaintenanceAgent(
                    "maintenance", 1, store, config, new ProducerMemory(1 << 20, 1), SystemNanoClock.INSTANCE);
            CompletableFuture<LogHandle> opening = agent.open(new TopicPartition("orders", 0), new UUID(1, 2), false)
                    .toCompletableFuture();
            agent.doWork();
            LogHandle handle = opening.join();
            Log log = handle.log();
            for (int i = 0; i < 200; i++) {
                log.append(new byte[100]);
            }
            agent.doWork();
            assertEquals(0, log.logStartOffset());

            handle.gauge().publish(PartitionRole.LEADER, 0, 120, 200);
            agent.doWork();
            long start = log.logStartOffset();
            assertTrue(start > 80 && start <= 120, "start=" + start);

            handle.gauge().publish(PartitionRole.LEADER, 0, 200, 200);
            agent.doWork();
            assertTrue(log.logStartOffset() > 150, "start=" + log.logStartOffset());
            assertEquals(200, log.logEndOffset());
        }
    }

    // ST-16: old segments are still deleted, and checkpoints are written later.
    @Test
    void shouldContinueWhenTheDiskIsFull() {
        FaultyFileSystem disk = new FaultyFileSystem();
        TopicPartition orders = new TopicPartition("orders", 0);
        LogConfig config = LogConfig.builder()
                .segmentBytes(4096)
                .batchBytesMax(1024)
                .retentionBytes(0)
                .build();
        try (LogStore store = LogStore.open(
                directory,
                LogStoreConfig.builder().retentionInterval(Duration.ZERO).build(),
                disk,
                SystemEpochClock.INSTANCE,
                SystemNanoClock.INSTANCE)) {
            MaintenanceAgent agent = new MaintenanceAgent(
                    "maintenance", 1, store, config, new ProducerMemory(1 << 20, 1), SystemNanoClock.INSTANCE);
            CompletableFuture<LogHandle> opening =
                    agent.open(orders, new UUID(1, 2), false).toCompletableFuture();
            agent.doWork();
            LogHandle handle = opening.join();
            Log log = handle.log();
            for (int i = 0; i < 200; i++) {
                log.append(new byte[100]);
            }
            handle.gauge().publish(PartitionRole.LEADER, 0, 200, 200);
            disk.fillDisk();
            agent.controllerEpochSeen(7);
            agent.doWork();
            agent.checkpoint();
            assertTrue(log.logStartOffset() > 150, "start=" + log.logStartOffset());
            assertFalse(log.isFailed());
            assertEquals(0, store.replicas().checkpointedHighWatermark(orders));

            disk.heal();
            agent.checkpoint();
            assertEquals(200, store.replicas().checkpointedHighWatermark(orders));
            assertEquals(7, store.replicas().life().highestControllerEpoch());
        }
    }

    // A failed checkpoint is retried and does not stop the broker.
    @Test
    void shouldContinueWhenCheckpointsFail() {
        FaultyFileSystem disk = new FaultyFileSystem();
        TopicPartition orders = new TopicPartition("orders", 0);
        try (LogStore store = LogStore.open(
                directory, LogStoreConfig.defaults(), disk, SystemEpochClock.INSTANCE, SystemNanoClock.INSTANCE)) {
            MaintenanceAgent agent = new MaintenanceAgent(
                    "maintenance",
                    1,
                    store,
                    LogConfig.defaults(),
                    new ProducerMemory(1 << 20, 1),
                    SystemNanoClock.INSTANCE);
            CompletableFuture<LogHandle> opening =
                    agent.open(orders, new UUID(1, 2), false).toCompletableFuture();
            agent.doWork();
            opening.join().gauge().publish(PartitionRole.LEADER, 0, 20, 20);
            IOException broken = new IOException("injected");
            disk.failAll(FaultyFileSystem.Call.WRITE, file -> file.toString().contains("tidemark.properties"), broken);
            agent.controllerEpochSeen(7);
            agent.doWork();
            agent.checkpoint();
            assertEquals(7, agent.controllerEpoch());
            assertEquals(-1, store.replicas().life().highestControllerEpoch());

            disk.heal();
            disk.failAll(FaultyFileSystem.Call.RENAME, file -> file.toString().contains("offset-checkpoint"), broken);
            agent.checkpoint();
            assertEquals(7, store.replicas().life().highestControllerEpoch());

            disk.heal();
            agent.checkpoint();
        }
        try (LogStore store = LogStore.open(directory, LogStoreConfig.defaults())) {
            assertEquals(20, store.replicas().checkpointedHighWatermark(orders));
            assertTrue(store.wasCleanlyStopped());
        }
    }
}
