package io.tidemark.migration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.BatchBuilder;
import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogStore;
import io.tidemark.log.LogStoreConfig;
import io.tidemark.log.StorageException;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.metadata.Inventory.EpochStart;
import io.tidemark.metadata.Inventory.LogSummary;
import io.tidemark.metadata.ReplicaMetadata;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.partition.Durability;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The files that a metadata rebuild reads from a new replica are not fsynced before the log's first flush. */
class NewReplicaTest {
    private static final TopicPartition NAME = new TopicPartition("t", 0);
    private static final TopicState TOPIC = new TopicState("t", new UUID(1, 1), 1, 1, 1, Durability.REPLICATED);
    private static final ReplicaMetadata SAVED = new ReplicaMetadata(
            TOPIC, PartitionState.initial(List.of(1), List.of(new Replica(1, 1)), 1, Durability.REPLICATED, 1));

    private final FaultyFileSystem disk = new FaultyFileSystem(1);

    @TempDir
    Path root;

    private LogStore openStore() {
        return LogStore.open(root.resolve("data"), LogStoreConfig.defaults(), disk, () -> 0, () -> 0);
    }

    private static Log openLog(LogStore store) {
        return store.openReplica(NAME, TOPIC.topicId(), LogConfig.defaults(), () -> Log.NO_OFFSET);
    }

    private Log create(LogStore store) {
        store.replicas().life().bind("cluster", 1);
        store.replicas().life().beginIncarnation(1);
        Log log = openLog(store);
        BatchBuilder batch = new BatchBuilder(256);
        batch.append(0, null, new byte[10]);
        int length = batch.build(-1, (short) -1, -1);
        log.replica().append(batch.buffer(), 0, length, 3);
        log.replica().append(batch.buffer(), 0, length, 5);
        store.replicas().saveReplicaMetadata(NAME, TOPIC.topicId(), SAVED.encode());
        return log;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldRebuildFromEveryFlushedReplicaAfterAPowerFailure(boolean isKilledFirst) throws IOException {
        LogStore store = openStore();
        Log log = create(store);
        if (isKilledFirst) {
            store.abandon();
            disk.restartProcess();
            store = openStore();
            log = openLog(store);
        }
        log.flush();
        disk.writeDurableImage(root.resolve("data"), root.resolve("image"));
        store.abandon();

        LogSummary found = InventoryScanner.scan(root.resolve("image")).logs().get(0);
        assertEquals(Optional.of(SAVED), found.saved());
        assertEquals(List.of(new EpochStart(3, 0), new EpochStart(5, 1)), found.epochs());
        assertEquals(2, found.endOffset());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldKeepAChangeIfThePowerFailsBeforeTheFirstFlush(boolean failsOnce) throws IOException {
        LogStore store = openStore();
        Log log = create(store);
        ReplicaMetadata changed = new ReplicaMetadata(
                TOPIC, PartitionState.initial(List.of(1, 2), List.of(new Replica(1, 1)), 1, Durability.REPLICATED, 1));
        if (failsOnce) {
            AtomicBoolean isBroken = new AtomicBoolean(true);
            disk.failAll(FaultyFileSystem.Call.FORCE, path -> isBroken.get(), new IOException("injected"));
            assertThrows(
                    StorageException.class,
                    () -> store.replicas().saveReplicaMetadata(NAME, TOPIC.topicId(), changed.encode()));
            isBroken.set(false);
        }
        store.replicas().saveReplicaMetadata(NAME, TOPIC.topicId(), changed.encode());
        assertFalse(log.isFailed());
        disk.writeDurableImage(root.resolve("data"), root.resolve("image"));
        store.abandon();

        assertEquals(
                Optional.of(changed),
                InventoryScanner.scan(root.resolve("image")).logs().get(0).saved());
    }

    @Test
    void shouldFindNoWrongMetadataIfThePowerFailsBeforeTheFirstFlush() throws IOException {
        LogStore store = openStore();
        create(store);
        for (int seed = 0; seed < 20; seed++) {
            Path image = root.resolve("image-" + seed);
            disk.writePowerFailureImage(root.resolve("data"), image, seed);
            for (LogSummary found : InventoryScanner.scan(image).logs()) {
                assertTrue(found.saved().stream().allMatch(SAVED::equals), "seed=" + seed);
            }
        }
        store.abandon();
    }

    @Test
    void shouldKeepTheLogIfTheFileCannotBeFsynced() {
        try (LogStore store = openStore()) {
            Log log = create(store);
            disk.failAll(
                    FaultyFileSystem.Call.FORCE,
                    path -> path.endsWith("tidemark.replica"),
                    new IOException("injected"));
            log.flush();
            assertEquals(1, disk.failures());
            assertFalse(log.isFailed());
        }
    }
}
