package io.tidemark.sim;

import static io.tidemark.sim.Checks.assertEquals;
import static io.tidemark.sim.Checks.assertTrue;
import static io.tidemark.sim.CorruptionScenarios.OFFSET_BYTE;
import static io.tidemark.sim.CorruptionScenarios.closeSegment;
import static io.tidemark.sim.CorruptionScenarios.log;
import static io.tidemark.sim.Scenario.SECOND_NS;

import io.tidemark.log.Log;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The scenarios on the subject of {@link CorruptionScenarios} that no mutant needs. */
@ExtendWith(ScenarioExtension.class)
final class CorruptionScenariosTest {
    // D-03: the same on the way to a consumer.
    @Test
    void shouldNotDeliverABatchWhoseBaseOffsetChangedInTransit(Scenario scenario) {
        scenario.commit(30);
        scenario.await("all is read", () -> scenario.client.positionOf(0) == 30);
        scenario.cluster.network().changeBit(scenario.leader().machine.host, scenario.client.machine.host, OFFSET_BYTE);
        assertTrue(scenario.client.seekBack(0, 10));
        scenario.await("all is read again", () -> scenario.client.positionOf(0) == 30);
    }

    // ST-34: an empty follower needs a batch that is corrupt on the leader.
    @Test
    void shouldFailOverWhenAFollowerFetchesACorruptBatch(Scenario scenario) {
        SimBroker leader = scenario.leader();
        SimBroker follower = scenario.replica(0, leader);
        scenario.commit(30);
        scenario.corrupt(leader, 10);
        scenario.replaceDisk(follower);
        scenario.awaitOtherLeader(leader);
        scenario.awaitInSync(leader, true);
        scenario.awaitInSync(follower, true);
    }

    // D-03: the scrubber finds corruption on a follower, which fetches the log again.
    @Test
    void shouldDetectCorruptionInUnreadData(Scenario scenario) {
        SimBroker follower = scenario.replica(0, scenario.leader());
        Log before = log(scenario, follower);
        closeSegment(scenario, follower);
        scenario.corrupt(follower, 10);
        scenario.await("the end of its role", () -> scenario.log(follower).role.equals("NONE"));
        scenario.commit(1);
        scenario.await("a new log", () -> !before.equals(scenario.log(follower).log));
        scenario.awaitInSync(follower, true);
    }

    //
    @Test
    @Setup(partitions = 4)
    void shouldKeepTheOtherPartitionsOfACorruptLeader(Scenario scenario) {
        SimBroker leader = scenario.leader();
        closeSegment(scenario, leader);
        List<SeenRecord> before = otherStates(scenario);
        SeenBroker registration = scenario.cluster.oracle().lastIncarnation(leader.id);

        scenario.corrupt(leader, 10);
        scenario.awaitOtherLeader(leader);
        scenario.awaitInSync(leader, true);

        assertEquals(before, otherStates(scenario));
        assertEquals(registration, scenario.cluster.oracle().lastIncarnation(leader.id));
    }

    // I-12: the process and the controller die before the mark has reached the coordination store.
    @Test
    @Setup(partitions = 2, minIsr = 1)
    @Tag("slow")
    void shouldMarkALogThatFailedJustBeforeACrash(Scenario scenario) {
        SimBroker a = scenario.leader();
        SimBroker b = scenario.replica(0, a);
        closeSegment(scenario, a);
        SimCoordination writes = scenario.process(a).coordination;
        writes.holdRecords();
        scenario.corrupt(a, 10);
        scenario.await("the mark is in flight", () -> writes.heldCommits() > 0);
        scenario.runFor(SECOND_NS);
        scenario.cluster.brokers().forEach(scenario::kill);
        assertTrue(scenario.record().entryOf(a.id) > 0);

        scenario.restart(a);
        assertEquals(0, scenario.record().entryOf(a.id));
        scenario.await(
                "it leads the other partition",
                () -> scenario.cluster.oracle().mirror(a.id, 1).role.equals("LEADER"));
        scenario.restart(b);
        scenario.awaitLeader(b);
    }

    // the election of the corrupt log would drop the intact replicas from the ISR.
    @Test
    @Setup(minIsr = 1, fsynced = true)
    @Tag("slow")
    void shouldNotElectALogThatRecoveryHasFoundCorrupt(Scenario scenario) {
        SimBroker a = scenario.leader();
        SimBroker b = scenario.replica(0, a);
        scenario.commit(30);
        scenario.runFor(120 * SECOND_NS);
        scenario.cluster.brokers().forEach(scenario::kill);
        scenario.corrupt(a, 10);

        scenario.restart(a);
        scenario.runFor(20 * SECOND_NS);
        scenario.restart(b);

        scenario.awaitLeader(b);
        scenario.awaitInSync(a, true);
    }

    private static List<SeenRecord> otherStates(Scenario scenario) {
        return scenario.cluster.oracle().models().values().stream()
                .skip(1)
                .map(model -> model.record)
                .toList();
    }

    // D-04, FSYNCED: the last complete copy is corrupt. Its broker keeps running, and refetches the log after an
    // operator's unclean election.
    @Test
    @Setup(minIsr = 1, fsynced = true)
    @Tag("slow")
    void shouldRequireAnUncleanElectionWhenTheLastCompleteReplicaIsCorrupt(Scenario scenario) {
        SimBroker a = scenario.leader();
        SimBroker b = scenario.replica(0, a);
        SimBroker c = scenario.replica(0, a, b);
        scenario.commit(30);
        scenario.runFor(120 * SECOND_NS);
        scenario.kill(b);
        scenario.kill(c);
        scenario.awaitInSync(b, false);
        scenario.awaitInSync(c, false);
        scenario.kill(a);
        scenario.corrupt(a, 10);
        scenario.restart(a);
        scenario.start(b);
        scenario.start(c);
        scenario.runFor(30 * SECOND_NS);
        assertEquals(a.id, scenario.record().leader().broker());

        var unused = scenario.client.client().electUnclean(SimClient.TOPIC);
        scenario.awaitOtherLeader(a);
        scenario.awaitInSync(a, true);
        assertEquals(30, scenario.log(a).end());
    }

    // I-02, K-05: the broker's cached partition state does not yet show that it has rejoined the ISR.
    @Test
    @Setup(brokers = 4)
    void shouldReadThePartitionStateBeforeReplacingACorruptLog(Scenario scenario) {
        SimBroker controller = scenario.awaitFreeController();
        SimBroker a = scenario.leader();
        SimBroker b = scenario.replica(0, a);
        SimBroker c = scenario.replica(0, a, b);
        closeSegment(scenario, b);
        scenario.cut(a, b);
        scenario.appendAtLeader();
        scenario.awaitInSync(b, false);
        scenario.runFor(SECOND_NS);
        scenario.cut(controller, b);
        scenario.heal(a, b);
        scenario.awaitInSync(b, true);
        scenario.kill(c);
        scenario.awaitInSync(c, false);
        scenario.corrupt(b, 10);
        scenario.await("the end of its role", () -> scenario.log(b).role.equals("NONE"));
        scenario.cut(a, b);
        scenario.runFor(5 * SECOND_NS);
        scenario.kill(a);
        scenario.heal(controller, b);
        scenario.runFor(20 * SECOND_NS);
        scenario.heal(a, b);
        scenario.restart(a);
    }
}
