package io.tidemark.metadata.rebuild;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.Key;
import io.tidemark.metadata.Inventory;
import io.tidemark.metadata.Inventory.Condition;
import io.tidemark.metadata.Inventory.EpochStart;
import io.tidemark.metadata.Inventory.LogSummary;
import io.tidemark.metadata.InventoryJson;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.ReplicaMetadata;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.metadata.move.MoveFailure;
import io.tidemark.partition.Durability;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.RecordLoss;
import io.tidemark.partition.Replica;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class RebuildPlannerTest {
    private static final PartitionId ID = new PartitionId(new UUID(1, 1), 0);
    private static final TopicState TOPIC = new TopicState("t", ID.topicId(), 1, 2, 2, Durability.REPLICATED);
    private static final Key STATE_KEY = MetadataKeys.partitionState("t", ID);
    private static final long INCARNATION = 4;
    private static final Replica ONE = new Replica(1, INCARNATION);
    private static final Replica TWO = new Replica(2, INCARNATION);
    private static final PartitionState STATE =
            PartitionState.initial(List.of(1, 2), List.of(ONE, TWO), 2, Durability.REPLICATED, 1);
    private static final EpochStart FIRST = new EpochStart(0, 0);

    private final Map<Key, byte[]> store = new HashMap<>();
    private final Set<Integer> lostBrokers = new HashSet<>();
    private final Set<UUID> deletedTopics = new HashSet<>();
    private Optional<ReplicaMetadata> saved = Optional.of(new ReplicaMetadata(TOPIC, STATE));
    private List<Inventory.Sample> samples = List.of();
    private Condition condition = Condition.INTACT;
    private boolean knowsHolds = true;

    @Test
    void shouldPreferTheLaterEpochToTheLongerLog() {
        Plan plan = plan(broker(1, log(90, 40, FIRST)), broker(2, log(50, 50, FIRST, new EpochStart(3, 40))));

        assertEquals(List.of(TWO), state(plan).isr());
        assertEquals(3 + RebuildPlanner.EPOCH_MARGIN, state(plan).leaderEpoch());
        assertEquals(RecordLoss.NONE, state(plan).loss());
    }

    @Test
    void shouldReportCommittedRecordsThatTheLaterEpochLacks() {
        Plan plan = plan(broker(1, log(90, 90, FIRST)), broker(2, log(95, 95, FIRST, new EpochStart(3, 40))));

        assertEquals(
                List.of("t-0: broker 1 has 50 records from offset 40 that are committed,"
                        + " and that the chosen log lacks"),
                plan.risks());
        assertEquals(40, state(plan).loss().fromOffset());
    }

    @Test
    void shouldPreferALogEmptiedByRetentionToAStaleOne() {
        assertEquals(
                List.of(TWO),
                state(plan(broker(1, log(50, 50, FIRST)), broker(2, log(90, 90))))
                        .isr());
    }

    @Test
    void shouldDeclareALossForAMissingReplica() {
        PartitionState state = state(plan(broker(1, log(50, 50, FIRST))));

        assertEquals(new RecordLoss(state.leaderEpoch(), 50), state.loss());
        assertEquals(List.of(1, 2), state.assignment());
    }

    @Test
    void shouldMakeAReplicaElectableAfterAPowerFailure() {
        Inventory intact = broker(1, log(40, 40, FIRST));
        condition = Condition.UNFLUSHED_LOST;
        Inventory restarted = broker(2, log(50, 40, FIRST));

        assertEquals(
                List.of(new Replica(2, INCARNATION + 1)),
                state(plan(intact, restarted)).isr());
        assertTrue(state(plan(intact, restarted)).loss().isNone());
        assertFalse(state(plan(broker(1, log(40, 40, FIRST)), restarted)).loss().isNone());
    }

    @Test
    void shouldUseAnOlderCopyOnlyIfDeclared() {
        store.put(MetadataKeys.brokerIncarnation(1), MetadataJson.encodeNumber(9));
        Inventory copy = broker(1, log(50, 50, FIRST));
        assertThrows(MoveFailure.class, () -> plan(copy));

        lostBrokers.add(1);
        assertEquals(List.of(new Replica(1, 10)), state(plan(copy)).isr());
    }

    @Test
    void shouldNotRepeatAnIncarnationThatOnlyARunningBrokerHasSeen() {
        Inventory copy = running(1, List.of(), log(50, 50, FIRST));
        Inventory witness = running(2, List.of(new Replica(1, 9)), log(50, 50, FIRST));

        Plan plan = plan(copy, witness);

        assertEquals(10, MetadataJson.decodeNumber("counter", plan.values().get(MetadataKeys.brokerIncarnation(1))));
        assertEquals(List.of(new Replica(1, 11), TWO), state(plan).isr());
    }

    @Test
    void shouldContinueAReassignment() {
        Inventory behind = broker(2, log(40, 40, FIRST));
        saved = Optional.of(new ReplicaMetadata(TOPIC, STATE.withReplicas(List.of(1, 2), List.of(3, 1), ONE)));

        Plan plan = plan(broker(1, log(50, 50, FIRST)), behind, broker(3));

        assertEquals(List.of(3, 1), state(plan).target());
        assertEquals(List.of(), plan.risks());
    }

    @Test
    void shouldFollowLogsThatMovedAfterTheBackup() {
        saved = Optional.empty();
        store.put(STATE_KEY, MetadataJson.encode(STATE));

        Plan plan = plan(broker(1), broker(2, log(50, 50, FIRST)), broker(3, log(50, 50, FIRST)));

        assertEquals(List.of(2, 3), state(plan).assignment());
        assertEquals(List.of(), plan.risks());
    }

    @Test
    void shouldNeedConsentOnlyForAMissingBrokerThatHasReplicas() {
        store.put(MetadataKeys.brokerIncarnation(2), MetadataJson.encodeNumber(1));
        store.put(MetadataKeys.brokerIncarnation(9), MetadataJson.encodeNumber(4));
        Inventory[] both = {broker(1, log(50, 50, FIRST)), broker(2, log(50, 50, FIRST))};
        assertEquals(List.of(), plan(both).risks());
        assertTrue(plan(both).warnings().toString().contains("broker 9"));
        assertTrue(plan(both[0]).risks().get(0).startsWith("broker 2 has no current"));

        store.put(MetadataKeys.drain(9), MetadataJson.encodeNumber(4));
        assertEquals(List.of(), plan(both).warnings());
        assertTrue(plan(both).values().containsKey(MetadataKeys.drain(9)));
    }

    @Test
    void shouldDropDeletedTopicsAndRestoredAdminRequests() {
        store.put(MetadataKeys.topic("t"), MetadataJson.encode(TOPIC));
        store.put(STATE_KEY, MetadataJson.encode(STATE));
        store.put(MetadataKeys.DELETE_TOPICS.child("u"), new byte[0]);

        assertTrue(Collections.disjoint(
                store.keySet(), plan(broker(1), broker(2)).values().keySet()));
    }

    @Test
    void shouldLetTheOperatorChooseBetweenTwoTopicsOfOneName() {
        UUID oldId = new UUID(2, 2);
        Inventory current = broker(1, log(50, 50, FIRST));
        Inventory old = broker(
                3,
                new LogSummary(
                        "t", new PartitionId(oldId, 0), List.of(FIRST), 99, 99, "", Optional.empty(), List.of()));
        assertTrue(plan(current, old).conflicts().get(0).startsWith("two topics have one name"));

        deletedTopics.add(oldId);
        store.putAll(plan(current, old).values());
        deletedTopics.clear();
        assertEquals(List.of(ONE), state(plan(current, old)).isr());
    }

    @Test
    void shouldPlanTheSameAfterAnyPartOfThePlanWasWritten() {
        Inventory[] brokers = {broker(1, log(40, 40, FIRST)), broker(2, log(50, 40, FIRST))};
        Plan first = plan(brokers);
        // The write that removes the fence stores this key.
        first.values().remove(MetadataKeys.CONTROLLER_EPOCH);
        new TreeMap<>(first.values()).forEach((key, value) -> {
            store.put(key, value);
            assertEquals(first.partitions(), plan(brokers).partitions());
        });
    }

    @Test
    void shouldFindThatOneEpochBeganAtTwoOffsets() {
        Plan plan = plan(
                broker(1, log(90, 90, FIRST, new EpochStart(1, 60))),
                broker(2, log(50, 50, FIRST, new EpochStart(1, 40))));

        assertEquals(40, state(plan).loss().fromOffset());
        assertEquals(List.of(ONE), state(plan).isr());
        assertTrue(plan.values().containsKey(MetadataKeys.divergedLogs(2, INCARNATION)));
    }

    @Test
    void shouldFindOtherRecordsInLogsWithTheSameEpochsAndEnd() {
        samples = List.of(new Inventory.Sample(40, 1), new Inventory.Sample(49, 2));
        Inventory one = broker(1, log(50, 50, FIRST, new EpochStart(1, 40)));
        samples = List.of(new Inventory.Sample(40, 1), new Inventory.Sample(49, 3));
        Plan plan = plan(one, broker(2, log(50, 50, FIRST, new EpochStart(1, 40))));

        assertEquals(1, plan.risks().size());
        assertEquals(List.of(ONE), state(plan).isr());
    }

    @Test
    void shouldNeedConsentIfOneSideOfASplitHasDeletedTheEvidence() {
        PartitionState alone = STATE.withMinIsr(1).withLeader(TWO, List.of(TWO), List.of());
        store.put(STATE_KEY, MetadataJson.encode(alone));
        samples = List.of(new Inventory.Sample(0, 1));
        Inventory first = broker(1, log(3, 3, new EpochStart(1, 0)));
        assertEquals(
                List.of(),
                plan(first, broker(2, log(5, 5, new EpochStart(1, 0)))).risks());
        samples = List.of();

        assertEquals(
                1,
                plan(first, broker(2, log(5, 5, new EpochStart(1, 3)))).risks().size());
        assertEquals(1, plan(first, broker(2, log(3, 3))).risks().size());
    }

    @Test
    void shouldKeepItsChoiceInASecondRebuild() {
        Inventory[] sides = {broker(1, log(90, 90, FIRST)), broker(2, log(45, 45, FIRST, new EpochStart(3, 40)))};
        store.putAll(plan(sides).values());

        assertEquals(List.of(ONE), state(plan(sides)).isr());
        assertTrue(plan(sides).values().containsKey(MetadataKeys.divergedLogs(2, INCARNATION)));
    }

    @Test
    void shouldNotTakeRetentionForADivergence() {
        Plan plan = plan(
                broker(1, log(90, 90, new EpochStart(3, 70))), broker(2, log(90, 90, FIRST, new EpochStart(3, 40))));

        assertEquals(List.of(ONE, TWO), state(plan).isr());
    }

    /** A comparison of each epoch with every other one would take hours. */
    @Test
    @Tag("slow")
    void shouldCompareLogsWithManyEpochs() {
        EpochStart[] epochs =
                IntStream.range(0, 200_000).mapToObj(i -> new EpochStart(i, i)).toArray(EpochStart[]::new);

        Plan plan =
                repair(running(1, List.of(), log(200_000, 0, epochs)), running(2, List.of(), log(200_000, 0, epochs)));

        assertEquals(List.of(ONE, TWO), state(plan).isr());
    }

    @Test
    void shouldKeepATopicWhoseDirectoriesAPowerFailureMayHaveRemoved() {
        store.put(MetadataKeys.topic("t"), MetadataJson.encode(TOPIC));
        store.put(STATE_KEY, MetadataJson.encode(STATE));
        condition = Condition.UNFLUSHED_LOST;

        assertEquals(0, state(plan(broker(1), broker(2))).loss().fromOffset());
    }

    @Test
    void shouldWaitForAnAbsentBrokerIfAReporterCannotHoldPartitions() {
        assertEquals(
                Plan.Wait.BRIEFLY,
                repair(running(1, List.of(), log(9, 9, FIRST))).awaits());
        knowsHolds = false;
        assertEquals(
                Plan.Wait.INDEFINITELY,
                repair(running(1, List.of(), log(9, 9, FIRST))).awaits());
    }

    @Test
    void shouldDropTheTailOfAFormerLeaderOnlyIfTheAbsentReplicaCannotShareIt() {
        PartitionState three =
                PartitionState.initial(List.of(1, 2, 3), List.of(TWO, new Replica(3, 1)), 2, Durability.REPLICATED, 1);
        saved = Optional.of(new ReplicaMetadata(TOPIC, three));
        Inventory former = running(1, List.of(), log(45, 40, FIRST));
        EpochStart next = new EpochStart(1, 40);

        assertEquals(
                List.of(TWO),
                state(repair(former, running(2, List.of(), log(50, 50, FIRST, next))))
                        .isr());
        assertTrue(state(repair(former, running(2, List.of(), log(50, 40, FIRST, next))))
                .repair()
                .isSplit());
    }

    @Test
    void shouldIgnoreTheDeletionsOfABrokerThatHasMissedARebuild() {
        Inventory witness = new Inventory(
                "cluster",
                3,
                1,
                condition,
                7,
                List.of(),
                List.of(),
                List.of(),
                List.of(ID.topicId()),
                Optional.empty());
        Inventory rebuilt = new Inventory(
                "cluster", 2, 1, condition, 100_007, List.of(), List.of(), List.of(), List.of(), Optional.empty());
        Inventory holder = broker(1, log(9, 9, FIRST));

        assertTrue(plan(holder, witness).values().containsKey(MetadataKeys.tombstone(ID.topicId())));
        assertTrue(plan(holder, witness, rebuilt).values().containsKey(STATE_KEY));
    }

    private Plan repair(Inventory... inventories) {
        return RebuildPlanner.repair(List.of(inventories), store, Map.of(), 0);
    }

    private LogSummary log(long end, long highWatermark, EpochStart... epochs) {
        return new LogSummary("t", ID, List.of(epochs), end, highWatermark, "", saved, samples);
    }

    private Inventory broker(int id, LogSummary... logs) {
        Inventory inventory = new Inventory(
                "cluster",
                id,
                INCARNATION,
                condition,
                7,
                List.of(logs),
                List.of(),
                List.of(),
                List.of(),
                Optional.empty());
        assertEquals(inventory, InventoryJson.decompress("key", InventoryJson.compress(inventory)));
        assertEquals(inventory, InventoryJson.decode(InventoryJson.encode(inventory)));
        return inventory;
    }

    private Inventory running(int id, List<Replica> seen, LogSummary log) {
        Inventory.Memory memory = new Inventory.Memory(seen, 1, 1, true, knowsHolds);
        return new Inventory(
                "cluster",
                id,
                INCARNATION,
                condition,
                7,
                List.of(log),
                List.of(),
                List.of(),
                List.of(),
                Optional.of(memory));
    }

    private Plan plan(Inventory... inventories) {
        return RebuildPlanner.plan(List.of(inventories), store, lostBrokers, deletedTopics, 0);
    }

    private static PartitionState state(Plan plan) {
        return MetadataJson.decodePartition(
                "state", Objects.requireNonNull(plan.values().get(STATE_KEY)));
    }
}
