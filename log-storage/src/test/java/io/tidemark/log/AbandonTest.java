package io.tidemark.log;

import static io.tidemark.log.TestBatches.append;
import static io.tidemark.log.TestBatches.records;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.log.io.fake.FaultyFileSystem;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Abandons a data directory as if its process had died. */
@Tag("windows")
class AbandonTest {
    private static final TopicPartition NAME = new TopicPartition("orders", 0);
    private static final UUID TOPIC_ID = new UUID(1, 2);

    @TempDir
    Path directory;

    // The shutdown is unclean and nothing was flushed, but the page cache keeps the records.
    @Test
    void shouldFindTheRecordsAndNoCleanStopWhenTheDirectoryWasAbandoned() {
        LogStore abandoned = LogStore.open(directory, LogStoreConfig.defaults());
        abandoned.replicas().life().beginIncarnation(1);
        append(abandoned.openLog(NAME, TOPIC_ID, Unflushed.CONFIG), 0, "a", "b");
        abandoned.abandon();
        abandoned.close();

        try (LogStore store = LogStore.open(directory, LogStoreConfig.defaults())) {
            assertFalse(store.wasCleanlyStopped());
            assertEquals(1, store.replicas().life().beginIncarnation(2));
            Log log = store.openLog(NAME, TOPIC_ID, Unflushed.CONFIG);
            assertEquals(List.of("0@0=a", "1@0=b"), records(log, 0));
        }
    }

    // An fsync fails and the process is killed. Unflushed data may be lost even without a reboot.
    @Test
    void shouldNotCountAsIntactWhenAnFsyncFailedBeforeTheProcessWasKilled() {
        FaultyFileSystem disk = new FaultyFileSystem();
        disk.reboot("boot");
        LogStore failing = open(disk);
        failing.replicas().life().beginIncarnation(1);
        Log log = failing.openLog(NAME, TOPIC_ID, Unflushed.CONFIG);
        append(log, 0, "a");
        disk.failNth(FaultyFileSystem.Call.FORCE, 1, new IOException("Input/output error"));
        assertThrows(StorageException.class, () -> log.flush(1));
        failing.abandon();

        try (LogStore store = open(disk)) {
            assertEquals(2, store.replicas().life().beginIncarnation(2));
        }
        try (LogStore store = open(disk)) {
            assertEquals(2, store.replicas().life().beginIncarnation(3), "the loss was told once");
        }
    }

    // F05: restores a copy of the directory from several incarnations ago. It looks complete but is stale.
    @Test
    void shouldNotCountAsIntactWhenTheDirectoryMissedIncarnations() {
        FaultyFileSystem disk = new FaultyFileSystem();
        disk.reboot("boot");
        try (LogStore store = open(disk)) {
            assertEquals(1, store.replicas().life().beginIncarnation(1));
        }
        try (LogStore store = open(disk)) {
            assertEquals(1, store.replicas().life().beginIncarnation(2));
        }
        try (LogStore store = open(disk)) {
            assertEquals(4, store.replicas().life().beginIncarnation(4), "incarnation 3 ran on another copy");
        }
    }

    private LogStore open(FaultyFileSystem disk) {
        return LogStore.open(directory, LogStoreConfig.defaults(), disk, () -> 0, System::nanoTime);
    }
}
