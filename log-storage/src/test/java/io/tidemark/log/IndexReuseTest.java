package io.tidemark.log;

import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests lookups while index pages are reused. The cache has no capacity, so each lookup evicts an index, whose pages
 * the appender then fills.
 */
class IndexReuseTest {
    private static final int READERS = 2;
    private static final int APPENDS = 60_000;
    private static final long MS_PER_OFFSET = 10;

    private final AtomicBoolean isStopped = new AtomicBoolean();
    private final AtomicReference<Throwable> failure = new AtomicReference<>();
    private final AtomicLong found = new AtomicLong();

    @TempDir
    Path directory;

    // An index that was filled by another segment would lead to a wrong place, or a wrong time.
    @Test
    @Tag("slow")
    void shouldFindEveryRecordByOffsetAndTime() throws InterruptedException {
        final long seed = 20261219;
        final String replay = "seed=" + seed + "; replay: -Dtest=IndexReuseTest";
        final LogStoreConfig settings = LogStoreConfig.builder()
                .indexMemoryBytes(0)
                .retentionInterval(Duration.ZERO)
                .build();
        final LogConfig config = Unflushed.builder()
                .segmentBytes(400_000)
                .batchBytesMax(2048)
                .indexIntervalBytes(1)
                .build();
        try (LogStore store = LogStore.open(directory, settings)) {
            final Log log = store.openLog(new TopicPartition("orders", 0), new UUID(1, 1), config);
            final List<Thread> threads = new ArrayList<>();
            for (int i = 0; i < READERS; i++) {
                final SplittableRandom random = new SplittableRandom(seed + i);
                final LogSlice slice = new LogSlice();
                threads.add(start(() -> lookUp(log, random, slice)));
            }
            threads.add(start(store::maintain));
            append(log, new SplittableRandom(seed));
            await("enough lookups", () -> found.get() >= APPENDS / 10 || isStopped.get());
            isStopped.set(true);
            for (final Thread thread : threads) {
                thread.join();
            }
        }
        assertNull(failure.get(), () -> replay + ": " + failure.get());
    }

    private Thread start(Runnable body) {
        final Thread thread = new Thread(() -> {
            try {
                while (!isStopped.get()) {
                    body.run();
                }
            } catch (final Throwable e) {
                failure.compareAndSet(null, e);
                isStopped.set(true);
            }
        });
        thread.start();
        return thread;
    }

    /** Each record's value and timestamp encode its offset, also after a truncation. */
    private void append(Log log, SplittableRandom random) {
        for (int i = 0; i < APPENDS && !isStopped.get(); i++) {
            final long offset = log.logEndOffset();
            final var batch = TestBatches.batch(record -> offset * MS_PER_OFFSET, Long.toString(offset));
            log.replica().append(batch, 0, batch.capacity(), 0);
            if (random.nextInt(5000) == 0) {
                log.truncateTo(Math.max(log.logStartOffset(), offset - random.nextInt(8000)));
            }
            if (random.nextInt(5000) == 0) {
                log.deleteRecordsBefore(Math.max(log.logStartOffset(), offset - 20_000));
            }
        }
    }

    private void lookUp(Log log, SplittableRandom random, LogSlice slice) {
        final long start = log.logStartOffset();
        final long end = log.logEndOffset();
        if (end == start) {
            return;
        }
        final long offset = start + random.nextLong(end - start);
        try {
            if (log.read(offset, 1, Long.MAX_VALUE, slice)) {
                assertEquals(offset + "@0=" + offset, TestBatches.records(slice).get(0));
                found.incrementAndGet();
            }
            final long byTime = log.offsetForTimestamp(offset * MS_PER_OFFSET - random.nextInt(5));
            // Another result is valid only if the offset was truncated or deleted concurrently.
            assertTrue(
                    byTime == offset || byTime == Log.NO_OFFSET || (byTime > offset && log.logStartOffset() > offset),
                    () -> "offset=" + offset + ", found=" + byTime);
        } catch (final OffsetOutOfRangeException e) {
            assertTrue(e.logEndOffset() < offset || log.logStartOffset() > offset, e::getMessage);
        } finally {
            slice.close();
        }
    }
}
