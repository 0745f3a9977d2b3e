package io.tidemark.conductor;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.conductor.cluster.Records;
import io.tidemark.controller.OfflineReason;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metadata.image.TopicConfig;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.metadata.image.VersionedState;
import io.tidemark.partition.Durability;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import io.tidemark.partition.StateVersion;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Broker 3 has restarted as incarnation 2. All other brokers are in incarnation 1. */
class CatchUpTest {
    private static final UUID TOPIC = new UUID(7, 7);
    private static final List<Integer> ALL = List.of(1, 2, 3);

    private final Map<Integer, BrokerRegistration> brokers = new HashMap<>();
    private final Map<PartitionId, PartitionState> states = new HashMap<>();
    private final Map<PartitionId, Long> sizes = new HashMap<>();
    private final CatchUp catchUp = new CatchUp(3, () -> sizes);
    private long incarnation = 2;
    private long nowNs = -CatchUp.STALL_NS;

    @BeforeEach
    void registerAll() {
        ALL.forEach(this::register);
    }

    @Test
    void shouldWaitForEveryReplicaAndThenStayCaughtUp() {
        set(0, ALL, 1, 2);
        set(1, ALL, 1, 2);
        set(2, List.of(1, 2), 1);
        assertWaits("catching up: count=2, partitions=[t-0, t-1]");
        set(0, ALL, 1, 2, 3);
        assertWaits("count=1, partitions=[t-1]");

        set(0, ALL, 1, 2);
        set(1, ALL, 1, 2, 3);
        assertCaughtUp("");
        incarnation++;
        register(3);
        assertCaughtUp("");
    }

    @Test
    void shouldNotCountTheIsrEntryOfAnEarlierIncarnation() {
        set(0, ALL, 1, 2, 3);
        set(1, ALL, 1, 2);
        assertWaits("[t-1]");

        incarnation++;
        register(3);
        set(1, ALL, 1, 2, 3);
        assertWaits("[t-0]");
    }

    @Test
    void shouldSkipAPartitionOnlyWhileItIsOffline() {
        brokers.keySet().retainAll(List.of(3));
        set(0, ALL, 1);
        assertCaughtUp("; skipped as offline: count=1, partitions=[t-0]");

        register(1);
        assertWaits("[t-0]");
        set(0, ALL, 1, 3);
        assertCaughtUp("");
    }

    @Test
    void shouldWaitForAnElectionAndForItsOwnRegistration() {
        brokers.keySet().retainAll(List.of(2));
        set(0, ALL, 1);
        set(1, ALL, 1, 2);
        assertWaits("[t-0, t-1]");
        register(3);
        assertWaits("[t-1]");
    }

    @Test
    void shouldNotWaitForReplicasThatAreAddedMovedAwayOrDeleted() {
        set(0, List.of(1, 2), 1, 2);
        states.compute(id(0), (id, state) -> state.withReplicas(List.of(1, 2), ALL, state.leader()));
        set(1, ALL, 1, 2);
        states.compute(id(1), (id, state) -> state.withReplicas(ALL, List.of(1, 2), state.leader()));
        set(2, ALL, 1, 2);
        assertWaits("[t-1, t-2]");

        set(1, List.of(1, 2), 1, 2);
        states.remove(id(2));
        assertCaughtUp("");
    }

    @Test
    void shouldStopARollingRestartAtAStalledReplica() {
        set(0, ALL, 1, 2);
        assertWaits("catching up");
        nowNs += 100 * CatchUp.STALL_NS;
        assertWaits("copied nothing for 30 s: count=1, partitions=[t-0]; check");
    }

    @Test
    void shouldLetTheNextBrokerStartOnceItsReplicasHaveStalled() {
        set(0, ALL, 1, 2);
        set(1, ALL, 1, 2);
        set(2, List.of(4), 4);
        for (long bytes = 0; bytes < 5; bytes++) {
            sizes.put(id(1), bytes);
            nowNs += CatchUp.STALL_NS;
            assertWaits("catching up");
        }
        nowNs += CatchUp.STALL_NS - 2 * CatchUp.CHECK_INTERVAL_NS;
        assertWaits("catching up");
        assertCaughtUp("; skipped as stalled: count=2, partitions=[t-0, t-1]");

        register(4);
        assertWaits("copied nothing");
    }

    @Test
    void shouldSkipStalledReplicasThatAreNotTheOnlyOnesMissing() {
        set(0, ALL, 1, new Replica(1, 1));
        set(1, List.of(1, 3), 1);
        assertWaits("catching up");
        nowNs += CatchUp.STALL_NS;
        assertCaughtUp("; skipped as stalled: count=2, partitions=[t-0, t-1]");
    }

    @Test
    void shouldBoundTheReason() {
        IntStream.range(0, 1000).forEach(partition -> set(partition, ALL, 1, 2));
        assertWaits("count=1000");
        assertEquals(5, catchUp.status().reason().split("t-", -1).length - 1);
    }

    private void register(int broker) {
        brokers.put(broker, Records.broker(broker, broker == 3 ? incarnation : 1));
    }

    private static PartitionId id(int partition) {
        return new PartitionId(TOPIC, partition);
    }

    /** The min ISR is 2, and the first member leads. */
    private void set(int partition, List<Integer> assignment, int... isr) {
        List<Replica> members = Arrays.stream(isr)
                .mapToObj(broker -> new Replica(broker, broker == 3 ? incarnation : 1))
                .toList();
        states.put(id(partition), PartitionState.initial(assignment, members, 2, Durability.REPLICATED, 1));
    }

    private void set(int partition, List<Integer> assignment, int minIsr, Replica leader) {
        states.put(
                id(partition), PartitionState.initial(assignment, List.of(leader), minIsr, Durability.REPLICATED, 1));
    }

    private CatchUp.Status check() {
        ClusterImage.Builder image = ClusterImage.empty("c").toBuilder()
                .brokers(brokers)
                .topic(new TopicState("t", TOPIC, 1000, 3, 2, Durability.REPLICATED));
        Map<PartitionId, String> offline = new HashMap<>();
        states.forEach((id, state) -> {
            image.partition(id, new VersionedState(state, new StateVersion(1, 1, 1)));
            offline.put(id, OfflineReason.of(state, TopicConfig.DEFAULT, brokers));
        });
        offline.values().removeIf(String::isEmpty);
        nowNs += CatchUp.CHECK_INTERVAL_NS;
        catchUp.tick(image.offlineReasons(offline).build(), incarnation, nowNs);
        return catchUp.status();
    }

    private void assertWaits(String text) {
        CatchUp.Status status = check();
        assertFalse(status.isCaughtUp(), status::reason);
        assertTrue(status.reason().contains(text), status::reason);
    }

    private void assertCaughtUp(String skipped) {
        assertEquals(new CatchUp.Status(true, "the broker has caught up since its start" + skipped), check());
    }
}
