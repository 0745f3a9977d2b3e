package io.tidemark.sim;

import static io.tidemark.sim.Scenario.SECOND_NS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The wait for convergence continues while a follower copies, and ends when it stalls or copies in a loop. */
@ExtendWith(ScenarioExtension.class)
final class ProgressTest {
    private static final long PERIOD_NS = 8 * SECOND_NS;
    private static final int BATCHES = 40;

    // The follower needs about five simulated minutes, in which nothing is committed.
    @Test
    @Tag("slow")
    void shouldConvergeWhenAFollowerCopiesForLongerThanTheBound(Scenario scenario) {
        SimBroker follower = laggingFollower(scenario, 16);
        scenario.heal(follower);
        long startNs = scenario.cluster.world().scheduler().nowNs();

        scenario.end();

        long tookNs = scenario.cluster.world().scheduler().nowNs() - startNs;
        assertTrue(tookNs > 240 * SECOND_NS, () -> "the copy was too fast for this test: simulatedNs=" + tookNs);
    }

    @Test
    void shouldGiveUpOnAFollowerThatStopsCopying(Scenario scenario) {
        SimBroker follower = laggingFollower(scenario, 1000);
        scenario.heal(follower);

        boolean hasJoined = new Progress(scenario.cluster).await(PERIOD_NS, () -> {
            if (scenario.log(follower).end() > BATCHES / 2) {
                scenario.isolate(follower);
            }
            return scenario.isInSync(follower);
        });

        assertFalse(hasJoined);
        assertTrue(scenario.log(follower).end() > BATCHES / 2);
    }

    @Test
    void shouldGiveUpOnAFollowerThatCopiesTheSameRecordsAgain(Scenario scenario) {
        SimBroker follower = laggingFollower(scenario, 1000);
        scenario.heal(follower);
        int[] copies = new int[1];

        boolean hasJoined = new Progress(scenario.cluster).await(PERIOD_NS, () -> {
            if (scenario.log(follower).end() > BATCHES / 2) {
                assertTrue(++copies[0] < 20, "the wait counts a repeated copy as progress");
                scenario.replaceDisk(follower);
                scenario.stepUntil("an empty log", () -> scenario.log(follower).end() < BATCHES / 2);
            }
            return scenario.isInSync(follower);
        });

        assertFalse(hasJoined);
        assertTrue(copies[0] >= 2, () -> "copies=" + copies[0]);
    }

    @Test
    void shouldGiveUpOnALeaderThatAppendsWithoutCommitting(Scenario scenario) {
        scenario.commit(1);
        scenario.await("the read", () -> scenario.client.positionOf(0) == 1);
        SimBroker leader = scenario.leader();
        scenario.isolate(leader);
        long startNs = scenario.cluster.world().scheduler().nowNs();

        boolean hasBegunSecondPeriod = new Progress(scenario.cluster).await(SECOND_NS / 2, () -> {
            scenario.send(1);
            return scenario.cluster.world().scheduler().nowNs() - startNs > SECOND_NS / 2;
        });

        assertFalse(hasBegunSecondPeriod);
        assertTrue(scenario.log(leader).end() > 1);
    }

    @Test
    @Setup(minIsr = 3)
    void shouldContinueWhileAFollowerCopiesTheUncommittedRecordsOfItsLeader(Scenario scenario) {
        scenario.commit(1);
        scenario.await("the read", () -> scenario.client.positionOf(0) == 1);
        SimBroker leader = scenario.leader();
        SimBroker follower = scenario.replica(0, leader);
        scenario.cut(leader, follower);
        scenario.cut(leader, scenario.replica(0, leader, follower));
        scenario.appendAtLeader(BATCHES);
        scenario.heal(leader, follower);
        long startNs = scenario.cluster.world().scheduler().nowNs();

        boolean hasBegunSecondPeriod = new Progress(scenario.cluster)
                .await(PERIOD_NS, () -> scenario.cluster.world().scheduler().nowNs() - startNs > PERIOD_NS * 3 / 2);

        assertTrue(hasBegunSecondPeriod);
        assertEquals(1, scenario.model().committedEnd());
    }

    /** Returns an isolated follower that is being added, which will copy the records at the given rate. */
    private static SimBroker laggingFollower(Scenario scenario, long bytesPerSecond) {
        scenario.await("the throttle", scenario.client.client().setReplicationThrottle(bytesPerSecond)::isDone);
        SimBroker follower = scenario.replica(0, scenario.leader(), scenario.controller());
        List<Integer> all = scenario.record().assignment();
        List<Integer> others = all.stream().filter(id -> id != follower.id).toList();
        scenario.await("the removal", scenario.client.client().reassign(SimClient.TOPIC, 0, others)::isDone);
        scenario.runFor(SECOND_NS);
        scenario.isolate(follower);
        for (int i = 0; i < BATCHES; i++) {
            scenario.commit(1);
        }
        scenario.await("the addition", scenario.client.client().reassign(SimClient.TOPIC, 0, all)::isDone);
        return follower;
    }
}
