package io.tidemark.controller;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metadata.image.TopicConfig;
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
import java.util.UUID;
import org.junit.jupiter.api.Test;

class TopicAlterationTest {
    private static final UUID ID = new UUID(1, 2);
    private static final TopicState TOPIC = new TopicState("t", ID, 2, 3, 2, Durability.REPLICATED);
    private static final PartitionId P0 = new PartitionId(ID, 0);
    private static final PartitionId P1 = new PartitionId(ID, 1);
    private static final Replica ONE = new Replica(1, 1);
    private static final Replica TWO = new Replica(2, 1);
    private static final Replica THREE = new Replica(3, 1);
    private static final PartitionState WHOLE =
            PartitionState.initial(List.of(1, 2, 3), List.of(ONE, TWO, THREE), 2, Durability.REPLICATED, 1);
    private static final PartitionState ALONE = WHOLE.withIsr(List.of(ONE), List.of(TWO));
    private static final StateVersion V1 = new StateVersion(1, 1, 1);

    private final RecordedControl out = new RecordedControl();

    private ControllerCore started(TopicState topic) {
        ControllerCore core = new ControllerCore(7, ControllerSettings.DEFAULT, new Random(1), out, true);
        core.start(ClusterImage.empty("c").toBuilder()
                .brokers(Map.of(1, Fixtures.broker(1, 1, 1), 2, Fixtures.broker(2, 1, 1), 3, Fixtures.broker(3, 1, 1)))
                .topic(topic)
                .partition(P0, new VersionedState(WHOLE, V1))
                .partition(P1, new VersionedState(ALONE, V1))
                .build());
        return core;
    }

    private static AlterTopic set(String name, String value) {
        return TopicRequests.alter("t", Map.of(name, value));
    }

    // Each partition gets a new leader epoch, because earlier fetches did not imply an fsync. Only its leader completes
    // the change to FSYNCED.
    @Test
    void shouldChangeTheDurabilityOfEachPartition() {
        ControllerCore core = started(TOPIC);
        core.admin(1, set("durability", "fsynced"));
        assertEquals(Durability.FSYNCED, out.creations.get(0).topic().durability());
        core.onTopicStored(1, List.of());

        assertEquals(2, out.writes.size());
        PartitionState next = out.writes.get(0).state();
        assertEquals(Durability.FSYNCING, next.durability());
        assertEquals(WHOLE.leader(), next.leader());
        assertEquals(WHOLE.isr(), next.isr());
        assertEquals(WHOLE.leaderEpoch() + 1, next.leaderEpoch());
        core.onWriteCommitted(P0, next, new StateVersion(1, 2, 2));
        assertEquals(2, out.writes.size());

        core.admin(2, set("durability", "replicated"));
        core.onTopicStored(2, List.of());
        assertEquals(3, out.writes.size());
        assertEquals(Durability.REPLICATED, out.writes.get(2).state().durability());
        assertEquals(WHOLE.leaderEpoch() + 2, out.writes.get(2).state().leaderEpoch());
    }

    // Durability determines which replicas can replace a dead leader.
    @Test
    void shouldNotChangeTheDurabilityOfAPartitionWithoutALeader() {
        ControllerCore core = started(TOPIC);
        core.onBrokers(Map.of());
        core.admin(1, set("durability", "FSYNCED"));
        core.onTopicStored(1, List.of());
        assertEquals(List.of(), out.writes);

        core.onBrokers(Map.of(1, Fixtures.broker(1, 1, 1)));
        assertEquals(Durability.FSYNCING, out.writes.get(0).state().durability());
    }

    // The transitional FSYNCING value cannot be requested.
    @Test
    void shouldRejectAnUnknownDurability() {
        ControllerCore core = started(TOPIC);
        core.admin(1, set("durability", "FSYNCING"));
        assertEquals(
                new AdminResult.Rejected(
                        "unknown durability: topic=t, durability=FSYNCING; expected one of" + " [REPLICATED, FSYNCED]"),
                out.reply(1));
    }

    // Retention is in the topic's record alone: one write, and the brokers are told.
    @Test
    void shouldStoreRetentionWithoutTouchingPartitions() {
        ControllerCore core = started(TOPIC);
        core.admin(1, set("retention.ms", "60000"));
        TopicState wanted = TOPIC.with(2, Durability.REPLICATED, new TopicConfig(Map.of("retention.ms", "60000")));
        assertEquals(wanted, out.creations.get(0).topic());
        assertEquals(List.of(), out.creations.get(0).states());

        core.onTopicStored(1, List.of());

        assertEquals(new AdminResult.Done(wanted), out.reply(1));
        assertEquals(List.of(wanted), out.publishedTopics);
        assertEquals(List.of(), out.writes);
        core.admin(2, set("retention.ms", ""));
        assertEquals(TopicConfig.DEFAULT, out.creations.get(1).topic().config());
    }

    // The minimum changes by a conditional write per partition, which recomputes the ELR; the leader epoch stays.
    @Test
    void shouldWriteTheMinIsrIntoEachPartitionStateAndRecomputeTheElr() {
        ControllerCore core = started(TOPIC);
        core.admin(1, set("min.isr", "1"));
        assertEquals(List.of(), out.writes);
        core.onTopicStored(1, List.of());

        assertEquals(2, out.writes.size());
        PartitionState whole = out.writes.get(0).state();
        PartitionState alone = out.writes.get(1).state();
        assertEquals(WHOLE.withMinIsr(1).withControllerEpoch(7), whole);
        assertEquals(WHOLE.leaderEpoch(), whole.leaderEpoch());
        assertEquals(WHOLE.partitionEpoch() + 1, whole.partitionEpoch());
        assertEquals(List.of(), alone.elr());
        assertEquals(1, alone.minIsr());
        core.onWriteCommitted(P0, whole, new StateVersion(1, 2, 2));
        core.onWriteCommitted(P1, alone, new StateVersion(1, 3, 2));
        assertEquals(2, out.writes.size());
    }

    // The new minimum exceeds the ISR size.
    @Test
    void shouldKeepTheElrWhenTheMinimumIsRaised() {
        assertEquals(List.of(TWO), ALONE.withMinIsr(3).elr());
        assertEquals(3, ALONE.withMinIsr(3).minIsr());
    }

    // C-02: a controller that died between the topic's write and those of its partitions; the next one ends the job.
    @Test
    void shouldEndAnAlterationThatItsPredecessorBegan() {
        started(TOPIC.with(3, Durability.REPLICATED, TopicConfig.DEFAULT));
        assertEquals(2, out.writes.size());
        out.writes.forEach(write -> assertEquals(3, write.state().minIsr()));
    }

    @Test
    void shouldWriteTheMinimumAgainWhenTheLeaderWasFaster() {
        ControllerCore core = started(TOPIC);
        core.admin(1, set("min.isr", "3"));
        core.onTopicStored(1, List.of());
        core.onWriteConflict(P0);
        PartitionState changed = WHOLE.withIsr(List.of(ONE, TWO), List.of());
        core.onPartitionState(P0, changed, new StateVersion(1, 5, 5));
        assertEquals(changed.withMinIsr(3).withControllerEpoch(7), out.lastState());
    }

    @Test
    void shouldRejectInvalidSettings() {
        ControllerCore core = started(TOPIC);
        assertRejected(core, 1, set("min.isr", "4"), "min.isr='4'; choose 1 to 3");
        assertRejected(core, 2, set("min.isr", ""), "min.isr=''");
        assertRejected(core, 3, set("min.isr", "many"), "min.isr='many'");
        assertRejected(core, 4, set("retention.ms", "-2"), "retention.ms=-2; choose -1 or more");
        assertRejected(core, 5, set("retention.bytes", "1.5"), "retention.bytes=1.5, topic=t");
        assertRejected(core, 6, set("colour", "1"), "setting=colour; expected one of [durability, min.isr, cleanup.");
        core.admin(7, set("min.isr", "2"));
        assertTrue(out.reply(7) instanceof AdminResult.NoChange, out.reply(7).toString());
        core.admin(8, TopicRequests.alter("absent", Map.of("min.isr", "1")));
        assertTrue(out.reply(8) instanceof AdminResult.Unknown, out.reply(8).toString());
        core.admin(9, set("min.isr", "1"));
        core.admin(10, set("min.isr", "3"));
        assertTrue(out.reply(10) instanceof AdminResult.Busy, out.reply(10).toString());
    }

    @Test
    void shouldRejectInvalidCompactionSettings() {
        ControllerCore core = started(TOPIC);
        assertRejected(core, 1, set("cleanup.policy", "compact,"), "cleanup.policy=compact,; choose");
        assertRejected(core, 2, set("segment.bytes", "-1"), "segment.bytes=-1; choose 14 to");
        assertRejected(core, 3, set("segment.ms", "0"), "segment.ms=0; choose 1 or more");
        assertRejected(core, 4, set("min.cleanable.dirty.ratio", "NaN"), "ratio=NaN; choose a number from 0 to 1");
        assertRejected(core, 5, set("delete.retention.ms", "-1"), "delete.retention.ms=-1; choose 0 or more");
        core.admin(6, set("cleanup.policy", "delete, compact"));
        assertEquals(
                Map.of("cleanup.policy", "compact,delete"),
                out.creations.get(0).topic().config().toMap());
    }

    @Test
    void shouldKeepKafkasNamesConsistentWithTidemarks() {
        TopicState topic = altered(TOPIC, Map.of("min.insync.replicas", "5", "flush.messages", "1000"));
        assertEquals(5, topic.minIsr());
        assertEquals(Durability.FSYNCED, topic.durability());
        assertEquals(
                Map.of("min.insync.replicas", "5", "flush.messages", "1000"),
                topic.config().asSet());
        assertEquals(topic, altered(topic, Map.of("colour", "")));

        assertEquals(
                topic.with(2, Durability.FSYNCED, TopicConfig.DEFAULT),
                altered(topic, Map.of("min.insync.replicas", "", "flush.messages", "")));
        assertEquals(
                topic.with(2, Durability.REPLICATED, TopicConfig.DEFAULT),
                altered(topic, Map.of("min.isr", "2", "durability", "replicated")));
    }

    @Test
    void shouldResetTheDurabilityToFsynced() {
        assertEquals(
                Durability.FSYNCED, altered(TOPIC, Map.of("durability", "")).durability());
    }

    @Test
    void shouldKeepEitherDurabilityWhenAToolCopiesOrResetsKafkasDefault() {
        for (Durability durability : List.of(Durability.REPLICATED, Durability.FSYNCED)) {
            TopicState topic = TOPIC.with(2, durability, TopicConfig.DEFAULT);
            for (String count : List.of("", "" + Integer.MAX_VALUE, "" + Long.MAX_VALUE)) {
                assertEquals(
                        durability,
                        altered(topic, Map.of("flush.messages", count)).durability());
            }
        }
    }

    private static TopicState altered(TopicState topic, Map<String, String> changes) {
        TopicDefaults defaults = new TopicDefaults(1, 1, 2, TopicConfig.DEFAULT, Map.of());
        return TopicAlteration.altered(topic, defaults.alteration(topic.name(), changes));
    }

    private void assertRejected(ControllerCore core, long requestId, ControllerRequest request, String part) {
        core.admin(requestId, request);
        String message = ((AdminResult.Rejected) out.reply(requestId)).message();
        assertTrue(message.contains(part), message);
        assertEquals(List.of(), out.creations);
    }
}
