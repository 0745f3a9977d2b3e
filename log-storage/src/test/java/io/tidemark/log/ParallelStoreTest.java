package io.tidemark.log;

import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.StalledFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.store.ParallelTasks;
import io.tidemark.testing.MemoryDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The logs of a store are closed and recovered on many threads. */
class ParallelStoreTest {
    private static final Executor THREADS = task -> new Thread(task).start();
    private static final LogConfig SMALL =
            Unflushed.builder().segmentBytes(4096).batchBytesMax(1024).build();
    private static final List<TopicPartition> LOGS = IntStream.range(0, 8)
            .mapToObj(number -> new TopicPartition("t", number))
            .toList();

    private final FaultyFileSystem disk = new FaultyFileSystem();

    @TempDir(factory = MemoryDisk.class)
    Path directory;

    private static Log open(LogStore store, TopicPartition partition) {
        return store.openReplica(partition, CrashScript.TOPIC, SMALL, () -> 0);
    }

    /** Each log gets one record more than its number. */
    private LogStore filled(FileSystem fileSystem) {
        final LogStore store = CrashScript.open(directory, fileSystem);
        for (final TopicPartition partition : LOGS) {
            final Log log = open(store, partition);
            for (int i = 0; i <= partition.partition(); i++) {
                TestBatches.append(log, 1, "value");
            }
        }
        return store;
    }

    private static boolean isOfOneLog(Path file) {
        return file.getParent().endsWith("t-3");
    }

    @Test
    void shouldCloseTheOtherLogsWhileOneWaitsForItsFsync() throws InterruptedException {
        final StalledFileSystem stalled =
                new StalledFileSystem(disk, StalledFileSystem.Call.FORCE, ParallelStoreTest::isOfOneLog);
        final LogStore store = filled(stalled.fileSystem());
        final CompletableFuture<Void> closed = CompletableFuture.runAsync(() -> store.closeOn(THREADS), THREADS);
        stalled.awaitStall();
        await("the others are closed", () -> LOGS.stream().filter(store::isOpen).count() == 1);
        assertFalse(closed.isDone());
        stalled.release();
        closed.join();
        try (LogStore again = CrashScript.open(directory, disk)) {
            assertTrue(again.wasCleanlyStopped());
            LOGS.forEach(
                    log -> assertEquals(log.partition() + 1, open(again, log).flushedOffset()));
        }
    }

    @Test
    void shouldReportAFailedFsyncOfAnotherThread() {
        final LogStore store = filled(disk);
        disk.failAll(FaultyFileSystem.Call.FORCE, ParallelStoreTest::isOfOneLog, new IOException("injected"));
        assertThrows(StorageException.class, () -> store.closeOn(THREADS));
        disk.heal();
        try (LogStore again = CrashScript.open(directory, disk)) {
            assertFalse(again.wasCleanlyStopped());
        }
    }

    @Test
    void shouldLowerOnlyTheHighWatermarksAboveTheRecoveredEnds() {
        final LogStore store = filled(disk);
        store.replicas().checkpointHighWatermarks(() -> LOGS.stream().collect(Collectors.toMap(log -> log, log -> 6L)));
        store.abandon();

        final LogStore recovered = CrashScript.open(directory, disk);
        ParallelTasks.run(LOGS, THREADS, log -> open(recovered, log));
        recovered.abandon();

        try (LogStore again = CrashScript.open(directory, disk)) {
            LOGS.forEach(log -> assertEquals(
                    Math.min(6, log.partition() + 1), again.replicas().checkpointedHighWatermark(log)));
        }
    }
}
