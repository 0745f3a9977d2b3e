package io.tidemark.log.store;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.LogStoreConfig;
import io.tidemark.log.OnCorruption;
import io.tidemark.log.RemoteStoreException;
import io.tidemark.log.SalvageProgress;
import io.tidemark.log.SalvageReport;
import io.tidemark.log.StorageException;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.checkpoint.PartitionMetadata;
import io.tidemark.log.checkpoint.SmallFile;
import io.tidemark.log.checkpoint.StoreFiles;
import io.tidemark.log.integrity.Findings;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.io.WindowsFileSystem;
import io.tidemark.log.io.internal.Warnings;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.origin.Checkpointed;
import io.tidemark.log.origin.LogOrigin;
import io.tidemark.log.origin.StaleFiles;
import io.tidemark.log.origin.StoreView;
import io.tidemark.log.segment.DeferredFileCleanup;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.agrona.concurrent.SystemEpochClock;
import org.agrona.concurrent.SystemNanoClock;
import org.jspecify.annotations.Nullable;

/** Verifies or salvages a data directory that is not in use, or one of its logs. Single use, one thread. */
public final class StoreSalvage {
    private final FileSystem fileSystem;
    private final Path directory;
    private final @Nullable TopicPartition only;
    private final boolean isDryRun;

    private StoreSalvage(FileSystem fileSystem, Path path, boolean isDryRun) {
        this.fileSystem = isDryRun ? new DryRunFileSystem(fileSystem) : fileSystem;
        this.isDryRun = isDryRun;
        final Path absolute = path.toAbsolutePath().normalize();
        final Path parent = absolute.getParent();
        final boolean isLog = parent != null && !isDataDirectory(path) && isDataDirectory(parent);
        this.only = isLog ? LogDirectories.parse(String.valueOf(absolute.getFileName())) : null;
        this.directory = only == null ? path : Objects.requireNonNull(parent);
    }

    /** Runs {@code Log.verify} or {@code Log.salvage}. */
    public static SalvageReport run(FileSystem fileSystem, Path path, boolean isDryRun, SalvageProgress progress) {
        Objects.requireNonNull(path, "dir");
        Objects.requireNonNull(progress, "progress");
        return new StoreSalvage(WindowsFileSystem.adapt(fileSystem), path, isDryRun).run(progress, true);
    }

    /** Repairs what would keep a store from opening, and logs it. Its logs are salvaged when they are opened. */
    public static void prepare(FileSystem fileSystem, Path directory) {
        final StoreSalvage salvage = new StoreSalvage(WindowsFileSystem.adapt(fileSystem), directory, false);
        if (salvage.isDataDirectory(directory)) {
            salvage.run((checked, total) -> {}, false).problems().forEach(Warnings::ofLog);
        }
    }

    private boolean isDataDirectory(Path path) {
        return fileSystem.exists(LogFile.META.in(path)) || fileSystem.exists(LogFile.STORE_STATE.in(path));
    }

    @SuppressWarnings("try") // Only the closing matters.
    private SalvageReport run(SalvageProgress progress, boolean withLogs) {
        if (!isDataDirectory(directory)) {
            throw new StorageException("not a data directory: directory=" + directory + ", it has no "
                    + LogFile.META.text() + "; give the directory that the log was opened with");
        }
        try (Closeable unused = StoreLock.take(fileSystem, directory)) {
            final LogDirectories directories = new LogDirectories(fileSystem, directory);
            final List<TopicPartition> existing = directories.existing();
            long totalBytes = 0;
            for (final TopicPartition partition : existing) {
                totalBytes +=
                        isChosen(partition) ? MissingLogs.sizeOf(fileSystem, directories.directoryOf(partition)) : 0;
            }
            final Findings findings = new Findings(progress, totalBytes);
            final StoreFiles files = new StoreFiles(fileSystem, directory, (file, problem) -> {
                findings.problem("file of the data directory is corrupt: file=" + file + ", " + problem
                        + "; salvage writes it again");
                findings.setAside(fileSystem, file);
            });
            final StoreMetadata store = readStore(fileSystem, directory, files);
            if (store.isBrokers() && only == null && !isDryRun) {
                throw new StorageException("this is a broker's data directory: directory=" + directory
                        + "; a broker fetches a corrupt log again from another replica. If no replica is intact,"
                        + " salvage that log alone by giving its directory, such as " + directory.resolve("orders-0"));
            }
            final List<TopicPartition> logs = new ArrayList<>(existing);
            store.orphaned().stream().filter(lost -> !existing.contains(lost)).forEach(logs::add);
            logs.removeIf(partition -> !isChosen(partition));
            if (only != null && logs.isEmpty()) {
                throw new StorageException(
                        "no such log: directory=" + directories.directoryOf(only) + "; check the name");
            }
            try {
                for (final TopicPartition partition : logs) {
                    salvage(store, partition, directories.directoryOf(partition), findings, withLogs);
                }
            } catch (final NoSpaceException | RemoteStoreException e) {
                closeAfter(e, store, directories);
                throw e;
            }
            if (!isDryRun) {
                store.close(directories.existing());
            }
            return findings.report(isDryRun);
        } catch (final IOException e) {
            throw LogDirectories.failed(
                    isDryRun ? "logs cannot be verified" : "salvage has not finished", directory, e);
        }
    }

    static StoreMetadata readStore(FileSystem fileSystem, Path directory, StoreFiles files) throws IOException {
        final long intervalNs = LogStoreConfig.defaults().checkpointInterval().toNanos();
        return new StoreMetadata(
                fileSystem, directory, files, intervalNs, SystemEpochClock.INSTANCE, SystemNanoClock.INSTANCE);
    }

    /** Without a clean stop, the next open would scan the last segments, and reject a log that it opened before. */
    private static void closeAfter(Exception failure, StoreMetadata store, LogDirectories directories) {
        try {
            store.close(directories.existing());
        } catch (final IOException e) {
            failure.addSuppressed(e);
        }
    }

    /** Returns the stale files in the directory of a log, for {@code Log.staleFiles}. */
    public static Set<Path> staleFiles(FileSystem fileSystem, Path logDirectory) {
        final Path path = logDirectory.toAbsolutePath().normalize();
        final TopicPartition partition = LogDirectories.parse(String.valueOf(path.getFileName()));
        try {
            final Checkpointed stored = new StoreView(fileSystem, path.resolveSibling(""))
                    .about(Objects.requireNonNullElse(partition, DirectoryLayout.STANDALONE));
            final StaleFiles stale = StaleFiles.find(fileSystem, path, LogOrigin.read(fileSystem, path, stored));
            final Set<Path> all = new TreeSet<>(stale.segments());
            all.addAll(stale.others());
            return all;
        } catch (final IOException e) {
            throw LogDirectories.failed("log cannot be read", path, e);
        }
    }

    private boolean isChosen(TopicPartition partition) {
        return only == null || only.equals(partition);
    }

    private void salvage(StoreMetadata store, TopicPartition partition, Path path, Findings findings, boolean withLog)
            throws IOException {
        final DirectoryLayout layout = store.layout();
        final Path idFile = LogFile.PARTITION_METADATA.in(path);
        final String id = SmallFile.read(fileSystem, idFile);
        final boolean lacksId = PartitionMetadata.parse(id).isEmpty()
                && (store.offsets().recoveryPoint(partition) > 0 || !layout.isUnfinished(path));
        if (lacksId && store.isBrokers()) {
            final String problem = "the topic id of a broker's log is missing or corrupt: file=" + idFile
                    + "; copy that file from any other log of the topic";
            if (!isDryRun) {
                throw new CorruptLogException(problem);
            }
            findings.problem(problem);
        } else if (lacksId && id != null) {
            if (!PartitionMetadata.isCorrupt(id)) {
                layout.requireSupported(path);
            }
            findings.problem("the topic id is corrupt: file=" + idFile + "; the log gets a new one");
            findings.setAside(fileSystem, idFile);
        }
        if (withLog && fileSystem.exists(LogFile.RESTORING.in(path))) {
            findings.problem("the restore or backup that writes this log has not finished: directory=" + path
                    + "; salvage changes nothing, run the restore again, or the backup");
        } else if (withLog) {
            layout.requireNoSwap(path);
            final ClosedLog log = ClosedLog.in(store, partition);
            log.removeStaleFiles(OnCorruption.SALVAGE, findings);
            log.salvage(
                    isDryRun ? ClosedLog.Repair.NONE : ClosedLog.Repair.ALL, findings, new DeferredFileCleanup(), null);
        }
        // Any other log takes the id that its application gives at the next open.
        if (lacksId && !isDryRun && partition.equals(DirectoryLayout.STANDALONE) && fileSystem.isDirectory(path)) {
            layout.assignTopicId(path, fileSystem.newId());
        }
    }
}
