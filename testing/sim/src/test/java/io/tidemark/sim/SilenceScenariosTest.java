package io.tidemark.sim;

import static io.tidemark.sim.Checks.assertEquals;
import static io.tidemark.sim.Checks.assertTrue;
import static io.tidemark.sim.Scenario.SECOND_NS;
import static io.tidemark.sim.Scenario.demand;
import static io.tidemark.sim.SilenceScenarios.SILENCE_MS;
import static io.tidemark.sim.SilenceScenarios.expectNoElection;

import io.tidemark.coordination.Coordination;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The scenarios on the subject of {@link SilenceScenarios} that no mutant needs. */
@ExtendWith(ScenarioExtension.class)
@Tag("slow")
final class SilenceScenariosTest {
    private static final long MILLISECOND_NS = 1_000_000L;

    @Test
    @Setup(silenceMs = SILENCE_MS)
    void shouldReplaceAFrozenLeaderAndReturnItsLeadershipOnce(Scenario scenario) {
        scenario.leadBesideTheController();
        SimBroker leader = scenario.leader();
        commitWhileFrozen(scenario, leader);
        assertTrue(scenario.leader() != leader);
        scenario.awaitInSync(leader, true);
        int changes = scenario.cluster.oracle().leaderChanges();
        SimBroker preferred = scenario.replica(0);
        int expected = scenario.leader() == preferred ? 0 : 1;
        scenario.runFor(125 * SECOND_NS);
        assertEquals(preferred, scenario.leader());
        assertEquals(changes + expected, scenario.cluster.oracle().leaderChanges());
    }

    @Test
    @Setup(silenceMs = SILENCE_MS, fsynced = true)
    void shouldRemoveAFrozenFollower(Scenario scenario) {
        SimBroker leader = scenario.leader();
        SimBroker follower = scenario.replica(0, leader, scenario.controller());
        commitWhileFrozen(scenario, follower);
        assertEquals(leader, scenario.leader());
        assertEquals(1, scenario.process(leader).broker.counters().get("broker.suspicions"));
        scenario.awaitInSync(follower, true);
    }

    @Test
    @Setup(silenceMs = SILENCE_MS)
    void shouldReplaceAFrozenLeaderThatIsTheController(Scenario scenario) {
        SimBroker both = scenario.leadAsTheController();
        commitWhileFrozen(scenario, both);
        assertTrue(scenario.leader() != both && scenario.controller() != both);
        // It saw no reply during its pause, which says nothing about the others.
        scenario.awaitInSync(both, true);
        assertEquals(0, scenario.process(both).broker.counters().get("broker.suspicions"));
    }

    // The old leader has its lease and its clients, and records in flight.
    @Test
    @Setup(silenceMs = SILENCE_MS)
    void shouldLoseNothingWhenALiveLeaderIsSuspected(Scenario scenario) {
        SimBroker old = scenario.leader();
        scenario.commit(3);
        scenario.isolate(old);
        scenario.commit(20);
        assertTrue(scenario.leader() != old && scenario.isRegistered(old));
        scenario.runFor(SECOND_NS);
        assertEquals("FOLLOWER", scenario.log(old).role);
    }

    @Test
    @Setup(silenceMs = SILENCE_MS, brokers = 4)
    void shouldNotSuspectWhenTheClusterSplitsInHalves(Scenario scenario) {
        for (int one = 1; one <= 2; one++) {
            for (int other = 3; other <= 4; other++) {
                scenario.cut(scenario.cluster.broker(one), scenario.cluster.broker(other));
            }
        }
        // The timers expire one by one, so a first election is possible.
        scenario.runFor(2 * SECOND_NS);
        expectNoElection(scenario, 10);
    }

    @Test
    @Setup(silenceMs = SILENCE_MS)
    void shouldNotSuspectAfterAllBrokersHavePaused(Scenario scenario) {
        scenario.commit(3);
        scenario.cluster
                .brokers()
                .forEach(broker -> freeze(scenario, broker, SECOND_NS + broker.id * 20L * MILLISECOND_NS));
        scenario.runFor(3 * SECOND_NS);
        for (SimBroker broker : scenario.cluster.brokers()) {
            assertEquals(0, scenario.process(broker).broker.counters().get("broker.suspicions"));
        }
    }

    @Test
    @Setup(silenceMs = SILENCE_MS)
    void shouldStopSuspectingABrokerThatKeepsPausing(Scenario scenario) {
        SimBroker leader = scenario.leader();
        SimBroker slow = scenario.replica(0, leader);
        for (int i = 0; i < 10; i++) {
            freeze(scenario, slow, 750 * MILLISECOND_NS);
            scenario.commit(1);
            scenario.runFor(SECOND_NS);
        }
        assertEquals(1, scenario.process(leader).broker.counters().get("broker.suspicions"));
    }

    @Test
    void shouldReplaceALeaderThatIsCutOffFromItsFollowers(Scenario scenario) {
        scenario.leadBesideTheController();
        SimBroker old = scenario.leader();
        scenario.commit(3);
        scenario.isolate(old);
        scenario.commit(3);
        assertTrue(scenario.leader() != old && scenario.isRegistered(old));
        scenario.runFor(5 * SECOND_NS);
        assertEquals("FOLLOWER", scenario.log(old).role);
    }

    // Only packets to the leader are lost.
    @Test
    void shouldReplaceAnIsolatedLeaderThatIsTheController(Scenario scenario) {
        SimBroker both = scenario.leadAsTheController();
        scenario.commit(3);
        for (int i = 0; i < 2; i++) {
            scenario.cluster.network().cut(scenario.replica(i, both).machine.host, both.machine.host);
        }
        scenario.commit(3);
        assertTrue(scenario.leader() != both && scenario.controller() != both);
    }

    @Test
    void shouldKeepTheLeaderUntilTwoReplicasAreConnected(Scenario scenario) {
        SimBroker old = scenario.leader();
        scenario.commit(3);
        scenario.cluster.brokers().forEach(scenario::isolate);
        scenario.send(1);
        expectNoElection(scenario, 25);
        assertEquals(1, scenario.record().isr().size());
        scenario.heal(scenario.replica(0, old), scenario.replica(1, old));
        scenario.awaitOtherLeader(old);
        scenario.awaitIsrSize(2);
    }

    private static void commitWhileFrozen(Scenario scenario, SimBroker broker) {
        scenario.commit(3);
        scenario.runFor(SECOND_NS);
        freeze(scenario, broker, 1600 * MILLISECOND_NS);
        History.Sent sent = scenario.send(1)[0];
        scenario.runFor(1500 * MILLISECOND_NS);
        demand("L-02", sent.outcome == History.Outcome.OK, "a write resumes within three times the limit");
    }

    private static void freeze(Scenario scenario, SimBroker broker, long forNs) {
        SimBroker.BrokerProcess process = scenario.process(broker);
        Coordination client = process.coordination.inner();
        process.pause(forNs);
        scenario.cluster.store().faults().partition(client);
        scenario.cluster.world().scheduler().after(forNs, () -> {
            scenario.cluster.store().faults().heal(client);
            process.wakeAll();
        });
    }
}
