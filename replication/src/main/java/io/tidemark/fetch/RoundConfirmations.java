package io.tidemark.fetch;

import io.tidemark.wire.sbe.FetchReplyDecoder;
import io.tidemark.wire.sbe.FetchRequestEncoder;
import java.util.ArrayList;
import java.util.UUID;
import org.agrona.collections.LongArrayList;

/** The follower side of {@link BarrierRounds}: the rounds to confirm in the next request to one leader. */
final class RoundConfirmations {
    private final ArrayList<FollowedPartition> partitions = new ArrayList<>();
    private final LongArrayList rounds = new LongArrayList();

    /** Reads the last group of a reply, and keeps the rounds of the leader epochs that this broker follows. */
    void onReply(FetchReplyDecoder reply, PartitionMap<FollowedPartition> followed) {
        for (FetchReplyDecoder.RoundsDecoder asked : reply.rounds()) {
            FollowedPartition partition = followed.get(asked.topicIdHigh(), asked.topicIdLow(), asked.partition());
            if (partition != null && partition.leaderEpoch == asked.leaderEpoch()) {
                partitions.add(partition);
                rounds.addLong(asked.round());
            }
        }
    }

    boolean isEmpty() {
        return partitions.isEmpty();
    }

    /** Writes the last group of a request. */
    void drainTo(FetchRequestEncoder request) {
        FetchRequestEncoder.ConfirmedEncoder group = request.confirmedCount(partitions.size());
        for (int i = 0; i < partitions.size(); i++) {
            UUID topicId = partitions.get(i).id.topicId();
            group.next()
                    .topicIdHigh(topicId.getMostSignificantBits())
                    .topicIdLow(topicId.getLeastSignificantBits())
                    .partition(partitions.get(i).id.partition())
                    .round(rounds.getLong(i));
        }
        clear();
    }

    /** Rounds belong to a session: another process of the leader counts from the start. */
    void clear() {
        partitions.clear();
        rounds.clear();
    }
}
