package io.tidemark.broker.internal.http;

import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Finds changes of leader and controller by comparing successive cluster images. Not thread-safe. */
final class LeadershipHistory {
    static final int CHANGES_MAX = 200;
    static final int NONE = -1;

    /** Partitions that moved together, or the controller if {@code topic} is null. */
    record Change(long timeMs, @Nullable String topic, List<Integer> partitions, int from, int to) {}

    private record Move(int from, int to) {}

    private final Deque<Change> changes = new ArrayDeque<>();
    private @Nullable ClusterImage last;

    /** The stored state keeps naming a dead leader until another one is elected. */
    static int liveLeader(ClusterImage image, PartitionState state) {
        BrokerRegistration broker = image.brokers().get(state.leader().broker());
        return broker != null && broker.incarnation() == state.leader().incarnation() ? broker.broker() : NONE;
    }

    static int liveController(ClusterImage image) {
        return image.brokers().containsKey(image.controllerBroker()) ? image.controllerBroker() : NONE;
    }

    /** Returns the newest change first. */
    List<Change> changes() {
        return List.copyOf(changes);
    }

    void update(ClusterImage image, long nowMs) {
        ClusterImage before = last;
        last = image;
        if (before == null || before == image) {
            return;
        }
        for (TopicState topic : image.topics()) {
            moves(topic, before, image)
                    .forEach(
                            (move, partitions) -> add(new Change(nowMs, topic.name(), partitions, move.from, move.to)));
        }
        if (before.controllerEpoch() > 0 && liveController(before) != liveController(image)) {
            add(new Change(nowMs, null, List.of(), liveController(before), liveController(image)));
        }
    }

    private static Map<Move, List<Integer>> moves(TopicState topic, ClusterImage before, ClusterImage after) {
        Map<Move, List<Integer>> moves = new LinkedHashMap<>();
        for (int partition = 0; partition < topic.partitions(); partition++) {
            PartitionId id = new PartitionId(topic.topicId(), partition);
            var from = before.partition(id).map(known -> liveLeader(before, known.state()));
            var to = after.partition(id).map(known -> liveLeader(after, known.state()));
            if (from.isPresent() && to.isPresent() && !from.equals(to)) {
                moves.computeIfAbsent(new Move(from.get(), to.get()), move -> new ArrayList<>())
                        .add(partition);
            }
        }
        return moves;
    }

    private void add(Change change) {
        changes.addFirst(change);
        if (changes.size() > CHANGES_MAX) {
            changes.removeLast();
        }
    }
}
