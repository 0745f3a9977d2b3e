package io.tidemark.client.internal.consumer;

import io.tidemark.client.ConsumerRebalanceListener;
import io.tidemark.client.IsolationLevel;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.OffsetReset;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.internal.agent.ClientAgent;
import io.tidemark.client.internal.agent.EpochSearch;
import io.tidemark.client.internal.agent.GroupRequests;
import io.tidemark.client.internal.agent.OffsetsCall;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.client.internal.support.RetryTopics;
import io.tidemark.log.TopicPartition;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupOffset;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.GroupRequest.Membership;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Chooses and commits the start of a member's partitions that have no committed offset, under the policies that do not
 * start at the beginning. The policy applies only to partitions that existed when the group began to read their topic.
 * The commit makes the choice hold for the next owner. Client thread only.
 */
final class GroupStarts {
    /** Coordinators delete the offsets of a missing topic after ten minutes at the earliest. */
    private static final long MARK_NS = 60_000_000_000L;

    private static final TopicDescription ALL_NEW =
            new TopicDescription("", new UUID(0, 0), List.of(), Map.of(), false);

    private final ClientAgent.Context context;
    private final GroupRequests requests;
    private final OffsetReset policy;
    private final IsolationLevel isolationLevel;

    /** For each subscribed topic, the partitions to which the policy applies. */
    private final Map<String, TopicDescription> initial = new HashMap<>();

    /** The topics for which it is not known yet whether the group has read them before. */
    private final Set<String> unchecked = new HashSet<>();

    private volatile RetryTopics.@Nullable Watcher watcher;
    private Membership member = Membership.NONE;
    private long markAtNs;

    GroupStarts(
            ClientAgent.Context context, GroupRequests requests, OffsetReset policy, IsolationLevel isolationLevel) {
        this.context = context;
        this.requests = requests;
        this.policy = policy;
        this.isolationLevel = isolationLevel;
    }

    /** Thread-safe. */
    void onSubscribed(ConsumerRebalanceListener listener) {
        watcher = listener instanceof RetryTopics.Watcher wanted ? wanted : null;
    }

    /** Returns whether this is a listener's consumer, whose failed records wait in the topic. */
    private boolean isRetryTopic(String topic) {
        final RetryTopics.Watcher owner = watcher;
        return owner != null && owner.retryTopic().equals(topic);
    }

    void reportRetryOffsets(GroupReply reply) {
        final RetryTopics.Watcher owner = watcher;
        if (owner != null && reply.offsets().stream().anyMatch(offset -> isRetryTopic(offset.topic()))) {
            owner.onRetryOffsets();
        }
    }

    /**
     * Returns whether the member may join; call it with fresh metadata and an idle request queue. The group's offsets
     * are read before the join, because after it they may include the starts that other new members have committed.
     */
    boolean prepare(Set<String> topics) {
        if (AssignedPartition.startOf(policy) == AssignedPartition.BEGINNING) {
            return true;
        }
        initial.keySet().retainAll(topics);
        for (String topic : topics) {
            if (initial.putIfAbsent(topic, Objects.requireNonNullElse(existing(topic), ALL_NEW)) == null
                    && policy == OffsetReset.LATEST) {
                unchecked.add(topic);
            }
        }
        if (!unchecked.isEmpty()) {
            requests.enqueue(new GroupRequest.FetchOffsets(requests.group()), (reply, failure) -> onOffsets(reply));
        }
        return unchecked.isEmpty();
    }

    private void onOffsets(GroupReply reply) {
        for (GroupOffset offset : reply.offsets()) {
            if (unchecked.contains(offset.topic()) && !offset.isSubscription()) {
                initial.replace(offset.topic(), ALL_NEW);
            }
        }
        // The join reports a permanent failure.
        if (!reply.code().retriable() && reply.code() != ErrorCode.INTERNAL) {
            unchecked.clear();
        }
    }

    private @Nullable TopicDescription existing(String topic) {
        return context.metadata().misses(topic) > 0
                ? null
                : context.metadata().view().topic(topic);
    }

    /** Forgets the subscription. */
    void clear() {
        member = Membership.NONE;
        initial.clear();
        unchecked.clear();
    }

    /** Commits the missing starts before any other request of this generation, and so before the next rebalance. */
    void onAssigned(Membership assignedAs, List<TopicPartition> partitions, long nowNs) {
        member = assignedAs;
        markAtNs = nowNs;
        // After a failure, the partitions still lack an offset when they are about to be read, which causes a retry.
        commit(partitions, (reply, failure) -> {});
        markMissingTopics(nowNs);
    }

    /** Returns whether a partition without a committed offset must wait for {@link #commit}. */
    boolean isNeeded(TopicPartition name) {
        final TopicDescription topic = context.metadata().view().topic(name.topic());
        // The offsets of a retry topic tell a later listener without delays that it must read it.
        return (isRetryTopic(name.topic()) && !member.equals(Membership.NONE))
                || (initial.containsKey(name.topic())
                        && (policy == OffsetReset.LATEST || topic == null || isNew(name, topic.topicId())));
    }

    private boolean isNew(TopicPartition name, UUID topicId) {
        final TopicDescription first = initial.getOrDefault(name.topic(), ALL_NEW);
        return isRetryTopic(name.topic())
                || !first.topicId().equals(topicId)
                || name.partition() >= first.partitions().size();
    }

    /** Commits a start for those of the partitions that need one and whose leader replies in time. */
    void commit(List<TopicPartition> partitions, GroupRequests.Callback callback) {
        final List<TopicPartition> wanted =
                partitions.stream().filter(this::isNeeded).toList();
        if (wanted.isEmpty()) {
            return;
        }
        requests.enqueueCommit(
                member,
                () -> requests.start(new GroupRequest.FetchOffsets(requests.group(), true), 0)
                        .result()
                        .thenCompose(reply -> lookUp(wanted, reply)),
                callback);
    }

    private CompletableFuture<List<GroupOffset>> lookUp(List<TopicPartition> partitions, GroupReply stored) {
        final List<GroupOffset> starts = new ArrayList<>();
        final Map<TopicPartition, OffsetAndMetadata> committed =
                GroupRequests.currentOffsets(stored, context.metadata().view());
        return CompletableFuture.allOf(partitions.stream()
                        .filter(name -> stored.code() == ErrorCode.NONE && !committed.containsKey(name))
                        .map(name -> startOf(name).thenAccept(starts::add))
                        .toArray(CompletableFuture<?>[]::new))
                .handle((done, failure) -> {
                    // The metadata may have been stale when the offsets were compared with it.
                    starts.removeIf(start -> stored.offsets().stream().anyMatch(other -> replaces(start, other)));
                    return starts;
                });
    }

    private static boolean replaces(GroupOffset start, GroupOffset stored) {
        return stored.topicId().equals(start.topicId())
                && (stored.partition() < 0
                        || (stored.partition() == start.partition()
                                && (stored.offset() >= 0 || stored.offset() == GroupOffset.UNSTABLE)));
    }

    private CompletableFuture<GroupOffset> startOf(TopicPartition name) {
        final long deadlineNs = Deadlines.after(context.clock().nanoTime(), EpochSearch.TIMEOUT_NS);
        return OffsetsCall.bounds(context, name, deadlineNs).thenCompose(log -> {
            final long offset = policy != OffsetReset.LATEST || isNew(name, log.topicId())
                    ? log.start()
                    : log.seenWith(isolationLevel).end();
            return EpochSearch.epochBefore(context, name, offset)
                    .thenApply(
                            epoch -> new GroupOffset(name.topic(), log.topicId(), name.partition(), offset, epoch, ""));
        });
    }

    /**
     * Commits a negative offset under an invented id for each subscribed topic that does not exist. Readers ignore it,
     * but it tells a member that starts after the topic's creation that the group was waiting for the topic.
     */
    void markMissingTopics(long nowNs) {
        if (policy != OffsetReset.LATEST || !Deadlines.passed(nowNs, markAtNs)) {
            return;
        }
        markAtNs = Deadlines.after(nowNs, MARK_NS);
        final List<GroupOffset> marks = initial.keySet().stream()
                .filter(topic -> existing(topic) == null)
                .map(GroupOffset::ofMissingTopic)
                .toList();
        if (!marks.isEmpty()) {
            requests.enqueueCommit(member, () -> CompletableFuture.completedFuture(marks), (reply, failure) -> {});
        }
    }
}
