package io.tidemark.sim;

import static io.tidemark.sim.Checks.assertEquals;
import static io.tidemark.sim.Scenario.SECOND_NS;

import java.nio.file.Path;
import java.util.List;

/** Power fails everywhere, and only some replicas of a topic with {@code recovery.quorum=majority} return (R7d). */
final class MajorityScenarios {
    /** Longer than any wait of the controller. */
    private static final long ABSENCE_NS = 20 * SECOND_NS;

    // With the topic's min ISR of 2, the ISR could be the two brokers that do not return.
    @Setup(brokers = 5, replicationFactor = 5, fsynced = true)
    void shouldKeepAMemberInEveryMajorityOfFive(Scenario scenario) {
        allowMajority(scenario);
        scenario.commit(7);
        List<SimBroker> first = List.of(scenario.replica(2), scenario.replica(3), scenario.replica(4));
        for (SimBroker broker : first) {
            scenario.powerOff(broker);
            scenario.awaitInSync(broker, false);
        }
        powerOffAll(scenario);
        first.forEach(scenario::start);
        scenario.await("a leader", () -> first.contains(scenario.leader()));
        scenario.commit(1);
    }

    // The former leader has the longest log, but its tail was never committed.
    @Setup(fsynced = true)
    void shouldNotElectAFormerMemberOfAMajority(Scenario scenario) {
        allowMajority(scenario);
        SimBroker former = scenario.leader();
        scenario.commit(5);
        scenario.isolate(former);
        scenario.appendAtLeader(2);
        scenario.runFor(SECOND_NS / 2);
        scenario.powerOff(former);
        SimBroker missing = scenario.awaitOtherLeader(former);
        SimBroker member = scenario.replica(0, former, missing);
        scenario.heal(former);
        powerOffAll(scenario);
        scenario.awaitUnregistered(missing);
        scenario.start(former);
        scenario.start(member);
        assertEquals(member, scenario.awaitOtherLeader(missing));
        scenario.commit(1);
    }

    // RP-29: the reverted disk returns first, and alone for longer than the election wait.
    @Setup(fsynced = true)
    void shouldCompareAMajorityBeforeElectingARevertedDisk(Scenario scenario) {
        allowMajority(scenario);
        SimBroker reverted = scenario.replica(0);
        scenario.commit(5);
        Path snapshot = reverted.backUp();
        scenario.commit(9);
        powerOffAll(scenario);
        revert(scenario, reverted, snapshot);
        scenario.runFor(ABSENCE_NS);
        scenario.start(scenario.replica(1));
        scenario.awaitLeader(scenario.replica(1));
        expectEveryRecord(scenario, 14);
    }

    // The only returned member is reverted, and a former member knows that more was committed.
    @Setup(fsynced = true)
    void shouldWaitWhileAHighWatermarkIsBeyondTheMajority(Scenario scenario) {
        allowMajority(scenario);
        SimBroker missing = scenario.leader();
        SimBroker reverted = scenario.replica(0, missing);
        SimBroker former = scenario.replica(1, missing);
        scenario.commit(5);
        Path snapshot = reverted.backUp();
        scenario.commit(9);
        scenario.runFor(7 * SECOND_NS);
        scenario.powerOff(former);
        scenario.awaitInSync(former, false);
        powerOffAll(scenario);
        revert(scenario, reverted, snapshot);
        scenario.start(former);
        scenario.runFor(ABSENCE_NS);
        scenario.start(missing);
        expectEveryRecord(scenario, 14);
    }

    // The missing broker was only killed, so it still has the records that the others had not flushed.
    void shouldNotElectByMajorityWithoutFsyncs(Scenario scenario) {
        allowMajority(scenario);
        SimBroker missing = scenario.replica(2);
        scenario.commit(7);
        scenario.kill(missing);
        powerOffAll(scenario);
        scenario.awaitUnregistered(missing);
        scenario.start(scenario.replica(0));
        scenario.start(scenario.replica(1));
        scenario.runFor(ABSENCE_NS);
        scenario.start(missing);
        expectEveryRecord(scenario, 7);
    }

    static void allowMajority(Scenario scenario) {
        scenario.alter("recovery.quorum", "majority");
        scenario.runFor(SECOND_NS);
    }

    static void powerOffAll(Scenario scenario) {
        scenario.cluster.brokers().stream().filter(SimBroker::isRunning).forEach(scenario::powerOff);
    }

    /** Starts the broker on the snapshot once all sessions have ended, so that the stored ISR stays as it is. */
    private static void revert(Scenario scenario, SimBroker broker, Path snapshot) {
        scenario.cluster.brokers().forEach(scenario::awaitUnregistered);
        scenario.cluster.oracle().onDirectoryReplaced(broker);
        broker.revertDisk(snapshot);
        scenario.restart(broker);
    }

    private static void expectEveryRecord(Scenario scenario, long committed) {
        scenario.commit(1);
        Scenario.demand("I-03", scenario.model().committedEnd() == committed + 1, "every record survives");
    }
}
