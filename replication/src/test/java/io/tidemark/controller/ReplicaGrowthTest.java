package io.tidemark.controller;

import static io.tidemark.controller.Fixtures.brokers;
import static io.tidemark.controller.Fixtures.inRack;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metadata.image.LogEnd;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.metadata.image.VersionedState;
import io.tidemark.partition.Durability;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import io.tidemark.partition.StateVersion;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The number of replicas that the controller gives a topic, as brokers join and operators reassign it. */
class ReplicaGrowthTest {
    private static final StateVersion VERSION = new StateVersion(1, 1, 1);

    private RecordedControl out = new RecordedControl();
    private ControllerCore core = newCore();
    private Map<Integer, BrokerRegistration> running = Map.of();
    private TopicState topic = new TopicState("t", new UUID(0, 0), 1, 1, 1, Durability.REPLICATED);
    private long requestId;
    private long nowNs;

    private ControllerCore newCore() {
        return new ControllerCore(7, new ControllerSettings(false, 10, 1, 1), new Random(1), out, true);
    }

    private void run(int... ids) {
        run(IntStream.of(ids).mapToObj(id -> inRack(id, "")).toArray(BrokerRegistration[]::new));
    }

    private void run(BrokerRegistration... registrations) {
        running = brokers(registrations);
        core.onBrokers(running);
        commit();
    }

    /** Completes writes until the controller has no more. */
    private void commit() {
        while (core.tick(nowNs += 100_000_000) > 0 || !out.writes.isEmpty() || !out.creations.isEmpty()) {
            while (!out.creations.isEmpty()) {
                RecordedControl.Creation change = out.creations.remove(0);
                topic = MetadataJson.decodeTopic("t", MetadataJson.encode(change.topic()));
                core.onTopicStored(change.requestId(), change.stored(VERSION));
            }
            while (!out.writes.isEmpty()) {
                RecordedControl.Write write = out.writes.remove(0);
                core.onWriteCommitted(write.id(), write.state(), VERSION);
            }
        }
    }

    private AdminResult ask(ControllerRequest request) {
        core.admin(++requestId, request);
        commit();
        return out.reply(requestId);
    }

    private void create(int partitions, int replicationFactor) {
        assertInstanceOf(
                AdminResult.Done.class,
                ask(TopicRequests.create("t", partitions, replicationFactor, -1, Durability.REPLICATED)));
    }

    private AdminResult add(int total, List<List<Integer>> assignment) {
        return ask(new AddPartitions("t", total, Placement.SPREAD, assignment));
    }

    private static PartitionChanges move(int partition, Integer... target) {
        return new PartitionChanges(
                PartitionChanges.Kind.REASSIGN, List.of(new PartitionChanges.Target("t", partition, List.of(target))));
    }

    private PartitionId id(int partition) {
        return new PartitionId(topic.topicId(), partition);
    }

    private PartitionState state(int partition) {
        return core.partition(id(partition)).orElseThrow().state();
    }

    private Stream<PartitionState> states() {
        return IntStream.range(0, topic.partitions()).mapToObj(this::state);
    }

    private List<Integer> sizes() {
        return states().map(state -> state.assignment().size()).toList();
    }

    /** Lets added replicas join the ISR until no reassignment is left. */
    private void catchUp() {
        while (states().anyMatch(PartitionState::isReassigning)) {
            assertTrue(states().filter(PartitionState::isReassigning).count() <= ReplicaGrowth.COPIES_MAX);
            assertTrue(states().allMatch(PartitionState::hasMinIsr));
            for (int i = 0; i < topic.partitions(); i++) {
                PartitionState state = state(i);
                if (state.isReassigning()) {
                    List<Replica> isr = Stream.concat(state.assignment().stream(), state.adding().stream())
                            .map(broker -> new Replica(broker, 1))
                            .toList();
                    core.onPartitionState(id(i), state.withIsr(isr, List.of()), VERSION);
                }
            }
            commit();
        }
    }

    private void failOver() {
        ClusterImage.Builder image =
                ClusterImage.empty("c").toBuilder().brokers(running).topic(topic);
        for (int i = 0; i < topic.partitions(); i++) {
            image.partition(id(i), new VersionedState(state(i), VERSION));
        }
        out = new RecordedControl();
        core = newCore();
        core.start(image.build());
        commit();
    }

    @Test
    void shouldGrowABoundedNumberOfPartitionsAtATimeAcrossAFailover() {
        run(1);
        create(120, -1);
        run(1, 2, 3);
        assertEquals(
                ReplicaGrowth.COPIES_MAX,
                states().filter(PartitionState::isReassigning).count());
        failOver();
        catchUp();

        assertEquals(Set.of(3), Set.copyOf(sizes()));
        assertTrue(states().allMatch(state -> state.effectiveMinIsr() == 2));
        assertEquals(
                3, states().map(state -> state.assignment().get(0)).distinct().count());
    }

    @Test
    void shouldSpreadPreferredLeadersEvenlyWhenBrokersJoinOneByOne() {
        run(1);
        create(6, -1);
        run(1, 2);
        catchUp();
        run(1, 2, 3);
        catchUp();

        assertEquals(
                Map.of(1, 2L, 2, 2L, 3, 2L),
                states().collect(Collectors.groupingBy(
                        state -> state.assignment().get(0), TreeMap::new, Collectors.counting())));
    }

    @Test
    void shouldGrowIntoOtherRacks() {
        run(inRack(1, "a"));
        create(8, -1);
        run(inRack(1, "a"), inRack(2, "a"), inRack(3, "b"), inRack(4, "b"), inRack(5, "c"));
        catchUp();

        states().forEach(state -> assertEquals(
                Set.of("a", "b", "c"),
                running.values().stream()
                        .filter(broker -> state.isReplica(broker.broker()))
                        .map(BrokerRegistration::rack)
                        .collect(Collectors.toSet())));
    }

    @Test
    void shouldChooseAnotherBrokerIfTheNewOneIsGone() {
        run(1);
        create(1, -1);
        run(1, 2);
        run(1, 3);
        catchUp();

        assertEquals(Set.of(1, 3), Set.copyOf(state(0).assignment()));
    }

    @Test
    void shouldReplaceOrCancelAStepThatMakesNoProgressAndTryAgainLater() {
        run(1);
        create(1, -1);
        run(1, 2);
        run(1, 2, 3);
        for (int offset = 1; offset < 10; offset++) {
            pass(GrowthTargets.STALL_MAX_NS / 2);
            core.onLogEnd(id(0), new Replica(2, 1), new LogEnd(0, offset));
        }
        assertTrue(out.asked.contains(new Replica(2, 1)));
        assertEquals(List.of(), out.stalled);

        pass(GrowthTargets.STALL_MAX_NS * 5 / 4);
        assertEquals(List.of(2), out.stalled);
        assertEquals(List.of(3), state(0).adding());
        pass(GrowthTargets.STALL_MAX_NS * 5 / 4);
        assertEquals(List.of(2, 3), out.stalled);
        assertFalse(state(0).isReassigning());
        assertEquals(List.of(1), state(0).assignment());

        pass(GrowthTargets.STALL_MAX_NS);
        assertEquals(List.of(2), state(0).adding());
    }

    @Test
    void shouldWaitForAThrottledStep() {
        run(1);
        create(1, -1);
        core.onThrottle(1);
        run(1, 2);
        pass(20 * GrowthTargets.STALL_MAX_NS);

        assertEquals(List.of(), out.stalled);
        assertEquals(List.of(2), state(0).adding());
    }

    private void pass(long ns) {
        for (long endNs = nowNs + ns; nowNs < endNs; ) {
            commit();
        }
    }

    @Test
    void shouldGrowPartitionsThatWereAddedWhileABrokerWasDown() {
        run(1, 2, 3);
        create(1, -1);
        run(1, 2);
        add(2, List.of());
        add(3, List.of(List.of(2, 1)));
        assertEquals(List.of(3, 2, 2), sizes());
        run(1, 2, 3);
        catchUp();

        assertEquals(List.of(3, 3, 2), sizes());
    }

    @Test
    void shouldKeepAnExplicitFactor() {
        run(1);
        create(2, 1);
        run(1, 2, 3);
        add(3, List.of());
        catchUp();

        assertEquals(List.of(1, 1, 1), sizes());
    }

    @Test
    void shouldKeepAnOperatorsReplicasAndGrowTheOtherPartitions() {
        run(1);
        create(2, -1);
        run(1, 2);
        core.admin(++requestId, move(0, 2));
        assertEquals(List.of(), out.writes, "the scope is stored first");
        commit();
        assertInstanceOf(AdminResult.Partitions.class, out.reply(requestId));
        failOver();
        catchUp();
        run(1, 2, 3);
        catchUp();

        assertEquals(List.of(1, 3), sizes());
    }

    @Test
    void shouldKeepGrowingAfterARejectedReassignmentOrANewOrder() {
        run(1, 2);
        create(2, -1);
        ask(move(0, 9));
        ask(move(1, state(1).assignment().get(1), state(1).assignment().get(0)));
        run(1, 2, 3);
        catchUp();

        assertEquals(List.of(3, 3), sizes());
    }

    @Test
    void shouldFollowReassignmentsUpAndDown() {
        run(1, 2, 3);
        create(1, 1);
        ask(move(0, 1, 2, 3));
        catchUp();
        failOver();
        assertInstanceOf(AdminResult.Done.class, ask(TopicRequests.alter("t", Map.of(AlterTopic.MIN_ISR, "2"))));
        assertInstanceOf(AdminResult.NoChange.class, ask(TopicRequests.alter("t", Map.of(AlterTopic.MIN_ISR, "2"))));
        assertInstanceOf(AdminResult.Done.class, ask(TopicRequests.alter("t", Map.of(AlterTopic.MIN_ISR, "3"))));
        add(2, List.of());
        assertEquals(List.of(3, 3), sizes());

        ask(move(PartitionChanges.ALL_PARTITIONS, 1, 2));
        add(3, List.of());
        assertEquals(List.of(2, 2, 2), sizes());
        assertInstanceOf(AdminResult.Rejected.class, ask(TopicRequests.alter("t", Map.of(AlterTopic.MIN_ISR, "3"))));
    }

    @Test
    void shouldStopGrowingOnceAnOperatorHasReducedEveryPartition() {
        run(1, 2, 3);
        create(2, -1);
        ask(move(PartitionChanges.ALL_PARTITIONS, 1, 2));
        add(3, List.of());
        catchUp();

        assertEquals(List.of(2, 2, 2), sizes());
    }

    @Test
    void shouldTellMissingBrokersFromAMistake() {
        run(1);
        create(1, 1);

        assertTrue(((AdminResult.Rejected) add(2, List.of(List.of(2)))).lacksBrokers());
        assertFalse(((AdminResult.Rejected) add(2, List.of(List.of(2, 2)))).lacksBrokers());
        assertFalse(((AdminResult.Rejected) add(2, List.of(List.of(-2)))).lacksBrokers());
    }
}
