package io.tidemark.fetch;

import io.tidemark.partition.PartitionId;

/** Lets a model in another package apply the check that {@link ReplyApplier} makes of each reply. */
public final class ReplyFilter {
    private ReplyFilter() {}

    /** The reply has the id of the last request, so only its epoch decides. */
    public static boolean accepts(PartitionId id, int followedEpoch, int repliedEpoch) {
        FollowedPartition partition = new FollowedPartition(id, null, id);
        partition.beginEpoch(followedEpoch);
        return partition.accepts(repliedEpoch, partition.requestId);
    }
}
