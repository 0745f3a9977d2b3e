package io.tidemark.backup.internal.write;

import static io.tidemark.backup.internal.Store.round;
import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.backup.Backup;
import io.tidemark.backup.BackupDescription;
import io.tidemark.backup.BackupException;
import io.tidemark.backup.internal.Cluster;
import io.tidemark.backup.internal.FaultyStore;
import io.tidemark.backup.internal.Leaders;
import io.tidemark.backup.internal.OneBroker;
import io.tidemark.backup.internal.Store;
import io.tidemark.client.Client;
import io.tidemark.client.IsolationLevel;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.internal.consumer.BatchReader;
import io.tidemark.log.WriterFencedException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Writers that fail, replace each other, or wait for their store. */
@Tag("slow")
class WritersTest extends OneBroker {
    private static final Duration INTERVAL = Duration.ofMillis(100);

    private final AtomicReference<BackupDescription> latest = new AtomicReference<>();

    private Backup start(Store at) {
        return at.backup().interval(INTERVAL).onPoint(latest::set).start(cluster.client());
    }

    private Backup startAsWriter() {
        final Backup backup = start(store);
        awaitComplete();
        return backup;
    }

    private BackupDescription awaitComplete() {
        final Instant now = Instant.now();
        await(
                "a point",
                () -> latest.get() != null && latest.get().completeUpTo().isAfter(now));
        return latest.get();
    }

    @Test
    void shouldContinueAFirstCopyFromItsLastPoint() throws InterruptedException {
        cluster.fillLarge("orders", "a", 20);
        final BackupDescription partial;
        try (Producer open = cluster.client()
                .producer(ProducerConfig.builder().transactionalId("open").build())) {
            open.beginTransaction();
            open.send("orders", null, new byte[1]).join();
            cluster.fillLarge("orders", "b", 20);
            try (Writer writer = store.writer(cluster)) {
                partial = writer.round(System.nanoTime());
            }
            open.commitTransaction();
        }
        final Backup.Builder dying = store.backup().onProgress((done, total) -> {
            if (done > 0) {
                throw new CancellationException();
            }
        });
        assertThrows(CancellationException.class, () -> dying.runOnce(cluster.client()));

        final BackupDescription whole = store.backup().runOnce(cluster.client());

        assertNull(partial.completeUpTo());
        assertEquals(cluster.dump("orders"), store.restored(cluster, "orders", whole));
        // The first half was copied once, and a part of the second half twice.
        assertTrue(whole.sizeBytes() > 5_000_000 && whole.sizeBytes() < 6_000_000, whole::toString);
    }

    @Test
    void shouldExcludeWhatARunningWriterExcludes() throws InterruptedException {
        cluster.admin().createTopic("metrics", 1, 1);
        try (Backup running =
                store.backup().exclude("metrics").onPoint(latest::set).start(cluster.client())) {
            await("a point", () -> latest.get() != null && running.isWriter());

            assertEquals(
                    List.of("orders"), store.backup().runOnce(cluster.client()).topics());
        }
        try (Producer open = cluster.client()
                        .producer(
                                ProducerConfig.builder().transactionalId("open").build());
                Writer writer = store.writer(cluster)) {
            open.beginTransaction();
            open.send("metrics", null, new byte[1]).join();

            // The topic is not new, so no earlier point vouches for it.
            assertNull(writer.round(System.nanoTime()).completeUpTo());
        }
    }

    @Test
    void shouldLetTheClientForgetOnlyTheDeletedTopicsThatTheApplicationDoesNotUse() throws InterruptedException {
        try (Client second = Client.connect(cluster.brokers.broker(1).address());
                Writer writer = store.writer(second);
                BatchReader reader = Leaders.openReader(second, IsolationLevel.READ_COMMITTED)) {
            cluster.admin().createTopic("temporary", 1, 1);
            round(writer);
            second.consumer().assign("orders");
            List.of("orders", "temporary").forEach(cluster.admin()::deleteTopic);

            round(writer);

            await("the release", () -> reader.context().agent().view().topic("temporary") == null);
            assertNotNull(reader.context().agent().view().topic("orders"));
        }
    }

    @Test
    void shouldWaitInASingleRunForALeaderThatRestarts() throws InterruptedException {
        try (Cluster pair = new Cluster(root.resolve("pair"), 2)) {
            pair.admin()
                    .createTopic(NewTopic.builder("single")
                            .assignment(List.of(List.of(2)))
                            .build());
            pair.fill("single", "a", 10);
            pair.brokers.stop(2);
            await("one broker", () -> pair.admin().describeCluster().brokers().size() == 1);

            final BackupDescription point = store.backup()
                    .onPoint(each -> {
                        if (!pair.brokers.isRunning(2)) {
                            pair.start(2);
                        }
                    })
                    .runOnce(pair.client());

            assertEquals(List.of(), point.behind());
        }
    }

    @Test
    void shouldFenceTheWriterThatWasReplaced() throws InterruptedException {
        try (Writer first = store.writer(cluster)) {
            cluster.fill("orders", "a", 10);
            round(first);
            try (Writer second = store.writer(cluster)) {
                cluster.fill("orders", "b", 10);

                assertThrows(WriterFencedException.class, () -> round(first));
                assertEquals(cluster.dump("orders"), store.restored(cluster, "orders", round(second)));
            }
        }
        assertEquals(List.of(), Store.files(store.work));
    }

    @Test
    void shouldChooseOneWriterAndHandOverAtItsClose() throws InterruptedException {
        try (Backup first = startAsWriter();
                Backup second = start(store)) {
            cluster.fill("orders", "a", 10);
            awaitComplete();
            assertFalse(second.isWriter());
            store.backup().runOnce(cluster.client());
            awaitComplete();
            await("one writer", () -> first.isWriter() != second.isWriter());
            final Backup writer = first.isWriter() ? first : second;
            final Backup other = writer.equals(first) ? second : first;
            writer.close();
            cluster.fill("orders", "b", 10);

            final BackupDescription point = awaitComplete();

            assertTrue(other.isWriter());
            assertEquals(cluster.dump("orders"), store.restored(cluster, "orders", point));
        }
    }

    @Test
    void shouldReportTheAgeAndTakeOverIfTheWriterIsSilent() throws InterruptedException {
        try (Writer silent = store.writer(cluster)) {
            store.advanceClock(Duration.ofHours(-1));
            round(silent);
            store.advanceClock(Duration.ofHours(1));
            final WriterThread standby = WriterThread.start(cluster.client(), store.settings());
            try {
                await("the age of the last point", () -> standby.age().toMinutes() >= 60);
                assertFalse(standby.isWriter());

                store.advanceClock(Duration.ofMinutes(2));

                await("a new point", () -> standby.age().toMinutes() < 60);
            } finally {
                standby.close();
            }
        }
    }

    @Test
    void shouldPauseWhileTheStoreHangs() {
        try (FaultyStore.Faults faults = new FaultyStore.Faults(store.directory);
                Store faulty = new Store(root, faults.location());
                Backup backup = start(faulty)) {
            awaitComplete();
            faults.hang();
            cluster.fillLarge("orders", "a", 300);
            await("an upload that hangs", () -> faults.hindered.get() > 0);
            await("a rising age", () -> backup.age().toMillis() > 1_000);
            assertTrue(Store.sizeOf(store.work) < 10_000_000);

            faults.heal();

            assertEquals(cluster.dump("orders"), store.restored(cluster, "orders", awaitComplete()));
        }
    }

    @Test
    void shouldStartAgainIfItsJournalIsDeletedButNotCreateAMissingDirectory() throws IOException {
        cluster.fill("orders", "a", 10);
        try (Backup backup = start(store)) {
            awaitComplete();
            Files.move(store.directory, root.resolve("unmounted"));
            await("the end of the writer", () -> !backup.isWriter());
            await("further attempts", () -> backup.age().toMillis() > 1_000);
            assertFalse(Files.exists(store.directory));

            Files.createDirectory(store.directory);

            assertEquals(cluster.dump("orders"), store.restored(cluster, "orders", awaitComplete()));
        }
    }

    @Test
    void shouldDeleteTheFilesOfAKilledWriter() throws IOException, InterruptedException {
        final Path left = Files.createDirectories(store.work.resolve("tidemark-backup-1/journal"));
        Files.createFile(left.resolveSibling("backup-writer.lock"));
        final Path foreign = Files.createDirectories(store.work.resolve("tidemark-backup-notes/journal"));

        store.backup().runOnce(cluster.client());

        assertFalse(Files.exists(left.getParent()));
        assertTrue(Files.exists(foreign));
    }

    @Test
    void shouldFailASingleRunIfTheStoreCannotBeWritten() throws IOException {
        Files.delete(store.directory);
        Files.createFile(store.directory);

        final String message = assertThrows(
                        BackupException.class, () -> store.backup().runOnce(cluster.client()))
                .getMessage();

        assertTrue(message.contains("location=" + store.location), message);
    }
}
