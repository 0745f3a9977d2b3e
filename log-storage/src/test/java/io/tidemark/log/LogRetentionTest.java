package io.tidemark.log;

import static io.tidemark.log.TestBatches.append;
import static io.tidemark.log.TestBatches.records;
import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.StalledFileSystem;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.replica.shared.EpochEnd;
import io.tidemark.testing.MemoryDisk;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Old records go, by age, size and request; nothing else does. */
@Tag("windows")
class LogRetentionTest {
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
    private static final UUID TOPIC = new UUID(4, 2);
    private static final Duration HOUR = Duration.ofHours(1);
    /** Retention in each cycle of maintenance. */
    private static final LogStoreConfig STEADY =
            LogStoreConfig.builder().retentionInterval(Duration.ZERO).build();
    /** How often a store is closed while segments are deleted. */
    private static final int ROUNDS = Integer.getInteger("tidemark.retention.rounds", 16);
    /** How many logs it has then, in every eighth round; few in the others, where the close comes at another time. */
    private static final int LOGS = 200;

    @TempDir
    Path root;

    private final TestTime time = new TestTime();
    private FaultyFileSystem fileSystem = new FaultyFileSystem();
    private final AtomicLong highWatermark = new AtomicLong(Long.MAX_VALUE);

    private LogStore open(LogStoreConfig config) {
        return LogStore.open(root, config, fileSystem, time.epochClock(), time.nanoClock());
    }

    private LogStore open() {
        return open(STEADY);
    }

    private static LogConfig.Builder small() {
        return Unflushed.builder()
                .segmentBytes(1024)
                .batchBytesMax(1024)
                .indexIntervalBytes(128)
                .retentionAge(LogConfig.FOREVER);
    }

    private Log openLog(LogStore store, LogConfig config) {
        return store.openLog(ORDERS, TOPIC, config, highWatermark::get);
    }

    private List<String> files(String suffix) throws IOException {
        try (Stream<Path> files = Files.list(root.resolve(ORDERS.toString()))) {
            return files.map(file -> file.getFileName().toString())
                    .filter(name -> name.endsWith(suffix))
                    .sorted()
                    .toList();
        }
    }

    private static void appendMany(Log log, int count) {
        for (int i = 0; i < count; i++) {
            append(log, (int) (log.logEndOffset() / 20), "value-" + log.logEndOffset() + "-" + "x".repeat(100));
        }
    }

    // ST-26: the record of a quiet log is gone after the retention, on this side of a restart and on the other; its
    // offset is not used again.
    @Test
    void shouldDeleteTheLastRecordOfAQuietLog() throws IOException {
        final LogConfig config = small().retentionAge(Duration.ofMinutes(10)).build();
        for (final boolean isRestarted : new boolean[] {false, true}) {
            LogStore store = open();
            Log log = openLog(store, config);
            final long offset = append(log, 1, "a");
            store.maintain();
            log.releaseOwnership();
            time.pass(Duration.ofMinutes(9));
            store.maintain();
            assertEquals(offset, log.logStartOffset());
            time.pass(HOUR);
            if (isRestarted) {
                store.close();
                store = open();
                log = openLog(store, config);
                assertEquals(offset, log.logStartOffset());
                time.pass(HOUR);
            }
            store.maintain();
            store.maintain();
            assertEquals(offset + 1, log.logStartOffset());
            assertEquals(offset + 1, log.logEndOffset());
            assertEquals(1, files(".log").size());
            final Log emptied = log;
            final OffsetOutOfRangeException error = assertThrows(
                    OffsetOutOfRangeException.class, () -> emptied.read(offset, 100, Long.MAX_VALUE, new LogSlice()));
            assertEquals(offset + 1, error.logStartOffset());
            assertEquals(offset + 1, append(log, 1, "b"));
            assertEquals(List.of(offset + 1 + "@1=b"), records(log, offset + 1));
            store.close();
            store = open();
            log = openLog(store, config);
            assertEquals(offset + 1, log.logStartOffset());
            log.truncateFullyAndStartAt(offset + 2);
            store.close();
        }
    }

    // An owner that is there does the roll itself, when it is told or with its next append.
    @Test
    void shouldLeaveTheRollToTheOwner() {
        final LogConfig config = small().retentionAge(Duration.ofMinutes(10)).build();
        try (LogStore store = open()) {
            final AtomicLong told = new AtomicLong();
            store.onOwnerWork(log -> told.incrementAndGet());
            final Log log = openLog(store, config);
            append(log, 0, "a");
            final Thread maintenance = new Thread(() -> {
                store.maintain();
                time.pass(HOUR);
                store.maintain();
            });
            run(maintenance);
            assertEquals(1, told.get());
            assertEquals(0, log.logStartOffset());
            assertTrue(log.hasOwnerWork());
            assertEquals(1, log.doOwnerWork());
            assertFalse(log.hasOwnerWork());
            store.maintain();
            assertEquals(1, log.logStartOffset());
        }
    }

    private static void run(Thread thread) {
        run(thread, true);
    }

    private static void run(Thread thread, boolean isNew) {
        if (isNew) {
            thread.start();
        }
        try {
            thread.join();
        } catch (final InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    // ST-23, D-10: no timestamp of a client and no jump of the wall clock makes a record older or younger than it is.
    @Test
    void shouldNotTrustTimestampsOrJumpsOfTheWallClock() {
        final long nowMs = time.epochClock().time();
        final long[] timestamps = {
            nowMs * 1000, nowMs / 1000, 0, -1, Long.MAX_VALUE, nowMs + 86_400_000L, nowMs - 365 * 86_400_000L
        };
        final LogConfig config = small().retentionAge(HOUR).build();
        try (LogStore store = open()) {
            final Log log = openLog(store, config);
            for (int i = 0; i < 70; i++) {
                final BatchBuilder builder = new BatchBuilder(1000);
                builder.append(timestamps[i % timestamps.length], null, new byte[100]);
                log.replica().append(builder.buffer(), 0, builder.build(-1, (short) -1, -1), 0);
            }
            store.maintain();
            time.pass(Duration.ofMinutes(59));
            for (final long days : new long[] {0, 3650, -7300, 3650}) {
                time.jump(Duration.ofDays(days).minus(Duration.ofHours(2)));
                store.maintain();
                assertEquals(0, log.logStartOffset());
            }
            time.pass(Duration.ofMinutes(2));
            store.maintain();
            store.maintain();
            assertEquals(70, log.logStartOffset());
            assertEquals(70, log.logEndOffset());
        }
    }

    // ST-22: no segment with an offset at or above the high watermark goes, and the excess goes when it has moved.
    @Test
    void shouldKeepWhatIsNotCommitted() {
        try (LogStore store = open()) {
            final Log log = openLog(store, small().retentionBytes(1024).build());
            appendMany(log, 100);
            highWatermark.set(-1);
            store.maintain();
            assertEquals(0, log.logStartOffset());
            highWatermark.set(40);
            store.maintain();
            final long start = log.logStartOffset();
            assertTrue(start > 30 && start <= 40, "start=" + start);
            assertThrows(OffsetOutOfRangeException.class, () -> log.deleteRecordsBefore(41));
            assertEquals(start, log.deleteRecordsBefore(start - 1));
            highWatermark.set(100);
            store.maintain();
            assertTrue(log.logStartOffset() > 85, "start=" + log.logStartOffset());
            assertTrue(log.sizeBytes() >= 1024 && log.sizeBytes() <= 2048, "size=" + log.sizeBytes());
        }
    }

    // A request deletes in the middle of a segment, survives a restart and a power failure, and is never undone.
    @Test
    void shouldBeginWhereRecordsWereDeletedAfterARestart() throws IOException {
        final LogStore store = open();
        final Log log = openLog(store, small().build());
        appendMany(log, 100);
        assertEquals(52, log.deleteRecordsBefore(52));
        assertEquals(52, log.logStartOffset());
        assertEquals(2, log.replica().endOffsetForEpoch(2).epoch());
        assertEquals(new EpochEnd(Log.NO_EPOCH, 52), log.replica().endOffsetForEpoch(1));
        assertThrows(OffsetOutOfRangeException.class, () -> log.read(51, 100, Long.MAX_VALUE, new LogSlice()));
        assertEquals(48, records(log, 52).size());
        store.maintain();
        final Path image = root.resolveSibling(root.getFileName() + "-image");
        PowerFailures.writeDurableImage(fileSystem, root, image);
        store.close();
        for (final Path each : List.of(root, image)) {
            fileSystem = new FaultyFileSystem();
            fileSystem.reboot("boot-2");
            try (LogStore again =
                    LogStore.open(each, LogStoreConfig.defaults(), fileSystem, time.epochClock(), time.nanoClock())) {
                final Log reopened = openLog(again, small().build());
                assertEquals(52, reopened.logStartOffset());
                assertTrue(reopened.logEndOffset() >= 52);
                assertEquals(2, reopened.replica().endOffsetForEpoch(2).epoch());
                assertTrue(records(reopened, 52).get(0).startsWith("52@2="));
                assertEquals(70, reopened.truncateTo(70));
                assertEquals(60, reopened.deleteRecordsBefore(60));
                assertEquals(30, reopened.truncateTo(30));
                assertEquals(30, reopened.logStartOffset());
            }
        }
        assertEquals(
                "0\n0\n",
                Files.readString(root.resolve("log-start-offset-checkpoint")).replace("0\n1\norders 0 30\n", "0\n0\n"));
    }

    // ST-05: a log that ends below its checkpointed start offset restarts empty at that offset.
    @Test
    void shouldEmptyALogThatEndsBeforeItsStart() throws IOException {
        try (LogStore store = open()) {
            final Log log = openLog(store, small().build());
            appendMany(log, 40);
            log.deleteRecordsBefore(40);
        }
        final Path only = root.resolve(ORDERS.toString()).resolve("00000000000000000036.log");
        for (final String name : files(".log")) {
            Files.delete(root.resolve(ORDERS.toString()).resolve(name));
        }
        Files.createFile(only);
        try (LogStore store = open()) {
            final Log log = openLog(store, small().build());
            assertEquals(40, log.logStartOffset());
            assertEquals(40, log.logEndOffset());
            assertEquals(Log.NO_EPOCH, log.replica().latestEpoch());
            assertEquals(40, append(log, 5, "next"));
        }
    }

    // ST-36, D-02: a log start checkpoint is trusted only with a valid checksum.
    @Test
    void shouldNotTrustACorruptLogStart() throws IOException {
        try (LogStore store = open()) {
            final Log log = openLog(store, small().build());
            appendMany(log, 40);
            log.deleteRecordsBefore(20);
        }
        final Path ours = root.resolve("tidemark.log-starts");
        final String text = Files.readString(ours, StandardCharsets.UTF_8);
        assertTrue(text.contains("orders 0 20\n"), text);
        Files.writeString(ours, text.replace("0 20", "0 30"));
        Files.writeString(root.resolve("log-start-offset-checkpoint"), "0\n1\norders 0 1000020\n");
        try (LogStore store = open()) {
            final Log log = openLog(store, small().build());
            assertTrue(log.logStartOffset() <= 20, "start=" + log.logStartOffset());
            assertEquals(40, log.logEndOffset());
            store.maintain();
            assertTrue(log.logStartOffset() <= 20, "start=" + log.logStartOffset());
        }
    }

    // D-10: a start offset checkpointed by Kafka survives a first run that deletes nothing.
    @Test
    void shouldKeepALogStartThatCameFromKafka() throws IOException {
        try (LogStore store = open()) {
            appendMany(openLog(store, small().build()), 40);
        }
        for (final String name : List.of("tidemark.properties", "tidemark.clean-stop")) {
            Files.delete(root.resolve(name));
        }
        Files.deleteIfExists(root.resolve("tidemark.log-starts"));
        Files.writeString(root.resolve("log-start-offset-checkpoint"), "0\n1\norders 0 23\n");
        for (int run = 0; run < 3; run++) {
            try (LogStore store = open()) {
                assertEquals(23, openLog(store, small().build()).logStartOffset(), "run=" + run);
            }
        }
    }

    // Kafka's tools see the log start that counts, also when a crash came between the two files.
    @Test
    void shouldRepeatTheLogStartForKafkasTools() throws IOException {
        try (LogStore store = open()) {
            final Log log = openLog(store, small().build());
            appendMany(log, 40);
            log.deleteRecordsBefore(20);
        }
        final Path kafkas = root.resolve("log-start-offset-checkpoint");
        Files.writeString(kafkas, "0\n1\norders 0 7\n");
        try (LogStore store = open()) {
            assertEquals(20, openLog(store, small().build()).logStartOffset());
        }
        assertEquals("0\n1\norders 0 20\n", Files.readString(kafkas));
    }

    // ST-12: files that vanished behind our back do not stop the deletion of the others.
    @Test
    void shouldContinueWhenFilesHaveVanished() throws IOException {
        try (LogStore store = open()) {
            final Log log = openLog(store, small().build());
            appendMany(log, 60);
            store.maintain();
            final List<String> names = files(".log");
            Files.delete(root.resolve(ORDERS.toString()).resolve(names.get(0)));
            Files.delete(root.resolve(ORDERS.toString()).resolve(names.get(1).replace(".log", ".index")));
            assertEquals(45, log.deleteRecordsBefore(45));
            store.maintain();
            assertFalse(log.isFailed());
            assertTrue(log.logStartOffset() == 45 && files(".log").size() < names.size());
            assertEquals(List.of(), files(".deleted"));
        }
    }

    // ST-40 (c), D-12: a reader that is left behind finishes its slice, and is told where the log begins now.
    @Test
    void shouldKeepLeasedBytesAndGiveReadersTheNewStart() throws IOException {
        final LogSlice slice = new LogSlice();
        try (LogStore store = open()) {
            final Log log = openLog(store, small().build());
            appendMany(log, 60);
            assertTrue(log.read(3, 200, Long.MAX_VALUE, slice));
            log.deleteRecordsBefore(50);
            store.maintain();
            // On Windows a slice is a copy, and keeps no file.
            assertEquals(
                    new FaultyFileSystem().isWindows() ? 0 : 1,
                    files(".deleted").size());
            assertEquals(3, slice.baseOffset());
            assertTrue(TestBatches.records(slice).get(0).startsWith("3@0=value-3-"));
            slice.close();
            store.maintain();
            assertEquals(List.of(), files(".deleted"));
            final OffsetOutOfRangeException error =
                    assertThrows(OffsetOutOfRangeException.class, () -> log.read(4, 100, Long.MAX_VALUE, slice));
            assertEquals(50, error.logStartOffset());
        }
    }

    // The size cap covers all logs of a directory; the oldest records are deleted, whichever log holds them.
    @Test
    void shouldKeepTheDirectoryBelowItsCap() {
        final LogStoreConfig config = LogStoreConfig.builder()
                .retentionInterval(Duration.ZERO)
                .bytesMax(10_000)
                .build();
        try (LogStore store = open(config)) {
            final Log old = openLog(store, small().build());
            appendMany(old, 60);
            store.maintain();
            time.pass(HOUR);
            final Log young = store.openLog(new TopicPartition("young", 0), TOPIC, small().build());
            appendMany(young, 20);
            store.maintain();
            store.maintain();
            assertTrue(store.sizeBytes() <= 10_000, "size=" + store.sizeBytes());
            assertTrue(old.logStartOffset() > 0);
            assertEquals(0, young.logStartOffset());
        }
    }

    // So do logs whose only segment is larger than their part of the cap.
    @Test
    void shouldKeepTheDirectoryBelowItsCapWithOneSegmentPerLog() {
        final LogStoreConfig config = LogStoreConfig.builder()
                .retentionInterval(Duration.ZERO)
                .bytesMax(60_000)
                .build();
        final LogConfig large = small().segmentBytes(1 << 20).build();
        try (LogStore store = open(config)) {
            final List<Log> logs = new ArrayList<>();
            for (int i = 0; i < 4; i++) {
                final Log log = store.openLog(new TopicPartition("large", i), TOPIC, large);
                appendMany(log, 100);
                assertTrue(log.sizeBytes() > 16_000 && log.sizeBytes() < 20_000, "size=" + log.sizeBytes());
                log.releaseOwnership();
                logs.add(log);
                store.maintain();
                time.pass(HOUR);
            }
            for (int i = 0; i < 4; i++) {
                store.maintain();
            }
            assertTrue(store.sizeBytes() <= 60_000, "size=" + store.sizeBytes());
            assertEquals(
                    List.of(100L, 0L, 0L, 0L),
                    logs.stream().map(Log::logStartOffset).toList());
            // A log that is appended to all the time keeps some of what it had, and not only what came last.
            for (int i = 0; i < 100; i++) {
                appendMany(logs.get(3), 20);
                store.maintain();
                assertTrue(store.sizeBytes() <= 64_000, "size=" + store.sizeBytes());
                assertTrue(
                        logs.get(3).sizeBytes() >= 16_000, "size=" + logs.get(3).sizeBytes());
            }
        }
    }

    // The defaults keep everything, whatever its age and size.
    @Test
    void shouldKeepRecordsUnlessToldOtherwise() {
        assertEquals(LogConfig.FOREVER, LogConfig.defaults().retentionAge());
        assertEquals(LogConfig.UNLIMITED, LogConfig.defaults().retentionBytes());
        assertEquals(LogConfig.UNLIMITED, LogStoreConfig.defaults().bytesMax());
        try (LogStore store = open()) {
            final Log log = openLog(
                    store,
                    Unflushed.builder().segmentBytes(1024).batchBytesMax(1024).build());
            appendMany(log, 100);
            store.maintain();
            log.releaseOwnership();
            time.pass(Duration.ofDays(3650).minusMillis(1));
            store.maintain();
            store.maintain();
            assertEquals(0, log.logStartOffset());

            store.changeRetention(log.partition(), Duration.ofDays(3650), LogConfig.UNLIMITED);
            time.pass(Duration.ofMinutes(1));
            store.maintain();
            store.maintain();
            assertEquals(100, log.logStartOffset());
        }
    }

    private static void overwrite(Path file, int position, int length, int value) throws IOException {
        final byte[] bytes = Files.readAllBytes(file);
        Arrays.fill(bytes, position, Math.min(bytes.length, position + length), (byte) value);
        Files.write(file, bytes);
    }

    // ST-36: corrupt segments and time indexes neither cause early deletion nor block retention in any log.
    @Test
    void shouldRetainLogsBesideCorruptOnes() throws IOException {
        final LogConfig config = small().retentionAge(Duration.ofMinutes(10)).build();
        try (LogStore store = open()) {
            for (int i = 0; i < 4; i++) {
                appendMany(store.openLog(new TopicPartition("orders", i), TOPIC, config), 60);
            }
        }
        for (int i = 0; i < 3; i++) {
            try (Stream<Path> files = Files.list(root.resolve("orders-" + i))) {
                for (final Path file : files.sorted().toList()) {
                    if (i == 0 && file.toString().endsWith(".log")) {
                        // Both timestamps of the first batch are those of 1970.
                        overwrite(file, 27, 16, 0);
                    } else if (i == 1 && file.toString().endsWith(".timeindex")) {
                        overwrite(file, 0, Integer.MAX_VALUE / 2, 0);
                    } else if (i == 2 && file.toString().endsWith("05.log")) {
                        overwrite(file, 250, 400, 0xff);
                    }
                }
            }
        }
        try (LogStore store = open()) {
            final List<Log> logs = new ArrayList<>();
            for (int i = 0; i < 4; i++) {
                logs.add(store.openLog(new TopicPartition("orders", i), TOPIC, config));
            }
            store.maintain();
            store.maintain();
            assertEquals(
                    List.of(0L, 0L, 0L, 0L),
                    logs.stream().map(Log::logStartOffset).toList());
            time.pass(HOUR);
            store.maintain();
            store.maintain();
            assertEquals(
                    List.of(60L, 60L, 60L, 60L),
                    logs.stream().map(Log::logStartOffset).toList());
            assertTrue(logs.stream().noneMatch(Log::isFailed));
        }
    }

    // ST-10: a close while maintenance deletes always ends, cleanly, and the next start scans nothing.
    @Test
    @Tag("slow")
    void shouldCloseCleanlyWhileSegmentsAreDeleted(@TempDir(factory = MemoryDisk.class) Path memory) {
        final LogConfig config = small().retentionAge(Duration.ofMinutes(10)).build();
        for (int round = 0; round < ROUNDS; round++) {
            final LogStore store =
                    LogStore.open(memory, STEADY, new SystemFileSystem(), time.epochClock(), time.nanoClock());
            final int logs = round % 8 == 0 ? LOGS : 6;
            for (int i = 0; i < logs; i++) {
                final Log log = store.openLog(new TopicPartition("busy", i), TOPIC, config);
                assertFalse(log.recoveryReport().scanned());
                appendMany(log, 10);
                log.releaseOwnership();
            }
            store.maintain();
            time.pass(HOUR);
            final Thread maintenance = new Thread(() -> {
                for (int i = 0; i < 50; i++) {
                    store.maintain();
                }
            });
            maintenance.start();
            while (round % 2 == 0 && store.sizeBytes() > 1_000L * logs) {
                Thread.onSpinWait();
            }
            store.close();
            run(maintenance, false);
            assertTrue(Files.exists(memory.resolve("tidemark.clean-stop")), "round=" + round);
        }
    }

    // The end of a log is taken off while retention looks at the logs: it decides by what is left of this one, and does
    // not move the start of the log above its end.
    @Test
    void shouldNotDeleteByWhatATruncationTakesAway() {
        final AtomicBoolean isStalling = new AtomicBoolean();
        final StalledFileSystem stalled = new StalledFileSystem(
                fileSystem,
                StalledFileSystem.Call.CREATE,
                path -> isStalling.get() && path.toString().endsWith(".log"));
        final LogConfig config = small().retentionBytes(1024).build();
        final List<Log> logs = new ArrayList<>();
        final AtomicReference<Log> cut = new AtomicReference<>();
        final Thread owner = new Thread(() -> Objects.requireNonNull(cut.get()).truncateTo(20));
        try (LogStore store = LogStore.open(root, STEADY, stalled.fileSystem(), time.epochClock(), time.nanoClock())) {
            for (int i = 0; i < 2; i++) {
                final int other = 1 - i;
                // Retention asks for the limit of one log, and looks at the other one then.
                logs.add(store.openLog(new TopicPartition("orders", i), TOPIC, config, () -> {
                    if (isStalling.compareAndSet(false, true)) {
                        cut.set(logs.get(other));
                        owner.start();
                        awaitStall(stalled);
                    }
                    return Long.MAX_VALUE;
                }));
                appendMany(logs.get(i), 60);
                logs.get(i).releaseOwnership();
            }
            final Thread maintenance = new Thread(store::maintain);
            maintenance.start();
            await("maintenance blocks", () -> !maintenance.isAlive() || maintenance.getState() == Thread.State.BLOCKED);
            awaitStall(stalled);
            stalled.release();
            run(maintenance, false);
            run(owner, false);
            final Log log = Objects.requireNonNull(cut.get());
            assertEquals(20, log.logEndOffset());
            assertTrue(log.logStartOffset() <= 20, log::toString);
        }
    }

    private static void awaitStall(StalledFileSystem stalled) {
        try {
            stalled.awaitStall();
        } catch (final InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    // A slow log gets a new segment when its active one is old, so that age deletes it in time.
    @Test
    void shouldRollAnOldSegmentWithTheNextAppend() throws IOException {
        try (LogStore store = open()) {
            final Log log = openLog(store, small().segmentAge(HOUR).build());
            append(log, 0, "a");
            store.maintain();
            time.pass(Duration.ofMinutes(59));
            append(log, 0, "b");
            store.maintain();
            assertEquals(1, files(".log").size());
            time.pass(Duration.ofMinutes(2));
            store.maintain();
            append(log, 0, "c");
            assertEquals(List.of("00000000000000000000.log", "00000000000000000002.log"), files(".log"));
            assertEquals(List.of("0@0=a", "1@0=b", "2@0=c"), records(log, 0));
        }
    }

    // Nothing deletes the segments of a log without an age limit, so its rolls must not outgrow the heap.
    @ParameterizedTest
    @CsvSource({"false, 4", "true, 10"})
    void shouldRollByAgeBeyondTheSegmentMemoryOnlyIfRecordsExpire(boolean expires, int segments) throws IOException {
        try (LogStore store =
                open(LogStoreConfig.builder().segmentMemoryBytes(2 * 256).build())) {
            final Duration age = expires ? Duration.ofDays(1) : LogConfig.FOREVER;
            final Log log =
                    openLog(store, small().segmentAge(HOUR).retentionAge(age).build());
            for (int i = 0; i < 10; i++) {
                store.maintain();
                time.pass(HOUR.plusMinutes(1));
                store.maintain();
                append(log, 0, "a");
            }
            assertEquals(segments, files(".log").size());
            assertEquals(10, records(log, 0).size());
        }
    }

    // ST-32: a crash at any step of a deletion leaves one range with the same log end, and the next retention check
    // completes the deletion.
    @Test
    @Tag("slow")
    void shouldSurviveACrashAtEveryStepOfADeletion() throws IOException {
        for (int step = 1; ; step++) {
            final Path directory = root.resolve("step-" + step);
            fileSystem = new FaultyFileSystem();
            boolean isDone = false;
            try (LogStore store = LogStore.open(
                    directory, LogStoreConfig.defaults(), fileSystem, time.epochClock(), time.nanoClock())) {
                final Log log = openLog(store, small().build());
                appendMany(log, 40);
                log.flush();
                store.maintain();
                fileSystem.crashAt(step);
                log.deleteRecordsBefore(33);
                isDone = !fileSystem.hasCrashed();
            } catch (final StorageException e) {
                assertTrue(fileSystem.hasCrashed(), () -> "unexpected: " + e);
            }
            final Path image = root.resolve("image-" + step);
            PowerFailures.writeDurableImage(fileSystem, directory, image);
            for (final Path each : List.of(directory, image)) {
                fileSystem = new FaultyFileSystem();
                fileSystem.reboot(each == image ? "boot-2" : "boot-1");
                try (LogStore store = LogStore.open(
                        each, LogStoreConfig.defaults(), fileSystem, time.epochClock(), time.nanoClock())) {
                    final Log log = openLog(store, small().build());
                    final long start = log.logStartOffset();
                    assertTrue(start == 0 || start == 33, "step=" + step + ", start=" + start);
                    assertEquals(40, log.logEndOffset());
                    assertEquals(40 - start, records(log, start).size());
                    assertEquals(33, log.deleteRecordsBefore(33));
                    assertEquals(7, records(log, 33).size());
                }
            }
            if (isDone) {
                assertTrue(step > 10, "steps=" + step);
                return;
            }
        }
    }
}
