package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.SmallLog.Stored;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.testing.MemoryDisk;
import io.tidemark.testing.Sampled;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.LongConsumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Every way to read gives the records at their offsets or an error, whatever has changed in a closed segment. */
class CorruptReadTest {
    private static final long SEED = Long.getLong("tidemark.seed", 1);
    private static final int CASES =
            Integer.getInteger("tidemark.corruptReads", Boolean.getBoolean("tidemark.long") ? 500 : 10);
    private static final LogConfig.Builder CONFIG =
            Unflushed.builder().segmentBytes(1536).batchBytesMax(1024).indexIntervalBytes(300);

    @TempDir(factory = MemoryDisk.class)
    Path root;

    private final Map<Path, byte[]> original = new HashMap<>();
    private List<Stored> batches;
    private List<Long> offsets;
    private long end;

    private interface Reader {
        void read(long from, LongConsumer offsets);
    }

    private void write(boolean isCompacted, long start) throws IOException {
        final LogConfig config = CONFIG.build().toBuilder()
                .cleanupPolicy(isCompacted ? CleanupPolicy.COMPACT : CleanupPolicy.DELETE)
                .build();
        try (Log log = Log.openSingleWriter(root, config)) {
            for (int i = 0; i < 45; i++) {
                SmallLog.append(log, i % 5 == 4 ? 3 : 1, i % 3 == 1 ? "old" : "k" + i);
            }
            if (isCompacted) {
                log.compact();
            }
            SmallLog.append(log, 1, "last");
            log.deleteRecordsBefore(start);
            end = log.logEndOffset();
            offsets = SmallLog.offsets(log.read(start, 1000));
        }
        batches = SmallLog.batches(root);
        batches.removeIf(
                batch -> batch.file().equals(batches.get(batches.size() - 1).file()));
        for (final Path file : SmallLog.files(root, "")) {
            original.put(file, Files.readAllBytes(file));
        }
    }

    private void restore() throws IOException {
        for (final Path file : SmallLog.files(root, "")) {
            Files.delete(file);
        }
        for (final Map.Entry<Path, byte[]> file : original.entrySet()) {
            Files.write(file.getKey(), file.getValue());
        }
    }

    private static void deliver(RecordCursor record, LongConsumer offsets) {
        assertEquals(SmallLog.offsetIn(record.value()), record.offset(), "a record has moved");
        offsets.accept(record.offset());
    }

    private static Reader tails(Log log, boolean isInPlace) {
        return (from, offsets) -> {
            try (LogTail tail = isInPlace ? log.tail(from).inPlace() : log.tail(from)) {
                while (tail.advance()) {
                    deliver(tail.record(), offsets);
                }
            }
        };
    }

    /** Like a consumer, which verifies checksums but cannot verify offsets. */
    private static Reader slices(Log log, int maxBytes) {
        return (from, offsets) -> {
            final RecordBatch batch = new RecordBatch();
            try (LogSlice slice = new LogSlice()) {
                for (long next = from; log.read(next, maxBytes, Long.MAX_VALUE, slice); next = slice.nextOffset()) {
                    final int limit = slice.index() + slice.length();
                    for (int at = slice.index(); at < limit; at += batch.sizeInBytes()) {
                        batch.wrap(slice.buffer(), at, limit - at).ensureValid();
                        final RecordCursor records = batch.records();
                        while (records.next()) {
                            deliver(records, records.offset() < from ? offset -> {} : offsets);
                        }
                    }
                }
            } catch (final InvalidBatchException e) {
                throw new CorruptLogException("the consumer rejects a batch", e);
            }
        };
    }

    /** Reads in every way from every offset. From {@code intactFrom} on there must be no error. */
    private void check(String what, long start, long intactFrom) {
        try (ReadOnlyLog readOnly = Log.openReadOnly(root)) {
            check(what + ", read-only", start, intactFrom, (from, offsets) -> {
                try (ReadOnlyTail tail = readOnly.tail(from)) {
                    while (tail.advance()) {
                        deliver(tail.record(), offsets);
                    }
                }
            });
        }
        final Log opened;
        try {
            opened = Log.open(root);
        } catch (final CorruptLogException e) {
            assertTrue(intactFrom > start, what + ": " + e);
            return;
        }
        try (Log log = opened) {
            check(what + ", slices", start, intactFrom, slices(log, 1 << 20));
            check(what + ", small slices", start, intactFrom, slices(log, 300));
            check(what + ", in place", start, intactFrom, tails(log, true));
            check(what + ", tail", start, intactFrom, tails(log, false));
            for (long time = start; time < end; time++) {
                try {
                    assertEquals(offsetsFrom(time).get(0), log.offsetForTimestamp(time), what + ", time " + time);
                } catch (final CorruptLogException e) {
                    assertTrue(intactFrom > start, what + ", time " + time + ": " + e);
                }
            }
        }
    }

    private List<Long> offsetsFrom(long from) {
        return offsets.stream().filter(offset -> offset >= from).toList();
    }

    private void check(String what, long start, long intactFrom, Reader reader) {
        for (long from = start; from < end; from++) {
            final List<Long> expected = offsetsFrom(from);
            final List<Long> read = new ArrayList<>();
            final String place = what + ", from " + from + ", replay with -Dtidemark.seed=" + SEED;
            try {
                reader.read(from, read::add);
                assertEquals(expected, read, place);
            } catch (final CorruptLogException e) {
                assertTrue(from < intactFrom, place + ": " + e);
                assertEquals(expected.subList(0, read.size()), read, place);
                assertFalse(e.getMessage().contains("another replica"), e.getMessage());
            } catch (final AssertionError e) {
                throw new AssertionError(place, e);
            }
        }
    }

    /** Whether no neighbour objects to the batch's new base offset. */
    private boolean staysWithinGaps(int number, long base) {
        final Stored batch = batches.get(number);
        final long previousEnd = number == 0 ? 0 : batches.get(number - 1).endOffset();
        if (number + 1 == batches.size() || batches.get(number + 1).position() == 0) {
            return base == previousEnd;
        }
        return base >= previousEnd
                && base + batch.endOffset() - batch.baseOffset()
                        <= batches.get(number + 1).baseOffset();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("slow")
    @Sampled
    void shouldNoticeAChangedHeader(boolean isCompacted) throws IOException {
        write(isCompacted, 0);
        final SplittableRandom random = new SplittableRandom(SEED);
        // The low byte of the base offset is the hardest to notice.
        final int[] indexes = {7, 7, 7, 7, 7, 6, 2, 0, 11, 11, 10, 8, 16, 26, 23, 42, 60};
        for (int i = 0; i < CASES; i++) {
            final int number = random.nextInt(batches.size());
            final Stored batch = batches.get(number);
            final int index = indexes[random.nextInt(indexes.length)];
            final int bit = random.nextInt(8);
            if (index == 7 && staysWithinGaps(number, batch.baseOffset() ^ (1 << bit))) {
                continue;
            }
            restore();
            batch.flip(index, bit);
            final boolean hasIndexes = random.nextBoolean();
            for (final Path file : SmallLog.files(root, hasIndexes ? ".none" : "index")) {
                Files.delete(file);
            }
            // After a gap, the next batch may be in doubt too, and so is the gap after that.
            final long intactFrom = !isCompacted
                    ? batch.endOffset()
                    : number + 2 < batches.size() ? batches.get(number + 2).baseOffset() : end - 1;
            final boolean mayHideBatches = index == 10 || index == 11;
            check(
                    batch + ", byte " + index + ", bit " + bit + ", indexes " + hasIndexes,
                    0,
                    mayHideBatches ? end - 1 : intactFrom);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("slow")
    void shouldNoticeASegmentThatIsCutOrRemoved(boolean isCompacted) throws IOException {
        write(isCompacted, 0);
        final Path file = SmallLog.files(root, ".log").get(1);
        final Stored second = batches.stream()
                .filter(batch -> batch.file().equals(file) && batch.position() > 0)
                .findFirst()
                .orElseThrow();
        for (final int size : new int[] {-1, 0, second.position(), second.position() + 70}) {
            restore();
            Files.delete(file);
            if (size >= 0) {
                Files.write(file, Arrays.copyOf(original.get(file), size));
            }
            check("size " + size, 0, end - 1);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {".index", ".timeindex", ".summary"})
    @Tag("slow")
    void shouldGiveTheSameResultsWithAnyDerivedFile(String suffix) throws IOException {
        write(suffix.equals(".index"), 0);
        final List<Path> files = SmallLog.files(root, suffix);
        final byte[] bytes = original.get(files.get(0));
        final SplittableRandom random = new SplittableRandom(SEED);
        for (int i = 0; i < 1 + CASES / 8; i++) {
            restore();
            final int at = random.nextInt(bytes.length);
            final byte[] changed = bytes.clone();
            changed[at] ^= (byte) (1 << random.nextInt(8));
            final byte[][] choices = {changed, Arrays.copyOf(bytes, at), original.get(files.get(1)), new byte[0]};
            Files.write(files.get(0), choices[i < choices.length ? i : random.nextInt(2)]);
            check(suffix + ", case " + i, 0, 0);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {6, 7, 11, 16, 26, 100})
    @Tag("slow")
    void shouldIgnoreCorruptionBelowTheLogStart(int index) throws IOException {
        write(false, 8);
        for (final Stored batch : List.of(batches.get(0), batches.get(5))) {
            restore();
            batch.flip(index, 1);
            check(batch + ", byte " + index, 8, 8);
        }
    }

    @Test
    void shouldIgnoreZerosBelowTheLogStart() throws IOException {
        write(false, 8);
        final byte[] bytes = original.get(batches.get(0).file()).clone();
        Arrays.fill(bytes, 200, batches.get(6).position(), (byte) 0);
        Files.write(batches.get(0).file(), bytes);
        check("zeros", 8, 8);
    }

    @Test
    void shouldNoticeAnOffsetThatChangesAfterItsAppend() throws IOException {
        try (Log log = Unflushed.open(root)) {
            for (int i = 0; i < 100; i++) {
                SmallLog.append(log, 1, "k");
            }
            log.flush();
            try (RandomAccessFile file =
                    new RandomAccessFile(SmallLog.files(root, ".log").get(0).toFile(), "rw")) {
                for (final int offset : new int[] {99, 50, 0}) {
                    file.seek(128L * offset + BatchDescriptor.BASE_OFFSET);
                    file.writeLong(offset + 256);
                    final List<Long> read = new ArrayList<>();
                    assertThrows(
                            CorruptLogException.class, () -> tails(log, false).read(0, read::add));
                    assertEquals(LongStream.range(0, offset).boxed().toList(), read);
                    assertThrows(
                            CorruptLogException.class,
                            () -> Log.openReadOnly(root).read(0, 1000));
                }
            }
        }
    }
}
