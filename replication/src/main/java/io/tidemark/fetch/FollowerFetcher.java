package io.tidemark.fetch;

import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.partition.Replica;
import io.tidemark.transport.Transport;
import io.tidemark.wire.PartitionLanes;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.agrona.collections.Long2ObjectHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The follower side of replication. Keeps one {@link LeaderConnection} per leader lane, for as long as a partition is
 * followed there. Owned by the lane's thread.
 */
public final class FollowerFetcher {
    private static final long NO_DEADLINE = Long.MAX_VALUE;
    private static final int BACK_OFF_DOUBLINGS = 5;

    final FetchConfig config;
    final Transport transport;
    final ReplicaSink sink;
    /** Keyed by {@link #keyOf}. */
    private final Long2ObjectHashMap<LeaderConnection> leaders = new Long2ObjectHashMap<>();

    private final ArrayList<LeaderConnection> list = new ArrayList<>();
    private final ArrayList<FollowedPartition> backingOff = new ArrayList<>();
    private final ArrayList<FollowedPartition> moved = new ArrayList<>();
    private List<BrokerRegistration> brokers = List.of();
    private @Nullable Replica self;
    private String clusterId = "";
    private long appendNs;

    public FollowerFetcher(FetchConfig config, Transport transport, ReplicaSink sink) {
        this.config = config;
        this.transport = transport;
        this.sink = sink;
    }

    /** Sets the identity sent in handshakes and enables connections. */
    public void onRegistered(Replica newSelf, String newClusterId) {
        closeAll();
        self = newSelf;
        clusterId = newClusterId;
    }

    /** Closes all connections and makes none until the next {@link #onRegistered}. */
    public void onFence() {
        self = null;
        closeAll();
    }

    public void onBrokers(List<BrokerRegistration> live, long nowNs) {
        brokers = live;
        for (int i = 0; i < list.size(); i++) {
            LeaderConnection leader = list.get(i);
            leader.onRegistration(registrationOf(leader.broker), nowNs);
            leader.addMovedTo(moved);
        }
        for (int i = 0; i < moved.size(); i++) {
            // The leader's number of lanes was unknown, or has changed in a restart.
            FollowedPartition partition = moved.get(i);
            LeaderConnection leader = partition.leader;
            if (leader != null) {
                follow(partition, leader.broker, partition.leaderEpoch, nowNs);
            }
        }
        moved.clear();
    }

    /** Starts fetching from the local log end. Each epoch begins with a check for divergence (R9). */
    public void follow(FollowedPartition partition, int leaderBroker, int leaderEpoch, long nowNs) {
        BrokerRegistration registration = registrationOf(leaderBroker);
        int lane = registration == null ? 0 : laneOf(partition, registration);
        LeaderConnection leader = leaders.get(keyOf(leaderBroker, lane));
        if (leader == null) {
            leader = new LeaderConnection(this, leaderBroker, lane);
            leaders.put(keyOf(leaderBroker, lane), leader);
            list.add(leader);
            leader.onRegistration(registration, nowNs);
        }
        if (partition.leader != leader) {
            unfollow(partition);
            partition.leader = leader;
            leader.add(partition);
        }
        partition.beginEpoch(leaderEpoch);
        leader.enqueue(partition);
    }

    /** Stops fetching. Replies in flight are dropped. */
    public void unfollow(FollowedPartition partition) {
        LeaderConnection leader = partition.leader;
        if (leader != null) {
            partition.leader = null;
            partition.beginEpoch(-1);
            leader.remove(partition);
        }
    }

    /** Stops fetching, and tells the leader not to wait for this replica. */
    public void onLogFailed(FollowedPartition partition) {
        LeaderConnection leader = partition.leader;
        unfollow(partition);
        if (leader != null) {
            leader.reportFailed(partition.id);
        }
    }

    public void onBatchEnd(long nowNs) {
        for (int i = 0; i < list.size(); i++) {
            list.get(i).onBatchEnd(nowNs);
        }
    }

    /** Handles backoffs and timeouts, closes unused connections, and returns the work count. */
    public int onTime(long nowNs) {
        int work = endBackOffs(nowNs);
        int kept = 0;
        for (int i = 0; i < list.size(); i++) {
            LeaderConnection leader = list.get(i);
            if (leader.isUnused()) {
                leaders.remove(keyOf(leader.broker, leader.lane));
                leader.close();
                work++;
            } else {
                list.set(kept++, leader);
                work += leader.onTime(nowNs);
            }
        }
        list.subList(kept, list.size()).clear();
        return work;
    }

    /** Returns when {@link #onTime} is next due, or {@link Long#MAX_VALUE}. */
    public long deadlineNs() {
        long deadlineNs = NO_DEADLINE;
        for (int i = 0; i < backingOff.size(); i++) {
            deadlineNs = Math.min(deadlineNs, backingOff.get(i).backOffUntilNs);
        }
        for (int i = 0; i < list.size(); i++) {
            deadlineNs = Math.min(deadlineNs, list.get(i).deadlineNs());
        }
        return deadlineNs;
    }

    /** Closes all connections, without changing what is followed. */
    public void closeAll() {
        for (int i = 0; i < list.size(); i++) {
            list.get(i).close();
        }
    }

    /** After an append, the next backoff is the shortest again. */
    void resetBackOff(FollowedPartition partition) {
        partition.backOffNs = 0;
    }

    /** The first retry comes soon, because a follower often learns of a new topic or epoch just before its leader. */
    void backOff(FollowedPartition partition, long nowNs) {
        long maxNs = config.partitionBackOffNs();
        partition.backOffNs = Math.min(maxNs, Math.max(maxNs >> BACK_OFF_DOUBLINGS, 2 * partition.backOffNs));
        partition.backOffUntilNs = nowNs + partition.backOffNs;
        partition.backingOff = true;
        if (!partition.isListedForBackOff) {
            partition.isListedForBackOff = true;
            backingOff.add(partition);
        }
    }

    public void onTruncationEnded(FollowedPartition partition, boolean hasSucceeded, long nowNs) {
        partition.isTruncating = false;
        if (hasSucceeded) {
            partition.refetch();
        } else if (partition.leader != null) {
            backOff(partition, nowNs);
        }
    }

    private int endBackOffs(long nowNs) {
        int work = 0;
        int kept = 0;
        for (int i = 0; i < backingOff.size(); i++) {
            FollowedPartition partition = backingOff.get(i);
            LeaderConnection leader = partition.leader;
            if (partition.backingOff && nowNs < partition.backOffUntilNs) {
                backingOff.set(kept++, partition);
                continue;
            }
            partition.isListedForBackOff = false;
            if (partition.backingOff && leader != null) {
                partition.backingOff = false;
                leader.enqueue(partition);
                work++;
            }
        }
        backingOff.subList(kept, backingOff.size()).clear();
        return work;
    }

    private static long keyOf(int broker, int lane) {
        return (long) broker * PartitionLanes.LANES_MAX + lane;
    }

    static int laneOf(FollowedPartition partition, BrokerRegistration registration) {
        UUID topicId = partition.id.topicId();
        return PartitionLanes.laneOf(
                topicId.getMostSignificantBits(),
                topicId.getLeastSignificantBits(),
                partition.id.partition(),
                registration.lanes());
    }

    private @Nullable BrokerRegistration registrationOf(int broker) {
        for (int i = 0; i < brokers.size(); i++) {
            if (brokers.get(i).broker() == broker) {
                return brokers.get(i);
            }
        }
        return null;
    }

    /** Returns the total time that the lane has spent on appending replies. */
    long appendNs() {
        return appendNs;
    }

    void onAppended(long durationNs) {
        appendNs += durationNs;
    }

    /** Returns null while this broker is not registered. */
    @Nullable
    Replica self() {
        return self;
    }

    String clusterId() {
        return clusterId;
    }
}
