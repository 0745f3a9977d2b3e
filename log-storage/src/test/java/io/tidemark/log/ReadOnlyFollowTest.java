package io.tidemark.log;

import static io.tidemark.testing.TestDeadline.DEADLINE;
import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.checkpoint.TruncationMarker;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.ForwardingFileSystem;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem.Call;
import io.tidemark.log.layout.LogFile;
import io.tidemark.testing.MemoryDisk;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A read-only tail that has caught up, and reads through its open segment. Its clock stands still unless a test moves
 * it, so that the periodic check by name cannot hide a fault.
 */
class ReadOnlyFollowTest {
    private static final LogConfig CONFIG = Unflushed.builder()
            .segmentBytes(1 << 20)
            .batchBytesMax(1 << 20)
            .cleanupPolicy(CleanupPolicy.COMPACT)
            .build();

    @TempDir(factory = MemoryDisk.class)
    Path root;

    private final FaultyFileSystem disk = new FaultyFileSystem();
    private final List<FileHandle> opened = new CopyOnWriteArrayList<>();
    private boolean isWindows;
    private Runnable beforeRename = () -> {};
    private final AtomicLong nowNs = new AtomicLong();
    private Path data;
    private Path segment;
    private LogStore store;
    private Log log;
    private ReadOnlyLog reader;
    private ReadOnlyTail tail;
    private int batchBytes;

    /** The tail has read the values 0 to 4. */
    @BeforeEach
    void catchUp() {
        data = root.resolve("data");
        segment = data.resolve("log-0").resolve(LogFile.SEGMENT.nameAt(0));
        openWriter();
        openReader();
        for (int value = 0; value < 5; value++) {
            append(value);
            assertEquals(List.of(value), drain());
        }
        batchBytes = (int) (log.sizeBytes() / 5);
    }

    @AfterEach
    void close() {
        reader.close();
        log.close();
        assertEquals(0, openFiles());
        assertEquals(0, disk.calls(Call.MAP));
    }

    @Test
    void shouldFindAnAppendWhereARememberedBatchWasLonger() {
        log.append(new byte[] {5}, new byte[3000]);
        assertEquals(List.of(0), drain());
        assertEquals(5, reader.read(5, 1).get(0).offset());
        log.truncateTo(5);
        append(5);
        tail.seek(6);
        assertEquals(List.of(), drain());

        append(6);

        assertEquals(List.of(6), drain());
    }

    private void openWriter() {
        final ForwardingFileSystem observed = new ForwardingFileSystem(new SystemFileSystem()) {
            @Override
            public void rename(Path from, Path to) throws IOException {
                beforeRename.run();
                super.rename(from, to);
            }
        };
        store = LogStore.open(data, LogStoreConfig.defaults(), observed, () -> 0, () -> 0);
        log = StandaloneLogs.open(store, CONFIG, false);
    }

    private void openReader() {
        final ForwardingFileSystem recording = new ForwardingFileSystem(disk) {
            @Override
            public FileHandle open(Path path, OpenMode mode) throws IOException {
                final FileHandle file = super.open(path, mode);
                opened.add(file);
                return file;
            }

            @Override
            public boolean isWindows() {
                return isWindows;
            }
        };
        reader = new ReadOnlyLog(recording, data, nowNs::get);
        tail = reader.tail(0);
    }

    private int openFiles() {
        opened.removeIf(file -> {
            try {
                return file.size() < 0;
            } catch (final IOException closed) {
                return true;
            }
        });
        return opened.size();
    }

    /** All these batches have the same size, so that a replacement fits the position of the tail. */
    private void append(int... values) {
        for (final int value : values) {
            log.append(new byte[] {(byte) (value % 10)}, new byte[] {(byte) value});
        }
    }

    private List<Integer> drain() {
        final List<Integer> values = new ArrayList<>();
        while (tail.advance()) {
            values.add((int) tail.record().value()[0]);
        }
        return values;
    }

    private void expireCheck() {
        nowNs.addAndGet(TimeUnit.MILLISECONDS.toNanos(21));
    }

    private void cutSegment(long size) throws IOException {
        try (RandomAccessFile file = new RandomAccessFile(segment.toFile(), "rw")) {
            file.setLength(size);
        }
    }

    private void overwrite(long position, byte... bytes) throws IOException {
        try (RandomAccessFile file = new RandomAccessFile(segment.toFile(), "rw")) {
            file.seek(position);
            file.write(bytes);
        }
    }

    private void replaceDirectory() throws IOException {
        store.abandon();
        Files.move(data, root.resolve("old"));
        openWriter();
        append(10, 11, 12, 13, 14, 15, 16);
    }

    private void loseRecordsInCrash() throws IOException {
        store.abandon();
        cutSegment(3L * batchBytes);
        openWriter();
    }

    @Test
    void shouldPollWithOneReadAndOpenNothing() {
        opened.clear();
        final long reads = disk.calls(Call.READ);
        assertFalse(tail.advance());
        assertEquals(reads + 1, disk.calls(Call.READ));
        append(5, 6, 7, 8, 9);
        assertEquals(List.of(5, 6, 7, 8, 9), drain());
        assertEquals(List.of(), opened);
    }

    @Test
    void shouldSeeEachAppendAtOnceWithAnySizeAndAcrossRolls() {
        for (int round = 0; round < 4; round++) {
            for (final int size : new int[] {0, 100, 4000, 5000, 70_000, 262_000, 263_000, 1}) {
                final byte[] value = new byte[size];
                Arrays.fill(value, (byte) (round + 1));
                log.append(new byte[1], value);
                assertTrue(tail.advance());
                assertArrayEquals(value, tail.record().value());
                assertFalse(tail.advance());
            }
        }
        assertEquals(1, openFiles());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 3, 4})
    void shouldNotContinueIntoReplacedRecords(int end) {
        try (LogSlice lease = new LogSlice()) {
            // The lease keeps the file as it is.
            log.read(0, 1, Long.MAX_VALUE, lease);
            log.truncateTo(end);
            append(10, 11, 12, 13, 14, 15, 16);
            assertFalse(tail.advance());
            expireCheck();
            assertThrows(OffsetOutOfRangeException.class, tail::advance);
            assertThrows(OffsetOutOfRangeException.class, tail::advance);
            assertEquals(end, tail.position());
            tail.seek(end);
            assertEquals(List.of(10, 11, 12, 13, 14, 15, 16), drain());
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 3})
    void shouldNameTheOffsetOfATruncationThatIsStillRunning(long end) {
        final List<OptionalLong> reported = new ArrayList<>();
        beforeRename = () -> {
            expireCheck();
            try {
                assertFalse(tail.advance());
            } catch (final OffsetOutOfRangeException e) {
                reported.add(e.truncationOffset());
            }
        };
        log.truncateTo(end);
        beforeRename = () -> {};

        assertEquals(Set.of(OptionalLong.of(end)), Set.copyOf(reported));
        assertEquals(end, tail.position());
        append(10);
        tail.seek(end);
        assertEquals(List.of(10), drain());
    }

    @Test
    void shouldNotReadRemovedRecordsAfterASeek() {
        log.truncateTo(0);
        append(10);
        tail.seek(0);
        assertEquals(List.of(10), drain());
    }

    @Test
    void shouldNotReadBehindTheMarkerOfAnUnfinishedTruncation() throws IOException {
        append(5, 6);
        store.abandon();
        new TruncationMarker(5, 5 * batchBytes)
                .write(new SystemFileSystem(), segment.resolveSibling(LogFile.TRUNCATED.nameAt(0)));
        expireCheck();
        assertFalse(tail.advance());
        assertFalse(tail.advance());
    }

    @Test
    void shouldFollowThroughACompaction() {
        append(5, 6, 15);
        log.compact();
        append(7);
        expireCheck();
        assertEquals(List.of(6, 15, 7), drain());
        append(8);
        assertEquals(List.of(8), drain());
    }

    @Test
    void shouldReportAReplacedDirectory() throws IOException {
        replaceDirectory();
        assertFalse(tail.advance());
        expireCheck();
        for (int call = 0; call < 2; call++) {
            assertTrue(assertThrows(StorageException.class, tail::advance)
                    .getMessage()
                    .contains("deleted or replaced"));
        }
    }

    @Test
    void shouldReportRecordsThatARecoveryReplacedInTheSameFile() throws IOException {
        loseRecordsInCrash();
        append(13, 14, 15, 16);
        assertThrows(OffsetOutOfRangeException.class, tail::advance);
        assertEquals(3, tail.position());
    }

    @Test
    void shouldReportALargeBatchThatARecoveryReplaced() throws IOException {
        log.append(new byte[] {1}, new byte[5000]);
        assertEquals(List.of(0), drain());
        loseRecordsInCrash();
        append(13, 14);
        log.append(new byte[] {2}, new byte[5000]);
        append(16);
        assertThrows(OffsetOutOfRangeException.class, tail::advance);
    }

    @Test
    void shouldContinueAfterACrashDuringAnAppend() throws IOException {
        append(5);
        store.abandon();
        overwrite(5L * batchBytes, new byte[Long.BYTES]);
        assertFalse(tail.advance());
        openWriter();
        append(15, 16);
        assertEquals(List.of(15, 16), drain());
    }

    @Test
    void shouldReportABatchThatFailsItsChecksum() throws IOException {
        append(5, 6, 7);
        log.flush();
        overwrite(7L * batchBytes - 2, (byte) 99);
        assertTrue(tail.advance());
        assertThrows(CorruptLogException.class, tail::advance);
        assertThrows(CorruptLogException.class, () -> reader.read(6, 1));
        assertEquals(6, tail.position());
    }

    @Test
    void shouldSurviveAFileThatIsEmptiedUnderItsRecord() throws IOException {
        append(5);
        assertTrue(tail.advance());
        store.abandon();
        cutSegment(0);
        assertArrayEquals(new byte[] {5}, tail.record().value());
        assertThrows(OffsetOutOfRangeException.class, tail::advance);
    }

    @Test
    void shouldReadEveryRecordDespiteInterrupts() throws Exception {
        log.releaseOwnership();
        final FutureTask<Boolean> reading = new FutureTask<>(() -> {
            for (int i = 0; i < 300; i++) {
                append(i % 100);
                assertEquals(List.of(i % 100), drain());
            }
            log.releaseOwnership();
            Thread.currentThread().interrupt();
            return !tail.advance() && Thread.interrupted();
        });
        final Thread thread = new Thread(reading);
        thread.start();
        while (!reading.isDone()) {
            thread.interrupt();
            Thread.onSpinWait();
        }
        assertTrue(reading.get());
        append(1);
        assertEquals(List.of(1), drain());
    }

    /** Only the idle check can end this wait, because the next read by name never becomes due. */
    @ParameterizedTest
    @ValueSource(strings = {"truncation", "directory", "crash"})
    void shouldEndAWaitWhenReadRecordsAreGone(String change) throws Exception {
        try (LogSlice lease = new LogSlice()) {
            final FutureTask<Boolean> waiting = new FutureTask<>(() -> tail.advance(DEADLINE));
            final Thread thread = new Thread(waiting);
            thread.start();
            await("the tail waits", () -> thread.getState() == Thread.State.TIMED_WAITING);
            switch (change) {
                case "truncation" -> {
                    log.read(0, 1, Long.MAX_VALUE, lease);
                    log.truncateTo(3);
                }
                case "directory" -> replaceDirectory();
                default -> loseRecordsInCrash();
            }
            expireCheck();
            final Throwable error =
                    assertThrows(ExecutionException.class, waiting::get).getCause();
            assertEquals(
                    change.equals("directory") ? StorageException.class : OffsetOutOfRangeException.class,
                    error.getClass());
        }
    }

    @Test
    @Tag("slow")
    void shouldCloseTheSegmentOfATailThatIsNoLongerCalled() throws InterruptedException {
        for (int round = 0; round < 2; round++) {
            assertEquals(1, openFiles());
            nowNs.addAndGet(TimeUnit.SECONDS.toNanos(1));
            await("the file is closed", () -> openFiles() == 0);
            append(5);
            assertEquals(1, tail.poll(record -> {}, 10, Duration.ZERO));
        }
    }

    @Test
    void shouldKeepNothingOpenOnWindows() {
        reader.close();
        isWindows = true;
        openReader();
        assertEquals(5, drain().size());
        append(5);
        assertEquals(List.of(5), drain());
        assertEquals(0, openFiles());
    }

    @Test
    void shouldReadLittleForOneRecord() {
        for (int i = 0; i < 500; i++) {
            log.append(new byte[1], new byte[1000]);
        }
        reader.read(500, 1);
        opened.clear();
        final long before = disk.readBytes();
        assertEquals(250, reader.read(250, 1).get(0).offset());
        assertTrue(disk.readBytes() - before < 32 << 10, () -> "bytes=" + (disk.readBytes() - before));
        assertEquals(1, opened.size());
    }

    @Test
    void shouldShowEachChangeToTheNextRead() throws IOException {
        assertEquals(1, reader.read(0, 1).size());
        log.deleteRecordsBefore(1);
        assertThrows(OffsetOutOfRangeException.class, () -> reader.read(0, 1));
        assertEquals(3, reader.read(3, 1).get(0).value()[0]);
        log.truncateTo(3);
        append(13);
        assertEquals(
                List.of(2, 13),
                reader.read(2, 2).stream().map(each -> (int) each.value()[0]).toList());
        assertEquals(1, reader.read(1, 1).size());
        replaceDirectory();
        assertThrows(StorageException.class, () -> reader.read(1, 1));
    }
}
