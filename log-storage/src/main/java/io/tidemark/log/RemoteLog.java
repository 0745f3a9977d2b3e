package io.tidemark.log;

import io.tidemark.log.archive.remote.RemoteAccess;
import io.tidemark.log.archive.upload.Audit;
import io.tidemark.log.archive.upload.DamagedObjectException;
import io.tidemark.log.archive.upload.Manifest;
import io.tidemark.log.archive.upload.MissingManifest;
import io.tidemark.log.archive.upload.OffsetRanges;
import io.tidemark.log.archive.upload.RestorePoint;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.format.LostBatch;
import io.tidemark.log.integrity.Findings;
import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.io.internal.LoggerNames;
import io.tidemark.log.io.internal.Warnings;
import io.tidemark.log.store.ArchiveOpening;
import io.tidemark.log.store.DirectoryLayout;
import io.tidemark.log.store.LogDirectories;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The archive of a standalone log, seen from outside that log; see {@link LogConfig.Builder#remote(String)}. Only
 * {@code restore} writes to it, so the other methods may be used while the log is running. Not thread-safe.
 *
 * <p>Methods throw {@link RemoteStoreException} if the store cannot be reached or has no archive at the location. An
 * interrupted restore or copy leaves a log that does not open, and can be run again.
 */
public final class RemoteLog implements AutoCloseable {
    /** Receives the progress of a download, on the calling thread. */
    @FunctionalInterface
    public interface Progress {
        /** Called about every MiB, and at the end with equal numbers. The total of a partial copy is an estimate. */
        void update(long doneBytes, long totalBytes);
    }

    private final RemoteAccess access;
    private final String location;
    private Progress progress = (doneBytes, totalBytes) -> {};

    private OnCorruption onCorruption = OnCorruption.FAIL;

    private RemoteLog(RemoteConfig config) {
        location = config.location();
        access = new RemoteAccess(() -> config, new SystemFileSystem(), null);
    }

    /** Opens a directory or a URI such as {@code s3://bucket/prefix}, without contacting the store. */
    public static RemoteLog open(String location) {
        return new RemoteLog(LogConfig.builder().remote(location).build().remote());
    }

    /** Like {@link #open(String)}, with a store that the application closes afterwards. */
    public static RemoteLog open(ObjectStore store) {
        return new RemoteLog(LogConfig.builder().remote(store).build().remote());
    }

    /** Sets what receives the progress of later calls, and returns this. */
    public RemoteLog onProgress(Progress listener) {
        progress = Objects.requireNonNull(listener, "listener");
        return this;
    }

    /**
     * Sets what a restore or a copy does about a missing or corrupt object, and returns this. The default is to fail.
     * With {@link OnCorruption#SALVAGE}, it logs the offsets and continues. If it downloads the log, it marks them as
     * lost, as {@link Log#salvage} does. Otherwise, reads of them throw, and {@link Log#remoteStatus()} reports them.
     */
    public RemoteLog onCorruption(OnCorruption action) {
        onCorruption = Objects.requireNonNull(action, "action");
        return this;
    }

    /** Returns what the archive holds, and what its writer has reported as lost. Downloads no record. */
    public RemoteSummary describe() {
        final Manifest manifest = manifest();
        final OffsetRanges lost = access.read(Audit::readLost).from(manifest.startOffset());
        return LogRestore.summaryOf(location, manifest, null, 0, lost.count());
    }

    private Manifest manifest() {
        return findManifest().orElseThrow(() -> MissingManifest.noArchive(location));
    }

    private Optional<Manifest> findManifest() {
        return access.read(store -> Optional.ofNullable(Manifest.read(store))).map(Manifest.Stored::manifest);
    }

    /** Downloads and checks every record. Reports each missing or corrupt object, and the offsets that are lost. */
    public SalvageReport verify() {
        final Manifest manifest = manifest();
        final Findings findings = new Findings();
        final ByteMeter meter = new ByteMeter(progress, manifest.contents().bytes());
        final long[] next = {manifest.startOffset()};
        while (next[0] < manifest.endOffset()) {
            try {
                access.reader().forEach(manifest, next[0], manifest.endOffset(), (buffer, index, size) -> {
                    final long end = BatchDescriptor.lastOffset(buffer, index) + 1;
                    if (LostBatch.is(buffer, index)) {
                        findings.lost(
                                DirectoryLayout.STANDALONE,
                                Math.max(next[0], BatchDescriptor.baseOffset(buffer, index)),
                                end);
                    }
                    next[0] = end;
                    meter.add(size);
                });
                next[0] = manifest.endOffset();
            } catch (final DamagedObjectException e) {
                findings.problem(String.valueOf(e.getMessage()));
                findings.lost(DirectoryLayout.STANDALONE, next[0], e.nextOffset());
                next[0] = e.nextOffset();
            } catch (final OffsetOutOfRangeException e) {
                // The writer's retention has overtaken the check.
                next[0] = e.logStartOffset();
            } catch (final IOException e) {
                throw RemoteAccess.failed("the archive cannot be read", access.store(), e);
            }
        }
        meter.finish();
        return findings.report(true);
    }

    /**
     * Downloads and checks the batches that overlap a range of offsets, and passes them to a handler in order. A batch
     * that ends above {@code toOffset} is left out.
     *
     * @param toOffset exclusive; may be above the archive's end
     * @throws OffsetOutOfRangeException if the writer's retention has passed an offset of the range
     * @throws CorruptLogException if an object is missing or corrupt; the handler has the batches before it
     */
    public void forEachBatch(long fromOffset, long toOffset, BatchHandler handler) {
        final Manifest manifest = manifest();
        final RecordBatch batch = new RecordBatch();
        try {
            access.reader()
                    .forEach(
                            manifest,
                            fromOffset,
                            Math.min(toOffset, manifest.endOffset()),
                            (buffer, index, size) -> handler.onBatch(batch.wrap(buffer, index, size)));
        } catch (final IOException e) {
            throw RemoteAccess.failed("the archive cannot be read", access.store(), e);
        } finally {
            batch.trim();
        }
    }

    /**
     * Returns the first offset whose record is not older than a timestamp, or {@link Log#NO_OFFSET}.
     *
     * @param timestamp milliseconds since the Unix epoch
     * @throws CorruptLogException if an object that the search needs is missing or corrupt
     */
    public long offsetForTimestamp(long timestamp) {
        final Manifest manifest = manifest();
        return access.reader().offsetForTimestamp(manifest, 0, manifest.endOffset(), timestamp);
    }

    /** See {@link Log#restore}. */
    public RemoteSummary restore(Path dir) {
        // A wrong location leaves no directory behind.
        final Manifest seen = manifest();
        return inStandalone(dir, restore -> restore.takeOver(seen, false));
    }

    /** Like {@link #restore(Path)}, for the log that {@link LogStore#openShared} then opens under a name. */
    public RemoteSummary restore(LogStore store, String name) {
        return into(store, new TopicPartition(name, 0)).takeOver(manifest(), false);
    }

    /** Opens a log, after restoring it if {@link LogConfig.Builder#restoreIfEmpty} applies. */
    static Log restoreAndOpen(LogStore store, TopicPartition partition, LogConfig config, Supplier<Log> opener) {
        if (!Objects.requireNonNull(config, "config").remote().restoreIfEmpty()) {
            return opener.get();
        }
        store.cycles().requireOpen();
        // A second thread would mistake the restore in progress for an interrupted one.
        if (!store.restoring.add(partition)) {
            throw new IllegalStateException("log is being opened: log=" + partition + "; open it once");
        }
        final Path directory = store.directoryOf(partition);
        try {
            if (!store.isOpen(partition) && LogRestore.isVacant(store.fileSystem(), directory)) {
                restoreIfArchived(store, partition, config);
            }
            return opener.get();
        } catch (final IOException e) {
            throw LogDirectories.failed("log cannot be opened", directory, e);
        } finally {
            store.restoring.remove(partition);
        }
    }

    private static void restoreIfArchived(LogStore store, TopicPartition partition, LogConfig config) {
        if (!config.remote().isEnabled()) {
            throw new IllegalArgumentException("restoreIfEmpty needs the location of the archive: directory="
                    + store.directoryOf(partition) + "; set LogConfig.Builder.remote too");
        }
        try (RemoteLog remote = new RemoteLog(config.remote()).onCorruption(config.onCorruption())) {
            final Manifest manifest = remote.findManifest().orElse(null);
            // Without a manifest, the open creates an archive only if the location has no objects.
            if (manifest != null) {
                final RemoteSummary restored = remote.into(store, partition)
                        .takeOver(manifest, config.cleanupPolicy().compacts());
                System.getLogger(LoggerNames.LOG)
                        .log(
                                Level.INFO,
                                "the log was restored from its archive: location=" + restored.location()
                                        + ", restorePoint=" + restored.endOffset() + ", verifiedBytes="
                                        + restored.verifiedBytes() + ", directory=" + store.directoryOf(partition));
            }
        }
    }

    private LogRestore into(LogStore store, TopicPartition partition) {
        return new LogRestore(store, partition, access, location, progress, onCorruption);
    }

    /**
     * Downloads the records below an offset into a separate log without an archive, with the settings and positions.
     * The log that writes the archive is not affected. A batch is never split, so the copy may end earlier.
     * It includes the deleted records that are still in their {@linkplain RemoteConfig#remoteGracePeriod grace period},
     * unless they were deleted before the archive reached the offset.
     *
     * <p>The call fails if the copy would be empty because of a deletion. The running log repairs only the current
     * state of its archive. If an object of an earlier state is missing, a copy of that state needs
     * {@link #onCorruption}.
     *
     * @param endOffset exclusive; {@link Long#MAX_VALUE} for the current records
     * @throws IllegalArgumentException if the archive does not reach the offset, compaction has removed records that
     *     were current at it, or the directory has a log with records
     * @throws CorruptLogException if an object is missing or corrupt
     */
    public RemoteSummary copyTo(Path dir, long endOffset) {
        return copy(dir, access.read(store -> RestorePoint.atOffset(store, manifest(), endOffset)));
    }

    /**
     * Like {@link #copyTo(Path, long)}, with the log as it was at a time, up to its first record after that time.
     * If the copy lacks records that retention has deleted since, it logs a warning.
     *
     * <p>The copy has the start and the settings of that time. Its positions are the last ones uploaded by then, or up
     * to 5 minutes newer if they change often. A time before the first record is rejected.
     *
     * <p>For a time before the grace period, the call fails if {@code deleteRecordsBefore}, a change of the retention
     * or compaction has removed records of that time, or if none is left. Unchanged retention causes only the warning.
     * In a compacted log that also deletes, any deletion counts as retention.
     *
     * @throws IllegalArgumentException also if records of that time were deleted or compacted, and their grace period
     *     has passed. The message gives the earliest possible time.
     */
    public RemoteSummary copyTo(Path dir, Instant time) {
        final long afterMs = millisAfter(time);
        final RestorePoint point = access.read(store -> RestorePoint.atTime(
                store,
                manifest(),
                new RestorePoint.Time(
                        afterMs - 1, ms -> Instant.ofEpochMilli(ms).toString()),
                state -> access.reader().offsetForTimestamp(state, 0, state.endOffset(), afterMs)));
        return copy(dir, point);
    }

    private static long millisAfter(Instant time) {
        if (time.isBefore(Instant.EPOCH)) {
            return 0;
        }
        return time.isBefore(Instant.ofEpochMilli(Long.MAX_VALUE)) ? time.toEpochMilli() + 1 : Long.MAX_VALUE;
    }

    private RemoteSummary copy(Path dir, RestorePoint point) {
        final Supplier<Manifest> current = point.isSaved() ? point::manifest : this::manifest;
        final RemoteSummary copied =
                inStandalone(dir, restore -> restore.copy(point.manifest(), point.endOffset(), current));
        if (point.warning() != null) {
            Warnings.ofLog(point.warning() + "; directory=" + dir);
        }
        return copied;
    }

    private RemoteSummary inStandalone(Path dir, Function<LogRestore, RemoteSummary> action) {
        ArchiveOpening.requireOutside(location, dir);
        DirectoryLayout.requireStandalone(new SystemFileSystem(), dir, DirectoryLayout.STANDALONE);
        try (LogStore store = LogStore.open(dir, LogStoreConfig.defaults())) {
            return action.apply(into(store, DirectoryLayout.STANDALONE));
        }
    }

    /** Releases the connections and threads. */
    @Override
    public void close() {
        access.close();
    }
}
