package io.tidemark.fetch;

import io.tidemark.partition.PartitionId;

/** Lets a model in another package apply the check that {@link ReplyApplier} makes of each reply. */
public final class ReplyFilter {
    private final FollowedPartition partition;

    /** Starts following in an epoch, as {@link FollowerFetcher#follow} does. */
    public ReplyFilter(PartitionId id, int leaderEpoch) {
        partition = new FollowedPartition(id, null, id);
        partition.beginEpoch(leaderEpoch);
    }

    /** The reply has the id of the last request, so only its epoch decides. */
    public boolean accepts(int repliedEpoch) {
        return partition.accepts(repliedEpoch, partition.requestId);
    }
}
