package io.tidemark.log;

import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertThrowsExactly;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.testing.MemoryDisk;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.agrona.concurrent.SystemEpochClock;
import org.agrona.concurrent.SystemNanoClock;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("windows")
class WaitingAppendTest {
    private static final int LIMIT = 10_000;
    /** What a batch adds to a value of about the limit's size. */
    private static final int OVERHEAD = 72;

    private static final LogConfig QUEUE = Unflushed.builder()
            .cleanupPolicy(CleanupPolicy.NONE)
            .segmentBytes(1 << 20)
            .build();
    private static final LogStoreConfig BOUNDED =
            LogStoreConfig.builder().bytesMax(LIMIT).build();

    @TempDir(factory = MemoryDisk.class)
    Path root;

    private static final class Producer extends FutureTask<Long> {
        final Thread thread = new Thread(this, "producer");

        /** Returns when the append waits. */
        Producer(Callable<Long> append) {
            super(append);
            thread.start();
            await("the append waits", () -> isDone() || isWaiting());
            assertFalse(isDone(), () -> "the append did not wait, but failed: " + failure());
        }

        private boolean isWaiting() {
            for (final StackTraceElement frame : thread.getStackTrace()) {
                if (frame.getMethodName().equals("awaitChange")
                        || (frame.getClassName().endsWith("Semaphore")
                                && thread.getState() == Thread.State.TIMED_WAITING)) {
                    return true;
                }
            }
            return false;
        }

        Throwable failure() {
            return assertThrows(ExecutionException.class, this::get).getCause();
        }
    }

    private static Producer produce(Log log, int bytes) {
        return new Producer(() -> log.appendWaiting(null, new byte[bytes], LogConfig.FOREVER));
    }

    private Log openFull() {
        final Log log = Log.openShared(root, QUEUE, BOUNDED);
        log.append(new byte[LIMIT - OVERHEAD]);
        assertEquals(LIMIT, log.sizeBytes());
        return log;
    }

    @Test
    void shouldPassRecordsThroughAQueueThatIsSmallerThanASegment() throws Exception {
        try (Log log = Log.openShared(root, QUEUE, BOUNDED);
                LogTail tail = log.positions().tail("reader").flushedOnly()) {
            final Producer producer = new Producer(() -> {
                for (int i = 0; i < 30; i++) {
                    log.appendWaiting(null, new byte[3000], LogConfig.FOREVER);
                    assertTrue(log.sizeBytes() <= LIMIT);
                }
                log.flush();
                return log.logEndOffset();
            });
            for (long offset = 0; offset < 30; offset++) {
                assertEquals(offset, tail.next(LogConfig.FOREVER).orElseThrow().offset());
                log.positions().commit("reader", tail.position());
                log.positions().deleteConsumedRecords();
            }
            assertEquals(30, producer.get());
        }
    }

    @Test
    void shouldFreeDeletedRecordsWithoutMaintenance() throws Exception {
        try (LogStore store = LogStore.open(root, BOUNDED)) {
            final Log log = store.openStandalone(new TopicPartition("queue", 0), QUEUE, false);
            final Producer owner = new Producer(() -> {
                log.append(new byte[6000]);
                final BatchBuilder batch = new BatchBuilder(8000);
                batch.append(1, null, new byte[6000]);
                return log.appendWaiting(batch, LogConfig.FOREVER);
            });
            log.deleteRecordsBefore(1);
            assertEquals(1, owner.get());
        }
    }

    @Test
    void shouldFreeTheDeletedRecordsOfAnotherLogAtOnce() throws Exception {
        try (LogStore store = LogStore.open(root, BOUNDED)) {
            final Log other = store.openShared("other", QUEUE);
            final Log log = store.openShared("queue", QUEUE);
            // Maintenance would compete for the segment.
            store.cycles().stopBackground();
            other.append(new byte[6000]);
            other.deleteRecordsBefore(1);
            assertEquals(0, log.appendWaiting(null, new byte[6000], Duration.ZERO));
        }
    }

    @Test
    void shouldThrowAtTheTimeoutAndAtOnceForWhatCanNeverFit() throws Exception {
        try (Log log = openFull()) {
            assertThrows(SizeLimitException.class, () -> log.appendWaiting(null, new byte[1], Duration.ZERO));
            assertThrows(SizeLimitException.class, () -> log.appendWaiting(null, new byte[1], Duration.ofMillis(5)));
            final Producer exact = produce(log, LIMIT - OVERHEAD);
            assertThrows(SizeLimitException.class, () -> log.appendWaiting(null, new byte[1], Duration.ofMillis(5)));
            assertThrows(
                    InvalidBatchException.class,
                    () -> log.appendWaiting(null, new byte[LIMIT - OVERHEAD + 1], LogConfig.FOREVER));

            log.deleteRecordsBefore(1);
            assertEquals(1, exact.get());
        }
    }

    @Test
    void shouldNotLetASmallRecordOvertakeALargeOne() throws Exception {
        try (Log log = Log.openShared(root, QUEUE, BOUNDED)) {
            log.append(new byte[6000]);
            final Producer large = produce(log, 6000);
            final Producer small = produce(log, 1);
            log.deleteRecordsBefore(1);

            assertEquals(1, large.get());
            assertEquals(2, small.get());
        }
    }

    @Test
    void shouldEndAtAnInterruptAndAtAClose() {
        final Log log = openFull();
        final Producer[] producers = {produce(log, 1), produce(log, 1), produce(log, 1), produce(log, 1)};
        for (final int number : new int[] {1, 0}) {
            producers[number].thread.interrupt();
            assertInstanceOf(InterruptedException.class, producers[number].failure());
        }
        log.close();

        assertInstanceOf(IllegalStateException.class, producers[2].failure());
        assertInstanceOf(IllegalStateException.class, producers[3].failure());
        assertEquals(1, log.logEndOffset());
    }

    @Test
    void shouldEndWhenTheLogFails() {
        try (Log log = openFull()) {
            log.flush();
            final Producer producer = produce(log, 1);
            log.replica().suspect(new InternalError());
            assertEquals(StorageException.class, producer.failure().getClass());
        }
    }

    @Test
    void shouldNotCountWhatAFullDiskHasRejected() {
        final FaultyFileSystem disk = new FaultyFileSystem();
        final LogStoreConfig config =
                LogStoreConfig.builder().reserveBytes(1 << 20).bytesMax(LIMIT).build();
        try (LogStore store = LogStore.open(root, config, disk, SystemEpochClock.INSTANCE, SystemNanoClock.INSTANCE)) {
            final Log log = store.openStandalone(new TopicPartition("queue", 0), QUEUE, false);
            disk.usableBytes(1 << 20);
            for (int i = 0; i < 3; i++) {
                assertThrowsExactly(DiskFullException.class, () -> log.append(new byte[6000]));
            }
        }
    }

    @Test
    void shouldWaitUntilAnotherProcessFreesDiskSpace() throws Exception {
        final FaultyFileSystem disk = new FaultyFileSystem();
        final LogStoreConfig config =
                LogStoreConfig.builder().reserveBytes(1 << 20).build();
        try (LogStore store = LogStore.open(root, config, disk, SystemEpochClock.INSTANCE, SystemNanoClock.INSTANCE)) {
            final Log log = store.openShared(
                    "queue", Unflushed.builder().segmentBytes(1 << 20).build());
            disk.usableBytes(1 << 20);
            assertThrows(DiskFullException.class, () -> log.appendWaiting(null, new byte[1], Duration.ofMillis(5)));
            final Producer producer = produce(log, 1);
            disk.usableBytes(1 << 30);
            assertEquals(0, producer.get());
        }
    }
}
