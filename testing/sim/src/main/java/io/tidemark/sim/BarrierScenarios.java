package io.tidemark.sim;

import static io.tidemark.sim.Checks.assertEquals;
import static io.tidemark.sim.Checks.assertTrue;
import static io.tidemark.sim.Scenario.SECOND_NS;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Read barriers across leader changes (R22). {@link BarrierReader} checks each result. */
final class BarrierScenarios {
    static long await(Scenario scenario, CompletableFuture<Long> barrier) {
        scenario.await("a read barrier ends", barrier::isDone);
        return barrier.join();
    }

    // A second client reaches only the old leader, which has its lease and hears of no election.
    @Setup(silenceMs = 500)
    void shouldGiveNoBarrierAtALeaderThatWasReplacedWithinItsLease(Scenario scenario) {
        scenario.leadBesideTheController();
        SimBroker old = scenario.leader();
        SimClient stale = scenario.cluster.addClient();
        scenario.await("the second client knows the topic", stale::knowsTopic);
        stale.open();
        BarrierReader reader = new BarrierReader(scenario.cluster, stale);
        scenario.commit(3);
        assertEquals(3L, await(scenario, reader.read(0)));

        for (int i = 0; i < 2; i++) {
            scenario.cluster.network().cut(stale.machine.host, scenario.replica(i, old).machine.host);
        }
        scenario.cutClientBothWays(old);
        scenario.isolate(old);
        scenario.cutFromCoordination(old);
        scenario.commit(3);
        assertTrue(scenario.log(old).role.equals("LEADER") && scenario.leader() != old);
        CompletableFuture<Long> barrier = reader.read(0);
        scenario.runFor(SECOND_NS / 2);
        Scenario.demand("I-22", !barrier.isDone(), "the barrier waits");

        scenario.healCoordination(old);
        for (int i = 0; i < 2; i++) {
            scenario.cluster.network().heal(stale.machine.host, scenario.replica(i, old).machine.host);
        }
        assertEquals(6L, await(scenario, barrier));
    }

    // I-16: a fetch that confirms a round arrives in the next epoch, in which a barrier is overdue.
    @Setup(brokers = 4, seed = 3)
    void shouldIgnoreARoundThatWasConfirmedInAnEarlierEpoch(Scenario scenario) {
        BarrierReader reader = new BarrierReader(scenario.cluster, scenario.client);
        scenario.awaitFreeController();
        SimBroker leader = scenario.leader();
        SimBroker late = scenario.replica(0, leader);
        SimNetwork network = scenario.cluster.network();
        scenario.commit(1);

        // While no fetch waits, a record and a round are queued for the same reply.
        network.cut(late.machine.host, leader.machine.host);
        scenario.appendAtLeader();
        scenario.appendAtLeader();
        CompletableFuture<Long> barrier = reader.read(0);
        scenario.runFor(SECOND_NS / 20);
        network.cut(leader.machine.host, late.machine.host);
        network.heal(late.machine.host, leader.machine.host);
        scenario.runFor(SECOND_NS / 4);
        network.cut(late.machine.host, leader.machine.host);
        network.heal(leader.machine.host, late.machine.host);
        scenario.awaitLogEnd(late, 3);

        int epoch = scenario.record().leaderEpoch();
        ControlScenarios.await(
                scenario, scenario.client.client().reassign(SimClient.TOPIC, 0, List.of(leader.id, late.id)));
        scenario.await("the next epoch", () -> scenario.log(leader).epoch > epoch);
        scenario.runFor(3 * SECOND_NS / 2);
        scenario.heal(late, leader);

        assertTrue(await(scenario, barrier) >= 1);
        assertTrue(scenario.hasReached("request of another epoch"));
    }

    // The followers do not have the last high watermark when the leader dies, and cannot reach each other.
    @Setup(brokers = 4, seed = 3)
    void shouldCoverRecordsAboveTheHighWatermarkOfANewLeader(Scenario scenario) {
        BarrierReader reader = new BarrierReader(scenario.cluster, scenario.client);
        scenario.awaitFreeController();
        SimBroker old = scenario.leader();
        SimBroker one = scenario.replica(0, old);
        SimBroker other = scenario.replica(1, old);
        History.Sent sent = scenario.send(1)[0];
        scenario.stepUntil("an acknowledgement", () -> sent.outcome == History.Outcome.OK);
        scenario.cut(one, other);
        scenario.kill(old);
        assertEquals(0L, scenario.log(scenario.awaitOtherLeader(old)).highWatermark);
        CompletableFuture<Long> barrier = reader.read(0);
        scenario.runFor(SECOND_NS / 2);
        scenario.heal(one, other);
        scenario.runFor(SECOND_NS / 4);
        assertEquals(1L, await(scenario, barrier));
    }
}
