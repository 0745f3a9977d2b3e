package io.tidemark.log.store;

import io.tidemark.log.OnCorruption;
import io.tidemark.log.StorageException;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.checkpoint.LowerBounds;
import io.tidemark.log.checkpoint.LowerBounds.Bound;
import io.tidemark.log.checkpoint.PositionsFile;
import io.tidemark.log.checkpoint.PositionsId;
import io.tidemark.log.checkpoint.SealedOffsets;
import io.tidemark.log.checkpoint.SettingsFile;
import io.tidemark.log.checkpoint.StoreFiles;
import io.tidemark.log.integrity.Findings;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.io.WindowsFileSystem;
import io.tidemark.log.io.internal.Advised;
import io.tidemark.log.io.internal.Denials;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.origin.LogOrigin;
import io.tidemark.log.recovery.LastStop;
import io.tidemark.log.recovery.LogEvidence;
import io.tidemark.log.recovery.LogRecovery;
import io.tidemark.log.replica.shared.StorageIdentity;
import io.tidemark.log.segment.DeferredFileCleanup;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Runs the checks of an open on a data directory that is not in use, for {@code tidemark log verify}. It changes no
 * file, and reads only the batches that an open would. Not thread-safe.
 */
public final class StoreVerdict {
    /**
     * What an open believes about a log.
     *
     * @param isClean whether it was closed, so that all derived files and no left-over files must exist
     * @param flushedOffset a crash cannot have torn the records below this
     * @param keptEnd the open keeps the records below this; -1 if it rejects the log or cannot be asked
     * @param endOffsetMin an end that the log had reached and that no open checks, such as a high watermark
     */
    public record LogState(boolean isClean, long flushedOffset, long keptEnd, long logStart, long endOffsetMin) {
        /** For a log whose small files cannot be read. */
        static final LogState UNKNOWN = new LogState(false, 0, -1, 0, 0);

        /** For a log that nothing describes. */
        public static final LogState CLOSED = new LogState(true, 0, -1, 0, 0);

        public LogState asClean() {
            return new LogState(true, flushedOffset, keptEnd, logStart, endOffsetMin);
        }

        public boolean opens() {
            return keptEnd >= 0;
        }

        /** Whether corruption at this offset may be a torn write from a crash. */
        public boolean mayBeTornAt(long offset) {
            return !isClean && offset >= Math.max(flushedOffset, keptEnd);
        }
    }

    /** Receives each file or log that an open would reject or find incomplete. */
    @FunctionalInterface
    public interface Rejections {
        /** {@code advice} is empty if the problem is an error with its own, and null if it is that for lost records. */
        void accept(Path file, String problem, @Nullable String advice);
    }

    private final FileSystem fileSystem = new DryRunFileSystem(WindowsFileSystem.adapt(new SystemFileSystem()));
    private final Rejections rejections;

    /** Null if the data directory does not open. */
    private final @Nullable StoreMetadata store;

    public StoreVerdict(Path directory, Rejections rejections) {
        this.rejections = rejections;
        final StoreFiles files = new StoreFiles(fileSystem, directory);
        final StorageIdentity identity = attempt(LogFile.META.in(directory), files::openIdentity);
        if (identity != null
                && identity.clusterId().isPresent() != identity.nodeId().isPresent()) {
            rejections.accept(LogFile.META.in(directory), "cluster.id and node.id must be set together", "restore it");
        }
        final boolean isReadable =
                identity != null && attempt(LogFile.STORE_STATE.in(directory), files::readState) != null;
        this.store = isReadable ? attempt(directory, () -> StoreSalvage.readStore(fileSystem, directory, files)) : null;
    }

    public boolean wasCleanlyStopped() {
        return store != null && store.wasCleanlyStopped();
    }

    /** Rejects the logs whose directories are gone. */
    public void checkMissingLogs() throws IOException {
        if (store == null) {
            return;
        }
        final Set<TopicPartition> expected = new LinkedHashSet<>(store.orphaned());
        if (store.wasCleanlyStopped()) {
            expected.addAll(store.offsets().checkpointed());
        }
        if (!store.isBrokers()
                && store.directories().positionsOf(DirectoryLayout.STANDALONE).highest() > 0) {
            expected.add(DirectoryLayout.STANDALONE);
        }
        for (final TopicPartition partition : expected) {
            final Path path = store.directories().directoryOf(partition);
            if (!fileSystem.isDirectory(path)) {
                rejections.accept(
                        path,
                        "a log directory is missing: recoveryPoint="
                                + store.offsets().recoveryPoint(partition),
                        null);
            }
        }
    }

    /** Checks one log of the data directory, and returns its state. */
    public LogState checkLog(Path path) {
        final TopicPartition partition = LogDirectories.parse(String.valueOf(path.getFileName()));
        final StoreMetadata metadata = store;
        return Objects.requireNonNullElse(
                attempt(
                        path,
                        () -> metadata == null || partition == null ? stateOf(path) : check(metadata, partition, path)),
                LogState.UNKNOWN);
    }

    /** For a log that cannot be opened where it is, such as one that was renamed to {@code orders-0.old}. */
    private LogState stateOf(Path path) throws IOException {
        final LowerBounds bounds = LowerBounds.read(fileSystem, path);
        final boolean isClean =
                bounds.isTied() ? bounds.get(Bound.CLOSED_BYTES) > 0 && hasIndexes(bounds) : wasCleanlyStopped();
        final long flushed = bounds.get(Bound.FLUSHED_OFFSET);
        final PositionsFile positions = new PositionsFile(fileSystem, path);
        attempt(positions.path(), positions::read);
        return new LogState(isClean, flushed, -1, bounds.get(Bound.LOG_START), flushed);
    }

    /** A backup has no home, and no indexes either. */
    private static boolean hasIndexes(LowerBounds bounds) {
        return !bounds.isTied() || bounds.get(Bound.HOME) != 0;
    }

    private LogState check(StoreMetadata metadata, TopicPartition partition, Path path) throws IOException {

        metadata.layout().requireNoSwap(path);
        final ClosedLog log = ClosedLog.in(metadata, partition);
        log.removeStaleFiles(OnCorruption.FAIL, new Findings());
        final LogEvidence evidence = log.evidence();
        final Long keptEnd = attempt(path, () -> {
            final LogRecovery recovery = log.check(evidence, new DeferredFileCleanup());
            recovery.requireFlushedEnd();
            return recovery.endOffset();
        });
        final boolean isStartKnown = evidence.isLiveCopy() || (evidence.logStart() > 0 && !evidence.isStartRecorded());
        if (isStartKnown && Math.min(log.firstBase(), evidence.flushedOffset()) > evidence.logStart()) {
            rejections.accept(path, "the first segments are missing: logStartOffset=" + evidence.logStart(), null);
        }
        if (log instanceof ClosedStandaloneLog standalone) {
            attempt(metadata.directories().positionsOf(partition).path(), standalone.positions()::read);
            attempt(LogFile.POSITIONS_ID.in(path), () -> PositionsId.isOfAnotherLog(fileSystem, path));
            checkSettings(log.origin, path);
        }
        final long recordedStart = recordedStart(log);
        if (recordedStart > Math.max(evidence.logStart(), log.firstBase())) {
            rejections.accept(
                    path,
                    "the log start is lost, so deleted records are visible again: logStartOffset=" + evidence.logStart()
                            + ", before=" + recordedStart,
                    "restore " + LogFile.LOG_STARTS.text() + ", or delete the records again");
        }

        return new LogState(
                evidence.lastStop() == LastStop.CLEAN && hasIndexes(log.origin.bounds()),
                evidence.flushedOffset(),
                keptEnd == null ? -1 : keptEnd,
                evidence.logStart(),
                log.origin.isForeign() ? 0 : metadata.offsets().highWatermark(partition));
    }

    /** Returns the log start that a second file has recorded. Kafka's copy counts only without its original. */
    private long recordedStart(ClosedLog log) throws IOException {
        final SealedOffsets starts = SealedOffsets.logStarts(fileSystem, log.store.directory());
        if (log.origin.bounds().wasFound() || fileSystem.exists(starts.path())) {
            return log.origin.bounds().get(Bound.LOG_START);
        }
        final Map<TopicPartition, Long> copy = starts.readKafkaFile();
        return copy == null ? 0 : copy.getOrDefault(log.partition, 0L);
    }

    /** The settings of a live copy may be older than its bounds file. */
    private void checkSettings(LogOrigin origin, Path path) throws IOException {
        final Map<String, String> settings = SettingsFile.read(fileSystem, path);
        final long generation = origin.bounds().get(Bound.SETTINGS_GENERATION);
        if (settings == null
                ? generation > 0 || fileSystem.exists(LogFile.SETTINGS.in(path))
                : SettingsFile.takeGeneration(settings) < generation && !origin.isLive()) {
            rejections.accept(
                    LogFile.SETTINGS.in(path),
                    "the stored settings are corrupt, missing or an older copy",
                    "restore the file, or open the log once" + " with its cleanup policy and retention");
        }
    }

    /** Returns null if the step rejects the file. */
    private <T> @Nullable T attempt(Path file, LogDirectories.Step<T> step) {
        try {
            return step.run();
        } catch (final AccessDeniedException e) {
            rejections.accept(file, Denials.adviceFor(e), "");
            return null;
        } catch (final IOException e) {
            rejections.accept(file, e.toString(), null);
            return null;
        } catch (final StorageException e) {
            rejections.accept(file, Advised.problemOf(e), e instanceof Advised ? null : "");
            return null;
        }
    }
}
