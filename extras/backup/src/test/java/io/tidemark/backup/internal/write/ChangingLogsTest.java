package io.tidemark.backup.internal.write;

import static io.tidemark.backup.internal.Cluster.bytes;
import static io.tidemark.backup.internal.Store.renew;
import static io.tidemark.backup.internal.Store.round;
import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.backup.Backup;
import io.tidemark.backup.BackupDescription;
import io.tidemark.backup.Gap;
import io.tidemark.backup.Restore;
import io.tidemark.backup.internal.Cluster;
import io.tidemark.backup.internal.OneBroker;
import io.tidemark.backup.internal.Store;
import io.tidemark.client.Admin;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.client.RecordsLostException;
import io.tidemark.log.Log;
import io.tidemark.log.TopicPartition;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Deletion, compaction and failures change a partition before the writer has copied it. */
@Tag("slow")
class ChangingLogsTest extends OneBroker {
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);

    @Test
    void shouldReportRecordsThatWereDeletedBeforeTheirCopy() throws InterruptedException {
        try (Writer writer = store.writer(cluster)) {
            cluster.fill("orders", "a", 100);
            round(writer);
            cluster.fill("orders", "b", 100);
            store.beforeCopy(() -> cluster.admin().deleteRecords("orders", 0, 150));

            final BackupDescription point = round(writer);

            assertEquals(List.of(new Gap(ORDERS, 100, 150, Gap.Cause.DELETED_BEFORE_COPY)), point.gaps());
            assertEquals(List.of(), point.behind());
            assertEquals(cluster.dump("orders"), store.restored(cluster, "orders", point));
        }
    }

    private void compactUntilGone(String text) {
        await("the removal of " + text, () -> {
            cluster.fill("users", "filler", 50);
            return !cluster.dump("users").toString().contains(text);
        });
    }

    @Test
    void shouldCopyAgainAfterAMissedTombstone() throws InterruptedException {
        cluster.admin()
                .createTopic(Cluster.compacted("users", 1)
                        .setting("delete.retention.ms", "0")
                        .build());
        try (Producer producer = cluster.client().producer()) {
            producer.send("users", bytes("gone"), bytes("old")).join();
            final Instant earlier = store.backup().runOnce(cluster.client()).lastPoint();
            producer.send("users", bytes("gone"), null).join();
            compactUntilGone("gone");

            final BackupDescription point = store.backup().runOnce(cluster.client());

            assertEquals(List.of(), point.behind());
            assertEquals(cluster.state("users"), cluster.state(store.restoreCopy(cluster, "users", point.lastPoint())));
            assertEquals(
                    "old",
                    cluster.state(store.restoreCopy(cluster, "users", earlier)).get("gone"));
        }
    }

    @Test
    void shouldHaveAKeyThatCompactionReplacesDuringAPass() throws InterruptedException {
        cluster.admin().createTopic(Cluster.compacted("users", 1).build());
        try (Producer producer = cluster.client().producer();
                Writer writer = store.writer(cluster)) {
            producer.send("users", bytes("hot"), bytes("first")).join();
            store.beforeCopy(() -> {
                producer.send("users", bytes("hot"), bytes("second")).join();
                compactUntilGone("first");
            });

            final Instant point = round(writer).lastPoint();

            assertEquals(
                    "second",
                    cluster.state(store.restoreCopy(cluster, "users", point)).get("hot"));
        }
    }

    @Test
    void shouldPassOnSalvagedOffsetsAsLost() throws InterruptedException, IOException {
        List.of("before", "corrupt", "after").forEach(prefix -> cluster.fill("orders", prefix, 1));
        cluster.brokers.stop(1);
        final Path log = cluster.brokers.directory(1).resolve("orders-0");
        Store.corrupt(log, "corrupt0");
        assertEquals(1, Log.salvage(log).lostOffsets());
        cluster.start(1);
        cluster.reconnect();
        electUnclean(cluster, "orders");

        final BackupDescription point = store.backup().runOnce(cluster.client());
        final Restore restore = store.restore().topic("orders", "copy").plan(cluster.client());

        assertEquals(List.of(new Gap(ORDERS, 1, 2, Gap.Cause.LOST_IN_CLUSTER)), point.gaps());
        assertEquals(List.of(), point.behind());
        assertEquals(point.gaps(), restore.gaps());
        assertEquals(2, restore.run().records());
        assertEquals(
                1,
                assertThrows(RecordsLostException.class, () -> cluster.dump("copy"))
                        .fromOffset());
    }

    private static void electUnclean(Cluster of, String topic) {
        final Admin admin = of.admin();
        await("a leader of " + topic, () -> {
            admin.electUnclean(topic);
            return !admin.describeCluster()
                    .isOffline(admin.describeTopic(topic).partitions().get(0));
        });
    }

    private static void awaitIsr(Cluster of, String topic, int size) {
        await(
                "an ISR of " + size,
                () -> of.admin().describeTopic(topic).partitions().get(0).isr().size() == size);
    }

    @Test
    void shouldCopyAgainOnceAnUncleanElectionIsChosen() throws InterruptedException {
        try (Cluster large = new Cluster(root.resolve("large"), 3);
                Writer writer = store.writer(large)) {
            large.admin()
                    .createTopic(NewTopic.builder("pair")
                            .assignment(List.of(List.of(2, 3)))
                            .minIsr(1)
                            .build());
            large.admin()
                    .createTopic(NewTopic.builder("other")
                            .assignment(List.of(List.of(1)))
                            .build());
            large.fill("pair", "both", 10);
            large.brokers.stop(3);
            awaitIsr(large, "pair", 1);
            large.fill("pair", "lost", 10);
            final List<String> beforeLoss = large.dump("pair");
            final BackupDescription earlier = round(writer);

            large.brokers.stop(2);
            await(
                    "no leader",
                    () -> large.brokers.running().size()
                            == large.admin().describeCluster().brokers().size());
            large.fill("other", "a", 10);
            final BackupDescription offline = round(writer);
            assertTrue(offline.behind().get(0).reason().startsWith("offline"), offline::toString);
            assertEquals(1, offline.behind().size());
            assertEquals(earlier.completeUpTo(), offline.completeUpTo());

            large.start(3);
            electUnclean(large, "pair");
            // The log has the same end again, so there is nothing to read.
            large.fill("pair", "new", 10);
            // Below min ISR, the leader may be stale instead, so the copy stays.
            setMinIsrOfPair(large, 2);
            assertTrue(round(writer).behind().get(0).reason().contains("below min ISR"));
            assertFalse(renew(writer));
            setMinIsrOfPair(large, 1);
            final RuntimeException refusal = assertThrows(RuntimeException.class, () -> round(writer));
            assertTrue(refusal.getMessage().contains("[pair-0]"), refusal::toString);
            Backup.choose(store.location, large.admin().describeCluster().clusterId());
            final BackupDescription renewed = store.backup().runOnce(large.client());

            assertEquals(List.of(), renewed.behind());
            assertEquals(large.dump("pair"), store.restored(cluster, "pair", renewed));
            assertEquals(beforeLoss, store.restored(cluster, "pair", earlier));
            assertEquals(beforeLoss, store.restored(cluster, "pair", offline));
            assertEquals(large.dump("other"), store.restored(cluster, "other", offline));
        }
    }

    private static void setMinIsrOfPair(Cluster of, int minIsr) {
        of.admin().alterTopic("pair", Map.of("min.isr", Integer.toString(minIsr)));
        await(
                "min ISR " + minIsr,
                () -> of.admin().describeTopic("pair").partitions().get(0).isBelowMinIsr() == (minIsr > 1));
    }

    private static void createPair(Cluster of, List<Integer> replicas) {
        of.admin()
                .createTopic(NewTopic.builder("strict")
                        .assignment(List.of(replicas))
                        .minIsr(2)
                        .build());
    }

    @Test
    @Tag("long")
    void shouldCopyWhatALeaderServesThatWasElectedBelowMinIsr() throws InterruptedException {
        try (Cluster pair = new Cluster(root.resolve("pair"), 2)) {
            createPair(pair, List.of(2, 1));
            pair.fill("strict", "a", 10);
            final List<String> records = pair.dump("strict").subList(1, 11);
            // The follower may not learn that this one is committed.
            pair.fill("strict", "b", 1);
            pair.brokers.stop(2);
            awaitIsr(pair, "strict", 1);

            final BackupDescription point =
                    store.backup().interval(Duration.ofSeconds(5)).runOnce(pair.client());

            assertEquals(records, store.restored(cluster, "strict", point).subList(1, 11));
        }
    }

    @Test
    void shouldCopyAPartitionBelowMinIsr() throws InterruptedException {
        try (Cluster pair = new Cluster(root.resolve("pair"), 2)) {
            createPair(pair, List.of(1, 2));
            pair.fill("strict", "a", 10);
            pair.brokers.stop(2);
            awaitIsr(pair, "strict", 1);

            final BackupDescription point = store.backup().runOnce(pair.client());

            assertEquals(List.of(), point.behind());
            assertEquals(11, store.restored(cluster, "strict", point).size());
        }
    }
}
