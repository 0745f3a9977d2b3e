package io.tidemark.controller;

import static io.tidemark.controller.Fixtures.broker;
import static io.tidemark.controller.Fixtures.brokers;
import static io.tidemark.controller.Fixtures.leaving;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metadata.image.LogEnd;
import io.tidemark.metadata.image.TopicConfig;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.metadata.image.VersionedState;
import io.tidemark.partition.AcceptedRecords;
import io.tidemark.partition.Durability;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.RecordLoss;
import io.tidemark.partition.RepairOutcome;
import io.tidemark.partition.Replica;
import io.tidemark.partition.StateVersion;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Unclean elections with ISR=[1], R=3, minIsr=2 and a wait of 10 s. */
class UncleanElectionTest {
    private static final long SECOND_NS = 1_000_000_000L;
    private static final Replica A = new Replica(1, 10);
    private static final Replica B = new Replica(2, 20);
    private static final Replica C = new Replica(3, 30);
    private static final UUID TOPIC = new UUID(5, 6);
    private static final PartitionId P0 = new PartitionId(TOPIC, 0);
    private static final StateVersion V1 = new StateVersion(1, 1, 1);
    private static final StateVersion V2 = new StateVersion(1, 2, 2);
    private static final StateVersion V3 = new StateVersion(1, 3, 3);
    private static final PartitionState ALONE = Fixtures.state(A, List.of(A), List.of());
    private static final PartitionState WITH_ELR = Fixtures.state(A, List.of(A), List.of(C));
    private static final Map<String, String> ALLOWED = Map.of(TopicConfig.UNCLEAN_ELECTION, "true");
    private static final TopicState NEVER = new TopicState("t", TOPIC, 1, 3, 2, Durability.REPLICATED);
    private static final TopicState RATHER = NEVER.configured(TopicConfig.DEFAULT.with(ALLOWED));

    private final RecordedControl out = new RecordedControl();
    private final ControllerCore core = new ControllerCore(7, ControllerSettings.DEFAULT, new Random(1), out, true);

    private void start(TopicState topic, PartitionState state, BrokerRegistration... registered) {
        core.start(ClusterImage.empty("c").toBuilder()
                .brokers(brokers(registered))
                .topic(topic)
                .partition(P0, new VersionedState(state, V1))
                .build());
        core.tick(0);
    }

    // I-17: the only ISR member fails. After 10 s broker 2 leads and a loss is declared.
    @Test
    void shouldElectAnIncompleteReplicaAfterTheWait() {
        start(RATHER, ALONE, broker(1, 10, 10), broker(2, 20, 20), broker(3, 30, 30));
        core.onBrokers(brokers(broker(2, 20, 20), broker(3, 30, 30)));
        core.tick(SECOND_NS);
        core.tick(11 * SECOND_NS - 1);
        assertTrue(out.writes.isEmpty());

        core.tick(11 * SECOND_NS);

        PartitionState next = out.lastState();
        assertEquals(B, next.leader());
        assertEquals(List.of(B), next.isr());
        assertEquals(List.of(), next.elr());
        assertEquals(new RecordLoss(ALONE.leaderEpoch() + 1, -1), next.loss());
        assertEquals(next.loss().leaderEpoch(), next.leaderEpoch());
        assertTrue(next.lacksLossOffset());
        core.onWriteCommitted(P0, next, V2);
        core.tick(30 * SECOND_NS);
        assertEquals(1, out.writes.size());
    }

    // The default must not lose data silently by electing the first replica that returns.
    @Test
    void shouldStayOfflineForEverWhenTheTopicDoesNotAllowLoss() {
        start(NEVER, ALONE, broker(2, 20, 20), broker(3, 30, 30));
        for (int i = 0; i < 100; i++) {
            core.tick(i * 60L * SECOND_NS);
        }
        assertTrue(out.writes.isEmpty());
        assertEquals(ALONE, core.partition(P0).orElseThrow().state());
    }

    @Test
    void shouldLeaveAHeldPartitionToTheOperatorBecauseItsSettingsMayBeOutdated() {
        List<Replica> marked = List.of(new Replica(1, Replica.LOST), new Replica(2, Replica.LOST));
        PartitionState held = new PartitionState(
                List.of(1, 2),
                List.of(),
                List.of(),
                Replica.NONE,
                5,
                5,
                marked,
                List.of(),
                2,
                Durability.REPLICATED,
                6,
                List.of(),
                RecordLoss.NONE,
                Replica.NONE,
                AcceptedRecords.NONE,
                new RepairOutcome(-1, "held", false, List.of(), Optional.empty()));
        start(RATHER, held, broker(2, 20, 20));

        core.tick(60 * SECOND_NS);

        assertTrue(out.writes.isEmpty());
        String reason = OfflineReason.of(held, RATHER.config(), brokers(broker(2, 20, 20)));
        assertTrue(
                reason.startsWith(
                        "held; start brokers [1], and any other stopped broker. If a broker is gone for good, see"),
                reason);
        reason = OfflineReason.of(held, RATHER.config(), brokers(broker(1, 10, 10), broker(2, 20, 20)));
        assertTrue(reason.startsWith("held; start any stopped broker. Otherwise see"), reason);
    }

    // The member comes back during the wait: it leads, and nothing is lost. The next time the whole wait counts again.
    @Test
    void shouldElectTheMemberThatComesBackInTime() {
        start(RATHER, ALONE, broker(2, 20, 20));
        core.tick(9 * SECOND_NS);
        core.onBrokers(brokers(broker(1, 11, 10), broker(2, 20, 20)));

        PartitionState back = out.lastState();
        assertEquals(new Replica(1, 11), back.leader());
        assertEquals(RecordLoss.NONE, back.loss());
        core.onWriteCommitted(P0, back, V2);
        core.onBrokers(brokers(broker(2, 20, 20)));
        core.tick(12 * SECOND_NS);
        core.tick(21 * SECOND_NS);
        assertEquals(1, out.writes.size());
        core.tick(22 * SECOND_NS);
        assertEquals(2, out.writes.size());
    }

    // An eligible replica is as good as the ISR: it is waited for too, and leads without a loss.
    @Test
    void shouldWaitForTheEligibleToo() {
        start(RATHER, WITH_ELR, broker(1, 10, 10), broker(2, 20, 20));
        core.onBrokers(brokers(broker(2, 20, 20)));
        core.tick(SECOND_NS);
        core.onBrokers(brokers(broker(2, 20, 20), broker(3, 31, 30)));

        assertEquals(new Replica(3, 31), out.lastState().leader());
        assertEquals(RecordLoss.NONE, out.lastState().loss());
    }

    // I-12: no better candidate can appear, so there is no wait. Former ISR members are preferred.
    @Test
    void shouldSettleAtOnceWhenAllMembersAreBackAndNoneIsIntact() {
        start(RATHER, WITH_ELR, broker(2, 20, 20), broker(3, 31, 31));
        assertTrue(out.writes.isEmpty());
        core.onBrokers(brokers(broker(1, 12, 12), broker(2, 20, 20), broker(3, 31, 31)));
        core.onLogEnd(P0, new Replica(3, 31), new LogEnd(4, 50));
        assertTrue(out.writes.isEmpty());
        core.onLogEnd(P0, new Replica(1, 12), new LogEnd(4, 50));

        assertEquals(new Replica(1, 12), out.lastState().leader());
        assertEquals(new RecordLoss(5, -1), out.lastState().loss());
    }

    // I-12, default settings: once all members are back and have reported, the most complete log wins and a loss is
    // declared.
    @Test
    void shouldElectTheFarthestLogWhenAllMembersLostTheirPower() {
        PartitionState all = Fixtures.state(A, List.of(A, B, C), List.of());
        start(NEVER, all, broker(1, 11, 11, 1), broker(2, 21, 21, 1));
        core.onLogEnd(P0, new Replica(1, 11), new LogEnd(4, 90));
        core.onLogEnd(P0, new Replica(2, 21), new LogEnd(3, 400));
        for (int i = 0; i < 100; i++) {
            core.tick(i * 60L * SECOND_NS);
        }
        assertTrue(out.writes.isEmpty(), "one of them is missing");

        core.onBrokers(brokers(broker(1, 11, 11, 1), broker(2, 21, 21, 1), broker(3, 31, 31, 1)));
        assertTrue(out.writes.isEmpty(), "one of them has not told");
        assertTrue(out.asked.contains(new Replica(3, 31)));
        core.onLogEnd(P0, new Replica(3, 31), new LogEnd(4, 91));

        assertEquals(new Replica(3, 31), out.lastState().leader());
        assertEquals(List.of(new Replica(3, 31)), out.lastState().isr());
        assertEquals(new RecordLoss(5, -1), out.lastState().loss());
        assertEquals(1, out.writes.size());
    }

    // A replaced disk or restored directory may lack any record, so an operator must decide.
    @Test
    void shouldNotElectAutomaticallyWhenADiskWasReplaced() {
        PartitionState all = Fixtures.state(A, List.of(A, B), List.of());
        start(NEVER, all, broker(1, 11, 11, 1), broker(2, 21, 21, 21));
        core.onLogEnd(P0, new Replica(1, 11), new LogEnd(4, 90));
        core.onLogEnd(P0, new Replica(2, 21), new LogEnd(-1, 0));
        core.tick(60 * SECOND_NS);
        assertTrue(out.writes.isEmpty());

        core.admin(1, elect());
        assertEquals(new Replica(1, 11), out.lastState().leader());
    }

    // The election waits for the running replicas to report, up to the timeout.
    @Test
    void shouldElectTheFarthestLogForAnOperator() {
        start(NEVER, ALONE, broker(2, 20, 20), broker(3, 30, 30));
        core.admin(1, elect());
        core.onLogEnd(P0, B, new LogEnd(4, 10));
        assertTrue(out.writes.isEmpty());
        core.onLogEnd(P0, C, new LogEnd(4, 11));
        assertEquals(C, out.lastState().leader());
    }

    @Test
    void shouldNotWaitForeverForAReplicaThatDoesNotReport() {
        start(NEVER, ALONE, broker(2, 20, 20), broker(3, 30, 30));
        core.admin(1, elect());
        core.onLogEnd(P0, C, new LogEnd(4, 11));
        out.asked.clear();
        core.tick(SECOND_NS);
        assertEquals(Set.of(B), out.asked, "asked again");
        assertTrue(out.writes.isEmpty());
        core.tick(10 * SECOND_NS);
        assertEquals(C, out.lastState().leader());
    }

    // D-04: the only ISR member leads with a corrupt log. An operator can replace it without stopping it.
    @Test
    void shouldReplaceALeaderWhoseLogIsCorruptForAnOperator() {
        start(RATHER, ALONE, broker(1, 10, 10), broker(2, 20, 20), broker(3, 30, 30));
        core.tick(60 * SECOND_NS);
        assertTrue(out.writes.isEmpty());
        core.admin(1, elect());
        assertEquals(Set.of(A), out.asked, "only a usable leader is queried");

        core.onLogEnd(P0, A, LogEnd.CORRUPT);
        core.onLogEnd(P0, B, new LogEnd(4, 10));
        assertTrue(out.writes.isEmpty());
        core.onLogEnd(P0, C, new LogEnd(4, 11));

        assertEquals(C, out.lastState().leader());
        assertEquals(List.of(C), out.lastState().isr());
        assertEquals(new RecordLoss(5, -1), out.lastState().loss());
    }

    @Test
    void shouldKeepALeaderWhoseLogCanBeUsed() {
        start(NEVER, ALONE, broker(1, 10, 10), broker(2, 20, 20));
        core.admin(1, elect());
        core.onLogEnd(P0, A, new LogEnd(4, 10));

        assertEquals(
                "the partition has a leader: partition=t-0, leader=" + A + "; nothing was changed",
                ((AdminResult.Partitions) out.reply(1)).results().get(0).message());
        core.tick(60 * SECOND_NS);
        assertTrue(out.writes.isEmpty());
    }

    // Both members lost their power, and the log of one is also corrupt: it may have had more than the other.
    @Test
    void shouldNotElectAutomaticallyWhenALogIsCorrupt() {
        PartitionState both = Fixtures.state(A, List.of(A, B), List.of());
        start(NEVER, both, broker(1, 11, 11, 1), broker(2, 21, 21, 1));
        core.onLogEnd(P0, new Replica(1, 11), LogEnd.CORRUPT);
        core.onLogEnd(P0, new Replica(2, 21), new LogEnd(4, 90));
        core.tick(60 * SECOND_NS);
        assertTrue(out.writes.isEmpty());

        core.admin(1, elect());
        assertEquals(new Replica(2, 21), out.lastState().leader());
    }

    private static PartitionChanges elect() {
        return new PartitionChanges(
                PartitionChanges.Kind.ELECT_UNCLEAN, List.of(new PartitionChanges.Target("t", 0, List.of())));
    }

    @Test
    void shouldWaitForAMemberThatLeaves() {
        start(RATHER, WITH_ELR, broker(2, 20, 20), leaving(broker(3, 30, 30)), leaving(broker(1, 12, 12)));
        assertTrue(out.writes.isEmpty());
    }

    // When the wait is over and no replica runs, the first one that comes leads.
    @Test
    void shouldElectTheFirstReplicaThatComesAfterTheWait() {
        start(RATHER, ALONE);
        core.tick(20 * SECOND_NS);
        assertTrue(out.writes.isEmpty());
        core.onBrokers(brokers(broker(3, 30, 30)));
        core.tick(20 * SECOND_NS + 1);
        assertEquals(C, out.lastState().leader());
    }

    // The setting is changed while the partition is offline: it has waited already.
    @Test
    void shouldElectAfterTheTopicIsAltered() {
        start(NEVER, ALONE, broker(2, 20, 20));
        core.admin(1, TopicRequests.alter("t", ALLOWED));
        core.onTopicStored(1, List.of());
        core.tick(9 * SECOND_NS);
        assertTrue(out.writes.isEmpty());
        core.tick(10 * SECOND_NS);
        assertEquals(B, out.lastState().leader());

        core.onWriteConflict(P0);
        core.admin(2, TopicRequests.alter("t", Map.of(TopicConfig.UNCLEAN_ELECTION, "false")));
        core.onTopicStored(2, List.of());
        core.onPartitionState(P0, ALONE, V3);
        core.tick(90 * SECOND_NS);
        assertEquals(1, out.writes.size());
    }

    @Test
    void shouldDecideAgainAfterAConflict() {
        start(RATHER, ALONE, broker(2, 20, 20));
        core.tick(10 * SECOND_NS);
        core.onWriteConflict(P0);
        core.tick(11 * SECOND_NS);
        assertEquals(1, out.writes.size());
        core.onPartitionState(P0, ALONE.withMinIsr(1), V2);
        core.tick(12 * SECOND_NS);
        assertEquals(2, out.writes.size());
        assertEquals(V2, out.writes.get(1).expected());
    }

    // The leader is confirmed dead but still registered, and the ISR has no other member.
    @Test
    void shouldNotElectOnEvidenceAloneWhenTheLeaderIsAloneInTheIsr() {
        start(RATHER, ALONE, broker(1, 10, 10), broker(2, 20, 20), broker(3, 30, 30));
        core.onProcessDead(A, List.of(B, C));
        for (int i = 0; i < 60; i++) {
            core.tick(i * SECOND_NS);
        }
        assertTrue(out.writes.isEmpty());
    }

    // The same with an eligible replica: it leads when the registration has ended, and not before.
    @Test
    void shouldElectNoEligibleReplicaOnEvidenceAlone() {
        start(RATHER, WITH_ELR, broker(1, 10, 10), broker(2, 20, 20), broker(3, 30, 30));
        core.onProcessDead(A, List.of(B, C));
        core.tick(60 * SECOND_NS);
        assertTrue(out.writes.isEmpty());
        core.onBrokers(brokers(broker(2, 20, 20), broker(3, 30, 30)));
        assertEquals(C, out.lastState().leader());
        assertEquals(RecordLoss.NONE, out.lastState().loss());
    }

    @Test
    void shouldRejectANonBooleanValue() {
        start(NEVER, ALONE, broker(1, 10, 10));
        core.admin(1, TopicRequests.alter("t", Map.of(TopicConfig.UNCLEAN_ELECTION, "yes")));
        assertEquals(
                new AdminResult.Rejected(
                        "a setting must be true or false: unclean.leader.election.enable=yes, topic=t"),
                out.reply(1));
    }
}
