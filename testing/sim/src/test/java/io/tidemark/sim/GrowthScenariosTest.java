package io.tidemark.sim;

import static io.tidemark.sim.Checks.assertEquals;

import io.tidemark.client.NewTopic;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Topics that are created while brokers are missing. */
@ExtendWith(ScenarioExtension.class)
final class GrowthScenariosTest {
    private static final String TOPIC = "growing";

    private static List<Integer> replicas(Scenario scenario, int partition) {
        return scenario.cluster.oracle().admin().stateOf(TOPIC, partition).assignment();
    }

    private static void succeed(Scenario scenario, CompletableFuture<?> reply) {
        scenario.await("the reply", reply::isDone);
        reply.join();
    }

    private static List<SimBroker> killAllButTheController(Scenario scenario) {
        SimBroker controller = scenario.controller();
        List<SimBroker> others = scenario.cluster.brokers().stream()
                .filter(broker -> broker != controller)
                .toList();
        others.forEach(scenario::kill);
        scenario.await(
                "one broker", () -> scenario.cluster.oracle().registered().size() == 1);
        return others;
    }

    // The controller dies during the first step. The next one finishes the growth and keeps an operator's choice.
    @Test
    void shouldGrowATopicAsBrokersJoin(Scenario scenario) {
        SimBroker first = scenario.controller();
        List<SimBroker> others = killAllButTheController(scenario);
        succeed(
                scenario,
                scenario.client
                        .client()
                        .createTopic(NewTopic.builder(TOPIC).partitions(2).build()));
        assertEquals(List.of(first.id), replicas(scenario, 0));
        scenario.start(others.get(0));
        scenario.stepUntil(
                "the first step",
                () -> !scenario.cluster
                        .oracle()
                        .admin()
                        .stateOf(TOPIC, 0)
                        .target()
                        .isEmpty());
        scenario.kill(first);
        scenario.restart(first);
        scenario.await(
                "two replicas",
                () -> replicas(scenario, 0).size() == 2 && replicas(scenario, 1).size() == 2);
        succeed(scenario, scenario.client.client().reassign(TOPIC, 1, List.of(first.id)));
        succeed(scenario, scenario.client.client().addPartitions(TOPIC, 3));
        scenario.restart(others.get(1));
        scenario.end();
        assertEquals(3, replicas(scenario, 0).size());
        assertEquals(List.of(first.id), replicas(scenario, 1));
        assertEquals(3, replicas(scenario, 2).size());
    }

    // The brokers have registered, but the controller's watch has not reported them yet.
    @Test
    void shouldCreateATopicOnBrokersThatHaveJustStarted(Scenario scenario) {
        SimBroker controller = scenario.controller();
        List<SimBroker> others = killAllButTheController(scenario);
        scenario.runFor(Scenario.SECOND_NS);
        scenario.holdWatches(controller);
        others.forEach(scenario::restart);
        CompletableFuture<Boolean> created = scenario.client
                .client()
                .createTopic(NewTopic.builder(TOPIC).partitions(1).build());
        scenario.runFor(Scenario.SECOND_NS / 10);
        scenario.releaseWatches(controller);
        scenario.stepUntil("the topic", () -> scenario.cluster.oracle().admin().exists(TOPIC));
        assertEquals(3, replicas(scenario, 0).size());
        succeed(scenario, created);
    }

    @Test
    void shouldWaitForTheBrokersOfAnExplicitFactor(Scenario scenario) {
        List<SimBroker> others = killAllButTheController(scenario);
        scenario.runFor(Scenario.SECOND_NS);
        CompletableFuture<Boolean> created = scenario.client.client().createTopic(TOPIC, 1, 3, 2, false);
        scenario.runFor(Scenario.SECOND_NS / 2);
        assertEquals(false, created.isDone());
        others.forEach(scenario::restart);
        succeed(scenario, created);
        assertEquals(3, replicas(scenario, 0).size());
    }
}
