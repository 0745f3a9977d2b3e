package io.tidemark.client.internal.consumer;

import io.tidemark.client.CommitFailedException;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.internal.agent.ClientAgent;
import io.tidemark.client.internal.agent.GroupRequests;
import io.tidemark.client.internal.agent.Metadata;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.log.TopicPartition;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupOffset;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Starts newly assigned partitions at the group's committed offsets. Client thread only. */
final class CommittedPositions {
    private static final long RETRY_NS = 200_000_000L;
    private static final long UNSTABLE_RETRY_NS = 50_000_000L;

    private record Key(@Nullable UUID topicId, int partition) {}

    private final GroupRequests requests;
    private final GroupStarts starts;
    private final Fetcher fetcher;
    private final Metadata metadata;
    /** A reply is valid only for partitions that were assigned before the request: others may have committed since. */
    private final List<AssignedPartition> asked = new ArrayList<>();

    private long nowNs;
    private long askAtNs;

    CommittedPositions(GroupRequests requests, GroupStarts starts, Fetcher fetcher, ClientAgent.Context context) {
        this.requests = requests;
        this.starts = starts;
        this.fetcher = fetcher;
        this.metadata = context.metadata();
        this.askAtNs = context.clock().nanoTime();
    }

    void tick(long now) {
        nowNs = now;
        if (!asked.isEmpty() || !Deadlines.passed(now, askAtNs)) {
            return;
        }
        try {
            ask();
        } catch (OutOfMemoryError e) {
            asked.clear();
            throw e;
        }
    }

    private void ask() {
        // The fetcher first binds a partition to a topic id, so that it detects a later recreation.
        fetcher.addWithoutPosition(asked);
        if (!asked.isEmpty()) {
            requests.enqueue(new GroupRequest.FetchOffsets(requests.group(), true), (reply, failure) -> {
                apply(reply);
                asked.clear();
            });
        }
    }

    private void apply(GroupReply reply) {
        starts.reportRetryOffsets(reply);
        final Map<TopicPartition, OffsetAndMetadata> offsets = GroupRequests.currentOffsets(reply, metadata.view());
        final Map<Key, Long> safeBelow = new HashMap<>();
        reply.offsets().forEach(at -> safeBelow.put(new Key(at.topicId(), at.partition()), at.safeBelow()));
        final Set<Key> unstable = reply.offsets().stream()
                .filter(at -> at.offset() == GroupOffset.UNSTABLE)
                .map(at -> new Key(at.topicId(), at.partition()))
                .collect(Collectors.toSet());
        final List<AssignedPartition> unstarted = new ArrayList<>();
        for (AssignedPartition partition : asked) {
            if (!partition.fetch.wantsCommittedOffset()) {
                continue;
            }
            final OffsetAndMetadata committed = offsets.get(partition.name());
            if (reply.code() != ErrorCode.NONE) {
                fetcher.onError(partition, reply.code(), reply.message());
            } else if (unstable.contains(new Key(partition.fetch.topicId(), partition.partition()))) {
                askAtNs = Deadlines.after(nowNs, UNSTABLE_RETRY_NS);
            } else if (committed == null && isHidden(partition, reply)) {
                fetcher.onTopicDenied(partition);
            } else if (committed == null && starts.isNeeded(partition.name())) {
                unstarted.add(partition);
            } else if (committed == null) {
                partition.fetch.advance(
                        wasRecreated(partition, reply) ? AssignedPartition.BEGINNING : partition.start());
            } else {
                partition.fetch.tombstones.reset(safeBelow.getOrDefault(
                        new Key(partition.fetch.topicId(), partition.partition()), GroupOffset.UNCHECKED));
                fetcher.startAt(partition, committed.offset(), committed.leaderEpoch());
            }
        }
        if (!unstarted.isEmpty()) {
            commitStarts(unstarted);
        }
    }

    private void commitStarts(List<AssignedPartition> partitions) {
        askAtNs = Deadlines.after(nowNs, RETRY_NS);
        starts.commit(partitions.stream().map(AssignedPartition::name).toList(), (reply, failure) -> {
            // A member that was removed loses its partitions in the next poll.
            if (failure != null && !(failure instanceof CommitFailedException)) {
                partitions.stream()
                        .filter(partition -> partition.fetch.wantsCommittedOffset())
                        .forEach(partition -> fetcher.onError(partition, reply.code(), reply.message()));
            }
        });
    }

    /** Returns whether a start at the end would skip a topic that replaced the one that the group was reading. */
    private static boolean wasRecreated(AssignedPartition partition, GroupReply reply) {
        return partition.start() == AssignedPartition.END
                && reply.offsets().stream()
                        .anyMatch(offset -> offset.topic().equals(partition.topic())
                                && !offset.topicId().equals(partition.fetch.topicId()));
    }

    private static boolean isHidden(AssignedPartition partition, GroupReply reply) {
        return partition.fetch.topicId() != null
                && reply.offsets().contains(GroupOffset.hidden(partition.fetch.topicId()));
    }
}
