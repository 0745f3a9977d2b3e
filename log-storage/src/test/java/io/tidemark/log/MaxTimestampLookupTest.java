package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Compares the search for the largest timestamp with a scan, for every end offset. */
class MaxTimestampLookupTest {
    private static final List<Compression> CODECS = List.of(Compression.values());
    private static final LogConfig CONFIG = Unflushed.builder()
            .segmentBytes(1024)
            .batchBytesMax(1024)
            .indexIntervalBytes(150)
            .cleanupPolicy(CleanupPolicy.COMPACT)
            .dirtyRatioMin(0)
            .build();

    @TempDir
    Path directory;

    // Few distinct timestamps cause ties. Compaction keeps the last batch of each producer, even if it is empty.
    @ParameterizedTest(name = "seed={0}, trend={1}")
    @CsvSource({"1, 0", "2, 1", "3, -1"})
    void shouldFindTheFirstRecordWithTheLargestTimestamp(long seed, int trend) {
        final SplittableRandom random = new SplittableRandom(seed);
        try (Log log = Log.openSingleWriter(directory, CONFIG)) {
            assertMatchesScan(log);
            for (int i = 0; i < 40; i++) {
                final BatchBuilder batch = new BatchBuilder(1024).compression(CODECS.get(i % CODECS.size()));
                for (int left = random.nextInt(1, 5); left > 0; left--) {
                    final byte[] key = {(byte) random.nextInt(25)};
                    batch.append(100 + trend * i + random.nextInt(8), key, new byte[10]);
                }
                batch.build(i, (short) 0, 0);
                log.replica().append(batch.buffer(), 0, batch.length(), 0);
            }
            assertMatchesScan(log);
            log.truncateTo(log.logEndOffset() - 7);
            assertMatchesScan(log);
            for (int i = 0; i < 8; i++) {
                log.deleteRecordsBefore(log.offsetOfMaxTimestamp(log.logStartOffset() + 3) + 1);
                assertMatchesScan(log);
            }
            assertTrue(log.compact() > 0);
            assertMatchesScan(log);
        }
        try (Log log = Log.openSingleWriter(directory, CONFIG)) {
            assertMatchesScan(log);
            log.deleteRecordsBefore(log.logEndOffset());
            assertEquals(Log.NO_OFFSET, log.offsetOfMaxTimestamp(Long.MAX_VALUE));
        }
    }

    @Test
    void shouldFindNothingWithoutTimestamps() {
        try (Log log = Log.openSingleWriter(directory, Unflushed.CONFIG)) {
            log.append(TimestampLookupTest.timed(Compression.NONE, 1, -1, -1));
            assertEquals(Log.NO_OFFSET, log.offsetOfMaxTimestamp(Long.MAX_VALUE));
            log.append(TimestampLookupTest.timed(Compression.NONE, 1, -1, 0));
            assertEquals(3, log.offsetOfMaxTimestamp(Long.MAX_VALUE));
        }
    }

    private static void assertMatchesScan(Log log) {
        final List<LogRecord> records = log.read(log.logStartOffset(), 1000);
        for (long end = 0; end <= log.logEndOffset() + 1; end++) {
            LogRecord best = null;
            for (final LogRecord record : records) {
                if (record.offset() < end && (best == null || record.timestampMs() > best.timestampMs())) {
                    best = record;
                }
            }
            assertEquals(best == null ? Log.NO_OFFSET : best.offset(), log.offsetOfMaxTimestamp(end), "end=" + end);
        }
    }
}
