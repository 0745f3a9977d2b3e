package io.tidemark.conductor.session;

import io.tidemark.log.replica.MetadataCheckpoint;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** The persistent state that registration needs. Thread-safe and non-blocking: the maintenance agent does the I/O. */
public interface BrokerDirectory {
    /**
     * The oldest incarnations whose data the directory still has.
     *
     * @param intactSince no write can have been lost since this incarnation
     * @param storedSince no fsynced write can have been lost since this incarnation
     * @param copiedAt the directory is a copy that may lack any write before this incarnation; 0 if it is not
     */
    record Kept(long intactSince, long storedSince, long copiedAt) {}

    /** Returns false only if the directory lock proves that the previous process has ended. */
    boolean mayBeCopy();

    /** Returns the cluster id; empty if the directory has never joined a cluster. */
    Optional<String> clusterId();

    /** Returns the last persisted incarnation, which may never have registered; -1 if there is none. */
    long incarnation();

    /**
     * Binds the directory to the cluster and persists an incarnation before its first use. Fails with {@link
     * io.tidemark.log.StorageException} on an I/O error, or if the directory belongs to another cluster.
     *
     * @param missedCheckpoints whether the coordination store is well ahead of {@link #metadataCheckpoint}
     */
    CompletionStage<Kept> beginIncarnation(String clusterId, long incarnation, boolean missedCheckpoints);

    /**
     * Persists that all incarnations so far may have lost data. Succeeds even on an I/O error: this process remembers
     * the loss, and the next one finds an unclean shutdown.
     */
    CompletionStage<Void> recordLoss();

    /** Returns the highest controller epoch seen, or -1. */
    long controllerEpoch();

    /** Persists a controller epoch if it is the highest seen. */
    void controllerEpochSeen(long epoch);

    /** The latest checkpoint, which may not be on disk yet. */
    MetadataCheckpoint metadataCheckpoint();

    /** Saves a checkpoint in the background. */
    void saveMetadataCheckpoint(MetadataCheckpoint checkpoint);
}
