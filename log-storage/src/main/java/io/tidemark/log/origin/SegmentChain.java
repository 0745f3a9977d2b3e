package io.tidemark.log.origin;

import io.tidemark.log.recovery.MergeMarker;
import io.tidemark.log.CorruptLogException;
import io.tidemark.log.checkpoint.CleanerCheckpoint;
import io.tidemark.log.checkpoint.LowerBounds.Bound;
import io.tidemark.log.checkpoint.SegmentsHash;
import io.tidemark.log.checkpoint.TruncationHistory;
import io.tidemark.log.checkpoint.TruncationMarker;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.origin.CandidateSegment.End;
import io.tidemark.log.segment.SegmentDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Tells the current segments of a log from stale ones. Each segment starts where the one before it ends, so the first
 * segment and the truncation markers that apply determine a chain. <b>The current chain is the one that the log has
 * recorded</b>: by its size at a clean close, or else by the hash in the manifest.
 *
 * <p>No chain matches if the files are corrupt, if an earlier release wrote them, or if segments were removed during
 * the copy. A segment is then left out only on evidence that a corrupt base offset, a lost truncation marker or a lost
 * segment cannot produce. Changes no file. Single use, one thread.
 */
final class SegmentChain {
    /** Each of this many markers is tried both ways. */
    private static final int TRIED_MARKERS_MAX = 8;

    /**
     * The verdict.
     *
     * @param stale the bases of the stale segments, each with whether all its records were deleted
     * @param staleMarkers truncation markers of current segments that are about an earlier file
     * @param isClosed whether the current segments have the size of the last clean close
     * @param isRecorded whether that size or the manifest's hash confirms them
     */
    record Result(
            NavigableSet<Long> current,
            Map<Long, Boolean> stale,
            List<Path> staleMarkers,
            boolean isClosed,
            boolean isRecorded) {}

    /** How a chain continues after a segment that overlaps the next file. */
    private enum Overlap {
        /** At the end of the segment. Only the size of a clean close can justify that. */
        SKIP,
        /** The same, unless a corrupt base offset explains the overlap. */
        SKIP_IF_SOUND,
        /** The same, and only if compaction or copying explains the overlap better than a lost marker does. */
        SKIP_IF_EXPLAINED
    }

    private final class Chain {
        final NavigableSet<Long> bases = new TreeSet<>();
        /** The markers that apply, by the base of their segment. */
        final Map<Long, TruncationMarker> cuts;

        long bytes;
        long hash = SegmentsHash.EMPTY;
        boolean hasGap;

        Chain(Map<Long, TruncationMarker> cuts) {
            this.cuts = cuts;
        }

        void add(CandidateSegment file) {
            final TruncationMarker cut = cuts.get(file.base);
            final long size = cut == null ? file.size : cut.sizeBytes();
            bases.add(file.base);
            bytes += size;
            hash = SegmentsHash.with(hash, file.base, size);
        }

        long liveEndOf(CandidateSegment file) throws IOException {
            final TruncationMarker cut = cuts.get(file.base);
            return cut == null ? endOf(file).offset() : cut.endOffset();
        }
    }

    private final SegmentDirectory logDir;
    private final FileSystem fileSystem;
    private final LogOrigin origin;
    private final boolean isReplica;
    /** The size in the data directory's clean shutdown marker, 0 if it has none. */
    private final long closedBytes;
    private final long lastSegment;
    private final NavigableMap<Long, CandidateSegment> files = new TreeMap<>();
    private final Set<Long> truncated = new TreeSet<>();
    private final Set<Long> merging = new HashSet<>();
    /** The markers that would cut bytes off their segment. */
    private final NavigableMap<Long, TruncationMarker> markers = new TreeMap<>();
    /** Those of them that apply unless the log has recorded otherwise. */
    private final Map<Long, TruncationMarker> likelyCuts = new TreeMap<>();

    private TruncationHistory truncations = TruncationHistory.EMPTY;
    private boolean isCompacted;
    /** Whether a segment without a summary is read. */
    private boolean isThorough;

    SegmentChain(SegmentDirectory logDir, LogOrigin origin, boolean isReplica) {
        this.logDir = logDir;
        this.fileSystem = logDir.fileSystem();
        this.origin = origin;
        this.isReplica = isReplica;
        this.closedBytes = origin.store().closedBytes();
        this.lastSegment = origin.manifest().get(Bound.LAST_SEGMENT);
    }

    /** Returns null if nothing speaks for stale files among the entries of the directory. */
    @Nullable
    Result find(List<Path> entries) throws IOException {
        final NavigableMap<Long, Path> paths = segmentsIn(entries);
        if (paths.isEmpty() || (paths.size() == 1 && !origin.isCopy() && merging.isEmpty())) {
            return null;
        }
        final Chain all = new Chain(Map.of());
        boolean hasOddEmptyFile = false;
        for (final Map.Entry<Long, Path> path : paths.entrySet()) {
            final long next = Objects.requireNonNullElse(paths.higherKey(path.getKey()), Long.MAX_VALUE);
            final CandidateSegment file = new CandidateSegment(logDir, path.getValue(), path.getKey(), next);
            files.put(file.base, file);
            all.add(file);
            hasOddEmptyFile |= file.size == 0 && file.base != origin.flushedOffset();
        }
        if (isClosedSize(all.bytes) && !hasOddEmptyFile) {
            return resultOf(all, true);
        }
        if (isReplica && all.bytes < closedBytes) {
            return null;
        }
        isThorough = origin.isCopy() || (closedBytes > 0 && all.bytes >= closedBytes);
        truncations = readTruncations();
        readMarkers();
        final Chain recorded = findRecorded();
        if (recorded != null) {
            return resultOf(recorded, true);
        }
        return isReplica ? null : resultOf(findLikeliest(), false);
    }

    private NavigableMap<Long, Path> segmentsIn(List<Path> entries) {
        final NavigableMap<Long, Path> paths = new TreeMap<>();
        for (final Path path : entries) {
            final String name = path.getFileName().toString();
            if (LogFile.SEGMENT.offsetOf(name) >= 0) {
                paths.put(LogFile.SEGMENT.offsetOf(name), path);
            } else if (LogFile.SALVAGED.offsetOf(name) >= 0) {
                paths.putIfAbsent(LogFile.SALVAGED.offsetOf(name), path);
            } else if (LogFile.TRUNCATED.matches(name)) {
                truncated.add(LogFile.TRUNCATED.offsetOf(name));
            } else if (LogFile.MERGE.matches(name)) {
                merging.add(LogFile.MERGE.offsetOf(name));
            }
            isCompacted |= LogFile.CLEANER.matches(name) || LogFile.MERGE.matches(name);
        }
        return paths;
    }

    private @Nullable Chain findRecorded() throws IOException {
        final SegmentsHash hash = origin.manifest().segmentsHash();
        final Chain closed = findClosed();
        if (closed != null || !origin.isCopy() || !hash.isKnown()) {
            return closed;
        }
        // Stale files can also form the chain from before the latest compaction.
        final Chain current = findHashed(hash.below(), hash.current());
        return current != null ? current : findHashed(hash.below(), hash.previous());
    }

    /** Tries each segment that may be the first. The checkpoint of the log start can be stale or behind. */
    private @Nullable Chain findClosed() throws IOException {
        if (!isThorough || (closedBytes == 0 && origin.manifest().get(Bound.CLOSED_BYTES) == 0)) {
            return null;
        }
        final long start = Math.max(origin.logStart(), origin.manifest().get(Bound.LOG_START));
        long previousEnd = -1;
        for (final CandidateSegment first : files.values()) {
            if (first.base != previousEnd || first.base <= start || truncations.hasEnd(first.base)) {
                for (final Overlap overlap : List.of(Overlap.SKIP_IF_EXPLAINED, Overlap.SKIP)) {
                    final Chain chain =
                            follow(new Chain(overlap == Overlap.SKIP ? Map.of() : likelyCuts), first, overlap);
                    final End end = endOf(fileAt(chain.bases.last()));
                    final boolean endsAtFlush = end.offset() == origin.flushedOffset() || !end.isWhole();
                    if (!chain.hasGap && isClosedSize(chain.bytes) && endsAtFlush) {
                        return chain;
                    }
                }
            }
            previousEnd = endOf(first).offset();
        }
        return null;
    }

    /** From the segment at {@code below} on, the log had only been appended to when it wrote the hash. */
    private @Nullable Chain findHashed(long below, long hash) throws IOException {
        final List<Long> tried = markers.headMap(below).keySet().stream()
                .limit(TRIED_MARKERS_MAX)
                .toList();
        for (final CandidateSegment first : firstCandidates(origin.logStart())) {
            for (int applied = 0; applied < 1 << tried.size(); applied++) {
                final Chain chain = new Chain(cutsOf(tried, applied, below));
                CandidateSegment file = first;
                for (; file != null && file.base < below; file = fileFrom(file, chain.liveEndOf(file))) {
                    chain.add(file);
                }
                if (file != null && file.base == below && chain.hash == hash) {
                    return follow(chain, file, Overlap.SKIP_IF_SOUND);
                }
            }
        }
        return null;
    }

    /** Returns the markers that apply if the bits of {@code applied} select among the tried ones. */
    private Map<Long, TruncationMarker> cutsOf(List<Long> tried, int applied, long below) throws IOException {
        final Map<Long, TruncationMarker> cuts = new TreeMap<>();
        for (final Map.Entry<Long, TruncationMarker> marker : markers.entrySet()) {
            final long base = marker.getKey();
            final long end = marker.getValue().endOffset();
            // A truncation that is later than the hash has removed unflushed batches only.
            final boolean isPossible = base < below
                    || (end >= origin.flushedOffset()
                            && end < endOf(fileAt(base)).offset());
            final int bit = tried.indexOf(base);
            if (bit >= 0 ? (applied >> bit & 1) != 0 : isPossible && likelyCuts.containsKey(base)) {
                cuts.put(base, marker.getValue());
            }
        }
        return cuts;
    }

    /** Returns the last segment that starts at or below the log start, and then the lower ones that reach it. */
    private List<CandidateSegment> firstCandidates(long start) throws IOException {
        final long floor = Objects.requireNonNullElse(files.floorKey(start), files.firstKey());
        final List<CandidateSegment> candidates = new ArrayList<>();
        for (final CandidateSegment file :
                files.headMap(floor, true).descendingMap().values()) {
            if (file.base == floor || endOf(file).offset() >= start) {
                candidates.add(file);
            }
        }
        return candidates;
    }

    /** Two segments hold the log start if one of them is stale. Only compaction makes the lower one the newer. */
    private Chain findLikeliest() throws IOException {
        final long bound = origin.manifest().get(Bound.LOG_START);
        final long start =
                origin.isCopy() && files.containsKey(bound) ? Math.max(bound, origin.logStart()) : origin.logStart();
        final List<CandidateSegment> candidates = firstCandidates(start);
        final CandidateSegment floor = candidates.get(0);
        Chain best = follow(new Chain(likelyCuts), floor, Overlap.SKIP_IF_EXPLAINED);
        for (final CandidateSegment first : candidates) {
            if (first.base < floor.base && best.liveEndOf(first) > start) {
                final Chain chain = follow(new Chain(likelyCuts), first, Overlap.SKIP_IF_EXPLAINED);
                if (!chain.bases.contains(floor.base) && rankOf(chain) + (isCompacted ? 1 : 0) > rankOf(best)) {
                    best = chain;
                }
            }
        }
        // In the original files, retention deletes the segments below the log start.
        for (final CandidateSegment before :
                files.headMap(best.bases.first(), false).descendingMap().values()) {
            if (isThorough || best.liveEndOf(before) < best.bases.first()) {
                break;
            }
            best.bases.add(before.base);
        }
        return best;
    }

    private int rankOf(Chain chain) {
        return (origin.manifest().isTied() && chain.bases.contains(lastSegment) ? 4 : 0) + (chain.hasGap ? 0 : 2);
    }

    private Chain follow(Chain chain, CandidateSegment from, Overlap overlap) throws IOException {
        for (CandidateSegment file = from; file != null; file = successorOf(file, chain, overlap)) {
            chain.add(file);
        }
        return chain;
    }

    private @Nullable CandidateSegment successorOf(CandidateSegment file, Chain chain, Overlap overlap)
            throws IOException {
        final CandidateSegment higher = fileFrom(file, 0);
        if (higher == null) {
            return null;
        }
        final long end = chain.liveEndOf(file);
        final boolean isCut = chain.cuts.containsKey(file.base);
        if (end > higher.base && (isCut || !replaces(file, higher.base, overlap))) {
            return higher;
        }
        final CandidateSegment next = fileFrom(file, end);
        if (next == null) {
            return null;
        }
        final boolean isAtClose = end == origin.flushedOffset() && isClosedSize(chain.bytes);
        if (next.base == end) {
            // A manifest can be older than a roll at exactly its end, but the marker of a clean close cannot.
            final boolean isClosed = isAtClose && chain.bytes == closedBytes && next.size > 0;
            // A segment is trimmed before the next one is written.
            return isClosed || (!isCut && wasActive(file) && endOf(file).hasZeroTail()) ? null : next;
        }
        if ((isAtClose && isThorough) || (!isCut && wasActive(file))) {
            return null;
        }
        chain.hasGap = true;
        return next;
    }

    /** Whether a segment is newer than the one that starts inside it. */
    private boolean replaces(CandidateSegment file, long base, Overlap overlap) throws IOException {
        final End end = endOf(file);
        // If a truncation started the other segment, the batches from its base on are a dead tail.
        final boolean isExplained =
                (isCompacted && files.containsKey(end.offset())) || (origin.isCopy() && !truncations.hasEnd(base));
        return switch (overlap) {
            case SKIP -> true;
            case SKIP_IF_SOUND -> base < end.soundBelow();
            case SKIP_IF_EXPLAINED -> base < end.soundBelow() && isExplained;
        };
    }

    /** Whether a segment was the last one when it was copied, and has all that was flushed then. */
    private boolean wasActive(CandidateSegment file) throws IOException {
        final End end = endOf(file);
        final boolean isIdle = origin.manifest().isTied() && end.offset() == origin.flushedOffset();
        return origin.isCopy()
                && file.base >= lastSegment
                && end.isWhole()
                && end.offset() >= origin.flushedOffset()
                && (end.hasZeroTail() || isIdle);
    }

    private Result resultOf(Chain chain, boolean isRecorded) throws IOException {
        final boolean isClosed = isClosedSize(chain.bytes);
        final Map<Long, Boolean> stale = new TreeMap<>();
        for (final CandidateSegment file : files.values()) {
            final Long before = chain.bases.floor(file.base);
            if (before == null) {
                final long deletedBelow = Math.min(
                        origin.logStart(),
                        isClosed ? chain.bases.first() : origin.manifest().get(Bound.LOG_START));
                stale.put(file.base, endOf(file).offset() <= deletedBelow);
            } else if (before != file.base && !isBeingMerged(file, before, chain)) {
                stale.put(file.base, false);
            }
        }
        final List<Path> unused = truncated.stream()
                .filter(base -> origin.isCopy() && !chain.cuts.containsKey(base))
                .filter(base -> isClosed || markers.containsKey(base))
                .map(base -> logDir.path(base, LogFile.TRUNCATED))
                .toList();
        return new Result(chain.bases, stale, unused, isClosed, isRecorded);
    }

    /** Recovery deletes the sources of an interrupted compaction, after it has verified the new segment. */
    private boolean isBeingMerged(CandidateSegment file, long into, Chain chain) throws IOException {
        return merging.contains(into)
                && into != chain.bases.last()
                && !(origin.isCopy() && isClosedSize(chain.bytes))
                && file.base < MergeMarker.endOffsetOf(logDir, into);
    }

    /** A log writes no history until its first truncation, so a copy may have that of a deleted log of its name. */
    private TruncationHistory readTruncations() throws IOException {
        final Path history = LogFile.TRUNCATIONS.in(logDir.directory());
        final Path id = LogFile.PARTITION_METADATA.in(logDir.directory());
        final boolean isOfEarlierLog = origin.isCopy() && OriginEvidence.isOlder(fileSystem, history, id);
        return isOfEarlierLog ? TruncationHistory.EMPTY : TruncationHistory.read(fileSystem, logDir.directory());
    }

    private void readMarkers() throws IOException {
        for (final long base : truncated) {
            final CandidateSegment file = files.get(base);
            final TruncationMarker marker;
            try {
                marker = TruncationMarker.read(fileSystem, logDir.path(base, LogFile.TRUNCATED));
            } catch (final CorruptLogException reportedByRecovery) {
                continue;
            }
            if (file == null || marker == null || marker.sizeBytes() >= file.size) {
                continue;
            }
            markers.put(base, marker);
            if (!origin.isCopy()
                    || !(file.hasBatchAcross(marker.sizeBytes()) || seemsRewritten(file, marker.endOffset()))) {
                likelyCuts.put(base, marker);
            }
        }
    }

    /** Whether a file seems to have been merged or appended to since a truncation. */
    private boolean seemsRewritten(CandidateSegment file, long truncatedTo) throws IOException {
        final long end = endOf(file).offset();
        if (end <= truncatedTo) {
            return false;
        }
        if (origin.manifest().isTied() && file.base == lastSegment) {
            return truncatedTo < origin.flushedOffset() && end >= origin.flushedOffset();
        }
        return files.containsKey(end)
                && (!files.containsKey(truncatedTo)
                        || CleanerCheckpoint.read(logDir, 0).cleanedOffset() > truncatedTo);
    }

    /** Whether segments of this total size are those of a clean close. */
    private boolean isClosedSize(long bytes) {
        return bytes > 0 && (bytes == closedBytes || bytes == origin.manifest().get(Bound.CLOSED_BYTES));
    }

    private End endOf(CandidateSegment file) throws IOException {
        return file.end(isThorough);
    }

    /** Returns the first segment after a file that starts at or above an offset. */
    private @Nullable CandidateSegment fileFrom(CandidateSegment file, long offset) {
        final Long base = offset > file.base ? files.ceilingKey(offset) : files.higherKey(file.base);
        return base == null ? null : fileAt(base);
    }

    private CandidateSegment fileAt(long base) {
        return Objects.requireNonNull(files.get(base));
    }
}
