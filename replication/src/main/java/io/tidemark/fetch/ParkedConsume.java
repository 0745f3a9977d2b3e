package io.tidemark.fetch;

import io.tidemark.wire.Schema;
import org.jspecify.annotations.Nullable;

/** A consumer read that waits for the high watermark, a load or its deadline. Pooled; owned by the progress stage. */
final class ParkedConsume {
    /** Null while in the pool. */
    @Nullable
    Requester requester;

    /** Set while the read waits for its connection instead of this partition. */
    @Nullable
    ServedPartition partition;

    long correlationId;
    /** The expected leader epoch, or -1 for any. */
    int leaderEpoch;

    long fetchOffset;
    /** The partition's value from before the last read of the log. */
    long safeBelow;

    /** The epoch of the last batch that the consumer read, or -1. */
    int lastFetchedEpoch;

    int maxBytes;
    boolean omitsRecords;
    /**
     * Zero, unless the read is for a Kafka client, which cannot be told of lost records. It is then the request's
     * negative wait, such as {@link Schema#SKIP_IF_COLD} or {@link Schema#LOAD_ONLY}.
     */
    int kafkaMode;

    boolean allowsFollower;

    /** Whether the read ends at the last stable offset, and its reply lists the aborted ranges. */
    boolean readsCommitted;

    /** When the requested wait ends. */
    long waitEndNs;

    /** Whether the read waits for the leader to confirm this follower. */
    boolean awaitsConfirmation;

    long deadlineNs;
    final ColdRead cold = new ColdRead();
}
