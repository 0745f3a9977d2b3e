package io.tidemark.log;

import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.testing.MemoryDisk;
import io.tidemark.testing.Sampled;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which bytes a tail verifies, and that neither a stale cursor nor a disk error ends the JVM. */
class InPlaceReadTest {
    private static final LogConfig CONFIG =
            Unflushed.builder().segmentBytes(4 << 20).build();
    /** A divisor of the page size, so that a failed copy would leave whole batches of the previous one. */
    private static final int BATCH_BYTES = 256;

    private static final int VALUE_BYTES = 181;
    private static final byte[] KEY = new byte[5];

    @TempDir(factory = MemoryDisk.class)
    Path root;

    private static byte[] value(long offset) {
        final byte[] value = new byte[VALUE_BYTES];
        Arrays.fill(value, (byte) (offset % 100 + 1));
        return value;
    }

    private static void append(Log log, int count) {
        for (int i = 0; i < count; i++) {
            log.append(KEY, value(log.logEndOffset()));
        }
    }

    private static Path firstSegment(Path data) {
        return data.resolve("log-0/00000000000000000000.log");
    }

    private void flip(long batch, int index) throws IOException {
        try (RandomAccessFile file = new RandomAccessFile(firstSegment(root).toFile(), "rw")) {
            file.seek(batch * BATCH_BYTES + index);
            final int before = file.read();
            file.seek(batch * BATCH_BYTES + index);
            file.write(before ^ 0x40);
        }
    }

    private static long scan(LogTail opened) {
        try (LogTail tail = opened) {
            long count = 0;
            while (tail.advance()) {
                count++;
            }
            return count;
        }
    }

    private static void assertCorruptAt(long offset, LogTail opened) {
        try (LogTail tail = opened) {
            while (tail.position() < offset) {
                assertTrue(tail.advance());
            }
            assertThrows(CorruptLogException.class, tail::advance);
            assertThrows(CorruptLogException.class, tail::advance);
            assertEquals(offset, tail.position());
        }
    }

    @Test
    void shouldTrustItsOwnAppendsUntilAnotherReaderFindsThemCorrupt() throws IOException {
        try (Log log = Log.openSingleWriter(root, CONFIG)) {
            append(log, 200);
            assertEquals(200 * BATCH_BYTES, log.sizeBytes());
            flip(150, 100);
            assertEquals(200, scan(log.tail(0).inPlace()));
            assertCorruptAt(150, log.tail(0));
            assertCorruptAt(150, log.tail(0).inPlace());
        }
    }

    @Test
    void shouldVerifyOtherBytesOnceAndAgainAfterATruncation() throws IOException {
        try (Log log = Log.openSingleWriter(root, CONFIG)) {
            append(log, 200);
        }
        try (Log log = Log.openSingleWriter(root, CONFIG)) {
            append(log, 10);
            assertEquals(110, scan(log.tail(100).inPlace()));
            flip(150, 100);
            assertEquals(210, scan(log.tail(0).inPlace()));
            flip(50, 100);
            assertEquals(210, scan(log.tail(0).inPlace()));
            log.truncateTo(180);
            assertCorruptAt(50, log.tail(0).inPlace());
        }
    }

    @Test
    void shouldNotTrustTheBytesBetweenVerifiedRanges() throws IOException {
        try (Log log = Log.openSingleWriter(root, CONFIG)) {
            append(log, 1000);
        }
        try (Log log = Log.openSingleWriter(root, CONFIG)) {
            for (int offset = 0; offset < 1000; offset += 100) {
                assertEquals(1, log.read(offset, 1).size());
            }
            flip(850, 100);
            assertCorruptAt(850, log.tail(0).inPlace());
        }
    }

    @Test
    void shouldVerifyACompactedSegment() throws IOException {
        try (Log log = Log.openSingleWriter(
                root, CONFIG.toBuilder().cleanupPolicy(CleanupPolicy.COMPACT).build())) {
            append(log, 200);
            assertEquals(200, scan(log.tail(0).inPlace()));
            log.compact();
            // The first batch is now empty.
            flip(0, 100);
            assertCorruptAt(1, log.tail(1).inPlace());
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {BatchDescriptor.LENGTH, BatchDescriptor.MAGIC, BatchDescriptor.RECORD_COUNT, 62, 66, 73, 255})
    void shouldCheckLengthsInPlace(int index) throws IOException {
        try (Log log = Log.openSingleWriter(root, CONFIG);
                LogTail tail = log.tail(0).inPlace()) {
            append(log, 20);
            assertTrue(tail.advance());
            flip(1, index);
            assertThrows(CorruptLogException.class, tail::advance);
            assertEquals(1, tail.position());
        }
    }

    // The checksum does not cover the base offset.
    @Test
    void shouldReportABatchWhoseOffsetGoesBack() throws IOException {
        try (Log log = Log.openSingleWriter(root, CONFIG)) {
            append(log, 100);
            flip(70, Long.BYTES - 1);
            assertThrows(CorruptLogException.class, () -> scan(log.tail(0)));
        }
    }

    @Test
    void shouldCopyByDefaultAndShowTheFileInPlace() {
        try (Log log = Log.openSingleWriter(root, CONFIG);
                LogTail checked = log.tail(0);
                LogTail inPlace = log.tail(0).inPlace()) {
            append(log, 1);
            assertTrue(checked.advance() && inPlace.advance());
            assertNotNull(checked.record().buffer().byteArray());
            assertNull(inPlace.record().buffer().byteArray());
        }
    }

    @Test
    void shouldWakeAWaitingTailThatIsClosed() {
        try (Log log = Log.openSingleWriter(root, CONFIG)) {
            final LogTail tail = log.tail(0).inPlace();
            final FutureTask<Boolean> read = new FutureTask<>(() -> tail.advance(LogConfig.FOREVER));
            final Thread thread = new Thread(read);
            thread.start();
            await("the tail waits", () -> !thread.isAlive() || thread.getState() == Thread.State.TIMED_WAITING);
            tail.close();
            assertEquals(
                    IllegalStateException.class,
                    assertThrows(ExecutionException.class, read::get).getCause().getClass());
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("slow")
    @Sampled
    void shouldSurviveStaleCursorsAndDiskErrors(boolean isUnchecked) throws IOException, InterruptedException {
        try (ForkedJvm jvm = ForkedJvm.start(root, MisuseMain.class, List.of(root.toString(), "" + isUnchecked))) {
            jvm.awaitSuccess();
        }
    }

    /** Runs with Agrona's bounds checks on or off. */
    static final class MisuseMain {
        private MisuseMain() {}

        public static void main(String[] args) throws Exception {
            System.setProperty(DirectBuffer.DISABLE_BOUNDS_CHECKS_PROP_NAME, args[1]);
            assertEquals(!Boolean.parseBoolean(args[1]), MutableDirectBuffer.SHOULD_BOUNDS_CHECK);
            useStaleCursor(Path.of(args[0], "stale"));
            closeFromAnotherThread(Path.of(args[0], "closed"), true);
            closeFromAnotherThread(Path.of(args[0], "abandoned"), false);
            readShortenedFile(Path.of(args[0], "copied"), false);
            readShortenedFile(Path.of(args[0], "mapped"), true);
        }

        private static boolean isMapped(Path data) throws IOException {
            return Files.readString(Path.of("/proc/self/maps")).contains(data.toString());
        }

        private static void useStaleCursor(Path data) throws Exception {
            final Log log = Log.openSingleWriter(data, CONFIG);
            final BatchBuilder batch = new BatchBuilder(1024);
            batch.append(0, KEY, value(0), new RecordHeaders().add("a", KEY).add("b", null));
            batch.append(0, KEY, value(1));
            log.append(batch);
            final LogTail tail = log.tail(0).inPlace();
            final HeaderCursor[] headers = {null};
            final RecordHandler keeper = record -> {
                headers[0] = record.headers();
                assertTrue(headers[0].next());
            };
            tail.poll(keeper, 1, Duration.ZERO);
            log.close();
            assertFalse(isMapped(data));
            final RecordCursor record = tail.record();
            assertThrows(IllegalStateException.class, record::key);
            assertThrows(IllegalStateException.class, record::value);
            assertThrows(IllegalStateException.class, record::next);
            assertThrows(IllegalStateException.class, headers[0]::key);
            assertThrows(IllegalStateException.class, headers[0]::value);
            assertThrows(IllegalStateException.class, headers[0]::next);
            assertEquals(0, record.buffer().capacity());
            assertThrows(IllegalStateException.class, tail::advance);
            tail.close();
        }

        private static void closeFromAnotherThread(Path data, boolean callsAgain) throws Exception {
            final Log log = Log.openSingleWriter(data, CONFIG);
            append(log, 2);
            readWhileClosed(log, callsAgain);
            while (!callsAgain && isMapped(data)) {
                System.gc();
            }
            assertFalse(isMapped(data));
        }

        private static void readWhileClosed(Log log, boolean callsAgain) throws Exception {
            log.releaseOwnership();
            final LogTail tail = log.tail(0).inPlace();
            assertTrue(tail.advance());
            CompletableFuture.runAsync(tail::close).thenRun(log::close).get();
            assertArrayEquals(value(0), tail.record().value());
            if (callsAgain) {
                assertThrows(IllegalStateException.class, tail::advance);
                assertThrows(IllegalStateException.class, tail.record()::value);
            }
        }

        /** A page beyond the end of a file raises the same signal as one that the disk cannot read. */
        private static void readShortenedFile(Path data, boolean isInPlace) throws Exception {
            try (Log log = Log.openSingleWriter(data, CONFIG);
                    LogTail tail = isInPlace ? log.tail(0).inPlace() : log.tail(0)) {
                append(log, 2000);
                log.flush();
                // Often enough to be compiled, where the JVM reports a fault late.
                for (int pass = 0; pass < 300; pass++) {
                    tail.seek(0);
                    readToEnd(tail);
                }
                tail.seek(0);
                // Beyond the two short reads that follow a seek.
                while (tail.position() < 20) {
                    assertTrue(tail.advance());
                }
                final byte[] content = Files.readAllBytes(firstSegment(data));
                try (RandomAccessFile file =
                        new RandomAccessFile(firstSegment(data).toFile(), "rw")) {
                    file.setLength(1024 * BATCH_BYTES);
                    assertThrows(StorageException.class, () -> readToEnd(tail));
                    assertTrue(tail.position() > 900 && tail.position() <= 1024, "position=" + tail.position());
                    file.write(content);
                }
                readToEnd(tail);
                assertEquals(2000, tail.position());
            }
        }

        private static void readToEnd(LogTail tail) {
            final RecordCursor record = tail.record();
            for (long offset = tail.position(); tail.advance(); offset++) {
                assertEquals(offset, record.offset());
                assertEquals(offset % 100 + 1, record.buffer().getByte(record.valueOffset() + VALUE_BYTES - 1));
            }
        }
    }
}
