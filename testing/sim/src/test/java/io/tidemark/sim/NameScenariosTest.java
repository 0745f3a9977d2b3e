package io.tidemark.sim;

import io.tidemark.client.internal.SteppedClient;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Topic names that differ in case only, on Windows (F23). */
@ExtendWith(ScenarioExtension.class)
final class NameScenariosTest {
    private static final String LOWER = "side";
    private static final String UPPER = "Side";

    private static void awaitLogs(Scenario scenario, CompletableFuture<?> reply, String present, String absent) {
        scenario.await(
                "every broker has the logs of " + present + " and none of " + absent,
                () -> reply.isDone()
                        && scenario.cluster.brokers().stream()
                                .allMatch(broker -> broker.logsOf(present) == 2 && broker.logsOf(absent) == 0));
        Scenario.demand("L-08", !reply.isCompletedExceptionally(), "the topic is created: " + reply);
    }

    // L-08: the other spelling is rejected while the topic exists. It is usable right after the deletion, also on a
    // broker that learns of both at once.
    @Test
    @Setup(windows = true)
    void shouldRejectAnotherSpellingUntilTheTopicIsDeleted(Scenario scenario) {
        SteppedClient client = scenario.client.client();
        awaitLogs(scenario, client.createTopic(LOWER, 2, 3, 2, false), LOWER, UPPER);
        var rejected = client.createTopic(UPPER, 2, 3, 2, false).handle((done, failure) -> String.valueOf(failure));
        scenario.await("a reply", rejected::isDone);
        Scenario.demand("L-08", rejected.join().contains("differs in case only"), "it is rejected: " + rejected.join());

        SimBroker late = scenario.replica(0, scenario.leader());
        Objects.requireNonNull(late.process()).pause(Scenario.SECOND_NS);
        var deleted = client.deleteTopic(LOWER);
        scenario.await("the deletion", () -> !scenario.cluster.oracle().admin().exists(LOWER));
        awaitLogs(scenario, client.createTopic(UPPER, 2, 3, 2, false), UPPER, LOWER);
        scenario.await("the reply to the deletion", deleted::isDone);
        scenario.commit(3);
    }
}
