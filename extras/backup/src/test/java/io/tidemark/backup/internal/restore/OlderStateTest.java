package io.tidemark.backup.internal.restore;

import static io.tidemark.testing.TestDeadline.DEADLINE;
import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.backup.Backup;
import io.tidemark.backup.BackupDescription;
import io.tidemark.backup.BackupException;
import io.tidemark.backup.BackupStatus;
import io.tidemark.backup.Restore;
import io.tidemark.backup.internal.FaultyStore;
import io.tidemark.backup.internal.Store;
import io.tidemark.backup.internal.write.Writer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CancellationException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** A service that has backed up one order on its first volume later starts on more or less than its location has. */
@Tag("slow")
class OlderStateTest {
    @TempDir
    Path root;

    private Store store;
    private Service service;
    private Path first;

    @BeforeEach
    void start() throws InterruptedException {
        store = new Store(root);
        service = new Service(root, store);
        first = service.newVolume();
        run(first, "monday");
    }

    @AfterEach
    void stop() {
        service.close();
        store.close();
    }

    private BackupDescription run(Path volume, String... orders) throws InterruptedException {
        service.start(volume);
        for (String order : orders) {
            service.append("orders", order);
        }
        return service.backUp();
    }

    private static void assertFails(Executable action, String text) {
        final String message = assertThrows(BackupException.class, action).getMessage();
        assertTrue(message.contains(text), message);
    }

    private void assertRefused(Path volume, String where) {
        final Instant last = store.describe().lastPoint();
        assertFails(() -> service.start(volume), where);
        assertFails(
                service::backUp, "'tidemark backup choose \"" + store.location + "\" --cluster " + service.id() + "'");
        assertEquals(last, store.describe().lastPoint());
    }

    private void assertRestores(String... orders) {
        assertEquals(List.of(), BackupStatus.read(store.location).get(0).problems());
        service.start(service.newVolume());
        assertEquals(List.of(orders), service.records("orders"));
    }

    private static void delete(String directory) throws IOException {
        for (Path file : Store.files(Path.of(directory))) {
            Files.delete(file);
        }
    }

    @Test
    void shouldRefuseAnOldVolumeUntilItIsChosen() throws InterruptedException, IOException {
        final BackupDescription former = store.describe();
        final BackupDescription second = run(service.newVolume(), "tuesday");
        assertRefused(first, second.clusterId());

        Backup.choose(store.location, service.id());
        run(first, "wednesday");

        assertRestores("monday", "wednesday");
        service.backUp();
        // The choice outlives the cluster for which it was made.
        delete(former.location());
        assertRestores("monday", "wednesday");
    }

    @Test
    void shouldRefuseAnOldVolumeWhoseSuccessorsBackupWasDeleted() throws InterruptedException, IOException {
        final BackupDescription second = run(service.newVolume(), "tuesday");
        final BackupDescription idle = run(service.newVolume());
        assertRefused(first, idle.clusterId());

        delete(second.location());

        assertRefused(first, idle.clusterId());
    }

    @Test
    void shouldRefuseEachSnapshotThatLacksRecordsOrATopic() throws InterruptedException, IOException {
        service.close();
        final Path monday = service.snapshotOf(first);
        run(first, "tuesday");
        service.close();
        final Path tuesday = service.snapshotOf(first);
        service.start(first);
        service.append("payments", "one");
        service.backUp();

        assertRefused(tuesday, "[payments]");
        Backup.choose(store.location, service.id());
        run(tuesday);

        assertRefused(monday, "[orders-0]");
        assertRestores("monday", "tuesday");
    }

    @Test
    void shouldStillRefuseASnapshotWithoutATopicAfterWeeks() throws InterruptedException, IOException {
        service.close();
        final Path monday = service.snapshotOf(first);
        service.start(first);
        service.append("payments", "one");
        service.backUp();
        service.startBroker(monday);
        store.advanceClock(Duration.ofDays(30));

        final RuntimeException refusal = assertThrows(RuntimeException.class, () -> {
            try (Writer writer = store.writer(service.client())) {
                Store.round(writer);
            }
        });
        assertTrue(refusal.getMessage().contains("[payments]"), refusal::toString);
    }

    // Release 0.9 let a service back up beside the records of an abandoned trial.
    @Test
    void shouldStartAServiceThatHasOutlivedAnUnrelatedBackup() throws InterruptedException {
        service.startBroker(service.newVolume());
        service.append("orders", "trial");
        store.backup().runOnce(service.client());
        service.startBroker(first);
        store.backup().runOnce(service.client());

        run(first, "tuesday");

        assertEquals(List.of("monday", "tuesday"), service.records("orders"));
        assertEquals(1, BackupStatus.read(store.location).get(0).problems().size());
    }

    @Test
    void shouldFailTheStartUntilAFullLocationTakesTheOrigin() throws InterruptedException, IOException {
        final Path second = service.newVolume();
        service.startBroker(second);
        try (FaultyStore.Faults faults = new FaultyStore.Faults(store.directory)) {
            faults.fill();
            assertFails(
                    () -> Restore.builder(faults.location())
                            .ifEmpty()
                            .plan(service.client())
                            .run(),
                    "free space there, and start again");
        }

        run(second, "tuesday");
        run(second);

        assertRestores("monday", "tuesday");
    }

    @Test
    void shouldStartAfterDeletionsThatTheBackupHasNotSeen() throws InterruptedException {
        service.append("payments", "one");
        service.append("trimmed", "one");
        service.backUp();
        service.client().admin().deleteTopic("payments");
        service.client().admin().deleteTopic("orders");
        service.client().admin().deleteRecords("trimmed", 0, 1);
        service.append("orders", "new");
        service.kill();

        run(first);

        assertRestores("new");
    }

    @Test
    void shouldPassOverAStrayStartWhoseRestoredPointHasExpired() throws InterruptedException, IOException {
        final String directory = store.describe().location();
        final Path stray = service.newVolume();
        run(stray);
        run(first, "tuesday");
        // The new journal lacks the point, like one that has expired it.
        delete(directory);
        run(first);

        assertRefused(stray, "has them");
        assertRestores("monday", "tuesday");
    }

    @Test
    void shouldTakeTheOneOfTwoSimultaneousStartsThatHasStoredRecords() throws InterruptedException {
        try (Service twin = new Service(root.resolve("twin"), store)) {
            twin.start(twin.newVolume());
            service.start(service.newVolume());
            twin.backUp();
            service.append("orders", "tuesday");
            service.backUp();
        }

        assertRestores("monday", "tuesday");
    }

    @Test
    void shouldKeepADeliberateRestoreOfAnEarlierPoint() throws InterruptedException {
        final Instant monday = store.describe().lastPoint();
        run(first, "mistake");
        final Path earlier = service.newVolume();
        service.startBroker(earlier);
        store.restore().until(monday).plan(service.client()).run();

        run(earlier);

        assertRestores("monday");
    }

    @Test
    void shouldRefuseAnOldVolumeWithAnUnfinishedRestore() throws InterruptedException {
        run(first, "x".repeat(900_000), "y".repeat(900_000));
        final Path unfinished = service.newVolume();
        service.startBroker(unfinished);
        final Executable interrupted = store.restore()
                .onProgress((done, total) -> {
                    throw new CancellationException();
                })
                .plan(service.client())::run;
        assertThrows(CancellationException.class, interrupted);
        final BackupDescription newest = run(service.newVolume(), "tuesday");

        assertRefused(unfinished, newest.clusterId());
    }

    @Test
    void shouldStartWithoutTheLocationAndCompareWhenItReturns() throws InterruptedException, IOException {
        final BackupDescription newest = run(service.newVolume(), "tuesday");
        final Path away = Files.move(store.directory, root.resolve("away"));
        assertFails(() -> service.start(service.newVolume()), "directory does not exist");
        service.start(first);
        assertFails(service::backUp, "create the directory first");
        assertFalse(Files.exists(store.directory));

        try (Backup backup = store.backup().interval(Duration.ofMillis(100)).start(service.client())) {
            Files.move(away, store.directory);
            await("the refusal", () -> backup.refusal().isPresent());
            assertEquals(newest, store.describe());

            Backup.choose(store.location, service.id());
            await("a point", () -> backup.refusal().isEmpty());
            assertEquals(service.id(), store.describe().clusterId());
        }
    }

    @Test
    void shouldNotCreateALocationThatGoesWhileTheWriterRuns() throws InterruptedException, IOException {
        try (Backup backup = store.backup().interval(Duration.ofMillis(100)).start(service.client())) {
            backup.flush(DEADLINE);
            final Path away = Files.move(store.directory, root.resolve("away"));
            service.append("orders", "tuesday");

            await("the end of the writer", () -> !backup.isWriter());
            assertFalse(Files.exists(store.directory));

            Files.move(away, store.directory);
            backup.flush(DEADLINE);
        }
        assertRestores("monday", "tuesday");
    }

    @Test
    void shouldRejectTheChoiceOfAPrefix() {
        assertFails(() -> Backup.choose(store.location, service.id().substring(0, 8)), "not the whole id");
    }
}
