package io.tidemark.backup.internal.write;

import static io.tidemark.backup.internal.Store.round;
import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.backup.Backup;
import io.tidemark.backup.BackupDescription;
import io.tidemark.backup.BackupException;
import io.tidemark.backup.Restore;
import io.tidemark.backup.internal.OneBroker;
import io.tidemark.backup.internal.Store;
import io.tidemark.backup.internal.store.BackupStore;
import io.tidemark.backup.internal.store.JournalReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A manifest that is missing or corrupt costs no point whose objects remain. */
@Tag("slow")
class UnreadableManifestTest extends OneBroker {
    private final List<BackupDescription> points = new ArrayList<>();
    private final List<List<String>> contents = new ArrayList<>();
    private String clusterId;
    private Path journal;

    @BeforeEach
    void locate() {
        clusterId = cluster.admin().describeCluster().clusterId();
        journal = store.directory.resolve(clusterId);
    }

    private void addPoints(int count) throws InterruptedException {
        try (Writer writer = store.writer(cluster)) {
            for (int i = 0; i < count; i++) {
                cluster.fill("orders", "a", 2);
                contents.add(cluster.dump("orders"));
                points.add(round(writer));
            }
        }
    }

    private void damage(String how) throws IOException {
        if (how.equals("missing")) {
            Files.delete(journal.resolve("manifest"));
        } else {
            Files.writeString(journal.resolve("manifest"), "");
        }
    }

    /** Leaves the oldest saved manifests. A location of release 0.8 has none. */
    private void keepSaved(int count) throws IOException {
        for (Path saved : Store.files(journal.resolve("history")).stream()
                .sorted()
                .skip(count)
                .toList()) {
            Files.delete(saved);
        }
    }

    private void assertRestores(int... indexes) {
        for (int index : indexes) {
            assertEquals(contents.get(index), store.restored(cluster, "orders", points.get(index)));
        }
    }

    @ParameterizedTest
    @CsvSource({"missing, 0", "corrupt, 1"})
    void shouldFindEveryPointAmongTheObjectsAndContinue(String how, int saved) throws Exception {
        // Enough for a merge.
        addPoints(20);
        keepSaved(saved);
        damage(how);

        try (BackupStore objects = BackupStore.open(store.location);
                JournalReader reader = new JournalReader(objects, clusterId)) {
            assertTrue(reader.manifestProblem().contains(how));
            assertEquals(
                    points.get(19).lastPoint(),
                    reader.describe(reader.last(true)).lastPoint());
            final String message = assertThrows(BackupException.class, () -> reader.last(false))
                    .getMessage();
            assertTrue(message.contains("--accept-loss") && !message.contains("delete"), message);
        }
        final Restore.Builder request = store.restore().topic("orders", "copy");
        assertThrows(BackupException.class, () -> request.plan(cluster.client()));
        request.acceptLoss().plan(cluster.client()).run();
        assertEquals(contents.get(19), cluster.dump("copy"));

        addPoints(1);

        assertRestores(0, 17, 19, 20);
        assertEquals(
                List.of(),
                Backup.verify(store.location, (done, total) -> {}).get(0).problems());
    }

    @Test
    @Tag("long")
    void shouldKeepThePointsBeforeAnObjectThatIsLostToo() throws Exception {
        addPoints(4);
        keepSaved(1);
        Files.delete(Store.files(journal.resolve("objects")).stream()
                .sorted()
                .toList()
                .get(2));
        damage("corrupt");

        final BackupDescription mended = store.backup().runOnce(cluster.client());

        assertRestores(0);
        store.restore()
                .topic("orders", "copy")
                .until(points.get(1).lastPoint())
                .acceptLoss()
                .plan(cluster.client())
                .run();
        assertEquals(contents.get(1), cluster.dump("copy"));
        assertEquals(cluster.dump("orders"), store.restored(cluster, "orders", mended));
    }

    @Test
    @Tag("long")
    void shouldPassOverTheObjectOfAFencedWriter() throws Exception {
        addPoints(1);
        final byte[] before = Files.readAllBytes(journal.resolve("manifest"));
        final List<Path> named = Store.files(journal.resolve("objects"));
        cluster.fillLarge("orders", "b", 20);
        store.backup().runOnce(cluster.client());
        final Path aside = Files.createDirectory(root.resolve("aside"));
        for (Path file : Store.files(journal.resolve("objects"))) {
            if (!named.contains(file)) {
                Files.move(file, aside.resolve(file.getFileName()));
            }
        }
        keepSaved(0);
        Files.write(journal.resolve("manifest"), before);
        // The next writer's generation is above that of the objects that arrive late.
        addPoints(0);
        cluster.admin().deleteRecords("orders", 0, 22);
        addPoints(1);
        for (Path file : Store.files(aside)) {
            Files.move(file, journal.resolve("objects").resolve(file.getFileName()));
        }
        keepSaved(0);
        damage("missing");

        try (BackupStore objects = BackupStore.open(store.location);
                JournalReader reader = new JournalReader(objects, clusterId)) {
            assertEquals(
                    points.get(1).lastPoint(),
                    reader.describe(reader.last(true)).lastPoint());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"missing", "corrupt"})
    void shouldRecoverWhileItRuns(String how) throws Exception {
        addPoints(1);
        try (Backup backup = store.backup().interval(Duration.ofMillis(100)).start(cluster.client())) {
            await("the takeover", backup::isWriter);
            damage(how);
            final long damagedMs = System.currentTimeMillis();

            await("a new point", () -> backup.age().toMillis() < System.currentTimeMillis() - damagedMs - 300);
        }

        assertRestores(0);
        assertEquals(contents.get(0), store.restored(cluster, "orders", store.describe()));
    }
}
