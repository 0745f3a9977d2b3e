package io.tidemark.conductor.controller;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.conductor.controller.TopicStorageTest.Fault;
import io.tidemark.conductor.controller.TopicStorageTest.World;
import io.tidemark.controller.AdminResult;
import io.tidemark.controller.CreateTopic;
import io.tidemark.controller.PartitionChanges;
import io.tidemark.controller.PartitionResult;
import io.tidemark.controller.Placement;
import io.tidemark.coordination.Entry;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.image.TopicConfig;
import io.tidemark.partition.Durability;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/**
 * C-02: the controller fails at each write of an election, which is lost, applied or delayed. There are three
 * partitions on brokers 8 and 9, so three writes.
 */
class ElectionLossTest {
    private static final int PARTITIONS = 3;
    private static final Replica EIGHT = new Replica(8, 8);
    private static final Replica NINE = new Replica(9, 9);

    @Test
    void shouldMoveEachLeadershipOnceWhenTheControllerDiesAtAnyWriteOfAFailover() {
        atEachWrite((world, fault) -> {
            fault.run();
            world.cluster.delete(MetadataKeys.brokerId(8));
            ControllerNode next = succeed(world);

            world.cluster.await(
                    "led",
                    () -> states(world).stream()
                            .allMatch(state -> state.leader().equals(NINE)));
            states(world).forEach(state -> assertEquals(1, state.leaderEpoch(), state.toString()));
            assertTrue(next.driver.isActive());
        });
    }

    // The caller gets no reply and retries.
    @Test
    void shouldElectPreferredLeadersOnceWhenTheControllerDiesAtAnyWrite() {
        atEachWrite((world, fault) -> {
            rewrite(world, state -> state.withLeader(NINE, List.of(EIGHT, NINE), List.of()));
            fault.run();
            world.first.admin(elect(PartitionChanges.Kind.ELECT_PREFERRED));
            // Broker 9 is only a registration here, which does not name its successors.
            world.cluster.advance(Duration.ofSeconds(4));
            ControllerNode next = succeed(world);
            assertSettled(world.await(next.admin(elect(PartitionChanges.Kind.ELECT_PREFERRED))));

            for (PartitionState state : states(world)) {
                assertEquals(EIGHT, state.leader());
                assertEquals(2, state.leaderEpoch(), state.toString());
            }
        });
    }

    // The loss is recorded once.
    @Test
    void shouldElectUncleanlyOnceWhenTheControllerDiesAtAnyWrite() {
        atEachWrite((world, fault) -> {
            rewrite(world, state -> state.withIsr(List.of(EIGHT), List.of()));
            world.cluster.delete(MetadataKeys.brokerId(8));
            world.cluster.settle();
            fault.run();
            world.first.admin(elect(PartitionChanges.Kind.ELECT_UNCLEAN));
            // Broker 9 is only a registration here, which does not tell where its logs end.
            world.cluster.advance(Duration.ofSeconds(11));
            ControllerNode next = succeed(world);
            assertSettled(world.await(next.admin(elect(PartitionChanges.Kind.ELECT_UNCLEAN))));

            for (PartitionState state : states(world)) {
                assertEquals(NINE, state.leader());
                assertEquals(1, state.leaderEpoch(), state.toString());
                assertEquals(1, state.loss().leaderEpoch(), state.toString());
            }
        });
    }

    private interface Scenario {
        void send(World world, Runnable fault);
    }

    private static void atEachWrite(Scenario scenario) {
        for (Fault fault : Fault.values()) {
            for (int nth = 1; nth <= PARTITIONS; nth++) {
                int write = nth;
                try (World world = new World()) {
                    List<List<Integer>> assignment = Collections.nCopies(PARTITIONS, List.of(8, 9));
                    AdminResult created = world.await(world.first.admin(new CreateTopic(
                            "t",
                            PARTITIONS,
                            2,
                            1,
                            Durability.REPLICATED,
                            Placement.SPREAD,
                            assignment,
                            TopicConfig.DEFAULT)));
                    assertTrue(created instanceof AdminResult.Done, created.toString());
                    world.cluster.settle();
                    scenario.send(world, () -> fault.inject(world, write));
                } catch (AssertionError failed) {
                    throw new AssertionError("fault=" + fault + ", write=" + nth + ": " + failed.getMessage(), failed);
                }
            }
        }
    }

    private static ControllerNode succeed(World world) {
        world.killAtFault();
        ControllerNode next = world.elect(2);
        world.cluster.faults().deliverDelayed(world.first.client);
        world.cluster.advance(Duration.ofSeconds(1));
        return next;
    }

    private static PartitionChanges elect(PartitionChanges.Kind kind) {
        List<PartitionChanges.Target> targets = new ArrayList<>();
        for (int i = 0; i < PARTITIONS; i++) {
            targets.add(new PartitionChanges.Target("t", i, List.of()));
        }
        return new PartitionChanges(kind, targets);
    }

    /** Each partition was changed now, or had been before. */
    private static void assertSettled(AdminResult result) {
        for (PartitionResult one : ((AdminResult.Partitions) result).results()) {
            assertTrue(
                    one.outcome() == PartitionResult.Outcome.DONE || one.outcome() == PartitionResult.Outcome.NO_CHANGE,
                    one.toString());
        }
    }

    private static List<PartitionState> states(World world) {
        List<PartitionState> states = new ArrayList<>();
        forEach(world, entry -> states.add(MetadataJson.decodePartition("t", entry.value())));
        return states;
    }

    private static void rewrite(World world, UnaryOperator<PartitionState> change) {
        forEach(world, entry -> {
            PartitionState next = change.apply(MetadataJson.decodePartition("t", entry.value()));
            world.cluster.put(entry.key(), new String(MetadataJson.encode(next), StandardCharsets.UTF_8));
        });
        world.cluster.settle();
    }

    private static void forEach(World world, Consumer<Entry> action) {
        for (int i = 0; i < PARTITIONS; i++) {
            PartitionId id = new PartitionId(world.topic().orElseThrow().topicId(), i);
            action.accept(
                    world.cluster.entry(MetadataKeys.partitionState("t", id)).orElseThrow());
        }
    }
}
