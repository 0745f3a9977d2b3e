package io.tidemark.log;

import static io.tidemark.log.TimestampLookupTest.copy;
import static io.tidemark.log.TimestampLookupTest.files;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * D-02, ST-13, ST-35: after a clean shutdown, corrupts the derived files of the oldest, a middle and the last segment
 * in every way. Reads are unchanged, nothing is truncated, and the files are rebuilt.
 */
class IndexRepairTest {
    private static final LogConfig SMALL = Unflushed.builder()
            .segmentBytes(2048)
            .batchBytesMax(1024)
            .indexIntervalBytes(100)
            .build();
    private static final List<String> DERIVED = List.of(".index", ".timeindex", ".summary");

    @TempDir
    Path directory;

    private Path good = Path.of("");
    private List<String> records = List.of();
    private List<Long> byTime = List.of();

    /** Timestamps that go up and down, so that a wrong entry of a time index would be noticed. */
    @BeforeEach
    void writeLog() throws IOException {
        good = directory.resolve("good");
        final SplittableRandom random = new SplittableRandom(13);
        try (Log log = Log.openSingleWriter(good, SMALL)) {
            for (int i = 0; i < 80; i++) {
                final BatchBuilder batch =
                        TimestampLookupTest.timed(Compression.NONE, 20, 2L * i + random.nextInt(60), i);
                log.replica().append(batch.buffer(), 0, batch.length(), i / 20);
            }
            records = TestBatches.records(log, 0);
            byTime = byTime(log);
        }
    }

    private static List<Long> byTime(Log log) {
        final List<Long> offsets = new ArrayList<>();
        for (long timestamp = -1; timestamp < 230; timestamp++) {
            offsets.add(log.offsetForTimestamp(timestamp));
        }
        offsets.add(log.maxTimestamp());
        return offsets;
    }

    /** Ways to corrupt a file. */
    enum Corruption {
        MISSING,
        EMPTY,
        SHORT,
        LONG,
        HALF_AN_ENTRY,
        ZEROED,
        FLIPPED_FIRST,
        FLIPPED_MIDDLE,
        FLIPPED_LAST,
        HUGE_NUMBERS;

        void apply(Path file) throws IOException {
            final byte[] bytes = Files.readAllBytes(file);
            switch (this) {
                case MISSING -> Files.delete(file);
                case EMPTY -> Files.write(file, new byte[0]);
                case SHORT -> Files.write(file, Arrays.copyOf(bytes, Math.max(0, bytes.length - entryBytes(file))));
                case LONG -> Files.write(file, Arrays.copyOf(bytes, bytes.length + entryBytes(file)));
                case HALF_AN_ENTRY -> Files.write(file, Arrays.copyOf(bytes, bytes.length - 3));
                case ZEROED -> Files.write(file, new byte[bytes.length]);
                case FLIPPED_FIRST -> flip(file, bytes, 0);
                case FLIPPED_MIDDLE -> flip(file, bytes, bytes.length / 2);
                case FLIPPED_LAST -> flip(file, bytes, bytes.length - 1);
                case HUGE_NUMBERS -> {
                    Arrays.fill(bytes, (byte) 0x7f);
                    Files.write(file, bytes);
                }
            }
        }

        private static int entryBytes(Path file) {
            return file.toString().endsWith(".index") ? 8 : 12;
        }

        private static void flip(Path file, byte[] bytes, int at) throws IOException {
            bytes[at] ^= 0x01;
            Files.write(file, bytes);
        }
    }

    @ParameterizedTest
    @EnumSource(Corruption.class)
    @Tag("slow")
    void shouldServeTheSameWhenADerivedFileIsCorrupt(Corruption corruption) throws IOException {
        for (final String suffix : DERIVED) {
            final int count = files(good, suffix).size();
            for (final int which : new int[] {0, count / 2, count - 1}) {
                final Path copy = directory.resolve(corruption + suffix + which);
                copy(good, copy);
                corruption.apply(files(copy, suffix).get(which));
                assertServed(copy, suffix + " " + which);
                if (which == count - 1) {
                    assertContinues(copy, suffix + " " + which);
                }
            }
        }
    }

    // ST-13: the last segment is empty, as a truncation leaves it.
    @ParameterizedTest
    @EnumSource(Corruption.class)
    @Tag("slow")
    void shouldServeTheSameWhenADerivedFileOfAnEmptySegmentIsCorrupt(Corruption corruption) throws IOException {
        try (Log log = Log.openSingleWriter(good, SMALL)) {
            assertEquals(100, log.truncateTo(100));
            records = TestBatches.records(log, 0);
            byTime = byTime(log);
        }
        final List<Path> segments = files(good, ".log");
        assertEquals(0, Files.size(segments.get(segments.size() - 1)));
        for (final String suffix : DERIVED) {
            final Path copy = directory.resolve(corruption + suffix);
            copy(good, copy);
            final List<Path> files = files(copy, suffix);
            assertEquals(segments.size(), files.size());
            final Path last = files.get(files.size() - 1);
            if (Files.size(last) > 0 || corruption.compareTo(Corruption.LONG) <= 0) {
                corruption.apply(last);
                assertServed(copy, suffix);
                assertContinues(copy, suffix);
            }
        }
    }

    private void assertServed(Path store, String what) throws IOException {
        try (Log log = Log.openSingleWriter(store, SMALL)) {
            assertFalse(log.recoveryReport().scanned(), what);
            assertEquals(byTime, byTime(log), what);
            assertEquals(records, TestBatches.records(log, 0), what);
            for (long offset = 0; offset < log.logEndOffset(); offset += 7) {
                try (LogSlice slice = new LogSlice()) {
                    log.read(offset, 1, Long.MAX_VALUE, slice);
                    assertEquals(offset / 2 * 2, slice.baseOffset(), what);
                }
            }
        }
    }

    /** After an append and close, the rebuilt files give the same result. */
    private void assertContinues(Path store, String what) throws IOException {
        try (Log log = Log.openSingleWriter(store, SMALL)) {
            assertEquals(byTime, byTime(log), what);
            TestBatches.append(log, 9, "one more");
            assertEquals(records.size(), log.offsetForTimestamp(999), what);
        }
        try (Log log = Log.openSingleWriter(store, SMALL)) {
            assertEquals(records.size(), log.offsetForTimestamp(999), what);
            assertEquals(byTime.get(100), log.offsetForTimestamp(99), what);
        }
    }

    // ST-35: indexes swapped between two segments, from another incarnation of the log, or ahead of the data after a
    // truncation.
    @Test
    void shouldServeTheSameWhenIndexesBelongToOtherBatches() throws IOException {
        final Path swapped = directory.resolve("swapped");
        copy(good, swapped);
        for (final String suffix : DERIVED) {
            final List<Path> files = files(swapped, suffix);
            final byte[] first = Files.readAllBytes(files.get(0));
            Files.copy(files.get(1), files.get(0), StandardCopyOption.REPLACE_EXISTING);
            Files.write(files.get(1), first);
        }
        assertServed(swapped, "swapped");
        assertContinues(swapped, "swapped");

        final Path other = directory.resolve("other");
        try (Log log = Log.openSingleWriter(other, SMALL)) {
            for (int i = 0; i < 80; i++) {
                final BatchBuilder batch = TimestampLookupTest.timed(Compression.NONE, 20, 100L - i, 200L - i);
                log.replica().append(batch.buffer(), 0, batch.length(), i / 20);
            }
        }
        final Path stale = directory.resolve("stale");
        copy(good, stale);
        for (final String suffix : DERIVED) {
            for (final Path file : files(other, suffix)) {
                final Path target = stale.resolve("log-0").resolve(file.getFileName());
                if (Files.exists(target)) {
                    Files.copy(file, target, StandardCopyOption.REPLACE_EXISTING);
                }
            }
        }
        assertServed(stale, "stale");
        assertContinues(stale, "stale");
    }

    // ST-35: the index of the longer segment comes back after a truncation, with offsets that are not there any more.
    @Test
    void shouldNotTrustAnIndexThatIsAheadOfTheData() throws IOException {
        final Path cut = directory.resolve("cut");
        copy(good, cut);
        final List<Long> expected;
        final List<String> kept;
        try (Log log = Log.openSingleWriter(cut, SMALL)) {
            log.truncateTo(151);
            kept = TestBatches.records(log, 0);
            expected = byTime(log);
        }
        for (final String suffix : DERIVED) {
            for (final Path file : files(good, suffix)) {
                final Path target = cut.resolve("log-0").resolve(file.getFileName());
                Files.copy(file, target, StandardCopyOption.REPLACE_EXISTING);
            }
        }
        try (Log log = Log.openSingleWriter(cut, SMALL)) {
            assertEquals(150, log.logEndOffset());
            assertEquals(kept, TestBatches.records(log, 0));
            assertEquals(expected, byTime(log));
            TestBatches.append(log, 9, "next");
            assertEquals(150, log.offsetForTimestamp(999));
        }
    }
}
