package io.tidemark.conductor.session;

import io.tidemark.log.MetadataCheckpoint;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * What registration needs of the broker's data folder. Any thread; never blocks: the disk is touched by the maintenance
 * agent.
 */
public interface BrokerDirectory {
    /**
     * Since when a folder has kept what was written to it.
     *
     * @param intactSince oldest incarnation since which nothing can have been lost
     * @param storedSince oldest incarnation since which nothing that was forced can have been lost
     */
    record Kept(long intactSince, long storedSince) {}

    /**
     * The cluster that the folder belongs to.
     *
     * @return its id, empty for a folder that never took part in one
     */
    Optional<String> clusterId();

    /**
     * The last life that was noted, also one that the cluster may never have heard of.
     *
     * @return its number, -1 if none was
     */
    long incarnation();

    /**
     * Notes on disk that a life of this broker begins, before anything depends on it, and finds since which life
     * nothing can have been lost.
     *
     * @param clusterId the cluster; the folder belongs to it from now on
     * @param incarnation number of the life
     * @return since when the folder has kept everything; fails with
     *     {@link io.tidemark.log.StorageException} if the disk refused, or if the folder belongs to another cluster
     */
    CompletionStage<Kept> beginIncarnation(String clusterId, long incarnation);

    /**
     * Notes on disk that a log cannot be used, so that nothing of the lives up to now is to be counted on.
     *
     * @return completes when it is noted, also if the disk refused: this process knows it then, and a later one finds a
     *     run that did not end cleanly
     */
    CompletionStage<Void> noteLoss();

    /**
     * The highest controller epoch that the folder has noted.
     *
     * @return the epoch, -1 if there is none
     */
    long controllerEpoch();

    /**
     * Notes a controller epoch that was seen. Lower ones than the noted one are ignored.
     *
     * @param epoch the epoch
     */
    void controllerEpochSeen(long epoch);

    /** The latest checkpoint, which may not be on disk yet. */
    MetadataCheckpoint metadataCheckpoint();

    /** Saves a checkpoint in the background. */
    void saveMetadataCheckpoint(MetadataCheckpoint checkpoint);
}
