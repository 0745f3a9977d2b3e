package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.ExpandingBatch.Framing;
import io.tidemark.testing.MemoryDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.agrona.MutableDirectBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compressed batches in a JVM whose heap is smaller than their records. */
@Tag("slow")
@Tag("long")
class DecompressedMemoryTest {
    private static final int HUGE = Compression.DECOMPRESSED_BYTES_MAX - 200;
    private static final LogConfig CONFIG = Unflushed.builder()
            .cleanupPolicy(CleanupPolicy.COMPACT)
            .segmentBytes(16 << 20)
            .batchBytesMax(8 << 20)
            .build();

    @TempDir(factory = MemoryDisk.class)
    Path directory;

    @Test
    void shouldNotNeedMemoryForDecompressedRecords() throws IOException, InterruptedException {
        try (ForkedJvm jvm = ForkedJvm.start(
                List.of("env", "_JAVA_OPTIONS=-Xmx48m"), directory, SmallHeap.class, List.of(directory.toString()))) {
            assertTrue(jvm.awaitSuccess().endsWith("done\n"), jvm.output());
        }
    }

    /** The program of that JVM. */
    static final class SmallHeap {
        private SmallHeap() {}

        public static void main(String[] arguments) throws IOException {
            assertTrue(Runtime.getRuntime().maxMemory() < HUGE);
            final Path root = Path.of(arguments[0]);
            for (final Framing framing : Framing.values()) {
                rejectsTooMuch(root.resolve("large-" + framing), framing);
                keepsHugeRecord(root.resolve("value-" + framing), framing, 1, HUGE, 0);
            }
            keepsHugeRecord(root.resolve("header"), Framing.ZSTD, 1, 0, HUGE);
            keepsHugeRecord(root.resolve("key"), Framing.ZSTD, HUGE, 0, 0);
            compactsTinyRecords(root.resolve("tiny"));
            keepsNothingPerLog(root.resolve("many"));
            repeatsAFailedAllocation();
            System.out.println("done");
        }

        private static long append(Log log, ExpandingBatch batch) throws IOException {
            final MutableDirectBuffer bytes = batch.build();
            return log.replica().append(bytes, 0, bytes.capacity(), 0);
        }

        private static void rejectsTooMuch(Path directory, Framing framing) throws IOException {
            try (Log log = Log.openSingleWriter(directory, CONFIG)) {
                final ExpandingBatch batch =
                        new ExpandingBatch(framing).add(1, 1, HUGE, 0).add(1, 1, 200, 0);
                final String message = assertThrows(InvalidBatchException.class, () -> append(log, batch))
                        .getMessage();
                assertTrue(message.contains("decompressedBytesMax=67108864"), message);
                assertEquals(0, append(log, new ExpandingBatch(framing).add(1, 1, 1, 0)));
            }
        }

        private static void keepsHugeRecord(Path directory, Framing framing, int key, int value, int header)
                throws IOException {
            try (Log leader = Log.openSingleWriter(directory.resolve("leader"), CONFIG);
                    Log follower = Log.openSingleWriter(directory.resolve("follower"), CONFIG)) {
                append(
                        leader,
                        new ExpandingBatch(framing)
                                .add(1, 1, 1, 0)
                                .add(key, 2, value, header)
                                .add(1, 1, 1, 0));
                leader.forEachBatch(0, 3, batch -> {
                    follower.replica().appendReplicated(batch.buffer(), batch.index(), batch.sizeInBytes(), 0);
                });
            }
            try (Log log = Log.openSingleWriter(directory.resolve("follower"), CONFIG)) {
                log.compact();
                assertEquals(1, log.offsetForTimestamp(0));
                log.forEachBatch(0, 3, batch -> {
                    assertEquals(framing.compression, batch.compression());
                    assertEquals(2, batch.recordCount());
                    assertEquals(2, batch.computeMaxTimestamp());
                });
            }
        }

        private static void compactsTinyRecords(Path directory) throws IOException {
            final ExpandingBatch batch = new ExpandingBatch(Framing.ZSTD);
            while (batch.decompressedBytes() < HUGE - 200) {
                batch.add(1, batch.count() % 100, 32, 0);
            }
            try (Log log = Log.openSingleWriter(directory, CONFIG)) {
                append(log, batch);
                assertEquals(batch.count() - 1, log.offsetForTimestamp(batch.count() - 1));
                assertEquals(
                        batch.count() - 1, log.read(batch.count() - 1, 1).get(0).offset());
                log.compact();
                assertEquals(100, log.read(0, 1000).size());
            }
        }

        private static void keepsNothingPerLog(Path directory) throws IOException {
            final MutableDirectBuffer batch =
                    new ExpandingBatch(Framing.GZIP).add(1, 1, 600_000, 0).build();
            try (LogStore store = LogStore.open(
                    directory, LogStoreConfig.builder().reserveBytes(0).build())) {
                final List<Log> logs = new ArrayList<>();
                for (int i = 0; i < 60; i++) {
                    logs.add(store.openLog(new TopicPartition("t", i), new UUID(1, 1), CONFIG, () -> 0));
                    assertEquals(0, logs.get(i).replica().append(batch, 0, batch.capacity(), 0));
                }
            }
        }

        private static void repeatsAFailedAllocation() throws IOException {
            final MutableDirectBuffer bytes = new ExpandingBatch(Framing.GZIP)
                    .add(1, 1, 1, 0)
                    .add(1, 2, 24 << 20, 0)
                    .build();
            final RecordCursor cursor =
                    new RecordBatch().wrap(bytes, 0, bytes.capacity()).streamRecords();
            final List<byte[]> ballast = new ArrayList<>();
            while (ballast.size() < 28) {
                ballast.add(new byte[1 << 20]);
            }
            assertTrue(cursor.next());
            assertThrows(OutOfMemoryError.class, cursor::next);
            ballast.clear();
            assertTrue(cursor.next());
            assertEquals(1, cursor.offset());
            assertEquals(24 << 20, cursor.valueLength());
            assertFalse(cursor.next());
            assertTrue(cursor.buffer().capacity() <= 1 << 20);
        }
    }
}
