package io.tidemark.backup.internal.restore;

import static io.tidemark.backup.internal.Store.round;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.backup.Backup;
import io.tidemark.backup.BackupDescription;
import io.tidemark.backup.BackupException;
import io.tidemark.backup.Restore;
import io.tidemark.backup.internal.Cluster;
import io.tidemark.backup.internal.OneBroker;
import io.tidemark.backup.internal.store.RestoreMark;
import io.tidemark.backup.internal.write.Writer;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Which cluster, point and topic a request selects. */
@Tag("slow")
class RestoreChoiceTest extends OneBroker {
    private void assertRejected(Restore.Builder request, String text) {
        final String message = assertThrows(BackupException.class, () -> request.plan(cluster.client()))
                .getMessage();
        assertTrue(message.contains(text), message);
    }

    @Test
    void shouldTakeTheLastPointAtOrBeforeTheTime() throws InterruptedException {
        try (Writer writer = store.writer(cluster)) {
            cluster.fill("orders", "a", 10);
            cluster.commit("billing", "orders", 5);
            final List<String> early = cluster.dump("orders");
            final Instant first = round(writer).lastPoint();
            cluster.fill("orders", "b", 10);
            cluster.admin().deleteRecords("orders", 0, 15);
            final Instant second = round(writer).lastPoint();

            final String copy = store.restoreCopy(cluster, "orders", second.minusNanos(1));
            assertEquals(early, cluster.dump(copy));
            assertEquals(-1, cluster.committed("billing", copy));
            assertEquals(early, cluster.dump(store.restoreCopy(cluster, "orders", first)));
            assertEquals(cluster.dump("orders"), cluster.dump(store.restoreCopy(cluster, "orders", Instant.MAX)));
            assertRejected(store.restore().until(first.minusMillis(1)), "only from " + first + " to " + second);
            assertRejected(store.restore().until(Instant.MIN), "only from " + first);
        }
    }

    @Test
    void shouldFindADeletedTopicBehindAnEmptyOneOfItsName() throws InterruptedException {
        try (Writer writer = store.writer(cluster)) {
            cluster.admin().addPartitions("orders", 3);
            cluster.fill("orders", "a", 10);
            cluster.commit("billing", "orders", 5);
            final List<String> original = cluster.dump("orders");
            final Instant last = round(writer).lastPoint();
            cluster.admin().deleteTopic("orders");
            assertEquals(
                    List.of(new BackupDescription.DeletedTopic("orders", last)),
                    round(writer).deleted());
            assertRejected(store.restore(), "the deleted topics [orders]");
            cluster.admin().createTopic("orders", 4, 1);
            round(writer);
            assertRejected(store.restore().topic("orders"), "more partitions");
            cluster.admin().deleteTopic("orders");
            cluster.admin().createTopic("orders", 2, 1);
            round(writer);

            store.restore().topic("orders").plan(cluster.client()).run();

            assertEquals(original, cluster.dump("orders"));
            assertEquals(5, cluster.committed("billing", "orders"));
        }
    }

    @Test
    void shouldAskIfADeletedTopicWasCreatedAgainAndWrittenTo() throws InterruptedException {
        try (Writer writer = store.writer(cluster)) {
            cluster.fill("orders", "a", 100);
            final Instant last = round(writer).lastPoint();
            cluster.admin().deleteTopic("orders");
            cluster.admin().createTopic("orders", 1, 1);
            cluster.fill("orders", "b", 3);
            round(writer);
            final String advice = "--until-time " + last + " (offsets=100)";

            assertRejected(store.restore().topic("orders", "copy"), advice);
            cluster.admin().deleteTopic("orders");
            assertTrue(store.restore().plan(cluster.client()).notes().toString().contains("[orders]"));
            round(writer);
            assertRejected(store.restore().topic("orders"), advice);
        }
    }

    @Test
    void shouldAskIfTheBackupHasAnUnfinishedRestoreOfTheTopic() throws InterruptedException {
        try (Writer writer = store.writer(cluster)) {
            cluster.fill("orders", "a", 100);
            final Instant last = round(writer).lastPoint();
            cluster.admin().deleteTopic("orders");
            store.restore().topic("orders").plan(cluster.client()).run();
            cluster.commit(RestoreMark.GROUP, "orders", 0);
            assertEquals(List.of(), round(writer).groups());
            cluster.admin().deleteTopic("orders");

            assertRejected(store.restore().topic("orders"), "--until-time " + last);
            final Restore all = store.restore().plan(cluster.client());
            assertTrue(all.notes().toString().contains("was unfinished"), all.notes()::toString);
            assertEquals(List.of(), all.groups());
        }
    }

    @Test
    void shouldDescribeTheOtherBackupsIfOneIsCorrupt() throws InterruptedException, IOException {
        final BackupDescription intact = store.backup().runOnce(cluster.client());
        Files.writeString(store.directory.resolve("clusters/old"), "old");
        Files.writeString(Files.createDirectory(store.directory.resolve("old")).resolve("manifest"), "corrupt");

        assertEquals(List.of(intact), Backup.describe(store.location));
    }

    @Test
    void shouldKeepEachTopicOfANameThatIsReusedDuringAPass() throws InterruptedException {
        try (Writer writer = store.writer(cluster)) {
            cluster.fill("orders", "a", 100);
            final List<String> first = cluster.dump("orders");
            round(writer);
            cluster.fill("orders", "a", 10);
            store.beforeCopy(() -> {
                cluster.admin().deleteTopic("orders");
                cluster.admin().createTopic("orders", 1, 1);
                cluster.fill("orders", "b", 150);
            });
            round(writer);
            final BackupDescription point = round(writer);
            final Instant lastOfFirst = point.deleted().get(0).lastPoint();

            assertEquals(cluster.dump("orders"), store.restored(cluster, "orders", point));
            assertEquals(first, cluster.dump(store.restoreCopy(cluster, "orders", lastOfFirst)));
            final List<String> notes = store.restore()
                    .topic("orders", "other")
                    .plan(cluster.client())
                    .notes();
            assertTrue(notes.get(0).endsWith("--until-time " + lastOfFirst), notes::toString);
        }
    }

    @Test
    void shouldKeepTheBackupOfAnEarlierCluster() throws InterruptedException {
        cluster.fill("orders", "a", 10);
        final BackupDescription old = store.backup().runOnce(cluster.client());
        try (Cluster next = new Cluster(root.resolve("next"), 1)) {
            next.admin().createTopic("orders", 1, 1);
            store.advanceClock(Duration.ofDays(30));
            try (Writer writer = store.writer(next)) {
                round(writer);
                store.advanceClock(Duration.ofDays(30));
                round(writer);
                assertEquals(old, Backup.describe(store.location).get(1));

                store.restore().plan(next.client()).run();
                assertEquals(cluster.dump("orders"), next.dump("orders"));
                round(writer);
            }
        }

        assertEquals(
                old.clusterId(),
                store.restore().topic("orders", "copy").plan(cluster.client()).clusterId());
        assertRejected(store.restore().cluster("x"), old.clusterId());
        assertEquals(
                old.clusterId(),
                store.restore()
                        .topic("orders", "copy")
                        .cluster(old.clusterId().substring(0, 8))
                        .plan(cluster.client())
                        .clusterId());
    }

    @Test
    void shouldSayWhatTheLocationLacks() throws InterruptedException {
        assertRejected(store.restore(), "the location has no backup");
        cluster.admin().createTopic("metrics.cpu", 1, 1);

        final BackupDescription backup = store.backup().exclude("metrics.*").runOnce(cluster.client());

        assertEquals(List.of("orders"), backup.topics());
        assertRejected(store.restore().topic("metrics.cpu"), "has no topic metrics.cpu");
        assertRejected(store.restore().topic("order"), "but has [orders]");
        assertRejected(Restore.builder(backup.location()), "give the location above it");
        assertTrue(store.restore().plan(cluster.client()).notes().toString().contains("metrics.*"));
    }
}
