package io.tidemark.log;

import static io.tidemark.log.TestBatches.append;
import static io.tidemark.log.TestBatches.records;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem.Call;
import io.tidemark.log.io.fake.MemoryFileSystem;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A recovery that cuts a log in the middle is itself ended at each of its steps. The next one has the same result. */
@Tag("slow")
class InterruptedRecoveryTest {
    private static final TopicPartition NAME = new TopicPartition("orders", 0);
    private static final UUID TOPIC = new UUID(4, 2);
    private static final LogConfig CONFIG =
            Unflushed.builder().segmentBytes(1 << 12).batchBytesMax(1 << 12).build();
    private static final int FLUSHED = 5;

    private final TestTime time = new TestTime();
    private FaultyFileSystem disk = newDisk();
    private Path directory = Path.of("/data");

    /** Why the second of four segments has lost its second half. */
    enum Cause {
        POWER_FAILURE,
        FAILED_FSYNC
    }

    /** What ends the recovery. */
    enum End {
        KILL,
        POWER_LOSES_ALL,
        POWER_LOSES_SOME
    }

    @ParameterizedTest
    @CsvSource({
        "FAILED_FSYNC, KILL, false",
        "FAILED_FSYNC, KILL, true",
        "POWER_FAILURE, KILL, false",
        "POWER_FAILURE, KILL, true",
        "FAILED_FSYNC, POWER_LOSES_ALL, false",
        "FAILED_FSYNC, POWER_LOSES_SOME, true",
        "POWER_FAILURE, POWER_LOSES_ALL, true",
        "POWER_FAILURE, POWER_LOSES_SOME, false"
    })
    void shouldLeaveNoGap(Cause cause, End end, boolean isReplica) throws IOException {
        tear(cause, isReplica);
        final List<String> expected = recover(isReplica);
        assertTrue(expected.size() > FLUSHED && expected.size() < 20, expected::toString);

        for (int step = 1; ; step++) {
            tear(cause, isReplica);
            if (!recoverUntil(step, isReplica)) {
                assertTrue(step > 10, "steps=" + step);
                return;
            }
            if (end != End.KILL) {
                final Path image = Path.of("/image");
                if (end == End.POWER_LOSES_ALL) {
                    PowerFailures.writeDurableImage(disk, directory, image);
                } else {
                    PowerFailures.writeImage(disk, directory, image, step);
                }
                directory = image;
                disk.reboot("third");
            }
            final List<String> found = recover(isReplica);
            // The power failure may also take the records that were never flushed.
            final int count = end == End.KILL ? expected.size() : Math.max(FLUSHED, found.size());
            assertEquals(expected.subList(0, Math.min(count, expected.size())), found, "step=" + step);
        }
    }

    private static FaultyFileSystem newDisk() {
        return new FaultyFileSystem(new MemoryFileSystem(CONFIG.segmentBytes()));
    }

    private LogStore openStore() {
        return LogStore.open(directory, LogStoreConfig.defaults(), disk, time.epochClock(), time.nanoClock());
    }

    private static Log openLog(LogStore store, boolean isReplica) {
        return isReplica ? store.openReplica(NAME, TOPIC, CONFIG, () -> 0) : store.openLog(NAME, TOPIC, CONFIG);
    }

    private void tear(Cause cause, boolean isReplica) throws IOException {
        disk = newDisk();
        directory = Path.of("/data");
        final LogStore store = openStore();
        final Log log = openLog(store, isReplica);
        for (int i = 0; i < 36; i++) {
            append(log, 0, Integer.toString(i % 10).repeat(330));
            if (i == FLUSHED - 1) {
                log.flush();
            }
        }
        if (cause == Cause.FAILED_FSYNC) {
            disk.failNth(Call.FORCE, InterruptedRecoveryTest::isSegment, 1, new IOException("bad sector"));
            assertThrows(StorageException.class, log::flush);
        }
        store.abandon();
        final List<Path> segments = disk.list(directory.resolve(NAME.toString())).stream()
                .filter(InterruptedRecoveryTest::isSegment)
                .sorted()
                .toList();
        assertEquals(4, segments.size());
        try (FileHandle file = disk.open(segments.get(1), OpenMode.WRITE)) {
            file.write(ByteBuffer.allocate((int) file.size() / 2), file.size() / 2);
        }
        // All else has reached the disk, so that a power failure cannot take the later segments.
        for (final Path segment : segments) {
            try (FileHandle file = disk.open(segment, OpenMode.WRITE)) {
                file.force();
            }
        }
        disk.syncDirectory(directory.resolve(NAME.toString()));
        if (cause == Cause.POWER_FAILURE) {
            disk.reboot("second");
        }
    }

    private static boolean isSegment(Path file) {
        return file.toString().endsWith(".log");
    }

    /** Returns whether the recovery has that many steps. */
    private boolean recoverUntil(int step, boolean isReplica) {
        disk.crashAt(step);
        @Nullable LogStore store = null;
        try {
            store = openStore();
            openLog(store, isReplica);
        } catch (final StorageException e) {
            assertTrue(disk.hasCrashed(), e::toString);
        }
        final boolean hasCrashed = disk.hasCrashed();
        if (store != null) {
            store.abandon();
        }
        disk.restartProcess();
        return hasCrashed;
    }

    private List<String> recover(boolean isReplica) {
        try (LogStore store = openStore()) {
            final Log log = openLog(store, isReplica);
            final List<String> found = records(log, 0);
            assertEquals(found.size(), log.logEndOffset());
            return found;
        }
    }
}
