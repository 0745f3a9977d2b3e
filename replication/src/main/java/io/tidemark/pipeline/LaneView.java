package io.tidemark.pipeline;

import io.tidemark.log.Log;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionLeader;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import io.tidemark.pipeline.state.LanePartition;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** The simulator's read-only view of a lane. Use it only between steps of the lane. */
public final class LaneView {
    private LaneView() {}

    /**
     * A snapshot of one replica.
     *
     * @param role NONE, LEADER or FOLLOWER
     * @param leaderEpoch -1 without a partition state
     * @param partitionEpoch -1 without a partition state
     * @param epochStartOffset -1 unless it leads
     * @param isProposing whether an ISR change is in flight
     * @param endForClients the end offset visible to clients, or -1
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

    /** Returns an empty list if the lane is not running. */
    public static List<ReplicaView> of(LaneAgent agent) {
        Lane lane = agent.lane();
        List<ReplicaView> all = new ArrayList<>();
        if (lane != null) {
            lane.partitions().forEach(partition -> all.add(view(partition)));
        }
        return all;
    }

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

    /** Returns the cause of the lane's failure, or null. */
    public static @Nullable Throwable fenceCause(LaneAgent agent) {
        Lane lane = agent.lane();
        return lane == null ? null : lane.fenceCause();
    }

    /** Returns the last exception that the lane's service has contained, or null. */
    public static @Nullable Throwable serviceFailure(LaneAgent agent) {
        Lane lane = agent.lane();
        return lane == null ? null : lane.faults.serviceFailure();
    }

    /** Returns whether the lease allows the roles of an incarnation to acknowledge writes. */
    public static boolean hasLease(LaneAgent agent, long incarnation) {
        return agent.lease().isValid().test(incarnation);
    }

    public static void forEachFailed(LaneAgent agent, BiConsumer<PartitionId, Log> action) {
        Lane lane = agent.lane();
        if (lane != null) {
            lane.partitions().forEach(partition -> {
                if (partition.append.hasFailed()
                        && !partition.append.isOutdated()
                        && partition.faults.violation() == null) {
                    action.accept(partition.id, partition.log);
                }
            });
        }
    }

    public static void forEachViolation(LaneAgent agent, BiConsumer<PartitionId, Throwable> action) {
        Lane lane = agent.lane();
        if (lane != null) {
            lane.partitions().forEach(partition -> {
                Throwable cause = partition.faults.violation();
                if (cause != null) {
                    action.accept(partition.id, cause);
                }
            });
        }
    }

    /** Returns -1 if the lane does not have the partition. */
    public static int epochOf(LaneAgent agent, long topicIdHigh, long topicIdLow, int number) {
        LanePartition partition = find(agent, topicIdHigh, topicIdLow, number);
        return partition == null ? -1 : partition.progress.leaderEpoch();
    }

    /** Returns the broker's incarnation as the leader knows it; -1 if unknown or if the lane does not lead. */
    public static long knownIncarnationOf(int broker, LaneAgent agent, long topicIdHigh, long topicIdLow, int number) {
        LanePartition partition = find(agent, topicIdHigh, topicIdLow, number);
        PartitionLeader leader = partition == null ? null : partition.progress.leader();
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
                        partition.progress.role(),
                        partition.append.self(),
                        partition.append.hasFailed(),
                        partition.progress.highWatermark(),
                        partition.log.logStartOffset(),
                        partition.log.logEndOffset(),
                        partition.progress.leader());
    }

    private static @Nullable LanePartition find(LaneAgent agent, long topicIdHigh, long topicIdLow, int number) {
        Lane lane = agent.lane();
        return lane == null ? null : lane.partitions().get(topicIdHigh, topicIdLow, number);
    }

    /** The lane does not use the high watermark during a truncation, and moves it into the log at the end. */
    private static long highWatermark(LanePartition partition) {
        long known = partition.progress.highWatermark();
        return partition.followed.isTruncating()
                ? Math.max(partition.log.logStartOffset(), Math.min(known, partition.log.logEndOffset()))
                : known;
    }

    private static ReplicaView view(LanePartition partition) {
        PartitionLeader leader = partition.progress.leader();
        PartitionState state = leader == null ? partition.progress.state() : leader.state();
        return new ReplicaView(
                partition.id.topicId(),
                partition.id.partition(),
                partition.progress.role().name(),
                partition.progress.leaderEpoch(),
                state == null ? -1 : state.partitionEpoch(),
                leader == null ? -1 : leader.epochStartOffset(),
                partition.append.self().incarnation(),
                highWatermark(partition),
                partition.log.logStartOffset(),
                partition.log.logEndOffset(),
                partition.append.hasFailed(),
                leader != null && leader.isProposalInFlight(),
                leader == null ? -1 : leader.endOffsetForClients(),
                partition.log);
    }
}
