package io.tidemark.log;

import io.tidemark.log.archive.Detachment;
import io.tidemark.log.archive.LogArchive;
import io.tidemark.log.archive.upload.Reclaim;
import io.tidemark.log.core.OpenLog;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.state.LogSegments;
import io.tidemark.log.store.DirectoryLayout;
import io.tidemark.log.store.LogDirectories;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Makes a closed standalone log the owner of its archive again, or separates it from its archive. A step that was
 * interrupted can be run again. Not thread-safe.
 *
 * <p>Both steps throw {@link IllegalArgumentException} if there is no log with an archive, {@link
 * RemoteStoreException} if they need the archive and cannot reach it, and {@link StorageException} if the directory is
 * in use.
 */
public final class ArchiveAdmin {
    private final Path directory;
    private final @Nullable LogStore logs;
    private final TopicPartition partition;
    private LogConfig config = LogConfig.defaults();
    private boolean discards;

    @FunctionalInterface
    private interface Step {
        ArchiveChange run(LogStore store, OpenLog log, LogArchive archive) throws IOException;
    }

    private ArchiveAdmin(Path directory, @Nullable LogStore logs, TopicPartition partition) {
        this.directory = directory;
        this.logs = logs;
        this.partition = partition;
    }

    /** Selects the log that {@link Log#open(Path)} opens. */
    public static ArchiveAdmin of(Path dir) {
        return new ArchiveAdmin(Objects.requireNonNull(dir, "dir"), null, DirectoryLayout.STANDALONE);
    }

    /** Selects the log that {@link LogStore#openShared} opens under a name. Other logs of the store may be open. */
    public static ArchiveAdmin of(LogStore store, String name) {
        final TopicPartition partition = new TopicPartition(name, 0);
        return new ArchiveAdmin(store.directoryOf(partition).resolveSibling(""), store, partition);
    }

    /** Sets the application's own client for the log's archive, which the application closes, and returns this. */
    public ArchiveAdmin remote(ObjectStore store) {
        config = LogConfig.builder().remote(store).build();
        return this;
    }

    /** Lets the next steps give up the records that only the archive has, as each describes, and returns this. */
    public ArchiveAdmin discard() {
        discards = true;
        return this;
    }

    /**
     * Makes the log the owner of its archive, and fences the log that has taken it over. If the archive continues this
     * log, the log appends those records. If the archive has other records than the log, it drops them. Records that
     * the other writer has deleted come back, as long as their objects exist.
     *
     * <p>After {@link #discard}, the archive also drops the records that continue this log.
     *
     * <p>Dropped objects stay for the grace period. The log uploads its backlog at its next open. It cannot catch up if
     * the archive starts after its end, or if compaction has removed tombstones after its end. Restore the archive into
     * an empty directory instead.
     *
     * <p>If the other log has deleted records and their grace period has ended, this log starts after them.
     *
     * @throws WriterFencedException if the directory is a copy whose original is still there, or a copy that would drop
     *     records without {@link #discard}
     */
    public ArchiveChange reclaim() {
        return run((store, log, archive) -> {
            requireManifest(log);
            final LogSegments segments = log.owners().segments();
            final long start = segments.startOffset();
            final long end = segments.view().endOffset();
            final Reclaim done = archive.ownership().reclaim(discards ? Reclaim.Others.DROP : Reclaim.Others.KEEP);
            return new ArchiveChange(
                    log.config().remote().location(),
                    start,
                    end,
                    segments.startOffset(),
                    segments.view().endOffset(),
                    done.droppedFrom(),
                    done.droppedEnd());
        });
    }

    /**
     * Downloads the records that only the archive has, and turns the log into one without an archive. It never writes
     * to the archive. Remove {@code remote} and the other settings of the archive from the application afterwards, or
     * set an empty location.
     *
     * <p>After {@link #discard}, it keeps only the records on the disk, and does not contact the archive.
     *
     * <p>The log gets a new id. Downloaded records count as new for {@code retentionAge}.
     *
     * @throws DiskFullException if the records do not fit on the disk
     */
    public ArchiveChange detach() {
        return run((store, log, archive) -> {
            if (!discards) {
                requireManifest(log);
                archive.ownership().regainTail();
            }
            return new Detachment(log, () -> store.openIdle(partition, config)).run(discards);
        });
    }

    private void requireManifest(OpenLog log) {
        if (!log.owners().segments().remote().isEnabled()) {
            throw new CorruptLogException("the file " + LogFile.REMOTE.text() + " is missing or corrupt: directory="
                    + directory + "; open the log once, which writes it again, or keep only the records on the disk"
                    + " with 'tidemark remote detach --discard' or ArchiveAdmin.discard().detach()");
        }
    }

    private ArchiveChange run(Step step) {
        final FileSystem fileSystem = logs == null ? new SystemFileSystem() : logs.fileSystem();
        final Path logDirectory = directory.resolve(partition.toString());
        if (!fileSystem.exists(LogFile.REMOTE.in(logDirectory))
                && !fileSystem.exists(LogFile.SETTINGS.in(logDirectory))) {
            throw noArchive();
        }
        if (logs != null) {
            return run(logs, step);
        }
        try (LogStore store = LogStore.open(directory, LogStoreConfig.defaults())) {
            return run(store, step);
        }
    }

    private ArchiveChange run(LogStore store, Step step) {
        final OpenLog log = store.openIdle(partition, config);
        try {
            if (!(log.archive() instanceof LogArchive archive)) {
                throw noArchive();
            }
            return step.run(store, log, archive);
        } catch (final IOException e) {
            throw LogDirectories.failed("the log's files cannot be changed", directory, e);
        } finally {
            log.close();
        }
    }

    private IllegalArgumentException noArchive() {
        return new IllegalArgumentException(
                "there is no log with an archive: directory=" + directory + ", name=" + partition.topic()
                        + "; pass the directory that the application opens, and the name of a named log (--name)");
    }
}
