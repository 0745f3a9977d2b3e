package io.tidemark.pipeline.context;

import io.tidemark.log.BatchHandler;
import io.tidemark.log.StorageException;
import io.tidemark.log.TopicPartition;
import io.tidemark.partition.ConsumedDeletion;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.TransactionRef;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/** A {@link LaneService}'s view of a replica that the lane leads in one leader epoch. Owned by the lane. */
public interface LedReplica {
    PartitionId id();

    TopicPartition name();

    int leaderEpoch();

    /** Returns the stored state under which the leader commits. */
    PartitionState state();

    /** Returns false once the epoch has ended or the log has failed. The service must then drop the replica. */
    boolean isLeading();

    /** Returns whether the coordination session is certainly valid, so that no other broker can be the leader. */
    boolean hasLease();

    /** Returns whether a committed append may be acknowledged; see {@link LeaseRule}. */
    boolean mayAcknowledge();

    /**
     * Returns whether the ISR is below min ISR, and this replica has met no other since its broker registered. After a
     * restore of the coordination store, its log may then be older than that of an absent broker (R17a).
     */
    boolean leadsAloneSinceRegistration();

    /** Starts a round in which the ISR confirms that this is still the leader (R22), and returns its number. */
    long startRound();

    /** Returns whether the round is confirmed. Ask after each batch of events until it is. */
    boolean isConfirmed(long round, long sinceNs);

    long logEndOffset();

    long highWatermark();

    /** Returns the offset below which every replica may delete (R36). */
    long partitionStartOffset();

    /** Returns the partition start, or the higher offset below which this leader has begun to delete. */
    long startOffset();

    /** Returns the last stable offset. */
    long stableOffset();

    /** Returns the end of the oldest segments whose records all have an age, or 0. */
    long agedBelow(long ageMs);

    /** Returns whether the log has the records before a reader's position. The epoch is that of the last, or -1. */
    boolean hasRecordsBefore(long offset, int epoch);

    /** Reports the clients' reads while this replica leads. Null ends that. */
    void reportReadsTo(@Nullable ConsumedDeletion deletion);

    /** Starts to delete the records below an offset, which must not exceed {@link #stableOffset}. */
    void deleteConsumed(long belowOffset);

    /** Tells the followers of the partition start, which maintenance raises some time after a deletion. */
    void sendStartOffset();

    /** Returns NONE if a batch of the transaction may be appended now. */
    ErrorCode admit(TransactionRef transaction);

    /**
     * Returns whether {@link #read} would find its batches in memory. Otherwise has them loaded; ask again later.
     *
     * @throws StorageException as {@link #read} does
     */
    boolean prepareRead(long fromOffset, int maxBytes);

    /**
     * Reads about {@code maxBytes} of batches, from the offset or the log start, and returns the next offset to read.
     *
     * @throws StorageException if the log is unreadable; the lane handles the fault, and the call can be repeated
     */
    long read(long fromOffset, long endOffset, int maxBytes, BatchHandler handler);

    /** Appends a batch as for acks ALL. It must have its base offset and epoch. Returns why that failed, or null. */
    @Nullable
    String append(DirectBuffer batch, int length);

    /** Reports a bug in the service, which has contained it to this partition. */
    void onServiceFailure(RuntimeException cause);
}
