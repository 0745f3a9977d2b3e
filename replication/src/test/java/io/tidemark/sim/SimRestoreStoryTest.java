package io.tidemark.sim;

import static io.tidemark.sim.SimStory.SECOND_NS;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** F49, C-09: the coordination store is rolled back to an earlier revision. */
class SimRestoreStoryTest {
    @Test
    void shouldRejectAStoreWithAnOlderIsr() {
        rollBackAfter(story -> {
            SimBroker stale = story.replica(0, story.leader(), story.controller());
            story.kill(stale);
            story.awaitInSync(stale, false);
        });
    }

    @Test
    void shouldRejectAStoreWithAnOlderRetention() {
        rollBackAfter(story -> story.alter("retention.ms", "-1"));
    }

    @Test
    void shouldRejectAStoreThatLacksATopic() {
        rollBackAfter(
                story -> story.await("created", story.client.client().createTopic("later", 1, 3, 2, false)::isDone));
    }

    @Test
    void shouldStopWhenTheStoreIsRolledBackUnderALiveSession() {
        try (SimStory story = new SimStory(1, 1, 1)) {
            StoreBackup backup = StoreBackup.of(story.cluster);
            story.alter("retention.ms", "-1");
            story.commit(5);
            story.runFor(SECOND_NS);
            StoreBackup current = rollBack(story, backup);

            story.runFor(31 * SECOND_NS);

            SimStory.demand("C-09", story.leader().hasGivenUp(), "the broker stops");
            recover(story, current);
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2})
    void shouldRejectAnOlderStoreAmongOtherFaults(long seed) {
        assertNull(
                SimRun.of(seed, "ROLL_BACK_STORE KILL_LEADER LOSE_ANSWER MOVE", false)
                        .run()
                        .violation(),
                "seed=" + seed);
    }

    /** Every broker that saw the change is killed, and must reject a backup from before it. */
    private static void rollBackAfter(Consumer<SimStory> change) {
        try (SimStory story = new SimStory(3, 3, 2)) {
            story.commit(5);
            StoreBackup backup = StoreBackup.of(story.cluster);
            change.accept(story);
            story.commit(5);
            story.runFor(SECOND_NS);
            var running = story.cluster.brokers().stream()
                    .filter(SimBroker::isRunning)
                    .toList();
            running.forEach(story::kill);
            story.await(
                    "sessions end", () -> story.cluster.oracle().registered().isEmpty());
            StoreBackup current = rollBack(story, backup);

            running.forEach(story::start);
            story.stepUntil("all stop", () -> {
                SimStory.demand("C-09", story.cluster.oracle().registered().isEmpty(), "no broker registers");
                return running.stream().allMatch(SimBroker::hasGivenUp);
            });

            recover(story, current);
        }
    }

    private static StoreBackup rollBack(SimStory story, StoreBackup backup) {
        StoreBackup current = StoreBackup.of(story.cluster);
        story.cluster.oracle().failures().isStoreRolledBack = true;
        backup.restore(story.cluster);
        return current;
    }

    private static void recover(SimStory story, StoreBackup current) {
        story.cluster.brokers().stream().filter(SimBroker::isRunning).forEach(story::kill);
        current.restore(story.cluster);
        story.cluster.oracle().failures().isStoreRolledBack = false;
        story.end();
    }
}
