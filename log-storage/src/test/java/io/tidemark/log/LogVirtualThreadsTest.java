package io.tidemark.log;

import static io.tidemark.testing.TestDeadline.BEYOND_DEADLINE;
import static io.tidemark.testing.VirtualThreads.await;
import static io.tidemark.testing.VirtualThreads.get;
import static io.tidemark.testing.VirtualThreads.repeatAndCancel;
import static io.tidemark.testing.VirtualThreads.run;
import static io.tidemark.testing.VirtualThreads.start;
import static io.tidemark.testing.VirtualThreads.startInterrupted;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.DirectoryObjectStore;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.thread.Mutex;
import io.tidemark.testing.TestDeadline;
import io.tidemark.testing.VirtualThreads;
import io.tidemark.testing.VirtualThreads.Call;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.agrona.concurrent.EpochClock;
import org.agrona.concurrent.SystemNanoClock;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A thread that waits in a log leaves its carrier to the other virtual threads, also after an interrupt. */
@Tag("slow")
class LogVirtualThreadsTest {
    private static final byte[] KEY = {1};
    private static final byte[] VALUE = new byte[4000];
    private static final TopicPartition PARTITION = new TopicPartition("orders", 0);
    private static final UUID TOPIC_ID = new UUID(1, 2);

    @Test
    void runScenarios(@TempDir Path directory) throws Exception {
        VirtualThreads.runScenarios(Scenarios.class, directory);
    }

    @Test
    void runFsyncScenarios(@TempDir Path directory) throws Exception {
        VirtualThreads.runScenarios(FsyncScenarios.class, directory, 4);
    }

    static final class FsyncScenarios {
        /** More than a file takes to keep its second descriptor. */
        private static final int FIRST_FSYNCS = 10;

        static void shouldRunOtherThreadsDuringTheFsyncsOfAFile(Path directory) throws IOException {
            try (FileHandle file = new SystemFileSystem().open(directory.resolve("file"), OpenMode.CREATE)) {
                final Call writeAndForce = () -> {
                    file.write(ByteBuffer.wrap(VALUE), 0);
                    file.force();
                };
                for (int i = 0; i < FIRST_FSYNCS; i++) {
                    run(writeAndForce);
                }
                repeatUntilAnotherThreadRuns(writeAndForce);
                repeatAndCancel(writeAndForce);
                repeatUntilAnotherThreadRuns(writeAndForce);
            }
        }

        static void shouldRunOtherThreadsDuringTheFsyncsOfADirectory(Path directory) {
            repeatUntilAnotherThreadRuns(() -> new SystemFileSystem().syncDirectory(directory));
        }

        /** Never ends if the call keeps the only carrier. */
        private static void repeatUntilAnotherThreadRuns(Call call) {
            run(() -> {
                final Future<?> other = VirtualThreads.executor().submit(() -> true);
                while (!other.isDone()) {
                    call.run();
                }
            });
        }
    }

    /** Parks the appends of a log while they are its writer, as the wait for a new mapping does. */
    private static final class ParkingClock implements EpochClock {
        final CompletableFuture<Boolean> parked = new CompletableFuture<>();
        final CompletableFuture<Boolean> resumed = new CompletableFuture<>();

        @Override
        public long time() {
            if (StackWalker.getInstance()
                    .walk(frames ->
                            frames.anyMatch(frame -> frame.getMethodName().equals("storeBatch")))) {
                parked.complete(true);
                resumed.join();
            }
            return System.currentTimeMillis();
        }
    }

    static final class Scenarios {
        static void shouldKeepEveryAcknowledgedRecordWhenCallsAreCancelled(Path directory) {
            for (final LogDurability durability : LogDurability.values()) {
                cancelCalls(directory.resolve(durability.name()), durability);
            }
        }

        private static void cancelCalls(Path directory, LogDurability durability) {
            final LogConfig config = LogConfig.builder()
                    .durability(durability)
                    .segmentBytes(2 << 20)
                    .build();
            final Log log = get(() -> Log.openShared(directory, config));
            final AtomicLong numbers = new AtomicLong();
            final Map<Long, byte[]> acknowledged = new ConcurrentHashMap<>();
            final LongSupplier append = () -> {
                final byte[] number = Long.toString(numbers.incrementAndGet()).getBytes(UTF_8);
                final long offset = log.append(number, VALUE);
                acknowledged.put(offset, number);
                return offset;
            };

            repeatAndCancel(
                    () -> assertTrue(append.getAsLong() < log.logEndOffset()),
                    () -> assertTrue(append.getAsLong() < log.logEndOffset()),
                    () -> log.flush(append.getAsLong() + 1),
                    () -> log.flush(append.getAsLong() + 1),
                    () -> log.whenDurable(append.getAsLong()).get(),
                    () -> log.positions().commit("reader", append.getAsLong() + 1),
                    () -> assertEquals(1, log.read(append.getAsLong(), 1).size()),
                    () -> {
                        try (LogTail tail = log.tail(log.logEndOffset()).flushedOnly()) {
                            assertTrue(tail.next(BEYOND_DEADLINE).isPresent());
                        }
                    },
                    log::maintain);
            await(startInterrupted(log::close));

            assertEquals(numbers.get(), acknowledged.size(), "an interrupt ends no append");
            try (Log reopened = Log.openShared(directory, config)) {
                acknowledged.forEach((offset, number) -> assertArrayEquals(
                        number, reopened.read(offset, 1).get(0).key().orElseThrow()));
            }
        }

        static void shouldDeliverEveryAddedMessageWhenAddsAreCancelled(Path directory) {
            final Set<Long> added = ConcurrentHashMap.newKeySet();
            final Set<Long> delivered = ConcurrentHashMap.newKeySet();
            final LogQueue queue =
                    get(() -> LogQueue.builder(directory).bytesMax(256 << 10).open());
            run(() -> queue.relay("uplink", 10, batch -> batch.forEach(message -> delivered.add(message.offset()))));

            repeatAndCancel(
                    () -> added.add(queue.add(VALUE)),
                    () -> added.add(queue.add(VALUE)),
                    () -> assertEquals(1, queue.status().size()));
            TestDeadline.await("the deliveries", () -> delivered.containsAll(added));
            await(startInterrupted(queue::close));
        }

        static void shouldParkInterruptedAppendsBehindAnother(Path directory) {
            waitBehindAppend(directory, Scenarios::openShared, (store, log) -> log.append(KEY, VALUE));
        }

        static void shouldParkACompactionBehindAnAppend(Path directory) {
            waitBehindAppend(directory, Scenarios::openShared, (store, log) -> log.compact());
        }

        static void shouldParkTheCloseOfASharedLogBehindAnAppend(Path directory) {
            waitBehindAppend(directory, Scenarios::openShared, (store, log) -> log.close());
        }

        static void shouldParkTheCloseOfAStoreBehindItsSingleWriter(Path directory) {
            waitBehindAppend(directory, Scenarios::openOwned, (store, log) -> store.close());
        }

        static void shouldParkADeletionBehindAnAppend(Path directory) {
            waitBehindAppend(directory, Scenarios::openOwned, (store, log) -> {
                try {
                    store.delete(PARTITION, TOPIC_ID);
                } catch (final IllegalStateException e) {
                    assertTrue(e.getMessage().contains("log is being opened"), "the first deletion still waits");
                }
            });
        }

        private static LogConfig stamping() {
            return LogConfig.builder()
                    .timestampType(TimestampType.APPEND_TIME)
                    .cleanupPolicy(CleanupPolicy.COMPACT)
                    .build();
        }

        private static Log openShared(LogStore store) {
            return store.openShared("orders", stamping());
        }

        private static Log openOwned(LogStore store) {
            return store.openLog(PARTITION, TOPIC_ID, stamping());
        }

        private interface StoreCall {
            void run(LogStore store, Log log);
        }

        private static void waitBehindAppend(Path directory, Function<LogStore, Log> open, StoreCall call) {
            final ParkingClock clock = new ParkingClock();
            final LogStore store = get(() -> LogStore.open(
                    directory,
                    LogStoreConfig.builder().build(),
                    new SystemFileSystem(),
                    clock,
                    SystemNanoClock.INSTANCE));
            final Log log = get(() -> open.apply(store));
            final Future<?> append = start(() -> assertEquals(0, log.append(KEY, VALUE)));
            await(clock.parked);

            final Call waiting = () -> call.run(store, log);
            final List<Future<?>> waiters = List.of(startInterrupted(waiting), start(waiting));
            assertFalse(waiters.get(0).isDone());
            run(() -> clock.resumed.complete(true));

            await(append);
            waiters.forEach(VirtualThreads::await);
            run(store::close);
        }

        // Up to JDK 23, the second waiter keeps the only carrier, so the first cannot run when the release wakes it.
        @SuppressWarnings("try") // A Mutex is only entered and left.
        static void shouldLetAWaiterInAMonitorTakeAFreeLock(Path directory) {
            final Mutex lock = new Mutex();
            final AtomicReference<Thread> second = new AtomicReference<>();
            final List<Future<?>> waiters = new ArrayList<>();
            try (Mutex unused = lock.enter()) {
                waiters.add(start(() -> lock.enter().close()));
                waiters.add(VirtualThreads.executor().submit(() -> {
                    synchronized (second) {
                        second.set(Thread.currentThread());
                        lock.enter().close();
                    }
                }));
                TestDeadline.await(
                        "the second waiter",
                        () -> second.get() != null && LockSupport.getBlocker(second.get()) != null);
            }
            waiters.forEach(VirtualThreads::await);
        }

        static void shouldWakeIdleTailsThatAreNotInterrupted(Path directory) {
            final Log log = get(() -> Log.open(directory));
            final ExecutorService cancelled = VirtualThreads.executor();
            final List<Future<?>> readers = new ArrayList<>();
            final List<Future<?>> interrupted = new ArrayList<>();
            for (int i = 0; i < 300; i++) {
                readers.add(
                        start(() -> assertTrue(log.tail(0).next(BEYOND_DEADLINE).isPresent())));
                interrupted.add(cancelled.submit(() -> assertThrows(
                        InterruptedException.class, () -> log.tail(0).next(BEYOND_DEADLINE))));
            }
            run(cancelled::shutdownNow);
            interrupted.forEach(VirtualThreads::await);

            run(() -> log.append(VALUE));

            readers.forEach(VirtualThreads::await);
            run(log::close);
        }

        static void shouldParkAppendsThatWaitForSpace(Path directory) {
            final LogConfig config = Unflushed.builder()
                    .segmentBytes(1 << 20)
                    .cleanupPolicy(CleanupPolicy.NONE)
                    .build();
            final LogStoreConfig limit =
                    LogStoreConfig.builder().bytesMax(8 << 20).build();
            final Log log = get(() -> Log.openShared(directory, config, limit));
            assertThrows(
                    SizeLimitException.class,
                    () -> Stream.generate(() -> VALUE).limit(10_000).forEach(log::append));
            final long end = log.logEndOffset();
            final List<Future<?>> waiters = Stream.<Future<?>>generate(
                            () -> start(() -> log.appendWaiting(KEY, VALUE, BEYOND_DEADLINE)))
                    .limit(8)
                    .toList();

            run(() -> log.deleteRecordsBefore(end));

            waiters.forEach(VirtualThreads::await);
            assertEquals(end + 8, log.logEndOffset());
            run(log::close);
        }

        static void shouldParkCallsThatWaitForTheArchive(Path directory) {
            final AtomicReference<CompletableFuture<Boolean>> reply =
                    new AtomicReference<>(CompletableFuture.completedFuture(true));
            final LogConfig config = Unflushed.builder()
                    .remote(delayed(new DirectoryObjectStore(directory.resolve("a")), reply))
                    .remoteTimeout(BEYOND_DEADLINE)
                    .segmentBytes(1 << 20)
                    .localRetentionBytes(0)
                    .build();
            final LogStoreConfig eager = LogStoreConfig.builder()
                    .retentionInterval(Duration.ofMillis(10))
                    .build();
            final Log first = get(() -> Log.openShared(directory.resolve("log"), config, eager));
            for (int i = 0; i < 300; i++) {
                first.append(KEY, VALUE);
            }
            run(() -> first.upload(BEYOND_DEADLINE));
            TestDeadline.await(
                    "only the archive has offset 0", () -> first.remoteStatus().localStartOffset() > 0);
            run(first::close);

            reply.set(new CompletableFuture<>());
            final Log log = get(() -> Log.openShared(directory.resolve("log"), config));
            final List<Future<?>> waiters = List.of(
                    startInterrupted(() -> log.append(KEY, VALUE)),
                    start(() -> assertTrue(log.upload(BEYOND_DEADLINE) >= 300)),
                    start(() ->
                            assertArrayEquals(KEY, log.read(0, 1).get(0).key().orElseThrow())));
            run(() -> reply.get().complete(true));

            waiters.forEach(VirtualThreads::await);
            await(startInterrupted(log::close));
        }

        /** Returns a store whose requests wait for a future. */
        private static ObjectStore delayed(ObjectStore store, AtomicReference<CompletableFuture<Boolean>> reply) {
            final InvocationHandler handler = (proxy, method, arguments) -> {
                if (arguments != null) {
                    reply.get().join();
                }
                try {
                    return method.invoke(store, arguments);
                } catch (final InvocationTargetException e) {
                    throw e.getCause();
                }
            };
            return (ObjectStore) Proxy.newProxyInstance(
                    ObjectStore.class.getClassLoader(), new Class<?>[] {ObjectStore.class}, handler);
        }
    }
}
