package io.tidemark.log;

import static io.tidemark.log.TestBatches.append;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.testing.MemoryDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Records are retained for ten hours, regardless of the wall clock and file times. */
@Tag("windows")
class RetentionClockTest {
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
    private static final UUID TOPIC = new UUID(4, 2);
    private static final Duration HOUR = Duration.ofHours(1);
    private static final Duration YEARS = Duration.ofDays(14_600);

    @TempDir(factory = MemoryDisk.class)
    Path directory;

    private final TestTime time = new TestTime();
    private final FaultyFileSystem fileSystem = new FaultyFileSystem();
    private int boots = 1;

    @BeforeEach
    void giveFilesTheTimeOfTheClock() {
        fileSystem.useClock(() -> time.epochClock().time());
    }

    private LogStore open() {
        final LogStoreConfig config =
                LogStoreConfig.builder().retentionInterval(Duration.ZERO).build();
        return LogStore.open(directory, config, fileSystem, time.epochClock(), time.nanoClock());
    }

    private static Log openLog(LogStore store) {
        return store.openLog(
                ORDERS,
                TOPIC,
                Unflushed.builder()
                        .segmentBytes(1024)
                        .batchBytesMax(1024)
                        .retentionAge(HOUR.multipliedBy(10))
                        .build());
    }

    /** Each record fills a segment. */
    private static void appendMany(Log log, int count) {
        for (int i = 0; i < count; i++) {
            append(log, 0, "x".repeat(800));
        }
    }

    private void startMachineAgain() {
        boots++;
        fileSystem.reboot("boot-" + boots);
    }

    private void pass(LogStore store, Duration length) {
        time.pass(length);
        for (int i = 0; i < 3; i++) {
            store.maintain();
        }
    }

    /** Asserts that nothing is deleted by the ninth hour, and everything by the thirteenth. */
    private void assertKeptForTenHours(LogStore store, Log log, int hoursBefore) {
        pass(store, Duration.ZERO);
        assertEquals(0, log.logStartOffset());
        pass(store, HOUR.multipliedBy(9 - hoursBefore));
        assertEquals(0, log.logStartOffset());
        pass(store, HOUR.multipliedBy(4));
        assertEquals(log.logEndOffset(), log.logStartOffset());
    }

    // D-10, ST-23: the clock is wrong when the next run starts.
    @ParameterizedTest
    @CsvSource({"3650,false", "-3650,false", "3650,true", "-3650,true", "8,true", "-8,true"})
    void shouldNotTrustTheClockOfALaterRun(int days, boolean isMachineNew) {
        try (LogStore store = open()) {
            appendMany(openLog(store), 5);
            pass(store, HOUR.multipliedBy(2));
        }
        time.jump(Duration.ofDays(days));
        if (isMachineNew) {
            startMachineAgain();
        }
        try (LogStore store = open()) {
            assertKeptForTenHours(store, openLog(store), 2);
        }
    }

    // D-10, ST-23: records stored under a wrong clock keep their true age once it is corrected.
    @ParameterizedTest
    @ValueSource(ints = {1, -1})
    void shouldNotTrustTheTimesOfFilesFromAWrongClock(int sign) {
        time.jump(YEARS.multipliedBy(sign));
        try (LogStore store = open()) {
            final Log log = openLog(store);
            appendMany(log, 3);
            pass(store, HOUR);
            appendMany(log, 3);
            time.jump(YEARS.multipliedBy(-sign));
            appendMany(log, 3);
        }
        for (int run = 0; run < 2; run++) {
            startMachineAgain();
            try (LogStore store = open()) {
                final Log log = openLog(store);
                pass(store, HOUR);
                assertEquals(0, log.logStartOffset());
            }
        }
        startMachineAgain();
        try (LogStore store = open()) {
            assertKeptForTenHours(store, openLog(store), 3);
        }
    }

    // One run and one record per hour: the last ten hours are always retained, and little more. Time between runs
    // counts only if the machine did not reboot.
    @ParameterizedTest
    @CsvSource({"60,0,CLOSE", "1,59,CLOSE", "60,0,KILL", "1,59,KILL", "60,600,RESTART", "60,600,FAIL"})
    @Tag("slow")
    void shouldDeleteInTimeWithARestartEachHour(int openMinutes, int closedMinutes, String end) {
        assumeFalse(openMinutes < 60 && new FaultyFileSystem().isWindows(), "Windows has no boot id");
        for (int run = 0; run < 40; run++) {
            final LogStore store = open();
            final Log log = openLog(store);
            appendMany(log, 1);
            pass(store, Duration.ofMinutes(openMinutes));
            final long kept = log.logEndOffset() - log.logStartOffset();
            assertTrue(kept >= Math.min(run + 1, 10) && kept <= 13, "run=" + run + ", kept=" + kept);
            if (end.equals("CLOSE") || end.equals("RESTART")) {
                store.close();
            } else {
                store.abandon();
            }
            if (end.equals("RESTART") || end.equals("FAIL")) {
                startMachineAgain();
            }
            time.pass(Duration.ofMinutes(closedMinutes));
        }
    }

    // A directory from Kafka, or from a version that stored no times, starts aging at its first use.
    @Test
    void shouldCountTheAgeOfForeignFilesFromTheFirstUse() throws IOException {
        try (LogStore store = open()) {
            appendMany(openLog(store), 5);
        }
        for (final String name : List.of("tidemark.properties", "tidemark.clean-stop")) {
            Files.delete(directory.resolve(name));
        }
        time.pass(Duration.ofDays(30));
        try (LogStore store = open()) {
            assertKeptForTenHours(store, openLog(store), 0);
        }
    }
}
