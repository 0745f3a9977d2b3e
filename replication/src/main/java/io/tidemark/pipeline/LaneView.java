package io.tidemark.pipeline;

import io.tidemark.log.Log;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionLeader;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** What a lane holds of each partition, as plain values for those who judge it between two steps. */
public final class LaneView {
    private LaneView() {}

    /**
     * One replica as its lane has it now.
     *
     * @param role NONE, LEADER or FOLLOWER
     * @param leaderEpoch epoch of the record that gave the role, -1 without one
     * @param partitionEpoch number of the record by which it goes, -1 without one
     * @param epochStartOffset end of the log when this epoch of the leader began, -1 if it does not lead
     * @param incarnation of this broker, by the same record
     * @param isProposing whether a change of the ISR is under way
     * @param endForClients what clients would be told as the partition's end, -1 if nothing
     */
    public record ReplicaView(
            UUID topicId,
            int partition,
            String role,
            int leaderEpoch,
            int partitionEpoch,
            long epochStartOffset,
            long incarnation,
            long highWatermark,
            long logStartOffset,
            long logEndOffset,
            boolean failed,
            boolean isProposing,
            long endForClients,
            Log log) {}

    /** All replicas of a lane; empty if it does not run. */
    public static List<ReplicaView> of(LaneAgent agent) {
        Lane lane = agent.lane();
        List<ReplicaView> all = new ArrayList<>();
        if (lane != null) {
            lane.partitions().forEach(partition -> all.add(view(partition)));
        }
        return all;
    }

    /** Adds the replicas of one topic that a lane has. */
    public static void addTo(List<ReplicaView> some, LaneAgent agent, UUID topicId) {
        Lane lane = agent.lane();
        if (lane != null) {
            lane.partitions().forEach(partition -> {
                if (topicId.equals(partition.id.topicId())) {
                    some.add(view(partition));
                }
            });
        }
    }

    /** Why the lane failed as a whole, null if it did not. */
    public static @Nullable Throwable fenceCause(LaneAgent agent) {
        Lane lane = agent.lane();
        return lane == null ? null : lane.fenceCause();
    }

    /** Tells the name and the log of each partition whose log works no more. */
    public static void forEachFailed(LaneAgent agent, BiConsumer<PartitionId, Log> action) {
        Lane lane = agent.lane();
        if (lane != null) {
            lane.partitions().forEach(partition -> {
                if (partition.failed) {
                    action.accept(partition.id, partition.log);
                }
            });
        }
    }

    /** The epoch in which a lane has a partition; -1 if it has none there. */
    public static int epochOf(LaneAgent agent, long topicIdHigh, long topicIdLow, int number) {
        LanePartition partition = find(agent, topicIdHigh, topicIdLow, number);
        return partition == null ? -1 : partition.leaderEpoch();
    }

    /** The incarnation under which a partition's leader knows a broker; -1 if it knows none, or the lane leads not. */
    public static long knownIncarnationOf(int broker, LaneAgent agent, long topicIdHigh, long topicIdLow, int number) {
        LanePartition partition = find(agent, topicIdHigh, topicIdLow, number);
        PartitionLeader leader = partition == null ? null : partition.leader;
        return leader == null
                ? -1
                : leader.registrations().stream()
                        .filter(replica -> replica.broker() == broker)
                        .mapToLong(Replica::incarnation)
                        .findFirst()
                        .orElse(-1);
    }

    /** Returns the objects that make up a partition's state in the lane. They are live: do not modify them. */
    public static List<@Nullable Object> state(LaneAgent agent, long topicIdHigh, long topicIdLow, int number) {
        LanePartition partition = find(agent, topicIdHigh, topicIdLow, number);
        return partition == null
                ? List.of()
                : Arrays.asList(
                        partition.role,
                        partition.self,
                        partition.failed,
                        partition.highWatermark,
                        partition.log.logStartOffset(),
                        partition.log.logEndOffset(),
                        partition.leader);
    }

    private static @Nullable LanePartition find(LaneAgent agent, long topicIdHigh, long topicIdLow, int number) {
        Lane lane = agent.lane();
        return lane == null ? null : lane.partitions().get(topicIdHigh, topicIdLow, number);
    }

    private static ReplicaView view(LanePartition partition) {
        PartitionLeader leader = partition.leader;
        PartitionState state = leader == null ? partition.state : leader.state();
        return new ReplicaView(
                partition.id.topicId(),
                partition.id.partition(),
                partition.role.name(),
                partition.leaderEpoch(),
                state == null ? -1 : state.partitionEpoch(),
                leader == null ? -1 : leader.epochStartOffset(),
                partition.self.incarnation(),
                partition.highWatermark,
                partition.log.logStartOffset(),
                partition.log.logEndOffset(),
                partition.failed,
                leader != null && leader.isProposalInDoubt(),
                leader == null ? -1 : leader.endOffsetForClients(),
                partition.log);
    }
}
