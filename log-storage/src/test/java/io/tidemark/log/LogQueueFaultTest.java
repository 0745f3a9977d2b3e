package io.tidemark.log;

import static io.tidemark.testing.TestDeadline.BEYOND_DEADLINE;
import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.io.fake.MemoryFileSystem;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import org.agrona.concurrent.SystemNanoClock;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A queue loses no added message through power failures, a full disk and kills. */
@Tag("slow")
class LogQueueFaultTest {
    private static final Path DATA = Path.of("/data");
    private static final Path IMAGE = Path.of("/image");
    private static final int SEGMENT_BYTES = 4096;

    private final Set<Long> added = new HashSet<>();
    private final Set<Long> got = ConcurrentHashMap.newKeySet();

    private static LogQueue open(FileSystem disk, Path data, LogQueue.Builder builder) {
        final LogStore store = LogStore.open(data, builder.storeConfig(), disk, () -> 0, SystemNanoClock.INSTANCE);
        return builder.open(StandaloneLogs.open(store, builder.config(), true));
    }

    private static LogQueue.Builder tiny() {
        return LogQueue.builder(DATA)
                .bytesMax(3 * SEGMENT_BYTES)
                .addTimeout(BEYOND_DEADLINE)
                .logConfig(LogConfig.builder()
                        .segmentBytes(SEGMENT_BYTES)
                        .batchBytesMax(SEGMENT_BYTES)
                        .build());
    }

    private static byte[] message(long id, int length) {
        return ByteBuffer.allocate(length).putLong(id).array();
    }

    private static long idOf(LogRecord message) {
        return ByteBuffer.wrap(message.value()).getLong();
    }

    private void take(List<LogRecord> batch) {
        batch.forEach(message -> got.add(idOf(message)));
    }

    private static DestinationStatus status(LogQueue queue) {
        return Objects.requireNonNull(queue.status().get("uplink"));
    }

    private void drain(LogQueue opened) {
        try (LogQueue queue = opened) {
            queue.relay("uplink", 100, this::take);
            await("the backlog", () -> status(queue).backlog() == 0);
            assertEquals(0, status(queue).lost());
        }
        assertEquals(List.of(), added.stream().filter(id -> !got.contains(id)).toList());
    }

    @Test
    void shouldLoseNothingInAPowerFailure() throws Exception {
        failPowerEvery(23);
    }

    @Test
    @Tag("long")
    void shouldLoseNothingInAPowerFailureAtEveryStep() throws Exception {
        failPowerEvery(1);
    }

    // The run rolls, fills the queue, begins the slots of the positions, deletes segments, and closes.
    private void failPowerEvery(int stride) throws IOException, InterruptedException {
        boolean hasCrashed = true;
        for (int step = 1; hasCrashed; step += stride) {
            final FaultyFileSystem disk = new FaultyFileSystem(new MemoryFileSystem(SEGMENT_BYTES));
            added.clear();
            got.clear();
            try (LogQueue queue = open(disk, DATA, tiny().addTimeout(Duration.ofMillis(10)))) {
                // Several workers commit each batch at once.
                queue.relayBuilder("uplink").batchMax(1).workers(2).start(this::take);
                disk.crashAt(step);
                for (long id = 0; id < 40 && !disk.hasCrashed(); id++) {
                    tryAdd(queue, id);
                }
            } catch (final StorageException e) {
                assertTrue(disk.hasCrashed(), e::toString);
            }
            hasCrashed = disk.hasCrashed();
            PowerFailures.writeImage(disk, DATA, IMAGE, step);
            disk.restartProcess();
            disk.reboot("next");
            drain(open(disk, IMAGE, tiny()));
        }
    }

    private void tryAdd(LogQueue queue, long id) throws InterruptedException {
        try {
            queue.add(message(id, 500));
            added.add(id);
        } catch (final SizeLimitException e) {
            // The relay is behind, or its disk has gone.
        }
    }

    @Test
    void shouldDrainAFullDiskAfterARestartAndThenAddAgain() throws InterruptedException {
        final SmallDisk disk = new SmallDisk(8 << 20, 1 << 20, new TestTime());
        final LogQueue.Builder builder = LogQueue.builder(DATA).dropOldest().addTimeout(Duration.ZERO);
        try (LogQueue queue = open(disk, DATA, builder)) {
            queue.relay("uplink", 1, batch -> {
                throw new IOException("down");
            });
            final DiskFullException full = assertThrows(DiskFullException.class, () -> {
                for (long id = 0; id < 1000; id++) {
                    queue.add(message(id, 20_000));
                    added.add(id);
                }
            });
            assertTrue(full.toString().contains("the disk of the queue is full"), full::toString);
            assertEquals(0, queue.dropped());
            disk.leaveFree(0);
        }
        try (LogQueue queue = open(disk, DATA, builder.addTimeout(BEYOND_DEADLINE))) {
            queue.relay("uplink", 5, this::take);
            for (long id = 1000; id < 1500; id++) {
                queue.add(message(id, 20_000));
                added.add(id);
            }
        }
        drain(open(disk, DATA, builder));
    }

    @Test
    void shouldLoseNothingThroughKillsInASmallHeap(@TempDir Path root) throws Exception {
        final Path data = root.resolve("data");
        for (int run = 0; run < 2; run++) {
            final List<String> arguments = List.of(data.toString(), String.valueOf(run * 1_000_000));
            try (ForkedJvm jvm =
                    ForkedJvm.start(List.of("env", "_JAVA_OPTIONS=-Xmx32m"), root, Load.class, arguments)) {
                final int goal = added.size() + 200;
                for (String line = jvm.readLine(); line != null; line = jvm.readLine()) {
                    assertTrue(line.matches("(added|got) \\d+|Picked up .*"), line);
                    if (!line.startsWith("Picked")) {
                        (line.startsWith("got") ? got : added).add(Long.parseLong(line.replaceAll("\\D", "")));
                    }
                    if (added.size() >= goal) {
                        jvm.kill();
                    }
                }
                assertTrue(added.size() >= goal, jvm::output);
            }
        }
        drain(LogQueue.builder(data).open());
    }

    /** Builds a backlog above the heap, then adds and relays until it is killed. */
    static final class Load {
        private Load() {}

        public static void main(String[] args) throws InterruptedException {
            final CountDownLatch backlog = new CountDownLatch(80);
            try (LogQueue queue = LogQueue.builder(Path.of(args[0])).open()) {
                queue.relayBuilder("uplink").batchMax(1000).workers(2).start(batch -> {
                    backlog.await();
                    batch.forEach(message -> System.out.println("got " + idOf(message)));
                });
                for (long id = Long.parseLong(args[1]); ; id++) {
                    queue.add(message(id, backlog.getCount() > 0 ? 500_000 : 100));
                    System.out.println("added " + id);
                    backlog.countDown();
                }
            }
        }
    }
}
