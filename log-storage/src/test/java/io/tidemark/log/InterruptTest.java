package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.SystemFileSystem;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Interrupts on real files: every call completes and the store stops cleanly. */
class InterruptTest {
    private static final LogConfig CONFIG =
            LogConfig.builder().segmentBytes(1 << 20).build();
    private static final TopicPartition PARTITION = new TopicPartition("orders", 0);
    private static final UUID TOPIC_ID = new UUID(1, 1);
    private static final int RECORDS = 60;

    @TempDir
    Path root;

    /** Runs a log from creation to deletion, with rolls and a restart. */
    private static void exercise(Path directory) {
        final byte[] value = new byte[50_000];
        new SplittableRandom(1).nextBytes(value);
        try (LogStore store = LogStore.open(directory, LogStoreConfig.defaults())) {
            final Log log = store.openLog(PARTITION, TOPIC_ID, CONFIG);
            for (int i = 0; i < RECORDS; i++) {
                assertEquals(i, log.append(value));
                log.flush();
                store.maintain();
            }
            log.truncateTo(RECORDS - 1);
        }
        try (LogStore store = LogStore.open(directory, LogStoreConfig.defaults())) {
            assertTrue(store.wasCleanlyStopped());
            final Log log = store.openLog(PARTITION, TOPIC_ID, CONFIG);
            final List<LogRecord> records = log.read(0, RECORDS);
            assertEquals(RECORDS - 1, records.size());
            records.forEach(record -> assertArrayEquals(value, record.value()));
            log.deleteRecordsBefore(RECORDS / 2);
            store.maintain();
            assertFalse(log.isFailed());
            log.close();
            assertTrue(store.delete(PARTITION, TOPIC_ID));
        }
    }

    @Test
    void shouldServeAnInterruptedCallerAndKeepItsFlag() {
        final SystemFileSystem disk = new SystemFileSystem();
        final String ids = disk.bootId() + disk.mountId(root);
        Thread.currentThread().interrupt();
        try {
            assertEquals(ids, disk.bootId() + disk.mountId(root));
            exercise(root.resolve("store"));
            Log.open(root.resolve("standalone")).close();
            assertTrue(Thread.currentThread().isInterrupted());
        } finally {
            Thread.interrupted();
        }
    }

    @Test
    @Tag("slow")
    void shouldCompleteCallsThatAreInterruptedInProgress() {
        final long seed = Long.getLong("seed", 1);
        final SplittableRandom random = new SplittableRandom(seed);
        for (int round = 0; round < 5; round++) {
            final Path directory = root.resolve("round-" + round);
            final FutureTask<Boolean> task = new FutureTask<>(() -> exercise(directory), true);
            final Thread caller = new Thread(task);
            caller.start();
            while (!task.isDone()) {
                caller.interrupt();
                LockSupport.parkNanos(random.nextInt(200_000));
            }
            assertDoesNotThrow(() -> task.get(), "seed=" + seed);
        }
    }

    @Test
    void shouldKeepATailUsableAfterAnInterruptedWait() throws InterruptedException {
        try (Log log = Log.open(root);
                LogTail tail = log.tail(0)) {
            Thread.currentThread().interrupt();
            assertThrows(InterruptedException.class, () -> tail.next(Duration.ofMinutes(1)));
            log.append(new byte[] {7});
            assertArrayEquals(
                    new byte[] {7},
                    tail.next(Duration.ofMinutes(1)).orElseThrow().value());
        }
    }
}
