package io.tidemark.sim;

import static io.tidemark.sim.Checks.assertEquals;
import static io.tidemark.sim.Scenario.SECOND_NS;

import io.tidemark.log.Log;
import io.tidemark.log.clean.LogFacts;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The scenarios on the subject of {@link ClientScenarios} that no mutant needs. */
@ExtendWith(ScenarioExtension.class)
final class ClientScenariosTest {
    /** A lower bound for a batch of ten records. */
    private static final int TEN_RECORDS_BYTES = 280;

    // RP-14: the leader dies after everything was read. The oracle checks the visible end offset in every step.
    @Test
    @Setup(minIsr = 1)
    @Tag("slow")
    void shouldNotLowerTheVisibleEndOffsetAfterAnElection(Scenario scenario) {
        SimBroker a = scenario.leader();
        SimBroker b = scenario.replica(0, a);
        scenario.commit(20);
        scenario.await("all is read", () -> scenario.client.positionOf(0) == 20);
        scenario.cluster.network().slowDown(a.machine.host, b.machine.host, 1_000_000);
        scenario.commit(5);
        scenario.await("all is read", () -> scenario.client.positionOf(0) == 25);
        scenario.kill(a);
        scenario.awaitOtherLeader(a);
        scenario.commit(1);
    }

    private static LogFacts segments(Scenario scenario, SimBroker broker) {
        Log log = broker.replicas().get(0).log();
        return LogProbe.segments(
                log, scenario.cluster.world().epochClock(broker.machine).time());
    }

    private static long bytesLeft(Scenario scenario, SimBroker broker) {
        LogFacts segments = segments(scenario, broker);
        return scenario.cluster.world().parameters().segmentBytes() - segments.sizeBytes(segments.segmentCount() - 1);
    }

    /** Fills the active segment, isolates the leader, and appends until the log has rolled twice. */
    private static void rollAtTheHighWatermark(Scenario scenario, SimBroker leader) {
        for (long left = bytesLeft(scenario, leader); left > TEN_RECORDS_BYTES; left = bytesLeft(scenario, leader)) {
            scenario.commit(left > 16 * 1024 ? 100 : left > 2048 ? 10 : 1);
        }
        long end = scenario.log(leader).end();
        assertEquals(end, scenario.log(leader).highWatermark);
        scenario.await("all is read", () -> scenario.client.positionOf(0) == end);
        int before = segments(scenario, leader).segmentCount();
        scenario.isolate(leader);
        scenario.appendAtLeader(10);
        LogFacts after = segments(scenario, leader);
        assertEquals(before + 1, after.segmentCount());
        assertEquals(end, after.baseOffset(before));
        for (int i = 0; i < 4; i++) {
            scenario.appendAtLeader(250);
        }
        assertEquals(before + 2, segments(scenario, leader).segmentCount());
        scenario.runFor(SECOND_NS);
        assertEquals(end, scenario.client.positionOf(0));
        assertEquals(end, scenario.model().committedEnd());
    }

    // RP-13, KAFKA-9196: the log rolls at the high watermark, and then again. The same happens after the leader has
    // been replaced, truncated and re-elected.
    @Test
    void shouldShowNothingAboveTheHighWatermarkWhenTheLogRolls(Scenario scenario) {
        SimBroker a = scenario.leader();
        rollAtTheHighWatermark(scenario, a);
        long committed = scenario.model().committedEnd();
        scenario.cutFromCoordination(a);
        SimBroker next = scenario.awaitOtherLeader(a);
        scenario.heal(a);
        scenario.healCoordination(a);
        scenario.await("the tail is truncated", () -> scenario.log(a).end() == committed);
        scenario.awaitInSync(a, true);
        scenario.kill(next);
        scenario.awaitLeader(a);
        rollAtTheHighWatermark(scenario, a);
        scenario.heal(a);
    }
}
