package io.tidemark.log;

import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileInUseException;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.io.StalledFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem.Call;
import io.tidemark.testing.MemoryDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests what is special about logs whose files are not mapped, under the rules of Windows (ST-41). */
class UnmappedLogTest {
    private static final TopicPartition PARTITION = new TopicPartition("orders", 0);
    private static final UUID TOPIC_ID = new UUID(1, 2);
    private static final String FIRST = "00000000000000000000.log";

    @TempDir(factory = MemoryDisk.class)
    Path directory;

    private final FaultyFileSystem files = new FaultyFileSystem().enforceWindowsRules();
    private final TestTime time = new TestTime();
    private LogStore store;

    private Log open(LogConfig.Builder config) {
        return open(files, config);
    }

    private Log open(FileSystem fileSystem, LogConfig.Builder config) {
        final LogStoreConfig storeConfig = LogStoreConfig.builder()
                .retentionInterval(Duration.ZERO)
                .reserveBytes(0)
                .build();
        store = LogStore.open(directory, storeConfig, fileSystem, time.epochClock(), time.nanoClock());
        return store.openLog(PARTITION, TOPIC_ID, config.build());
    }

    @AfterEach
    void close() {
        store.close();
    }

    private static byte[] value(int bytes, int content) {
        final byte[] value = new byte[bytes];
        Arrays.fill(value, (byte) content);
        return value;
    }

    private static byte[] bytesOf(LogSlice slice) {
        final byte[] bytes = new byte[slice.length()];
        slice.byteBuffer().get(bytes);
        return bytes;
    }

    private Path file(String name) {
        return directory.resolve(PARTITION.toString()).resolve(name);
    }

    @Test
    void shouldNotAllocateAWholeSegment() throws IOException {
        open(Unflushed.builder()).append(value(10, 1));
        store.maintain();
        assertTrue(Files.size(file(FIRST)) <= 128 << 10);
    }

    @Test
    void shouldTruncateCompactAndDeleteWhileASliceIsOpen() throws IOException {
        final Log log =
                open(Unflushed.builder().segmentBytes(1024).batchBytesMax(1024).cleanupPolicy(CleanupPolicy.COMPACT));
        for (int i = 0; i < 20; i++) {
            log.append(value(1, 0), value(200, i));
        }
        try (LogSlice slice = new LogSlice()) {
            assertTrue(log.read(1, 1024, Long.MAX_VALUE, slice));
            final byte[] before = bytesOf(slice);
            log.truncateTo(10);
            log.compact();
            assertEquals(
                    List.of(9L), log.read(0, 20).stream().map(LogRecord::offset).toList());
            assertTrue(store.delete(PARTITION, TOPIC_ID));
            store.maintain();
            assertEquals(0, store.pendingRemovals());
            assertArrayEquals(before, bytesOf(slice));
        }
    }

    @Test
    void shouldDeleteALogInTheMiddleOfItsCompaction() throws IOException {
        final Log log = open(Unflushed.builder().segmentBytes(3 << 20).cleanupPolicy(CleanupPolicy.COMPACT));
        for (int i = 0; i < 40; i++) {
            log.append(value(1, i / 2), value(100_000, i));
        }
        log.flush();
        for (int cycles = 0; !Files.exists(file("00000000000000000000.cleaned.tmp")); cycles++) {
            assertTrue(cycles < 100, "compaction does not start");
            store.maintain();
        }
        assertTrue(store.delete(PARTITION, TOPIC_ID));
        store.maintain();
        assertEquals(0, store.pendingRemovals());
    }

    @Test
    void shouldWaitForASlowFsyncBeforeItRenamesADeletedLog() throws Exception {
        final StalledFileSystem stalled =
                new StalledFileSystem(files, StalledFileSystem.Call.FORCE, path -> path.endsWith(FIRST));
        final Log log = open(stalled.fileSystem(), Unflushed.builder());
        log.append(value(10, 1));
        final Thread flush = new Thread(log.core().backgroundFlush()::run);
        final FutureTask<Boolean> deleted = new FutureTask<>(() -> store.delete(PARTITION, TOPIC_ID));
        final Thread deleter = new Thread(deleted);
        try {
            flush.start();
            stalled.awaitStall();
            final long renames = files.calls(Call.RENAME);
            deleter.start();
            await("the deletion waits", () -> !deleter.isAlive() || deleter.getState() == Thread.State.TIMED_WAITING);
            assertEquals(renames, files.calls(Call.RENAME));
        } finally {
            stalled.release();
        }
        assertTrue(deleted.get());
        flush.join();
    }

    @Test
    void shouldBoundTheHeapThatOpenSlicesHold() {
        final Log log = open(Unflushed.builder());
        for (int i = 0; i < 8; i++) {
            log.append(value(300_000, i));
        }
        final List<LogSlice> slices = new ArrayList<>();
        long heapBytes = 0;
        for (int i = 0; i < 40; i++) {
            final LogSlice slice = new LogSlice();
            assertTrue(log.read(i % 8, Integer.MAX_VALUE, Long.MAX_VALUE, slice));
            slices.add(slice);
            heapBytes += slice.byteBuffer().isDirect() ? 0 : slice.length();
            final RecordBatch batch = new RecordBatch().wrap(slice.buffer(), slice.index(), slice.length());
            batch.ensureValid();
            assertEquals(i % 8, batch.baseOffset());
        }
        assertTrue(heapBytes <= 8 << 20, "heapBytes=" + heapBytes);
        assertArrayEquals(value(300_000, 7), log.read(7, 1).get(0).value());
        slices.forEach(LogSlice::close);
        try (LogSlice slice = new LogSlice()) {
            log.read(0, Integer.MAX_VALUE, Long.MAX_VALUE, slice);
            assertEquals(3, slice.nextOffset());
        }
    }

    @Test
    void shouldNotCopyAsMuchAsACorruptLengthSays() throws IOException {
        final Log log = open(Unflushed.builder());
        for (int i = 0; i < 8; i++) {
            log.append(value(300_000, i));
        }
        try (FileHandle file = files.open(file(FIRST), OpenMode.WRITE)) {
            file.write(ByteBuffer.allocate(Integer.BYTES).putInt(0, (int) log.sizeBytes() - 12), Long.BYTES);
        }
        assertThrows(CorruptLogException.class, () -> log.read(0, 1, Long.MAX_VALUE, new LogSlice()));
    }

    @Test
    void shouldWaitForAScannerThatOpensEveryFileBriefly() {
        final Log log = open(Unflushed.builder().segmentBytes(1024).batchBytesMax(1024));
        final List<Call> calls = List.of(Call.OPEN, Call.RENAME, Call.DELETE);
        for (int i = 0; i < 18; i++) {
            files.failNth(calls.get(i % 3), 1 + i / 3 % 2, new FileSystemException("sharing violation"));
            log.append(value(600, i));
            log.append(value(600, i));
            log.deleteRecordsBefore(log.logEndOffset() - 1);
            store.maintain();
            assertFalse(files.isFaultPending());
            assertArrayEquals(
                    value(600, i), log.read(log.logStartOffset(), 1).get(0).value());
        }
    }

    @Test
    @Tag("slow")
    void shouldKeepFlushingWhileAnotherProgramHoldsAnExpiredSegment() throws IOException {
        final Log log =
                open(Unflushed.builder().segmentBytes(1024).batchBytesMax(1024).flushInterval(Duration.ofMillis(1)));
        for (int i = 0; i < 4; i++) {
            log.append(value(600, i));
        }
        files.failAll(Call.RENAME, path -> path.toString().contains(FIRST), new FileSystemException("in use"));
        assertEquals(2, log.deleteRecordsBefore(2));
        log.append(value(1, 4));
        maintainForSeconds();
        assertEquals(5, log.flushedOffset());
        final StorageException rejected = assertThrows(StorageException.class, () -> log.truncateTo(3));
        assertTrue(rejected.getCause() instanceof FileInUseException);
        assertTrue(rejected.getMessage().contains("another program"), rejected.getMessage());

        files.heal();
        maintainForSeconds();
        assertFalse(log.isFailed());
        try (Stream<Path> entries = Files.list(file(""))) {
            assertEquals(
                    2, entries.filter(path -> path.toString().contains(".log")).count());
        }
    }

    private void maintainForSeconds() {
        for (int i = 0; i < 3; i++) {
            time.pass(Duration.ofSeconds(2));
            store.maintain();
        }
    }
}
