package io.tidemark.log.origin;

import io.tidemark.log.checkpoint.FileIdentity;
import io.tidemark.log.checkpoint.LowerBounds;
import io.tidemark.log.checkpoint.LowerBounds.Bound;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.layout.LogFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.Set;

/**
 * All that {@link LogOrigin} decides from. It must be read before anything changes the log's directory.
 *
 * @param bounds the log's own
 * @param logBytes the size of its segment files
 * @param lastBase the base offset of the last one, -1 if there is none
 */
public record OriginEvidence(Checkpointed store, LowerBounds bounds, long logBytes, long lastBase, Set<Sign> signs) {
    /** Kafka's snapshots have a header and entries. Tidemark's also have a trailer. */
    private static final int SNAPSHOT_HEADER_BYTES = 10;

    private static final int SNAPSHOT_ENTRY_BYTES = 46;

    /** What the files show besides their content. Only the first proves a copy. */
    public enum Sign {
        /** The bounds file was written in other files than those that the directory has now. */
        NEW_FILES,
        /** Another program has changed the times, owner, mode or name of the files, or has overwritten them. */
        TOUCHED,
        /** The segments are smaller than at their close, and the last one ends with space for appends. */
        ZERO_TAIL,
        /** The data directory is unused, and the last producer snapshot is one of Kafka. */
        KAFKA_SNAPSHOT,
        /** The bounds file is of release 0.4, and the positions or settings are newer, so 0.3 may have written them. */
        NEWER_SMALL_FILES,
        /** The checkpoint of the log starts is older than the log, so it may be that of a deleted log of its name. */
        OLDER_STARTS
    }

    public static OriginEvidence read(FileSystem fileSystem, Path logDir, Checkpointed store) throws IOException {
        if (!fileSystem.isDirectory(logDir)) {
            return new OriginEvidence(store, LowerBounds.empty(fileSystem, logDir), 0, -1, Set.of());
        }
        final LowerBounds bounds = LowerBounds.read(fileSystem, logDir);
        final LastSegment last = LastSegment.in(fileSystem, logDir);
        final Set<Sign> signs = EnumSet.noneOf(Sign.class);
        if (bounds.isTied()) {
            final FileIdentity files = FileIdentity.of(fileSystem, logDir);
            if (files.areNew(fileSystem, logDir, bounds)) {
                signs.add(Sign.NEW_FILES);
            }
            if (files.changedMs() != bounds.get(Bound.CHANGED_MS)
                    || FileIdentity.isChangedAfterWrite(fileSystem, logDir)
                    || FileIdentity.isChangedAfterWrite(fileSystem, LogFile.BOUNDS.in(logDir))) {
                signs.add(Sign.TOUCHED);
            }
            if (last.logBytes() < bounds.get(Bound.CLOSED_BYTES) && last.hasZeroTail()) {
                signs.add(Sign.ZERO_TAIL);
            }
        } else {
            readSignsOfEarlierReleases(fileSystem, logDir, signs);
        }
        if (store.isUnused() && hasKafkaSnapshot(fileSystem, logDir, Math.max(0, last.baseOffset()))) {
            signs.add(Sign.KAFKA_SNAPSHOT);
        }
        return new OriginEvidence(store, bounds, last.logBytes(), last.baseOffset(), signs);
    }

    private static void readSignsOfEarlierReleases(FileSystem fileSystem, Path logDir, Set<Sign> signs)
            throws IOException {
        final Path data = logDir.resolveSibling("");
        final Path bounds = LogFile.BOUNDS.in(logDir);
        if (isOlder(fileSystem, bounds, LogFile.POSITIONS.in(logDir))
                || isOlder(fileSystem, bounds, LogFile.POSITIONS.in(data))
                || isOlder(fileSystem, bounds, LogFile.SETTINGS.in(logDir))) {
            signs.add(Sign.NEWER_SMALL_FILES);
        }
        if (isOlder(fileSystem, LogFile.LOG_STARTS.in(data), LogFile.PARTITION_METADATA.in(logDir))) {
            signs.add(Sign.OLDER_STARTS);
        }
    }

    /** Whether both files exist, and the first was written before the second. */
    static boolean isOlder(FileSystem fileSystem, Path file, Path other) throws IOException {
        return fileSystem.exists(file)
                && fileSystem.exists(other)
                && fileSystem.lastModifiedMs(file) < fileSystem.lastModifiedMs(other);
    }

    private static boolean hasKafkaSnapshot(FileSystem fileSystem, Path logDir, long fromOffset) throws IOException {
        for (final Path file : fileSystem.list(logDir)) {
            if (LogFile.SNAPSHOT.offsetOf(file.getFileName().toString()) >= fromOffset
                    && fileSystem.sizeOf(file) % SNAPSHOT_ENTRY_BYTES == SNAPSHOT_HEADER_BYTES) {
                return true;
            }
        }
        return false;
    }

    boolean has(Sign sign) {
        return signs.contains(sign);
    }
}
