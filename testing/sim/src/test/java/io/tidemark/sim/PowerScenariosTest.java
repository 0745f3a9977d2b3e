package io.tidemark.sim;

import static io.tidemark.sim.Checks.assertFalse;
import static io.tidemark.sim.Checks.assertTrue;
import static io.tidemark.sim.Scenario.SECOND_NS;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The scenarios on the subject of {@link PowerScenarios} that no mutant needs. */
@ExtendWith(ScenarioExtension.class)
final class PowerScenariosTest {
    // I-03: power fails at the moment of the last acknowledgement.
    @Test
    @Setup(fsynced = true)
    void shouldKeepFsyncedRecordsWhenAllBrokersLosePower(Scenario scenario) {
        for (int round = 0; round < 5; round++) {
            scenario.commit(7);
            long committed = scenario.model().committedEnd();
            scenario.send(3);
            scenario.cluster.brokers().forEach(scenario::powerOff);
            scenario.cluster.brokers().forEach(scenario::start);
            scenario.commit(1);
            assertTrue(scenario.model().committedEnd() > committed);
        }
        scenario.end();
        String reached = "leader elected on flushed data after a power failure";
        assertTrue(scenario.hasReached(reached));
    }

    // I-17: the consumer misses the time in which its records were lost.
    @Test
    void shouldReportNoLossThatASecondUncleanElectionHasUndone(Scenario scenario) {
        SimBroker a = scenario.leader();
        SimBroker b = scenario.replica(0, a);
        SimBroker c = scenario.replica(0, a, b);
        scenario.commit(5);
        scenario.kill(a);
        scenario.awaitOtherLeader(a);
        scenario.commit(3);
        scenario.await("all is read", () -> scenario.client.positionOf(0) == 8);
        scenario.alter("unclean.leader.election.enable", "true");
        scenario.runFor(SECOND_NS);
        scenario.client.pause(3600 * SECOND_NS);
        scenario.kill(b);
        scenario.kill(c);
        scenario.restart(a);
        scenario.awaitLeader(a);
        scenario.kill(a);
        scenario.restart(b);
        scenario.awaitLeader(b);
        scenario.restart(c);
        scenario.awaitIsrSize(2);
        scenario.client.resume();
        scenario.commit(1);
        scenario.await("the next record is read", () -> scenario.client.positionOf(0) == 9);
        assertFalse(scenario.hasReached("consumer notified of lost records"));
    }

    // The durability changes in both directions under load. Earlier commits must be flushed before the partition state
    // says FSYNCED.
    @Test
    @Setup(fsynced = true)
    @Tag("slow")
    void shouldKeepEarlierRecordsAfterATopicBecomesFsynced(Scenario scenario) {
        for (int round = 0; round < 3; round++) {
            scenario.alter("durability", "REPLICATED");
            scenario.await(
                    "durability is REPLICATED",
                    () -> scenario.record().durability().equals("REPLICATED"));
            scenario.commit(7);
            scenario.send(3);
            scenario.alter("durability", "FSYNCED");
            scenario.await("durability is FSYNCED", () -> scenario.record().fsynced());
            long committed = scenario.model().committedEnd();
            scenario.cluster.brokers().forEach(scenario::powerOff);
            scenario.cluster.brokers().forEach(scenario::start);
            scenario.commit(1);
            assertTrue(scenario.model().committedEnd() > committed);
        }
    }

    // I-12, FSYNCED: one broker also loses its disk, and must catch up before it leads.
    @Test
    @Setup(fsynced = true)
    void shouldNotElectAReplacedDiskAfterAllBrokersLosePower(Scenario scenario) {
        SimBroker leader = scenario.leader();
        scenario.commit(7);
        scenario.cluster.brokers().forEach(scenario::powerOff);
        scenario.start(leader);
        scenario.replaceDisk(leader);
        scenario.cluster.brokers().stream().filter(each -> each != leader).forEach(scenario::start);
        scenario.awaitOtherLeader(leader);
        scenario.commit(1);
    }
}
