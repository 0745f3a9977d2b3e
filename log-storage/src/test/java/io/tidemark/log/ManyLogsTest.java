package io.tidemark.log;

import static io.tidemark.log.TestBatches.append;
import static io.tidemark.log.TestBatches.records;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.CountingFileSystem;
import io.tidemark.testing.MemoryDisk;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.agrona.concurrent.SystemEpochClock;
import org.agrona.concurrent.SystemNanoClock;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests many logs in one real data directory. {@code -Dtidemark.idle.logs=20000} uses the supported maximum, and takes
 * minutes because each directory is fsynced.
 */
@Tag("slow")
@Tag("long")
class ManyLogsTest {
    private static final int IDLE_LOGS = Integer.getInteger("tidemark.idle.logs", 1000);
    private static final int OPEN_MAX = Math.min(1024, IDLE_LOGS / 10);
    private static final int LARGE_LOGS =
            Integer.getInteger("tidemark.large.logs", Boolean.getBoolean("tidemark.long") ? 1000 : 20);
    private static final int BATCH_BYTES = 64 << 20;
    private static final int BATCHES = 16;
    private static final UUID TOPIC = new UUID(4, 2);
    private static final String SEGMENT = "00000000000000000000.log";
    private static final List<String> DERIVED =
            List.of("00000000000000000000.index", "00000000000000000000.timeindex", "leader-epoch-checkpoint");
    private static final LogConfig LARGE =
            Unflushed.builder().batchBytesMax(BATCH_BYTES).build();

    private static TopicPartition name(int i) {
        return new TopicPartition("orders", i);
    }

    private static long openFiles() throws IOException {
        try (Stream<Path> files = Files.list(Path.of("/proc/self/fd"))) {
            return files.count();
        }
    }

    private static long mappings() throws IOException {
        try (Stream<String> lines = Files.lines(Path.of("/proc/self/maps"))) {
            return lines.count();
        }
    }

    /** Returns the largest disk usage of any log directory. */
    private static long diskBytesMax(Path root) throws IOException {
        final Process process = new ProcessBuilder("du", "--block-size=1", "-d1", root.toString()).start();
        long greatest = 0;
        try (Stream<String> lines = process.inputReader().lines()) {
            for (final String line :
                    lines.filter(each -> each.contains("orders-")).toList()) {
                greatest = Math.max(greatest, Long.parseLong(line.substring(0, line.indexOf('\t'))));
            }
        }
        return greatest;
    }

    // ST-19: idle, non-empty logs use little disk space and stay within the store's descriptor and mapping limits, far
    // below Linux's 65,530 mappings.
    @Test
    void shouldHoldManyIdleLogsOpenWithinTheLimitsOfTheSystem(@TempDir Path root) throws IOException {
        final long filesBefore = openFiles();
        final long mappingsBefore = mappings();
        final LogStoreConfig config = LogStoreConfig.builder()
                .writersMax(OPEN_MAX)
                .mappingsMax(OPEN_MAX)
                .retentionInterval(Duration.ZERO)
                .build();
        final List<Log> logs = new ArrayList<>();
        try (LogStore store = LogStore.open(root, config)) {
            for (int i = 0; i < IDLE_LOGS; i++) {
                final Log log = store.openLog(name(i), TOPIC, Unflushed.CONFIG);
                append(log, 0, "record-" + i);
                logs.add(log);
                if (i % 50 == 49) {
                    store.maintain();
                    final long files = openFiles() - filesBefore;
                    assertTrue(files <= OPEN_MAX + 200, "open files=" + files + ", logs=" + logs.size());
                }
            }
            for (int i = 0; i < 4 + IDLE_LOGS / 256; i++) {
                store.maintain();
            }
            final long files = openFiles() - filesBefore;
            // The process opens some of its own, such as jars.
            assertTrue(files <= OPEN_MAX + 50, "open files=" + files);
            final long disk = diskBytesMax(root);
            assertTrue(disk > 0 && disk < 100 << 10, "bytes of one log on the disk=" + disk);
            for (int i = 0; i < IDLE_LOGS; i++) {
                assertEquals(List.of("0@0=record-" + i), records(logs.get(i), 0));
            }
            final long mappings = mappings() - mappingsBefore;
            assertTrue(mappings <= 2 * OPEN_MAX + 200, "mappings=" + mappings);
            System.out.println("idle logs=" + IDLE_LOGS + " open files=" + files + " mappings=" + mappings
                    + " bytes on the disk of each=" + disk);
        }
        assertTrue(openFiles() <= filesBefore + 20, "open files=" + openFiles() + " of " + filesBefore);
    }

    // After a clean shutdown, opening a 1 GiB log reads only the last few of its thousand batch headers. The files are
    // sparse but valid.
    @Test
    @Tag("long")
    void shouldReadNoDataOfLargeLogsAfterACleanStop(@TempDir(factory = MemoryDisk.class) Path root) throws IOException {
        final byte[] head = new byte[100];
        final int batchBytes = headOfLargeBatch(head);
        // One log is recovered, which reads all of it: the batches are whole, and the counter sees what is read.
        final Path first = root.resolve("first");
        makeLargeLogs(first, 1, head, batchBytes);
        Files.delete(first.resolve("tidemark.clean-stop"));
        final CountingFileSystem seen = new CountingFileSystem();
        try (LogStore store = open(first, seen)) {
            final Log log = store.openLog(name(0), TOPIC, LARGE);
            assertTrue(log.recoveryReport().scanned());
            assertEquals((long) BATCHES * batchBytes, log.recoveryReport().scannedBytes());
            assertEquals(BATCHES, log.logEndOffset());
        }
        assertTrue(seen.segmentBytesRead() > 1000 << 20, "bytes read=" + seen.segmentBytesRead());

        final Path many = root.resolve("many");
        makeLargeLogs(many, LARGE_LOGS, head, batchBytes);
        for (int i = 0; i < LARGE_LOGS; i++) {
            for (final String each : DERIVED) {
                Files.deleteIfExists(many.resolve("orders-" + i).resolve(each));
                Files.copy(
                        first.resolve("orders-0").resolve(each),
                        many.resolve("orders-" + i).resolve(each));
            }
        }
        final CountingFileSystem counted = new CountingFileSystem();
        try (LogStore store = open(many, counted)) {
            for (int i = 0; i < LARGE_LOGS; i++) {
                final Log log = store.openLog(name(i), TOPIC, LARGE);
                assertFalse(log.recoveryReport().scanned());
                assertEquals(BATCHES, log.logEndOffset());
                assertEquals((long) BATCHES * batchBytes, log.sizeBytes());
            }
            final long read = counted.segmentBytesRead() / LARGE_LOGS;
            System.out.println("large logs=" + LARGE_LOGS + " bytes read of each=" + read + " touched="
                    + touchedBytes(many) / LARGE_LOGS);
            assertTrue(read > 0 && read < 200_000, "bytes read of each log=" + read);
            final long touched = touchedBytes(many) / LARGE_LOGS;
            assertTrue(touched < 100_000, "bytes touched of each log through mappings=" + touched);
            // A close would read every log to build its time index.
            store.abandon();
        }
    }

    private static LogStore open(Path directory, CountingFileSystem counted) {
        return LogStore.open(
                directory,
                LogStoreConfig.defaults(),
                counted.fileSystem(),
                SystemEpochClock.INSTANCE,
                SystemNanoClock.INSTANCE);
    }

    /** Returns the resident bytes of this process's mappings of files in the directory. */
    private static long touchedBytes(Path directory) throws IOException {
        long sum = 0;
        boolean isOurs = false;
        for (final String line : Files.readAllLines(Path.of("/proc/self/smaps"))) {
            if (line.matches("[0-9a-f]+-[0-9a-f]+ .*")) {
                isOurs = line.contains(directory.toString());
            } else if (isOurs && line.startsWith("Rss:")) {
                sum += Long.parseLong(line.replaceAll("[^0-9]", "")) << 10;
            }
        }
        return sum;
    }

    /** Fills in the start of a batch with one large record of zeros, and returns the batch length. */
    private static int headOfLargeBatch(byte[] head) {
        final BatchBuilder builder = new BatchBuilder(BATCH_BYTES);
        builder.append(1000, null, new byte[BATCH_BYTES - 1000]);
        final int length = builder.build(-1, (short) -1, -1);
        builder.buffer().getBytes(0, head);
        return length;
    }

    /** Leaves cleanly closed logs whose files have holes where the zeros of their records are. */
    private static void makeLargeLogs(Path directory, int count, byte[] head, int batchBytes) throws IOException {
        try (LogStore store = LogStore.open(directory, LogStoreConfig.defaults())) {
            for (int i = 0; i < count; i++) {
                store.openLog(name(i), TOPIC, LARGE);
            }
        }
        for (int i = 0; i < count; i++) {
            final Path file = directory.resolve("orders-" + i).resolve(SEGMENT);
            try (RandomAccessFile segment = new RandomAccessFile(file.toFile(), "rw")) {
                segment.setLength((long) BATCHES * batchBytes);
                for (int j = 0; j < BATCHES; j++) {
                    segment.seek((long) j * batchBytes);
                    segment.write(ByteBuffer.wrap(head)
                            .order(ByteOrder.BIG_ENDIAN)
                            .putLong(0, j)
                            .putInt(12, 0)
                            .array());
                }
            }
        }
    }
}
