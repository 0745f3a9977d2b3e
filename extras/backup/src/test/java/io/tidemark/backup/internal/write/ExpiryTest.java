package io.tidemark.backup.internal.write;

import static io.tidemark.backup.internal.Store.renew;
import static io.tidemark.backup.internal.Store.round;
import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.backup.BackupDescription;
import io.tidemark.backup.BackupException;
import io.tidemark.backup.internal.Cluster;
import io.tidemark.backup.internal.FaultyStore;
import io.tidemark.backup.internal.OneBroker;
import io.tidemark.backup.internal.Store;
import io.tidemark.client.NewTopic;
import io.tidemark.log.RemoteStoreException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The store keeps every point of the last seven days, and does not grow beyond them. */
@Tag("slow")
class ExpiryTest extends OneBroker {
    private static final Duration STEP = Duration.ofDays(4);

    @Test
    void shouldKeepThePointsOfAWeekAndDeleteTheRest() throws InterruptedException {
        cluster.admin().createTopic("temporary", 1, 1);
        cluster.fillLarge("orders", "a", 10);
        final List<BackupDescription> points = new ArrayList<>();
        final List<List<String>> contents = new ArrayList<>();
        try (Writer writer = store.writer(cluster)) {
            for (int step = 0; step < 9; step++) {
                cluster.fill("orders", "b", 3);
                contents.add(cluster.dump("orders"));
                points.add(round(writer));
                assertEquals(step > 0 && step % 2 == 0, renew(writer), "step=" + step);
                if (step == 0) {
                    cluster.admin().deleteTopic("temporary");
                }
                store.advanceClock(STEP);
            }
        }

        final BackupDescription last = store.describe();
        assertTrue(last.sizeBytes() < 3_500_000);
        assertEquals(points.get(6).lastPoint(), last.firstPoint());
        assertEquals(1, points.get(2).deleted().size());
        assertEquals(List.of(), last.deleted());
        for (int step = 6; step < 9; step++) {
            assertEquals(contents.get(step), store.restored(cluster, "orders", points.get(step)));
        }
        assertThrows(BackupException.class, () -> store.restored(cluster, "orders", points.get(4)));
    }

    @Test
    void shouldExpireBesideAPartitionThatItCouldNeverRead() throws InterruptedException {
        try (Cluster pair = new Cluster(root.resolve("pair"), 2);
                Writer writer = store.writer(pair)) {
            pair.admin()
                    .createTopic(NewTopic.builder("offline")
                            .assignment(List.of(List.of(2)))
                            .build());
            pair.admin()
                    .createTopic(NewTopic.builder("large")
                            .assignment(List.of(List.of(1)))
                            .build());
            pair.brokers.stop(2);
            await("one broker", () -> pair.admin().describeCluster().brokers().size() == 1);
            pair.fillLarge("large", "a", 10);

            for (int week = 0; week < 5; week++) {
                round(writer);
                renew(writer);
                store.advanceClock(Duration.ofDays(8));
            }

            assertTrue(round(writer).sizeBytes() < 3_500_000);
        }
    }

    @Test
    void shouldKeepTheOldCopyWhileTheNewOneLacksACompactedKey() throws InterruptedException {
        cluster.admin().createTopic(Cluster.compacted("users", 1).build());
        try (Writer writer = store.writer(cluster)) {
            cluster.fill("users", "key", 1);
            round(writer);
            await("a compaction", () -> {
                cluster.fill("users", "key", 50);
                return !cluster.dump("users").get(1).startsWith("0@0 ");
            });
            writer.copyAgain();
            renew(writer);
            // The partition is deleted before the next pass can read it.
            store.beforeCopy(() -> cluster.admin().deleteTopic("users"));
            final BackupDescription point = round(writer);

            assertEquals(
                    Set.of("key0"),
                    cluster.state(store.restoreCopy(cluster, "users", point.lastPoint()))
                            .keySet());
        }
    }

    @Test
    void shouldUseTheStoredTimeToKeep() throws InterruptedException {
        store.backup().keep(Duration.ofDays(30)).runOnce(cluster.client());
        final BackupDescription first = store.describe();

        try (Writer writer = store.writer(cluster)) {
            for (int step = 0; step < 4; step++) {
                store.advanceClock(STEP);
                assertEquals(first.firstPoint(), round(writer).firstPoint());
                assertFalse(renew(writer));
            }
        }

        assertEquals(Duration.ofDays(30), store.describe().keep());
    }

    @Test
    void shouldExpireWhileTheStoreIsFull() throws InterruptedException {
        cluster.fillLarge("orders", "a", 10);
        try (FaultyStore.Faults faults = new FaultyStore.Faults(store.directory);
                Store faulty = new Store(root, faults.location());
                Writer writer = faulty.writer(cluster)) {
            round(writer);
            faulty.advanceClock(Duration.ofDays(8));
            round(writer);
            assertTrue(renew(writer));
            final BackupDescription last = round(writer);
            final List<String> contents = cluster.dump("orders");
            assertTrue(Store.sizeOf(store.directory) > 2_000_000);

            faults.fill();
            cluster.fill("orders", "b", 10);
            assertThrows(RemoteStoreException.class, () -> round(writer));
            faulty.advanceClock(Duration.ofDays(8));
            assertThrows(RemoteStoreException.class, () -> round(writer));

            await("the deletion of the old copy", () -> Store.sizeOf(store.directory) < 1_500_000);
            assertEquals(contents, store.restored(cluster, "orders", last));
        }
    }
}
