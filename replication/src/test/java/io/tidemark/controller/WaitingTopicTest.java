package io.tidemark.controller;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metadata.image.GrowthScope;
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
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** R41: brokers 1 and 2 have repaired the store, and broker 3 is absent. */
class WaitingTopicTest {
    private static final UUID ID = new UUID(1, 2);
    private static final Replica ONE = new Replica(1, 1);
    private static final AlterTopic ALTER = TopicRequests.alter("t", Map.of("retention.bytes", "1000"));

    private static final int REPAIRED = 100_005;

    private final RecordedControl out = new RecordedControl();

    static Stream<List<PartitionState>> unreported() {
        PartitionState withoutLog = Fixtures.held(on(3, 1)).withLostReplica(1);
        return Stream.of(
                List.of(Fixtures.held(on(3))),
                List.of(withoutLog),
                List.of(repaired(3, List.of())),
                List.of(Fixtures.held(on(3)), withoutLog.withUncleanLeader(ONE)),
                // Release 0.8 has added the second partition after the repair.
                List.of(Fixtures.held(on(3)), on(1)));
    }

    static Stream<List<PartitionState>> changeable() {
        return Stream.of(
                List.of(on(3)),
                List.of(Fixtures.held(on(3, 1))),
                List.of(Fixtures.held(on(3)), Fixtures.held(on(1))),
                List.of(Fixtures.held(on(3)), repaired(1, List.of(ONE))),
                List.of(Fixtures.held(on(3, 1)).withLostReplica(1).withUncleanLeader(ONE)));
    }

    @ParameterizedTest
    @MethodSource("unreported")
    void shouldRejectEveryChange(List<PartitionState> states) {
        ControllerCore core = started(states);

        core.admin(1, ALTER);
        core.admin(2, new AddPartitions("t", 3, Placement.SPREAD, List.of()));

        assertTrue(rejection(1).contains("topic=t, absentBrokers=[3]; start any stopped broker"), rejection(1));
        assertEquals(rejection(1), rejection(2));
        assertEquals(List.of(), out.creations);
    }

    @ParameterizedTest
    @MethodSource("changeable")
    void shouldChangeATopicThatIsReportedOrDoesNotWait(List<PartitionState> states) {
        started(states).admin(1, ALTER);

        assertEquals(REPAIRED, out.creations.get(0).basisRevision());
    }

    // Broker 1 has reported a copy that is older than the store's, so the repair has added no margin.
    @Test
    void shouldRejectAChangeOfSettingsThatNoReportConfirms() {
        started(List.of(Fixtures.held(on(3)), repaired(1, List.of(ONE))), 5).admin(1, ALTER);

        assertTrue(rejection(1).contains("absentBrokers=[3]"), rejection(1));
    }

    @Test
    void shouldRaiseTheRemainderOfTheRevisionOnlyForRetention() {
        ControllerCore core = started(List.of(Fixtures.held(on(3, 1))));

        core.admin(1, TopicRequests.alter("t", Map.of("segment.ms", "1000")));
        core.onTopicStored(1, List.of());
        core.admin(2, ALTER);

        assertEquals(300_005, out.creations.get(0).topic().revision());
        assertEquals(501_005, out.creations.get(1).topic().revision());
    }

    @Test
    void shouldNameTheWaysToEndTheWait() {
        started(List.of(Fixtures.held(on(3)))).admin(1, ALTER);

        assertEquals(
                "the topic cannot change until one of its replicas has reported current settings to the repair of the"
                        + " metadata, because the stored ones may be out of date: topic=t, absentBrokers=[3]; start any"
                        + " stopped broker. If none will return, accept the loss with `tidemark metadata rebuild --live"
                        + " --to URI --lost-broker 3 --accept-data-loss`, and replace its disk. Try again when every"
                        + " partition has a leader. You can also delete the topic",
                rejection(1));
    }

    @Test
    void shouldAnswerRequestsThatChangeNothingAndDeleteTheTopic() {
        ControllerCore core = started(List.of(Fixtures.held(on(3))));

        core.admin(1, TopicRequests.alter("t", Map.of("retention.bytes", "")));
        core.admin(2, new AddPartitions("t", 1, Placement.SPREAD, List.of()));
        core.admin(3, new DeleteTopic("t", Optional.empty()));
        core.onTopicDeleted(3);

        assertInstanceOf(AdminResult.NoChange.class, out.replies.get(1L));
        assertInstanceOf(AdminResult.NoChange.class, out.replies.get(2L));
        assertInstanceOf(AdminResult.Done.class, out.replies.get(3L));
    }

    // The reassignment would otherwise first take the partition out of the topic's growth scope.
    @Test
    void shouldReassignAfterConsentWithoutChangingTheTopic() {
        ControllerCore core = started(List.of(repaired(3, List.of())));

        core.admin(
                1,
                new PartitionChanges(
                        PartitionChanges.Kind.REASSIGN, List.of(new PartitionChanges.Target("t", 0, List.of(1)))));
        core.tick(0);

        assertEquals(List.of(), out.creations);
        assertEquals(List.of(1), out.writes.get(0).state().target());
    }

    private String rejection(long requestId) {
        return assertInstanceOf(AdminResult.Rejected.class, out.replies.get(requestId))
                .message();
    }

    private ControllerCore started(List<PartitionState> states) {
        return started(states, REPAIRED);
    }

    private ControllerCore started(List<PartitionState> states, int revision) {
        var image = ClusterImage.empty("c").toBuilder()
                .brokers(Map.of(1, Fixtures.broker(1, 1, 1), 2, Fixtures.broker(2, 1, 1)))
                .topic(new TopicState("t", ID, states.size(), 1, 1, Durability.REPLICATED)
                        .scoped(GrowthScope.ALL)
                        .withRevision(revision));
        for (int i = 0; i < states.size(); i++) {
            image.partition(new PartitionId(ID, i), new VersionedState(states.get(i), new StateVersion(1, 1, 1)));
        }
        ControllerCore core = new ControllerCore(7, ControllerSettings.DEFAULT, new Random(1), out, true);
        core.start(image.build());
        return core;
    }

    private static PartitionState on(Integer... brokers) {
        List<Replica> isr =
                Arrays.stream(brokers).map(broker -> new Replica(broker, 1)).toList();
        return PartitionState.initial(List.of(brokers), isr, 1, Durability.REPLICATED, 1);
    }

    /** The ISR is empty if an operator has accepted the loss of the only log. */
    private static PartitionState repaired(int broker, List<Replica> isr) {
        return new PartitionState(
                List.of(broker),
                List.of(),
                List.of(),
                Replica.NONE,
                100_000,
                100_000,
                isr,
                List.of(),
                1,
                Durability.REPLICATED,
                1,
                List.of(),
                isr.isEmpty() ? new RecordLoss(100_000, 0) : RecordLoss.NONE,
                Replica.NONE,
                AcceptedRecords.NONE,
                RepairOutcome.NONE);
    }
}
