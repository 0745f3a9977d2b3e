package io.tidemark.log;

import static io.tidemark.log.TestBatches.append;
import static io.tidemark.log.TestBatches.records;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.testing.MemoryDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import org.agrona.MutableDirectBuffer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Small batches are written through the channel while flushes are frequent, and through the mapping otherwise. */
class FrequentFlushTest {
    @TempDir(factory = MemoryDisk.class)
    Path directory;

    private final TestTime time = new TestTime();
    private final FaultyFileSystem disk = new FaultyFileSystem(1);

    private LogStore open(String name) {
        return LogStore.open(
                directory.resolve(name), LogStoreConfig.builder().build(), disk, time.epochClock(), time.nanoClock());
    }

    private static Log logOf(LogStore store) {
        return store.openLog(
                new TopicPartition("orders", 0),
                new UUID(4, 2),
                Unflushed.builder().segmentBytes(1 << 20).build());
    }

    /** Appends and flushes, and returns how many of the batches were written through the channel. */
    private long commit(Log log, int batches) {
        final long before = disk.writtenBytes();
        for (int i = 0; i < batches; i++) {
            append(log, 0, "a");
        }
        final long written = disk.writtenBytes() - before;
        log.flush();
        return written / TestBatches.batch("a").capacity();
    }

    @Test
    void shouldUseTheChannelOnlyWhileFlushesCoverFewBatches() {
        try (LogStore store = open("live")) {
            final Log log = logOf(store);
            // Preallocates enough for the rest of the test.
            append(log, 0, "x".repeat(20_000));
            append(log, 0, "x".repeat(4096));
            commit(log, 1);
            assertEquals(1, commit(log, 1));
            assertEquals(16, commit(log, 16));
            assertEquals(16, commit(log, 100));
            assertEquals(0, commit(log, 17));
            assertEquals(0, commit(log, 1));
            assertEquals(1, commit(log, 1));
        }
    }

    @Test
    void shouldKeepRecordsAndTimestampsWhenTheFlushRateChanges() throws IOException {
        final SplittableRandom random = new SplittableRandom(1);
        final List<String> expected = new ArrayList<>();
        try (LogStore store = open("live")) {
            final Log log = logOf(store);
            for (int i = 0; i < 3000; i++) {
                final String value = (i + ",").repeat(random.nextInt(1 << random.nextInt(11)));
                final long timestamp = i;
                final MutableDirectBuffer batch = TestBatches.batch(record -> timestamp, value);
                log.replica().append(batch, 0, batch.capacity(), 0);
                assertEquals(timestamp, log.maxTimestamp(), "seed=1");
                expected.add(i + "@0=" + value);
                if (random.nextInt(12) == 0) {
                    log.flush();
                    store.maintain();
                }
            }
            assertEquals(expected, records(log, 0), "seed=1");
            Directories.copy(directory.resolve("live"), directory.resolve("killed"));
        }
        try (LogStore store = open("killed")) {
            assertEquals(expected, records(logOf(store), 0), "seed=1");
        }
    }
}
