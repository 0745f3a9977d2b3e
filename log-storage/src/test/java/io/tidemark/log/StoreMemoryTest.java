package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The bounds on the memory that grows with a store's logs and data. */
class StoreMemoryTest {
    private static final int INDEX_BYTES = 256 * 1024;
    private static final LogConfig DENSE =
            Unflushed.builder().segmentBytes(16 << 20).indexIntervalBytes(1).build();

    @TempDir
    Path directory;

    private static List<Log> open(LogStore store, int count, LogConfig config) {
        return IntStream.range(0, count)
                .mapToObj(number -> store.openLog(new TopicPartition("t", number), new UUID(1, 1), config))
                .toList();
    }

    private static void append(Log log, int records, int bytes) {
        for (int i = 0; i < records; i++) {
            log.append(new byte[bytes]);
        }
    }

    private static void assertReadable(Log log, int step) {
        for (long offset = 0; offset < log.logEndOffset(); offset += step) {
            assertEquals(offset, log.read(offset, 1).get(0).offset());
        }
    }

    private static long activeIndexBytes(List<Log> logs) {
        return logs.stream()
                .mapToLong(log -> log.core().view().active().indexBytes())
                .sum();
    }

    private LogStore withSmallIndexes() {
        return LogStore.open(
                directory,
                LogStoreConfig.builder().indexMemoryBytes(INDEX_BYTES).build());
    }

    @Test
    void shouldIndexFewerBatchesWhenMemoryIsScarce() {
        try (LogStore store = withSmallIndexes()) {
            final List<Log> logs = open(store, 1, DENSE);

            append(logs.get(0), 100_000, 1);

            assertTrue(activeIndexBytes(logs) < INDEX_BYTES, "bytes=" + activeIndexBytes(logs));
            assertReadable(logs.get(0), 997);
        }
    }

    @Test
    void shouldRollTheSegmentsWithTheLargestIndexes() {
        try (LogStore store = LogStore.open(directory, LogStoreConfig.defaults())) {
            final List<Log> logs = open(store, 2, DENSE);
            append(logs.get(0), 1_000, 1);
            append(logs.get(1), 50_000, 1);
        }
        try (LogStore store = withSmallIndexes()) {
            final List<Log> logs = open(store, 2, DENSE);
            logs.forEach(log -> append(log, 1, 1));
            assertTrue(activeIndexBytes(logs) > INDEX_BYTES);

            store.maintain();
            logs.forEach(Log::doOwnerWork);

            assertTrue(activeIndexBytes(logs) < INDEX_BYTES);
            assertEquals(1, store.memory().earlyRolls());
            assertEquals(0, logs.get(0).core().view().segmentCount() - 1);
            assertReadable(logs.get(1), 997);
        }
    }

    @Test
    void shouldEnlargeSegmentsWhenThereAreTooMany() {
        final LogStoreConfig config =
                LogStoreConfig.builder().segmentMemoryBytes(10 * 256).build();
        try (LogStore store = LogStore.open(directory, config)) {
            final LogConfig small =
                    Unflushed.builder().segmentBytes(4096).batchBytesMax(4096).build();
            final Log log = open(store, 1, small).get(0);
            append(log, 11, 3_000);
            store.maintain();
            assertEquals(10 * 256, store.memory().segmentBytes());
            append(log, 1, 3_000);
            assertEquals(0, store.memory().enlargedSegments());
            store.maintain();

            append(log, 1_000, 3_000);

            final int segments = log.core().view().segmentCount() - 1;
            assertTrue(segments < 60, "segments=" + segments);
            assertTrue(store.memory().enlargedSegments() > 0);
            assertReadable(log, 7);
        }
    }
}
