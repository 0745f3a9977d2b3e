package io.tidemark.log.replica;

import io.tidemark.log.LogFeature;
import io.tidemark.log.StorageException;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.checkpoint.DeletedTopicsFile;
import io.tidemark.log.checkpoint.StoreState;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.internal.ReserveFiles;
import io.tidemark.log.replica.shared.StorageIdentity;
import io.tidemark.log.store.LogDirectories;
import io.tidemark.log.store.StoreMetadata;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/**
 * The broker's persisted identity, latest incarnation, and oldest incarnation since which no data can have been lost.
 * Thread-safe.
 */
public final class BrokerLife {
    /** Indicates the absence of an incarnation. */
    public static final long NO_INCARNATION = -1;

    private final StoreMetadata storeMetadata;
    private final Path directory;
    private final Runnable requireOpen;
    private final FileSystem fileSystem;
    private volatile MetadataCheckpointFile saved;

    @SuppressWarnings("exports") // Only the store calls this.
    public BrokerLife(FileSystem fileSystem, StoreMetadata storeMetadata, Path directory, Runnable requireOpen)
            throws IOException {
        this.fileSystem = fileSystem;
        this.storeMetadata = storeMetadata;
        this.directory = directory;
        this.requireOpen = requireOpen;
        this.saved = MetadataCheckpointFile.read(fileSystem, directory);
    }

    /** Returns the result of a step that needs the store to be open. */
    private <T> T call(String failure, LogDirectories.Step<T> step) {
        requireOpen.run();
        return storeMetadata.directories().call(failure, step);
    }

    private void write(String failure, ReserveFiles.Change change) {
        call(failure, () -> {
            change.run();
            return true;
        });
    }

    /** Returns the identity of the data directory. */
    public StorageIdentity identity() {
        return storeMetadata.identity();
    }

    /**
     * Durably binds the directory to a broker, or verifies an existing binding.
     *
     * @param clusterId the cluster
     * @param nodeId the broker, 0 or more
     * @throws StorageException if the directory belongs to another broker or cluster, or cannot be written
     */
    public void bind(String clusterId, int nodeId) {
        write("data directory cannot be bound", () -> storeMetadata.bind(clusterId, nodeId));
    }

    /** Returns the latest incarnation, or {@link #NO_INCARNATION} if there is none. */
    public long previousIncarnation() {
        return storeMetadata.state().incarnation();
    }

    /**
     * Returns the oldest incarnation since which no appended data can have been lost, or {@link #NO_INCARNATION} before
     * the first.
     */
    public long intactSince() {
        return storeMetadata.state().intactSince();
    }

    /**
     * Returns the oldest incarnation since which no flushed data can have been lost, or {@link #NO_INCARNATION} before
     * the first and after a log failure.
     */
    public long storedSince() {
        final StoreState state = storeMetadata.state();
        return state.lostLogs().isEmpty() ? state.storedSince() : NO_INCARNATION;
    }

    /**
     * Returns the first incarnation after the directory was last found to be a copy that may lack the latest records,
     * flushed or not; 0 if it never was.
     */
    public long copiedAt() {
        return storeMetadata.state().copy().copiedAt();
    }

    /** Returns false only if the previous run used these same files, so that the lock proves that it has ended. */
    public boolean mayBeCopy() {
        return storeMetadata.mayBeCopy();
    }

    /**
     * Begins an incarnation; durable when this returns.
     *
     * @param incarnation the incarnation of this start, above the previous one
     * @return {@link #intactSince()} of this start: unchanged when the last stop was clean, or the machine, the
     *     mount and the files are still the same and so is the page cache; else the incarnation itself
     * @throws StorageException if it may not be durable
     */
    public long beginIncarnation(long incarnation) {
        return beginIncarnation(incarnation, false);
    }

    /**
     * Begins an incarnation, like {@link #beginIncarnation(long)}.
     *
     * @param incarnation the incarnation of this start, above the previous one
     * @param missedCheckpoints whether the coordination store is well ahead of {@link #metadataCheckpoint()}; a
     *     directory that is not intact then counts as a {@linkplain #copiedAt() copy}
     * @return {@link #intactSince()} of this start
     */
    public long beginIncarnation(long incarnation, boolean missedCheckpoints) {
        return call(
                "incarnation cannot be recorded", () -> storeMetadata.beginIncarnation(incarnation, missedCheckpoints));
    }

    /**
     * Records that any log may have lost records, so that the next incarnation does not count as intact. Durable on
     * return unless the write fails, in which case it still applies to this process.
     */
    public void recordLoss() {
        requireOpen.run();
        storeMetadata.recordLoss();
    }

    /**
     * Adds a log to {@link #lostLogs()}. A failing log does this itself. Durable like {@link #recordLoss()}.
     *
     * @param log the log that may have lost records
     */
    public void recordLoss(TopicPartition log) {
        requireOpen.run();
        storeMetadata.recordLoss(log);
    }

    /**
     * Returns the logs of a broker that have failed, were salvaged with a loss, or lack flushed records or their
     * directory. An incarnation that begins while there is one does not count as intact, for any log.
     *
     * @return the logs, until {@link #forgetLoss} or the next incarnation removes them
     * @throws StorageException if the directory cannot be marked as in use
     */
    public List<TopicPartition> lostLogs() {
        return call("data directory cannot be marked as in use", storeMetadata::lostLogs);
    }

    /** Returns whether a log is among the {@link #lostLogs()} only because a write or fsync has failed. */
    public boolean lacksOnlyUnflushed(TopicPartition log) {
        return storeMetadata.state().failedLogs().contains(log.toString());
    }

    /**
     * Removes a log from {@link #lostLogs()} if it {@link #lacksOnlyUnflushed}. An open does this itself if it finds
     * all the records that the log had when it failed.
     *
     * @param log a log whose unflushed records nobody relies on
     */
    public void forgetUnflushed(TopicPartition log) {
        requireOpen.run();
        storeMetadata.forgetFailedWrite(log);
    }

    /**
     * Removes a log from {@link #lostLogs()}, once the cluster no longer relies on its records.
     *
     * @param log any log
     */
    public void forgetLoss(TopicPartition log) {
        requireOpen.run();
        storeMetadata.forgetLoss(log);
    }

    /** {@return the logs of a broker that this process found corrupt when it last tried to open them} */
    public List<TopicPartition> corruptLogs() {
        return storeMetadata.corruptLogs();
    }

    /** {@return the features that a release must know to open the directory} Never blocks. */
    public Set<LogFeature> features() {
        return storeMetadata.features();
    }

    /** Returns the highest recorded controller epoch, or -1 if there is none. */
    public long highestControllerEpoch() {
        return storeMetadata.state().controllerEpoch();
    }

    /**
     * Records a controller epoch durably; has no effect if a higher one is known.
     *
     * @param epoch the controller epoch
     * @throws StorageException if it may not be durable
     */
    public void recordControllerEpoch(long epoch) {
        write("controller epoch cannot be recorded", () -> storeMetadata.recordControllerEpoch(epoch));
    }

    /**
     * {@return the last recorded ids of deleted topics, or none if the record is corrupt}
     *
     * @throws StorageException if they cannot be read
     */
    public synchronized List<UUID> deletedTopics() {
        return call("deleted topics cannot be read", () -> DeletedTopicsFile.read(fileSystem, directory));
    }

    /**
     * Records durably which topics a repair of the metadata must not bring back.
     *
     * @param topicIds their ids, which replace the recorded ones
     * @throws StorageException if they may not be durable
     */
    public synchronized void recordDeletedTopics(List<UUID> topicIds) {
        write("deleted topics cannot be recorded", () -> DeletedTopicsFile.write(fileSystem, directory, topicIds));
    }

    /** {@return the last saved checkpoint, or {@link MetadataCheckpoint#NONE}} */
    public MetadataCheckpoint metadataCheckpoint() {
        return saved.checkpoint();
    }

    /** {@return the ids of the brokers that were saved with the last checkpoint} */
    public List<Integer> checkpointBrokers() {
        return saved.brokers();
    }

    /**
     * Saves a checkpoint and the known brokers durably, unless both are already saved.
     *
     * @param checkpoint confirmed by the coordination store
     * @param brokers the ids of the brokers for which a repair of that store must wait
     * @throws StorageException if they may not be durable
     */
    public synchronized void saveMetadataCheckpoint(MetadataCheckpoint checkpoint, List<Integer> brokers) {
        requireOpen.run();
        final MetadataCheckpointFile next = new MetadataCheckpointFile(checkpoint, List.copyOf(brokers));
        if (!next.equals(saved)) {
            write("metadata checkpoint cannot be saved", () -> next.write(fileSystem, directory));
            saved = next;
        }
    }
}
