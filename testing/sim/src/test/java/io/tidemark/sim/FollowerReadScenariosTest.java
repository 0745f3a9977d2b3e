package io.tidemark.sim;

import static io.tidemark.sim.Checks.assertEquals;
import static io.tidemark.sim.Checks.assertTrue;
import static io.tidemark.sim.FollowerReadScenarios.PARTITION;
import static io.tidemark.sim.FollowerReadScenarios.commitAndRead;
import static io.tidemark.sim.FollowerReadScenarios.readAt;
import static io.tidemark.sim.FollowerReadScenarios.recordsOut;
import static io.tidemark.sim.Scenario.SECOND_NS;

import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The scenarios on the subject of {@link FollowerReadScenarios} that no mutant needs. */
@ExtendWith(ScenarioExtension.class)
final class FollowerReadScenariosTest {
    private static final long MILLISECOND_NS = 1_000_000L;

    private static void assertServedLocally(Scenario scenario, SimClient reader, SimBroker follower) {
        long before = recordsOut(scenario, follower);
        commitAndRead(scenario, reader, 1, 50 * MILLISECOND_NS);
        assertEquals(before + 1, recordsOut(scenario, follower));
    }

    private static long fetchReplies(Scenario scenario) {
        return scenario.process(scenario.leader()).broker.counters().getOrDefault("fetch.replies", 0L);
    }

    private static long fetchesForLoneRecords(Scenario scenario) {
        long before = fetchReplies(scenario);
        long endNs = scenario.cluster.world().scheduler().nowNs();
        for (int i = 0; i < 10; i++) {
            scenario.commit(1);
            endNs += 200 * MILLISECOND_NS;
            scenario.runFor(endNs - scenario.cluster.world().scheduler().nowNs());
        }
        return fetchReplies(scenario) - before;
    }

    // KAFKA-9731: only a follower with readers is sent each high watermark at once.
    @Test
    void shouldDeliverALoneRecordAtOnceAndFetchNoMoreWithoutReaders(Scenario scenario) {
        SimBroker follower = scenario.replica(0, scenario.leader());
        SimClient reader = readAt(scenario, follower);
        for (int i = 0; i < 4; i++) {
            scenario.runFor(i * 700L * MILLISECOND_NS);
            assertServedLocally(scenario, reader, follower);
        }
        assertEquals(30, fetchesForLoneRecords(scenario));
        reader.consumer().pause(PARTITION);
        scenario.runFor(6 * SECOND_NS);
        scenario.commit(1);
        assertEquals(20, fetchesForLoneRecords(scenario));
        reader.consumer().resume(PARTITION);
    }

    // KAFKA-14372: the follower hears from no broker and no store, so it still sees itself in the ISR.
    @Test
    void shouldReadFromTheLeaderWhileAFollowerIsCutOff(Scenario scenario) {
        SimBroker follower = scenario.replica(0, scenario.leader());
        SimClient reader = readAt(scenario, follower);
        scenario.holdWatches(follower);
        scenario.isolate(follower);
        commitAndRead(scenario, reader, 1, 50 * MILLISECOND_NS);
        scenario.heal(follower);
        scenario.releaseWatches(follower);
        scenario.awaitInSync(follower, true);
        scenario.runFor(7 * SECOND_NS);
        assertServedLocally(scenario, reader, follower);
    }

    @Test
    void shouldReadFromTheLeaderWhileAFollowerIsSilent(Scenario scenario) {
        SimBroker follower = scenario.replica(0, scenario.leader());
        SimClient reader = readAt(scenario, follower);
        scenario.cutClient(follower);
        commitAndRead(scenario, reader, 1, 2 * SECOND_NS);
        commitAndRead(scenario, reader, 1, 50 * MILLISECOND_NS);
        scenario.healClient(follower);
        scenario.runFor(32 * SECOND_NS);
        assertServedLocally(scenario, reader, follower);
    }

    @Test
    void shouldKeepReadingFromAFollowerAfterAFailover(Scenario scenario) {
        SimBroker leader = scenario.leader();
        SimBroker follower = scenario.replica(1, leader);
        SimClient reader = readAt(scenario, follower);
        scenario.kill(leader);
        assertTrue(scenario.awaitOtherLeader(leader) != follower, "the follower leads");
        commitAndRead(scenario, reader, 1, SECOND_NS);
        scenario.runFor(6 * SECOND_NS);
        assertServedLocally(scenario, reader, follower);
    }

    @Test
    @Setup(brokers = 4)
    void shouldLeaveAFollowerThatIsReassigned(Scenario scenario) {
        SimBroker follower = scenario.replica(0, scenario.leader());
        SimClient reader = readAt(scenario, follower);
        List<Integer> others = scenario.cluster.brokers().stream()
                .map(broker -> broker.id)
                .filter(id -> id != follower.id)
                .toList();
        var unused = scenario.client.client().reassign(SimClient.TOPIC, 0, others);
        scenario.await(
                "the move", () -> Set.copyOf(scenario.record().assignment()).equals(Set.copyOf(others)));
        commitAndRead(scenario, reader, 1, SECOND_NS);
    }
}
