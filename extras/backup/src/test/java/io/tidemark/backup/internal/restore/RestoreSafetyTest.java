package io.tidemark.backup.internal.restore;

import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.backup.BackupException;
import io.tidemark.backup.Restore;
import io.tidemark.backup.internal.Cluster;
import io.tidemark.backup.internal.OneBroker;
import io.tidemark.backup.internal.store.PartitionBackup;
import io.tidemark.backup.internal.store.PartitionCopy;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.log.TopicPartition;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** A restore overwrites nothing, and continues after an interruption. */
class RestoreSafetyTest extends OneBroker {
    private static void assertFails(Executable action, String text) {
        final String message = assertThrows(BackupException.class, action).getMessage();
        assertTrue(message.contains(text), message);
    }

    private void interrupt(Restore.Builder request) {
        final Restore restore = request.onProgress((done, total) -> {
                    throw new CancellationException();
                })
                .plan(cluster.client());
        assertThrows(CancellationException.class, restore::run);
    }

    @Test
    void shouldLeaveATopicWithRecordsAlone() throws InterruptedException {
        cluster.fill("orders", "a", 10);
        store.backup().runOnce(cluster.client());
        assertFails(() -> store.restore().plan(cluster.client()), "--as");

        final Restore planned = store.restore().topic("orders", "copy").plan(cluster.client());
        assertEquals(List.of("orders"), cluster.admin().listTopics());
        assertEquals(List.of(), cluster.admin().describeInternalTopics());
        cluster.admin().createTopic("copy", 1, 1);
        cluster.fill("copy", "b", 1);

        assertFails(planned::run, "a producer has written");
        assertEquals(2, cluster.dump("copy").size());
        assertEquals(Map.of(), cluster.admin().describeTopic("copy").settings());
    }

    @Test
    @Tag("slow")
    void shouldLeaveTheOffsetsOfARunningGroupAlone() throws InterruptedException {
        cluster.admin().createTopic("other", 1, 1);
        cluster.fill("orders", "a", 10);
        cluster.commit("billing", "orders", 5);
        store.backup().runOnce(cluster.client());
        cluster.admin().deleteTopic("orders");
        final Restore planned = store.restore().topic("orders").plan(cluster.client());

        try (Consumer member = cluster.client()
                .consumer(ConsumerConfig.builder().groupId("billing").build())) {
            member.subscribe("other");
            await(
                    "a member",
                    () -> member.poll(Duration.ofMillis(10)).isEmpty()
                            && !member.assignment().isEmpty());

            assertFails(() -> store.restore().topic("orders").plan(cluster.client()), "--skip-groups");
            assertFails(planned::run, "groups=[billing]");
            store.restore().topic("orders").skipGroups().plan(cluster.client()).run();
        }

        assertEquals(11, cluster.dump("orders").size());
        assertEquals(-1, cluster.committed("billing", "orders"));
    }

    @Test
    @Tag("slow")
    void shouldContinueFromTheSamePoint() throws InterruptedException {
        cluster.fillLarge("orders", "a", 30);
        final List<String> original = cluster.dump("orders");
        final Instant point = store.backup().runOnce(cluster.client()).lastPoint();
        interrupt(store.restore().topic("orders", "copy"));
        cluster.fill("orders", "b", 10);
        store.backup().runOnce(cluster.client());

        assertFails(
                () -> store.restore().topic("orders", "copy").until(point).plan(cluster.client()),
                "the unfinished work of another restore");
        final Restore again = store.restore().topic("orders", "copy").plan(cluster.client());
        final long records = again.run().records();

        assertTrue(again.topics().get(0).isResumed());
        assertEquals(point, again.topics().get(0).point());
        assertTrue(records > 0 && records < 30, "records=" + records);
        assertEquals(original, cluster.dump("copy"));
        assertEquals(Map.of(), cluster.admin().describeTopic("copy").settings());
    }

    @Test
    @Tag("slow")
    void shouldStopIfAProducerWrites() throws InterruptedException {
        cluster.fillLarge("orders", "a", 30);
        store.backup().runOnce(cluster.client());
        final AtomicBoolean hasWritten = new AtomicBoolean();
        final Restore.Builder request = store.restore().topic("orders", "copy").onProgress((done, total) -> {
            if (!hasWritten.getAndSet(true)) {
                cluster.fill("copy", "foreign", 1);
            }
        });

        assertFails(request.plan(cluster.client())::run, "a producer has written");
        assertFails(request.plan(cluster.client())::run, "a producer has written");

        final List<String> records = cluster.dump("copy");
        assertTrue(records.get(records.size() - 1).contains("foreign"));
        cluster.admin().deleteTopic("copy");
        final Restore again = request.plan(cluster.client());
        again.run();
        assertFalse(again.topics().get(0).isResumed());
        assertEquals(cluster.dump("orders"), cluster.dump("copy"));
    }

    @Test
    @Tag("slow")
    void shouldContinueWithANewLeader() throws InterruptedException {
        try (Cluster large = new Cluster(root.resolve("large"), 3)) {
            large.admin().createTopic("wide", 1, 3);
            large.fillLarge("wide", "a", 30);
            store.backup().runOnce(large.client());

            store.restore()
                    .topic("wide", "copy")
                    .onProgress((done, total) -> {
                        if (large.brokers.running().size() == 3) {
                            large.brokers.abort(large.admin()
                                    .describeTopic("copy")
                                    .partitions()
                                    .get(0)
                                    .leader());
                        }
                    })
                    .plan(large.client())
                    .run();

            assertEquals(large.dump("wide"), large.dump("copy"));
        }
    }

    @Test
    void shouldRecognizeItsOwnBatchAfterALostReply() throws InterruptedException {
        cluster.fill("orders", "a", 10);
        store.backup().runOnce(cluster.client());
        store.restoreCopy(cluster, "orders", Instant.MAX);
        final var copy = cluster.admin().describeTopics().get(0);
        final var source =
                new PartitionBackup(new TopicPartition(copy.name(), 0), copy.topicId(), new PartitionCopy(0, 0), 0);
        source.copy().onChunk(10, 0, 0);

        try (RestoreTargets targets = new RestoreTargets(cluster.client());
                Loader loader = new Loader(targets);
                Loader foreign = new Loader(targets)) {
            loader.add(source, source.name(), copy.topicId(), 0);
            assertEquals(0, loader.finish());

            final var orders = cluster.admin().describeTopic("orders");
            foreign.add(source, new TopicPartition("orders", 0), orders.topicId(), 0);
            assertFails(foreign::finish, "a producer has written");
        }
    }
}
