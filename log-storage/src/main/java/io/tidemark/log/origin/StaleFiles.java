package io.tidemark.log.origin;

import io.tidemark.log.checkpoint.FileIdentity;
import io.tidemark.log.LogConfig;
import io.tidemark.log.checkpoint.LowerBounds.Bound;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.segment.MappingCache;
import io.tidemark.log.segment.SegmentDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The files that an earlier copy has left in a log's directory. A later copy into the same place overwrites each file
 * that the log still has, and removes none of the others. {@link SegmentChain} finds the current segments.
 *
 * @param segments stale segments that may hold records which exist nowhere else
 * @param others segments whose records were all deleted, and files that hold no records
 * @param isUnconfirmed whether a copy has several chains of segments, and the log has recorded none of them
 */
public record StaleFiles(Set<Path> segments, Set<Path> others, boolean isUnconfirmed) {
    public static final StaleFiles NONE = new StaleFiles(Set.of(), Set.of(), false);

    /**
     * Changes no file.
     *
     * @param isReplica whether the log keeps no history of truncations, so that only its size is evidence
     */
    public static StaleFiles find(SegmentDirectory logDir, LogOrigin origin, boolean isReplica) throws IOException {
        if (isReplica && origin.store().closedBytes() == 0) {
            return NONE;
        }
        final List<Path> entries = logDir.fileSystem().list(logDir.directory());
        final SegmentChain.@Nullable Result chain = new SegmentChain(logDir, origin, isReplica).find(entries);
        if (chain == null) {
            return NONE;
        }
        final Set<Path> segments = new TreeSet<>();
        final Set<Path> others = new TreeSet<>(chain.staleMarkers());
        for (final Path file : entries) {
            final String name = file.getFileName().toString();
            final long base = Math.max(LogFile.SEGMENT.offsetOf(name), LogFile.SALVAGED.offsetOf(name));
            if (chain.stale().containsKey(base)) {
                (chain.stale().get(base) ? others : segments).add(file);
            } else if (isStale(name, chain, origin) && !logDir.fileSystem().isDirectory(file)) {
                others.add(file);
            }
        }
        final boolean hasChoice = !segments.isEmpty() || !chain.staleMarkers().isEmpty();
        return new StaleFiles(segments, others, origin.isCopy() && hasChoice && !chain.isRecorded());
    }

    private static boolean isStale(String name, SegmentChain.Result chain, LogOrigin origin) {
        final LogFile kind = LogFile.inLogDirectory(name);
        if (kind == null) {
            return false;
        }
        final NavigableSet<Long> current = chain.current();
        final long offset = kind.place() == LogFile.Place.AFTER_OFFSET ? kind.offsetOf(name) : -1;
        final boolean isClosedCopy = origin.isCopy() && chain.isClosed();
        return switch (kind) {
            case INDEX, TIME_INDEX, SUMMARY, TRUNCATED -> chain.stale().containsKey(offset);
            case SNAPSHOT ->
                !current.contains(offset)
                        && offset != origin.flushedOffset()
                        && (isClosedCopy || chain.stale().containsKey(offset));
            // Compaction never merges into the last segment.
            case MERGE -> isClosedCopy || !current.contains(offset) || offset == current.last();
            // A clean close leaves none of these.
            case FAILED, MISSING, DELETED, UNFINISHED, CLEANED -> isClosedCopy;
            default -> false;
        };
    }

    /** The same for a caller that has not opened the data directory. */
    public static StaleFiles find(FileSystem fileSystem, Path logDirectory, LogOrigin origin) throws IOException {
        final LogConfig config = LogConfig.defaults();
        return find(
                new SegmentDirectory(
                        fileSystem,
                        logDirectory,
                        new MappingCache(1, 0, false),
                        config.indexBytes(),
                        config.indexIntervalBytes()),
                origin,
                origin.store().state().incarnation() >= 0);
    }

    /**
     * Whether a deleted log of the same name has left a file of positions in a copy. A log writes none until its first
     * commit, so a later copy does not overwrite it. Not every copy keeps the times, so they alone are no proof.
     */
    public static boolean hasLeftPositions(FileSystem fileSystem, Path logDirectory, LogOrigin origin, Path positions)
            throws IOException {
        final Path id = LogFile.PARTITION_METADATA.in(logDirectory);
        return origin.isCopy()
                && origin.manifest().get(Bound.POSITIONS_SUM) == 0
                && OriginEvidence.isOlder(fileSystem, positions, id)
                && (!origin.isLive() || FileIdentity.isChangedAfterWrite(fileSystem, id));
    }

    public boolean isEmpty() {
        return segments.isEmpty() && others.isEmpty();
    }

    public boolean contains(Path file) {
        return segments.contains(file) || others.contains(file);
    }
}
