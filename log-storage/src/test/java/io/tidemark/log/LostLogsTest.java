package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.fake.FaultyFileSystem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.agrona.concurrent.SystemEpochClock;
import org.agrona.concurrent.SystemNanoClock;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A broker's directory after the fsync of one of its two logs has failed. */
class LostLogsTest {
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
    private static final TopicPartition USERS = new TopicPartition("users", 0);
    private static final UUID TOPIC = new UUID(1, 2);

    @TempDir
    Path data;

    private final FaultyFileSystem fileSystem = new FaultyFileSystem();

    private LogStore open() {
        return LogStore.open(
                data, LogStoreConfig.defaults(), fileSystem, SystemEpochClock.INSTANCE, SystemNanoClock.INSTANCE);
    }

    @BeforeEach
    void failOneLog() {
        try (LogStore store = open()) {
            store.replicas().life().beginIncarnation(1);
            TestBatches.append(store.openReplica(USERS, TOPIC, Unflushed.CONFIG, () -> 0), 1, "a");
            final Log log = store.openReplica(ORDERS, TOPIC, Unflushed.CONFIG, () -> 0);
            TestBatches.append(log, 1, "a");
            fileSystem.failNth(
                    FaultyFileSystem.Call.FORCE, file -> file.toString().endsWith(".log"), 1, new IOException("EIO"));
            assertThrows(StorageException.class, log::flush);
        }
    }

    @Test
    void shouldStayIntactOnceTheLossIsForgotten() {
        try (LogStore store = open()) {
            assertTrue(store.wasCleanlyStopped());
            assertEquals(List.of(ORDERS), store.replicas().life().lostLogs());

            store.replicas().life().forgetLoss(ORDERS);

            assertEquals(1, store.replicas().life().beginIncarnation(2));
            assertEquals(1, store.replicas().life().storedSince());
        }
    }

    @Test
    void shouldDistrustEveryLogIfAnIncarnationBeginsFirst() {
        try (LogStore store = open()) {
            assertEquals(2, store.replicas().life().beginIncarnation(2));
            assertEquals(2, store.replicas().life().storedSince());
            assertEquals(List.of(), store.replicas().life().lostLogs());
        }
    }

    // Releases up to 0.4 read only these two lines.
    @Test
    void shouldTellEarlierReleasesThatAnyLogMayBeLost() throws IOException {
        final List<String> lines = Files.readAllLines(data.resolve("tidemark.properties"));

        assertTrue(lines.containsAll(List.of("storedSince=-1", "lossPossible=true")), lines::toString);
    }
}
