package io.tidemark.log;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.StalledFileSystem;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.agrona.concurrent.NanoClock;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A log that is used alone, by its simplest methods: append, read, follow. */
@Tag("windows")
class LogTailTest {
    private static final Duration LONG = Duration.ofSeconds(60);

    @TempDir
    Path directory;

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static String text(LogRecord record) {
        return record.offset() + "=" + new String(record.value(), StandardCharsets.UTF_8);
    }

    // Keys and values, none, empty and large ones, come back as they were given, before and after a restart.
    @Test
    void shouldReadRecordsAsTheyWereAppended() {
        final byte[] large = new byte[500_000];
        large[499_999] = 7;
        try (Log log = Log.open(directory)) {
            assertEquals(0, log.append(bytes("k"), bytes("v")));
            assertEquals(1, log.append(bytes("only a value")));
            assertEquals(2, log.append(bytes("deleted"), null));
            assertEquals(3, log.append(new byte[0], new byte[0]));
            assertEquals(4, log.append(large));
            final InvalidBatchException tooLarge =
                    assertThrows(InvalidBatchException.class, () -> log.append(new byte[2_000_000]));
            assertTrue(String.valueOf(tooLarge.getMessage()).endsWith("split it or raise the limit"));
            assertEquals("log-0[0, 5)", log.toString());
            log.flush();
            assertEquals(5, log.flushedOffset());
        }
        try (Log log = Log.open(directory)) {
            final List<LogRecord> records = log.read(0, 100);
            assertEquals(5, records.size());
            assertArrayEquals(bytes("k"), records.get(0).key().orElseThrow());
            assertEquals("0=v", text(records.get(0)));
            assertTrue(records.get(0).timestampMs() > 1_600_000_000_000L);
            assertEquals(Optional.empty(), records.get(1).key());
            assertFalse(records.get(2).hasValue());
            assertTrue(records.get(3).hasValue());
            assertEquals(0, records.get(3).key().orElseThrow().length);
            assertArrayEquals(large, records.get(4).value());
            assertEquals(2, log.read(1, 2).size());
            assertEquals(List.of(), log.read(5, 2));
            assertThrows(OffsetOutOfRangeException.class, () -> log.read(6, 2));
            assertThrows(IllegalArgumentException.class, () -> log.read(0, -1));
            assertEquals(5, log.append(bytes("next")));
        }
    }

    // A builder suffices for headers, timestamps and a codec. Both copying and in-place reads return them.
    @ParameterizedTest
    @EnumSource(Compression.class)
    void shouldReadBackWhatABuilderHeld(Compression compression) {
        final BatchBuilder batch = new BatchBuilder(8192).compression(compression);
        final RecordHeaders headers =
                new RecordHeaders().add("source", "shop".getBytes(UTF_8)).add("source", null);
        batch.append(5, "k".getBytes(UTF_8), "a".repeat(2000).getBytes(UTF_8), headers);
        batch.append(4, null, "b".getBytes(UTF_8));
        try (Log log = Unflushed.open(directory)) {
            log.append("first".getBytes(UTF_8));
            assertEquals(1, log.append(batch));
            batch.reset();
            batch.append(6, null, "c".getBytes(UTF_8));
            assertEquals(3, log.append(batch));
            final List<LogRecord> read = log.read(1, 10);
            assertEquals(
                    List.of(5L, 4L, 6L),
                    read.stream().map(LogRecord::timestampMs).toList());
            assertEquals("[source:4, source:-1]", read.get(0).headers().toString());
            assertEquals("source", read.get(0).headers().get(0).key());
            assertArrayEquals(
                    "shop".getBytes(UTF_8), read.get(0).headers().get(0).value());
            assertEquals(List.of(), read.get(1).headers());
            assertEquals(2000, read.get(0).value().length);
            log.forEachBatch(1, 2, view -> assertEquals(compression, view.compression()));
            batch.reset();
            assertThrows(IllegalStateException.class, () -> log.append(batch));
        }
    }

    // ST-34, D-03: every read of a corrupt batch fails with its position; it is never skipped, even if the control bit
    // is flipped. Other batches remain readable.
    @ParameterizedTest
    @ValueSource(ints = {22, 70})
    void shouldReportACorruptBatchUntilTheCallerSkipsIt(int flipped) throws Exception {
        final int batchBytes;
        try (Log log = Unflushed.open(directory)) {
            for (int i = 0; i < 10; i++) {
                log.append(bytes("value-" + i));
            }
            batchBytes = (int) (log.sizeBytes() / 10);
        }
        final Path file = directory.resolve("log-0/00000000000000000000.log");
        final byte[] content = Files.readAllBytes(file);
        content[4 * batchBytes + flipped] ^= 0x20;
        Files.write(file, content);
        try (Log log = Log.open(directory);
                LogTail tail = log.tail(0)) {
            for (int i = 0; i < 4; i++) {
                assertEquals(i + "=value-" + i, text(tail.next(LONG).orElseThrow()));
            }
            for (int i = 0; i < 3; i++) {
                final CorruptLogException error = assertThrows(CorruptLogException.class, () -> tail.next(LONG));
                final String message = String.valueOf(error.getMessage());
                assertTrue(message.contains("file=" + file + ", position=" + 4 * batchBytes), message);
                assertThrows(CorruptLogException.class, () -> tail.poll(record -> {}, 1, LONG));
                assertEquals(4, tail.position());
            }
            assertThrows(CorruptLogException.class, () -> log.read(0, 10));
            final CorruptLogException scanned =
                    assertThrows(CorruptLogException.class, () -> log.forEachBatch(0, 10, RecordBatch::ensureValid));
            final String place = "file=" + file + ", position=" + 4 * batchBytes;
            assertTrue(String.valueOf(scanned.getMessage()).contains(place), scanned.getMessage());
            assertTrue(String.valueOf(scanned.getMessage()).contains("field=crc, stored=0x"), scanned.getMessage());
            assertEquals(4, log.read(0, 4).size());
            assertEquals("5=value-5", text(log.read(5, 10).get(0)));
        }
    }

    // ST-40, D-03: an offset that is too large, which no checksum covers, is corruption and not the end of the log.
    @Test
    void shouldNotTakeAWrongOffsetForTheEnd() throws Exception {
        final LogConfig config =
                Unflushed.builder().segmentBytes(1024).batchBytesMax(1024).build();
        try (Log log = Log.openSingleWriter(directory, config)) {
            for (int i = 0; i < 30; i++) {
                log.append(bytes("value-" + i + "-" + "x".repeat(100)));
            }
        }
        final Path file = directory.resolve("log-0/00000000000000000000.log");
        final byte[] content = Files.readAllBytes(file);
        final int second = 12 + ByteBuffer.wrap(content).getInt(8);
        content[second + 3] = 1;
        Files.write(file, content);
        try (Log log = Log.openSingleWriter(directory, config);
                LogTail tail = log.tail(0)) {
            assertEquals(0, tail.next(LONG).orElseThrow().offset());
            final CorruptLogException error = assertThrows(CorruptLogException.class, () -> tail.next(Duration.ZERO));
            final String place = "file=" + file + ", position=" + second + ", field=baseOffset";
            assertTrue(String.valueOf(error.getMessage()).contains(place), error.getMessage());
        }
    }

    // A tail waits for records of other threads, and none is skipped or given twice.
    @Test
    void shouldHandOutEveryRecordOnceWhileOthersAppend() throws InterruptedException {
        final int each = 2000;
        try (Log log = Unflushed.open(directory);
                LogTail tail = log.tail(0)) {
            final List<Thread> writers = new ArrayList<>();
            for (int i = 0; i < 3; i++) {
                final int writer = i;
                final Thread thread = new Thread(() -> {
                    for (int j = 0; j < each; j++) {
                        log.append(bytes(writer + "-" + j));
                    }
                });
                writers.add(thread);
                thread.start();
            }
            final int[] nextOf = new int[3];
            for (int i = 0; i < 3 * each; i++) {
                final LogRecord record = tail.next(LONG).orElseThrow();
                assertEquals(i, record.offset());
                final String[] value = new String(record.value(), StandardCharsets.UTF_8).split("-", -1);
                assertEquals(nextOf[Integer.parseInt(value[0])]++, Integer.parseInt(value[1]));
            }
            assertEquals(Optional.empty(), tail.next(Duration.ZERO));
            assertEquals(Optional.empty(), tail.next(Duration.ofMillis(20)));
            assertEquals(3L * each, tail.position());
            for (final Thread thread : writers) {
                thread.join();
            }
        }
    }

    // The handler sees records in place, also within large batches. The next call delivers the remaining ones.
    @Test
    void shouldHandRecordsToAHandler() throws InterruptedException {
        try (Log log = Log.openSingleWriter(directory, Unflushed.CONFIG)) {
            TestBatches.append(log, 0, "a", "b", "c", "d");
            TestBatches.append(log, 1, "e");
            try (LogTail tail = log.tail(1)) {
                final List<String> seen = new ArrayList<>();
                final RecordHandler handler =
                        record -> seen.add(record.offset() + "=" + new String(record.value(), StandardCharsets.UTF_8));
                assertEquals(2, tail.poll(handler, 2, LONG));
                assertEquals(List.of("1=b", "2=c"), seen);
                assertEquals(2, tail.poll(handler, 100, LONG));
                assertEquals(0, tail.poll(handler, 100, Duration.ZERO));
                assertEquals(List.of("1=b", "2=c", "3=d", "4=e"), seen);
                assertThrows(IllegalArgumentException.class, () -> tail.poll(handler, 0, LONG));
            }
        }
    }

    // ST-40 (c): whatever happens to the segments, a tail continues with the next record or reports the log start.
    @Test
    void shouldContinueOverRollsTruncationsAndDeletions() throws InterruptedException {
        final LogConfig config =
                Unflushed.builder().segmentBytes(1024).batchBytesMax(1024).build();
        try (Log log = Log.openSingleWriter(directory, config);
                LogTail tail = log.tail(0)) {
            for (int i = 0; i < 50; i++) {
                log.append(bytes("value-" + i + "-" + "x".repeat(100)));
                assertEquals(i, tail.next(LONG).orElseThrow().offset());
            }
            log.truncateTo(50);
            log.append(bytes("50"));
            log.append(bytes("51"));
            log.truncateTo(51);
            log.append(bytes("other"));
            assertEquals("50=50", text(tail.next(LONG).orElseThrow()));
            assertEquals("51=other", text(tail.next(LONG).orElseThrow()));
            log.truncateTo(40);
            assertThrows(OffsetOutOfRangeException.class, () -> tail.next(LONG));
            try (LogTail old = log.tail(5)) {
                log.deleteRecordsBefore(30);
                final OffsetOutOfRangeException error =
                        assertThrows(OffsetOutOfRangeException.class, () -> old.next(LONG));
                assertEquals(30, error.logStartOffset());
            }
        }
    }

    // ST-40 (a): the tail stands where a segment begins; that is emptied, and the next batch goes into another one.
    @Test
    void shouldContinueOverASegmentThatStayedEmpty() throws InterruptedException {
        final LogConfig config =
                Unflushed.builder().segmentBytes(1024).batchBytesMax(1024).build();
        try (Log log = Log.openSingleWriter(directory, config)) {
            for (int i = 0; i < 40; i++) {
                TestBatches.append(log, 0, "value-" + i + "-" + "x".repeat(100));
            }
            for (long base = 40; base > 30; base--) {
                try (LogTail tail = log.tail(base)) {
                    log.truncateTo(base);
                    // Too far for the segment that is active, however empty it is.
                    final long far = base + (1L << 31) + 7;
                    TestBatches.appendReplicated(log, TestBatches.replicated(far, 0, "far"));
                    TestBatches.appendReplicated(log, TestBatches.replicated(far + (1L << 32), 0, "farther"));
                    assertEquals(far + "=far", text(tail.next(LONG).orElseThrow()));
                    assertEquals(
                            far + (1L << 32) + "=farther", text(tail.next(LONG).orElseThrow()));
                    assertEquals(Optional.empty(), tail.next(Duration.ZERO));
                }
                log.truncateTo(base);
            }
        }
    }

    // ST-40 (b): the process crashes at each step of creating a segment; a tail in the next process continues.
    @Test
    void shouldContinueAfterACrashWhileASegmentWasMade() throws Exception {
        final LogConfig config =
                Unflushed.builder().segmentBytes(1024).batchBytesMax(1024).build();
        int crashes = 0;
        for (int step = 1; ; step++) {
            final Path data = directory.resolve("step-" + step);
            final FaultyFileSystem fileSystem = new FaultyFileSystem(step);
            final LogStore crashed = CrashScript.open(data, fileSystem);
            final Log first = crashed.openLog(CrashScript.PARTITION, CrashScript.TOPIC, config);
            TestBatches.append(first, 0, "v".repeat(800));
            fileSystem.crashAt(step);
            boolean isOver = false;
            try {
                TestBatches.append(first, 0, "w".repeat(800));
                isOver = true;
            } catch (final StorageException e) {
                assertTrue(fileSystem.hasCrashed(), () -> "" + e);
                crashes++;
            }
            crashed.abandon();
            try (LogStore store = CrashScript.open(data, new FaultyFileSystem(0))) {
                final Log log = store.openLog(CrashScript.PARTITION, CrashScript.TOPIC, config);
                final long end = log.logEndOffset();
                assertTrue(end == 2 || (end == 1 && fileSystem.hasCrashed()), "step=" + step + ", end=" + end);
                try (LogTail tail = log.tail(0)) {
                    for (long offset = 0; offset < end; offset++) {
                        assertEquals(offset, tail.next(LONG).orElseThrow().offset());
                    }
                    assertEquals(Optional.empty(), tail.next(Duration.ZERO));
                    assertEquals(end, TestBatches.append(log, 1, "next"));
                    assertEquals(end + "=next", text(tail.next(LONG).orElseThrow()));
                }
            }
            if (isOver) {
                assertTrue(crashes > 1, "crashes=" + crashes);
                return;
            }
        }
    }

    // ST-40 (d): the next segment is late; the tail waits for it and continues.
    @Test
    void shouldWaitForASegmentThatIsLate() throws InterruptedException {
        final LogConfig config =
                Unflushed.builder().segmentBytes(1024).batchBytesMax(1024).build();
        final StalledFileSystem stalled = new StalledFileSystem(
                new FaultyFileSystem(),
                StalledFileSystem.Call.CREATE,
                path -> path.toString().endsWith("00001.log"));
        try (LogStore store = CrashScript.open(directory, stalled.fileSystem())) {
            final Log log = store.openLog(CrashScript.PARTITION, CrashScript.TOPIC, config);
            TestBatches.append(log, 0, "v".repeat(800));
            log.releaseOwnership();
            final AtomicReference<Throwable> failure = new AtomicReference<>();
            final Thread writer = new Thread(() -> {
                try {
                    TestBatches.append(log, 0, "late".repeat(200));
                    log.releaseOwnership();
                } catch (final RuntimeException e) {
                    failure.set(e);
                }
            });
            try (LogTail tail = log.tail(0)) {
                assertEquals(0, tail.next(LONG).orElseThrow().offset());
                writer.start();
                stalled.awaitStall();
                assertEquals(Optional.empty(), tail.next(Duration.ofMillis(1)));
                stalled.release();
                assertEquals("1=" + "late".repeat(200), text(tail.next(LONG).orElseThrow()));
                assertEquals(Optional.empty(), tail.next(Duration.ZERO));
            }
            writer.join();
            assertNull(failure.get());
        }
    }

    // A mark of a transaction wakes a reader and is no record for it: it waits on, until a record comes or time is up.
    @Test
    void shouldKeepWaitingWhenNoRecordArrived() throws InterruptedException {
        final ArrayDeque<Runnable> steps = new ArrayDeque<>();
        final TestTime time = new TestTime();
        // Each look at the clock lets the next step happen, so the reader has looked at what the step before appended.
        final NanoClock clock = () -> {
            Objects.requireNonNullElse(steps.poll(), () -> {}).run();
            return time.nanoClock().nanoTime();
        };
        try (LogStore store =
                LogStore.open(directory, LogStoreConfig.defaults(), new SystemFileSystem(), time.epochClock(), clock)) {
            final Log log = store.openLog(CrashScript.PARTITION, CrashScript.TOPIC, Unflushed.CONFIG);
            final BatchBuilder mark = new BatchBuilder(200).control(true);
            mark.append(1, new byte[] {0, 0, 0, 1}, new byte[6]);
            try (LogTail tail = log.tail(0)) {
                steps.add(() -> log.append(mark));
                steps.add(() -> log.append(bytes("a")));
                assertEquals("1=a", text(tail.next(LONG).orElseThrow()));
                steps.add(() -> log.append(mark));
                steps.add(() -> log.append(mark));
                steps.add(() -> log.append(bytes("b")));
                assertEquals(1, tail.poll(record -> assertEquals(4, record.offset()), 1, LONG));
                steps.add(() -> log.append(mark));
                steps.add(() -> time.pass(LONG));
                steps.add(() -> log.append(bytes("too late")));
                assertEquals(Optional.empty(), tail.next(LONG));
                assertEquals(6, tail.position());
                assertEquals(1, steps.size());
                steps.clear();
            }
        }
    }

    // ST-19: a reader that stopped in the middle of what it had read keeps no space of a log that was deleted, and is
    // told at its next call.
    @Test
    void shouldKeepNoSpaceOfADeletedLogWhileItIsIdle() throws Exception {
        try (LogStore store = LogStore.open(directory, LogStoreConfig.defaults())) {
            final Log log = store.openLog(CrashScript.PARTITION, CrashScript.TOPIC, Unflushed.CONFIG);
            TestBatches.append(log, 0, "a", "b", "c");
            TestBatches.append(log, 0, "d");
            try (LogTail copying = log.tail(0);
                    LogTail inPlace = log.tail(0)) {
                assertEquals("0=a", text(copying.next(LONG).orElseThrow()));
                assertEquals(1, inPlace.poll(record -> {}, 1, LONG));
                assertTrue(store.delete(CrashScript.PARTITION, CrashScript.TOPIC));
                store.maintain();
                assertEquals(0, store.pendingRemovals());
                try (Stream<Path> files = Files.walk(directory)) {
                    assertEquals(
                            List.of(),
                            files.filter(file -> file.toString().endsWith(".log"))
                                    .toList());
                }
                assertThrows(IllegalStateException.class, () -> copying.next(LONG));
                assertThrows(IllegalStateException.class, () -> inPlace.poll(record -> {}, 1, LONG));
            }
        }
    }

    // Records that were read ahead are not returned after they were truncated or deleted.
    @Test
    void shouldNotReturnRecordsRemovedSinceTheyWereRead() throws InterruptedException {
        try (Log log = Unflushed.open(directory);
                LogTail tail = log.tail(0);
                LogTail behind = log.tail(0)) {
            for (int i = 0; i < 10; i++) {
                log.append(bytes("old-" + i));
            }
            assertEquals("0=old-0", text(tail.next(LONG).orElseThrow()));
            assertEquals(5, behind.poll(record -> {}, 5, LONG));
            log.truncateTo(2);
            log.append(bytes("new-2"));
            assertEquals("1=old-1", text(tail.next(LONG).orElseThrow()));
            assertEquals("2=new-2", text(tail.next(LONG).orElseThrow()));
            assertThrows(OffsetOutOfRangeException.class, () -> behind.next(LONG));
            for (int i = 3; i < 10; i++) {
                log.append(bytes("new-" + i));
            }
            assertEquals("3=new-3", text(tail.next(LONG).orElseThrow()));
            log.deleteRecordsBefore(6);
            assertThrows(OffsetOutOfRangeException.class, () -> tail.next(LONG));
        }
    }

    // Between two calls, other readers evict the store's only mapping. Each reader resumes at its position.
    @ParameterizedTest
    @EnumSource(
            value = Compression.class,
            names = {"NONE", "GZIP"})
    void shouldContinueAfterItsMappingWasDropped(Compression compression) throws InterruptedException {
        final LogStoreConfig one = LogStoreConfig.builder().mappingsMax(1).build();
        try (LogStore store = LogStore.open(directory, one)) {
            final List<LogTail> tails = new ArrayList<>();
            for (int i = 0; i < 3; i++) {
                final TopicPartition name = new TopicPartition("orders", i);
                final BatchBuilder batch = new BatchBuilder(2000).compression(compression);
                for (int j = 0; j < 8; j++) {
                    batch.append(j, null, bytes(i + "-" + j + "-".repeat(100)));
                }
                final Log filled = store.openLog(name, CrashScript.TOPIC, Unflushed.CONFIG);
                filled.append(batch);
                filled.append(batch);
                filled.close();
                tails.add(
                        store.openLog(name, CrashScript.TOPIC, Unflushed.CONFIG).tail(0));
            }
            for (int j = 0; j < 16; j++) {
                for (int i = 0; i < 3; i++) {
                    assertEquals(
                            j + "=" + i + "-" + j % 8 + "-".repeat(100),
                            text(tails.get(i).next(LONG).orElseThrow()));
                }
            }
            tails.forEach(LogTail::close);
        }
    }

    // Closing the log ends a wait, and so does an interrupt; a closed tail says so.
    @Test
    void shouldEndAWaitWhenTheLogIsClosedOrTheThreadIsInterrupted() throws InterruptedException {
        final Log log = Log.open(directory);
        final LogTail tail = log.tail(0);
        final AtomicReference<Throwable> ended = new AtomicReference<>();
        final CountDownLatch started = new CountDownLatch(2);
        final Thread waiting = waiting(log, started, ended);
        final AtomicReference<Throwable> interrupted = new AtomicReference<>();
        final Thread other = waiting(log, started, interrupted);
        started.await();
        other.interrupt();
        other.join();
        assertTrue(interrupted.get() instanceof InterruptedException, () -> "ended by " + interrupted.get());
        assertEquals(0, log.append(bytes("the log has not suffered")));
        log.close();
        waiting.join();
        assertTrue(
                ended.get() == null || ended.get() instanceof IllegalStateException, () -> "ended by " + ended.get());
        tail.close();
        tail.close();
        assertThrows(IllegalStateException.class, () -> tail.next(LONG));
        assertThrows(IllegalStateException.class, () -> log.tail(0));
    }

    private static Thread waiting(Log log, CountDownLatch started, AtomicReference<Throwable> ended) {
        final Thread thread = new Thread(() -> {
            try (LogTail own = log.tail(0)) {
                started.countDown();
                if (own.next(LONG).isEmpty()) {
                    ended.set(new AssertionError("the wait was not ended"));
                }
            } catch (final InterruptedException | IllegalStateException e) {
                ended.set(e);
            }
        });
        thread.start();
        return thread;
    }

    // A single-threaded log rejects a second thread until the first releases ownership.
    @Test
    void shouldRejectASecondOwner() throws InterruptedException {
        try (Log log = Log.openSingleWriter(directory, Unflushed.CONFIG)) {
            log.append(bytes("a"));
            final AtomicReference<Throwable> failure = new AtomicReference<>();
            final Runnable append = () -> {
                try {
                    log.append(bytes("b"));
                    log.releaseOwnership();
                } catch (final IllegalStateException e) {
                    failure.set(e);
                }
            };
            final Thread rejected = new Thread(append);
            rejected.start();
            rejected.join();
            assertTrue(String.valueOf(failure.get()).contains("owned by another thread"), () -> "" + failure.get());
            log.releaseOwnership();
            failure.set(null);
            final Thread next = new Thread(append);
            next.start();
            next.join();
            assertNull(failure.get());
            assertEquals(2, log.append(bytes("c")));
        }
    }
}
