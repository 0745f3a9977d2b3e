package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.replica.shared.EpochEnd;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.agrona.MutableDirectBuffer;

/** A log and a plain list of what it must hold. */
final class ModelledLog implements AutoCloseable {
    private static final LogConfig SMALL = Unflushed.builder()
            .segmentBytes(2048)
            .batchBytesMax(1024)
            .indexIntervalBytes(150)
            .indexBytes(80)
            .build();

    /** A batch; the time of each record follows from the number in its text. */
    private record Batch(long baseOffset, int epoch, List<String> values) {
        long endOffset() {
            return baseOffset + values.size();
        }

        /** Grows with disorder, so that some records are older than those before them. */
        long timeOf(int record) {
            final String value = values.get(record);
            final long number = Long.parseLong(value.substring(1, value.indexOf('x')));
            return 1000 + 4 * number + number * 37 % 60;
        }

        MutableDirectBuffer encoded() {
            return TestBatches.batch(this::timeOf, values.toArray(new String[0]));
        }

        List<String> lines() {
            final List<String> lines = new ArrayList<>();
            for (int i = 0; i < values.size(); i++) {
                lines.add(baseOffset + i + "@" + epoch + "=" + values.get(i));
            }
            return lines;
        }
    }

    /** Says what is being done, for messages. */
    String what = "";

    private final Path root;
    private final List<Batch> batches = new ArrayList<>();
    private Path directory;
    private FaultyFileSystem fileSystem;
    private LogStore store;
    private Log log;
    private int boots = 1;
    private int runs;
    private int epoch;
    private int written;
    private int flushedBatches;
    private long startOffset;
    private long endOffset;

    ModelledLog(Path root) {
        this.root = root;
        this.directory = root.resolve("run-0");
        open();
    }

    private void open() {
        fileSystem = new FaultyFileSystem(runs);
        fileSystem.reboot("boot-" + boots);
        store = CrashScript.open(directory, fileSystem);
        log = store.openLog(CrashScript.PARTITION, CrashScript.TOPIC, SMALL);
    }

    Log real() {
        return log;
    }

    /** Whether there is a record at or behind an offset. */
    boolean holdsFrom(long offset) {
        return !batches.isEmpty() && offset < batches.get(batches.size() - 1).endOffset();
    }

    private List<String> values(int count) {
        final List<String> values = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            written++;
            values.add("v" + written + "x".repeat(1 + written * 31 % 120));
        }
        return values;
    }

    void lead(int count, boolean isNewEpoch) {
        epoch += isNewEpoch ? 1 : 0;
        final Batch batch = new Batch(endOffset, epoch, values(count));
        lead(batch);
    }

    private void lead(Batch batch) {
        final MutableDirectBuffer bytes = batch.encoded();
        assertEquals(endOffset, log.replica().append(bytes, 0, bytes.capacity(), epoch), what);
        add(batch);
    }

    void follow(int count, int gap) {
        final Batch batch = new Batch(endOffset + gap, epoch, values(count));
        final MutableDirectBuffer bytes = TestBatches.replicated(batch.baseOffset(), epoch, batch.encoded());
        assertEquals(batch.endOffset(), TestBatches.appendReplicated(log, bytes), what);
        add(batch);
    }

    private void add(Batch batch) {
        batches.add(batch);
        endOffset = batch.endOffset();
    }

    /** Fills the segment. */
    void roll() {
        for (int i = 0; i < 6; i++) {
            lead(new Batch(endOffset, epoch, List.of(values(1).get(0) + "x".repeat(300))));
        }
    }

    void flush() {
        log.flush();
        flushedBatches = batches.size();
        assertEquals(endOffset, log.flushedOffset(), what);
    }

    void maintain() {
        store.maintain();
    }

    void beginEpoch() {
        epoch++;
        log.replica().startEpoch(epoch);
    }

    void truncate(int back) {
        final long target = Math.max(startOffset, endOffset - back);
        while (!batches.isEmpty() && batches.get(batches.size() - 1).endOffset() > target) {
            batches.remove(batches.size() - 1);
        }
        final long found = log.truncateTo(target);
        final long least = batches.isEmpty()
                ? startOffset
                : batches.get(batches.size() - 1).endOffset();
        assertTrue(found >= least && found <= target, () -> what + ", target=" + target + ", end=" + found);
        endOffset = found;
        if (batches.isEmpty() && log.logStartOffset() > startOffset) {
            // Everything behind a gap went: an empty log begins where it ends.
            assertEquals(endOffset, log.logStartOffset(), what);
            startOffset = endOffset;
        }
        flushedBatches = Math.min(flushedBatches, batches.size());
        epoch = Math.max(epoch, log.replica().latestEpoch());
    }

    void empty(int ahead) {
        startOffset = endOffset + ahead;
        endOffset = startOffset;
        log.truncateFullyAndStartAt(startOffset);
        batches.clear();
        flushedBatches = 0;
    }

    /** Permanently deletes the oldest records. */
    void deleteBefore(int count) {
        final long target = Math.min(endOffset, startOffset + count);
        assertEquals(target, log.deleteRecordsBefore(target), what);
        startOffset = target;
        while (!batches.isEmpty() && batches.get(0).endOffset() <= target) {
            batches.remove(0);
            flushedBatches = Math.max(0, flushedBatches - 1);
        }
    }

    /** Looks for a time around that of any record. */
    void lookUpTime(int number) {
        long greatest = -1;
        for (final Batch batch : batches) {
            for (int i = 0; i < batch.values().size(); i++) {
                greatest = Math.max(greatest, batch.timeOf(i));
            }
        }
        final long asked = greatest - number % (4L * (endOffset - startOffset) + 80) + 2;
        assertEquals(firstSince(asked), log.offsetForTimestamp(asked), () -> what + ", time=" + asked);
        // A deleted record counts as long as its segment is there.
        final long found = log.maxTimestamp();
        assertTrue(found >= greatest && (startOffset > 0 || found == greatest), () -> what + ", greatest=" + found);
    }

    private long firstSince(long time) {
        for (final Batch batch : batches) {
            for (int i = 0; i < batch.values().size(); i++) {
                if (batch.timeOf(i) >= time && batch.baseOffset() + i >= startOffset) {
                    return batch.baseOffset() + i;
                }
            }
        }
        return Log.NO_OFFSET;
    }

    void read(int place, int maxBytes) {
        final long from = startOffset + (endOffset > startOffset ? place % (endOffset - startOffset) : 0);
        try (LogSlice slice = new LogSlice()) {
            if (log.read(from, maxBytes, Long.MAX_VALUE, slice)) {
                final List<String> expected = linesFrom(from);
                final List<String> lines = TestBatches.records(slice);
                assertEquals(expected.subList(0, lines.size()), lines, what);
            } else {
                assertFalse(holdsFrom(from), what);
            }
        }
    }

    private List<String> linesFrom(long offset) {
        final List<String> lines = new ArrayList<>();
        for (final Batch batch : batches) {
            if (batch.endOffset() > offset) {
                lines.addAll(batch.lines());
            }
        }
        return lines;
    }

    /** Checks the end of an epoch. One without records may have begun before a gap, or at the end of the log. */
    void lookUp(int asked) {
        final int which = asked % (epoch + 2);
        int known = Log.NO_EPOCH;
        long least = startOffset;
        long greatest = batches.isEmpty()
                ? endOffset
                : Math.max(startOffset, batches.get(0).baseOffset());
        for (int i = 0; i < batches.size(); i++) {
            if (batches.get(i).epoch() <= which) {
                known = batches.get(i).epoch();
                least = batches.get(i).endOffset();
                greatest = i + 1 < batches.size() ? batches.get(i + 1).baseOffset() : endOffset;
            }
        }
        final EpochEnd found = log.replica().endOffsetForEpoch(which);
        assertTrue(found.epoch() >= known && found.epoch() <= which, () -> what + ", found=" + found);
        assertTrue(found.endOffset() >= least && found.endOffset() <= greatest, () -> what + ", found=" + found);
    }

    void check() {
        assertEquals(endOffset, log.logEndOffset(), what);
        assertEquals(startOffset, log.logStartOffset(), what);
        assertTrue(log.flushedOffset() <= endOffset, what);
        if (written % 5 == 0) {
            assertEquals(linesFrom(0), TestBatches.records(log, startOffset), what);
        }
    }

    void restart() {
        store.close();
        flushedBatches = batches.size();
        runs++;
        open();
        assertFalse(log.recoveryReport().scanned(), what);
        check(linesFrom(0));
    }

    private void check(List<String> expected) {
        assertEquals(expected, TestBatches.records(log, log.logStartOffset()), what);
        // A gap at the very end is known to the file names only.
        endOffset = log.logEndOffset();
        epoch = Math.max(epoch, log.replica().latestEpoch());
    }

    void kill() throws IOException {
        final Path next = next();
        copy(directory, next);
        abandon(next);
        check(linesFrom(0));
    }

    void failPower(long seed) throws IOException {
        final Path next = next();
        PowerFailures.writeImage(fileSystem, directory, next, seed);
        boots++;
        abandon(next);
        final List<String> found = TestBatches.records(log, log.logStartOffset());
        int kept = batches.size();
        while (kept > 0 && batches.get(kept - 1).endOffset() > log.logEndOffset()) {
            kept--;
        }
        final int lost = kept;
        assertTrue(kept >= flushedBatches, () -> what + ", kept=" + lost + ", flushed=" + flushedBatches);
        batches.subList(kept, batches.size()).clear();
        check(linesFrom(0));
        assertEquals(linesFrom(0), found, what);
        flushedBatches = 0;
    }

    private Path next() {
        runs++;
        return root.resolve("run-" + runs);
    }

    private void abandon(Path next) {
        store.abandon();
        directory = next;
        open();
    }

    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.walk(from)) {
            for (final Path file : files.toList()) {
                final Path target = to.resolve(from.relativize(file));
                if (Files.isDirectory(file)) {
                    Files.createDirectories(target);
                } else {
                    Files.copy(file, target);
                }
            }
        }
    }

    @Override
    public void close() {
        store.close();
    }
}
