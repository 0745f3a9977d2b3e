package io.tidemark.log;

import io.tidemark.log.io.FileSystem;
import io.tidemark.log.store.LogDirectories;
import io.tidemark.log.store.StoreMetadata;
import java.io.IOException;
import java.nio.file.Path;

/**
 * What a broker keeps in its data folder about itself: who it is, which of its lives began, and since which of them
 * nothing can have been lost. Who uses logs without a broker needs none of it. Any thread.
 */
public final class StoreLife {
    /** Stands for an incarnation that is not there. */
    public static final long NO_INCARNATION = -1;

    private final StoreMetadata ledger;
    private final Path directory;
    private final Runnable requireOpen;
    private final FileSystem fileSystem;
    private volatile MetadataCheckpoint metadataCheckpoint;

    StoreLife(FileSystem fileSystem, StoreMetadata ledger, Path directory, Runnable requireOpen) throws IOException {
        this.fileSystem = fileSystem;
        this.ledger = ledger;
        this.directory = directory;
        this.requireOpen = requireOpen;
        this.metadataCheckpoint = MetadataCheckpoint.read(fileSystem, directory);
    }

    private StorageException failed(String what, IOException cause) {
        return LogDirectories.failed(what, directory, cause);
    }

    /**
     * Whose folder it is.
     *
     * @return the identity
     */
    public StorageIdentity identity() {
        return ledger.identity();
    }

    /**
     * Gives the folder to a broker, durably, or checks that it belongs to it.
     *
     * @param clusterId the cluster
     * @param nodeId the broker, 0 or more
     * @throws StorageException when the folder belongs to another broker or cluster, or cannot be written
     */
    public void bind(String clusterId, int nodeId) {
        requireOpen.run();
        try {
            ledger.bind(clusterId, nodeId);
        } catch (final IOException e) {
            throw failed("data folder cannot be bound", e);
        }
    }

    /** {@return the incarnation that began last, {@link #NO_INCARNATION} when none did} */
    public long previousIncarnation() {
        return ledger.state().incarnation();
    }

    /**
     * The oldest incarnation since which nothing that was appended can have been lost.
     *
     * @return a number, {@link #NO_INCARNATION} when none began
     */
    public long intactSince() {
        return ledger.state().intactSince();
    }

    /** {@return {@link #intactSince()} of what was forced; {@link #NO_INCARNATION} also after a log has failed} */
    public long storedSince() {
        return ledger.state().storedSince();
    }

    /**
     * Begins an incarnation; durable when this returns.
     *
     * @param incarnation of this start, above the previous one
     * @return {@link #intactSince()} of this start: unchanged when the last stop was clean, or the machine and the
     *     mount are still the same and so is the page cache; else the incarnation itself
     * @throws StorageException when it may not be durable
     */
    public long beginIncarnation(long incarnation) {
        requireOpen.run();
        try {
            return ledger.beginIncarnation(incarnation);
        } catch (final IOException e) {
            throw failed("incarnation cannot be recorded", e);
        }
    }

    /**
     * Notes that a log of the folder cannot be used, as a log does itself when it fails: the next incarnation does not
     * count as intact. Durable when this returns, unless the disk refuses; this process goes by it in any case.
     */
    public void noteLoss() {
        requireOpen.run();
        ledger.noteLoss();
    }

    /**
     * The highest controller epoch that was recorded.
     *
     * @return an epoch, -1 when none was
     */
    public long highestControllerEpoch() {
        return ledger.state().controllerEpoch();
    }

    /**
     * Records a controller epoch durably; nothing happens when a higher one is known.
     *
     * @param epoch seen
     * @throws StorageException when it may not be durable
     */
    public void recordControllerEpoch(long epoch) {
        requireOpen.run();
        try {
            ledger.recordControllerEpoch(epoch);
        } catch (final IOException e) {
            throw failed("controller epoch cannot be recorded", e);
        }
    }

    /** {@return the last saved checkpoint, or {@link MetadataCheckpoint#NONE}} */
    public MetadataCheckpoint metadataCheckpoint() {
        return metadataCheckpoint;
    }

    /**
     * Saves a checkpoint durably, unless it is already saved.
     *
     * @param checkpoint confirmed by the coordination store
     * @throws StorageException when it may not be durable
     */
    public synchronized void saveMetadataCheckpoint(MetadataCheckpoint checkpoint) {
        requireOpen.run();
        if (!checkpoint.equals(metadataCheckpoint)) {
            try {
                checkpoint.write(fileSystem, directory);
            } catch (final IOException e) {
                throw failed("metadata checkpoint cannot be saved", e);
            }
            metadataCheckpoint = checkpoint;
        }
    }
}
