package io.tidemark.log;

import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.ForwardingFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem.Call;
import io.tidemark.log.state.FlushWaiters;
import io.tidemark.testing.MemoryDisk;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.agrona.concurrent.SystemEpochClock;
import org.agrona.concurrent.SystemNanoClock;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("windows")
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class DurableFutureTest {
    private static final byte[] VALUE = new byte[10];
    private static final LogConfig SMALL =
            Unflushed.builder().segmentBytes(1 << 20).build();

    @TempDir(factory = MemoryDisk.class)
    Path root;

    private final FaultyFileSystem disk = new FaultyFileSystem();
    private final AtomicInteger fsyncs = new AtomicInteger();
    private volatile Runnable beforeFsync = () -> {};
    private final CompletableFuture<Void> began = new CompletableFuture<>();
    private final CompletableFuture<Void> released = new CompletableFuture<>();
    private LogStore store;

    /** Counts the fsyncs of segments. */
    private final class Watched extends ForwardingFileSystem {
        Watched() {
            super(disk);
        }

        @Override
        public FileHandle open(Path path, OpenMode mode) throws IOException {
            final FileHandle file = super.open(path, mode);
            final Class<?>[] types = {FileHandle.class};
            return (FileHandle) Proxy.newProxyInstance(types[0].getClassLoader(), types, (proxy, method, arguments) -> {
                if (method.getName().equals("force") && isSegment(path)) {
                    fsyncs.incrementAndGet();
                    beforeFsync.run();
                }
                try {
                    return method.invoke(file, arguments);
                } catch (final InvocationTargetException e) {
                    throw e.getCause();
                }
            });
        }
    }

    private static boolean isSegment(Path path) {
        return path.toString().endsWith(".log");
    }

    private Log open(boolean isShared, LogConfig config) {
        store = LogStore.open(
                root, LogStoreConfig.defaults(), new Watched(), SystemEpochClock.INSTANCE, SystemNanoClock.INSTANCE);
        return store.openStandalone(new TopicPartition("orders", 0), config, isShared);
    }

    private Log open(boolean isShared) {
        return open(isShared, SMALL);
    }

    @AfterEach
    void abandon() {
        released.complete(null);
        store.abandon();
    }

    /** Waits through a plain future, so that the waiting thread completes nothing. */
    private static Throwable outcomeOf(CompletableFuture<?> future) {
        try {
            CompletableFuture.allOf(future, CompletableFuture.completedFuture(null))
                    .join();
            return null;
        } catch (final CompletionException e) {
            return e.getCause();
        }
    }

    /** Makes the next fsyncs wait for {@link #released}. */
    private void holdFsyncs() {
        beforeFsync = () -> {
            began.complete(null);
            released.join();
        };
    }

    @Test
    void shouldShareOneFsyncAmongTheFuturesAndFlushesThatArriveDuringAnother() {
        final Log log = open(false);
        log.append(VALUE);
        log.flush();
        fsyncs.set(0);
        holdFsyncs();
        final List<CompletableFuture<Void>> futures = new ArrayList<>(List.of(log.whenDurable(log.append(VALUE))));
        began.join();
        for (int i = 0; i < 100; i++) {
            futures.add(log.whenDurable(log.append(VALUE)));
        }
        futures.add(CompletableFuture.runAsync(log::flush, task -> new Thread(task).start()));
        assertTrue(futures.stream().noneMatch(CompletableFuture::isDone));
        released.complete(null);

        futures.forEach(future -> assertNull(outcomeOf(future)));
        assertEquals(102, log.flushedOffset());
        assertEquals(2, fsyncs.get());
    }

    @Test
    void shouldCompleteOnlyWhenTheRecordIsFlushedAcrossRolls() {
        final Log log = open(
                true, Unflushed.builder().segmentBytes(1024).batchBytesMax(1024).build());
        final List<CompletableFuture<Void>> futures = new ArrayList<>();
        for (int i = 0; i < 200; i++) {
            final long offset = log.append(VALUE);
            futures.add(log.whenDurable(offset).thenRun(() -> assertTrue(log.flushedOffset() > offset)));
        }
        futures.forEach(future -> assertNull(outcomeOf(future)));
        assertTrue(log.whenDurable(199).isDone());
        assertThrows(IllegalArgumentException.class, () -> log.whenDurable(200));
        assertThrows(IllegalArgumentException.class, () -> log.whenDurable(-1));
    }

    @Test
    void shouldIgnoreACancellation() {
        final Log log = open(false);
        log.append(VALUE);
        holdFsyncs();
        final CompletableFuture<Void> cancelled = log.whenDurable(0);
        final CompletableFuture<Void> other = log.whenDurable(0);
        assertTrue(cancelled.cancel(true));
        assertThrows(TimeoutException.class, () -> other.get(1, TimeUnit.MILLISECONDS));
        Thread.currentThread().interrupt();
        assertThrows(InterruptedException.class, other::get);
        released.complete(null);
        assertNull(outcomeOf(other));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldFailAfterAFailedFsync(boolean isShared) {
        final Log log = open(isShared);
        log.append(VALUE);
        disk.failNth(Call.FORCE, DurableFutureTest::isSegment, 1, new IOException("EIO"));
        assertInstanceOf(StorageException.class, outcomeOf(log.whenDurable(0)));
        assertInstanceOf(StorageException.class, outcomeOf(log.whenDurable(0)));
    }

    /** Runs steps while the background thread cannot flush. */
    private static <T> T withoutFlushes(Log log, Supplier<T> steps) {
        synchronized (log.core().owners().status().flushLock()) {
            return steps.get();
        }
    }

    @Test
    void shouldFailForATruncatedRecordEvenIfItsOffsetIsFlushedLater() {
        final Log log = open(false);
        log.append(VALUE);
        log.append(VALUE);
        final List<CompletableFuture<Void>> futures = withoutFlushes(log, () -> {
            final List<CompletableFuture<Void>> both = List.of(log.whenDurable(0), log.whenDurable(1));
            log.truncateTo(1);
            log.append(VALUE);
            return both;
        });
        log.flush();
        assertNull(outcomeOf(futures.get(0)));
        assertTrue(outcomeOf(futures.get(1)).getMessage().contains("truncated"));

        final CompletableFuture<Void> skipped = withoutFlushes(log, () -> {
            final CompletableFuture<Void> future = log.whenDurable(log.append(VALUE));
            log.truncateFullyAndStartAt(100);
            return future;
        });
        assertTrue(outcomeOf(skipped).getMessage().contains("truncated"));
    }

    @Test
    void shouldCompleteAtAClose() {
        final Log log = open(false);
        final CompletableFuture<Void> future = log.whenDurable(log.append(VALUE));
        log.close();
        assertNull(outcomeOf(future));
        assertThrows(IllegalStateException.class, () -> log.whenDurable(0));
    }

    @Test
    void shouldFailAtACloseWithoutAFlush() {
        final Log log = open(false);
        log.append(VALUE);
        beforeFsync = () -> {
            throw new OutOfMemoryError("only delays the flush");
        };
        final CompletableFuture<Void> future = log.whenDurable(0);
        store.abandon();
        assertTrue(outcomeOf(future).getMessage().contains("closed without flushing"));
    }

    @Test
    void shouldFlushInTheCallerBeyondTheLimit() throws Exception {
        final Log log = open(false);
        log.append(VALUE);
        holdFsyncs();
        for (int i = 0; i < FlushWaiters.WAITERS_MAX; i++) {
            assertFalse(log.whenDurable(0).isDone());
        }
        began.join();
        final FutureTask<Boolean> next =
                new FutureTask<>(() -> log.whenDurable(0).isDone());
        final Thread caller = new Thread(next);
        caller.start();
        await("the caller waits", () -> next.isDone() || caller.getState() == Thread.State.WAITING);
        assertFalse(next.isDone());
        released.complete(null);
        assertTrue(next.get());
    }

    /** Returns a stage that runs on the background thread. */
    private static CompletableFuture<Void> afterAppend(Log log, Runnable callback) {
        log.append(VALUE);
        return withoutFlushes(log, () -> log.whenDurable(log.logEndOffset() - 1).thenRun(callback));
    }

    @Test
    void shouldNotBeStoppedByCallbacksThatThrowOrBlock() {
        final Log log = open(false);
        final CompletableFuture<Void> thrown = afterAppend(log, () -> {
            throw new OutOfMemoryError("of the application");
        });
        final CompletableFuture<Void> blocked = afterAppend(log, () -> {
            began.complete(null);
            released.join();
        });
        began.join();

        log.whenDurable(log.append(VALUE)).join();
        store.maintain();
        assertFalse(log.isFailed());
        store.close();
        released.complete(null);
        assertInstanceOf(OutOfMemoryError.class, outcomeOf(thrown));
        assertNull(outcomeOf(blocked));
    }

    @Test
    void shouldNotLetBlockedCallbacksStopOtherLogs() {
        open(false);
        for (int i = 0; i < 12; i++) {
            final Log log = store.openStandalone(new TopicPartition("blocked", i), SMALL, false);
            final CompletableFuture<Void> runs = new CompletableFuture<>();
            final CompletableFuture<Void> blocked = afterAppend(log, () -> {
                runs.complete(null);
                released.join();
            });
            runs.join();
            assertFalse(blocked.isDone());
        }
    }

    @Test
    void shouldLetACallbackWaitForAnotherFutureAndCloseTheLog() {
        final Log log = open(true);
        final CompletableFuture<Void> future = afterAppend(log, () -> {
            log.whenDurable(log.append(VALUE)).join();
            store.close();
        });
        assertNull(outcomeOf(future));
        assertEquals(2, log.flushedOffset());
    }
}
