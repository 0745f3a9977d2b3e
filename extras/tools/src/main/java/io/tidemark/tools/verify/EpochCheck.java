package io.tidemark.tools.verify;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Compares {@code leader-epoch-checkpoint} with a log's batches, supplied in order. Each epoch needs an entry with the
 * offset of its first batch. The first entry may point into deleted records; entries at or after the log end are epochs
 * without records. Kafka advances the first entry to the log start offset, and its compaction leaves entries that point
 * into offset gaps.
 */
final class EpochCheck {
    private static final String FILE_NAME = "leader-epoch-checkpoint";
    private static final List<String> FIELDS = List.of("epoch", "startOffset");

    private record Entry(long epoch, long startOffset, long position) {}

    private final Path file;
    private final Consumer<Finding> findings;
    private final List<Entry> expected = new ArrayList<>();
    /** By epoch: the end of the batch that precedes its first batch. */
    private final Map<Long, Long> previousEnds = new HashMap<>();

    private long endOffset;

    EpochCheck(Path directory, Consumer<Finding> findings) {
        this.file = directory.resolve(FILE_NAME);
        this.findings = findings;
    }

    void onBatch(LoggedBatch batch) {
        if (expected.isEmpty() || expected.get(expected.size() - 1).epoch() < batch.leaderEpoch()) {
            expected.add(new Entry(batch.leaderEpoch(), batch.baseOffset(), 0));
            previousEnds.put((long) batch.leaderEpoch(), endOffset);
        }
        endOffset = batch.lastOffset() + 1;
    }

    private void report(long position, String what) {
        findings.accept(Finding.note(file, position, what, Finding.REBUILD));
    }

    /**
     * Runs the comparison.
     *
     * @param isWhole whether the log was closed and all batches were read; if not, only the file's format is checked
     * @param logStartMax the highest possible log start offset
     */
    void finish(boolean isWhole, long logStartMax) throws IOException {
        String text = SmallFiles.read(file);
        if (text == null) {
            if (isWhole && !expected.isEmpty()) {
                report(0, "the leader epoch checkpoint is missing: epochs in the batches=" + expected.size());
            }
            return;
        }
        List<Entry> found = new ArrayList<>();
        try {
            for (SmallFiles.Entry entry : SmallFiles.entries(file, text, FIELDS)) {
                found.add(new Entry(entry.number(0), entry.number(1), entry.position()));
            }
        } catch (InvalidLogException e) {
            report(e.position(), "the leader epoch checkpoint cannot be read: " + e.what());
            return;
        }
        for (int i = 1; i < found.size(); i++) {
            boolean isEpoch = found.get(i).epoch() <= found.get(i - 1).epoch();
            if (isEpoch || found.get(i).startOffset() <= found.get(i - 1).startOffset()) {
                report(
                        found.get(i).position(),
                        "epochs are not increasing: field=" + FIELDS.get(isEpoch ? 0 : 1) + ", "
                                + describe(found.get(i)) + ", before: " + describe(found.get(i - 1)));
                return;
            }
        }
        if (isWhole) {
            if (!found.isEmpty() && found.get(0).startOffset() <= Math.min(logStartMax, endOffset)) {
                skipDeleted(found.get(0).startOffset());
            }
            compare(found);
        }
    }

    /** Expects no entries for the records below the log start offset. */
    private void skipDeleted(long logStart) {
        while (!expected.isEmpty() && expected.get(0).startOffset() < logStart) {
            Entry first = expected.remove(0);
            long end = expected.isEmpty() ? endOffset : previousEnd(expected.get(0));
            if (end > logStart) {
                expected.add(0, new Entry(first.epoch(), logStart, 0));
            }
        }
    }

    private long previousEnd(Entry entry) {
        return previousEnds.getOrDefault(entry.epoch(), 0L);
    }

    private void compare(List<Entry> found) {
        int at = 0;
        for (int i = 0; i < expected.size(); i++) {
            Entry want = expected.get(i);
            long gapStart = previousEnd(want);
            while (at < found.size() && found.get(at).epoch() < want.epoch()) {
                Entry extra = found.get(at++);
                // An epoch whose records were all deleted starts in a gap.
                if (extra.startOffset() < gapStart || extra.startOffset() >= want.startOffset()) {
                    report(extra.position(), "no batch has the epoch of an entry: field=epoch, " + describe(extra));
                }
            }
            if (at == found.size() || found.get(at).epoch() != want.epoch()) {
                report(0, "an epoch of the batches has no entry: " + describe(want));
                continue;
            }
            Entry entry = found.get(at++);
            if (entry.startOffset() < gapStart || entry.startOffset() > want.startOffset()) {
                report(
                        entry.position(),
                        "epoch start offset mismatch: field=startOffset, " + describe(entry) + ", first batch at="
                                + want.startOffset());
            }
        }
        for (; at < found.size(); at++) {
            if (found.get(at).startOffset() < endOffset) {
                report(
                        found.get(at).position(),
                        "no batch has the epoch of an entry: field=epoch, " + describe(found.get(at)));
            }
        }
    }

    private static String describe(Entry entry) {
        return "epoch=" + entry.epoch() + ", startOffset=" + entry.startOffset();
    }
}
