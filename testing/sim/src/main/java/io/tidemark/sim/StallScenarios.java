package io.tidemark.sim;

import static io.tidemark.sim.Checks.assertEquals;
import static io.tidemark.sim.Checks.assertTrue;

/** One broker thread ends, stalls or throws. The broker must not continue to appear healthy. */
final class StallScenarios {
    // R-02, F18: an fsync on the leader blocks for a minute while its lane keeps running.
    @Setup(fsynced = true)
    void shouldResignWhenAnFsyncStalls(Scenario scenario) {
        SimBroker a = scenario.leader();
        scenario.commit(3);
        scenario.process(a).flushes.stall(60 * Scenario.SECOND_NS);
        scenario.commit(1);
        assertTrue(scenario.leader() != a, "it was acknowledged without an fsync");
        assertEquals(1, scenario.process(a).broker.counters().get("lane.stalls"));
        scenario.awaitInSync(a, true);
    }

    // R-02, F18: one sync agent hangs, while the others keep completing the fsyncs of its lane.
    @Setup(partitions = 2, fsynced = true)
    void shouldResignWhenOneFsyncStallsBesideOthers(Scenario scenario) {
        SimBroker a = scenario.leader();
        scenario.commit(3);
        scenario.runFor(Scenario.SECOND_NS);
        scenario.process(a)
                .flushes
                .stallFirst(scenario.process(a).broker.lanes().get(0).sync(), 60 * Scenario.SECOND_NS);
        for (int i = 0; i < 25; i++) {
            scenario.cluster.oracle().models().keySet().forEach(scenario.client::sendTo);
            scenario.runFor(Scenario.SECOND_NS / 5);
        }
        assertEquals(1, scenario.process(a).broker.counters().get("lane.stalls"));
        scenario.awaitInSync(a, true);
    }

    // L-19, F18: the first roll of a log makes its lane wait for several fsyncs, together longer than the session TTL.
    void shouldKeepLeadersWhileARollNeedsManySlowFsyncs(Scenario scenario) {
        scenario.send(1500);
        SlowDisks.check(scenario.cluster);
    }

    // L-19, F18: one round of maintenance flushes every log, which takes longer than the watchdog's 30 s.
    @Setup(partitions = 40)
    void shouldKeepLeadersDuringALongRoundOfMaintenance(Scenario scenario) {
        scenario.alter("flush.ms", "200");
        scenario.runFor(Scenario.SECOND_NS);
        SlowDisks.check(scenario.cluster);
    }

    // R-02, F18: one fsync of the leader's maintenance takes 50 s.
    void shouldResignWhenMaintenanceHangs(Scenario scenario) {
        SimBroker a = scenario.leader();
        a.machine.fsyncNs = 50 * Scenario.SECOND_NS;
        scenario.commit(1);
        scenario.awaitOtherLeader(a);
        a.machine.fsyncNs = 0;
        scenario.awaitInSync(a, true);
    }

    // one of two lanes ends silently. The other still accepts connections.
    @Setup(partitions = 4, lanes = 2)
    void shouldResignWhenALaneEnds(Scenario scenario) {
        SimBroker a = scenario.cluster.broker(1);
        commitEverywhere(scenario);
        scenario.process(a).endLane(1);
        scenario.await("others lead everything", () -> leads(scenario, a) == 0);
        commitEverywhere(scenario);
        scenario.kill(a);
        scenario.restart(a);
    }

    // the conductor stalls before it receives the reply to its registration.
    void shouldDeregisterWhenTheConductorStallsDuringRegistration(Scenario scenario) {
        SimBroker a = scenario.leader();
        scenario.kill(a);
        scenario.awaitUnregistered(a);
        scenario.start(a);
        scenario.stepUntil("its next registration", () -> scenario.isRegistered(a));
        scenario.process(a).stallConductor(600 * Scenario.SECOND_NS);
        scenario.awaitUnregistered(a);
        scenario.process(a).resume();
        scenario.awaitInSync(a, true);
    }

    // PL-02: a stage throws in one of two lanes. The broker hands over the partitions of both, and stays out until it
    // is restarted.
    @Setup(partitions = 4, lanes = 2)
    void shouldCommitOnAllPartitionsAfterAStageThrew(Scenario scenario) {
        SimBroker a = scenario.cluster.broker(1);
        SimBroker.BrokerProcess process = scenario.process(a);
        assertEquals(2, process.broker.lanes().size());
        commitEverywhere(scenario);
        process.failLane(1);
        scenario.await("others lead everything", () -> leads(scenario, a) == 0);
        commitEverywhere(scenario);
        assertEquals(1, process.broker.counters().get("broker.failed"));
        assertTrue(a.hasFailed() && !scenario.isRegistered(a));
        scenario.kill(a);
        scenario.restart(a);
    }

    private static long leads(Scenario scenario, SimBroker broker) {
        return scenario.cluster.oracle().models().values().stream()
                .filter(model -> model.record != null && model.record.leader().broker() == broker.id)
                .count();
    }

    private static void commitEverywhere(Scenario scenario) {
        for (int partition = 0; partition < 4; partition++) {
            History.Sent sent = scenario.client.sendTo(partition);
            scenario.await("acknowledged: " + sent, () -> sent.outcome == History.Outcome.OK);
        }
    }
}
