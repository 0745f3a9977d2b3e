package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.testing.Sampled;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A compacted log on a full disk frees its superseded values, and accepts appends again. */
@Tag("slow")
class FullDiskCompactionTest {
    private static final int DISK = 16 << 20;
    private static final int VALUE = 16_000;
    /** So many records are as large as the disk. */
    private static final int ALL = DISK / VALUE;

    private final TestTime time = new TestTime();
    private final SmallDisk disk = new SmallDisk(DISK, 1 << 13, time);
    private final SplittableRandom random = new SplittableRandom(7);
    private final LogStoreConfig.Builder storeConfig = LogStoreConfig.builder().scrubInterval(Duration.ZERO);
    private final LogConfig.Builder config =
            Unflushed.builder().cleanupPolicy(CleanupPolicy.COMPACT).dirtyRatioMin(1);
    private final AtomicLong highWatermark = new AtomicLong(Long.MAX_VALUE);
    private final Map<Integer, Long> latest = new HashMap<>();
    private final Warnings warnings = new Warnings();
    private LogStore store;
    private Log log;

    @BeforeEach
    void open() {
        store = openStore(Path.of("/data"));
        log = store.openLog(new TopicPartition("table", 0), new UUID(1, 2), config.build(), highWatermark::get);
    }

    @AfterEach
    void checkAndClose() {
        try (warnings) {
            reopen();
            final Map<Integer, Long> found = new HashMap<>();
            for (final LogRecord record : log.read(log.logStartOffset(), Integer.MAX_VALUE)) {
                found.compute(
                        ByteBuffer.wrap(record.key().orElseThrow()).getInt(),
                        (key, old) -> record.hasValue() ? (Long) record.offset() : null);
            }
            latest.values().removeIf(offset -> offset < log.logStartOffset());
            assertEquals(latest, found);
            store.close();
        }
    }

    private LogStore openStore(Path directory) {
        return LogStore.open(directory, storeConfig.build(), disk, time.epochClock(), time.nanoClock());
    }

    private void reopen() {
        store.close();
        open();
    }

    private static byte[] keyOf(int key) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(key).array();
    }

    private void put(int key) {
        latest.put(key, log.append(keyOf(key), new byte[VALUE]));
    }

    private void putAll(int keys) {
        for (int key = 0; key < keys; key++) {
            put(key);
        }
    }

    private void maintain(Duration duration) {
        for (long ms = 0; ms < duration.toMillis(); ms += 200) {
            time.pass(Duration.ofMillis(200));
            for (int cycles = 0; store.maintain() > 0; cycles++) {
                assertTrue(cycles < 100_000, "maintenance does not become idle");
            }
        }
    }

    /** Appends without maintenance until an append is rejected. */
    private DiskFullException fill(IntSupplier keys) {
        return assertThrows(DiskFullException.class, () -> {
            for (int i = 0; i < 2 * ALL; i++) {
                put(keys.getAsInt());
            }
        });
    }

    /** Appends faster than maintenance runs, which gets three seconds after each rejection. */
    private void update(int count, IntSupplier keys) {
        for (int i = 0; i < count; i++) {
            final int key = keys.getAsInt();
            for (int waits = 0; !tryPut(key); waits++) {
                if (waits == 15) {
                    put(key);
                }
                maintain(Duration.ofMillis(200));
            }
        }
    }

    private boolean tryPut(int key) {
        try {
            put(key);
            return true;
        } catch (final DiskFullException e) {
            return false;
        }
    }

    private String advice() {
        maintain(Duration.ofSeconds(1));
        fill(latest::size);
        maintain(Duration.ofSeconds(1));
        return String.valueOf(fill(latest::size).getMessage());
    }

    /** Writes the log with the segments of a larger disk, or of a release that did not fit them to the reserve. */
    private void inherit(int segmentBytes, Runnable appends) {
        disk.resize(1L << 40);
        config.segmentBytes(segmentBytes).batchBytesMax(1 << 16);
        reopen();
        appends.run();
        store.close();
        disk.resize(DISK);
        config.segmentBytes(1 << 30);
        open();
    }

    @ParameterizedTest
    @CsvSource({"50, 1048576", "85, 1048576", "70, 8192"})
    @Sampled
    void shouldKeepAcceptingUpdates(int livePercent, int mapBytes) {
        storeConfig.cleanerMemoryBytes(mapBytes);
        reopen();
        final int keys = ALL * livePercent / 100;
        putAll(keys);
        log.compact();
        update(2 * (ALL - keys), () -> random.nextInt(keys));
    }

    @ParameterizedTest
    @ValueSource(longs = {LogStoreConfig.RESERVE_BY_DISK, 0})
    void shouldCompactBeforeAnAppendFails(long reserveBytes) {
        storeConfig.reserveBytes(reserveBytes);
        reopen();
        putAll(ALL / 2);
        log.compact();
        for (int i = 0; i < ALL; i++) {
            put(random.nextInt(ALL / 2));
            maintain(Duration.ofMillis(i % 10 == 0 ? 200 : 0));
        }
    }

    // Less than the quarter of the reserve that appends usually wait for can be freed.
    @Test
    void shouldReachTheActiveSegmentOfAnOwnedLog() {
        fill(latest::size);
        maintain(Duration.ofSeconds(1));
        store.close();
        disk.resize(DISK + 10 * VALUE);
        open();
        update(50, () -> -1);
    }

    // The first segments have too little garbage for their copies to fit, and the map ends before any of it.
    @ParameterizedTest
    @ValueSource(ints = {1 << 20, 8192})
    void shouldFreeLaterSegmentsFirstIfTheFirstDoNotFit(int mapBytes) {
        storeConfig.cleanerMemoryBytes(mapBytes);
        inherit(DISK / 16, () -> {
            putAll(ALL * 3 / 4);
            for (int key = 0; disk.usedBytes() < DISK * 0.95; key += 25) {
                put(key < ALL * 3 / 4 ? key : 0);
            }
        });
        update(ALL / 4, () -> 0);
        assertEquals(log.compact(), log.logEndOffset());
    }

    // Every segment has garbage, but too little for its copy to fit. The tombstones arrive during a pass.
    @Test
    void shouldLetTombstonesEndAShortageOfRoom() {
        final int keys = ALL * 87 / 100;
        inherit(DISK / 16, () -> {
            putAll(keys);
            for (int key = 0; disk.usedBytes() < DISK * 0.96; key += 11) {
                put(key % keys);
            }
        });
        assertFalse(tryPut(0));
        store.maintain();
        for (int key = 0; key < ALL / 16; key++) {
            log.append(keyOf(key), null);
            latest.remove(key);
        }
        maintain(Duration.ofMillis(400));
        final String message = String.valueOf(fill(latest::size).getMessage());
        assertTrue(message.contains("no room for the compacted copy") && message.contains("tombstones"), message);
        update(50, () -> random.nextInt(keys));
    }

    @Test
    @Tag("long")
    void shouldSplitASegmentFromALargerDisk() {
        inherit(1 << 30, () -> {
            putAll(ALL * 45 / 100);
            log.compact();
        });
        maintain(Duration.ofSeconds(1));
        update(ALL * 40 / 100, latest::size);
        update(ALL / 4, () -> random.nextInt(latest.size()));
    }

    @Test
    @Tag("long")
    void shouldOpenACopyOfALogWhoseSegmentWasSplit() throws IOException {
        store.close();
        disk.resize(1L << 40);
        final Path original = Path.of("/original");
        try (LogStore large = openStore(original)) {
            final Log table = large.openStandalone(log.partition(), config.build(), false);
            for (int key = 0; key < ALL / 3; key++) {
                table.append(keyOf(key), new byte[VALUE]);
            }
            table.compact();
        }
        disk.resize(DISK);
        try (LogStore small = openStore(original)) {
            final Log table = small.openStandalone(log.partition(), config.build(), false);
            small.maintain();
            table.append(keyOf(-1), new byte[VALUE]);
            table.compact();
            assertTrue(table.core().view().segmentCount() > 10);
        }
        copy(original, Path.of("/copy"));
        try (LogStore copied = openStore(Path.of("/copy"))) {
            final Log table = copied.openStandalone(log.partition(), config.build(), false);
            assertEquals(ALL / 3 + 1, table.read(0, ALL).size());
        }
    }

    private void copy(Path from, Path to) throws IOException {
        if (disk.isDirectory(from)) {
            disk.createDirectories(to);
            for (final Path entry : disk.list(from)) {
                copy(entry, to.resolve(entry.getFileName()));
            }
            return;
        }
        try (FileHandle source = disk.open(from, OpenMode.READ);
                FileHandle target = disk.open(to, OpenMode.CREATE_NEW)) {
            final ByteBuffer bytes = ByteBuffer.allocate((int) source.size());
            source.read(bytes, 0);
            target.write(bytes.flip(), 0);
        }
    }

    @Test
    @Tag("long")
    void shouldCompactAroundASegmentThatCannotBeCopiedAndSayWhatItNeeds() {
        inherit(1 << 30, () -> {
            putAll(ALL * 70 / 100);
            log.compact();
        });
        update(ALL / 2, () -> 0);
        final String message = String.valueOf(assertThrows(DiskFullException.class, log::compact));
        assertTrue(message.contains("copyBytes=") && message.contains("deleteRecordsBefore"), message);
        log.deleteRecordsBefore(ALL * 60 / 100);
        assertEquals(log.compact(), log.logEndOffset());
    }

    @Test
    void shouldFreeSpaceInOneLogForAnother() {
        final Log other = store.openLog(new TopicPartition("events", 0), new UUID(3, 4), Unflushed.CONFIG);
        final Log unique = store.openLog(new TopicPartition("unique", 0), new UUID(5, 6), config.build());
        for (int key = 0; key < 100; key++) {
            unique.append(keyOf(key), new byte[VALUE]);
        }
        putAll(100);
        log.compact();
        fill(() -> random.nextInt(100));
        assertThrows(DiskFullException.class, () -> {
            for (int i = 0; i < ALL; i++) {
                other.append(new byte[VALUE]);
            }
        });
        maintain(Duration.ofSeconds(1));
        assertEquals(other.logEndOffset(), other.append(new byte[10 * VALUE]));
    }

    @Test
    void shouldResumeAfterARestartOnADiskThatAnotherProgramFilledForAWhile() {
        putAll(ALL / 2);
        log.compact();
        fill(() -> random.nextInt(ALL / 2));
        reopen();
        disk.leaveFree(0);
        assertFalse(tryPut(0));
        maintain(Duration.ofSeconds(2));
        disk.leaveFree(DISK);
        update(ALL / 4, () -> random.nextInt(ALL / 2));
    }

    @Test
    void shouldCompactOnlyWhatIsCommitted() {
        highWatermark.set(0);
        fill(() -> 0);
        assertTrue(advice().contains("replicated"));
        assertEquals(0, disk.copies());
        highWatermark.set(log.logEndOffset());
        update(10, () -> 0);
    }

    @Test
    void shouldWaitForTheLagUntilItIsLowered() {
        config.compactionLagMin(Duration.ofHours(1));
        reopen();
        fill(() -> 0);
        assertTrue(advice().contains("lower compactionLagMin"));
        assertEquals(0, disk.copies());
        store.reconfigure(
                log.partition(), config.compactionLagMin(Duration.ZERO).build());
        update(10, () -> 0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"append tombstones", "call deleteRecordsBefore"})
    void shouldSayThatLiveRecordsDoNotFitAndHaveAWayOut(String way) {
        fill(latest::size);
        maintain(Duration.ofSeconds(15));
        final String message = advice();
        assertTrue(message.contains("the records that the settings keep do not fit") && message.contains(way), message);
        final int copies = disk.copies();
        for (int i = 0; i < 10; i++) {
            maintain(Duration.ofSeconds(10));
            assertFalse(tryPut(-1));
        }
        assertEquals(copies, disk.copies());
        if (way.contains("tombstones")) {
            for (int key = 0; key < ALL / 2; key += 5) {
                log.append(keyOf(key), null);
                latest.remove(key);
            }
        } else {
            log.deleteRecordsBefore(100);
        }
        update(50, () -> -1 - random.nextInt(1000));
        assertEquals(
                way.contains("tombstones"),
                log.read(log.logStartOffset(), Integer.MAX_VALUE).stream().anyMatch(record -> !record.hasValue()));
    }

    // Other programs have left a little more than the reserve.
    @Test
    void shouldUseTheSpaceAboveTheReserveOfALargeDisk() {
        store.close();
        disk.resize(1L << 40);
        disk.leaveFree((1 << 30) + (2 << 20));
        open();
        putAll(100);
        update(500, () -> random.nextInt(100));
    }
}
