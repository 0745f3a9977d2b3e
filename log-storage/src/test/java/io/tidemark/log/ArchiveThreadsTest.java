package io.tidemark.log;

import static io.tidemark.log.Archives.WAIT;
import static io.tidemark.log.Archives.append;
import static io.tidemark.log.Archives.assertRecords;
import static io.tidemark.log.Archives.await;
import static io.tidemark.log.Archives.dataKeys;
import static io.tidemark.log.Archives.small;
import static io.tidemark.log.Archives.spill;
import static io.tidemark.log.Archives.tiered;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.io.fake.MemoryObjectStore;
import io.tidemark.testing.MemoryDisk;
import java.io.InterruptedIOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Many logs with archives, which share the threads of a runtime. */
@Tag("slow")
class ArchiveThreadsTest {
    private static final int LOGS = Boolean.getBoolean("tidemark.long") ? 500 : 60;

    @TempDir(factory = MemoryDisk.class)
    Path directory;

    private final LogRuntime runtime = new LogRuntime(Archives.EAGER);
    private final List<MemoryObjectStore> stores =
            Stream.generate(MemoryObjectStore::new).limit(LOGS).toList();

    /** Returns a store whose location is a prefix in a common bucket. */
    private ObjectStore inBucket(int number) {
        return (ObjectStore) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {ObjectStore.class}, (proxy, method, arguments) -> {
                    try {
                        return method.getName().equals("location")
                                ? "test://bucket/log" + number
                                : method.invoke(stores.get(number), arguments);
                    } catch (final InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
    }

    private static Set<Thread> threads() {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().startsWith("tidemark-log-"))
                .collect(Collectors.toSet());
    }

    @Test
    void shouldUploadEveryLogAtCloseOnFewThreadsAndLeaveNone() {
        final Set<Thread> others = threads();
        final AtomicInteger inFlight = new AtomicInteger();
        final Set<Integer> counts = ConcurrentHashMap.newKeySet();
        final CompletableFuture<Void> isFull = new CompletableFuture<>();
        try (LogStore logs = runtime.openStore(directory)) {
            for (int i = 0; i < LOGS; i++) {
                append(logs.openShared("log" + i, small(inBucket(i)).build()), 1);
                stores.get(i).use((operation, key, request) -> {
                    if (operation.equals("put")) {
                        counts.add(inFlight.incrementAndGet());
                        if (counts.contains(8)) {
                            isFull.complete(null);
                        }
                        isFull.join();
                        inFlight.decrementAndGet();
                    }
                    request.run();
                });
            }
            await(() -> threads().stream()
                    .allMatch(thread ->
                            others.contains(thread) || !thread.getName().equals("tidemark-log-archive")));
        }
        stores.forEach(store -> assertEquals(1, dataKeys(store).size()));
        assertTrue(counts.stream().allMatch(count -> count <= 12), counts::toString);
        assertEquals(
                List.of(),
                threads().stream().filter(thread -> !others.contains(thread)).toList());
    }

    // No request has failed yet, so the first close waits for ten seconds. The others must not.
    @Test
    @Tag("long")
    void shouldCloseOneLogAfterAnotherWhenTheirStoreBeginsToHang() throws Exception {
        final List<Log> stuck = new ArrayList<>();
        try (Warnings warnings = new Warnings();
                LogStore logs = runtime.openStore(directory)) {
            for (int i = 0; i < LOGS; i++) {
                stuck.add(logs.openShared("log" + i, small(inBucket(i)).build()));
                stuck.get(i).upload(WAIT);
                append(stuck.get(i), 1);
            }
            stores.forEach(store -> store.use((operation, key, request) -> {
                try {
                    new CountDownLatch(1).await();
                } catch (final InterruptedException e) {
                    throw new InterruptedIOException();
                }
            }));
            assertTimeoutPreemptively(WAIT, () -> stuck.forEach(Log::close));
            assertEquals(LOGS, warnings.count("closes before its upload has finished"));
        }
    }

    // The store ignores interrupts. A full wait for each close would exceed the test's deadline.
    @Test
    void shouldServeAnotherStoreAndCloseAllLogsWhileOneStoreHangs() throws Exception {
        final CompletableFuture<Void> released = new CompletableFuture<>();
        final AtomicInteger hung = new AtomicInteger();
        final List<Log> stuck = new ArrayList<>();
        final MemoryObjectStore healthy = new MemoryObjectStore();
        try (Warnings warnings = new Warnings();
                LogStore logs = runtime.openStore(directory)) {
            for (int i = 0; i < LOGS; i++) {
                stuck.add(logs.openShared("log" + i, small(inBucket(i)).build()));
                stuck.get(i).upload(WAIT);
            }
            final Log log = logs.openShared("healthy", tiered(healthy).build());
            stores.forEach(store -> store.use((operation, key, request) -> {
                hung.incrementAndGet();
                released.join();
            }));
            for (final Log each : stuck) {
                append(each, 1);
                logs.reconfigure(
                        each.partition(),
                        each.config().toBuilder()
                                .uploadInterval(Duration.ofMillis(1))
                                .remoteTimeout(Duration.ofMillis(200))
                                .build());
            }
            await(() -> hung.get() >= 16);
            spill(log, 40);
            assertRecords(log, 0, 200);
            append(log, 1);
            for (final Log each : stuck) {
                each.flush();
                assertRecords(each, 0, 5);
                each.close();
            }
            assertEquals(LOGS, warnings.count("closes before its upload has finished"));
            // The threads for uploads, and those for the downloads of audits.
            assertTrue(hung.get() <= 32, hung::toString);
            log.close();
            try (RemoteLog remote = RemoteLog.open(healthy)) {
                assertEquals(205, remote.describe().endOffset());
            }
        } finally {
            released.complete(null);
        }
    }
}
