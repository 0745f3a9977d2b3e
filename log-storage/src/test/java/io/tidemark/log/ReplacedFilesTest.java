package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.util.UUID;
import org.agrona.IoUtil;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** F05: a killed broker's directory on a real file system is a copy only if its files were replaced. */
@EnabledOnOs(OS.LINUX)
class ReplacedFilesTest {
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);

    @TempDir
    Path root;

    private Path data;

    @BeforeEach
    void kill() {
        data = root.resolve("data");
        final LogStore store = LogStore.open(data, LogStoreConfig.defaults());
        store.replicas().life().bind("cluster-a", 2);
        store.replicas().life().beginIncarnation(5);
        TestBatches.append(
                store.openLog(
                        ORDERS,
                        new UUID(1, 2),
                        Unflushed.builder()
                                .segmentBytes(4096)
                                .batchBytesMax(1024)
                                .build()),
                1,
                "a");
        store.abandon();
    }

    @Test
    void shouldNotMistakeAKillForARestore() {
        try (LogStore store = LogStore.open(data, LogStoreConfig.defaults())) {
            store.replicas().life().beginIncarnation(6);
            assertEquals(0, store.replicas().life().copiedAt());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"meta.properties", "orders-0", "orders-0/*.log", "orders-0/partition.metadata", "."})
    void shouldNotMistakeOneOldModificationTimeForARestore(String file) throws Exception {
        Shell.run(root, "touch -d 2020-01-01 data/" + file);
        shouldNotMistakeAKillForARestore();
    }

    @ParameterizedTest
    @ValueSource(strings = {"mv data x; cp -a x data", "mv data x; cp -r x data", "cp -a data x; cp -a x/* data"})
    void shouldRecognizeARestore(String command) throws Exception {
        Shell.run(root, command);
        try (LogStore store = LogStore.open(data, LogStoreConfig.defaults())) {
            store.replicas().life().beginIncarnation(6);
            assertEquals(6, store.replicas().life().copiedAt());
        }
    }

    // Like rsync, which leaves the unchanged identity file alone and sets the other mtimes back.
    @Test
    void shouldRememberARestoreOfOnlyTheChangedFiles() throws Exception {
        Shell.run(root, "touch -d 2020-01-01 data/orders-0/*.log data/orders-0");

        try (LogStore store = LogStore.open(data, LogStoreConfig.defaults())) {
            assertTrue(store.replicas().life().mayBeCopy());
            assertEquals(6, store.replicas().life().beginIncarnation(6));
            assertEquals(6, store.replicas().life().copiedAt());
        }
        try (LogStore store = LogStore.open(data, LogStoreConfig.defaults())) {
            assertEquals(6, store.replicas().life().beginIncarnation(7));
            assertEquals(6, store.replicas().life().copiedAt());
        }
    }

    // A disk's snapshot may lack the directory of a log that was never flushed, whereas a kill cannot lose it.
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldCountAMissingUnflushedLogAsLostOnlyAfterAKill(boolean isRestored) throws Exception {
        final TopicPartition fresh = new TopicPartition("fresh", 0);
        try (LogStore store = LogStore.open(data, LogStoreConfig.defaults())) {
            // The close checkpoints its recovery point of 0.
            store.openLog(fresh, new UUID(1, 3), Unflushed.CONFIG);
        }
        final LogStore killed = LogStore.open(data, LogStoreConfig.defaults());
        TestBatches.append(killed.openLog(fresh, new UUID(1, 3), Unflushed.CONFIG), 1, "a");

        killed.abandon();
        IoUtil.delete(data.resolve(fresh.toString()).toFile(), false);
        Shell.run(root, isRestored ? "mv data x; cp -a x data" : "true");

        try (LogStore store = LogStore.open(data, LogStoreConfig.defaults())) {
            assertEquals(!isRestored, store.replicas().life().lostLogs().contains(fresh));
            store.replicas().life().beginIncarnation(6);
            assertEquals(isRestored ? 6 : 0, store.replicas().life().copiedAt());
        }
    }
}
