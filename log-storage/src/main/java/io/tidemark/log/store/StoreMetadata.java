package io.tidemark.log.store;

import io.tidemark.log.LogFeature;
import io.tidemark.log.StorageException;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.checkpoint.CleanShutdownMarker;
import io.tidemark.log.checkpoint.LowerBounds;
import io.tidemark.log.checkpoint.MissingMarker;
import io.tidemark.log.checkpoint.RecoveredMarker;
import io.tidemark.log.checkpoint.StoreFiles;
import io.tidemark.log.checkpoint.StoreState;
import io.tidemark.log.core.OpenLog;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.origin.Checkpointed;
import io.tidemark.log.origin.LogOrigin;
import io.tidemark.log.recovery.LastStop;
import io.tidemark.log.recovery.LogEvidence;
import io.tidemark.log.replica.shared.StorageIdentity;
import io.tidemark.log.state.StoreClock;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import org.agrona.concurrent.EpochClock;
import org.agrona.concurrent.NanoClock;
import org.jspecify.annotations.Nullable;

/**
 * A data directory's identity, incarnations, and the shutdown state of each log. Thread-safe: files are replaced whole
 * under the monitor, which is taken before that of {@link OffsetCheckpoints}.
 */
public final class StoreMetadata {
    /** Minimum age of the clock checkpoint for it to be rewritten on close. */
    private static final long CLOSE_CHECKPOINT_MS = 60_000;

    private final FileSystem fileSystem;
    private final Path directory;
    private final LogDirectories directories;
    private final StoreFiles files;
    private final StoreClock clock;
    private final OffsetCheckpoints offsets;
    private final StoreState stateAtOpen;
    private final CopyDetector copies;
    private final String bootId;
    private final String mountId;
    private final boolean isMachineSame;
    private final boolean hasMachineEnded;
    private final boolean recordsImports;
    private final @Nullable Set<String> unrecoveredAtStop;
    /** Logs that may have had records and whose directory or topic id is missing. */
    private final Set<TopicPartition> orphaned = new LinkedHashSet<>();

    /** Logs of a broker whose latest recovery found them corrupt. */
    private final Set<TopicPartition> corrupt = new LinkedHashSet<>();

    private final Set<TopicPartition> opened = new HashSet<>();
    private final Map<TopicPartition, LastStop> closedInRun = new HashMap<>();
    /** Bytes of logs that were closed, by the names of their directories. */
    private final Map<String, Long> closedSizes = new HashMap<>();
    /** Replicas that were closed without a flush and still count as complete. Any of them makes a shutdown unclean. */
    private final Set<TopicPartition> unflushed = new HashSet<>();

    /** The log ends of the logs that were closed after a failure of their disk, until they are opened again. */
    private final Map<TopicPartition, Long> failedEnds = new HashMap<>();

    private StorageIdentity identity;
    /** Written under the monitor. */
    private volatile StoreState state;

    private boolean isRunning;
    private boolean isUnclean;

    public StoreMetadata(
            FileSystem fileSystem,
            Path directory,
            StoreFiles files,
            long intervalNs,
            EpochClock epochClock,
            NanoClock nanoClock)
            throws IOException {
        this.fileSystem = fileSystem;
        this.directory = directory;
        this.directories = new LogDirectories(fileSystem, directory);
        this.files = files;
        this.bootId = fileSystem.bootId();
        this.mountId = fileSystem.mountId(directory);
        this.identity = files.openIdentity();
        this.state = files.readState();
        this.stateAtOpen = state;
        this.copies = new CopyDetector(fileSystem, directory, state.copy());
        this.isMachineSame = state.isSameMachine(bootId, mountId);
        this.clock = new StoreClock(
                epochClock, nanoClock, state.clock(), !bootId.isEmpty() && bootId.equals(state.bootId()));
        final CleanShutdownMarker stop = files.readCleanStop(state);
        this.unrecoveredAtStop = stop == null ? null : stop.unrecovered();
        if (stop != null) {
            closedSizes.putAll(stop.sizes());
        }
        final boolean isNew = state.equals(StoreState.NEW);
        // Directories in a new one were imported, and their shutdown state is unknown.
        final List<Path> found = isNew && stop == null ? directoriesIn(fileSystem, directory) : List.of();
        this.hasMachineEnded = stop == null && (isNew ? !found.isEmpty() : !isMachineSame || state.machineEnded());
        this.recordsImports =
                isNew ? stop == null && found.stream().noneMatch(StoreMetadata::isLog) : state.recordsImports();
        this.offsets = new OffsetCheckpoints(fileSystem, directory, state, intervalNs, nanoClock);
        if (!isNew) {
            orphaned.addAll(findOrphaned());
        }
        if (isBrokers()) {
            // Such a log has no topic id, so opening it recreates it instead of failing.
            orphaned.forEach(partition -> closedSizes.remove(partition.toString()));
        } else if (offsets.hasManyLogStarts()) {
            takeStartsOfUnclosedLogs();
        }
    }

    /** Makes the next checkpoint right also for the logs that this run does not open. */
    private void takeStartsOfUnclosedLogs() throws IOException {
        for (final TopicPartition partition : directories.existing()) {
            try {
                if (!isClean(partition)) {
                    takeStartFrom(originOf(partition), partition);
                }
            } catch (final IOException | StorageException e) {
                // The open of the log reads the bounds file again.
            }
        }
    }

    /** Takes over a log start that may be stored only in the log's bounds file. */
    void takeStartFrom(LogOrigin origin, TopicPartition partition) {
        if (!origin.isForeign() && origin.logStart() > origin.store().logStart()) {
            offsets.raiseLogStartLater(partition, origin.logStart());
        }
    }

    boolean isFromKafka(TopicPartition partition) throws IOException {
        return about(partition).isUnused() && originOf(partition).kind() == LogOrigin.Kind.FROM_KAFKA;
    }

    LogOrigin originOf(TopicPartition partition) throws IOException {
        return LogOrigin.read(fileSystem, directories.directoryOf(partition), about(partition));
    }

    private List<TopicPartition> findOrphaned() throws IOException {
        // A process crash loses neither directories nor unflushed data. A machine crash can, but is detected
        // separately. So is a restored snapshot of a broker, which may also lack a directory that was never flushed.
        final boolean isRestored = isBrokers() && copies.areFilesReplaced();
        final boolean isKilled = isMachineSame && unrecoveredAtStop == null && !hasMachineEnded && !isRestored;
        return MissingLogs.among(
                directories,
                isKilled ? offsets.checkpointed() : offsets.withRecords(!isBrokers()),
                closedSizes.keySet());
    }

    private static List<Path> directoriesIn(FileSystem fileSystem, Path directory) throws IOException {
        return fileSystem.list(directory).stream()
                .filter(fileSystem::isDirectory)
                .toList();
    }

    private static boolean isLog(Path directory) {
        return LogDirectories.parse(directory.getFileName().toString()) != null;
    }

    /**
     * Whether a log that had records was deleted or emptied externally. Its remains may be removed only after {@link
     * #beginRun()} has recorded the loss.
     */
    synchronized boolean hasOrphanedLog() {
        return !orphaned.isEmpty();
    }

    /** Returns those logs. Unless this is a broker's directory, they keep their checkpoints until they are salvaged. */
    synchronized List<TopicPartition> orphaned() {
        return List.copyOf(orphaned);
    }

    synchronized boolean isOrphaned(TopicPartition partition) {
        return orphaned.contains(partition);
    }

    /** Returns what is stored under the name of a log that is not open. */
    synchronized Checkpointed about(TopicPartition partition) {
        final StoreState before = opened.contains(partition) ? state : stateAtOpen;
        return new Checkpointed(
                before,
                copies.isTouched(),
                before.equals(StoreState.NEW) && !offsets.hasOwnRecoveryPoints(),
                homeOf(partition),
                offsets.isCheckpointed(partition),
                offsets.logStart(partition),
                offsets.recoveryPoint(partition),
                isClean(partition),
                closedSizeBytes(partition));
    }

    synchronized long homeOf(TopicPartition partition) {
        return LowerBounds.homeOf(identity.directoryId(), partition);
    }

    /** Whether the checkpoints and the clean shutdown marker may be about other files than those that a log has now. */
    private boolean isForeign(TopicPartition partition) {
        try {
            return !isBrokers() && originOf(partition).isForeign();
        } catch (final IOException | StorageException e) {
            // The open of the log reports it.
            return true;
        }
    }

    /** Whether the logs are replicas that a broker can fetch again. */
    public synchronized boolean isBrokers() {
        return identity.clusterId().isPresent() || state.incarnation() >= 0;
    }

    /** Returns the logs whose checkpoints must be kept. */
    synchronized List<TopicPartition> withOrphaned(List<TopicPartition> existing) {
        final Set<TopicPartition> all = new LinkedHashSet<>(existing);
        if (!isBrokers()) {
            all.addAll(orphaned);
        }
        return List.copyOf(all);
    }

    /** Must precede the salvage of a log, whose size will change. The next open recovers it. */
    synchronized void beginRepair(TopicPartition partition, LastStop lastStop) throws IOException {
        final Long size = closedSizes.remove(partition.toString());
        try {
            beginRun();
        } catch (final IOException e) {
            if (size != null) {
                closedSizes.put(partition.toString(), size);
            }
            throw e;
        }
        opened.remove(partition);
        closedInRun.put(partition, lastStop == LastStop.CLEAN ? LastStop.PROCESS_ENDED : lastStop);
    }

    /** Each segment is either repaired or unchanged, so the log opens as it would have. */
    synchronized void cancelRepair(TopicPartition partition, LastStop lastStop) {
        closedInRun.put(partition, lastStop);
    }

    public synchronized StorageIdentity identity() {
        return identity;
    }

    public OffsetCheckpoints offsets() {
        return offsets;
    }

    public LogDirectories directories() {
        return directories;
    }

    DirectoryLayout layout() {
        return new DirectoryLayout(fileSystem, stateAtOpen.equals(StoreState.NEW));
    }

    public Path directory() {
        return directory;
    }

    public StoreClock clock() {
        return clock;
    }

    /** Persists the clock if the wall clock changed or the last checkpoint has reached an age. */
    synchronized void checkpointClock(long ageMaxMs) throws IOException {
        if (isRunning && clock.isCheckpointDue(state.clock(), ageMaxMs)) {
            final StoreState next = state.with(clock.checkpoint());
            try {
                write(next);
            } catch (final NoSpaceException e) {
                // The next successful write includes this update.
                state = next;
            }
        }
    }

    public synchronized StoreState state() {
        return state;
    }

    /** Never waits for a write. */
    public Set<LogFeature> features() {
        return state.features();
    }

    /** Durably lists a feature. Must precede the first write that needs it. */
    public synchronized void recordFeature(LogFeature feature) throws IOException {
        beginRun();
        write(state.with(feature));
    }

    /** Whether the last run may have used other files, in which case the lock does not prove that it has ended. */
    public boolean mayBeCopy() {
        return !isMachineSame || copies.areFilesReplaced();
    }

    /** Whether the run before this one ended cleanly. */
    public boolean wasCleanlyStopped() {
        return unrecoveredAtStop != null;
    }

    public synchronized void bind(String clusterId, int nodeId) throws IOException {
        if (clusterId.isBlank() || clusterId.chars().anyMatch(c -> c <= ' ' || c == '\\') || nodeId < 0) {
            throw new IllegalArgumentException("invalid owner of a data directory: clusterId='" + clusterId
                    + "', nodeId=" + nodeId + "; use a cluster id without spaces and a broker id of 0 or more");
        }
        final Optional<String> cluster = identity.clusterId();
        final OptionalInt node = identity.nodeId();
        if (cluster.isEmpty() && node.isEmpty()) {
            final StorageIdentity bound =
                    new StorageIdentity(Optional.of(clusterId), OptionalInt.of(nodeId), identity.directoryId());
            files.writeIdentity(bound);
            identity = bound;
        } else if (!cluster.equals(Optional.of(clusterId)) || !node.equals(OptionalInt.of(nodeId))) {
            throw new StorageException("data directory belongs to another broker: directory clusterId="
                    + cluster.orElse("none") + ", directory nodeId=" + (node.isPresent() ? node.getAsInt() : "none")
                    + ", asked clusterId=" + clusterId + ", asked nodeId=" + nodeId
                    + "; use the broker's own directory or an empty one");
        }
    }

    /** Durably marks the directory as in use, removing the clean shutdown marker. Must precede any write. */
    public synchronized void beginRun() throws IOException {
        if (!isRunning) {
            if (copies.isTouched() || copies.areFilesReplaced()) {
                // This comes first, because the new state erases the evidence.
                CopiedFiles.forceDataDirectory(directories, directory);
            }
            markShrunkLogs();
            final boolean hasUnrecovered = unrecoveredAtStop == null || !unrecoveredAtStop.isEmpty();
            final boolean isUnsure = hasUnrecovered && offsets.areRecoveryPointsLost() && !state.equals(StoreState.NEW);
            if (hasOrphanedLog() || isUnsure) {
                // Record the loss first, because the following writes erase the evidence.
                final boolean isEveryLog = isUnsure || directories.existing().isEmpty();
                write(isEveryLog ? state.withLoss() : withLossOf(orphaned));
                if (isBrokers()) {
                    orphaned.forEach(offsets::forget);
                }
            }
            final boolean loss = state.lossPossible() || (unrecoveredAtStop == null && mayBeCopy());
            // The original may have been written to after the copy was taken, unless it had stopped cleanly.
            final boolean isSnapshot = unrecoveredAtStop == null && copies.areFilesReplaced();
            final long copiedAt =
                    isSnapshot ? state.incarnation() + 1 : state.copy().copiedAt();
            // A new run number invalidates the old marker, even if it is restored.
            begin(state.run() + 1, state.incarnation(), state.intactSince(), state.storedSince(), loss, copiedAt);
        }
    }

    /**
     * Marks each log that lost files. The expected sizes are deleted with the clean shutdown marker, and this run may
     * end before it opens those logs.
     */
    private void markShrunkLogs() {
        closedSizes.entrySet().removeIf(closed -> {
            final Path logDir = directory.resolve(closed.getKey());
            final long sizeBytes = MissingLogs.sizeOf(fileSystem, logDir);
            final TopicPartition partition = LogDirectories.parse(closed.getKey());
            if (sizeBytes >= closed.getValue() || (partition != null && isForeign(partition))) {
                return false;
            }
            MissingMarker.reject(fileSystem, logDir, sizeBytes, closed.getValue());
            // From here on only the marker counts. A dry run or a full disk leaves none.
            return MissingLogs.isRejected(fileSystem, logDir);
        });
    }

    /**
     * Returns whether a log has to be read before it is used: it was not cleanly closed, or has lost files since.
     *
     * @return false when opening it costs nothing
     */
    public synchronized boolean needsRecovery(TopicPartition partition) {
        final Path logDir = directories.directoryOf(partition);
        final long closedBytes = closedSizeBytes(partition);
        return !isClean(partition)
                || MissingLogs.isRejected(fileSystem, logDir)
                || isForeign(partition)
                || (closedBytes > 0 && MissingLogs.sizeOf(fileSystem, logDir) < closedBytes);
    }

    private void begin(
            long run, long incarnation, long intactSince, long storedSince, boolean lossPossible, long copiedAt)
            throws IOException {
        final StoreState begun = new StoreState(
                run,
                incarnation,
                intactSince,
                storedSince,
                lossPossible,
                hasMachineEnded,
                bootId,
                mountId,
                state.controllerEpoch(),
                clock.checkpoint(),
                copies.evidence(copiedAt, isBrokers() || incarnation >= 0 ? -1 : stateAtOpen.boundsSince()),
                recordsImports,
                state.lostLogs(),
                state.failedLogs(),
                state.features());
        // Earlier releases drop this field, and list no features. A log that opens lists its own archive.
        final boolean followsEarlierRelease = !isBrokers() && state.copy().boundsSince() < 0;
        final StoreState next = followsEarlierRelease ? StoreFeatures.withFoundArchives(directories, begun) : begun;
        offsets.beginRun();
        files.writeState(next);
        files.removeCleanStop();
        state = next;
        isRunning = true;
    }

    /**
     * Begins an incarnation durably (R6, R7b). {@code missedCheckpoints} is evidence of a copy unless the directory is
     * provably intact. If {@link #lostLogs} is not empty, the incarnation begins with no log intact.
     */
    public synchronized long beginIncarnation(long incarnation, boolean missedCheckpoints) throws IOException {
        if (incarnation <= state.incarnation()) {
            throw new IllegalArgumentException("incarnation must increase: incarnation=" + incarnation + ", previous="
                    + state.incarnation() + "; take a new one from the coordination service");
        }
        beginRun();
        if (!state.lostLogs().isEmpty()) {
            state = state.withLoss();
        }
        // Each incarnation is persisted before the cluster sees it, so a gap means that this directory was restored
        // from an older copy and lacks later appends.
        final boolean isOlderCopy = incarnation > state.incarnation() + 1;
        final boolean isIntact = state.intactSince() >= 0 && !state.lossPossible() && !isOlderCopy;
        final long since = isIntact ? state.intactSince() : incarnation;
        // Flushed data survives a machine crash. Earlier versions lack storedSince, for which intactSince is a safe
        // bound.
        final boolean isStored = state.storedSince() >= 0 && !isOlderCopy;
        final boolean isCopy = isOlderCopy || (missedCheckpoints && !isIntact);
        // An empty or failed directory may lack more than its latest records, so it does not count as a copy.
        final long copiedAt = state.storedSince() < 0
                ? 0
                : isCopy ? incarnation : state.copy().copiedAt();
        begin(state.run(), incarnation, since, isStored ? state.storedSince() : since, false, copiedAt);
        return since;
    }

    /** Records a controller epoch durably unless a higher one is known. */
    public synchronized void recordControllerEpoch(long epoch) throws IOException {
        if (epoch > state.controllerEpoch()) {
            beginRun();
            write(state.withControllerEpoch(epoch));
        }
    }

    synchronized LastStop lastStopOf(TopicPartition partition, Path logDir) throws IOException {
        final LastStop stop = lastStopOf(partition);
        return stop == LastStop.MACHINE_ENDED && RecoveredMarker.isLeft(fileSystem, logDir, bootId, mountId)
                ? LastStop.PROCESS_ENDED
                : stop;
    }

    synchronized boolean isClean(TopicPartition partition) {
        return lastStopOf(partition) == LastStop.CLEAN;
    }

    /**
     * Returns the size that a log was closed with. Files that were lost since are known by it.
     *
     * @return bytes of its segments, 0 when it was not cleanly closed
     */
    synchronized long closedSizeBytes(TopicPartition partition) {
        return isClean(partition) ? closedSizes.getOrDefault(partition.toString(), 0L) : 0;
    }

    synchronized void forgetClosedSize(TopicPartition partition) {
        closedSizes.remove(partition.toString());
    }

    private LastStop lastStopOf(TopicPartition partition) {
        final LastStop inRun = closedInRun.get(partition);
        if (inRun != null) {
            return inRun;
        }
        if (unrecoveredAtStop != null && !unrecoveredAtStop.contains(partition.toString())) {
            return LastStop.CLEAN;
        }
        // Logs left unrecovered at a clean shutdown have an unknown history, so assume the worst.
        return isMachineSame && unrecoveredAtStop == null && !hasMachineEnded
                ? LastStop.PROCESS_ENDED
                : LastStop.MACHINE_ENDED;
    }

    void markRecovered(Path logDir, LogEvidence evidence) throws IOException {
        if (hasMachineEnded || evidence.lastStop() == LastStop.MACHINE_ENDED) {
            // The marker also shows that an import is over.
            RecoveredMarker.write(fileSystem, logDir, bootId, mountId, evidence.isImported());
        }
    }

    /** Drops the shutdown state and checkpoints of a removed log. */
    synchronized void forget(TopicPartition partition) {
        offsets.forget(partition);
        corrupt.remove(partition);
        orphaned.remove(partition);
        opened.remove(partition);
        closedInRun.remove(partition);
        unflushed.remove(partition);
        failedEnds.remove(partition);
        closedSizes.remove(partition.toString());
    }

    public synchronized void logOpened(OpenLog log) {
        opened.add(log.partition());
        corrupt.remove(log.partition());
        orphaned.remove(log.partition());
        closedInRun.remove(log.partition());
        unflushed.remove(log.partition());
        closedSizes.remove(log.partition().toString());
        offsets.updateRecoveryPoint(log);
        final Long failedEnd = failedEnds.remove(log.partition());
        if (failedEnd != null && log.view().endOffset() >= failedEnd) {
            // The open has found every record, and has written the unflushed ones again (R7f).
            forgetFailedWrite(log.partition());
        }
    }

    synchronized void logClosed(OpenLog log) {
        if (log.isFailed()) {
            if (!log.owners().status().mayHaveLostRecords()) {
                unflushed.add(log.partition());
            } else if (isBrokers() && log.owners().status().isFailureRecorded()) {
                // The clean shutdown marker then lists this log as unrecovered, and still covers the others.
                opened.remove(log.partition());
            } else {
                isUnclean = true;
            }
            closedInRun.put(log.partition(), LastStop.PROCESS_ENDED);
            if (log.owners().status().mayHaveLostRecords()) {
                failedEnds.put(log.partition(), log.view().endOffset());
                // The last checkpoint may say 100 although the log was flushed up to 150. The next open would then take
                // a missing record at 120 for a torn tail.
                offsets.updateRecoveryPoint(log);
            }
        } else {
            closedInRun.put(log.partition(), LastStop.CLEAN);
            if (log.view().startOffset() < log.view().endOffset()) {
                // A log whose records were all deleted has none to lose.
                closedSizes.put(log.partition().toString(), log.sizeBytes());
            }
            offsets.updateRecoveryPoint(log);
        }
    }

    /** Durably records that logs lack flushed records. The shutdown can still be clean. */
    synchronized void recordMissing(Collection<TopicPartition> partitions) throws IOException {
        write(withLossOf(partitions));
    }

    /** Only a broker has a cluster to tell, so any other directory records the loss for all its logs. */
    private StoreState withLossOf(Collection<TopicPartition> partitions) {
        final List<String> names =
                partitions.stream().map(TopicPartition::toString).toList();
        return isBrokers() ? state.withLostLogs(names) : state.withLoss();
    }

    private void write(StoreState next) throws IOException {
        if (!next.equals(state)) {
            files.writeState(next);
            state = next;
        }
    }

    /**
     * Durably records that a write or fsync of a log has failed. The kernel may then drop dirty pages, which loses
     * unflushed records even without a reboot.
     */
    public synchronized void recordFailedWrite(TopicPartition partition) {
        if (isBrokers()) {
            writeOrRemember(state.withFailedLog(partition.toString()));
        } else {
            recordLoss(partition);
        }
    }

    /** Whether this process has had the log open, and has closed it after a failure of its disk. */
    synchronized boolean hasFailedInRun(TopicPartition partition) {
        return failedEnds.containsKey(partition);
    }

    /** Undoes {@link #recordFailedWrite}, unless the log may also lack flushed records. */
    public synchronized void forgetFailedWrite(TopicPartition partition) {
        if (state.failedLogs().contains(partition.toString())) {
            forgetLoss(partition);
        }
    }

    /** Durably records that a log may have lost records, flushed or not. */
    public synchronized void recordLoss(TopicPartition partition) {
        isUnclean |= !isBrokers();
        writeOrRemember(withLossOf(List.of(partition)));
    }

    /** Durably records that any log may have lost records, so that the next incarnation is not intact. */
    public synchronized void recordLoss() {
        isUnclean = true;
        writeOrRemember(state.withLoss());
    }

    /** Removes a log from {@link #lostLogs}. */
    public synchronized void forgetLoss(TopicPartition partition) {
        if (state.lostLogs().contains(partition.toString())) {
            writeOrRemember(state.withoutLostLog(partition.toString()));
        }
    }

    /** If the write fails, the change applies to this process, and the next write of the state includes it. */
    private void writeOrRemember(StoreState next) {
        if (!isRunning) {
            isUnclean = true;
            return;
        }
        try {
            write(next);
        } catch (final IOException e) {
            state = next;
            isUnclean = true;
        }
    }

    /** Returns the logs that may have lost records. Begins the run, because that records the missing directories. */
    public synchronized List<TopicPartition> lostLogs() throws IOException {
        beginRun();
        return state.lostLogs().stream()
                .map(LogDirectories::parse)
                .filter(Objects::nonNull)
                .toList();
    }

    synchronized void foundCorrupt(TopicPartition partition) {
        corrupt.add(partition);
    }

    public synchronized List<TopicPartition> corruptLogs() {
        return List.copyOf(corrupt);
    }

    /** Prevents the shutdown from being marked clean. */
    public synchronized void markUnclean() {
        isUnclean = true;
    }

    public synchronized void close(List<TopicPartition> existing) throws IOException {
        if (!isRunning) {
            return;
        }
        offsets.endRun(withOrphaned(existing));
        checkpointClock(CLOSE_CHECKPOINT_MS);
        write(StoreFeatures.withoutUnusedSlots(
                directories, existing, StoreFeatures.withoutUnusedArchives(directories, existing, state)));
        if (!isUnclean && unflushed.isEmpty()) {
            final Set<String> unrecovered = new HashSet<>();
            final Map<String, Long> sizes = new HashMap<>();
            for (final TopicPartition partition : existing) {
                if (!opened.contains(partition) && lastStopOf(partition) != LastStop.CLEAN) {
                    unrecovered.add(partition.toString());
                } else if (closedSizes.containsKey(partition.toString())) {
                    sizes.put(partition.toString(), closedSizes.get(partition.toString()));
                }
            }
            if (state.incarnation() >= 0) {
                // A snapshot of this run that is copied over the directory must not match the marker.
                write(state.withNextRun());
            }
            files.writeCleanStop(state, new CleanShutdownMarker(unrecovered, sizes));
        }
    }
}
