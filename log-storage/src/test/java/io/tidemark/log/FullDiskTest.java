package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.io.ForwardingFileSystem;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.io.fake.MemoryFileSystem;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A standalone log frees a full disk. {@link RealDiskTest} runs the same steps on a real one. */
class FullDiskTest {
    private static final Path ROOT = Path.of("/disk");

    private final MemoryFileSystem disk = new MemoryFileSystem(1 << 16);
    private long limitBytes = Long.MAX_VALUE;

    @Test
    void shouldConsumeOnADiskThatAnotherProgramFills() throws IOException {
        new FullDiskMain(disk.limit(2 << 20, 100), ROOT).run();
    }

    @Test
    void shouldKeepItsReserveOnADiskLikeXfs() throws IOException {
        write(100);
        leaveReserveOfEarlierRelease();
        open().close();
        for (int offset = 1; offset < 40; offset++) {
            fill();
            try (Log log = open()) {
                fill();
                log.positions().commit("reader", offset);
                fill();
            }
        }
        drain(100);
    }

    @ParameterizedTest
    @ValueSource(ints = {10, 100})
    void shouldRenameReserveFilesIfNoFileCanBeCreated(int records) throws IOException {
        write(records);
        leaveReserveOfEarlierRelease();
        drain(records);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 10, 30, 200})
    void shouldReserveNoMoreThanTheLogTakes(int records) throws IOException {
        write(records);
        long bytes = 0;
        for (final Path file : disk.list(ROOT.resolve("tidemark.reserve"))) {
            bytes += disk.sizeOf(file);
        }
        assertTrue(bytes <= Math.min(records * 20_000, 512 << 10), "bytes=" + bytes);
    }

    /** Like XFS, it creates no file unless 192 KiB are free. */
    private Log open() {
        final FileSystem xfs = new ForwardingFileSystem(disk) {
            @Override
            public FileHandle open(Path path, OpenMode mode) throws IOException {
                if (mode.name().startsWith("CREATE") && !exists(path) && limitBytes - disk.usedBytes() < 192 << 10) {
                    throw new NoSpaceException("no space for an inode");
                }
                return super.open(path, mode);
            }
        };
        final long[] nowNs = {0};
        return StandaloneLogs.open(
                LogStore.open(ROOT, LogStoreConfig.defaults(), xfs, () -> 0, () -> nowNs[0] += 100_000_000),
                LogConfig.builder()
                        .segmentBytes(1 << 21)
                        .cleanupPolicy(CleanupPolicy.NONE)
                        .build(),
                false);
    }

    private void fill() {
        limitBytes = disk.usedBytes();
        disk.limit(limitBytes, Integer.MAX_VALUE);
    }

    private void write(int records) {
        try (Log log = open()) {
            for (int i = 0; i < records; i++) {
                log.append(new byte[10_000]);
            }
        }
    }

    private void leaveReserveOfEarlierRelease() throws IOException {
        try (FileHandle first = disk.open(ROOT.resolve("tidemark.reserve/0"), OpenMode.WRITE)) {
            first.truncate(4096);
        }
    }

    private void drain(int records) {
        fill();
        try (Log log = open()) {
            log.positions().commit("reader", records);
            assertEquals(records, log.positions().deleteConsumedRecords());
            for (int i = 0; i < 1000 && log.sizeBytes() > 0; i++) {
                log.maintain();
            }
            assertEquals(0, log.sizeBytes());
        }
    }

    @Test
    void shouldDeleteWholeSegmentsFirstWithoutAReserve() throws IOException {
        final LogConfig config =
                LogConfig.builder().segmentBytes(1 << 16).batchBytesMax(1 << 15).build();
        try (Log log = StandaloneLogs.open(
                LogStore.open(ROOT, LogStoreConfig.defaults(), disk, () -> 0, () -> 0), config, false)) {
            for (int i = 0; i < 30; i++) {
                log.append(new byte[10_000]);
            }
            Directories.deleteAll(disk, ROOT.resolve("tidemark.reserve"));
            disk.limit(280_000, 100);
            assertThrows(DiskFullException.class, () -> log.deleteRecordsBefore(1));
            assertEquals(0, log.logStartOffset());
            assertEquals(20, log.deleteRecordsBefore(20));
        }
    }
}
