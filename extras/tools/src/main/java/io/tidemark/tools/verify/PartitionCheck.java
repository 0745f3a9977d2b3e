package io.tidemark.tools.verify;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Checks a partition directory: its batches, its derived files, and any unexpected files. */
final class PartitionCheck {
    static final String METADATA = "partition.metadata";

    private static final String RECOVERED = "tidemark.recovered";
    private static final String REPLICA = "tidemark.replica";

    private static final String EVICTED = "tidemark.evicted";
    private static final String DEFAULTS = "tidemark.defaults";
    private static final String CLEANER = "tidemark.cleaner";
    private static final String READERS = "tidemark.readers";
    private static final String GAPS = "tidemark.gaps";
    private static final String SETTINGS = "tidemark.settings";
    private static final String FAILED = "tidemark.failed";
    private static final String MISSING = "tidemark.missing";
    private static final String REMOTE = "tidemark.remote";
    private static final String RESTORING = "tidemark.restoring";
    /** The only directory in a log directory. Its downloads are never used after a restart. */
    static final String CACHE = "tidemark.cache";

    static final Pattern KNOWN =
            Pattern.compile("\\d{20}\\.(log|index|timeindex|txnindex|summary|snapshot|truncated|merge)"
                    + "|leader-epoch-checkpoint|partition\\.metadata"
                    + "|tidemark\\.(recovered|failed|missing|replica|cleaner|gaps|settings|truncations"
                    + "|imported|bounds|cut|readers|positions|remote|restoring|ages|evicted|defaults)|.*\\.damaged");
    static final Pattern LEFT_OVER = Pattern.compile(".*\\.(tmp|deleted|cleaned|swap|salvaged)");
    private static final Pattern TOPIC_ID = Pattern.compile("version: 0\\ntopic_id: ([A-Za-z0-9_-]{22})\\n?");

    /** A check to run after the last batch of a segment. */
    @FunctionalInterface
    private interface End {
        void run() throws IOException;
    }

    private final Path directory;
    private final StopState stop;
    private final boolean gapsAllowed;
    /** Compaction leaves gaps within segments, but none between them. */
    private final boolean isCompacted;

    private final RecordCheck records;
    private final Consumer<Finding> findings;
    private final EpochCheck epochs;
    private @Nullable SnapshotCheck snapshots;
    private Set<Path> stale = Set.of();
    private long startOffset;
    private long endOffset;
    private int lastEpoch = Integer.MIN_VALUE;
    private boolean isWhole = true;
    private @Nullable String topicId;

    PartitionCheck(
            Path directory, StopState stop, boolean gapsAllowed, RecordCheck records, Consumer<Finding> findings) {
        this.directory = directory;
        this.stop = stop;
        this.gapsAllowed = gapsAllowed;
        this.isCompacted = Files.exists(directory.resolve(CLEANER)) || Files.exists(directory.resolve(GAPS));
        this.records = records;
        this.findings = findings;
        this.epochs = new EpochCheck(directory, findings);
    }

    private void report(Path file, long position, String what, String advice) {
        findings.accept(new Finding(file, position, what, advice));
    }

    /** Checks all files but the stale ones of an earlier copy. */
    void run(Set<Path> staleFiles) throws IOException {
        stale = staleFiles;
        checkNames();
        checkMetadata();
        DirectoryState.checkPositions(directory, findings);
        List<Path> segments = PartitionReader.segmentsOf(directory, stale);
        if (segments.isEmpty()) {
            report(directory, 0, "a log directory holds no segment", Finding.LOST);
            return;
        }
        if (stop.isClean()) {
            // Snapshots are not fsynced. After a crash they may be invalid, and the broker validates them before use.
            snapshots = new SnapshotCheck(currentEntries(), isCompacted, findings);
        }
        checkSize(segments);
        startOffset = baseOffset(segments.get(0));
        endOffset = startOffset;
        for (int i = 0; i < segments.size(); i++) {
            boolean isLast = i == segments.size() - 1;
            checkSegment(segments.get(i), isLast ? Long.MAX_VALUE : baseOffset(segments.get(i + 1)));
        }
        // Kafka checkpoints the log start offset later than the epochs, and outside the partition directory.
        boolean isKafkas = segments.stream().noneMatch(IndexReader::hasSummary);
        epochs.finish(stop.isClean() && isWhole, isKafkas ? endOffset : stop.logStart());
        if (snapshots != null && isWhole) {
            snapshots.finish(startOffset, endOffset);
        }
    }

    private void checkSize(List<Path> segments) throws IOException {
        long sizeBytes = 0;
        for (Path segment : segments) {
            sizeBytes += Files.size(segment);
        }
        if (sizeBytes < stop.closedSizeBytes()) {
            report(
                    directory,
                    0,
                    "the log is smaller than when it was closed: sizeBytes=" + sizeBytes + ", expectedBytes="
                            + stop.closedSizeBytes(),
                    Finding.LOST);
        }
    }

    private List<Path> currentEntries() throws IOException {
        return entriesOf(directory).stream()
                .filter(entry -> !stale.contains(entry))
                .toList();
    }

    private void checkNames() throws IOException {
        for (Path entry : currentEntries()) {
            String name = String.valueOf(entry.getFileName());
            if (Files.isDirectory(entry)) {
                if (!name.equals(CACHE)) {
                    report(entry, 0, "foreign directory in a log directory", "move it elsewhere");
                }
            } else if (LEFT_OVER.matcher(name).matches()) {
                checkLeftOver(entry, "left-over file from an incomplete operation");
            } else if (!KNOWN.matcher(name).matches()) {
                report(entry, 0, "foreign file in a log directory", "move it elsewhere");
            } else if (name.endsWith(".truncated")) {
                checkLeftOver(entry, "marker of an incomplete truncation");
            } else if (name.matches(".*(index|\\.summary)") && !Files.exists(logOf(entry))) {
                checkLeftOver(
                        entry,
                        (name.endsWith("index") ? "index without a segment" : "summary without a segment")
                                + " (if its .log file was lost, so were records)");
            } else if (name.equals(RECOVERED)) {
                checkRecovered(entry);
            } else if (name.equals(REPLICA)) {
                checkSealed(entry, "replica metadata", "the next start rewrites it");
            } else if (name.equals(EVICTED) || name.equals(DEFAULTS)) {
                checkSealed(entry, "eviction file", "the broker counts all deleted records as evicted");
            } else if (name.equals(CLEANER)) {
                checkSealed(entry, "compaction checkpoint", "the next compaction starts over and rewrites it");
            } else if (name.equals(READERS)) {
                checkSealed(
                        entry, "readers file", "delete it; a reader may then report tombstones that it did not need");
            } else if (name.equals(SETTINGS)) {
                checkSealed(entry, "settings file", "nothing is deleted until an open sets the policy and retention");
            } else if (name.equals(REMOTE)) {
                checkSealed(entry, "archive checkpoint", "the next open rewrites it, and needs the archive for that");
            } else if (name.equals(RESTORING)) {
                report(
                        entry,
                        0,
                        "the restore or backup that writes this log has not finished",
                        "run 'tidemark remote restore' again, or 'tidemark log backup'");
            } else if (name.endsWith(".merge")) {
                checkSealed(entry, "merge marker", Finding.FETCH);
            } else if (name.equals(FAILED)) {
                checkFailed(entry);
            } else if (name.equals(MISSING)) {
                report(
                        entry,
                        0,
                        "the log was found smaller than at its last close, and was rejected",
                        Finding.LOST + "; for a replica, deleting this file accepts the loss");
            }
        }
    }

    /** This marker is not fsynced, so it may be empty or zeroed after a power failure. */
    private void checkRecovered(Path file) throws IOException {
        String advice = "delete it while the broker is stopped: the next start recovers the log instead";
        try {
            String text = SmallFiles.read(file);
            if (text != null && text.chars().anyMatch(c -> c != 0)) {
                new FieldCheck(
                                file,
                                SmallFiles.verifyChecksum(file, text),
                                "recovery marker is corrupt",
                                advice,
                                findings)
                        .require("version", "1", "1"::equals)
                        .require("bootId", "an id", id -> !id.isEmpty())
                        .require("mountId", "an id", id -> !id.isEmpty());
            }
        } catch (InvalidLogException corrupt) {
            report(file, corrupt.position(), "recovery marker is corrupt: " + corrupt.what(), advice);
        }
    }

    private void checkSealed(Path file, String what, String advice) throws IOException {
        try {
            String text = SmallFiles.read(file);
            if (text != null) {
                SmallFiles.verifyChecksum(file, text);
            }
        } catch (InvalidLogException corrupt) {
            report(file, corrupt.position(), what + " is corrupt: " + corrupt.what(), advice);
        }
    }

    private void checkFailed(Path file) throws IOException {
        String advice = "check the disk; the next start rewrites data that may not be durable";
        report(file, 0, "a write or fsync of the log failed" + (stop.isClean() ? ", yet it was closed" : ""), advice);
        if (Files.size(file) > 0) {
            report(file, 0, "failure marker is not empty: sizeBytes=" + Files.size(file), advice);
        }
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

    /** Leftover files are expected only after a crash; the next start deletes them. */
    private void checkLeftOver(Path file, String what) {
        if (stop.isClean()) {
            report(file, 0, what, "it is safe to delete; recovery after an unclean shutdown also removes it");
        }
    }

    private static Path logOf(Path file) {
        String name = String.valueOf(file.getFileName());
        return file.resolveSibling(name.substring(0, name.indexOf('.')) + ".log");
    }

    private void checkMetadata() throws IOException {
        Path file = directory.resolve(METADATA);
        String text = SmallFiles.read(file);
        if (text == null) {
            report(
                    file,
                    0,
                    "the file with the topic id is missing",
                    "restore it; a broker quarantines a directory without it, and a standalone log gets a new id");
            return;
        }
        Matcher match = TOPIC_ID.matcher(text);
        if (match.matches()) {
            topicId = match.group(1);
        } else {
            boolean isVersion = text.startsWith("version: 0\n");
            report(
                    file,
                    isVersion ? text.indexOf('\n') + 1 : 0,
                    "the file contains no topic id: field=" + (isVersion ? "topic_id" : "version"),
                    "restore it; a broker quarantines a directory without it, and a standalone log gets a new id");
        }
    }

    private void checkSegment(Path file, long nextBase) throws IOException {
        boolean isLast = nextBase == Long.MAX_VALUE;
        long base = baseOffset(file);
        if (base > endOffset && !gapsAllowed) {
            report(
                    file,
                    0,
                    "offsets are missing before the segment: from=" + endOffset + ", to=" + base,
                    Finding.LOST + " (or use --allow-gaps for a log that was copied from a compacted one)");
        }
        endOffset = Math.max(endOffset, base);
        List<Consumer<LoggedBatch>> checks = new ArrayList<>();
        List<End> ends = new ArrayList<>();
        addIndexChecks(file, base, checks, ends);
        try (SegmentCheck reader = new SegmentCheck(file, liveSize(file), records)) {
            readBatches(file, base, nextBase, reader, checks);
            if (reader.problem() != null) {
                checkTail(file, isLast, reader);
            }
            if (reader.problem() == null || reader.isZeroFromHere()) {
                for (End end : ends) {
                    end.run();
                }
            }
        }
    }

    private void readBatches(
            Path file, long base, long nextBase, SegmentCheck reader, List<Consumer<LoggedBatch>> checks)
            throws IOException {
        for (LoggedBatch batch = next(reader); batch != null; batch = next(reader)) {
            if (batch.baseOffset() >= nextBase && !stop.isClean()) {
                // Stale data from a truncation; the next start removes it.
                return;
            }
            checkOrder(file, base, nextBase, batch);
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

    private @Nullable LoggedBatch next(SegmentCheck reader) throws IOException {
        return reader.next(corrupt -> {
            isWhole = false;
            report(
                    corrupt.file(),
                    corrupt.position(),
                    corrupt.what(),
                    stop.mayBeTornAt(endOffset) ? tornAdvice() : Finding.FETCH);
        });
    }

    private static String tornAdvice() {
        return "the log was not closed and this is past its recovery point: the next start truncates"
                + " it if it is torn, and rejects the log if it has an unsupported format";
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
            report(file, batch.position(), problem, stop.mayBeTornAt(endOffset) ? tornAdvice() : Finding.FETCH);
        }
    }

    /** Checks the bytes after the last batch. */
    private void checkTail(Path file, boolean isLast, SegmentCheck reader) throws IOException {
        if (!reader.isZeroFromHere()) {
            isWhole = false;
            boolean mayBeTorn = stop.mayBeTornAt(endOffset);
            report(
                    file,
                    reader.position(),
                    (mayBeTorn ? "torn tail: " : "corruption: ") + reader.problem() + ", offset=" + endOffset,
                    mayBeTorn ? tornAdvice() : Finding.FETCH);
        } else if (stop.isClean() || (!isLast && endOffset < stop.recoveryPoint())) {
            report(
                    file,
                    reader.position(),
                    "unused zeros after the last batch of a file that was closed: offset=" + endOffset,
                    isLast
                            ? "the log was not closed; the next start truncates them, Kafka's tools stop at them"
                            : Finding.LOST);
        }
    }

    /** Returns the valid length from the truncation marker, or {@code Long.MAX_VALUE} without one. */
    private long liveSize(Path file) throws IOException {
        Path marker = Path.of(file.toString().replaceFirst("\\.log$", ".truncated"));
        try {
            String text = stale.contains(marker) ? null : SmallFiles.read(marker);
            if (text != null) {
                String content = SmallFiles.verifyChecksum(marker, text);
                FieldCheck check = new FieldCheck(
                                marker, content, "truncation marker is corrupt", Finding.FETCH, findings)
                        .require("version", "1", "1"::equals)
                        .require(
                                "endOffset",
                                "a number from " + baseOffset(file),
                                end -> SmallFiles.number(end) >= baseOffset(file))
                        .require("sizeBytes", "a number", size -> SmallFiles.number(size) >= 0);
                return check.isGood() ? check.number("sizeBytes") : Long.MAX_VALUE;
            }
        } catch (InvalidLogException corrupt) {
            report(marker, corrupt.position(), "truncation marker is corrupt: " + corrupt.what(), Finding.FETCH);
        }
        return Long.MAX_VALUE;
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
            report(index, 0, "the offset index of a segment is missing", "the next start builds it from the batches");
        }
        Path timeIndex = Path.of(file.toString().replaceFirst("\\.log$", ".timeindex"));
        if (Files.exists(timeIndex)) {
            TimeIndexCheck check = new TimeIndexCheck(timeIndex, base, findings);
            checks.add(check::onBatch);
            ends.add(check::finish);
        } else {
            report(timeIndex, 0, "the time index of a segment is missing", "the next start builds it from the batches");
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

    /** Returns the base offset of the first segment. */
    long startOffset() {
        return startOffset;
    }

    boolean hasStaleFiles() {
        return !stale.isEmpty();
    }

    long endOffset() {
        return endOffset;
    }

    /** Returns the stored topic id, or null if there is none. */
    @Nullable
    String topicId() {
        return topicId;
    }
}
