package io.tidemark.log;

import static io.tidemark.testing.TestDeadline.DEADLINE;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.testing.Sampled;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** One reader follows a writer in another process, which is killed and restarted. */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("slow")
class ReadOnlyProcessTest {
    private static final int RECORDS =
            Integer.getInteger("readonly.records", Boolean.getBoolean("tidemark.long") ? 1500 : 800);

    enum Workload {
        APPEND,
        DELETE,
        COMPACT
    }

    @TempDir
    Path root;

    /** Sizes cover writes through both the mapping and the channel. */
    private static byte[] valueAt(long offset) {
        final byte[] value = new byte[offset % 17 == 0 ? 5000 : (int) (offset % 200)];
        new Random(offset).nextBytes(value);
        return value;
    }

    /** Appends from the log end to the given offset, then waits to be killed. */
    static final class WriterMain {
        private WriterMain() {}

        public static void main(String[] args) throws IOException {
            final Workload workload = Workload.valueOf(args[1]);
            final LogConfig config = Unflushed.builder()
                    .segmentBytes(32 << 10)
                    .batchBytesMax(32 << 10)
                    .cleanupPolicy(workload == Workload.COMPACT ? CleanupPolicy.COMPACT : CleanupPolicy.DELETE)
                    .dirtyRatioMin(0.01)
                    .retentionBytes(workload == Workload.DELETE ? 100_000 : LogConfig.UNLIMITED)
                    .build();
            final LogStoreConfig often = LogStoreConfig.builder()
                    .retentionInterval(Duration.ZERO)
                    .checkpointInterval(Duration.ofMillis(10))
                    .build();
            try (Log log = Log.openShared(Path.of(args[0]), config, often)) {
                for (int i = 1; log.logEndOffset() < Long.parseLong(args[2]); i++) {
                    final long offset = log.logEndOffset();
                    // Every tenth key is unique, so compaction keeps its record.
                    log.append(
                            ByteBuffer.allocate(8)
                                    .putLong(offset % 10 == 0 ? offset : -1)
                                    .array(),
                            valueAt(offset));
                    if (workload == Workload.COMPACT && i % 500 == 0) {
                        log.compact();
                    }
                    if (workload == Workload.DELETE && i % 200 == 0) {
                        log.truncateTo(offset - 40);
                    }
                    if (i % 20 == 0) {
                        log.flush();
                    }
                }
                System.in.readAllBytes();
            }
        }
    }

    @ParameterizedTest
    @EnumSource(Workload.class)
    @Sampled
    void shouldFollowAWriterThroughKills(Workload workload) throws IOException, InterruptedException {
        final Path data = root.resolve("data");
        Log.open(data).close();
        try (ReadOnlyLog reader = Log.openReadOnly(data)) {
            long position = 0;
            for (int run = 0; run < 2; run++) {
                final long target = reader.logEndOffset() + RECORDS;
                final List<String> arguments =
                        List.of(data.toString(), workload.name(), Long.toString(target + RECORDS));
                try (ForkedJvm writer = ForkedJvm.start(root, WriterMain.class, arguments)) {
                    while (position < target) {
                        // Compaction changes only old segments, so that workload rereads them.
                        position =
                                follow(reader, workload == Workload.COMPACT ? 0 : position, position + 100, workload);
                    }
                    assertThrows(StorageException.class, () -> Log.open(data));
                    writer.kill();
                }
            }
            final long start = reader.logStartOffset();
            final List<LogRecord> beforeRecovery = reader.read(start, Integer.MAX_VALUE);
            try (Log log = Log.openSingleWriter(data, Unflushed.CONFIG)) {
                assertEquals(log.read(start, Integer.MAX_VALUE).toString(), beforeRecovery.toString());
                assertEquals(workload == Workload.COMPACT, beforeRecovery.size() < log.logEndOffset() - start);
            }
        }
    }

    private static long follow(ReadOnlyLog reader, long from, long to, Workload workload) throws InterruptedException {
        long next = from;
        try (ReadOnlyTail tail = reader.tail(from)) {
            while (next < to) {
                final LogRecord record = tail.next(DEADLINE).orElseThrow();
                final long required = workload == Workload.COMPACT ? (next + 9) / 10 * 10 : next;
                assertTrue(record.offset() >= next && record.offset() <= required, "next=" + next + ", " + record);
                assertArrayEquals(valueAt(record.offset()), record.value());
                next = tail.position();
            }
            return next;
        } catch (final OffsetOutOfRangeException e) {
            assertEquals(Workload.DELETE, workload, e::toString);
            return Math.max(e.logStartOffset(), e.truncationOffset().orElse(Math.min(next, e.logEndOffset())));
        }
    }
}
