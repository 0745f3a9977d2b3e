package io.tidemark.backup.internal.write;

import static io.tidemark.backup.internal.Store.renew;
import static io.tidemark.backup.internal.Store.round;
import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.backup.Backup;
import io.tidemark.backup.BackupDescription;
import io.tidemark.backup.BackupException;
import io.tidemark.backup.internal.FaultyStore;
import io.tidemark.backup.internal.OneBroker;
import io.tidemark.backup.internal.Store;
import io.tidemark.backup.internal.store.BackupStore;
import io.tidemark.backup.internal.store.JournalReader;
import io.tidemark.backup.internal.store.Point;
import io.tidemark.log.io.ObjectStoreException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Listings show objects that are missing, truncated or in Glacier, and the writer copies their records again. */
@Tag("slow")
class UnavailableObjectsTest extends OneBroker {
    private FaultyStore.Faults faults;
    private Store faulty;
    private String clusterId;

    @BeforeEach
    void fill() {
        faults = new FaultyStore.Faults(store.directory);
        faulty = new Store(root, faults.location());
        clusterId = cluster.admin().describeCluster().clusterId();
        cluster.fillLarge("orders", "a", 3);
    }

    @AfterEach
    void closeFaults() {
        faulty.close();
        faults.close();
    }

    private List<String> unavailable() {
        try (BackupStore objects = BackupStore.open(faulty.location);
                JournalReader reader = new JournalReader(objects, clusterId)) {
            final Point last = reader.last(true);
            faults.bytesRead.set(0);
            return reader.unavailable(last.firstNeeded(), last.offset() + 1);
        }
    }

    /** Damages the object with the records, and returns its key. */
    private String damage(String how) throws IOException {
        final Path file = Store.files(store.directory).stream()
                .max(Comparator.comparingLong(each -> each.toFile().length()))
                .orElseThrow();
        final String key = "objects/" + file.getFileName();
        switch (how) {
            case "missing" -> Files.delete(file);
            case "corrupt" -> Files.write(file, Arrays.copyOf(Files.readAllBytes(file), 1_000));
            default -> faults.cold.add(key);
        }
        return key;
    }

    @ParameterizedTest
    @ValueSource(strings = {"missing", "corrupt", "Glacier"})
    void shouldReportAnObjectWithoutDownloadsUntilARunningWriterHasReplacedIt(String how) throws Exception {
        try (Writer writer = faulty.writer(cluster)) {
            round(writer);
            round(writer);
            assertEquals(List.of(), unavailable());
            final String key = damage(how);

            final List<String> problems = unavailable();

            // The log's audit may have uploaded it again from the work directory.
            if (how.equals("Glacier") || !problems.isEmpty()) {
                assertEquals(1, problems.size());
                assertTrue(problems.get(0).contains(how) && problems.get(0).contains(key), problems::toString);
            }
            for (int rounds = 0; rounds < 6; rounds++) {
                round(writer);
                renew(writer);
            }
            assertEquals(List.of(), unavailable());
            assertEquals(cluster.dump("orders"), faulty.restored(cluster, "orders", round(writer)));
        }
        // Only now, because the audit of a running writer downloads too.
        assertEquals(List.of(), unavailable());
        assertEquals(0, faults.bytesRead.get());
    }

    @Test
    void shouldMendInASingleRunAfterAllButTheManifestHasMovedToGlacier() throws InterruptedException {
        faulty.backup().runOnce(cluster.client());
        Store.files(store.directory.resolve(clusterId)).stream()
                .filter(file -> !file.endsWith("manifest"))
                .forEach(file -> faults.cold.add(file.getParent().getFileName() + "/" + file.getFileName()));
        final String message = assertThrows(
                        BackupException.class,
                        () -> faulty.restore()
                                .topic("orders", "copy")
                                .plan(cluster.client())
                                .run())
                .getMessage();
        assertTrue(message.contains("thaw it"), message);

        final BackupDescription point = faulty.backup().runOnce(cluster.client());

        assertEquals(List.of(), unavailable());
        assertEquals(cluster.dump("orders"), faulty.restored(cluster, "orders", point));
    }

    @Test
    void shouldCountTheAgeFromTheFirstRunUntilTheRecordsAreCopiedAgain() throws Exception {
        final BackupDescription first = faulty.backup().runOnce(cluster.client());
        faulty.backup().runOnce(cluster.client());
        damage("Glacier");
        try (Writer writer = faulty.writer(cluster)) {
            assertTrue(round(writer).isDamaged());
            assertTrue(writer.ageFromMs() <= first.lastPoint().toEpochMilli());

            renew(writer);

            assertFalse(round(writer).isDamaged());
            assertTrue(writer.ageFromMs() > first.lastPoint().toEpochMilli());
        }
    }

    @Test
    void shouldAcceptAnObjectThatWasRestoredFromGlacier() throws Exception {
        final BackupDescription first = faulty.backup().runOnce(cluster.client());
        faults.restored.add(damage("Glacier"));

        assertEquals(List.of(), unavailable());
        assertTrue(faults.bytesRead.get() < 1_000);
        assertTrue(faulty.backup().runOnce(cluster.client()).sizeBytes() < first.sizeBytes() + 100_000);
    }

    @Test
    @Tag("long")
    void shouldNotReportObjectsThatTheWriterMergesAndDeletesDuringTheCheck() throws InterruptedException {
        cluster.admin().deleteTopic("orders");
        final Runnable runs = () -> {
            faults.beforeListing = () -> {};
            final Path first =
                    Store.files(store.directory.resolve(clusterId + "/objects")).get(0);
            final var backup = store.backup().interval(Duration.ofMillis(100)).keep(Duration.ofSeconds(1));
            try (Backup running = backup.start(cluster.client())) {
                await("the deletion", () -> running.isWriter() && !Files.exists(first));
            }
        };
        store.backup().keep(Duration.ofSeconds(1)).runOnce(cluster.client());
        faults.beforeListing = runs;

        assertEquals(List.of(), unavailable());
    }

    @Test
    void shouldPassOnTheErrorsOfTheStoreWithoutTheAdviceForALog() throws InterruptedException {
        faulty.backup().runOnce(cluster.client());
        final String expired = "refused: key=a;b; the credentials have expired: renew them";
        faults.failure = new ObjectStoreException(ObjectStoreException.Kind.PERMANENT, expired, null);
        try (BackupStore objects = BackupStore.open(faulty.location)) {
            assertEquals(
                    "the backup cannot be read: " + expired,
                    assertThrows(BackupException.class, () -> new JournalReader(objects, clusterId))
                            .getMessage());
        }
        faults.failure = null;
        faults.fill();

        final String full = assertThrows(
                        BackupException.class,
                        () -> faulty.backup().interval(Duration.ofMillis(100)).runOnce(cluster.client()))
                .getMessage();

        assertTrue(full.contains("No space left on device; give the store more space"), full);
        assertFalse(full.contains("deleteRecordsBefore"), full);
    }
}
