package io.tidemark.controller;

import io.tidemark.metadata.image.TopicState;
import io.tidemark.metadata.image.VersionedState;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import io.tidemark.partition.StateVersion;
import io.tidemark.partition.Successors;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** Records a controller's output. */
final class RecordedControl implements ControllerDecisions {
    record Write(PartitionId id, StateVersion expected, PartitionState state) {}

    record Creation(
            long requestId, TopicState topic, int basisRevision, int firstPartition, List<PartitionState> states) {
        List<VersionedState> stored(StateVersion version) {
            return states.stream()
                    .map(state -> new VersionedState(state, version))
                    .toList();
        }

        List<List<Integer>> assignment() {
            return states.stream().map(PartitionState::assignment).toList();
        }
    }

    final List<Write> writes = new ArrayList<>();
    final List<Creation> creations = new ArrayList<>();
    final List<Write> published = new ArrayList<>();
    final Map<Long, TopicState> deletions = new TreeMap<>();
    final List<TopicState> publishedTopics = new ArrayList<>();
    final List<TopicState> publishedDeletions = new ArrayList<>();
    final Map<Long, AdminResult> replies = new TreeMap<>();
    final List<String> offlineReasons = new ArrayList<>();
    /** The replicas whose log ends were requested. */
    final Set<Replica> asked = new LinkedHashSet<>();

    final List<Integer> stalled = new ArrayList<>();

    /** The states whose leaders were asked for their successors, if the test replies for them. */
    final List<PartitionState> handovers = new ArrayList<>();

    boolean defersSuccessors;

    @Override
    public Optional<Successors> askSuccessors(PartitionId id, PartitionState state) {
        if (!defersSuccessors) {
            return Optional.of(Successors.all(state));
        }
        handovers.add(state);
        return Optional.empty();
    }

    @Override
    public void writePartition(PartitionId id, StateVersion expected, PartitionState state) {
        writes.add(new Write(id, expected, state));
    }

    @Override
    public void storeTopic(long requestId, TopicChange change) {
        creations.add(new Creation(
                requestId, change.topic(), change.basisRevision(), change.firstPartition(), change.partitions()));
    }

    @Override
    public void deleteTopic(long requestId, TopicState topic) {
        deletions.put(requestId, topic);
    }

    @Override
    public void publishTopic(TopicState topic) {
        publishedTopics.add(topic);
    }

    @Override
    public void publishDeletion(TopicState topic) {
        publishedDeletions.add(topic);
    }

    @Override
    public void publish(PartitionId id, PartitionState state, StateVersion version) {
        published.add(new Write(id, version, state));
    }

    @Override
    public void publishOfflineReason(PartitionId id, String reason) {
        offlineReasons.add(reason);
    }

    @Override
    public void growthStalled(int broker, int partitions, long pauseNs) {
        stalled.add(broker);
    }

    @Override
    public void askLogEnd(PartitionId id, Replica replica) {
        asked.add(replica);
    }

    @Override
    public void reply(long requestId, AdminResult result) {
        if (replies.put(requestId, result) != null) {
            throw new AssertionError("a request got two replies: requestId=" + requestId);
        }
    }

    PartitionState lastState() {
        return writes.get(writes.size() - 1).state();
    }

    List<PartitionId> publishedIds() {
        return published.stream()
                .map(Write::id)
                .sorted((one, other) -> one.partition() - other.partition())
                .toList();
    }

    AdminResult reply(long requestId) {
        AdminResult result = replies.get(requestId);
        if (result == null) {
            throw new AssertionError("no reply: requestId=" + requestId);
        }
        return result;
    }
}
