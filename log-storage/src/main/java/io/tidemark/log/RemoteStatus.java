package io.tidemark.log;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The state of a log's uploads at one moment; see {@link Log#remoteStatus()}.
 *
 * @param state what the uploader is doing
 * @param location where the archive is
 * @param localStartOffset the first offset on the local disk
 * @param remoteEndOffset the restore point: the records below it are in the archive
 * @param lagOffsets the number of offsets from the restore point to the log end
 * @param lag at most how long the oldest of them has waited in this run; zero if there is none
 * @param error why the uploader is retrying or fenced. Otherwise, a {@link CorruptLogException} with the offsets of
 *     objects that are missing or corrupt, or why the cleanup or the audit of the archive fails; null if all is well
 */
public record RemoteStatus(
        State state,
        String location,
        long localStartOffset,
        long remoteEndOffset,
        long lagOffsets,
        Duration lag,
        @Nullable StorageException error) {
    /**
     * Returns whether there is no {@link #error}. A restored backup accepts appends but uploads none, so it is
     * unhealthy from its open on, until {@link ArchiveAdmin#reclaim} has made it the owner of the archive.
     */
    public boolean isHealthy() {
        return error == null;
    }

    /** What the uploader is doing. */
    public enum State {
        /** The store has not replied since the log was opened. */
        CONNECTING,
        /** The last attempt succeeded. */
        ACTIVE,
        /** The last attempt failed, and will be repeated. */
        RETRYING,
        /** Uploads have stopped permanently; see {@link WriterFencedException}. */
        FENCED
    }
}
