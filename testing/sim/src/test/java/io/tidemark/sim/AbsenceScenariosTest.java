package io.tidemark.sim;

import static io.tidemark.sim.Checks.assertEquals;
import static io.tidemark.sim.Checks.assertNotEquals;

import io.tidemark.client.internal.SteppedClient;
import io.tidemark.wire.AdminReply;
import io.tidemark.wire.ErrorCode;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Administration while a broker is down, and that broker's cleanup when it returns. */
@ExtendWith(ScenarioExtension.class)
@Tag("slow")
final class AbsenceScenariosTest {
    private static final String SIDE = "side";
    private static final String LOG = SimClient.TOPIC + "-0";

    /** Reassigns the last replica to the spare broker, which dies as soon as it has created the log directory. */
    private static SimBroker moveToWhoDies(Scenario scenario) {
        List<Integer> assignment = scenario.record().assignment();
        SimBroker free = scenario.cluster.brokers().stream()
                .filter(broker -> !assignment.contains(broker.id))
                .findFirst()
                .orElseThrow();
        List<Integer> target = new ArrayList<>(assignment);
        target.set(target.size() - 1, free.id);
        var unused = scenario.client.client().reassign(SimClient.TOPIC, 0, target);
        scenario.stepUntil("a directory on the target", () -> free.logs().contains(LOG));
        Scenario.demand("L-07", !scenario.isInSync(free), "the target has nothing yet: " + scenario.record());
        scenario.kill(free);
        scenario.awaitUnregistered(free);
        return free;
    }

    private static void awaitAddingReplicas(Scenario scenario, List<Integer> adding) {
        SteppedClient client = scenario.client.client();
        client.follow(SimClient.TOPIC);
        scenario.await(
                "clients are told of replicas that are added: " + adding,
                () -> Stream.ofNullable(client.partitions(SimClient.TOPIC))
                        .flatMap(List::stream)
                        .anyMatch(reported ->
                                reported.partitionEpoch() == scenario.record().partitionEpoch()
                                        && reported.adding().equals(adding)));
    }

    private static void awaitDone(Scenario scenario, String invariant, CompletableFuture<AdminReply> reply) {
        scenario.await("a reply", reply::isDone);
        AdminReply reported = reply.join();
        boolean isDone = reported.code() == ErrorCode.NONE
                && reported.results().stream().allMatch(result -> result.code() == ErrorCode.NONE);
        Scenario.demand(invariant, isDone, "it is done while a broker is dead: " + reported);
    }

    // L-07, C-04: a reassignment to a dead broker stays visible, does not block commits, and can be cancelled. The
    // broker deletes its copy when it returns.
    @Test
    @Setup(brokers = 4)
    void shouldShowAndCancelAReassignmentToADeadBroker(Scenario scenario) {
        scenario.commit(5);
        List<Integer> before = scenario.record().assignment();
        SimBroker dead = moveToWhoDies(scenario);
        scenario.runFor(30 * Scenario.SECOND_NS);
        scenario.commit(3);
        awaitAddingReplicas(scenario, List.of(dead.id));

        awaitDone(scenario, "L-07", scenario.client.client().cancelReassignments(SimClient.TOPIC));
        awaitAddingReplicas(scenario, List.of());
        assertEquals(before, scenario.record().assignment());
        assertEquals(List.of(), scenario.record().target());
        scenario.commit(3);

        assertEquals(1, dead.logsOf(SimClient.TOPIC));
        scenario.restart(dead);
        scenario.await("what it has of the partition is gone", () -> dead.logsOf(SimClient.TOPIC) == 0);
    }

    // L-07, L-08: the reassignment completes even though the source broker is dead by then. The source deletes its log
    // when it returns.
    @Test
    @Setup(brokers = 4)
    void shouldCompleteAReassignmentWhenItsTargetReturns(Scenario scenario) {
        scenario.commit(5);
        SimBroker target = moveToWhoDies(scenario);
        SimBroker left = scenario.replica(2);
        scenario.commit(3);
        scenario.kill(left);
        scenario.awaitUnregistered(left);
        assertEquals(List.of(left.id), scenario.record().assignment().subList(2, 3));

        scenario.restart(target);
        scenario.await(
                "the end of the move",
                () -> scenario.record().target().isEmpty()
                        && scenario.record().assignment().contains(target.id));
        Scenario.demand("L-07", scenario.record().isr().size() == 3, "all are in sync: " + scenario.record());
        scenario.commit(3);

        assertEquals(1, left.logsOf(SimClient.TOPIC));
        scenario.restart(left);
        scenario.await("its log is gone", () -> left.logsOf(SimClient.TOPIC) == 0);
    }

    // L-08, CP-03: the live brokers free the space and recreate the topic. The dead one deletes its old logs later.
    @Test
    @Setup(brokers = 4)
    void shouldDeleteAndRecreateATopicWhileABrokerIsDead(Scenario scenario) {
        SteppedClient client = scenario.client.client();
        AdminModel model = scenario.cluster.oracle().admin();
        var created = client.createTopic(SIDE, 4, 3, 2, false);
        scenario.await(
                "each broker has three parts",
                () -> created.isDone()
                        && scenario.cluster.brokers().stream().allMatch(broker -> broker.logsOf(SIDE) == 3));
        UUID first = model.idOf(SIDE);
        SimBroker dead = scenario.replica(0, scenario.leader());
        scenario.kill(dead);
        scenario.awaitUnregistered(dead);

        awaitDone(scenario, "L-08", client.deleteTopic(SIDE));
        List<SimBroker> living = scenario.cluster.brokers().stream()
                .filter(broker -> broker != dead)
                .toList();
        scenario.await(
                "the live brokers have their space back",
                () -> living.stream().allMatch(broker -> broker.logsOf(SIDE) == 0));
        var again = client.createTopic(SIDE, 2, 3, 2, false);
        scenario.await(
                "another topic of the name",
                () -> again.isDone() && living.stream().allMatch(broker -> broker.logsOf(SIDE) == 2));
        assertNotEquals(first, model.idOf(SIDE));

        assertEquals(3, dead.logsOf(SIDE));
        scenario.restart(dead);
        scenario.await("the dead one has its space back too", () -> dead.logsOf(SIDE) == 0);
        assertEquals(2, living.get(0).logsOf(SIDE));
    }
}
