package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.memory.Buffers;
import io.tidemark.testing.MemoryDisk;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.stream.LongStream;
import org.agrona.DirectBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Cursors and copies show what was written, for random batches of every kind. {@link ReaderModelTest} changes the log
 * during the reads.
 */
@Tag("slow")
class TailCursorTest {
    private static final int[] LENGTHS = {-1, 0, 1, 63, 64, 100, 1024, 8191, 8192, 20_000};

    @TempDir(factory = MemoryDisk.class)
    Path root;

    private final NavigableMap<Long, String> written = new TreeMap<>();
    private final BatchBuilder builder = new BatchBuilder(2 << 20);
    private Random random;

    static LongStream seeds() {
        final Long seed = Long.getLong("cursor.seed");
        return seed == null
                ? LongStream.range(0, Long.getLong("cursor.seeds", Boolean.getBoolean("tidemark.long") ? 12 : 2))
                : LongStream.of(seed);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void shouldShowTheSameRecordsAsTheCopyingApi(long seed) throws InterruptedException {
        System.out.println("replay with -Dcursor.seed=" + seed);
        random = new Random(seed);
        final LogConfig config = Unflushed.builder()
                .segmentBytes(1 << 20)
                .cleanupPolicy(CleanupPolicy.COMPACT)
                .build();
        try (Log log = Log.openSingleWriter(root, config)) {
            appendBatches(log);
            compare(log);
        }
        try (Log log = Log.openSingleWriter(root, config)) {
            appendBatches(log);
            compare(log);
            log.compact();
            final List<Long> kept = log.read(0, Integer.MAX_VALUE).stream()
                    .map(LogRecord::offset)
                    .toList();
            assertTrue(written.keySet().retainAll(kept));
            compare(log);
        }
    }

    private void appendBatches(Log log) {
        for (int i = 0; i < 100; i++) {
            final boolean isTransactional = random.nextInt(10) == 0;
            final boolean isAborted = isTransactional && random.nextBoolean();
            final Compression codec = Compression.ofId(Math.max(0, random.nextInt(-8, 5)));
            builder.compression(codec)
                    .transactional(isTransactional)
                    .control(false)
                    .reset();
            final long base = log.logEndOffset() + Math.max(0, random.nextInt(-20, 5));
            final int count = random.nextInt(10) == 0 ? 70 : random.nextInt(1, 4);
            for (int number = 0; number < count; number++) {
                final String text = appendRecord(base + number);
                if (!isAborted) {
                    written.put(base + number, text);
                }
            }
            final boolean hasProducer = isTransactional || random.nextInt(4) == 0;
            store(log, base, hasProducer ? base : -1, hasProducer ? 0 : -1);
            if (isTransactional) {
                builder.compression(Compression.NONE).control(true).reset();
                builder.append(0, new byte[] {0, 0, 0, (byte) (isAborted ? 0 : 1)}, new byte[6]);
                store(log, log.logEndOffset(), base, -1);
            }
        }
    }

    private void store(Log log, long base, long producer, int sequence) {
        final byte[] batch = new byte[builder.build(producer, (short) (producer < 0 ? -1 : 0), sequence)];
        builder.buffer().getBytes(0, batch);
        TestBatches.appendReplicated(log, TestBatches.replicated(base, 0, Buffers.wrap(batch)));
    }

    private String appendRecord(long offset) {
        final long timestamp = random.nextLong(1L << random.nextInt(1, 60));
        final byte[] key = bytes(LENGTHS[random.nextInt(6)]);
        final byte[] value = bytes(random.nextInt(300) == 0 ? 150_000 : LENGTHS[random.nextInt(LENGTHS.length)]);
        final RecordHeaders headers = new RecordHeaders();
        String text = text(offset, timestamp, key, value);
        for (int left = random.nextInt(-4, 4); left > 0; left--) {
            final byte[] header = bytes(LENGTHS[random.nextInt(6)]);
            headers.add("h" + left, header);
            text += " h" + left + "=" + text(header);
        }
        builder.append(timestamp, key, value, headers);
        return text;
    }

    private byte[] bytes(int length) {
        if (length < 0) {
            return null;
        }
        final byte[] bytes = new byte[length];
        for (int i = 0; i < length; i += 1 + i / 8) {
            bytes[i] = (byte) random.nextInt();
        }
        return bytes;
    }

    private void compare(Log log) throws InterruptedException {
        try (LogTail checked = log.tail(0);
                LogTail inPlace = log.tail(0).inPlace();
                ReadOnlyLog other = Log.openReadOnly(root);
                ReadOnlyTail readOnly = other.tail(0)) {
            for (int pass = 0; pass < 6; pass++) {
                final long from = pass == 3 ? log.logStartOffset() : random.nextLong(log.logEndOffset());
                final int most = pass == 3 ? Integer.MAX_VALUE : random.nextInt(1, 200);
                final List<String> expected =
                        written.tailMap(from).values().stream().limit(most).toList();
                assertEquals(
                        expected,
                        log.read(from, most).stream().map(TailCursorTest::text).toList());
                for (final LogTail tail : List.of(inPlace, checked, inPlace)) {
                    tail.seek(from);
                    assertEquals(expected, readMixed(tail, most));
                }
                readOnly.seek(from);
                assertEquals(expected, read(readOnly::advance, readOnly.record(), most));
            }
            inPlace.seek(log.logEndOffset());
            assertFalse(inPlace.advance(Duration.ofMillis(1)));
            readOnly.seek(log.logEndOffset());
            assertFalse(readOnly.advance(Duration.ofMillis(1)));
        }
    }

    private List<String> readMixed(LogTail tail, int most) throws InterruptedException {
        final List<String> found = new ArrayList<>();
        for (int before = -1; before < found.size() && found.size() < most; ) {
            before = found.size();
            final int count = Math.min(most - before, random.nextInt(1, 30));
            switch (random.nextInt(3)) {
                case 0 -> tail.next(Duration.ZERO).ifPresent(record -> found.add(text(record)));
                case 1 -> tail.poll(record -> found.add(text(record)), count, Duration.ZERO);
                default -> found.addAll(read(tail::advance, tail.record(), count));
            }
        }
        return found;
    }

    private static List<String> read(BooleanSupplier advance, RecordCursor record, int most) {
        final List<String> found = new ArrayList<>();
        while (found.size() < most && advance.getAsBoolean()) {
            found.add(text(record));
        }
        return found;
    }

    private static String text(RecordCursor record) {
        String text = text(
                record.offset(),
                record.timestamp(),
                copy(record.buffer(), record.keyOffset(), record.keyLength()),
                copy(record.buffer(), record.valueOffset(), record.valueLength()));
        for (final HeaderCursor header = record.headers(); header.next(); ) {
            text += " " + header.key() + "=" + text(copy(header.buffer(), header.valueOffset(), header.valueLength()));
        }
        return text;
    }

    private static byte[] copy(DirectBuffer buffer, int index, int length) {
        if (length < 0) {
            return null;
        }
        final byte[] bytes = new byte[length];
        buffer.getBytes(index, bytes);
        return bytes;
    }

    private static String text(LogRecord record) {
        String text = text(
                record.offset(),
                record.timestampMs(),
                record.key().orElse(null),
                record.hasValue() ? record.value() : null);
        for (final LogRecord.Header header : record.headers()) {
            text += " " + header.key() + "=" + text(header.value());
        }
        return text;
    }

    private static String text(long offset, long timestamp, byte[] key, byte[] value) {
        return offset + "@" + timestamp + " " + text(key) + " " + text(value);
    }

    private static String text(byte[] bytes) {
        return bytes == null ? "null" : bytes.length + "#" + Arrays.hashCode(bytes);
    }
}
