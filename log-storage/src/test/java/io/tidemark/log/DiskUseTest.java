package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.ForwardingFileSystem;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.layout.LogFile;
import io.tidemark.testing.MemoryDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** With the default segment size, a log takes about as much space as the records that it must keep. */
class DiskUseTest {
    private static final int MIB = 1 << 20;
    private static final byte[] VALUE = new byte[100_000];
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
    private static final UUID TOPIC = new UUID(1, 1);
    private static final LogConfig FOREVER =
            Unflushed.builder().retentionAge(LogConfig.FOREVER).build();

    @TempDir(factory = MemoryDisk.class)
    Path root;

    private final TestTime time = new TestTime();

    private LogStore openStore(long diskBytes) {
        final FileSystem disk = new ForwardingFileSystem(new SystemFileSystem()) {
            @Override
            public long totalBytes(Path directory) {
                return diskBytes;
            }
        };
        return LogStore.open(
                root, LogStoreConfig.builder().reserveBytes(0).build(), disk, time.epochClock(), time.nanoClock());
    }

    private Log openStandalone() {
        return StandaloneLogs.open(openStore(1L << 40), FOREVER, false);
    }

    private static void append(Log log, int count) {
        for (int i = 0; i < count; i++) {
            log.append(VALUE);
        }
    }

    /** Runs for far less than {@code retentionInterval}. */
    private void maintain(Runnable cycle) {
        for (int i = 0; i < 3; i++) {
            time.pass(Duration.ofMillis(100));
            cycle.run();
        }
    }

    private List<Long> sizes(String directory, String suffix) throws IOException {
        final FileSystem disk = new SystemFileSystem();
        final List<Long> sizes = new ArrayList<>();
        for (final Path file :
                disk.exists(root.resolve(directory)) ? disk.list(root.resolve(directory)) : List.<Path>of()) {
            if (file.toString().endsWith(suffix)) {
                sizes.add(disk.sizeOf(file));
            }
        }
        return sizes;
    }

    @Test
    void shouldKeepRetentionBytesAndAQuarterMore() {
        try (LogStore store = openStore(1L << 40)) {
            final Log log = store.openLog(
                    ORDERS, TOPIC, Unflushed.builder().retentionBytes(4 * MIB).build());
            for (int i = 0; i < 20; i++) {
                append(log, 5);
                maintain(store::maintain);
                assertTrue(log.sizeBytes() <= 5 * MIB, "sizeBytes=" + log.sizeBytes());
                assertTrue(log.logStartOffset() == 0 || log.sizeBytes() >= 4 * MIB, "sizeBytes=" + log.sizeBytes());
            }
        }
    }

    @Test
    void shouldRollALargeSegmentWhenRetentionBytesIsLowered() {
        try (LogStore store = openStore(1L << 40)) {
            final Log log = store.openLog(ORDERS, TOPIC, FOREVER);
            append(log, 60);
            store.changeRetention(ORDERS, LogConfig.FOREVER, MIB);
            maintain(store::maintain);
            assertEquals(0, log.logStartOffset());

            append(log, 11);
            maintain(store::maintain);
            assertEquals(60, log.logStartOffset());
        }
    }

    @Test
    void shouldRollAtASixteenthOfTheDisk() throws IOException {
        try (LogStore store = openStore(32 * MIB)) {
            append(store.openLog(ORDERS, TOPIC, FOREVER), 50);
        }
        assertEquals(
                List.of(20L, 20L, 10L),
                sizes("orders-0", ".log").stream()
                        .map(bytes -> bytes / VALUE.length)
                        .toList());
    }

    @Test
    void shouldFreeTheConsumedRecordsOfAQueueWithoutMaintenance() throws IOException {
        try (Log log = openStandalone()) {
            append(log, 3);
            for (int i = 0; i < 50; i++) {
                append(log, 2);
                log.deleteRecordsBefore(log.logEndOffset() - 3);
                assertTrue(log.sizeBytes() < 2 * MIB, "sizeBytes=" + log.sizeBytes());
                assertEquals(3, log.read(log.logStartOffset(), 10).size());
                assertTrue(sizes("log-0", ".log").size() <= 2);
            }
        }
    }

    @Test
    void shouldFreeAQueueThatIsOpenedForEachStep() {
        for (int i = 0; i < 12; i++) {
            try (Log log = openStandalone()) {
                append(log, 5);
                log.deleteRecordsBefore(log.logEndOffset() - 1);
                assertTrue(log.sizeBytes() < 3 * MIB, "sizeBytes=" + log.sizeBytes());
            }
        }
    }

    @Test
    void shouldJudgeTheDeletedPartByBytes() throws IOException {
        try (Log log = openStandalone()) {
            append(log, 20);
            for (int i = 0; i < 1000; i++) {
                log.append(new byte[1]);
            }
            log.deleteRecordsBefore(5);
            log.append(new byte[1]);
            assertEquals(1, sizes("log-0", ".log").size());

            log.deleteRecordsBefore(20);
            log.append(new byte[1]);
            assertEquals(2, sizes("log-0", ".log").size());
        }
    }

    @Test
    void shouldFreeAnEmptiedQueueBeforeTheNextRetentionCheck() {
        try (Log log = openStandalone()) {
            maintain(log::maintain);
            append(log, 20);
            log.deleteRecordsBefore(20);
            maintain(log::maintain);
            assertEquals(0, log.sizeBytes());
        }
    }

    @Test
    void shouldReserveNoMoreThanTheLogHolds() throws IOException {
        try (Log log = openStandalone()) {
            log.append(new byte[100]);
            maintain(log::maintain);
            assertEquals(0, sizes(LogFile.RESERVE.text(), "").size());
            while (log.sizeBytes() < 20_000) {
                log.append(new byte[100]);
            }
            assertEquals(7, sizes(LogFile.RESERVE.text(), "").size());
            append(log, 1);
            assertEquals(16, sizes(LogFile.RESERVE.text(), "").size());
        }
        Directories.deleteAll(new SystemFileSystem(), LogFile.RESERVE.in(root));
        openStandalone().close();
        assertEquals(16, sizes(LogFile.RESERVE.text(), "").size());
    }

    @Test
    void shouldPreallocateOneBlockForASmallLog() {
        final FaultyFileSystem disk = new FaultyFileSystem(1);
        try (LogStore store = LogStore.open(root, LogStoreConfig.defaults(), disk, () -> 0, () -> 0)) {
            final Log log = store.openLog(ORDERS, TOPIC, FOREVER);
            final long before = disk.writtenBytes();
            log.append(new byte[100]);
            store.maintain();
            assertTrue(disk.writtenBytes() - before < 2 * 4096, "writtenBytes=" + (disk.writtenBytes() - before));
        }
    }
}
