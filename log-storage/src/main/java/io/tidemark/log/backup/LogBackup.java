package io.tidemark.log.backup;

import io.tidemark.log.BackupReport;
import io.tidemark.log.CorruptLogException;
import io.tidemark.log.StorageException;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.archive.remote.Home;
import io.tidemark.log.archive.remote.RemoteFile;
import io.tidemark.log.backup.BackupDirectory.End;
import io.tidemark.log.backup.SegmentUpdate.Part;
import io.tidemark.log.checkpoint.LowerBounds;
import io.tidemark.log.checkpoint.LowerBounds.Bound;
import io.tidemark.log.checkpoint.PartitionMetadata;
import io.tidemark.log.checkpoint.PositionsFile;
import io.tidemark.log.checkpoint.PositionsId;
import io.tidemark.log.checkpoint.ProducerSnapshot;
import io.tidemark.log.checkpoint.SmallFile;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.io.ForwardingFileSystem;
import io.tidemark.log.io.WindowsFileSystem;
import io.tidemark.log.io.internal.Warnings;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.origin.StoreView;
import io.tidemark.log.readonly.LogCapture;
import io.tidemark.log.readonly.LogCapture.ChangedException;
import io.tidemark.log.store.DirectoryLayout;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Updates the backup of one log. Everything is first copied beside the previous backup, and then renamed into place.
 * If the log has only grown and deleted old records, every step of that leaves a valid log. Otherwise the marker of an
 * unfinished restore keeps the backup from opening in between. Single use, one thread.
 */
final class LogBackup {
    private static final int ATTEMPTS_MAX = 200;
    private static final int SNAPSHOT_BYTES_MAX = 16 << 20;
    /** A snapshot's version and checksum. */
    private static final int SNAPSHOT_HEAD_BYTES = 6;

    /** Unlike {@link #fileSystem}, it does not wait when Windows denies access. */
    private final FileSystem disk;

    private final FileSystem fileSystem;
    private final Path source;
    private final TopicPartition name;
    private final UUID topicId;
    private final BackupDirectory target;
    private final Path directory;
    private final SegmentCopier copier;
    /** The files of the log's directory that belong to the new backup. */
    private final Set<Path> current = new HashSet<>();

    LogBackup(FileSystem disk, Path source, TopicPartition name, UUID topicId, BackupDirectory target) {
        this.disk = disk;
        this.fileSystem = WindowsFileSystem.adapt(disk);
        this.source = source;
        this.name = name;
        this.topicId = topicId;
        this.target = target;
        directory = target.directoryOf(name);
        copier = new SegmentCopier();
    }

    /** Uses the view of the source's shared files for its first attempt, and reads them again for any other. */
    BackupReport run(StoreView store) throws IOException {
        create();
        deleteTemporaries();
        final SegmentUpdate update = new SegmentUpdate(fileSystem, directory, target.endOf(topicId), copier);
        try {
            return copy(update, store);
        } catch (final IOException | RuntimeException e) {
            try {
                deleteTemporaries();
                if (!fileSystem.exists(LogFile.RESTORING.in(directory))) {
                    update.undo();
                }
            } catch (final IOException also) {
                e.addSuppressed(also);
            }
            throw e;
        }
    }

    /** The first backup must not open as an empty log. */
    private void create() throws IOException {
        final Path metadata = LogFile.PARTITION_METADATA.in(directory);
        if (PartitionMetadata.parse(SmallFile.read(fileSystem, metadata)).isEmpty()) {
            target.forget(topicId);
            fileSystem.createDirectories(directory);
            markUnfinished();
            SmallFile.replace(fileSystem, metadata, PartitionMetadata.encode(topicId));
            fileSystem.syncDirectory(directory.resolveSibling(""));
        }
    }

    private void markUnfinished() throws IOException {
        fileSystem.open(LogFile.RESTORING.in(directory), OpenMode.CREATE).close();
        fileSystem.syncDirectory(directory);
    }

    private void deleteTemporaries() throws IOException {
        for (final Path file : fileSystem.list(directory)) {
            final String text = file.getFileName().toString();
            if (LogFile.UNFINISHED.matches(text) && kindOf(file) != null) {
                fileSystem.delete(file);
            }
        }
    }

    /** Returns null for a file that Tidemark has not written, and for one that it never deletes. */
    private @Nullable LogFile kindOf(Path file) {
        final String text = file.getFileName().toString();
        final LogFile kind = LogFile.inLogDirectory(text);
        if (kind == LogFile.UNFINISHED || kind == LogFile.DELETED) {
            final String stem = text.substring(0, text.length() - kind.text().length());
            return LogFile.inLogDirectory(stem) == null ? null : kind;
        }
        return kind == LogFile.DAMAGED || fileSystem.isDirectory(file) ? null : kind;
    }

    private BackupReport copy(SegmentUpdate update, StoreView store) throws IOException {
        final PositionsFile positions =
                new PositionsFile(fileSystem, DirectoryLayout.positionsOf(name, source.resolve(name.toString())));
        String corruption = null;
        ChangedException change = null;
        for (int i = 0; i < ATTEMPTS_MAX; i++) {
            final LogCapture log =
                    new LogCapture(fileSystem, source, name, i == 0 ? store : new StoreView(fileSystem, source));
            final NavigableMap<Long, Part> parts;
            try (log) {
                log.take(positions);
                parts = update.copy(log);
                log.requireNotTruncated(parts.lastEntry().getValue().end().offset());
            } catch (final ChangedException e) {
                change = e;
                corruption = null;
                continue;
            } catch (final CorruptLogException e) {
                if (Objects.equals(e.getMessage(), corruption)) {
                    throw e;
                }
                corruption = e.getMessage();
                continue;
            }
            forceSource(log, parts);
            return install(log, parts, update);
        }
        throw new StorageException(
                "the log is truncated, compacted or deleted faster than it can be copied: directory="
                        + source.resolve(name.toString()) + "; try again, or choose a faster disk",
                change);
    }

    /**
     * Makes the copied records durable in the log, which would otherwise be older than its backup after a power
     * failure. A source that cannot be fsynced, such as a read-only or failing disk, is backed up all the same.
     */
    private void forceSource(LogCapture log, NavigableMap<Long, Part> parts) {
        final long flushed = log.flushedOffset();
        // Until its first flush, not even the id of a log need be durable.
        if (flushed > 0 && flushed >= parts.lastEntry().getValue().end().offset()) {
            return;
        }
        try {
            force(LogFile.PARTITION_METADATA.in(log.directory()));
            for (final Map.Entry<Long, Part> part : parts.entrySet()) {
                if (part.getValue().end().offset() >= flushed) {
                    force(log.directory().resolve(LogFile.SEGMENT.nameAt(part.getKey())));
                }
            }
            // On Windows, the fsync of a file also covers its name.
            if (!disk.isWindows()) {
                disk.syncDirectory(log.directory());
                disk.syncDirectory(source);
            }
        } catch (final IOException e) {
            Warnings.ofStore("the backup cannot fsync the log: directory=" + log.directory() + ", cause=" + e
                    + "; if a power failure takes unflushed records from the log, its next backup needs an empty"
                    + " directory; flush the log before each backup, or check the disk and the permissions");
        }
    }

    private void force(Path file) throws IOException {
        try (FileHandle handle = disk.open(file, disk.isWindows() ? OpenMode.WRITE : OpenMode.READ)) {
            handle.force();
        } catch (final NoSuchFileException deleted) {
            // The writer has deleted, truncated or compacted these records, and makes that durable itself.
        }
    }

    private BackupReport install(LogCapture log, NavigableMap<Long, Part> parts, SegmentUpdate update)
            throws IOException {
        final NavigableMap<Long, Part> held = update.held();
        final Part last = parts.lastEntry().getValue();
        final End end = new End(
                last.end().offset(),
                log.truncations().generation(),
                parts.lastKey(),
                last.end().position());
        requireSuccessor(log, end, update.areContinuedBy(log, parts));
        final Staging segments = new Staging(fileSystem);
        final Staging metadata = new Staging(fileSystem);
        final Staging bounds = new Staging(fileSystem);
        parts.forEach((base, part) -> stageSegment(segments, base, part, held.get(base)));
        stageSnapshots(metadata, log, end.offset());
        for (final Map.Entry<LogFile, String> text : log.texts().entrySet()) {
            current.add(text.getKey().in(directory));
            metadata.replace(text.getKey().in(directory), text.getValue());
        }
        stageRemote(metadata, log);
        final long positionsSum = stagePositions(metadata, log, end.offset());
        final BackupReport report = report(log, parts, end.offset());
        stageBounds(
                bounds,
                Map.ofEntries(
                        Map.entry(Bound.LOG_START, log.startOffset()),
                        Map.entry(Bound.FLUSHED_OFFSET, end.offset()),
                        Map.entry(Bound.POSITIONS_SUM, positionsSum),
                        Map.entry(Bound.SETTINGS_GENERATION, log.settingsGeneration()),
                        Map.entry(Bound.CLOSED_BYTES, log.startOffset() < end.offset() ? report.sizeBytes() : 0),
                        Map.entry(Bound.LAST_SEGMENT, end.lastBase())));

        final List<Path> stale = staleFiles();
        if (!isContinuation(parts, held, stale) || target.isAbove(name, log.startOffset(), end.offset())) {
            markUnfinished();
        }
        // First the markers, the bounds file and the indexes, which describe the previous segments.
        delete(stale.stream().filter(file -> kindOf(file) != LogFile.SEGMENT).toList());
        segments.commit();
        metadata.commit();
        for (final Path file : stale) {
            // Oldest first and one at a time, so that a power failure leaves no gap.
            delete(kindOf(file) == LogFile.SEGMENT ? List.of(file) : List.of());
        }
        bounds.commit();
        target.ended(name, topicId, log.startOffset(), end);
        deleteTemporaries();
        delete(List.of(LogFile.RESTORING.in(directory)));
        return report;
    }

    /** Only a truncation that the application has called for may take records from the end of a backup. */
    private void requireSuccessor(LogCapture log, End end, boolean hasHeldRecords) throws IOException {
        final End previous = target.endOf(topicId);
        if (!PartitionMetadata.parse(log.texts().get(LogFile.PARTITION_METADATA))
                .equals(Optional.of(topicId))) {
            throw new StorageException("log was deleted or replaced: directory=" + log.directory() + "; try again");
        }
        if (end.generation() < previous.generation() || !hasHeldRecords) {
            throw new StorageException("the log is older than its backup, or has lost records that the backup has:"
                    + " directory=" + log.directory() + ", logEndOffset=" + end.offset() + ", backup=" + directory
                    + ", backupEndOffset=" + previous.offset() + "; the backup is unchanged; restore it to get those"
                    + " records back, or keep it and choose an empty directory for the next backup");
        }
    }

    private void stageSegment(Staging staging, long base, Part part, @Nullable Part old) {
        final Path file = directory.resolve(LogFile.SEGMENT.nameAt(base));
        current.add(file);
        if (part.isStaged()) {
            staging.add(file);
        } else if (old != null && old.end().equals(part.end())) {
            // A program that has opened the backup may have built them.
            for (final LogFile index : List.of(LogFile.INDEX, LogFile.TIME_INDEX, LogFile.SUMMARY)) {
                current.add(directory.resolve(index.nameAt(base)));
            }
        }
    }

    /** A snapshot proves itself by the batch before it, so one that is missing or out of date costs only a scan. */
    private void stageSnapshots(Staging staging, LogCapture log, long endOffset) throws IOException {
        for (final Path file : fileSystem.list(log.directory())) {
            final long offset = LogFile.SNAPSHOT.offsetOf(file.getFileName().toString());
            if (offset <= log.startOffset() || offset > endOffset) {
                continue;
            }
            final Path copy = directory.resolve(file.getFileName().toString());
            final ByteBuffer head = read(file, SNAPSHOT_HEAD_BYTES);
            if (head.hasRemaining() && head.equals(read(copy, SNAPSHOT_HEAD_BYTES))) {
                current.add(copy);
                continue;
            }
            final ByteBuffer content = read(file, SNAPSHOT_BYTES_MAX);
            if (ProducerSnapshot.decode(offset, content.duplicate()) != null) {
                try (FileHandle handle = fileSystem.open(SmallFile.temporaryOf(copy), OpenMode.CREATE_NEW)) {
                    handle.write(content, 0);
                    handle.force();
                }
                staging.add(copy);
                current.add(copy);
            }
        }
    }

    /** Returns the first bytes of a file, or none if it is missing. */
    private ByteBuffer read(Path file, int bytesMax) throws IOException {
        try (FileHandle handle = fileSystem.open(file, OpenMode.READ)) {
            final ByteBuffer bytes = ByteBuffer.allocate((int) Math.min(bytesMax, handle.size()));
            handle.read(bytes, 0);
            return bytes.flip();
        } catch (final NoSuchFileException deleted) {
            return ByteBuffer.allocate(0);
        }
    }

    /**
     * Returns their sum. A position is above the end if the log was truncated and has yet to lower it. The file exists
     * even without positions, so that a copy of this backup overwrites those of any other log.
     */
    private long stagePositions(Staging staging, LogCapture log, long endOffset) throws IOException {
        final Map<String, Long> positions = new TreeMap<>(log.positions());
        positions.replaceAll((reader, offset) -> Math.min(offset, endOffset));
        // A standalone log has a second file in its own directory, which only a write of its own makes durable.
        for (final Path place : new LinkedHashSet<>(List.of(DirectoryLayout.positionsOf(name, directory), directory))) {
            final PositionsFile file = new PositionsFile(staging, place);
            current.add(file.path());
            if (!fileSystem.exists(file.path())
                    || file.isCorrupt()
                    || file.hasSlots()
                    || !file.read().equals(positions)) {
                file.write(positions);
            }
        }
        current.add(LogFile.POSITIONS_ID.in(directory));
        staging.replace(LogFile.POSITIONS_ID.in(directory), PositionsId.encode(topicId));
        return PositionsFile.sumOf(positions);
    }

    /** Names the original even if an earlier release writes it. Only a reclaim gives the backup its archive. */
    private void stageRemote(Staging staging, LogCapture log) throws IOException {
        final RemoteFile remote = log.remote();
        if (remote != null) {
            final Home home = remote.home().equals(Home.UNKNOWN) ? Home.of(fileSystem, log.directory()) : remote.home();
            remote.with(home.ofBackup(), remote.standing()).write(staging, directory);
            current.add(LogFile.REMOTE.in(directory));
        }
    }

    /** Replaces the file instead of overwriting it, because a copy of the backup may be a hard link to it. */
    private void stageBounds(Staging staging, Map<Bound, Long> values) throws IOException {
        final Path file = LogFile.BOUNDS.in(directory);
        final Path temporary = SmallFile.temporaryOf(file);
        final FileSystem redirected = new ForwardingFileSystem(fileSystem) {
            @Override
            protected Path translate(Path path) {
                return path.equals(file) ? temporary : path;
            }
        };
        LowerBounds.writeClosed(redirected, directory, values);
        if (Objects.equals(SmallFile.read(fileSystem, file), SmallFile.read(fileSystem, temporary))) {
            current.add(file);
        }
        staging.add(file);
    }

    /** Returns the files of the previous backup that the new one does not have, in the order of their names. */
    private List<Path> staleFiles() throws IOException {
        final List<Path> stale = new ArrayList<>();
        for (final Path file : fileSystem.list(directory)) {
            final LogFile kind = kindOf(file);
            if (kind != null && kind != LogFile.UNFINISHED && kind != LogFile.RESTORING && !current.contains(file)) {
                stale.add(file);
            }
        }
        return stale;
    }

    /** Whether the new segments only add records to the previous ones, and drop the oldest. */
    private boolean isContinuation(NavigableMap<Long, Part> parts, NavigableMap<Long, Part> held, List<Path> stale) {
        if (held.isEmpty() || copier.hasCopiedCompacted()) {
            return false;
        }
        final long heldEnd = held.lastEntry().getValue().end().offset();
        return parts.firstKey() <= heldEnd
                && parts.headMap(held.lastKey(), true).values().stream().noneMatch(Part::isStaged)
                && parts.keySet()
                        .containsAll(held.tailMap(parts.firstKey(), true).keySet())
                && (parts.containsKey(held.lastKey()) || parts.firstKey() == heldEnd)
                && stale.stream().noneMatch(file -> hidesOldData(file, parts));
    }

    /** Whether a marker is not the one behind which a segment has been continued. */
    private boolean hidesOldData(Path file, NavigableMap<Long, Part> parts) {
        final LogFile kind = kindOf(file);
        return kind == LogFile.MERGE
                || (kind == LogFile.TRUNCATED
                        && !parts.containsKey(kind.offsetOf(file.getFileName().toString())));
    }

    private void delete(List<Path> files) throws IOException {
        boolean isChanged = false;
        for (final Path file : files) {
            isChanged |= fileSystem.delete(file);
        }
        if (isChanged) {
            fileSystem.syncDirectory(directory);
        }
    }

    private BackupReport report(LogCapture log, NavigableMap<Long, Part> parts, long endOffset) {
        final RemoteFile remote = log.remote();
        final boolean hasOlder = remote != null && !remote.manifest().compacts();
        return new BackupReport(
                name,
                log.startOffset(),
                endOffset,
                parts.values().stream().mapToLong(part -> part.end().position()).sum(),
                copier.copiedBytes(),
                Optional.ofNullable(remote).map(RemoteFile::location),
                remote != null && hasOlder ? Math.min(remote.startOffset(), log.startOffset()) : log.startOffset());
    }
}
