package io.tidemark.client.internal;

import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.OffsetReset;
import io.tidemark.log.TopicPartition;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupOffset;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Starts newly assigned partitions at the group's committed offsets. Client thread only. */
final class CommittedPositions {
    private final GroupRequests requests;
    private final Fetcher fetcher;
    private final Metadata metadata;
    private final long fallback;
    /** A reply is valid only for partitions that were assigned before the request: others may have committed since. */
    private final List<AssignedPartition> asked = new ArrayList<>();

    CommittedPositions(GroupRequests requests, Fetcher fetcher, Metadata metadata, OffsetReset reset) {
        this.requests = requests;
        this.fetcher = fetcher;
        this.metadata = metadata;
        this.fallback = AssignedPartition.startOf(reset);
    }

    void tick() {
        if (!asked.isEmpty()) {
            return;
        }
        final List<AssignedPartition> partitions = fetcher.partitions();
        for (int i = 0; i < partitions.size(); i++) {
            final AssignedPartition partition = partitions.get(i);
            // The fetcher first binds the partition to a topic id, so that it detects a later recreation.
            if (partition.wantsCommittedOffset() && partition.fetchTopicId() != null) {
                asked.add(partition);
            }
        }
        if (!asked.isEmpty()) {
            requests.enqueue(new GroupRequest.FetchOffsets(requests.group()), (reply, failure) -> {
                apply(reply);
                asked.clear();
            });
        }
    }

    private void apply(GroupReply reply) {
        final Map<TopicPartition, OffsetAndMetadata> offsets = GroupRequests.currentOffsets(reply, metadata.view());
        for (AssignedPartition partition : asked) {
            if (!partition.wantsCommittedOffset()) {
                continue;
            }
            final OffsetAndMetadata committed =
                    offsets.get(new TopicPartition(partition.topic(), partition.partition()));
            if (reply.code() != ErrorCode.NONE) {
                fetcher.onError(partition, reply.code(), reply.message());
            } else if (committed == null && isHidden(partition, reply)) {
                fetcher.onTopicDenied(partition);
            } else if (committed == null) {
                partition.fetchedTo(fallback);
            } else {
                fetcher.startAt(partition, committed.offset(), committed.leaderEpoch());
            }
        }
    }

    private static boolean isHidden(AssignedPartition partition, GroupReply reply) {
        return partition.fetchTopicId() != null
                && reply.offsets().contains(GroupOffset.hidden(partition.fetchTopicId()));
    }
}
