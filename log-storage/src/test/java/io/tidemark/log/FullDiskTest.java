package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.checkpoint.SmallFile;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.io.ForwardingFileSystem;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.io.fake.MemoryFileSystem;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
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
    @ValueSource(ints = {3, 10, 100})
    void shouldReuseInodesIfNoFileCanBeCreated(int records) throws IOException {
        write(records);
        leaveReserveOfEarlierRelease();
        for (int round = 1; round < 40; round++) {
            fill();
            try (Log log = open()) {
                log.positions().commit("reader", round * records / 40);
                assertEquals(round * records / 40, log.positions().deleteConsumedRecords());
            }
        }
        drain(records);
    }

    @Test
    @Tag("slow")
    void shouldKeepPositionsAndInodesThroughACrashAtEachStep() throws IOException {
        final int stride = Boolean.getBoolean("tidemark.long") ? 1 : 5;
        for (int step = 1; new FullDiskTest().crashesAt(step); step += stride) {
            assertTrue(step < 1000);
        }
    }

    private boolean crashesAt(int step) throws IOException {
        write(10);
        leaveReserveOfEarlierRelease();
        fill();
        final FaultyFileSystem faulty = new FaultyFileSystem(xfs(), step);
        faulty.usableBytes(0);
        faulty.crashAt(step);
        long committed = 0;
        try (Log log = open(faulty, ROOT)) {
            for (; committed < 6; committed++) {
                log.positions().commit("reader", committed + 1);
                log.positions().deleteConsumedRecords();
            }
        } catch (final StorageException e) {
            assertTrue(faulty.hasCrashed(), e::toString);
        }
        final long limit = limitBytes;
        limitTo(Long.MAX_VALUE);
        for (int seed = 0; seed < 4; seed++) {
            final Path image = Path.of("/image-" + seed);
            PowerFailures.writeImage(faulty, ROOT, image, 4L * step + seed);
            try (Log log = open(disk, image)) {
                final long position = log.positions().committed("reader").orElse(0);
                assertTrue(position == committed || position == committed + 1, "step=" + step);
                assertTrue(log.logStartOffset() >= committed && log.logStartOffset() <= position, "step=" + step);
            }
            Directories.deleteAll(disk, image);
        }
        limitTo(limit);
        final boolean hasCrashed = faulty.hasCrashed();
        faulty.restartProcess();
        // The other file system has another boot id, as after a power failure.
        drain(step % 2 == 0 ? faulty : xfs(), 10);
        return hasCrashed;
    }

    @Test
    void shouldNotReuseAFileThatHasAnotherName() throws IOException {
        write(10);
        final Path snapshot = Path.of("/snapshot");
        disk.link(ROOT.resolve("tidemark.properties"), snapshot);
        final String before = SmallFile.read(disk, snapshot);
        for (int round = 0; round < 20; round++) {
            fill();
            open().close();
        }
        assertEquals(before, SmallFile.read(disk, snapshot));
    }

    @Test
    void shouldReadAFileAgainIfItsInodeWasReusedMeanwhile() throws IOException {
        final Path file = Path.of("/file");
        final Path other = Path.of("/other");
        SmallFile.replace(disk, file, "old");
        final FileSystem slowReader = new ForwardingFileSystem(disk) {
            @Override
            public FileHandle open(Path path, OpenMode mode) throws IOException {
                final FileHandle opened = super.open(path, mode);
                if (!exists(other)) {
                    link(file, other);
                    SmallFile.replace(disk, file, "new");
                    SmallFile.overwrite(disk, other, "another file");
                }
                return opened;
            }
        };
        assertEquals("new", SmallFile.read(slowReader, file));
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
    private FileSystem xfs() {
        return new ForwardingFileSystem(disk) {
            @Override
            public long usableBytes(Path directory) {
                return Math.min(1L << 40, limitBytes - disk.usedBytes());
            }

            @Override
            public FileHandle open(Path path, OpenMode mode) throws IOException {
                if (mode.name().startsWith("CREATE") && !exists(path) && limitBytes - disk.usedBytes() < 192 << 10) {
                    throw new NoSpaceException("no space for an inode");
                }
                return super.open(path, mode);
            }
        };
    }

    private Log open() {
        return open(xfs(), ROOT);
    }

    private static Log open(FileSystem fileSystem, Path directory) {
        final long[] nowNs = {0};
        return StandaloneLogs.open(
                LogStore.open(directory, LogStoreConfig.defaults(), fileSystem, () -> 0, () -> nowNs[0] += 100_000_000),
                Unflushed.builder()
                        .segmentBytes(1 << 21)
                        .cleanupPolicy(CleanupPolicy.NONE)
                        .build(),
                false);
    }

    private void fill() {
        limitTo(disk.usedBytes());
    }

    private void limitTo(long bytes) {
        limitBytes = bytes;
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
        drain(xfs(), records);
    }

    private void drain(FileSystem fileSystem, int records) {
        fill();
        try (Log log = open(fileSystem, ROOT)) {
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
                Unflushed.builder().segmentBytes(1 << 16).batchBytesMax(1 << 15).build();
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
