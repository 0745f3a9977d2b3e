package io.tidemark.tools.verify;

import io.tidemark.log.layout.LogFile;
import io.tidemark.log.store.StoreVerdict.LogState;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Checks a partition directory: its batches, its derived files, and any unexpected files. */
final class PartitionCheck {
    private static final String BUILT = "the next start builds it from the batches";
    private static final Pattern LIVE_SIZE = Pattern.compile("sizeBytes=(\\d{1,10})\\n");
    private static final Pattern TOPIC_ID = Pattern.compile("version: 0\\ntopic_id: ([A-Za-z0-9_-]{22})\\n?");

    private static final Pattern LATER_VERSION = Pattern.compile("version: [1-9]");

    /** A check to run after the last batch of a segment. */
    @FunctionalInterface
    private interface End {
        void run() throws IOException;
    }

    private final Path directory;
    private final LogState stop;
    private final boolean gapsAllowed;
    /** Compaction leaves gaps within segments, but none between them. */
    private final boolean isCompacted;

    private final RecordCheck records;
    private final Consumer<Finding> findings;
    private final EpochCheck epochs;
    private @Nullable SnapshotCheck snapshots;
    private Set<Path> stale = Set.of();

    private long endOffset;
    private int lastEpoch = Integer.MIN_VALUE;
    private boolean isWhole = true;
    /** Whether the check has reached the place where the next open ends the log. */
    private boolean isTorn;

    private @Nullable String topicId;

    PartitionCheck(
            Path directory, LogState stop, boolean gapsAllowed, RecordCheck records, Consumer<Finding> findings) {
        this.directory = directory;
        this.stop = stop;
        this.gapsAllowed = gapsAllowed;
        this.isCompacted = Files.exists(LogFile.CLEANER.in(directory)) || Files.exists(LogFile.GAPS.in(directory));
        this.records = records;
        this.findings = findings;
        this.epochs = new EpochCheck(directory, findings);
    }

    private void report(Path file, long position, String what, String advice) {
        findings.accept(new Finding(file, position, what, advice));
    }

    /** Reports a problem at the end offset. If a crash explains it, the batches behind it no longer count. */
    private void reportAtEnd(Path file, long position, String what, String advice) {
        if (!stop.mayBeTornAt(endOffset)) {
            report(file, position, what, advice);
        } else if (!isTorn) {
            isTorn = true;
            findings.accept(Finding.note(
                    file,
                    position,
                    "torn tail: " + what,
                    "these records were not flushed, and the next start ends the log at offset " + endOffset));
        }
    }

    /** Whether a broker or an archive knows the log by its ids, and it has records to lose. */
    boolean needsIds() {
        if (Files.exists(LogFile.BOUNDS.in(directory))) {
            return Files.exists(LogFile.REMOTE.in(directory));
        }
        return stop.isClean() || !stop.opens() || stop.flushedOffset() > 0;
    }

    /** Checks all files but the stale ones of an earlier copy. */
    void run(Set<Path> staleFiles) throws IOException {
        stale = staleFiles;
        FileCheck files = new FileCheck(stop.isClean(), findings);
        for (Path entry : currentEntries()) {
            files.inLogDirectory(entry, !stop.equals(LogState.CLOSED));
        }
        checkMetadata();

        List<Path> segments = PartitionReader.segmentsOf(directory, stale);
        if (segments.isEmpty()) {
            String advice = stop.opens() ? "it has no flushed records, and the next start creates one" : Finding.LOST;
            findings.accept(new Finding(directory, 0, "a log directory holds no segment", advice, stop.opens()));
            return;
        }
        if (stop.isClean()) {
            // Snapshots are not fsynced. After a crash they may be invalid, and the broker validates them before use.
            snapshots = new SnapshotCheck(currentEntries(), isCompacted, findings);
        }

        long startOffset = baseOffset(segments.get(0));
        endOffset = startOffset;
        for (int i = 0; i < segments.size() && !isTorn; i++) {
            boolean isLast = i == segments.size() - 1;
            checkSegment(segments.get(i), isLast ? Long.MAX_VALUE : baseOffset(segments.get(i + 1)));
        }
        // Kafka checkpoints the log start offset later than the epochs, and outside the partition directory.
        boolean isKafkas = segments.stream().noneMatch(IndexReader::hasSummary);
        epochs.finish(stop.isClean() && isWhole, isKafkas ? endOffset : stop.logStart());
        if (snapshots != null && isWhole) {
            snapshots.finish(startOffset, endOffset);
        }
        checkEnds();
    }

    /** An open accepts these. Each shows that records are gone, which is a loss unless they were not flushed. */
    private void checkEnds() {
        if (Math.max(stop.logStart(), stop.endOffsetMin()) > endOffset) {
            boolean isNote = !stop.isClean() && stop.opens();
            findings.accept(new Finding(
                    directory,
                    0,
                    "a checkpoint is beyond the end of the log: logStartOffset=" + stop.logStart() + ", expectedEnd="
                            + stop.endOffsetMin() + ", logEndOffset=" + endOffset,
                    isNote ? "those records were deleted or not flushed, and the next start corrects it" : Finding.LOST,
                    isNote));
        }
    }

    private List<Path> currentEntries() throws IOException {
        return entriesOf(directory).stream()
                .filter(entry -> !stale.contains(entry))
                .toList();
    }

    /** Lists a directory, sorted by name. */
    static List<Path> entriesOf(Path directory) throws IOException {
        List<Path> entries = new ArrayList<>();
        try (DirectoryStream<Path> found = Files.newDirectoryStream(directory)) {
            found.forEach(entries::add);
        }
        entries.sort(null);
        return entries;
    }

    private void checkMetadata() throws IOException {
        Path file = LogFile.PARTITION_METADATA.in(directory);
        String text = SmallFiles.read(file);
        if (text == null) {
            reportTopicId(file, 0, "the file with the topic id is missing");
            return;
        }
        Matcher match = TOPIC_ID.matcher(text);
        if (match.matches()) {
            topicId = match.group(1);
        } else if (LATER_VERSION.matcher(text).lookingAt()) {
            report(file, 0, "the file has an unsupported version", "verify it with the release that wrote it");
        } else {
            boolean isVersion = text.startsWith("version: 0\n");
            reportTopicId(
                    file,
                    isVersion ? text.indexOf('\n') + 1 : 0,
                    "the file contains no topic id: field=" + (isVersion ? "topic_id" : "version"));
        }
    }

    private void reportTopicId(Path file, long position, String what) {
        String outcome = "a broker quarantines a directory without it, and a standalone log gets a new id";
        findings.accept(new Finding(file, position, what, (needsIds() ? "restore it; " : "") + outcome, !needsIds()));
    }

    private void checkSegment(Path file, long nextBase) throws IOException {
        boolean isLast = nextBase == Long.MAX_VALUE;
        long base = baseOffset(file);
        if (base > endOffset && !gapsAllowed) {
            reportAtEnd(
                    file,
                    0,
                    "offsets are missing before the segment: from=" + endOffset + ", to=" + base,
                    Finding.LOST + " (or use --allow-gaps for a log that was copied from a compacted one)");
        }
        if (isTorn) {
            return;
        }
        endOffset = Math.max(endOffset, base);
        List<Consumer<LoggedBatch>> checks = new ArrayList<>();
        List<End> ends = new ArrayList<>();
        addIndexChecks(file, base, checks, ends);
        try (SegmentReader reader = new SegmentReader(file, Long.MAX_VALUE, liveSize(file))) {
            readBatches(file, base, nextBase, reader, checks);
            if (reader.tailSize() > 0) {
                checkZeroTail(file, isLast, reader);
            }
        } catch (InvalidLogException corrupt) {
            String kind = stop.mayBeTornAt(endOffset) ? "" : "corruption: ";
            reportCorrupt(corrupt, kind + "invalid batch header: " + corrupt.what() + ", offset=" + endOffset);
            return;
        }
        for (End end : ends) {
            end.run();
        }
    }

    private void readBatches(
            Path file, long base, long nextBase, SegmentReader reader, List<Consumer<LoggedBatch>> checks)
            throws IOException {
        for (LoggedBatch batch = next(reader); batch != null; batch = next(reader)) {
            if (batch.baseOffset() >= nextBase && !stop.isClean()) {
                // Stale data from a truncation; the next start removes it.
                return;
            }
            checkOrder(file, base, nextBase, batch);
            if (isTorn) {
                return;
            }
            if (batch.lastOffset() < nextBase) {
                // Report a wrong offset once, not for every later batch.
                endOffset = Math.max(endOffset, batch.lastOffset() + 1);
            }
            lastEpoch = Math.max(lastEpoch, batch.leaderEpoch());
            for (Consumer<LoggedBatch> check : checks) {
                check.accept(batch);
            }
            epochs.onBatch(batch);
            if (snapshots != null) {
                snapshots.onBatch(batch);
            }
        }
    }

    private @Nullable LoggedBatch next(SegmentReader reader) throws IOException {
        LoggedBatch batch = reader.nextUnchecked();
        try {
            if (batch != null) {
                batch.check();
                records.check(batch);
            }
        } catch (InvalidLogException corrupt) {
            reportCorrupt(corrupt, corrupt.what());
        }
        return batch;
    }

    private void reportCorrupt(InvalidLogException corrupt, String what) {
        isWhole = false;
        reportAtEnd(corrupt.file(), corrupt.position(), what, Finding.FETCH);
    }

    private void checkOrder(Path file, long base, long nextBase, LoggedBatch batch) {
        String problem = null;
        if (batch.baseOffset() < endOffset) {
            problem = batch.baseOffset() < base && endOffset == base
                    ? "batch is below the base offset of its segment: baseOffset=" + batch.baseOffset()
                    : "offsets overlap: baseOffset=" + batch.baseOffset() + ", expected at least=" + endOffset;
        } else if (batch.lastOffset() >= nextBase) {
            problem =
                    "batch reaches into the next segment: lastOffset=" + batch.lastOffset() + ", next base=" + nextBase;
        } else if (batch.baseOffset() > endOffset && !gapsAllowed && !isCompacted) {
            problem = "offsets are missing before the batch: from=" + endOffset + ", to=" + batch.baseOffset();
        } else if (batch.leaderEpoch() < lastEpoch) {
            problem = "leader epochs decrease: baseOffset=" + batch.baseOffset() + ", leaderEpoch="
                    + batch.leaderEpoch() + ", before=" + lastEpoch;
        }
        if (problem != null) {
            reportAtEnd(file, batch.position(), problem, Finding.FETCH);
        }
    }

    private void checkZeroTail(Path file, boolean isLast, SegmentReader reader) {
        if (stop.isClean() || (!isLast && endOffset < stop.flushedOffset())) {
            findings.accept(new Finding(
                    file,
                    reader.position(),
                    "unused zeros after the last batch of a file that was closed: offset=" + endOffset,
                    isLast
                            ? "the log was not closed; the next start truncates them, Kafka's tools stop at them"
                            : Finding.LOST,
                    isLast));
        }
    }

    /** Returns the valid length from the truncation marker, or {@code Long.MAX_VALUE} without one. */
    private long liveSize(Path file) throws IOException {
        Path marker = Path.of(file.toString().replaceFirst("\\.log$", ".truncated"));
        // The verdict of the open reports a corrupt marker.
        Matcher size = LIVE_SIZE.matcher(stale.contains(marker) ? "" : Objects.toString(SmallFiles.read(marker), ""));
        return size.find() ? Long.parseLong(size.group(1)) : Long.MAX_VALUE;
    }

    private void addIndexChecks(Path file, long base, List<Consumer<LoggedBatch>> checks, List<End> ends)
            throws IOException {
        if (!stop.isClean()) {
            // Indexes are not fsynced, and are rebuilt after an unclean shutdown.
            return;
        }
        Path index = Path.of(file.toString().replaceFirst("\\.log$", ".index"));
        if (Files.exists(index)) {
            IndexCheck check = new IndexCheck(index, base, findings);
            checks.add(check::onBatch);
            ends.add(check::finish);
        } else {
            findings.accept(Finding.note(index, 0, "the offset index of a segment is missing", BUILT));
        }
        Path timeIndex = Path.of(file.toString().replaceFirst("\\.log$", ".timeindex"));
        if (Files.exists(timeIndex)) {
            TimeIndexCheck check = new TimeIndexCheck(timeIndex, base, findings);
            checks.add(check::onBatch);
            ends.add(check::finish);
        } else {
            findings.accept(Finding.note(timeIndex, 0, "the time index of a segment is missing", BUILT));
        }
        Path summary = Path.of(file.toString().replaceFirst("\\.log$", ".summary"));
        if (Files.exists(summary)) {
            SummaryCheck check = new SummaryCheck(summary, timeIndex, findings);
            checks.add(check::onBatch);
            ends.add(check::finish);
        }
    }

    private static long baseOffset(Path file) {
        return Long.parseLong(String.valueOf(file.getFileName()).substring(0, 20));
    }

    /** Returns the stored topic id, or null if there is none. */
    @Nullable
    String topicId() {
        return topicId;
    }
}
