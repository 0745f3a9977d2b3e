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
import io.tidemark.backup.Restore;
import io.tidemark.backup.internal.FaultyStore;
import io.tidemark.backup.internal.OneBroker;
import io.tidemark.backup.internal.Store;
import io.tidemark.log.Log;
import io.tidemark.log.RemoteLog;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Logger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Objects that were merged or have expired stay for a while, so that a copy of a busy location restores. */
@Tag("slow")
class GracePeriodTest extends OneBroker {
    private Duration gracePeriod() {
        final BackupDescription backup = store.describe();
        try (RemoteLog archive = RemoteLog.open(backup.location())) {
            return Duration.parse(archive.describe().settings().get("remoteGracePeriod"));
        }
    }

    @Test
    void shouldRestoreACopyWhoseManifestIsOlderThanAMerge() throws Exception {
        final Path manifest =
                store.directory.resolve(cluster.admin().describeCluster().clusterId() + "/manifest");
        cluster.fill("orders", "a", 10);
        final BackupDescription point;
        final String copied;
        try (Writer writer = store.writer(cluster)) {
            round(writer);
            point = round(writer);
            copied = Files.readString(manifest);
            final String entry = copied.lines()
                    .filter(line -> line.startsWith("entry="))
                    .reduce((earlier, later) -> later)
                    .orElseThrow();
            for (int rounds = 0; rounds < 30; rounds++) {
                round(writer);
            }
            assertFalse(Files.readString(manifest).contains(entry));
        }
        Files.writeString(manifest, copied);

        assertEquals(cluster.dump("orders"), store.restored(cluster, "orders", point));
    }

    @Test
    void shouldRestoreACopyWhoseManifestIsNewerThanItsListing() throws Exception {
        final Path objects =
                store.directory.resolve(cluster.admin().describeCluster().clusterId() + "/objects");
        List<Path> listed = List.of();
        List<String> contents = List.of();
        try (Writer writer = store.writer(cluster)) {
            for (int rounds = 0; rounds < 30; rounds++) {
                cluster.fill("orders", "a", 1);
                round(writer);
                if (rounds == 5) {
                    listed = Store.files(objects);
                    contents = cluster.dump("orders");
                }
            }
        }
        for (Path file : Store.files(objects)) {
            if (!listed.contains(file)) {
                Files.delete(file);
            }
        }
        final Restore.Builder request = store.restore().topic("orders", "copy");

        assertThrows(BackupException.class, () -> request.plan(cluster.client()));
        assertEquals(
                List.of(), request.acceptLoss().plan(cluster.client()).run().lost());

        assertEquals(contents, cluster.dump("copy"));
    }

    @Test
    @Tag("long")
    void shouldLastAQuarterOfKeepAndAtMostADay() throws InterruptedException {
        store.backup().runOnce(cluster.client());
        assertEquals(Duration.ofDays(1), gracePeriod());

        final List<String> warnings = new CopyOnWriteArrayList<>();
        final Logger logger = Logger.getLogger(Log.class.getName());
        logger.setFilter(record -> warnings.add(record.getMessage()));
        try {
            store.backup().keep(Duration.ofHours(2)).runOnce(cluster.client());
            store.backup().runOnce(cluster.client());
        } finally {
            logger.setFilter(null);
        }

        assertEquals(Duration.ofMinutes(30), gracePeriod());
        assertEquals(List.of(), warnings);
    }

    /** Returns the size of the store, in which one of two copies has expired. */
    private long expireACopy(Store target) throws InterruptedException {
        cluster.fillLarge("orders", "a", 10);
        try (Writer writer = target.writer(cluster)) {
            round(writer);
            writer.copyAgain();
            renew(writer);
            round(writer);
            for (int day = 0; day < 9; day++) {
                target.advanceClock(Duration.ofDays(1));
                round(writer);
            }
        }
        final long bytes = Store.sizeOf(store.directory);
        assertTrue(bytes > 2_000_000 && target.describe().sizeBytes() < 1_500_000);
        return bytes;
    }

    @Test
    void shouldEndBetweenShortRunsButNotByOneWithAWrongClock() throws InterruptedException {
        expireACopy(store);

        try (Writer writer = store.writer(cluster)) {
            round(writer);
            round(writer);
        }
        assertTrue(Store.sizeOf(store.directory) > 2_000_000);

        try (Writer writer = store.writer(cluster)) {
            round(writer);
            await("the deletion", () -> Store.sizeOf(store.directory) < 1_500_000);
        }
    }

    @Test
    void shouldEndIfTheStoreIsTooFullForATakeover() throws InterruptedException {
        try (FaultyStore.Faults faults = new FaultyStore.Faults(store.directory);
                Store faulty = new Store(root, faults.location())) {
            faults.quotaBytes = expireACopy(faulty);

            try (Writer writer = faulty.writer(cluster)) {
                assertEquals(cluster.dump("orders"), faulty.restored(cluster, "orders", round(writer)));
            }
        }
    }
}
