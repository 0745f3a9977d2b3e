package io.tidemark.client.internal.consumer;

import io.tidemark.client.CommitFailedException;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.ConsumerRebalanceListener;
import io.tidemark.client.GroupPositions;
import io.tidemark.client.IncrementalRebalanceListener;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.agent.ClientAgent;
import io.tidemark.client.internal.agent.GroupRequests;
import io.tidemark.client.internal.agent.RevokedRecords;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.client.internal.support.RetryTopics;
import io.tidemark.log.TopicPartition;
import io.tidemark.text.LogText;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupOffset;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.GroupRequest.Membership;
import io.tidemark.wire.RebalanceMark;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The subscription and commits of a consumer that has a group id. Never blocks, so the simulator can run it. Consumer
 * thread only, except where noted.
 */
final class ConsumerGroup {
    private static final Logger LOG = LoggerFactory.getLogger(ConsumerGroup.class);

    private final ConsumerConfig config;
    private final ClientAgent.Context context;
    private final Assignment assignment;
    private final Fetcher fetcher;
    private final GroupRequests requests;
    private final GroupMember member;
    private final GroupStarts starts;
    private final GroupCommits commits;
    private final CommittedPositions positions;
    private final RevokedRecords revoked = new RevokedRecords();
    private Set<String> topics = Set.of();
    private ConsumerRebalanceListener listener = new ConsumerRebalanceListener() {};
    /** The generation in which the current assignment was received. It fences the commits of its positions. */
    private Membership membership = Membership.NONE;

    private Set<TopicPartition> pausedBeforeRebalance = Set.of();

    private int join;
    private boolean mustJoin;
    private boolean releasing;
    private long autoCommitAtNs;

    ConsumerGroup(
            ConsumerConfig config,
            ClientAgent.Context context,
            Assignment assignment,
            Fetcher fetcher,
            ChunkQueue chunks,
            Semaphore commitMemory) {
        this.config = config;
        this.context = context;
        this.assignment = assignment;
        this.fetcher = fetcher;
        this.requests = new GroupRequests(Objects.requireNonNull(config.groupId()), context);
        this.starts = new GroupStarts(context, requests, config.autoOffsetReset(), config.isolationLevel());
        this.commits = new GroupCommits(context, assignment, fetcher, requests, commitMemory);
        this.member = new GroupMember(config, context, requests, starts, chunks);
        this.positions = new CommittedPositions(requests, starts, fetcher, context);
        this.autoCommitAtNs = context.clock().nanoTime();
    }

    Set<String> topics() {
        return topics;
    }

    void subscribe(Set<String> names, ConsumerRebalanceListener newListener) {
        if (topics.isEmpty() && !assignment.names().isEmpty()) {
            throw new IllegalStateException("the consumer has manually assigned partitions; call unsubscribe first");
        }
        mustJoin |= !names.equals(topics);
        topics = names;
        listener = newListener;
        starts.onSubscribed(newListener);
    }

    void unsubscribe() {
        try {
            release();
        } finally {
            topics = Set.of();
            pausedBeforeRebalance = Set.of();
            mustJoin = false;
            join++;
            assignment.replace(List.of());
            context.agent().execute(() -> {
                member.leave();
                starts.clear();
            });
        }
    }

    /** Applies changes of the membership and commits if that is due. Returns how long the poll may wait. */
    long poll(long nowNs) {
        member.polledAt(nowNs);
        for (GroupMember.Event event = member.nextEvent(); event != null; event = member.nextEvent()) {
            if (event.join() == join) {
                apply(event);
            }
        }
        if (mustJoin) {
            release();
            joinAgain();
        }
        if (revoked.isRejected() && revoked.isCommitted(assignment.delivered())) {
            // The aborted transaction's records are all read again, after the rebalance or the application's own seeks.
            revoked.forget();
        }
        if (!config.enableAutoCommit()) {
            return Deadlines.FOREVER_NS;
        }
        if (Deadlines.passed(nowNs, autoCommitAtNs)) {
            autoCommitAtNs = Deadlines.after(nowNs, Deadlines.durationNs(config.autoCommitInterval()));
            autoCommit();
        }
        return Deadlines.left(nowNs, autoCommitAtNs);
    }

    /** See {@link GroupMember#polledAt}. */
    void polledAt(long timeNs) {
        member.polledAt(timeNs);
    }

    private void joinAgain() {
        final int number = ++join;
        final Set<String> subscribed = topics;
        final RebalanceMark mark =
                listener instanceof IncrementalRebalanceListener ? RebalanceMark.INCREMENTAL : RebalanceMark.NONE;
        // The listener may have unsubscribed.
        if (!subscribed.isEmpty()) {
            context.agent().execute(() -> member.join(number, subscribed, mark));
        }
        mustJoin = false;
    }

    private void apply(GroupMember.Event event) {
        if (event instanceof GroupMember.Assigned assigned) {
            // The event is gone, so after an error only another join provides the assignment.
            final boolean hadToJoin = mustJoin;
            mustJoin = true;
            membership = assigned.member();
            revoked.onAssigned();
            assignment.replace(assigned.partitions());
            assignment.names().forEach(name -> assignment.get(name).pause(pausedBeforeRebalance.contains(name)));
            pausedBeforeRebalance = Set.of();
            final Set<TopicPartition> names = assignment.names();
            mustJoin = hadToJoin;
            listener.onPartitionsAssigned(names);
            return;
        }
        if (event instanceof GroupMember.Denied denied) {
            throw denied.failure();
        }
        mustJoin = true;
        if (event instanceof GroupMember.Lost lost) {
            release(true);
            if (lost.failure() != null) {
                throw lost.failure();
            }
        }
    }

    /** Tells the listener, commits if that is automatic, and clears the assignment. */
    void release() {
        release(member.hasPendingLoss(join));
    }

    private void release(boolean lost) {
        final Set<TopicPartition> owned = assignment.names();
        if (releasing || owned.isEmpty()) {
            return;
        }
        releasing = true;
        try {
            if (lost) {
                listener.onPartitionsLost(owned);
            } else {
                // First, so that it cannot overwrite what the listener commits.
                autoCommit();
                if (!topics.isEmpty()) {
                    listener.onPartitionsRevoked(owned);
                }
            }
        } finally {
            releasing = false;
            if (!topics.isEmpty() && !config.enableAutoCommit()) {
                // After the listener, which may end the transaction.
                revoked.onRevoked(
                        membership, assignment.delivered(), context.clock().nanoTime());
            }
            pausedBeforeRebalance = assignment.paused();
            assignment.revoke();
        }
    }

    /** Commits the positions, if automatic commits are enabled. */
    void autoCommit() {
        if (config.enableAutoCommit()) {
            final var unused = commitPositions().whenComplete((offsets, failure) -> {
                if (failure != null) {
                    LOG.warn(
                            "an automatic commit failed, so records may be read again: {}",
                            LogText.escape(failure.getMessage()));
                }
            });
        }
    }

    CompletableFuture<Map<TopicPartition, OffsetAndMetadata>> commitPositions() {
        return track(commits.positions(sender()));
    }

    private CompletableFuture<Map<TopicPartition, OffsetAndMetadata>> track(
            CompletableFuture<Map<TopicPartition, OffsetAndMetadata>> commit) {
        if (!topics.isEmpty() && !config.enableAutoCommit()) {
            final var unused = commit.thenAccept(offsets -> revoked.onEnded(offsets, true));
        }
        return commit;
    }

    private Membership sender() {
        return topics.isEmpty() ? Membership.NONE : membership;
    }

    /** Takes ownership of the map. */
    CompletableFuture<Map<TopicPartition, OffsetAndMetadata>> commit(Map<TopicPartition, OffsetAndMetadata> offsets) {
        GroupRequests.checkSizes(offsets);
        if (!topics.isEmpty() && !assignment.names().containsAll(offsets.keySet())) {
            return CompletableFuture.failedFuture(new CommitFailedException(
                    ErrorCode.ILLEGAL_GENERATION,
                    "a member can commit only its own partitions: group=" + requests.group() + ", partitions="
                            + offsets.keySet() + ", assigned=" + assignment.names(),
                    false));
        }
        final boolean forgetsRecords = listener instanceof RetryTopics.Watcher watcher && watcher.forgetsRecords();
        return track(commits.explicit(sender(), offsets, !forgetsRecords));
    }

    void onDelivered() {
        if (revoked.isRejected()) {
            revoked.setRejected(false);
        }
    }

    /** The application has dropped what it did with the delivered records. */
    void forgetDelivered() {
        revoked.forget();
    }

    /** While there are revoked records, they name the earlier generation, so the group also rejects a copy of them. */
    GroupPositions positions() {
        if (config.enableAutoCommit()) {
            throw new IllegalStateException(
                    "automatic commits would include the records of an aborted transaction: group=" + requests.group()
                            + "; turn enableAutoCommit off");
        }
        final Map<TopicPartition, OffsetAndMetadata> offsets = assignment.positions();
        final Map<TopicPartition, UUID> topicIds = new HashMap<>();
        for (TopicPartition name : offsets.keySet()) {
            final UUID read = assignment.get(name).seen().topicId();
            if (read != null) {
                topicIds.put(name, read);
            }
        }
        final Membership earlier = revoked.revokedFrom();
        final Membership sender = earlier == null || topics.isEmpty() ? sender() : earlier;
        return new GroupPositions(
                requests.group(),
                sender.memberId(),
                sender.instanceId(),
                sender.generation(),
                offsets,
                new RevokedRecords.TopicIds(topicIds, revoked));
    }

    /** Reads the group's offsets for the topics that the client knows, once no transaction may change the wanted. */
    CompletableFuture<Map<TopicPartition, OffsetAndMetadata>> committed(Set<TopicPartition> wanted) {
        final CompletableFuture<GroupReply> result = new CompletableFuture<>();
        final GroupRequest request = new GroupRequest.FetchOffsets(requests.group(), true);
        final Predicate<GroupOffset> isWanted = at ->
                at.offset() == GroupOffset.UNSTABLE && wanted.contains(new TopicPartition(at.topic(), at.partition()));
        context.agent()
                .execute(() -> requests.enqueue(request, (reply, failure) -> {
                    if (failure != null) {
                        result.completeExceptionally(failure);
                    } else if (reply.offsets().stream().noneMatch(isWanted)) {
                        result.complete(reply);
                    } else {
                        // Outside the queue, which must not wait for a transaction.
                        final var unused = requests.start(request, 0)
                                .awaitStable(isWanted)
                                .result()
                                .whenComplete((stable, late) -> {
                                    if (late == null && stable.code() == ErrorCode.NONE) {
                                        result.complete(stable);
                                    } else {
                                        result.completeExceptionally(
                                                late != null
                                                        ? late
                                                        : new TidemarkException(
                                                                stable.code(), requests.describe(stable), null));
                                    }
                                });
                    }
                }));
        return result.thenApply(
                reply -> GroupRequests.currentOffsets(reply, context.metadata().view()));
    }

    /** Also drives the fetcher, and returns its number of requests. Client thread only. */
    int tick(long nowNs) {
        requests.finishCall();
        member.tick(nowNs);
        // After the member, so that a deleted topic causes a rebalance before it causes a failure.
        final int sent = fetcher.tick(nowNs);
        positions.tick(nowNs);
        requests.startCall();
        return sent;
    }

    /** Returns how long the client thread may park. */
    long idleNs() {
        return member.idleNs();
    }

    /** A static member does not leave, so that it can restart without a rebalance. Client thread only. */
    void beginClose() {
        if (config.groupInstanceId() == null) {
            member.leave();
        } else {
            member.stop();
        }
    }

    /** Client thread only. */
    boolean isIdle() {
        return requests.isIdle();
    }

    /** Client thread only. */
    void end(TidemarkException reason) {
        member.stop();
        requests.failAll(reason);
    }
}
