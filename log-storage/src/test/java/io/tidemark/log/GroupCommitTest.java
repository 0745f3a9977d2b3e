package io.tidemark.log;

import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.ForwardingFileHandle;
import io.tidemark.log.io.ForwardingFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Concurrent flush calls share fsyncs, and none returns before its records are durable. */
@Tag("windows")
class GroupCommitTest {
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
    private static final UUID TOPIC = new UUID(5, 5);
    private static final LogConfig SMALL =
            Unflushed.builder().segmentBytes(8192).batchBytesMax(1024).build();
    private static final int CALLERS = 8;

    @TempDir
    Path root;

    private final FaultyFileSystem disk = new FaultyFileSystem();
    private final TestTime time = new TestTime();
    /** Each entry runs after one fsync has stored its data and before it returns. */
    private final Queue<Runnable> afterFsync = new ConcurrentLinkedQueue<>();

    private final Semaphore stalled = new Semaphore(0);
    private final Semaphore resumed = new Semaphore(0);
    private LogStore store;
    private Log log;

    /** A call on its own thread. */
    private record Caller<T>(Thread thread, FutureTask<T> result) {
        static <T> Caller<T> start(Callable<T> call) {
            final FutureTask<T> result = new FutureTask<>(call);
            final Thread thread = new Thread(result, "caller");
            thread.setDaemon(true);
            thread.start();
            return new Caller<>(thread, result);
        }

        /** Waits until the thread is parked with no pending interrupt, and fails if the call returns. */
        Caller<T> parked() {
            await("the caller parks", () -> {
                assertFalse(result.isDone(), "the flush returned before its fsync");
                return !thread.isInterrupted() && LockSupport.getBlocker(thread) != null;
            });
            return this;
        }

        Throwable failure() {
            return assertThrows(ExecutionException.class, result::get).getCause();
        }
    }

    @BeforeEach
    void open() {
        store = open(root.resolve("data"), hooked(disk));
        log = store.openLog(ORDERS, TOPIC, SMALL);
        TestBatches.append(log, 1, "first");
        log.flush();
    }

    private LogStore open(Path directory, FileSystem fileSystem) {
        return LogStore.open(directory, LogStoreConfig.defaults(), fileSystem, time.epochClock(), time.nanoClock());
    }

    @AfterEach
    void close() {
        resumed.release(CALLERS);
        store.close();
    }

    @Test
    void shouldServeAllWaitersWithOneFsync() throws Exception {
        final long before = disk.calls(FaultyFileSystem.Call.FORCE);
        final Caller<Boolean> leader = stalledLeader();
        final List<Caller<Boolean>> waiters = appendAndWait();
        resumed.release();
        leader.result().get();
        for (final Caller<Boolean> waiter : waiters) {
            waiter.result().get();
        }
        assertEquals(2, disk.calls(FaultyFileSystem.Call.FORCE) - before);
        assertEquals(TestBatches.records(log, 0), durableRecords());
    }

    @Test
    void shouldReleaseOnlyTheCallersThatAnFsyncCovers() throws Exception {
        stalledLeader();
        final long end = log.logEndOffset();
        final List<Caller<Boolean>> later = appendAndWait();
        final Caller<Long> covered = Caller.start(() -> {
                    log.flush(end);
                    return log.flushedOffset();
                })
                .parked();
        afterFsync.add(this::stall);
        resumed.release();
        stalled.acquire();
        assertEquals(end, covered.result().get());
        later.forEach(Caller::parked);
        resumed.release();
        for (final Caller<Boolean> waiter : later) {
            waiter.result().get();
        }
    }

    @Test
    void shouldKeepWaitingAndKeepTheFlagWhenInterrupted() throws Exception {
        stalledLeader();
        final List<Caller<Boolean>> waiters = appendAndWait();
        waiters.forEach(waiter -> waiter.thread().interrupt());
        waiters.forEach(Caller::parked);
        resumed.release();
        for (final Caller<Boolean> waiter : waiters) {
            assertTrue(waiter.result().get(), "interrupt flag");
        }
        assertEquals(TestBatches.records(log, 0), durableRecords());
    }

    @Test
    void shouldFailEveryWaiterOfAFailedFsync() throws Exception {
        final Caller<Boolean> leader = stalledLeader();
        final long durable = log.logEndOffset();
        final List<Caller<Boolean>> waiters = appendAndWait();
        disk.failNth(FaultyFileSystem.Call.FORCE, 1, new IOException("Input/output error"));
        resumed.release();
        leader.result().get();
        waiters.forEach(waiter -> assertInstanceOf(StorageException.class, waiter.failure()));
        assertEquals(durable, log.flushedOffset());
    }

    @Test
    void shouldContinueAfterALeaderThrowsAnError() throws Exception {
        stalledLeader();
        final List<Caller<Boolean>> waiters = appendAndWait();
        afterFsync.add(() -> {
            throw new StackOverflowError("injected");
        });
        resumed.release();
        assertInstanceOf(StackOverflowError.class, waiters.remove(0).failure());
        for (final Caller<Boolean> waiter : waiters) {
            waiter.result().get();
        }
        assertEquals(log.logEndOffset(), log.flushedOffset());
    }

    @Test
    void shouldReleaseTruncatedWaitersAndFlushReusedOffsets() throws Exception {
        stalledLeader();
        final List<Caller<Boolean>> waiters = appendAndWait();
        log.releaseOwnership();
        final Caller<Long> truncation = Caller.start(() -> {
            log.truncateTo(1);
            final long offset = TestBatches.append(log, 2, "reused");
            log.flush();
            return offset;
        });
        // Usually the truncation then gets the flush lock before the waiters. Either order must work.
        while (truncation.thread().getState() == Thread.State.RUNNABLE) {
            LockSupport.parkNanos(20_000);
        }
        resumed.release();
        assertEquals(1, truncation.result().get());
        assertEquals(List.of("0@1=first", "1@2=reused"), durableRecords());
        for (final Caller<Boolean> waiter : waiters) {
            waiter.result().get();
        }
    }

    @Test
    void shouldFlushEveryCallersRecordOnARealDiskUntilClosed() throws Exception {
        final List<Caller<Void>> callers = new ArrayList<>();
        final Semaphore progressed = new Semaphore(0);
        try (Log shared = Log.openShared(root.resolve("real"), SMALL)) {
            for (int i = 0; i < CALLERS; i++) {
                callers.add(Caller.start(() -> {
                    while (true) {
                        final long offset = shared.append(new byte[10]);
                        shared.flush();
                        assertTrue(shared.flushedOffset() > offset);
                        progressed.release();
                    }
                }));
            }
            progressed.acquire(500);
        }
        callers.forEach(caller -> assertInstanceOf(IllegalStateException.class, caller.failure()));
    }

    private Caller<Boolean> stalledLeader() throws InterruptedException {
        afterFsync.add(this::stall);
        TestBatches.append(log, 1, "leader");
        final Caller<Boolean> leader = Caller.start(this::flush);
        stalled.acquire();
        return leader;
    }

    private List<Caller<Boolean>> appendAndWait() {
        final List<Caller<Boolean>> waiters = new ArrayList<>();
        for (int i = 0; i < CALLERS; i++) {
            TestBatches.append(log, 1, "waiter" + i);
            waiters.add(Caller.start(this::flush).parked());
        }
        return waiters;
    }

    /** Returns the interrupt flag after the flush. */
    private boolean flush() {
        log.flush();
        return Thread.interrupted();
    }

    private void stall() {
        stalled.release();
        resumed.acquireUninterruptibly();
    }

    private List<String> durableRecords() throws IOException {
        final Path image = root.resolve("image");
        PowerFailures.writeDurableImage(disk, root.resolve("data"), image);
        final FaultyFileSystem rebooted = new FaultyFileSystem();
        rebooted.reboot("after");
        try (LogStore recovered = open(image, rebooted)) {
            return TestBatches.records(recovered.openLog(ORDERS, TOPIC, SMALL), 0);
        }
    }

    private FileSystem hooked(FileSystem below) {
        return new ForwardingFileSystem(below) {
            @Override
            public FileHandle open(Path path, OpenMode mode) throws IOException {
                return new ForwardingFileHandle(super.open(path, mode)) {
                    @Override
                    public void force() throws IOException {
                        super.force();
                        final Runnable hook = afterFsync.poll();
                        if (hook != null) {
                            hook.run();
                        }
                    }
                };
            }
        };
    }
}
