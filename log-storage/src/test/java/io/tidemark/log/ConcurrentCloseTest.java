package io.tidemark.log;

import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.StalledFileSystem;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.testing.MemoryDisk;
import java.nio.file.Path;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Every close returns only when the directory is free. */
class ConcurrentCloseTest {
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
    private static final UUID TOPIC = new UUID(1, 1);

    private final AtomicLong nowNs = new AtomicLong();

    @TempDir(factory = MemoryDisk.class)
    Path root;

    private LogStore open(FileSystem disk) {
        return LogStore.open(root, LogStoreConfig.defaults(), disk, () -> 0, nowNs::get);
    }

    private static StalledFileSystem stalledAt(String name) {
        return new StalledFileSystem(
                new SystemFileSystem(), StalledFileSystem.Call.CREATE, file -> file.endsWith(name));
    }

    /** Runs an action on an interrupted thread until it waits or ends. The result is the interrupt flag. */
    private static FutureTask<Boolean> startUntilBlocked(Runnable action) {
        final FutureTask<Boolean> task = new FutureTask<>(() -> {
            Thread.currentThread().interrupt();
            action.run();
            return Thread.interrupted();
        });
        final Thread thread = new Thread(task);
        thread.start();
        await("the thread waits or ends", () -> thread.getState() != Thread.State.RUNNABLE);
        return task;
    }

    private void assertWaits(StalledFileSystem disk, Runnable first, Runnable second) throws Exception {
        final FutureTask<Void> firstTask = new FutureTask<>(first, null);
        new Thread(firstTask).start();
        disk.awaitStall();
        final FutureTask<Boolean> secondTask = startUntilBlocked(second);
        final boolean isEarly = secondTask.isDone();
        disk.release();
        assertTrue(secondTask.get());
        open(new SystemFileSystem()).close();
        firstTask.get();
        assertFalse(isEarly);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldWaitForTheFirstCloseOfALog(boolean isShared) throws Exception {
        final StalledFileSystem disk = stalledAt("tidemark.clean-stop");
        final Log log = StandaloneLogs.open(open(disk.fileSystem()), Unflushed.CONFIG, isShared);
        assertWaits(disk, log::close, log::close);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldWaitForTheFirstCloseOfAStore(boolean abandons) throws Exception {
        final StalledFileSystem disk = stalledAt("tidemark.clean-stop");
        final LogStore store = open(disk.fileSystem());
        store.openLog(ORDERS, TOPIC, Unflushed.CONFIG);
        assertWaits(disk, store::close, abandons ? store::abandon : store::close);
    }

    @Test
    void shouldWaitForALogThatIsBeingOpened() throws Exception {
        final StalledFileSystem disk = stalledAt("00000000000000000000.log");
        final LogStore store = open(disk.fileSystem());
        assertWaits(disk, () -> store.openLog(ORDERS, TOPIC, Unflushed.CONFIG), store::close);
    }

    @Test
    void shouldCloseFromAListenerWhileAnotherThreadCloses() throws Exception {
        final LogStore store = open(new SystemFileSystem());
        final LogConfig config =
                Unflushed.builder().segmentAge(Duration.ofHours(1)).build();
        store.openLog(ORDERS, TOPIC, config).append(new byte[1]);
        final AtomicReference<FutureTask<Boolean>> other = new AtomicReference<>();
        store.onOwnerWork(log -> {
            other.set(startUntilBlocked(store::close));
            store.close();
            open(new SystemFileSystem()).close();
        });
        store.maintain();
        nowNs.addAndGet(Duration.ofHours(2).toNanos());
        final FutureTask<Integer> maintenance = new FutureTask<>(store::maintain);
        new Thread(maintenance).start();
        maintenance.get();
        assertTrue(other.get().get());
        try (LogStore again = open(new SystemFileSystem())) {
            assertEquals(1, again.openLog(ORDERS, TOPIC, config).logEndOffset());
        }
    }
}
