package io.tidemark.log.store;

import io.tidemark.log.Log;
import io.tidemark.log.StorageException;
import io.tidemark.log.StorageIdentity;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.core.StoreClock;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.recovery.CleanShutdownMarker;
import io.tidemark.log.recovery.LastStop;
import io.tidemark.log.recovery.MissingMarker;
import io.tidemark.log.recovery.PartitionMetadata;
import io.tidemark.log.recovery.RecoveredMarker;
import io.tidemark.log.recovery.StoreFiles;
import io.tidemark.log.recovery.StoreState;
import io.tidemark.log.retention.WallClockHistory;
import io.tidemark.log.segment.SegmentFileName;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import org.agrona.concurrent.EpochClock;
import org.agrona.concurrent.NanoClock;
import org.jspecify.annotations.Nullable;

/**
 * What a store knows about its folder beside the logs: whose it is, the lives it has had, and how each log was left.
 * Any thread: its monitor is held while the small files are written, because each is replaced as a whole and a second
 * writer would bring back what the first one changed. It is taken before that of {@link OffsetCheckpoints}.
 */
public final class StoreMetadata {
    /** A run that ends after a shorter time since the last note leaves none. */
    private static final long LAST_NOTE_MS = 60_000;

    private final FileSystem fileSystem;
    private final Path directory;
    private final StoreFiles files;
    private final StoreClock clock;
    private final OffsetCheckpoints offsets;
    private final String bootId;
    private final String mountId;
    private final boolean isMachineSame;
    private final boolean hasMachineEnded;
    private final @Nullable Set<String> unrecoveredAtStop;
    /** Logs that may have had records, and whose folders are gone or do not say any more whose they are. */
    private final List<TopicPartition> orphaned;

    private final Set<TopicPartition> opened = new HashSet<>();
    private final Map<TopicPartition, LastStop> closedInRun = new HashMap<>();
    /** Bytes of logs that were closed, by the names of their folders. */
    private final Map<String, Long> closedSizes = new HashMap<>();

    private StorageIdentity identity;
    private StoreState state;
    private boolean isRunning;
    private boolean isSpoiled;

    /**
     * Reads the files of a folder.
     *
     * @param fileSystem that holds it
     * @param directory the folder
     * @param intervalNs least time between two writings of recovery points
     * @param epochClock wall clock
     * @param nanoClock monotonic clock
     * @throws IOException when a file cannot be read, or the new folder cannot be written
     */
    public StoreMetadata(
            FileSystem fileSystem, Path directory, long intervalNs, EpochClock epochClock, NanoClock nanoClock)
            throws IOException {
        this.fileSystem = fileSystem;
        this.directory = directory;
        this.files = new StoreFiles(fileSystem, directory);
        this.bootId = fileSystem.bootId();
        this.mountId = fileSystem.mountId(directory);
        this.identity = files.openIdentity();
        this.state = files.readState();
        this.isMachineSame = state.isSameMachine(bootId, mountId);
        this.clock = new StoreClock(
                epochClock, nanoClock, state.clock(), !bootId.isEmpty() && bootId.equals(state.bootId()));
        final CleanShutdownMarker stop = files.readCleanStop(state);
        this.unrecoveredAtStop = stop == null ? null : stop.unrecovered();
        if (stop != null) {
            closedSizes.putAll(stop.sizes());
        }
        this.hasMachineEnded = unrecoveredAtStop == null
                && (state.equals(StoreState.NEW)
                        ? hasDirectories(fileSystem, directory)
                        : !isMachineSame || state.machineEnded());
        this.offsets = new OffsetCheckpoints(fileSystem, directory, state, intervalNs, nanoClock);
        this.orphaned = state.equals(StoreState.NEW) ? List.of() : findOrphaned();
        // There is nothing to be refused: who opens such a log finds no topic id in it, and makes it anew.
        orphaned.forEach(partition -> closedSizes.remove(partition.toString()));
    }

    private List<TopicPartition> findOrphaned() throws IOException {
        final Set<TopicPartition> lost = new LinkedHashSet<>();
        // A killed process takes no folder with it, nor what the system had of a log that was never forced; a machine
        // that ends takes both, and is known to.
        final boolean isKilled = isMachineSame && unrecoveredAtStop == null && !hasMachineEnded;
        // What was taken away here leaves a folder under another name until no file speaks of the log any more.
        final Set<String> movedAside = new LogDirectories(fileSystem, directory).movedAside();
        for (final TopicPartition partition : isKilled ? offsets.noted() : offsets.withRecords()) {
            final Path folder = directory.resolve(partition.toString());
            final boolean isThere = fileSystem.isDirectory(folder) || movedAside.contains(partition.toString());
            if (!isThere || hasNoTopicId(folder)) {
                lost.add(partition);
            }
        }
        // What was deleted here is in no marker of a clean stop.
        for (final String name : closedSizes.keySet()) {
            final TopicPartition partition = LogDirectories.parse(name);
            if (partition != null && !fileSystem.isDirectory(directory.resolve(name))) {
                lost.add(partition);
            }
        }
        return List.copyOf(lost);
    }

    private boolean hasNoTopicId(Path folder) {
        return fileSystem.isDirectory(folder) && !fileSystem.exists(folder.resolve(PartitionMetadata.FILE_NAME));
    }

    /** A folder of somebody else's, who did not say how he left it. */
    private static boolean hasDirectories(FileSystem fileSystem, Path directory) throws IOException {
        return fileSystem.list(directory).stream().anyMatch(fileSystem::isDirectory);
    }

    /**
     * Whether the folder of a log that had records is gone, or looks as if the log was never finished, because somebody
     * emptied it. It may be thrown away, but not before {@link #beginRun()} has noted the loss.
     *
     * @return false when every log that had records has its topic id
     */
    boolean hasOrphanedLog() {
        return !orphaned.isEmpty();
    }

    /**
     * Whose folder it is.
     *
     * @return the identity
     */
    public synchronized StorageIdentity identity() {
        return identity;
    }

    /**
     * What the folder notes about its logs.
     *
     * @return the offsets
     */
    public OffsetCheckpoints offsets() {
        return offsets;
    }

    public Path directory() {
        return directory;
    }

    /**
     * How long the folder has been used.
     *
     * @return the clock
     */
    public StoreClock clock() {
        return clock;
    }

    /**
     * Notes durably what the clock says, if the wall clock was set or the last note is old.
     *
     * @throws IOException when it may not be durable; the next cycle tries again
     */
    synchronized void noteClock() throws IOException {
        noteClock(WallClockHistory.NOTED_MS);
    }

    private void noteClock(long ageMaxMs) throws IOException {
        if (isRunning && clock.isNoteDue(state.clock(), ageMaxMs)) {
            final StoreState next = state.with(clock.note());
            try {
                files.writeState(next);
            } catch (final NoSpaceException e) {
                // What is written next, when there is space, says this too.
                state = next;
                return;
            }
            state = next;
        }
    }

    /**
     * What was seen in the folder's life.
     *
     * @return the state
     */
    public synchronized StoreState state() {
        return state;
    }

    /**
     * Whether the run before this one ended cleanly.
     *
     * @return false for a new folder
     */
    public boolean wasCleanlyStopped() {
        return unrecoveredAtStop != null;
    }

    /**
     * Gives the folder to a broker or checks that it has it.
     *
     * @param clusterId the cluster
     * @param nodeId the broker
     * @throws IOException when it may not be durable
     */
    public synchronized void bind(String clusterId, int nodeId) throws IOException {
        if (clusterId.isBlank() || clusterId.chars().anyMatch(c -> c <= ' ' || c == '\\') || nodeId < 0) {
            throw new IllegalArgumentException("invalid owner of a data folder: clusterId='" + clusterId + "', nodeId="
                    + nodeId + "; give an id without blanks and a broker number of 0 or more");
        }
        final Optional<String> cluster = identity.clusterId();
        final OptionalInt node = identity.nodeId();
        if (cluster.isEmpty() && node.isEmpty()) {
            final StorageIdentity bound =
                    new StorageIdentity(Optional.of(clusterId), OptionalInt.of(nodeId), identity.directoryId());
            files.writeIdentity(bound);
            identity = bound;
        } else if (!cluster.equals(Optional.of(clusterId)) || !node.equals(OptionalInt.of(nodeId))) {
            throw new StorageException("data folder belongs to another broker: folder clusterId="
                    + cluster.orElse("none") + ", folder nodeId=" + (node.isPresent() ? node.getAsInt() : "none")
                    + ", asked clusterId=" + clusterId + ", asked nodeId=" + nodeId
                    + "; use the broker's own folder or an empty one");
        }
    }

    /**
     * Says durably that the folder is in use, before anything in it is written: the marker of the clean stop goes.
     *
     * @throws IOException when it may not be durable
     */
    public synchronized void beginRun() throws IOException {
        if (!isRunning) {
            markShrunkLogs();
            final boolean hasUnrecovered = unrecoveredAtStop == null || !unrecoveredAtStop.isEmpty();
            final boolean isUnsure = hasUnrecovered && offsets.areRecoveryPointsLost();
            if (hasOrphanedLog() || (isUnsure && !state.equals(StoreState.NEW))) {
                // First of all, since what shows it is written anew afterwards.
                noteMissing();
                orphaned.forEach(offsets::forget);
            }
            final boolean loss = state.lossPossible() || (unrecoveredAtStop == null && !isMachineSame);
            // The marker of an earlier run does not count any more, whoever brings it back.
            begin(state.run() + 1, state.incarnation(), state.intactSince(), state.storedSince(), loss);
        }
    }

    /**
     * The sizes go with the marker of the clean stop, and this run may end before it opens a log that lost files: so
     * each of those gets a mark of its own before.
     */
    private void markShrunkLogs() {
        closedSizes.entrySet().removeIf(closed -> {
            final Path folder = directory.resolve(closed.getKey());
            final long sizeBytes = sizeOf(folder);
            if (sizeBytes >= closed.getValue()) {
                return false;
            }
            MissingMarker.refuse(fileSystem, folder, sizeBytes, closed.getValue());
            // From then on the mark counts, also for somebody who deletes it. A dry run, and a full disk, leave none.
            return isRejected(folder);
        });
    }

    private boolean isRejected(Path folder) {
        return fileSystem.exists(folder.resolve(MissingMarker.FILE_NAME));
    }

    /** Bytes of a log's segments, the greatest of all numbers when its folder is gone or cannot be read. */
    private long sizeOf(Path folder) {
        if (!fileSystem.exists(folder)) {
            return Long.MAX_VALUE;
        }
        try {
            long sizeBytes = 0;
            for (final Path file : fileSystem.list(folder)) {
                if (file.toString().endsWith(SegmentFileName.LOG)) {
                    sizeBytes += fileSystem.sizeOf(file);
                }
            }
            return sizeBytes;
        } catch (final IOException e) {
            return Long.MAX_VALUE;
        }
    }

    /**
     * Whether a log has to be looked at before it is used: it was not cleanly closed, or has lost files since.
     *
     * @param partition names the log
     * @return false when opening it costs nothing
     */
    public synchronized boolean needsRecovery(TopicPartition partition) {
        final Path folder = directory.resolve(partition.toString());
        final long closedBytes = closedSizeBytes(partition);
        return !isClean(partition) || isRejected(folder) || (closedBytes > 0 && sizeOf(folder) < closedBytes);
    }

    private void begin(long run, long incarnation, long intactSince, long storedSince, boolean lossPossible)
            throws IOException {
        final StoreState next = new StoreState(
                run,
                incarnation,
                intactSince,
                storedSince,
                lossPossible,
                hasMachineEnded,
                bootId,
                mountId,
                state.controllerEpoch(),
                clock.note());
        offsets.beginRun();
        files.writeState(next);
        files.removeCleanStop();
        state = next;
        isRunning = true;
    }

    /**
     * Begins an incarnation durably.
     *
     * @param incarnation of this start
     * @return since which incarnation nothing can have been lost
     * @throws IOException when it may not be durable
     */
    public synchronized long beginIncarnation(long incarnation) throws IOException {
        if (incarnation <= state.incarnation()) {
            throw new IllegalArgumentException("incarnation does not grow: incarnation=" + incarnation + ", previous="
                    + state.incarnation() + "; take a new one from the coordination service");
        }
        beginRun();
        // Each life is noted here before the cluster counts it. A number that leaves some out tells that this folder
        // is an older copy, brought back by somebody: what was appended in those lives is missing.
        final boolean isOlderCopy = incarnation > state.incarnation() + 1;
        final boolean isIntact = state.intactSince() >= 0 && !state.lossPossible() && !isOlderCopy;
        final long since = isIntact ? state.intactSince() : incarnation;
        // A machine that ends takes nothing that was forced. A folder of an earlier version does not say since when; it
        // has lost nothing at all since it is intact.
        final boolean isStored = state.storedSince() >= 0 && !isOlderCopy;
        begin(state.run(), incarnation, since, isStored ? state.storedSince() : since, false);
        return since;
    }

    /**
     * Records a controller epoch durably unless a higher one is known.
     *
     * @param epoch seen
     * @throws IOException when it may not be durable
     */
    public synchronized void recordControllerEpoch(long epoch) throws IOException {
        if (epoch > state.controllerEpoch()) {
            beginRun();
            final StoreState next = state.withControllerEpoch(epoch);
            files.writeState(next);
            state = next;
        }
    }

    /**
     * How a log was left.
     *
     * @param partition names the log
     * @param folder of the log
     * @return how much of it can be believed
     * @throws IOException when its mark cannot be read
     */
    synchronized LastStop lastStopOf(TopicPartition partition, Path folder) throws IOException {
        final LastStop stop = lastStopOf(partition);
        return stop == LastStop.MACHINE_ENDED && RecoveredMarker.isLeft(fileSystem, folder, bootId, mountId)
                ? LastStop.PROCESS_ENDED
                : stop;
    }

    private boolean isClean(TopicPartition partition) {
        return lastStopOf(partition) == LastStop.CLEAN;
    }

    /**
     * The size that a log was closed with. Files that were lost since are known by it.
     *
     * @param partition names the log
     * @return bytes of its segments, 0 when it was not cleanly closed
     */
    synchronized long closedSizeBytes(TopicPartition partition) {
        return isClean(partition) ? closedSizes.getOrDefault(partition.toString(), 0L) : 0;
    }

    /**
     * Forgets the size that a log was closed with.
     *
     * @param partition names the log
     */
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
        // After a clean stop with logs left over nobody knows how long those were left: believe the least.
        return isMachineSame && unrecoveredAtStop == null && !hasMachineEnded
                ? LastStop.PROCESS_ENDED
                : LastStop.MACHINE_ENDED;
    }

    /**
     * Leaves a mark in the folder of a log that is as good as this process can make it, if later starts need it.
     *
     * @param folder of the log
     * @param lastStop how it was left
     * @throws IOException when it cannot be written
     */
    void markRecovered(Path folder, LastStop lastStop) throws IOException {
        if (hasMachineEnded || lastStop == LastStop.MACHINE_ENDED) {
            RecoveredMarker.write(fileSystem, folder, bootId, mountId);
        }
    }

    /**
     * Forgets how a log was left, and what was noted about it, because it is gone.
     *
     * @param partition names the log
     */
    synchronized void forget(TopicPartition partition) {
        offsets.forget(partition);
        opened.remove(partition);
        closedInRun.remove(partition);
        closedSizes.remove(partition.toString());
    }

    /**
     * Notes that a log was opened, and so recovered.
     *
     * @param log that was opened
     */
    public synchronized void logOpened(Log log) {
        opened.add(log.partition());
        closedInRun.remove(log.partition());
        closedSizes.remove(log.partition().toString());
        offsets.noteRecoveryPoint(log);
    }

    /**
     * Notes how a log was closed.
     *
     * @param log that was closed
     */
    synchronized void logClosed(Log log) {
        if (log.isFailed()) {
            isSpoiled = true;
            closedInRun.put(log.partition(), LastStop.PROCESS_ENDED);
        } else {
            closedInRun.put(log.partition(), LastStop.CLEAN);
            if (log.logStartOffset() < log.logEndOffset()) {
                // Of a log whose records were all deleted nothing can be lost.
                closedSizes.put(log.partition().toString(), log.sizeBytes());
            }
            offsets.noteRecoveryPoint(log);
        }
    }

    /**
     * Notes durably that records are missing that were forced to the disk: the next incarnation must not count as
     * intact. The logs are good as they are, so that the run may end as a clean one.
     *
     * @throws IOException when it may not be durable
     */
    synchronized void noteMissing() throws IOException {
        if (!state.lossPossible() || state.storedSince() >= 0) {
            final StoreState next = state.withLoss();
            files.writeState(next);
            state = next;
        }
    }

    /**
     * Notes durably that a log failed. After a failed force the kernel may drop what it could not write and call the
     * rest clean, so that a process that is killed then and started again on the same machine finds less than it
     * wrote: the next incarnation must not count as intact.
     */
    public synchronized void noteLoss() {
        isSpoiled = true;
        if (!isRunning || (state.lossPossible() && state.storedSince() < 0)) {
            return;
        }
        state = state.withLoss();
        try {
            files.writeState(state);
        } catch (final IOException e) {
            // The disk takes nothing any more. The log has failed with the cause, so that the replica serves no more in
            // this run, and its broker tells its operator; this run knows of the loss, only a later one may not.
            isSpoiled = true;
        }
    }

    /** Notes that something failed, so that the run does not end as a clean one. */
    public synchronized void spoil() {
        isSpoiled = true;
    }

    /**
     * Writes the recovery points, and the marker of a clean stop if nothing failed.
     *
     * @param existing partitions whose folders are there
     * @throws IOException when it may not be durable
     */
    public synchronized void close(List<TopicPartition> existing) throws IOException {
        if (!isRunning) {
            return;
        }
        offsets.endRun(existing);
        noteClock(LAST_NOTE_MS);
        if (!isSpoiled) {
            final Set<String> unrecovered = new HashSet<>();
            final Map<String, Long> sizes = new HashMap<>();
            for (final TopicPartition partition : existing) {
                if (!opened.contains(partition) && lastStopOf(partition) != LastStop.CLEAN) {
                    unrecovered.add(partition.toString());
                } else if (closedSizes.containsKey(partition.toString())) {
                    sizes.put(partition.toString(), closedSizes.get(partition.toString()));
                }
            }
            files.writeCleanStop(state, new CleanShutdownMarker(unrecovered, sizes));
        }
    }
}
