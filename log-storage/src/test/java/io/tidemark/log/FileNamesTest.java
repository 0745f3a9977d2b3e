package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem.Call;
import io.tidemark.log.io.fake.MemoryFileSystem;
import io.tidemark.log.replica.shared.FileNames;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CyclicBarrier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Log names that a case-insensitive disk or Windows cannot store (F23). */
class FileNamesTest {
    private static final TopicPartition LOWER = new TopicPartition("orders", 0);
    private static final TopicPartition UPPER = new TopicPartition("Orders", 0);
    private static final UUID ID = new UUID(1, 1);
    private static final LogConfig CONFIG =
            Unflushed.builder().segmentBytes(4096).batchBytesMax(1024).build();

    private final FaultyFileSystem disk = new FaultyFileSystem(new MemoryFileSystem(8192));

    private LogStore open() {
        return LogStore.open(Path.of("/data").toAbsolutePath(), LogStoreConfig.defaults(), disk, () -> 1, () -> 1);
    }

    @Test
    void shouldKeepBothNamesOnACaseSensitiveDisk() {
        assumeFalse(disk.isWindows(), "Windows ignores the case of names");
        for (int run = 0; run < 2; run++) {
            try (LogStore store = open()) {
                assertEquals(FileNames.CASE_SENSITIVE, store.replicas().fileNames());
                assertEquals(run, store.openLog(LOWER, ID, CONFIG).append(null, new byte[1]));
                assertEquals(run, store.openLog(UPPER, ID, CONFIG).append(null, new byte[1]));
            }
        }
    }

    @Test
    void shouldNeitherOpenNorRemoveALogByAnotherSpellingEvenWithItsTopicId() {
        disk.enforceWindowsRules();
        for (int run = 0; run < 2; run++) {
            try (LogStore store = open()) {
                if (run == 0) {
                    store.openLog(LOWER, ID, CONFIG).append(null, new byte[1]);
                }
                final String message = assertThrows(StorageException.class, () -> store.openLog(UPPER, ID, CONFIG))
                        .getMessage();
                assertTrue(message.contains("differs in case only") && message.contains("existing=orders-0"), message);
                assertEquals(Optional.empty(), store.topicIdOf(UPPER));
                assertFalse(store.delete(UPPER, ID));
                assertFalse(store.replicas().quarantine(UPPER, ID, false));
            }
        }
        try (LogStore store = open()) {
            assertEquals(1, store.openLog(LOWER, ID, CONFIG).logEndOffset());
            assertTrue(store.delete(LOWER, ID));
            assertEquals(0, store.openLog(UPPER, ID, CONFIG).logEndOffset());
            assertThrows(StorageException.class, () -> store.openLog(LOWER, ID, CONFIG));
            assertEquals(List.of(UPPER), store.existing());
        }
    }

    @Test
    void shouldCreateOnlyOneOfTwoConcurrentSpellings() {
        disk.enforceWindowsRules();
        try (LogStore store = open()) {
            for (int i = 0; i < 60; i++) {
                final int partition = i;
                final CyclicBarrier start = new CyclicBarrier(2);
                final List<CompletableFuture<Boolean>> attempts = Stream.of("orders", "Orders")
                        .map(topic -> CompletableFuture.supplyAsync(
                                () -> tryOpen(store, new TopicPartition(topic, partition), start),
                                task -> new Thread(task).start()))
                        .toList();
                assertEquals(
                        1, attempts.stream().filter(CompletableFuture::join).count());
            }
        }
    }

    private static boolean tryOpen(LogStore store, TopicPartition partition, CyclicBarrier start) {
        try {
            start.await();
            store.openLog(partition, ID, CONFIG).close();
            return true;
        } catch (final StorageException collision) {
            assertTrue(collision.getMessage().contains("differs in case only"), collision::toString);
            return false;
        } catch (final Exception e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void shouldListTheDataDirectoryOnceForAllLogs() {
        disk.enforceWindowsRules();
        try (LogStore store = open()) {
            for (int i = 0; i < 5; i++) {
                store.openLog(new TopicPartition("orders", i), ID, CONFIG);
            }
        }
        try (LogStore store = open()) {
            final List<TopicPartition> logs = store.existing();
            final long before = disk.calls(Call.LIST);
            logs.forEach(log -> assertEquals(Optional.of(ID), store.topicIdOf(log)));
            assertTrue(disk.calls(Call.LIST) <= before + 1);
        }
    }

    @Test
    void shouldRejectADeviceNameOnWindows() {
        disk.enforceWindowsRules();
        try (LogStore store = open()) {
            assertEquals(FileNames.WINDOWS, store.replicas().fileNames());
            final TopicPartition device = new TopicPartition("Aux.events", 0);
            final String message = assertThrows(StorageException.class, () -> store.openLog(device, ID, CONFIG))
                    .getMessage();
            assertTrue(message.contains("for a device"), message);
            store.openLog(new TopicPartition("aux", 0), ID, CONFIG);
            store.openLog(new TopicPartition("com.example", 0), ID, CONFIG);
        }
    }
}
