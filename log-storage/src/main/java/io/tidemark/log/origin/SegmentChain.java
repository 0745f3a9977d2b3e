package io.tidemark.log.origin;

import io.tidemark.log.checkpoint.LowerBounds.Bound;
import io.tidemark.log.checkpoint.SegmentsHash;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.origin.CandidateSegment.End;
import io.tidemark.log.segment.SegmentDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Tells the current segments of a log from stale ones. Each segment starts where the one before it ends, so the first
 * segment determines a chain. <b>The current chain is the one that the log has recorded</b>: by its size at a clean
 * close, or else by the hash in the bounds file. If no chain matches, the result is the one from the log start, and is
 * not confirmed. Changes no file. Single use, one thread.
 */
final class SegmentChain {
    /**
     * The verdict.
     *
     * @param current by their base offsets
     * @param isClosed whether they are those of the last clean close
     * @param isRecorded whether that size or the bounds file's hash confirms them
     */
    record Result(NavigableMap<Long, CandidateSegment> current, boolean isClosed, boolean isRecorded) {}

    private final NavigableMap<Long, CandidateSegment> files;
    private final LogOrigin origin;
    /** The size in the data directory's clean shutdown marker, 0 if it has none. */
    private final long closedBytes;
    /** Whether anything suggests stale files. If not, a segment without a summary is not read. */
    private final boolean isThorough;

    /** Requires at least one file. */
    SegmentChain(NavigableMap<Long, CandidateSegment> files, LogOrigin origin) {
        this.files = files;
        this.origin = origin;
        closedBytes = origin.store().closedBytes();
        isThorough = origin.isCopy() || (closedBytes > 0 && bytesOf(files) >= closedBytes);
    }

    /** Returns the segment files among the entries of a directory, by their base offsets. */
    static NavigableMap<Long, CandidateSegment> filesIn(SegmentDirectory logDir, List<Path> entries, LogOrigin origin)
            throws IOException {
        final NavigableMap<Long, Path> paths = new TreeMap<>();
        for (final Path path : entries) {
            final String name = path.getFileName().toString();
            if (LogFile.SEGMENT.offsetOf(name) >= 0) {
                paths.put(LogFile.SEGMENT.offsetOf(name), path);
            } else if (LogFile.SALVAGED.offsetOf(name) >= 0) {
                paths.putIfAbsent(LogFile.SALVAGED.offsetOf(name), path);
            }
        }
        final NavigableMap<Long, CandidateSegment> files = new TreeMap<>();
        for (final Map.Entry<Long, Path> path : paths.entrySet()) {
            final long next = Objects.requireNonNullElse(paths.higherKey(path.getKey()), Long.MAX_VALUE);
            // The hash covers every segment that a truncation has cut, so a marker above it is of another file.
            final boolean mayBeCut =
                    !origin.isLive() || path.getKey() < origin.bounds().get(Bound.HASHED_BELOW);
            files.put(path.getKey(), new CandidateSegment(logDir, path.getValue(), path.getKey(), next, mayBeCut));
        }
        return files;
    }

    Result find() throws IOException {
        if (isClosedSize(bytesOf(files))
                && files.values().stream().allMatch(file -> file.size > 0 || file.base == origin.flushedOffset())) {
            return new Result(files, true, true);
        }
        final List<CandidateSegment> firsts = firstCandidates();
        for (final CandidateSegment first : isThorough ? firsts : List.<CandidateSegment>of()) {
            final NavigableMap<Long, CandidateSegment> closed = closedFrom(first);
            if (closed != null) {
                return new Result(closed, true, true);
            }
        }
        // Stale files can also form the chain from before the latest compaction.
        final SegmentsHash hash = origin.bounds().segmentsHash();
        for (final long expected :
                origin.isCopy() && hash.isKnown() ? List.of(hash.current(), hash.previous()) : List.<Long>of()) {
            for (final CandidateSegment first : firsts) {
                final NavigableMap<Long, CandidateSegment> chain = from(first);
                if (chain.containsKey(hash.below()) && hashOf(chain.headMap(hash.below())) == expected) {
                    return new Result(chain, false, true);
                }
            }
        }
        return new Result(from(firsts.get(0)), false, false);
    }

    /**
     * Returns the last segment that starts at or below the log start, and then those before it that may hold the start
     * too. Only a compaction makes a lower one the newer, but a closed log may also have segments below its start.
     */
    private List<CandidateSegment> firstCandidates() {
        final long start =
                Math.max(origin.logStart(), origin.isCopy() ? origin.bounds().get(Bound.LOG_START) : 0);
        final long floor = Objects.requireNonNullElse(files.floorKey(start), files.firstKey());
        return new ArrayList<>(files.headMap(floor, true).descendingMap().values());
    }

    /** Returns the chain without a gap that has the size and the end of the last clean close, if there is one. */
    private @Nullable NavigableMap<Long, CandidateSegment> closedFrom(CandidateSegment first) throws IOException {
        final NavigableMap<Long, CandidateSegment> chain = new TreeMap<>();
        long bytes = 0;
        for (CandidateSegment file = first; file != null && chain.put(file.base, file) == null; ) {
            final End end = file.end(true);
            bytes += file.size;
            file = files.get(end.offset());
            // A bounds file can be older than a roll at exactly its end, but the marker of a clean close cannot.
            final boolean isLast = file == null || file.size == 0 || bytes == closedBytes;
            if (isLast && isClosedSize(bytes) && (end.offset() == origin.flushedOffset() || !end.isWhole())) {
                if (file != null && file.size == 0) {
                    chain.put(file.base, file);
                }
                return chain;
            }
        }
        return null;
    }

    /** Leaves out the segments that start inside another, and those after the one that was active. */
    private NavigableMap<Long, CandidateSegment> from(CandidateSegment first) throws IOException {
        final NavigableMap<Long, CandidateSegment> chain = new TreeMap<>();
        Map.Entry<Long, CandidateSegment> next = files.ceilingEntry(first.base);
        while (next != null) {
            final CandidateSegment file = next.getValue();
            final End end = file.liveEnd(isThorough);
            chain.put(file.base, file);
            next = files.higherEntry(file.base);
            if (next != null && next.getKey() < end.soundBelow()) {
                next = files.ceilingEntry(end.offset());
            }
            if (next != null && wasActive(file, end, next.getKey())) {
                break;
            }
        }
        return chain;
    }

    /** Whether a segment was the last one when it was copied. A segment is trimmed before the next one is written. */
    private boolean wasActive(CandidateSegment file, End end, long nextBase) {
        return origin.isCopy()
                && file.base >= origin.bounds().get(Bound.LAST_SEGMENT)
                && end.isWhole()
                && end.offset() >= origin.flushedOffset()
                && (end.hasZeroTail() || (end.offset() == origin.flushedOffset() && nextBase > end.offset()));
    }

    private boolean isClosedSize(long bytes) {
        return bytes > 0 && (bytes == closedBytes || bytes == origin.bounds().get(Bound.CLOSED_BYTES));
    }

    private static long bytesOf(Map<Long, CandidateSegment> segments) {
        return segments.values().stream().mapToLong(file -> file.size).sum();
    }

    private static long hashOf(Map<Long, CandidateSegment> segments) throws IOException {
        long hash = SegmentsHash.EMPTY;
        for (final CandidateSegment file : segments.values()) {
            hash = SegmentsHash.with(hash, file.base, file.liveSize());
        }
        return hash;
    }
}
