package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.testing.MemoryDisk;
import java.nio.file.Path;
import java.time.Duration;
import java.util.UUID;
import java.util.function.IntFunction;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Each boundary value of a numeric setting either works or is rejected with the setting's name. */
class SettingsEdgeTest {
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
    private static final UUID TOPIC = new UUID(1, 2);

    @TempDir(factory = MemoryDisk.class)
    Path directory;

    private int logs;
    private int rejected;

    private static LogConfig.Builder small() {
        return Unflushed.builder().segmentBytes(4096).batchBytesMax(1024);
    }

    /** Creates, appends to, reopens, deletes and closes a log, with retention. */
    private void use(LogConfig config, LogStoreConfig storeConfig, String what) {
        final Path own = directory.resolve("log-" + logs++);
        final TestTime time = new TestTime();
        final SystemFileSystem fileSystem = new SystemFileSystem();
        try (LogStore store = LogStore.open(own, storeConfig, fileSystem, time.epochClock(), time.nanoClock())) {
            final Log log = store.openLog(ORDERS, TOPIC, config);
            for (int i = 0; i < 12; i++) {
                assertEquals(i, TestBatches.append(log, 0, "v".repeat(i * 30)), what);
                store.maintain();
            }
            time.pass(Duration.ofHours(1));
            store.maintain();
            assertEquals(12, log.logEndOffset(), what);
            assertTrue(log.logStartOffset() >= 0 && log.logStartOffset() <= 12, what);
        }
        try (LogStore store = LogStore.open(own, storeConfig, fileSystem, time.epochClock(), time.nanoClock())) {
            assertTrue(store.wasCleanlyStopped(), what);
            final Log log = store.openLog(ORDERS, TOPIC, config);
            assertEquals(12, TestBatches.append(log, 0, "more"), what);
            assertEquals(13, log.deleteRecordsBefore(13), what);
            assertTrue(store.delete(ORDERS, TOPIC), what);
            store.maintain();
            assertEquals(0, store.pendingRemovals(), what);
        }
    }

    private static void assertRejected(String name, org.junit.jupiter.api.function.Executable build) {
        final IllegalArgumentException error = assertThrows(IllegalArgumentException.class, build, name);
        assertTrue(String.valueOf(error.getMessage()).contains(name), error.getMessage());
    }

    private void tryLog(String name, long least, long greatest, long value, LongFunction<LogConfig.Builder> setting) {
        final String what = name + "=" + value;
        if (value < least || value > greatest) {
            assertRejected(name, () -> setting.apply(value).build());
            rejected++;
        } else {
            use(setting.apply(value).build(), LogStoreConfig.defaults(), what);
        }
    }

    private void tryInts(String name, long least, long greatest, int[] values, IntFunction<LogConfig.Builder> setting) {
        for (final int value : values) {
            tryLog(name, least, greatest, value, number -> setting.apply((int) number));
        }
    }

    private void tryTimes(
            String name, Duration least, java.util.function.Function<Duration, LogConfig.Builder> setting) {
        final Duration[] times = {
            Duration.ofMillis(-1),
            Duration.ZERO,
            Duration.ofNanos(1),
            Duration.ofMillis(1),
            Duration.ofMinutes(30),
            LogConfig.FOREVER,
            LogConfig.FOREVER.plusMillis(1)
        };
        for (final Duration time : times) {
            if (time.compareTo(least) < 0 || time.compareTo(LogConfig.FOREVER) > 0) {
                assertRejected(name, () -> setting.apply(time).build());
                rejected++;
            } else {
                use(setting.apply(time).build(), LogStoreConfig.defaults(), name + "=" + time);
            }
        }
    }

    // ST-27
    @Test
    void shouldRejectOrObeyEverySettingOfALog() {
        final int most = Integer.MAX_VALUE;
        // Sets a batch size that fits, so that it is not the rejected setting.
        tryInts(
                "segmentBytes",
                1024,
                LogConfig.SEGMENT_BYTES_MAX,
                new int[] {
                    most, LogConfig.SEGMENT_BYTES_MAX + 1, LogConfig.SEGMENT_BYTES_MAX, 1025, 1024, 1023, 1, 0, -1
                },
                n -> small().batchBytesMax(1024).segmentBytes(n));
        tryInts("indexIntervalBytes", 1, most, new int[] {-1, 0, 1, 2, 5000, most}, small()::indexIntervalBytes);
        tryInts("indexBytes", 24, most, new int[] {-1, 0, 1, 23, 24, 25, most}, small()::indexBytes);
        tryInts("batchBytesMax", 61, 4096, new int[] {-1, 0, 60, 4096, 4097, most}, small()::batchBytesMax);
        tryInts(
                "extentBytes",
                65_536,
                1 << 30,
                new int[] {-1, 0, 65_535, 65_536, (1 << 30) + 65_536},
                small()::extentBytes);
        for (final long bytes : new long[] {-1, 0, 1, 4096, Long.MAX_VALUE}) {
            tryLog("retentionBytes", 0, Long.MAX_VALUE, bytes, small()::retentionBytes);
            tryLog("flushRecords", 1, Long.MAX_VALUE, bytes, small()::flushRecords);
        }
        tryTimes("timestampDifferenceMax", Duration.ZERO, small()::timestampDifferenceMax);
        tryTimes("segmentAge", Duration.ofMillis(1), small()::segmentAge);
        tryTimes("retentionAge", Duration.ZERO, small()::retentionAge);
        tryTimes("flushInterval", Duration.ofMillis(1), small()::flushInterval);
        assertTrue(rejected > 25 && logs > 20, () -> "rejected=" + rejected + ", logs=" + logs);
    }

    // ST-27: the segment size must hold one batch, and oversized batches are rejected.
    @Test
    void shouldRejectASegmentSmallerThanABatch() {
        assertRejected(
                "batchBytesMax", () -> Unflushed.builder().segmentBytes(4096).build());
        try (Log log = Log.openSingleWriter(directory, small().build())) {
            final InvalidBatchException error =
                    assertThrows(InvalidBatchException.class, () -> TestBatches.append(log, 0, "x".repeat(1024)));
            assertTrue(String.valueOf(error.getMessage()).contains("1024"), error.getMessage());
            assertEquals(0, TestBatches.append(log, 0, "fits"));
        }
    }

    // ST-27
    @Test
    void shouldRejectOrObeyEverySettingOfAStore() {
        for (final int count : new int[] {-1, 0, 1, LogStoreConfig.MAPPINGS_MAX, LogStoreConfig.MAPPINGS_MAX + 1}) {
            tryStore(
                    "mappingsMax",
                    count >= 1 && count <= LogStoreConfig.MAPPINGS_MAX,
                    count,
                    () -> LogStoreConfig.builder().mappingsMax(count).build());
            tryStore(
                    "writersMax",
                    count >= 1 && count <= LogStoreConfig.MAPPINGS_MAX,
                    count,
                    () -> LogStoreConfig.builder().writersMax(count).build());
        }
        for (final long bytes : new long[] {-1, 0, Long.MAX_VALUE}) {
            tryStore(
                    "indexMemoryBytes",
                    bytes >= 0,
                    bytes,
                    () -> LogStoreConfig.builder().indexMemoryBytes(bytes).build());
        }
        for (final long ms : new long[] {-1, 0, 1, 86_400_000, 86_400_001}) {
            final Duration time = Duration.ofMillis(ms);
            tryStore(
                    "checkpointInterval",
                    ms >= 0 && ms <= 86_400_000,
                    ms,
                    () -> LogStoreConfig.builder().checkpointInterval(time).build());
            tryStore(
                    "retentionInterval",
                    ms >= 0 && ms <= 86_400_000,
                    ms,
                    () -> LogStoreConfig.builder().retentionInterval(time).build());
        }
        for (final long days : new long[] {-1, 0, 1, 365, 366}) {
            tryStore(
                    "scrubInterval",
                    days >= 0 && days <= 365,
                    days,
                    () -> LogStoreConfig.builder()
                            .scrubInterval(Duration.ofDays(days))
                            .build());
        }
        for (final long bytes : new long[] {-2, -1, 0, 1, Long.MAX_VALUE}) {
            tryStore(
                    "bytesMax",
                    bytes >= 0,
                    bytes,
                    () -> LogStoreConfig.builder().bytesMax(bytes).build());
        }
        assertRejected(
                "reserveBytes", () -> LogStoreConfig.builder().reserveBytes(-2).build());
        use(small().build(), LogStoreConfig.builder().reserveBytes(0).build(), "reserveBytes=0");
    }

    private void tryStore(
            String name, boolean isValid, long value, java.util.function.Supplier<LogStoreConfig> config) {
        if (isValid) {
            use(small().build(), config.get(), name + "=" + value);
        } else {
            assertRejected(name, config::get);
        }
    }
}
