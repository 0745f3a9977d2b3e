package io.tidemark.log.backup;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.LogFeature;
import io.tidemark.log.StorageException;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.checkpoint.CopyEvidence;
import io.tidemark.log.checkpoint.PartitionMetadata;
import io.tidemark.log.checkpoint.SealedOffsets;
import io.tidemark.log.checkpoint.SmallFile;
import io.tidemark.log.checkpoint.StoreFiles;
import io.tidemark.log.checkpoint.StoreState;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.LockHeldException;
import io.tidemark.log.io.internal.StoreLocation;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.readonly.DirectoryReader;
import io.tidemark.log.store.LogDirectories;
import io.tidemark.log.store.StoreLock;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The locked data directory into which logs are backed up. It decides whether the directory may be changed, and keeps
 * the files that its logs share. Not thread-safe.
 *
 * <p>Its {@code meta.properties} says that it is a backup, and where each log ended. Its state has a boot id that no
 * machine has, which any release replaces when it opens the directory for writing.
 *
 * <p>The shared files are written once for all logs of a run. Until then, they describe the previous backup, and each
 * log's bounds file describes the new one. Only an offset that falls is written at once, because it would hide records.
 */
final class BackupDirectory implements Closeable {
    private static final String MARK = "backup=1\n";
    private static final String UNOPENED = "backup";
    private static final Pattern END =
            Pattern.compile("(?m)^backup\\.([\\w-]{22})=(\\d{1,18}) (\\d{1,18}) (\\d{1,18}) (\\d{1,10})$");
    /** What a directory that counts as empty may have. */
    private static final Set<String> IGNORED =
            Set.of("lost+found", LogFile.LOCK.text(), LogFile.META.text() + LogFile.UNFINISHED.text());

    /** How the last complete backup of a log ended. {@code generation} is that of the log's truncations. */
    record End(long offset, long generation, long lastBase, long lastSizeBytes) {
        static final End NONE = new End(0, 0, -1, 0);
    }

    private final FileSystem fileSystem;
    private final Path directory;
    private final Closeable lock;
    private final LogDirectories logs;
    private final Map<String, End> ends = new TreeMap<>();
    private final Map<TopicPartition, Long> starts = new HashMap<>();
    private final Map<TopicPartition, Long> recoveryPoints = new HashMap<>();
    private boolean hasEndedLogs;
    private String directoryId = "";
    /** The state that this backup has written, or null before its first log. */
    private @Nullable StoreState written;

    private BackupDirectory(FileSystem fileSystem, Path directory, Closeable lock) {
        this.fileSystem = fileSystem;
        this.directory = directory;
        this.lock = lock;
        logs = new LogDirectories(fileSystem, directory);
    }

    /** Locks a directory that is missing, empty or a backup. Leaves any other as it is. */
    static BackupDirectory open(FileSystem fileSystem, Path source, Path directory) throws IOException {
        if (StoreLocation.isInside(directory.toString(), source)) {
            throw new IllegalArgumentException("the backup must be outside the log's data directory: backup="
                    + directory + ", directory=" + source + "; choose a directory on another disk");
        }
        if (requireEmptyOrBackup(fileSystem, directory).isEmpty()
                && LogDirectories.parse(String.valueOf(directory.getFileName())) != null
                && fileSystem.exists(LogFile.STORE_STATE.in(directory.resolveSibling("")))) {
            throw new IllegalArgumentException("a backup is a whole data directory, but the target is the place of one"
                    + " log in a log store: backup=" + directory + "; nothing was changed; to restore that log, copy"
                    + " its directory from the backup, as with 'cp -a'");
        }
        final Closeable lock;
        try {
            lock = StoreLock.take(fileSystem, directory);
        } catch (final StorageException e) {
            if (e.getCause() instanceof LockHeldException) {
                throw new StorageException(
                        "the backup is open as a log, or another backup is writing it: backup=" + directory
                                + "; try again when that has ended, or choose another directory",
                        e.getCause());
            }
            throw e;
        }
        try {
            final BackupDirectory opened = new BackupDirectory(fileSystem, directory, lock);
            opened.readShared(requireEmptyOrBackup(fileSystem, directory));
            return opened;
        } catch (final IOException | RuntimeException | Error e) {
            StoreLock.release(lock, e);
            throw e;
        }
    }

    /** Returns the text of {@code meta.properties}, which is empty for an empty directory. */
    private static String requireEmptyOrBackup(FileSystem fileSystem, Path directory) throws IOException {
        final String meta = SmallFile.read(fileSystem, LogFile.META.in(directory));
        if (meta != null && meta.contains("\n" + MARK)) {
            return meta;
        }
        if (fileSystem.exists(directory)
                && !(fileSystem.isDirectory(directory)
                        && fileSystem.list(directory).stream()
                                .allMatch(file ->
                                        IGNORED.contains(file.getFileName().toString())))) {
            throw rejected("the target is neither an empty directory nor a backup", directory);
        }
        return "";
    }

    private static IllegalArgumentException rejected(String problem, Path path) {
        return new IllegalArgumentException(
                problem + ": backup=" + path + "; nothing was changed, choose an empty directory");
    }

    private void readShared(String meta) throws IOException {
        directoryId = idOf(fileSystem, directory);
        starts.putAll(offsetsIn(SealedOffsets.logStarts(fileSystem, directory)));
        recoveryPoints.putAll(offsetsIn(SealedOffsets.recoveryPoints(fileSystem, directory)));
        END.matcher(meta)
                .results()
                .forEach(line -> ends.put(
                        line.group(1),
                        new End(
                                Long.parseLong(line.group(2)),
                                Long.parseLong(line.group(3)),
                                Long.parseLong(line.group(4)),
                                Long.parseLong(line.group(5)))));
    }

    private static Map<TopicPartition, Long> offsetsIn(SealedOffsets file) throws IOException {
        final Map<TopicPartition, Long> stored = file.read();
        return stored != null ? stored : Objects.requireNonNullElse(file.readKafkaFile(), Map.of());
    }

    /** Returns the id of a data directory, or an empty text. */
    static String idOf(FileSystem fileSystem, Path directory) throws IOException {
        return new StoreFiles(fileSystem, directory)
                .readDirectoryId()
                .map(PartitionMetadata::idText)
                .orElse("");
    }

    Path directoryOf(TopicPartition log) {
        return logs.directoryOf(log);
    }

    End endOf(UUID topicId) {
        return ends.getOrDefault(PartitionMetadata.idText(topicId), End.NONE);
    }

    /** Checks that a log may be written here, and then makes the directory an unopened backup of its store. */
    void admit(TopicPartition log, UUID topicId, String sourceId, StoreState state) throws IOException {
        final Path path = directoryOf(log);
        final Optional<UUID> found = topicIdOf(log);
        final boolean isOwn = found.isPresent()
                ? found.get().equals(topicId)
                : (directoryId.isEmpty() || directoryId.equals(sourceId)) && !hasSegments(fileSystem, path);
        if (!isOwn || fileSystem.isSymbolicLink(path)) {
            throw rejected("the directory holds the backup of another log", found.isPresent() ? path : directory);
        }
        final StoreFiles files = new StoreFiles(fileSystem, directory);
        StoreState next = written == null ? begin(files, sourceId, state) : written;
        // A backup writes its positions in the plain form.
        for (final LogFeature feature : state.without(LogFeature.POSITION_SLOTS).features()) {
            next = next.with(feature);
        }
        if (!next.equals(written)) {
            files.writeState(next);
            written = next;
        }
    }

    /** Returns the state of an unopened backup. It keeps the features of the logs that are already here. */
    private StoreState begin(StoreFiles files, String sourceId, StoreState state) throws IOException {
        final StoreState found = stateIn(files);
        if (!found.bootId().equals(UNOPENED)) {
            for (final TopicPartition each : logs.existing()) {
                requireNotAppended(each);
            }
        }
        deleteTemporaries();
        if (directoryId.isEmpty()) {
            directoryId = sourceId.isEmpty() ? PartitionMetadata.idText(fileSystem.newId()) : sourceId;
            SmallFile.replace(fileSystem, LogFile.META.in(directory), metaText());
        }
        files.removeCleanStop();
        // The clock tells the age of the segments. The unknown boot id keeps it from counting the time until a restore.
        return new StoreState(
                Math.max(0, state.run()),
                -1,
                -1,
                -1,
                false,
                false,
                UNOPENED,
                "",
                -1,
                state.clock(),
                CopyEvidence.NONE,
                state.recordsImports(),
                List.of(),
                List.of(),
                found.features());
    }

    /** This run would overwrite those of a failed one in place, although a copy may have hard links to them. */
    private void deleteTemporaries() throws IOException {
        for (final LogFile file : LogFile.values()) {
            if (file.place() == LogFile.Place.DATA_DIRECTORY) {
                fileSystem.delete(SmallFile.temporaryOf(file.in(directory)));
            }
        }
    }

    static boolean hasSegments(FileSystem fileSystem, Path path) throws IOException {
        return fileSystem.isDirectory(path)
                && fileSystem.list(path).stream()
                        .anyMatch(file ->
                                LogFile.SEGMENT.matches(file.getFileName().toString()));
    }

    private Optional<UUID> topicIdOf(TopicPartition log) throws IOException {
        return PartitionMetadata.parse(SmallFile.read(fileSystem, LogFile.PARTITION_METADATA.in(directoryOf(log))));
    }

    private static StoreState stateIn(StoreFiles files) throws IOException {
        try {
            return files.readState();
        } catch (final CorruptLogException unknown) {
            return StoreState.NEW;
        }
    }

    private void requireNotAppended(TopicPartition log) throws IOException {
        if (fileSystem.exists(LogFile.RESTORING.in(directoryOf(log)))) {
            return;
        }
        final End end = topicIdOf(log).map(this::endOf).orElse(End.NONE);
        final DirectoryReader reader = new DirectoryReader(fileSystem, directory, log);
        if (reader.endOffset() != end.offset()
                || reader.truncations().lowestEndSince(end.generation()) < end.offset()) {
            throw rejected("the backup has been opened as a log, and appended to or truncated", directoryOf(log));
        }
    }

    /** Whether the checkpoints have a higher start or end for a log than these. */
    boolean isAbove(TopicPartition log, long startOffset, long endOffset) {
        return starts.getOrDefault(log, 0L) > startOffset || recoveryPoints.getOrDefault(log, 0L) > endOffset;
    }

    /** Notes a log whose files are in place. */
    void ended(TopicPartition log, UUID topicId, long startOffset, End end) throws IOException {
        final boolean isUrgent = isAbove(log, startOffset, end.offset());
        starts.put(log, startOffset);
        recoveryPoints.put(log, end.offset());
        ends.put(PartitionMetadata.idText(topicId), end);
        hasEndedLogs = true;
        if (isUrgent) {
            writeShared();
        }
    }

    /** Durably stores what {@link #ended} has noted. */
    void writeShared() throws IOException {
        if (hasEndedLogs) {
            final Staging staging = new Staging(fileSystem);
            final Set<Path> present = new HashSet<>(fileSystem.list(directory));
            stage(SealedOffsets.logStarts(staging, directory), starts, present);
            stage(SealedOffsets.recoveryPoints(staging, directory), recoveryPoints, present);
            staging.replace(LogFile.META.in(directory), metaText());
            staging.commit();
            hasEndedLogs = false;
        }
    }

    /** Forgets a log whose directory was deleted, so that its next backup starts over. */
    void forget(UUID topicId) throws IOException {
        if (ends.remove(PartitionMetadata.idText(topicId)) != null) {
            SmallFile.replace(fileSystem, LogFile.META.in(directory), metaText());
        }
    }

    private void stage(SealedOffsets file, Map<TopicPartition, Long> offsets, Set<Path> present) throws IOException {
        offsets.entrySet().removeIf(entry -> entry.getValue() == 0 || !present.contains(directoryOf(entry.getKey())));
        if (!file.areWritten(offsets) && !file.write(offsets)) {
            throw Objects.requireNonNull(file.failure());
        }
    }

    private String metaText() {
        final StringBuilder text = new StringBuilder("version=1\ndirectory.id=" + directoryId + "\n" + MARK);
        ends.forEach((id, end) -> text.append("backup." + id + "=" + end.offset() + " " + end.generation() + " "
                + end.lastBase() + " " + end.lastSizeBytes() + "\n"));
        return text.toString();
    }

    @Override
    public void close() throws IOException {
        lock.close();
    }
}
