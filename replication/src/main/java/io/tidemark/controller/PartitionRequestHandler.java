package io.tidemark.controller;

import io.tidemark.controller.PartitionResult.Outcome;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Tracks {@link PartitionChanges} requests and replies when their last partition completes. A pending change is
 * evaluated again for each new partition state, so it is always written against the version it was decided on.
 */
final class PartitionRequestHandler {
    private final ControllerDecisions out;
    private final ReplicaGrowth growth;
    private final Map<PartitionId, PendingChange> pending = new HashMap<>();

    private static final class Request {
        private final long requestId;
        private final boolean isForAll;
        private final List<PartitionResult> results = new ArrayList<>();
        private int open;

        private Request(long requestId, boolean isForAll) {
            this.requestId = requestId;
            this.isForAll = isForAll;
        }
    }

    private static final class PendingChange {
        private final Request request;
        private final PartitionChanges.Kind kind;
        private final PartitionChanges.Target target;
        private @Nullable PartitionState written;

        private PendingChange(Request request, PartitionChanges.Kind kind, PartitionChanges.Target target) {
            this.request = request;
            this.kind = kind;
            this.target = target;
        }
    }

    PartitionRequestHandler(ControllerDecisions out, ReplicaGrowth growth) {
        this.growth = growth;
        this.out = out;
    }

    /** Registers a request and returns the partitions to evaluate. */
    List<PartitionId> open(long requestId, PartitionChanges changes, TopicRequestHandler topics) {
        // A request for all partitions does not report the unchanged ones.
        boolean isForAll = changes.targets().isEmpty();
        Request request = new Request(requestId, isForAll);
        List<PartitionId> due = new ArrayList<>();
        // Prevents a reply before all partitions are registered.
        request.open = 1;
        if (changes.targets().size() > PartitionChanges.TARGETS_MAX) {
            out.reply(
                    requestId,
                    new AdminResult.Rejected("too many partitions in one request: partitions="
                            + changes.targets().size() + "; name at most " + PartitionChanges.TARGETS_MAX));
            return due;
        }
        List<PartitionChanges.Target> targets = isForAll ? topics.allPartitions() : changes.targets();
        for (PartitionChanges.Target target : targets) {
            TopicState topic = topics.find(target.topic());
            if (topic == null) {
                complete(request, target, Outcome.UNKNOWN, TopicCreation.unknownMessage(target.topic()));
            } else if (target.partition() == PartitionChanges.ALL_PARTITIONS) {
                for (int i = 0; i < topic.partitions(); i++) {
                    register(request, changes.kind(), topic, target, i, due);
                }
            } else if (target.partition() < 0 || target.partition() >= topic.partitions()) {
                complete(
                        request,
                        target,
                        Outcome.UNKNOWN,
                        "unknown partition: topic=" + target.topic() + ", partition=" + target.partition()
                                + ", partitions=" + topic.partitions());
            } else {
                register(request, changes.kind(), topic, target, target.partition(), due);
            }
        }
        request.open--;
        replyIfComplete(request);
        return due;
    }

    private void register(
            Request request,
            PartitionChanges.Kind kind,
            TopicState topic,
            PartitionChanges.Target target,
            int partition,
            List<PartitionId> due) {
        PartitionChanges.Target one = new PartitionChanges.Target(topic.name(), partition, target.brokers());
        PartitionId id = new PartitionId(topic.topicId(), partition);
        if (pending.containsKey(id)) {
            complete(
                    request,
                    one,
                    Outcome.BUSY,
                    "another change of the partition is in progress: partition=" + name(one) + "; try again");
            return;
        }
        pending.put(id, new PendingChange(request, kind, one));
        request.open++;
        due.add(id);
    }

    /**
     * Returns the state to write for the partition's pending change, or null. A change that is rejected or unnecessary
     * completes here. An unclean election stays pending until the replicas report their log ends or the wait expires.
     * A reassignment stays pending while {@link ReplicaGrowth#defers} it.
     */
    @Nullable
    PartitionState decide(
            PartitionId id,
            PartitionState state,
            Map<Integer, BrokerRegistration> liveBrokers,
            UncleanElections.@Nullable Wait wait) {
        PendingChange change = pending.get(id);
        boolean isEarly = wait != null && !wait.isReplied() && !wait.isExpired();
        if (change == null || (isEarly && change.kind == PartitionChanges.Kind.ELECT_UNCLEAN)) {
            return null;
        }
        String name = name(change.target);
        PartitionDecision decision = switch (change.kind) {
            case REASSIGN -> PartitionReassignment.start(name, state, change.target.brokers(), liveBrokers);
            case CANCEL_REASSIGNMENT -> PartitionReassignment.cancel(name, state, liveBrokers);
            case ELECT_PREFERRED -> LeaderSelector.preferred(name, state, liveBrokers);
            case ELECT_UNCLEAN ->
                LeaderSelector.unclean(name, state, liveBrokers, wait == null ? Map.of() : wait.ends());
        };
        if (change.kind == PartitionChanges.Kind.REASSIGN
                && decision.outcome() != Outcome.REJECTED
                && growth.defers(id, state, change.target.brokers(), liveBrokers)) {
            return null;
        }
        PartitionState next = decision.next();
        if (next != null) {
            change.written = next;
            return next;
        }
        // A write with an unknown outcome was applied, or another writer made the same change.
        boolean isMet = change.written != null && decision.outcome() == Outcome.NO_CHANGE;
        complete(id, change, isMet ? Outcome.DONE : decision.outcome(), isMet ? "" : decision.message());
        return null;
    }

    boolean hasPendingChange(PartitionId id) {
        return pending.containsKey(id);
    }

    boolean isUncleanElectionRequested(PartitionId id) {
        PendingChange change = pending.get(id);
        return change != null && change.kind == PartitionChanges.Kind.ELECT_UNCLEAN;
    }

    void stored(PartitionId id, long epoch, PartitionState state) {
        PendingChange change = pending.get(id);
        if (change != null
                && change.written != null
                && change.written.withControllerEpoch(epoch).equals(state)) {
            complete(id, change, Outcome.DONE, "");
        }
    }

    /** Fails the pending change, if any, because the leader that it would elect has not caught up. */
    void rejectHandover(PartitionId id, int successor) {
        PendingChange change = pending.get(id);
        if (change != null) {
            complete(
                    id,
                    change,
                    Outcome.REJECTED,
                    "the next leader has not fetched all acknowledged records: partition=" + name(change.target)
                            + ", broker=" + successor + "; nothing was changed; try again when it has caught up");
        }
    }

    /** Fails the pending change of a partition that no longer exists. */
    void forget(PartitionId id) {
        PendingChange change = pending.get(id);
        if (change != null) {
            complete(id, change, Outcome.UNKNOWN, TopicCreation.unknownMessage(change.target.topic()));
        }
    }

    private void complete(PartitionId id, PendingChange change, Outcome outcome, String message) {
        pending.remove(id);
        complete(change.request, change.target, outcome, message);
        change.request.open--;
        replyIfComplete(change.request);
    }

    private static void complete(Request request, PartitionChanges.Target target, Outcome outcome, String message) {
        if (!request.isForAll || outcome != Outcome.NO_CHANGE) {
            request.results.add(new PartitionResult(target.topic(), target.partition(), outcome, message));
        }
    }

    private void replyIfComplete(Request request) {
        if (request.open == 0) {
            request.results.sort(
                    Comparator.comparing(PartitionResult::topic).thenComparingInt(PartitionResult::partition));
            out.reply(request.requestId, new AdminResult.Partitions(List.copyOf(request.results)));
        }
    }

    private static String name(PartitionChanges.Target target) {
        return target.topic() + "-" + target.partition();
    }
}
