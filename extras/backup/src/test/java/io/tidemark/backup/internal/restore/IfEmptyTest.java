package io.tidemark.backup.internal.restore;

import static io.tidemark.backup.internal.Store.round;
import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.backup.Backup;
import io.tidemark.backup.BackupDescription;
import io.tidemark.backup.BackupException;
import io.tidemark.backup.Restore;
import io.tidemark.backup.internal.Cluster;
import io.tidemark.backup.internal.FaultyStore;
import io.tidemark.backup.internal.LoggedWarnings;
import io.tidemark.backup.internal.OneBroker;
import io.tidemark.backup.internal.write.Writer;
import io.tidemark.client.NewTopic;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A service restores itself at its start if it has lost its volume. */
@Tag("slow")
class IfEmptyTest extends OneBroker {
    private final LoggedWarnings warnings = new LoggedWarnings(IfEmpty.class);
    private int volumes;

    @AfterEach
    void stopCapturing() {
        warnings.close();
    }

    private void loseVolume() {
        cluster.close();
        cluster = new Cluster(root.resolve("volume" + ++volumes), 1);
    }

    private BackupDescription backUp() throws InterruptedException {
        return store.backup().runOnce(cluster.client());
    }

    private Restore startService() {
        final Restore plan = store.restore().ifEmpty().plan(cluster.client());
        plan.run();
        return plan;
    }

    private void assertStartFails(String text) {
        final String message =
                assertThrows(BackupException.class, this::startService).getMessage();
        assertTrue(message.contains(text) && message.contains("tidemark backup restore LOCATION"), message);
        assertTrue(message.endsWith("location=" + store.location), message);
    }

    private void assertWarned(String... texts) {
        final List<String> lines = warnings.lines;
        assertEquals(texts.length, lines.size(), lines::toString);
        for (int i = 0; i < texts.length; i++) {
            assertTrue(lines.get(i).contains(texts[i]) && lines.get(i).contains(store.location), lines::toString);
        }
    }

    private void interrupt(Restore.Builder request) {
        final Restore restore = request.onProgress((done, total) -> {
                    throw new CancellationException();
                })
                .plan(cluster.client());
        assertThrows(CancellationException.class, restore::run);
    }

    @Test
    void shouldNeedNoStoreOnceATopicHasHadARecord() throws IOException {
        Files.delete(store.directory);
        Files.writeString(store.directory, "a file, which cannot be listed");
        assertStartFails("cannot be read");

        cluster.fill("orders", "a", 10);
        cluster.admin().deleteRecords("orders", 0, 10);

        assertEquals(List.of(), startService().topics());
        assertWarned();
    }

    @Test
    void shouldStartEmptyUntilTheBackupHasRecordsAndThenRestoreEachLoss() throws InterruptedException {
        assertEquals(List.of(), startService().topics());
        backUp();
        loseVolume();
        assertEquals(List.of(), startService().topics());
        cluster.admin().createTopic("orders", 1, 1);
        cluster.fill("orders", "a", 10);
        final Instant first = backUp().lastPoint();

        // Neither a topic, a group nor a backup of its own makes a cluster used.
        loseVolume();
        cluster.admin().createTopic("orders", 1, 1);
        cluster.commit("billing", "orders", 0);
        backUp();
        startService();
        cluster.fill("orders", "b", 10);
        final List<String> expected = cluster.dump("orders");
        final Instant second = backUp().lastPoint();
        loseVolume();
        startService();

        assertEquals(21, expected.size());
        assertEquals(expected, cluster.dump("orders"));
        assertEquals(List.of(), startService().topics());
        assertWarned("has no backup", "has no records", "point=" + first, "point=" + second);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldFsyncAReplicatedTopicWhileItLoads(boolean exists) throws InterruptedException {
        final NewTopic events = NewTopic.builder("events")
                .partitions(1)
                .durability(NewTopic.Durability.REPLICATED)
                .build();
        cluster.admin().createTopic(events);
        cluster.fillLarge("events", "a", 15);
        backUp();
        loseVolume();
        if (exists) {
            cluster.admin().createTopic(events);
        }

        interrupt(store.restore().ifEmpty());
        awaitDurability(NewTopic.Durability.FSYNCED);
        startService();

        awaitDurability(NewTopic.Durability.REPLICATED);
    }

    private void awaitDurability(NewTopic.Durability expected) {
        await(
                "the durability " + expected,
                () -> cluster.admin()
                                .describeTopic("events")
                                .partitions()
                                .get(0)
                                .durability()
                        == expected);
    }

    @Test
    void shouldContinueOnlyItsOwnUnfinishedRestore() throws InterruptedException {
        cluster.fillLarge("orders", "a", 30);
        final List<String> expected = cluster.dump("orders");
        backUp();
        loseVolume();
        interrupt(store.restore().topic("orders"));
        assertStartFails("another restore is unfinished");
        cluster.admin().deleteTopic("orders");
        interrupt(store.restore().ifEmpty());

        assertTrue(startService().topics().get(0).isResumed());

        assertEquals(expected, cluster.dump("orders"));
        assertWarned("was restored");
    }

    @Test
    void shouldNotBringBackTopicsThatTheClusterHasDeleted() throws InterruptedException {
        cluster.fill("orders", "a", 10);
        backUp();
        cluster.admin().deleteTopic("orders");
        assertEquals(List.of(), startService().topics());

        loseVolume();
        assertFalse(startService().topics().isEmpty());
        cluster.admin().deleteTopic("orders");
        assertEquals(List.of(), startService().topics());
        backUp();

        loseVolume();
        assertEquals(List.of(), startService().topics());
        assertWarned("was restored", "has no records");
    }

    @Test
    void shouldFailBesideADamagedDeniedOrAmbiguousBackup() throws InterruptedException, IOException {
        cluster.fill("orders", "a", 10);
        final Path manifest = Path.of(backUp().location(), "manifest");
        loseVolume();
        final byte[] intact = Files.readAllBytes(manifest);
        Files.delete(manifest);
        assertStartFails("manifest");
        Files.write(manifest, intact);
        try (FaultyStore.Faults bucket = new FaultyStore.Faults(store.directory)) {
            bucket.failure = new AccessDeniedException("manifest");
            final Restore.Builder denied = Restore.builder(bucket.location()).ifEmpty();
            assertThrows(BackupException.class, () -> denied.plan(cluster.client()));
        }

        cluster.admin().createTopic("orders", 1, 1);
        cluster.fill("orders", "b", 10);
        backUp();
        loseVolume();

        assertStartFails("choose one with --cluster");
        assertEquals(List.of(), cluster.admin().listTopics());
    }

    // The copy of a running writer's location has the lease that a kill leaves.
    @Test
    @Tag("long")
    void shouldRestoreAKilledServiceTwiceWithinItsLease() throws InterruptedException, IOException {
        cluster.fill("orders", "a", 10);
        final Path manifest;
        final byte[] leased;
        try (Writer writer = store.writer(cluster)) {
            manifest = Path.of(round(writer).location(), "manifest");
            leased = Files.readAllBytes(manifest);
        }
        Files.write(manifest, leased);
        loseVolume();

        startService();
        cluster.fill("orders", "b", 10);
        final String second = backUp().clusterId();
        loseVolume();

        assertEquals(second, store.restore().plan(cluster.client()).clusterId());
        assertEquals(second, startService().clusterId());
    }

    @Test
    @Tag("long")
    void shouldFailWhileTheFormerInstanceRuns() throws InterruptedException {
        final CountDownLatch point = new CountDownLatch(1);
        try (Cluster former = new Cluster(root.resolve("former"), 1);
                Backup running = store.backup()
                        .interval(Duration.ofMillis(500))
                        .onPoint(each -> point.countDown())
                        .start(former.client())) {
            point.await();

            assertStartFails("the former instance is running");
            assertTrue(running.isWriter());
        }
    }
}
