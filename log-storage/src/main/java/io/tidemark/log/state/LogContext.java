package io.tidemark.log.state;

import io.tidemark.log.DiskFullException;
import io.tidemark.log.StorageException;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.io.FileInUseException;
import io.tidemark.log.io.NoDescriptorException;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.replica.shared.ReplicaLimits;
import io.tidemark.log.segment.DeferredFileCleanup;
import io.tidemark.log.segment.DiskReserve;
import io.tidemark.log.segment.SegmentDirectory;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * What does not change while a log is open, and the errors that do not fail it.
 *
 * @param retentionLimit records at or above this offset must not be deleted
 * @param batchBytesMax the limit that the log was opened with, so that smaller segments do not reject batches
 * @param isStandalone whether the log has positions, and stores its truncations for readers in other processes
 */
public record LogContext(
        TopicPartition partition,
        SegmentDirectory files,
        StoreContext store,
        LongSupplier retentionLimit,
        int batchBytesMax,
        boolean isStandalone) {
    public DeferredFileCleanup cleanup() {
        return store.cleanup();
    }

    public StoreCallbacks callbacks() {
        return store.owner();
    }

    public DiskReserve reserve() {
        return store.reserve();
    }

    public StoreClock storeClock() {
        return store.clock();
    }

    /** Whether the log can be fetched again. Only a broker limits retention, by the high watermark. */
    public boolean isReplica() {
        return !isStandalone && retentionLimit.getAsLong() != Long.MAX_VALUE;
    }

    /** Returns null unless a broker has opened the log. */
    public @Nullable ReplicaLimits replicaLimits() {
        return retentionLimit instanceof ReplicaLimits limits ? limits : null;
    }

    public static void requireOffset(long offset) {
        if (offset < 0) {
            throw new IllegalArgumentException("offset is negative: offset=" + offset + "; offsets count from 0");
        }
    }

    /**
     * Returns the error for a full disk, which does not fail the log.
     *
     * @return to be thrown by the caller
     */
    public DiskFullException diskFull(NoSpaceException cause) {
        if (cause.isLimit()) {
            return new DiskFullException("batch was not appended: log=" + partition + "; " + cause.getMessage(), cause);
        }
        // A broker has its own advice, with the settings of topics.
        final String advice = replicaLimits() == null ? "; " + callbacks().spaceAdvice() : "";
        return new DiskFullException(
                "no space left to append: log=" + partition + ", directory=" + files.directory()
                        + "; nothing of the batch was stored; " + cause.getMessage() + advice,
                cause);
    }

    /**
     * Returns the error for a full disk outside an append. It does not fail the log.
     *
     * @return to be thrown by the caller
     */
    public DiskFullException diskFull(String what, NoSpaceException cause) {
        return new DiskFullException(
                what + ", no space left for its metadata: log=" + partition + ", directory=" + files.directory()
                        + "; the log is unchanged, free some space and try again; " + cause.getMessage(),
                cause);
    }

    /** Returns the error for a lack of file descriptors, which does not fail the log. */
    public DiskFullException noDescriptor(String what, Throwable cause) {
        final Throwable reason = cause instanceof NoDescriptorException ? cause : cause.getCause();
        if (reason instanceof FileInUseException) {
            return new DiskFullException(what + ": log=" + partition + ": " + reason.getMessage(), cause);
        }
        return new DiskFullException(
                what + ", out of file descriptors: log=" + partition + ", directory=" + files.directory()
                        + "; close some files or raise the limit (ulimit -n), then try again",
                cause);
    }

    /**
     * Returns the error for mapped memory that a reader cannot have. The log does not fail by it.
     *
     * @return to be thrown by the caller
     */
    public StorageException unreadable(String asked, InternalError cause) {
        return new StorageException(
                "mapped file cannot be read: log=" + partition + ", directory=" + files.directory() + ", " + asked
                        + "; check the disk and whether another process truncated the file",
                cause);
    }
}
