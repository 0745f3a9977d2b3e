package io.tidemark.log;

import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.ForwardingFileHandle;
import io.tidemark.log.io.ForwardingFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs operations while another thread, like a broker's sync agent, has an fsync in flight. */
@Tag("windows")
@Tag("slow")
class FlushInFlightTest {
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
    private static final TopicPartition USERS = new TopicPartition("users", 0);
    private static final UUID TOPIC = new UUID(5, 5);
    private static final LogConfig SMALL = Unflushed.builder()
            .segmentBytes(1024)
            .batchBytesMax(1024)
            .indexIntervalBytes(200)
            .build();
    private static final int RECORDS = 5;

    @TempDir
    Path root;

    private final TestTime time = new TestTime();
    /** The number of calls by the flushing thread after which the action runs; -1 for never. */
    private int callsLeft = -1;

    private Runnable meanwhile = () -> {};

    /** The action of the other thread. */
    private enum Other {
        ROLL,
        TRUNCATE,
        CLOSE,
        DELETE
    }

    /** Delegates calls, and runs an action before one of this thread's calls. */
    private FileSystem hooked(FileSystem below) {
        final Thread flushing = Thread.currentThread();
        final Runnable beforeCall = () -> {
            if (Thread.currentThread() == flushing && callsLeft >= 0 && callsLeft-- == 0) {
                meanwhile.run();
            }
        };
        return new ForwardingFileSystem(below) {
            @Override
            protected Path translate(Path path) {
                beforeCall.run();
                return path;
            }

            @Override
            public FileHandle open(Path path, OpenMode mode) throws IOException {
                return new ForwardingFileHandle(super.open(path, mode), beforeCall);
            }
        };
    }

    private LogStore open(Path directory, FileSystem fileSystem) {
        return LogStore.open(directory, LogStoreConfig.defaults(), fileSystem, time.epochClock(), time.nanoClock());
    }

    private static void run(Other other, LogStore store, Log log) {
        switch (other) {
            case ROLL -> {
                for (int i = 0; i < 5; i++) {
                    TestBatches.append(log, 1, "r".repeat(400));
                }
            }
            case TRUNCATE -> log.truncateTo(RECORDS - 2);
            case CLOSE -> log.close();
            case DELETE -> store.delete(ORDERS, TOPIC);
        }
    }

    /** Starts the action, and returns when it has finished or is waiting for the flush. */
    private static Thread start(Runnable action) {
        final Thread thread = new Thread(action, "meanwhile");
        thread.start();
        await("the other thread waits or ends", () -> thread.getState() != Thread.State.RUNNABLE);
        return thread;
    }

    // PL-05, RATIS-1708, KAFKA-15391: races with each disk call of a flush. The flush either persists all remaining
    // records or reports that the log is closed, but never a disk error.
    @ParameterizedTest
    @EnumSource(Other.class)
    void shouldFlushEverythingOrReportThatTheLogIsClosed(Other other) throws Exception {
        int point = 0;
        while (isReached(other, point)) {
            point++;
        }
        System.out.println("FlushInFlightTest: " + other + " at each of " + point + " calls");
        assertTrue(point >= 2);
    }

    private boolean isReached(Other other, int point) throws Exception {
        final Path directory = root.resolve(other + "-" + point);
        final FaultyFileSystem disk = new FaultyFileSystem();
        final LogStore store = open(directory, hooked(disk));
        final Log log = store.openLog(ORDERS, TOPIC, SMALL);
        final Log users = store.openLog(USERS, TOPIC, SMALL);
        for (int i = 0; i < RECORDS; i++) {
            TestBatches.append(log, 1, "v" + i + "x".repeat(200));
        }
        final List<String> lines = TestBatches.records(log, 0);
        log.releaseOwnership();
        final Thread[] thread = new Thread[1];
        final Throwable[] failure = new Throwable[1];
        meanwhile = () -> thread[0] = start(() -> {
            try {
                run(other, store, log);
            } catch (final RuntimeException | Error e) {
                failure[0] = e;
            }
        });
        callsLeft = point;
        final String rejection = flush(log);
        final boolean isReached = callsLeft < 0;
        callsLeft = -1;
        final Path image = root.resolve(other + "-" + point + "-image");
        PowerFailures.writeDurableImage(disk, directory, image);
        if (isReached) {
            thread[0].join();
        }
        final String what = other + " at call " + point;
        if (failure[0] != null) {
            throw new AssertionError(what, failure[0]);
        }
        if (rejection == null && other != Other.DELETE) {
            assertDurable(image, lines.subList(0, other == Other.TRUNCATE ? RECORDS - 2 : RECORDS), what);
        } else {
            assertTrue(other == Other.DELETE || other == Other.CLOSE, () -> what + ": " + rejection);
        }
        TestBatches.append(users, 1, "goes on");
        users.flush();
        store.close();
        assertTrue(Files.exists(directory.resolve("tidemark.clean-stop")), what);
        return isReached;
    }

    // D-07: a segment that rolls while maintenance flushes older ones does not count as flushed.
    @Test
    void shouldFlushWhatWasRolledDuringMaintenance() throws Exception {
        int point = 0;
        while (isReachedByMaintenance(point)) {
            point++;
        }
        assertTrue(point >= 2, "points=" + point);
    }

    private boolean isReachedByMaintenance(int point) throws Exception {
        final Path directory = root.resolve("maintenance-" + point);
        final FaultyFileSystem disk = new FaultyFileSystem();
        try (LogStore store = open(directory, hooked(disk))) {
            final Log log = store.openLog(ORDERS, TOPIC, SMALL);
            for (int i = 0; i < RECORDS; i++) {
                TestBatches.append(log, 1, "v" + i + "x".repeat(200));
            }
            log.releaseOwnership();
            final Thread[] thread = new Thread[1];
            meanwhile = () -> thread[0] = start(() -> run(Other.ROLL, store, log));
            callsLeft = point;
            store.maintain();
            final boolean isReached = callsLeft < 0;
            callsLeft = -1;
            if (isReached) {
                thread[0].join();
            }
            log.flush();
            final Path image = root.resolve("maintenance-" + point + "-image");
            PowerFailures.writeDurableImage(disk, directory, image);
            assertDurable(image, TestBatches.records(log, 0), "rolled at call " + point + " of maintenance");
            return isReached;
        }
    }

    /** Returns the reason for rejection, or null if accepted. */
    private static @Nullable String flush(Log log) {
        try {
            log.flush();
            return null;
        } catch (final IllegalStateException closed) {
            return closed.getMessage();
        }
    }

    private void assertDurable(Path image, List<String> lines, String what) throws IOException {
        final FaultyFileSystem disk = new FaultyFileSystem();
        disk.reboot("after");
        try (LogStore store = open(image, disk)) {
            final List<String> found = TestBatches.records(store.openLog(ORDERS, TOPIC, SMALL), 0);
            assertEquals(lines, found.subList(0, Math.min(lines.size(), found.size())), what);
        }
    }
}
