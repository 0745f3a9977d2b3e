package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.SampleLog.Batch;
import io.tidemark.log.SampleLog.Stop;
import io.tidemark.log.io.fake.FaultyFileSystem;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.logging.Logger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Changes each byte of each file of a {@link SampleLog}, cuts each file at each length, and removes each file or
 * replaces it by an older copy. Every reader must get all records or an error, and salvage must keep all records
 * outside the damaged batches. {@link Case#isUndetectable} has the exceptions that the format forces.
 */
@Tag("slow")
class DamageTest {
    private static final boolean IS_WHOLE = Boolean.getBoolean("tidemark.long");
    private static final long SEED = Long.getLong("tidemark.damage.seed", 1);
    private static final int SAMPLE_ONE_IN = Integer.getInteger("tidemark.damage.oneIn", 80);

    @ParameterizedTest
    @CsvSource({"CLOSE,false", "CLOSE,true", "KILL,false", "KILL,true", "POWER_FAILURE,false", "POWER_FAILURE,true"})
    void shouldDeliverEveryFlushedRecordOrAnError(Stop stop, boolean isCompacted) throws IOException {
        System.out.println("replay with -Dtidemark.damage.seed=" + SEED);
        final Logger logger = Logger.getLogger("io.tidemark.log");
        logger.setUseParentHandlers(false);
        try {
            final SampleLog sample = new SampleLog(stop, isCompacted);
            assertTrue(sample.batches().stream().map(Batch::file).distinct().count() >= 3, "several segments");
            final SplittableRandom random = new SplittableRandom(SEED);
            final List<String> failures = new ArrayList<>();
            sample.files.forEach((name, bytes) -> damage(sample, name, bytes, random, failures));
            assertEquals(
                    List.of(),
                    failures.subList(0, Math.min(12, failures.size())),
                    failures.size() + " cases failed, seed=" + SEED);
        } finally {
            logger.setUseParentHandlers(true);
        }
    }

    private static void damage(
            SampleLog sample, String name, byte[] bytes, SplittableRandom random, List<String> failures) {
        new Case(sample, name, "removed", null).run(failures);
        for (final Map<String, byte[]> older : sample.older) {
            if (older.containsKey(name) && !Arrays.equals(older.get(name), bytes)) {
                new Case(sample, name, "older copy " + sample.older.indexOf(older), older.get(name)).run(failures);
            }
        }
        // Nothing reads the content of the reserve.
        final int length = name.startsWith("tidemark.reserve/") ? 1 : bytes.length;
        final List<Batch> batches = sample.batches().stream()
                .filter(batch -> batch.file().equals(name))
                .toList();
        // Every sample raises each epoch and the last base offset. It also cuts the last byte of each batch,
        // before which a batch in a value can end.
        final List<Integer> epochBytes =
                batches.stream().map(batch -> batch.position() + 14).toList();
        final List<Integer> lastBytes = batches.stream()
                .map(batch -> batch.position() + batch.size() - 1)
                .toList();
        final int lastBase =
                batches.isEmpty() ? -1 : batches.get(batches.size() - 1).position() + 3;
        for (int at = 0; at < length; at++) {
            final byte[] changed = bytes.clone();
            final int mask = random.nextBoolean() ? 1 << random.nextInt(8) : random.nextInt(1, 256);
            changed[at] = (byte) (changed[at] ^ mask);
            if (random.nextInt(SAMPLE_ONE_IN) == 0 || IS_WHOLE || epochBytes.contains(at) || at == lastBase) {
                new Case(sample, name, "byte " + at + " xor " + mask, changed).run(failures);
            }
            if (random.nextInt(SAMPLE_ONE_IN) == 0 || IS_WHOLE || at == 0 || lastBytes.contains(at)) {
                new Case(sample, name, "cut at " + at, Arrays.copyOf(bytes, at)).run(failures);
            }
        }
    }

    /** One damaged file. */
    private static final class Case {
        private final SampleLog sample;
        private final String name;
        private final String what;
        private final byte[] content;
        private final Map<String, byte[]> files;
        private final List<Batch> batches;
        private final List<Batch> damaged = new ArrayList<>();

        Case(SampleLog sample, String name, String what, byte[] content) {
            this.sample = sample;
            this.name = name;
            this.what = what;
            this.content = content;
            files = new TreeMap<>(sample.files);
            files.compute(name, (key, before) -> content);
            batches = sample.batches();
            for (final Batch batch : batches) {
                final int end = batch.position() + batch.size();
                if (batch.file().equals(name)
                        && (content == null
                                || content.length < end
                                || !Arrays.equals(
                                        content,
                                        batch.position(),
                                        end,
                                        sample.files.get(name),
                                        batch.position(),
                                        end))) {
                    damaged.add(batch);
                }
            }
        }

        void run(List<String> failures) {
            if (isUndetectable()) {
                return;
            }
            String step = "open";
            try (Warnings warnings = new Warnings()) {
                checkOpen(warnings);
                step = "read-only";
                checkReadOnly();
                step = "salvage";
                checkSalvage();
            } catch (final AssertionError | RuntimeException | IOException e) {
                failures.add("\n" + sample + ", " + name + ", " + what + ", " + step + ": " + e);
            }
        }

        private boolean isUndetectable() {
            return isMovedWithinGap() || isOlderThanCompaction();
        }

        /** No checksum covers a base offset, so a batch can move within the gap that compaction left around it. */
        private boolean isMovedWithinGap() {
            if (!sample.isCompacted || damaged.size() != 1 || !what.startsWith("byte")) {
                return false;
            }
            final Batch batch = damaged.get(0);
            final int index = batches.indexOf(batch);
            final long base = ByteBuffer.wrap(content).getLong(batch.position());
            final long from = index == 0 ? 0 : batches.get(index - 1).nextOffset();
            final long to = index == batches.size() - 1
                    ? sample.endOffset
                    : batches.get(index + 1).baseOffset();
            return base != batch.baseOffset() && base >= from && base <= to - (batch.nextOffset() - batch.baseOffset());
        }

        /** A segment from before a compaction is a valid one, with records that have been superseded since. */
        private boolean isOlderThanCompaction() {
            return sample.isCompacted && name.endsWith(".log") && what.startsWith("older");
        }

        /** A power failure can lose the evidence of the last flushes. Their damage then looks like a torn tail. */
        private boolean mayLookTorn() {
            return sample.stop == Stop.POWER_FAILURE
                    && !damaged.isEmpty()
                    && damaged.get(0).baseOffset() >= sample.checkpointedOffset;
        }

        private void checkOpen(Warnings warnings) throws IOException {
            final FaultyFileSystem disk = sample.diskWith(files);
            final Log log;
            try {
                log = SampleLog.open(sample.store(disk), SampleLog.CONFIG);
            } catch (final StorageException e) {
                assertFalse(damagesOnlyDeletedRecords(), "deleted records block the open: " + e);
                assertFalse(e.getMessage().matches("(?s).*(replica|empty the).*"), e.getMessage());
                final Map<String, byte[]> after = SampleLog.read(disk, SampleLog.DIRECTORY);
                files.forEach((file, bytes) -> assertTrue(
                        Arrays.equals(bytes, after.get(file)) || !damagesRecords(), "a failed open changed " + file));
                return;
            }
            try (log) {
                NavigableMap<Long, String> expected = sample.records;
                if (mayLookTorn() && log.logEndOffset() < sample.endOffset) {
                    expected = expected.headMap(damaged.get(0).baseOffset(), false);
                    assertTrue(!what.startsWith("byte") || warnings.count("tidemark.cut") == 1, "the cut is reported");
                } else {
                    assertEquals(sample.endOffset, log.logEndOffset(), "log end");
                }
                assertEquals(sample.startOffset, log.logStartOffset(), "log start");
                checkReads(log, expected);
                try {
                    assertTrue(sample.positions.equals(log.positions().all()) || isNewestPositionWrite(), "positions");
                } catch (final CorruptLogException e) {
                    assertEquals("tidemark.positions", name);
                }
                assertEquals(LogConfig.UNLIMITED, log.config().retentionBytes(), "stale settings apply");
            }
        }

        /** Only the next batch shows where a corrupt one ends, since compaction may have left a gap between them. */
        private boolean damagesOnlyDeletedRecords() {
            final int next = damaged.isEmpty() ? batches.size() : batches.indexOf(damaged.get(damaged.size() - 1)) + 1;
            return next < batches.size() && batches.get(next).baseOffset() <= sample.startOffset;
        }

        private boolean damagesRecords() {
            return name.endsWith(".log");
        }

        /** The same holds for the last commit before a power failure. */
        private boolean isNewestPositionWrite() {
            return sample.stop == Stop.POWER_FAILURE
                    && name.equals("tidemark.positions")
                    && what.equals("older copy 1");
        }

        private void checkReads(Log log, NavigableMap<Long, String> expected) {
            for (final boolean isInPlace : new boolean[] {false, true}) {
                try (LogTail tail = isInPlace ? log.tail(sample.startOffset).inPlace() : log.tail(sample.startOffset)) {
                    checkSequence(
                            expected, () -> next(() -> tail.next(Duration.ZERO).orElse(null)));
                }
            }
            for (long offset = sample.startOffset; offset < log.logEndOffset(); offset++) {
                final long from = offset;
                checkRecord(
                        expected.ceilingEntry(from),
                        () -> log.read(from, 1).stream().findFirst().orElse(null));
            }
        }

        private void checkReadOnly() {
            // It runs no recovery, so the end of the log and its start are the writer's to check.
            if (!damagesRecords() || !what.startsWith("byte") || sample.stop == Stop.POWER_FAILURE) {
                return;
            }
            try (ReadOnlyLog log = new ReadOnlyLog(sample.diskWith(files), SampleLog.DIRECTORY, () -> 0);
                    ReadOnlyTail tail = log.tail(sample.startOffset)) {
                checkSequence(
                        sample.records,
                        () -> next(() -> tail.next(Duration.ZERO).orElse(null)));
            } catch (final StorageException e) {
                assertTrue(damagesRecords(), e.toString());
            }
        }

        private void checkSequence(NavigableMap<Long, String> expected, Supplier<LogRecord> reader) {
            for (final Map.Entry<Long, String> entry : expected.entrySet()) {
                if (!checkRecord(entry, reader)) {
                    return;
                }
            }
            checkRecord(null, reader);
        }

        /** Returns false after an error, which only a damaged segment may cause. */
        private boolean checkRecord(Map.Entry<Long, String> expected, Supplier<LogRecord> reader) {
            try {
                final LogRecord record = reader.get();
                assertEquals(expected, record == null ? null : Map.entry(record.offset(), SampleLog.textOf(record)));
                return true;
            } catch (final StorageException | InvalidBatchException e) {
                assertTrue(damagesRecords(), "a derived file causes " + e);
                return false;
            }
        }

        private void checkSalvage() throws IOException {
            final FaultyFileSystem disk = sample.diskWith(files);
            final SalvageReport preview = SampleLog.salvage(disk, true);
            final SalvageReport report = SampleLog.salvage(disk, false);
            assertEquals(preview.lostRanges(), report.lostRanges());
            assertEquals(List.of(), SampleLog.salvage(disk, true).problems(), "problems after salvage");
            final Map<String, byte[]> salvaged = SampleLog.read(disk, SampleLog.DIRECTORY);
            if (damagesRecords() && what.startsWith("byte") && !report.isIntact()) {
                assertTrue(Arrays.equals(content, salvaged.get(name + ".damaged")), "the original is kept");
            }
            final Map<Long, String> found = new TreeMap<>();
            final List<SalvageReport.LostRange> told = new ArrayList<>();
            try (Log log = SampleLog.open(sample.store(disk), SampleLog.CONFIG);
                    LogTail tail = log.tail(log.logStartOffset())) {
                readAll(tail, found, told);
                assertTrue(
                        log.logEndOffset() == sample.endOffset
                                || (sample.stop == Stop.POWER_FAILURE
                                        && log.logEndOffset() >= sample.checkpointedOffset),
                        "log end " + log.logEndOffset());
                log.positions()
                        .all()
                        .forEach((reader, offset) ->
                                assertTrue(offset <= sample.positions.getOrDefault(reader, offset)));
                for (final Map.Entry<Long, String> record : sample.records.entrySet()) {
                    final long offset = record.getKey();
                    final String text = found.remove(offset);
                    if (text == null) {
                        assertTrue(mayLose(offset), "salvage lost the intact record " + offset + ": " + report);
                        assertTrue(
                                offset >= log.logEndOffset()
                                        || (covers(report.lostRanges(), offset) && covers(told, offset)),
                                "the loss of " + offset + " is reported: " + report + told);
                    } else {
                        assertEquals(record.getValue(), text, "record " + offset);
                    }
                }
                assertEquals(Map.of(), found, "records that never existed or were deleted");
            }
        }

        /** If one of two neighbours has moved onto the other in a compacted log, either may be the wrong one. */
        private boolean mayLose(long offset) {
            final int first = damaged.isEmpty() ? 0 : batches.indexOf(damaged.get(0));
            final boolean isMoved = sample.isCompacted
                    && damaged.size() == 1
                    && what.startsWith("byte")
                    && ByteBuffer.wrap(content).getLong(damaged.get(0).position())
                            != damaged.get(0).baseOffset();
            return (isMoved ? batches.subList(Math.max(0, first - 1), Math.min(batches.size(), first + 2)) : damaged)
                    .stream().anyMatch(batch -> batch.baseOffset() <= offset && offset < batch.nextOffset());
        }
    }

    private static boolean covers(List<SalvageReport.LostRange> ranges, long offset) {
        return ranges.stream().anyMatch(range -> range.fromOffset() <= offset && offset < range.nextValidOffset());
    }

    static void readAll(LogTail tail, Map<Long, String> found, List<SalvageReport.LostRange> told) {
        while (true) {
            try {
                final LogRecord record = next(() -> tail.next(Duration.ZERO).orElse(null));
                if (record == null) {
                    return;
                }
                found.put(record.offset(), SampleLog.textOf(record));
            } catch (final LostRecordsException e) {
                told.add(
                        new SalvageReport.LostRange(new TopicPartition("log", 0), e.fromOffset(), e.nextValidOffset()));
            }
        }
    }

    private interface Next {
        LogRecord get() throws InterruptedException;
    }

    private static LogRecord next(Next call) {
        try {
            return call.get();
        } catch (final InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }
}
