package io.tidemark.log.origin;

import io.tidemark.log.checkpoint.FileIdentity;
import io.tidemark.log.checkpoint.LowerBounds.Bound;
import io.tidemark.log.checkpoint.PositionsId;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.recovery.MergeMarker;
import io.tidemark.log.segment.SegmentDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The files that an earlier copy has left in a log's directory. A later copy into the same place overwrites each file
 * that the log still has, and removes none of the others. {@link SegmentChain} finds the current segments.
 *
 * @param segments stale segments that may hold records which exist nowhere else
 * @param others segments whose records were all deleted, and files that hold no records
 * @param isUnconfirmed whether several segments have offsets of the log, and nothing says which are current. Only a
 *     salvage may then choose
 */
public record StaleFiles(Set<Path> segments, Set<Path> others, boolean isUnconfirmed) {
    public static final StaleFiles NONE = new StaleFiles(Set.of(), Set.of(), false);

    /** Changes no file. */
    public static StaleFiles inStandaloneLog(SegmentDirectory logDir, LogOrigin origin) throws IOException {
        return outside(chain -> true, logDir, origin);
    }

    /** A leader can replace a replica, so only the chain of a clean close counts. Changes no file. */
    public static StaleFiles inReplica(SegmentDirectory logDir, LogOrigin origin) throws IOException {
        return origin.store().closedBytes() == 0 ? NONE : outside(SegmentChain.Result::isRecorded, logDir, origin);
    }

    private static StaleFiles outside(
            Predicate<SegmentChain.Result> isUsable, SegmentDirectory logDir, LogOrigin origin) throws IOException {
        final List<Path> entries = logDir.fileSystem().list(logDir.directory());
        final NavigableMap<Long, CandidateSegment> files = SegmentChain.filesIn(logDir, entries, origin);
        final SegmentChain.@Nullable Result chain = files.isEmpty() ? null : new SegmentChain(files, origin).find();
        if (chain == null || !isUsable.test(chain)) {
            return NONE;
        }
        // Whether all records of each stale segment were deleted.
        final Map<Long, Boolean> stale = new TreeMap<>();
        final boolean wasOpen = origin.isLive() && origin.bounds().get(Bound.CLOSED_BYTES) == 0;
        boolean hasChoice = false;
        for (final CandidateSegment file : files.values()) {
            final Long before = chain.current().floorKey(file.base);
            // In the original files, retention deletes the segments below the log start.
            if (before == null && (origin.isCopy() || chain.isClosed())) {
                final long end = file.liveEnd(true).offset();
                stale.put(
                        file.base,
                        end <= Math.min(origin.logStart(), chain.current().firstKey()));
                hasChoice |= end > Math.max(origin.logStart(), chain.current().firstKey());
            } else if (before != null && before != file.base && !isBeingMerged(logDir, file.base, before, chain)) {
                stale.put(file.base, false);
                // A merge during a copy leaves its sources too. The open checks that no key is missing.
                hasChoice |= !wasOpen || before.equals(chain.current().lastKey());
            }
        }
        final Set<Path> segments = new TreeSet<>();
        final Set<Path> others = new TreeSet<>();
        for (final Path file : entries) {
            final String name = file.getFileName().toString();
            final long base = Math.max(LogFile.SEGMENT.offsetOf(name), LogFile.SALVAGED.offsetOf(name));
            if (stale.containsKey(base)) {
                (stale.get(base) ? others : segments).add(file);
            } else if (isStale(name, stale.keySet(), chain, origin)
                    && !logDir.fileSystem().isDirectory(file)) {
                others.add(file);
            }
        }
        return new StaleFiles(segments, others, hasChoice && !chain.isRecorded());
    }

    /** Recovery deletes the sources of an interrupted compaction, after it has verified the new segment. */
    private static boolean isBeingMerged(SegmentDirectory logDir, long base, long into, SegmentChain.Result chain)
            throws IOException {
        return !chain.isClosed()
                && into != chain.current().lastKey()
                && logDir.fileSystem().exists(logDir.path(into, LogFile.MERGE))
                && base < MergeMarker.endOffsetOf(logDir, into);
    }

    private static boolean isStale(String name, Set<Long> stale, SegmentChain.Result chain, LogOrigin origin) {
        final LogFile kind = LogFile.inLogDirectory(name);
        if (kind == null) {
            return false;
        }
        final NavigableSet<Long> current = chain.current().navigableKeySet();
        final long offset = kind.place() == LogFile.Place.AFTER_OFFSET ? kind.offsetOf(name) : -1;
        final CandidateSegment segment = chain.current().get(offset);
        final boolean isClosedCopy = origin.isCopy() && chain.isClosed();
        return switch (kind) {
            case INDEX, TIME_INDEX, SUMMARY -> stale.contains(offset);
            case TRUNCATED -> isClosedCopy || stale.contains(offset) || (segment != null && !segment.mayBeCut);
            case SNAPSHOT ->
                !current.contains(offset)
                        && offset != origin.flushedOffset()
                        && (isClosedCopy || stale.contains(offset));
            // Compaction never merges into the last segment.
            case MERGE -> isClosedCopy || stale.contains(offset) || offset >= current.last();
            // A clean close leaves none of these.
            case FAILED, MISSING, DELETED, UNFINISHED, CLEANED -> isClosedCopy;
            default -> false;
        };
    }

    /** Returns what to report if the files are {@linkplain #isUnconfirmed unconfirmed}. */
    public static String problemIn(Path logDirectory) {
        return "several segments have the same offsets, and the log has not recorded which are current: directory="
                + logDirectory + "; repeat the copy into an empty directory (Log.backup or 'tidemark log backup' if the"
                + " original is running), or let 'tidemark log salvage' or Log.salvage keep the segments that follow"
                + " each other from the log start, and rename the others";
    }

    /** Finds them for a caller that has not opened the data directory. */
    public static StaleFiles find(FileSystem fileSystem, Path logDirectory, LogOrigin origin) throws IOException {
        final SegmentDirectory logDir = SegmentDirectory.unmapped(fileSystem, logDirectory);
        return origin.store().state().incarnation() >= 0 ? inReplica(logDir, origin) : inStandaloneLog(logDir, origin);
    }

    /**
     * Whether a deleted log of the same name has left a file of positions in a copy. A log writes none until its first
     * commit, so a later copy does not overwrite it.
     *
     * <p>Releases up to 0.8 store no {@link PositionsId}. Their file is stale if the bounds file counts no position and
     * the times agree. That cannot decide for their backups, which never count any.
     */
    public static boolean hasLeftPositions(FileSystem fileSystem, Path logDirectory, LogOrigin origin, Path positions)
            throws IOException {
        if (!origin.isCopy() || origin.isBackup() || origin.bounds().get(Bound.POSITIONS_SUM) > 0) {
            return false;
        }
        final Optional<Boolean> isOfAnother = PositionsId.isOfAnotherLog(fileSystem, logDirectory);
        final Path id = LogFile.PARTITION_METADATA.in(logDirectory);
        return isOfAnother.isPresent()
                ? isOfAnother.get()
                : OriginEvidence.isOlder(fileSystem, positions, id)
                        && (!origin.isLive() || FileIdentity.isChangedAfterWrite(fileSystem, id));
    }

    public boolean isEmpty() {
        return segments.isEmpty() && others.isEmpty();
    }

    public boolean contains(Path file) {
        return segments.contains(file) || others.contains(file);
    }
}
