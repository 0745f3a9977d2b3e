package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.StalledFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.replica.shared.EpochEnd;
import io.tidemark.testing.MemoryDisk;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The epoch checkpoint may be corrupt after a power failure, and its fsync may stall. */
@Tag("windows")
class EpochFileTest {
    private static final String FILE = "leader-epoch-checkpoint";
    private static final LogConfig SMALL =
            Unflushed.builder().segmentBytes(4096).batchBytesMax(1024).build();

    @TempDir(factory = MemoryDisk.class)
    Path disk;

    private static Log openLog(LogStore store) {
        return store.openLog(CrashScript.PARTITION, CrashScript.TOPIC, SMALL);
    }

    // ST-20, D-02: the rename survived a power failure, but the content did not. Epochs are rebuilt from the batches,
    // so followers do not truncate to 0.
    @Test
    void shouldBuildTheHistoryFromTheBatchesWhateverTheFileHolds() throws IOException {
        final Path whole = disk.resolve("whole");
        final FaultyFileSystem fileSystem = new FaultyFileSystem(1);
        try (LogStore store = CrashScript.open(whole, fileSystem)) {
            final Log log = openLog(store);
            for (int i = 0; i < 60; i++) {
                TestBatches.append(log, i / 10, "value-" + i + "-" + "x".repeat(100));
            }
            log.flush();
            store.maintain();
            // Both ends of the history change, and the file with them.
            log.deleteRecordsBefore(15);
            log.truncateTo(45);
            store.maintain();
            PowerFailures.writeDurableImage(fileSystem, whole, disk.resolve("lost"));
        }
        final byte[] old = Files.readAllBytes(
                whole.resolve(CrashScript.PARTITION.toString()).resolve(FILE));
        final SplittableRandom random = new SplittableRandom(20);
        final byte[] tail = new byte[200];
        random.nextBytes(tail);
        final String text = new String(old, StandardCharsets.UTF_8);
        final List<byte[]> contents = List.of(
                new byte[0],
                new byte[old.length],
                java.util.Arrays.copyOf(old, old.length + 100),
                java.util.Arrays.copyOf(old, old.length / 2),
                (text + new String(tail, StandardCharsets.ISO_8859_1)).getBytes(StandardCharsets.UTF_8),
                tail,
                "0\n1\n9 0\n".getBytes(StandardCharsets.UTF_8),
                "0\n2\n1 0\n4 44\n".getBytes(StandardCharsets.UTF_8));
        for (int i = 0; i < 2 * contents.size(); i++) {
            final Path image = disk.resolve("image-" + i);
            Directories.copy(i % 2 == 0 ? disk.resolve("lost") : whole, image);
            Files.write(image.resolve(CrashScript.PARTITION.toString()).resolve(FILE), contents.get(i / 2));
            for (int start = 0; start < 2; start++) {
                final FaultyFileSystem rebooted = new FaultyFileSystem(2);
                rebooted.reboot("boot-2");
                try (LogStore store = CrashScript.open(image, rebooted)) {
                    final Log log = openLog(store);
                    final String what = "content=" + i / 2 + ", clean=" + i % 2 + ", start=" + start;
                    assertEquals(45, log.logEndOffset(), what);
                    assertEquals(4, log.replica().latestEpoch(), what);
                    // The records of epoch 0 were deleted, though their segment is still there.
                    assertEquals(new EpochEnd(Log.NO_EPOCH, 15), log.replica().endOffsetForEpoch(0), what);
                    assertEquals(new EpochEnd(1, 20), log.replica().endOffsetForEpoch(1), what);
                    assertEquals(new EpochEnd(3, 40), log.replica().endOffsetForEpoch(3), what);
                    assertEquals(new EpochEnd(4, 45), log.replica().endOffsetForEpoch(9), what);
                    assertEquals(15, log.logStartOffset(), what);
                    assertEquals(30, TestBatches.records(log, 15).size(), what);
                }
            }
        }
    }

    @Test
    void shouldStoreTheEpochsOfAReplicaOnlyAfterARoll() throws IOException {
        final Path data = disk.resolve("data");
        final FaultyFileSystem fileSystem = new FaultyFileSystem(1);
        final Path file = data.resolve(CrashScript.PARTITION.toString()).resolve(FILE);
        final String beforeRoll = "0\n1\n1 0\n";
        try (LogStore store = CrashScript.open(data, fileSystem)) {
            final Log log = store.openReplica(CrashScript.PARTITION, CrashScript.TOPIC, SMALL, () -> 0);
            for (int i = 0; i < 6; i++) {
                TestBatches.append(log, 1, "x".repeat(800));
            }
            store.maintain();
            assertEquals(beforeRoll, Files.readString(file));
            TestBatches.append(log, 2, "second");
            log.flush();
            store.maintain();
            assertEquals(beforeRoll, Files.readString(file));
            PowerFailures.writeDurableImage(fileSystem, data, disk.resolve("lost"));
            for (int i = 0; i < 6; i++) {
                TestBatches.append(log, 2, "x".repeat(800));
            }
            store.maintain();
            assertEquals("0\n2\n1 0\n2 6\n", Files.readString(file));
        }
        final FaultyFileSystem rebooted = new FaultyFileSystem(2);
        rebooted.reboot("boot-2");
        try (LogStore store = CrashScript.open(disk.resolve("lost"), rebooted)) {
            final Log log = store.openReplica(CrashScript.PARTITION, CrashScript.TOPIC, SMALL, () -> 0);
            assertEquals(new EpochEnd(1, 6), log.replica().endOffsetForEpoch(1));
            assertEquals(new EpochEnd(2, 7), log.replica().endOffsetForEpoch(2));
        }
    }

    // ST-20: appends and reads continue while the checkpoint's fsync stalls.
    @Test
    void shouldAppendWhileTheFsyncOfTheFileHangs() throws InterruptedException {
        final StalledFileSystem stalled = new StalledFileSystem(
                new FaultyFileSystem(),
                StalledFileSystem.Call.FORCE,
                path -> path.toString().contains(FILE));
        final FileSystem fileSystem = stalled.fileSystem();
        try (LogStore store = CrashScript.open(disk.resolve("data"), fileSystem)) {
            final Log log = openLog(store);
            TestBatches.append(log, 1, "first");
            log.flush();
            final AtomicReference<Throwable> failure = new AtomicReference<>();
            final Thread maintenance = new Thread(() -> {
                try {
                    for (int i = 0; i < 3; i++) {
                        store.maintain();
                    }
                } catch (final RuntimeException e) {
                    failure.set(e);
                }
            });
            maintenance.start();
            stalled.awaitStall();
            for (int i = 1; i < 60; i++) {
                assertEquals(i, TestBatches.append(log, 1 + i / 20, "value-" + i + "-" + "x".repeat(100)));
            }
            assertEquals(60, TestBatches.records(log, 0).size());
            assertTrue(maintenance.isAlive(), "nothing hung");
            stalled.release();
            maintenance.join();
            assertNull(failure.get());
            assertEquals(new EpochEnd(1, 20), log.replica().endOffsetForEpoch(1));
        }
    }
}
