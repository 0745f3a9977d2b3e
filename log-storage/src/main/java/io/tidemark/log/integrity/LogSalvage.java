package io.tidemark.log.integrity;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.checkpoint.CleanerCheckpoint;
import io.tidemark.log.checkpoint.SegmentGaps;
import io.tidemark.log.checkpoint.SmallFile;
import io.tidemark.log.checkpoint.TruncationMarker;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.recovery.BatchSearch;
import io.tidemark.log.recovery.BatchSearch.Frame;
import io.tidemark.log.recovery.DirectoryCleanup;
import io.tidemark.log.recovery.LastStop;
import io.tidemark.log.recovery.LogEvidence;
import io.tidemark.log.segment.DeferredFileCleanup;
import io.tidemark.log.segment.SegmentDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Salvages the segments of a log that is not open. {@link #check} reads them all and changes none, so that unsupported
 * data stops a salvage before it begins. {@link #repair} then replaces the corrupt ones, one at a time. Each
 * replacement is atomic and carries its own lost ranges, so a salvage that was interrupted can simply run again. Single
 * use, one thread.
 */
public final class LogSalvage {
    private final TopicPartition log;
    private final SegmentDirectory logDir;
    private final FileSystem fileSystem;
    private final LogEvidence evidence;
    private final Findings findings;
    private final ArchiveFill archive;
    private final TransactionCheck transactions;
    private final MarkerRepair markerRepair;
    private final LostMarkers lostMarkers;
    private final List<Rewrite> rewrites = new ArrayList<>();
    /** Markers that are corrupt, or whose work cannot be completed. The offsets of the batches replace them. */
    private final List<Path> badMarkers = new ArrayList<>();

    private boolean areGapsLegal;
    private boolean hasEndedAtHole;
    private long flushedEnd;

    /** The rebuilt markers are keyed by the start of their corrupt bytes. Only the check knows their transactions. */
    private record Rewrite(SegmentWalk.Place place, long size, boolean keepsOriginal, Map<Long, Frame> rebuilt) {}

    /** The outcomes are null unless the log is a broker's. */
    public LogSalvage(
            TopicPartition log,
            SegmentDirectory logDir,
            LogEvidence evidence,
            Findings findings,
            ArchiveFill archive,
            @Nullable StoredOutcomes outcomes) {
        this.archive = archive;
        this.log = log;
        this.logDir = logDir;
        this.fileSystem = logDir.fileSystem();
        this.evidence = evidence;
        this.flushedEnd = evidence.flushedOffset();
        this.findings = findings;
        this.transactions = new TransactionCheck(evidence.logStart());
        this.markerRepair = new MarkerRepair(transactions);
        this.lostMarkers = new LostMarkers(log, logDir, findings, outcomes);
    }

    public LogEvidence evidence() {
        return evidence;
    }

    /** Returns the flushed offset of the salvaged log, after {@link #check}. Only that of a live copy can fall. */
    public long flushedEnd() {
        return flushedEnd;
    }

    /**
     * Adds the problems of the segments to the findings, and returns whether there is anything to repair.
     *
     * @param keptEnd the end that an open finds after a power failure, or {@code Long.MAX_VALUE}. What follows a hole
     *     there is left to that open
     */
    public boolean check(DeferredFileCleanup cleanup, long keptEnd) throws IOException {
        final List<Long> bases = fileSystem.isDirectory(logDir.directory()) ? findSegments(cleanup) : new ArrayList<>();
        final long losses = findings.losses();
        int epoch = 0;
        if (evidence.flushedOffset() > evidence.logStart() && (bases.isEmpty() || evidence.lacksStart(bases.get(0)))) {
            bases.add(0, evidence.logStart());
        }
        for (int i = 0; i < bases.size(); i++) {
            if (hasEndedAtHole) {
                findings.checkedSegment(fileSystem.sizeOf(fileOf(bases.get(i))));
                continue;
            }
            final boolean isLast = i == bases.size() - 1;
            epoch = checkSegment(new SegmentWalk.Place(
                    fileOf(bases.get(i)),
                    bases.get(i),
                    isLast ? Long.MAX_VALUE : bases.get(i + 1),
                    evidence.flushedOffset(),
                    keptEnd,
                    epoch,
                    isLast ? -1 : firstEpoch(fileOf(bases.get(i + 1))),
                    evidence.lastStop() == LastStop.PROCESS_ENDED,
                    isLast && evidence.isLiveCopy()));
        }
        lostMarkers.resolve(transactions);
        if (findings.losses() > losses && fileSystem.exists(LogFile.CLEANER.in(logDir.directory()))) {
            findings.harmless("the log is compacted: directory=" + logDir.directory()
                    + "; a key whose last record or tombstone is lost has an older value again, or none");
        }
        return !rewrites.isEmpty() || !badMarkers.isEmpty();
    }

    /** Returns the base offsets, without the empty segments at the end that recovery drops. */
    private List<Long> findSegments(DeferredFileCleanup cleanup) throws IOException {
        final List<Long> bases = new ArrayList<>();
        final List<Path> merges = new ArrayList<>();
        for (final Path file : new DirectoryCleanup(logDir, cleanup).segmentFiles(merges)) {
            bases.add(LogFile.SEGMENT.offsetOf(file.getFileName().toString()));
        }
        for (final Path marker : merges) {
            findings.problem("interrupted compaction cannot be completed: file=" + marker + "; salvage cancels it");
            badMarkers.add(marker);
        }
        while (bases.size() > 1
                && bases.get(bases.size() - 1) > evidence.flushedOffset()
                && evidence.lastStop() != LastStop.CLEAN
                && hasNoBatch(bases.get(bases.size() - 1))) {
            bases.remove(bases.size() - 1);
        }
        return bases;
    }

    private boolean hasNoBatch(long baseOffset) throws IOException {
        try (FileHandle file = fileSystem.open(fileOf(baseOffset), OpenMode.READ)) {
            final BatchSearch search = new BatchSearch(file, file.size());

            // After a kill, even a torn write shows that the segments before it were complete.
            return evidence.lastStop() == LastStop.PROCESS_ENDED
                    ? search.dataEnd(0) == 0
                    : !search.hasBatchFrom(0, baseOffset);
        }
    }

    private int firstEpoch(Path path) throws IOException {
        try (FileHandle file = fileSystem.open(path, OpenMode.READ)) {
            final Frame first = new BatchSearch(file, file.size()).at(0);
            return first == null ? -1 : first.epoch();
        }
    }

    private Path fileOf(long baseOffset) {
        return logDir.path(baseOffset, LogFile.SEGMENT);
    }

    private int checkSegment(SegmentWalk.Place place) throws IOException {
        final SegmentCheck check =
                new SegmentCheck(log, place.file(), evidence.logStart(), findings, transactions, lostMarkers);
        if (!fileSystem.exists(place.file())) {
            archive.before(check)
                    .lose(place.baseOffset(), place.isLast() ? place.flushedOffset() : place.nextBase(), 0);
            rewrites.add(new Rewrite(place, 0, false, Map.of()));
            return 0;
        }
        try (FileHandle file = fileSystem.open(place.file(), OpenMode.READ)) {
            final long size = liveSize(place, file.size());
            final Map<Long, Frame> rebuilt = new HashMap<>();
            final SegmentWalk.Markers markers = (position, end, fromOffset, toOffset) -> {
                final Frame marker = markerRepair.find(file, position, end, fromOffset, toOffset);
                if (marker != null) {
                    rebuilt.put(position, marker);
                }
                return marker;
            };
            final SegmentWalk walk =
                    new SegmentWalk(file, size, place, new Gaps(place), markers, archive.before(check));
            walk.run();
            hasEndedAtHole = walk.hasEndedAtHole();
            final long tornAt = walk.tornAt();
            if (tornAt >= 0 && (evidence.lastStop() == LastStop.CLEAN || size > Integer.MAX_VALUE)) {
                check.corrupt(tornAt, size);
            }
            if (check.isChanged()) {
                rewrites.add(new Rewrite(place, size, check.hasCorruptBytes() || tornAt >= 0, rebuilt));
            }
            final long end = Math.max(walk.endOffset(), evidence.logStart());
            if (place.mayEndEarly() && end < flushedEnd) {
                // Lost batches would keep a reclaim from taking these records from the archive.
                findings.problem(evidence.describeLack(logDir.directory(), end));
                findings.lost(log, end, flushedEnd);
                flushedEnd = end;
            }
            findings.checkedSegment(file.size());
            return walk.epoch();
        }
    }

    private long liveSize(SegmentWalk.Place place, long fileSize) throws IOException {
        final Path path = logDir.path(place.baseOffset(), LogFile.TRUNCATED);
        try {
            final TruncationMarker mark = TruncationMarker.read(fileSystem, path);
            if (mark == null || !evidence.isStale(mark, fileSize, place.nextBase())) {
                return mark == null ? fileSize : Math.min(fileSize, mark.sizeBytes());
            }
            findings.problem("truncation marker would remove flushed records: file=" + path);
        } catch (final CorruptLogException e) {
            findings.problem(String.valueOf(e.getMessage()));
        }
        badMarkers.add(path);
        return fileSize;
    }

    /**
     * Replaces the segments that {@link #check} found corrupt.
     *
     * @param keepsOriginals false if the corrupt bytes hold nothing of value
     */
    public void repair(boolean keepsOriginals) throws IOException {
        if (!fileSystem.isDirectory(logDir.directory())) {
            fileSystem.createDirectories(logDir.directory());
            fileSystem.syncDirectory(logDir.directory().resolveSibling(""));
        }
        for (final Rewrite rewrite : rewrites) {
            replace(rewrite, keepsOriginals);
        }
        for (final Path marker : badMarkers) {
            findings.setAside(fileSystem, marker);
        }
        if (keepsOriginals && fileSystem.exists(LogFile.CLEANER.in(logDir.directory()))) {
            // Compaction starts over, so that it keeps the new lost batches for as long as a new tombstone.
            CleanerCheckpoint.EMPTY
                    .withRemovedBelow(CleanerCheckpoint.read(logDir, 0).removedBelow())
                    .write(logDir);
        }
    }

    private void replace(Rewrite rewrite, boolean keepsOriginals) throws IOException {
        final SegmentWalk.Place place = rewrite.place();
        final Path segment = place.file();
        final Path temporary = SmallFile.temporaryOf(segment);
        final Path ready = logDir.path(place.baseOffset(), LogFile.SALVAGED);
        final boolean exists = fileSystem.exists(segment);
        final boolean keepsOriginal = keepsOriginals && rewrite.keepsOriginal();
        // Originals are never deleted, so whole ones would take the space that the next repair or compaction needs.
        final boolean keepsWhole = keepsOriginal && findings.hasRoomForOriginal(rewrite.size());
        final Path excerpt = SmallFile.temporaryOf(LogFile.DAMAGED.beside(segment));
        try {
            final List<SalvagedSegment.Range> unused = writeCopy(rewrite, temporary, exists);
            for (final LogFile derived : List.of(LogFile.SUMMARY, LogFile.INDEX, LogFile.TIME_INDEX)) {
                fileSystem.delete(logDir.path(place.baseOffset(), derived));
            }
            if (keepsOriginal && !keepsWhole) {
                writeExcerpt(segment, unused, excerpt);
                move(excerpt, findings.originalOf(fileSystem, segment));
            }
            move(temporary, ready);
            final Path marker = logDir.path(place.baseOffset(), LogFile.TRUNCATED);
            if (!badMarkers.contains(marker) && fileSystem.delete(marker)) {
                // Its size is that of the original. Without it, the next segment's base ends the original.
                fileSystem.syncDirectory(logDir.directory());
            }
            if (keepsWhole) {
                findings.setAside(fileSystem, segment);
            }
            move(ready, segment);
        } catch (final IOException | RuntimeException e) {
            // Once the original has been renamed, the copy is the segment, and the next open gives it that name.
            discard(fileSystem.exists(segment) ? List.of(temporary, excerpt, ready) : List.of(temporary), e);
            throw e;
        }
    }

    /** Returns the parts of the original that the copy lacks. */
    private List<SalvagedSegment.Range> writeCopy(Rewrite rewrite, Path temporary, boolean exists) throws IOException {
        final SegmentWalk.Place place = rewrite.place();
        final List<SalvagedSegment.Range> unused;
        try (FileHandle target = fileSystem.open(temporary, OpenMode.CREATE);
                FileHandle source = fileSystem.open(exists ? place.file() : temporary, OpenMode.READ)) {
            target.truncate(0);
            final SalvagedSegment copy = new SalvagedSegment(source, target, lostMarkers.added());
            if (exists) {
                final SegmentWalk.Markers markers = (position, end, fromOffset, toOffset) ->
                        rewrite.rebuilt().get(position);
                new SegmentWalk(source, rewrite.size(), place, new Gaps(place), markers, archive.before(copy)).run();
            } else {
                archive.before(copy)
                        .lose(place.baseOffset(), place.isLast() ? place.flushedOffset() : place.nextBase(), 0);
            }
            unused = copy.finish(rewrite.size());
        }
        // Retention counts from this time.
        final Path sameAge = exists || place.isLast() ? place.file() : fileOf(place.nextBase());
        if (fileSystem.exists(sameAge)) {
            fileSystem.setLastModifiedMs(temporary, fileSystem.lastModifiedMs(sameAge));
        }
        return unused;
    }

    private void writeExcerpt(Path segment, List<SalvagedSegment.Range> ranges, Path excerpt) throws IOException {
        try (FileHandle target = fileSystem.open(excerpt, OpenMode.CREATE);
                FileHandle source = fileSystem.open(segment, OpenMode.READ)) {
            target.truncate(0);
            new SalvagedSegment(source, target, lostMarkers.added()).copyOnly(ranges);
        }
    }

    private void discard(List<Path> files, Exception failure) {
        try {
            for (final Path file : files) {
                fileSystem.delete(file);
            }
        } catch (final IOException e) {
            failure.addSuppressed(e);
        }
    }

    private void move(Path from, Path to) throws IOException {
        fileSystem.rename(from, to);
        fileSystem.syncDirectory(logDir.directory());
    }

    /** The rules for one segment. */
    private final class Gaps implements SegmentWalk.Gaps {
        private final SegmentWalk.Place place;

        Gaps(SegmentWalk.Place place) {
            this.place = place;
        }

        @Override
        public boolean mayBeInside() throws IOException {
            areGapsLegal = areGapsLegal
                    || evidence.isImported()
                    || SegmentGaps.mayBeInsideSegments(fileSystem, logDir.directory());
            return areGapsLegal;
        }

        @Override
        public boolean mayPrecedeLastBatch(long previousEnd, long lastOffset) throws IOException {
            return evidence.allowsFinalGap(logDir, place.baseOffset(), previousEnd, lastOffset);
        }

        @Override
        public boolean mayFollowSegment() throws IOException {
            return evidence.isImported()
                    || SegmentGaps.isLegal(fileSystem, logDir.directory(), place.baseOffset(), place.nextBase());
        }
    }
}
