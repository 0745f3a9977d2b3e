package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.testing.MemoryDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Random reads and changes of a standalone log: every record is delivered in order, or an error says it was not. */
@Tag("slow")
class ReaderModelTest {
    private static final long NONE = Long.MAX_VALUE;

    private record Written(int id, byte key, long timestamp) {}

    @TempDir(factory = MemoryDisk.class)
    Path root;

    private final NavigableMap<Long, Written> records = new TreeMap<>();
    /** The ids of the records that compaction was allowed to remove. */
    private final Set<Integer> superseded = new HashSet<>();

    private final List<Reader> readers = new ArrayList<>();
    private Random random;
    private LogConfig config;
    private LogStore store;
    private Log log;
    private ReadOnlyLog readOnly;
    private int ids;
    private long nowMs;

    static LongStream seeds() {
        final Long seed = Long.getLong("readers.seed");
        return seed == null
                ? LongStream.range(0, Long.getLong("readers.seeds", Boolean.getBoolean("tidemark.long") ? 64 : 8))
                : LongStream.of(seed);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void shouldDeliverEveryRecordOrReportIt(long seed) throws Exception {
        System.out.println("replay with -Dreaders.seed=" + seed);
        random = new Random(seed);
        config = Unflushed.builder()
                .segmentBytes(1024)
                .batchBytesMax(1024)
                .indexIntervalBytes(128)
                .retentionBytes(12_000)
                .cleanupPolicy(seed % 2 == 0 ? CleanupPolicy.DELETE : CleanupPolicy.COMPACT)
                .build();
        open();
        try (ReadOnlyLog other = new ReadOnlyLog(new SystemFileSystem(), root, this::nanoTime)) {
            readOnly = other;
            for (int i = 0; i < 6; i++) {
                readers.add(i < 4 ? new InProcess(i) : new OtherProcess(i));
                readers.get(i).seek(0);
            }
            for (int step = 0; step < 500; step++) {
                // Longer than a read-only tail keeps what it has read ahead.
                nowMs += 1000;
                if (random.nextBoolean()) {
                    change();
                } else {
                    use(readers.get(random.nextInt(readers.size())));
                }
            }
            loseSegment((int) (seed / 2 % 4));
        } finally {
            log.close();
        }
    }

    private long nanoTime() {
        return TimeUnit.MILLISECONDS.toNanos(nowMs);
    }

    private void open() {
        store = LogStore.open(root, LogStoreConfig.defaults(), new SystemFileSystem(), () -> nowMs, this::nanoTime);
        log = StandaloneLogs.open(store, config, false);
    }

    private long anyOffset() {
        return random.nextLong(log.logStartOffset(), log.logEndOffset() + 1);
    }

    private void change() throws IOException {
        switch (random.nextInt(50)) {
            case 0, 1, 2 -> {
                truncated(log.truncateTo(Math.max(anyOffset(), log.logEndOffset() - 20)));
                append(random.nextInt(12));
            }
            case 3 -> log.deleteRecordsBefore(Math.min(anyOffset(), anyOffset()));
            case 4, 5, 6 -> log.flush();
            case 7, 8, 9, 10 -> maintain(false);
            case 11 -> maintain(config.cleanupPolicy().compacts());
            case 12, 13 -> restart();
            case 14, 15 -> lookUp(random.nextInt(ids + 1));
            case 16, 17 -> {
                final long from = anyOffset();
                final boolean isShared = random.nextBoolean();
                expectAll(from, isShared ? log.read(from, 10_000) : readOnly.read(from, 10_000));
            }
            case 18 -> {
                if (random.nextInt(4) == 0) {
                    log.truncateFullyAndStartAt(Math.max(0, log.logEndOffset() + random.nextInt(-30, 5)));
                    records.clear();
                    truncated(log.logEndOffset());
                }
            }
            default -> append(1);
        }
    }

    private void append(int batches) {
        for (int i = 0; i < batches; i++) {
            final BatchBuilder batch =
                    new BatchBuilder(1024).compression(random.nextInt(4) == 0 ? Compression.GZIP : Compression.NONE);
            long offset = log.logEndOffset();
            for (int left = random.nextInt(4); left >= 0; left--) {
                final Written record = new Written(++ids, (byte) random.nextInt(60), ids + random.nextLong(20));
                final byte[] value = ByteBuffer.allocate(40).putInt(record.id()).array();
                batch.append(record.timestamp(), new byte[] {record.key()}, value);
                records.put(offset++, record);
            }
            log.append(batch);
        }
    }

    private void truncated(long end) {
        records.tailMap(end).clear();
        for (final Reader reader : readers) {
            reader.committed = reader.committed == NONE ? NONE : Math.min(reader.committed, end);
            if (end < reader.position) {
                reader.truncatedTo = Math.min(reader.truncatedTo, end);
            }
        }
    }

    private void maintain(boolean mustCompact) {
        final Set<Byte> keys = new HashSet<>();
        for (final Written record : records.descendingMap().values()) {
            if (!keys.add(record.key()) && config.cleanupPolicy().compacts()) {
                superseded.add(record.id());
            }
        }
        if (mustCompact) {
            log.compact();
        }
        log.maintain();
    }

    /** Closes the log, or crashes and loses the unflushed batches of the last segment. */
    private void restart() throws IOException {
        final long flushed = log.flushedOffset();
        if (random.nextBoolean()) {
            log.close();
        } else {
            store.abandon();
            final List<Path> segments = segments();
            final Path last = segments.get(segments.size() - 1);
            final ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(last));
            int at = 0;
            while (at + 12 < bytes.limit() && bytes.getInt(at + 8) > 0 && bytes.getLong(at) < flushed) {
                at += 12 + bytes.getInt(at + 8);
            }
            Files.write(last, Arrays.copyOf(bytes.array(), at));
        }
        open();
        assertTrue(log.logEndOffset() >= flushed);
        truncated(log.logEndOffset());
        readers.forEach(Reader::restart);
        append(random.nextInt(12));
    }

    private List<Path> segments() throws IOException {
        try (Stream<Path> files = Files.list(root.resolve("log-0"))) {
            return files.filter(file -> file.toString().endsWith(".log"))
                    .sorted()
                    .toList();
        }
    }

    private void lookUp(long timestamp) {
        final long found = log.offsetForTimestamp(timestamp);
        assertTrue(found == Log.NO_OFFSET || records.get(found).timestamp() >= timestamp);
        records.subMap(log.logStartOffset(), found == Log.NO_OFFSET ? NONE : found)
                .values()
                .forEach(each -> assertTrue(each.timestamp() < timestamp || superseded.contains(each.id())));
    }

    private void expectNoRecord(long from, long to) {
        assertTrue(from <= to, () -> "went back from " + from + " to " + to);
        records.subMap(from, to)
                .forEach((offset, record) -> assertTrue(superseded.contains(record.id()), "skipped offset " + offset));
    }

    private long expectNext(long position, long offset, byte[] value) {
        expectNoRecord(position, offset);
        assertNotNull(records.get(offset), "offset=" + offset);
        assertEquals(records.get(offset).id(), ByteBuffer.wrap(value).getInt(), "offset=" + offset);
        return offset + 1;
    }

    private void expectAll(long from, List<LogRecord> found) {
        long position = from;
        for (final LogRecord record : found) {
            position = expectNext(position, record.offset(), record.value());
        }
        expectNoRecord(position, NONE);
    }

    private void use(Reader reader) throws InterruptedException {
        final int choice = random.nextInt(12);
        if (choice == 0) {
            reader.seek(anyOffset());
        } else if (choice == 1) {
            reader.restart();
        } else if (choice < 4) {
            reader.commit();
        } else if (reader.truncatedTo != NONE || reader.position < log.logStartOffset()) {
            final OffsetOutOfRangeException error =
                    assertThrows(OffsetOutOfRangeException.class, choice < 8 ? reader::next : reader::advance);
            assertEquals(reader.truncatedTo, error.truncationOffset().orElse(NONE));
            assertEquals(Math.min(reader.position, reader.truncatedTo), reader.reportedPosition());
            if (random.nextBoolean()) {
                reader.seek(Math.min(Math.max(reader.reportedPosition(), log.logStartOffset()), log.logEndOffset()));
            }
        } else {
            read(reader, choice);
        }
    }

    private void read(Reader reader, int choice) throws InterruptedException {
        final boolean isAtEnd;
        if (choice < 6) {
            final Optional<LogRecord> record = reader.next();
            record.ifPresent(each -> reader.accept(each.offset(), each.value()));
            isAtEnd = record.isEmpty();
        } else if (choice < 9) {
            // Stops on a record, so that later changes meet a cursor that is in use.
            int left = 1 + random.nextInt(20);
            while (left > 0 && reader.advance()) {
                left--;
            }
            isAtEnd = left > 0;
        } else {
            isAtEnd = pollWithFailures(reader);
        }
        expectNoRecord(reader.position, reader.reportedPosition());
        reader.position = reader.reportedPosition();
        if (isAtEnd) {
            expectNoRecord(reader.position, Math.max(reader.position, reader.visibleEnd()));
        }
    }

    private boolean pollWithFailures(Reader reader) throws InterruptedException {
        final int recordsMax = 1 + random.nextInt(100);
        try {
            final RecordHandler handler = record -> {
                switch (random.nextInt(100)) {
                    case 0 -> throw new UnsupportedOperationException("handler");
                    case 1 -> throw new StackOverflowError("handler");
                    default -> reader.accept(record.offset(), record.value());
                }
            };
            return reader.poll(handler, recordsMax) < recordsMax;
        } catch (final UnsupportedOperationException | StackOverflowError e) {
            assertEquals("handler", e.getMessage());
            return false;
        }
    }

    /** Deletes the first, a middle or the last segment of a closed log, or a middle one after a crash. */
    private void loseSegment(int kind) throws IOException {
        append(30);
        log.flush();
        final long start = log.logStartOffset();
        if (kind == 3) {
            store.abandon();
        } else {
            log.close();
        }
        final List<Path> files = segments();
        final int last = files.size() - 1;
        Files.delete(files.get(kind == 0 ? 0 : kind == 2 ? last : random.nextInt(1, last)));
        try (ReadOnlyLog fresh = Log.openReadOnly(root)) {
            assertThrows(CorruptLogException.class, () -> fresh.read(fresh.logStartOffset(), 10_000));
            assertThrows(CorruptLogException.class, () -> readOnly.read(start, 10_000));
        }
        assertThrows(CorruptLogException.class, () -> {
            open();
            log.read(start, 10_000);
        });
    }

    /** A tail and what the model expects of it. */
    private abstract class Reader {
        final boolean isFlushedOnly;
        long position;
        long truncatedTo = NONE;
        long committed = NONE;

        Reader(int number) {
            isFlushedOnly = number % 2 == 1;
        }

        void accept(long offset, byte[] value) {
            assertFalse(isFlushedOnly && offset >= log.flushedOffset(), "not flushed: offset=" + offset);
            position = expectNext(position, offset, value);
        }

        boolean accept(RecordCursor record) {
            accept(record.offset(), record.value());
            return true;
        }

        void seek(long offset) {
            position = offset;
            truncatedTo = NONE;
            openAt(offset);
        }

        abstract void openAt(long offset);

        abstract void restart();

        abstract void commit();

        abstract long visibleEnd();

        abstract long reportedPosition();

        abstract Optional<LogRecord> next() throws InterruptedException;

        abstract boolean advance();

        abstract int poll(RecordHandler handler, int recordsMax) throws InterruptedException;
    }

    private final class InProcess extends Reader {
        private final String name;
        private LogTail tail;

        InProcess(int number) {
            super(number);
            name = "reader-" + number;
        }

        @Override
        void openAt(long offset) {
            // The next commit of this name may be anywhere, as after a new named tail.
            log.positions().tail(name).close();
            log.positions().commit(name, 0);
            committed = 0;
            if (isFlushedOnly) {
                use(log.tail(offset));
            } else {
                log.positions().commit(name, offset);
                committed = offset;
                use(log.positions().tail(name));
            }
        }

        private void use(LogTail next) {
            if (tail != null) {
                tail.close();
            }
            tail = isFlushedOnly ? next.flushedOnly() : next;
            tail = random.nextBoolean() ? tail.inPlace() : tail;
        }

        @Override
        void restart() {
            assertEquals(OptionalLong.of(committed), log.positions().committed(name));
            position = committed;
            truncatedTo = NONE;
            use(log.positions().tail(name));
        }

        @Override
        void commit() {
            if (truncatedTo != NONE && !isFlushedOnly) {
                // An offset that the application took before the truncation.
                assertThrows(
                        OffsetOutOfRangeException.class, () -> log.positions().commit(name, position));
            }
            log.positions().commit(name, tail.position());
            committed = Math.min(position, truncatedTo);
            assertEquals(OptionalLong.of(committed), log.positions().committed(name));
        }

        @Override
        long visibleEnd() {
            return isFlushedOnly ? log.flushedOffset() : NONE;
        }

        @Override
        long reportedPosition() {
            return tail.position();
        }

        @Override
        Optional<LogRecord> next() throws InterruptedException {
            return tail.next(Duration.ZERO);
        }

        @Override
        boolean advance() {
            return tail.advance() && accept(tail.record());
        }

        @Override
        int poll(RecordHandler handler, int recordsMax) throws InterruptedException {
            return tail.poll(handler, recordsMax, Duration.ZERO);
        }
    }

    private final class OtherProcess extends Reader {
        private ReadOnlyTail tail;

        OtherProcess(int number) {
            super(number);
        }

        @Override
        void openAt(long offset) {
            use(readOnly.tail(offset));
        }

        private void use(ReadOnlyTail next) {
            tail = isFlushedOnly ? next.flushedOnly() : next;
        }

        @Override
        void restart() {
            if (random.nextBoolean()) {
                commit();
            }
        }

        @Override
        void commit() {
            tail.close();
            use(readOnly.resume(tail.bookmark()));
        }

        @Override
        long visibleEnd() {
            return isFlushedOnly ? 0 : NONE;
        }

        @Override
        long reportedPosition() {
            return tail.position();
        }

        @Override
        Optional<LogRecord> next() throws InterruptedException {
            return tail.next(Duration.ZERO);
        }

        @Override
        boolean advance() {
            return tail.advance() && accept(tail.record());
        }

        @Override
        int poll(RecordHandler handler, int recordsMax) throws InterruptedException {
            return tail.poll(handler, recordsMax, Duration.ZERO);
        }
    }
}
