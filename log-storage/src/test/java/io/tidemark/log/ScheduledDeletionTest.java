package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.log.io.fake.MemoryFileSystem;
import java.nio.file.Path;
import java.time.Duration;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ScheduledDeletionTest {
    @Test
    void shouldDurablyApplyTheHighestRequestSinceTheLastTruncation(@TempDir Path dir) {
        try (Log log = Log.openSingleWriter(dir, Unflushed.CONFIG)) {
            IntStream.range(0, 9).forEach(i -> log.append(new byte[1]));
            log.replica().scheduleDeleteBefore(8);
            log.truncateTo(4);
            IntStream.range(0, 9).forEach(i -> log.append(new byte[1]));
            log.replica().scheduleDeleteBefore(3);
            log.replica().scheduleDeleteBefore(2);
            assertThrows(OffsetOutOfRangeException.class, () -> log.replica().scheduleDeleteBefore(14));
            log.maintain();
        }
        try (Log log = Log.open(dir)) {
            assertEquals(3, log.logStartOffset());
        }
    }

    @Test
    void shouldDeleteWholeSegmentsFirstIfTheCheckpointDoesNotFit() {
        final MemoryFileSystem disk = new MemoryFileSystem(1 << 16);
        final TestTime time = new TestTime();
        final LogConfig config =
                Unflushed.builder().segmentBytes(1 << 16).batchBytesMax(1 << 16).build();
        try (LogStore store =
                LogStore.open(Path.of("/disk"), LogStoreConfig.defaults(), disk, time.epochClock(), time.nanoClock())) {
            final Log log = store.openLog(new TopicPartition("orders", 0), new UUID(4, 2), config);
            // Each record fills a segment.
            IntStream.range(0, 9).forEach(i -> log.append(new byte[60_000]));
            log.flush();
            disk.limit(0, 100);

            log.replica().scheduleDeleteBefore(6);
            maintain(store, time);
            assertEquals(5, log.logStartOffset(), "the requested start is not durable yet");

            disk.limit(Long.MAX_VALUE, 100);
            maintain(store, time);
            assertEquals(6, log.logStartOffset());
        }
    }

    private static void maintain(LogStore store, TestTime time) {
        for (int i = 0; i < 3; i++) {
            time.pass(Duration.ofSeconds(1));
            store.maintain();
        }
    }
}
