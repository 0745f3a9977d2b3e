package io.tidemark.log.backup;

import io.tidemark.log.BackupReport;
import io.tidemark.log.DiskFullException;
import io.tidemark.log.LogFeature;
import io.tidemark.log.StorageException;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.checkpoint.PartitionMetadata;
import io.tidemark.log.checkpoint.SmallFile;
import io.tidemark.log.checkpoint.StoreFiles;
import io.tidemark.log.checkpoint.StoreState;
import io.tidemark.log.core.OpenLog;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.io.WindowsFileSystem;
import io.tidemark.log.io.internal.Denials;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.origin.StoreView;
import io.tidemark.log.store.LogDirectories;
import io.tidemark.log.store.StoreFeatures;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Backs up logs of one data directory, which it never changes. See {@code Log.backup}. Single use, one thread. */
public final class Backups {
    private static final Pattern BROKER = Pattern.compile("(?m)^(cluster|node|broker)\\.id=");
    private static final int SUPPRESSED_MAX = 100;

    private final FileSystem disk;
    private final FileSystem fileSystem;
    private final Path source;
    private final Path target;

    private Backups(FileSystem fileSystem, Path source, Path target) {
        this.disk = fileSystem;
        this.fileSystem = WindowsFileSystem.adapt(fileSystem);
        this.source = source.toAbsolutePath();
        this.target = Objects.requireNonNull(target, "dir").toAbsolutePath();
    }

    /** Backs up an open log. {@code disk} is the file system below its store's. */
    public static BackupReport of(OpenLog log, FileSystem disk, Path target) {
        final Path directory = log.owners().context().files().directory();
        final Backups backups = new Backups(disk, directory.toAbsolutePath().resolveSibling(""), target);
        log.flusher().flush();
        try {
            synchronized (log.owners().status().flushLock()) {
                log.owners().status().requireWritable();
                // These files may exist only in memory so far.
                log.storedSettings().finish();
                log.snapshots().writePending();
            }
        } catch (final IOException e) {
            throw LogDirectories.failed("log cannot be backed up", directory, e);
        }
        return backups.run(List.of(log.partition())).get(0);
    }

    /** Backs up all logs of a data directory, or the log whose own directory is given. */
    public static List<BackupReport> of(FileSystem fileSystem, Path path, Path target) {
        try {
            final List<TopicPartition> all = logsIn(fileSystem, path, null);
            if (!all.isEmpty()) {
                return new Backups(fileSystem, path, target).run(all);
            }
            final Path own = path.toAbsolutePath().normalize();
            final Path parent = Objects.requireNonNullElse(own.getParent(), own);
            final List<TopicPartition> one = logsIn(fileSystem, parent, own);
            if (!one.isEmpty()) {
                return new Backups(fileSystem, parent, target).run(one);
            }
        } catch (final IOException e) {
            throw LogDirectories.failed("data directory cannot be listed", path, e);
        }
        throw new StorageException("there is no log to back up: directory=" + path
                + "; pass the directory of a standalone log or a log store, or of one log in it");
    }

    /** Finds all logs, or only the one in a directory. Where names ignore case, only the listing has its spelling. */
    private static List<TopicPartition> logsIn(FileSystem fileSystem, Path path, @Nullable Path only)
            throws IOException {
        if (!fileSystem.isDirectory(path)) {
            return List.of();
        }
        final LogDirectories directories = new LogDirectories(fileSystem, path);
        final List<TopicPartition> logs = new ArrayList<>();
        for (final Path entry : fileSystem.list(path)) {
            final TopicPartition log = LogDirectories.parse(entry.getFileName().toString());
            if (log == null || (only != null && !only.equals(entry))) {
                continue;
            }
            // Another directory can have such a name, and a new log has no file for a moment.
            if (BackupDirectory.hasSegments(fileSystem, entry)
                    || fileSystem.exists(LogFile.BOUNDS.in(entry))
                    || directories.topicIdOf(log).isPresent()) {
                logs.add(log);
            }
        }
        logs.sort(Comparator.comparing(TopicPartition::topic).thenComparingInt(TopicPartition::partition));
        return logs;
    }

    /** A log that fails does not keep the others from being copied. */
    private List<BackupReport> run(List<TopicPartition> logs) {
        final List<BackupReport> reports = new ArrayList<>();
        RuntimeException failure = null;
        try {
            final String meta = Objects.requireNonNullElse(SmallFile.read(fileSystem, LogFile.META.in(source)), "");
            final StoreState state = new StoreFiles(fileSystem, source).readState();
            if (BROKER.matcher(meta).find() || state.incarnation() >= 0) {
                throw new IllegalArgumentException("a broker's logs cannot be backed up one by one, because they need"
                        + " the cluster's metadata: directory=" + source + "; stop the broker and copy its data"
                        + " directory, and run 'tidemark metadata export'");
            }
            final String sourceId = BackupDirectory.idOf(fileSystem, source);
            final StoreView store = new StoreView(fileSystem, source);
            try (BackupDirectory directory = BackupDirectory.open(fileSystem, source, target)) {
                for (final TopicPartition log : logs) {
                    try {
                        reports.add(copy(log, directory, sourceId, state, store));
                    } catch (final StorageException | IllegalArgumentException e) {
                        failure = with(failure, e);
                    }
                }
                directory.writeShared();
            }
        } catch (final IOException e) {
            failure = with(failure, failed(source, e));
        }
        if (failure != null) {
            throw failure;
        }
        return List.copyOf(reports);
    }

    private static RuntimeException with(@Nullable RuntimeException first, RuntimeException next) {
        if (first == null) {
            return next;
        }
        if (first.getSuppressed().length < SUPPRESSED_MAX && !Objects.equals(first.getMessage(), next.getMessage())) {
            first.addSuppressed(next);
        }
        return first;
    }

    private BackupReport copy(
            TopicPartition log, BackupDirectory directory, String sourceId, StoreState state, StoreView store) {
        final Path path = source.resolve(log.toString());
        try {
            final String metadata = SmallFile.read(fileSystem, LogFile.PARTITION_METADATA.in(path));
            final UUID topicId = PartitionMetadata.parse(metadata)
                    // Kafka ends the file without a line feed.
                    .filter(id -> PartitionMetadata.encode(id).equals(metadata))
                    .orElseThrow(() -> new StorageException("the log has no valid topic id, or comes from Kafka: file="
                            + LogFile.PARTITION_METADATA.in(path) + "; open the log for writing once"));
            // Another log of the source may be the one with the archive, and release 0.4 has listed none.
            final boolean hasArchive = StoreFeatures.hasArchive(fileSystem, path);
            directory.admit(
                    log,
                    topicId,
                    sourceId,
                    hasArchive ? state.with(LogFeature.ARCHIVE) : state.without(LogFeature.ARCHIVE));
            return new LogBackup(disk, source, log, topicId, directory).run(store);
        } catch (final IOException e) {
            throw failed(path, e);
        }
    }

    private StorageException failed(Path path, IOException cause) {
        final String where = ": directory=" + path + ", backup=" + target;
        return cause instanceof NoSpaceException
                ? new DiskFullException(
                        "the backup's disk is full" + where + "; free space for what is new since the previous backup,"
                                + " and run the backup again",
                        cause)
                : new StorageException(
                        "log cannot be backed up" + where + ", cause=" + cause + "; "
                                + Denials.adviceOr(cause, "check both disks") + ", and run the backup again",
                        cause);
    }
}
