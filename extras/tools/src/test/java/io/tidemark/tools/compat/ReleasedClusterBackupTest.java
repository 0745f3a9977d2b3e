package io.tidemark.tools.compat;

import static io.tidemark.tools.compat.ReleasedFiles.assertContainsInOrder;
import static io.tidemark.tools.compat.SampleClusterBackup.POINTS;
import static io.tidemark.tools.compat.SampleClusterBackup.content;
import static io.tidemark.tools.compat.SampleClusterBackup.location;
import static io.tidemark.tools.compat.SampleClusterBackup.records;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.backup.Backup;
import io.tidemark.backup.BackupDescription;
import io.tidemark.backup.BackupStatus;
import io.tidemark.backup.BackupVerification;
import io.tidemark.backup.Restore;
import io.tidemark.broker.Broker;
import io.tidemark.client.Client;
import io.tidemark.log.TopicPartition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * The backups and restores of {@link SampleClusterBackup} and {@link SampleOrigins} can be read and continued, as a
 * release left them.
 */
@Timeout(180)
class ReleasedClusterBackupTest {
    @TempDir
    Path directory;

    @TempDir
    Path scratch;

    @ParameterizedTest
    @EnumSource(from = "EIGHTH")
    void shouldDescribeAndVerifyTheBackup(ReleasedFiles release) throws IOException {
        release.extract("cluster-backup", directory);

        assertEquals(expected("description.txt"), SampleClusterBackup.describeBackup(directory));
        assertIsIntact();
    }

    @Tag("slow")
    @ParameterizedTest
    @EnumSource(from = "EIGHTH")
    void shouldRestoreEachPoint(ReleasedFiles release) throws IOException {
        release.extract("cluster-backup", directory);
        for (int point = 1; point <= POINTS; point++) {
            Instant time = Instant.parse(expected("point-" + point + ".txt").get(0));
            assertEquals(
                    contentAt(point),
                    restore(Restore.builder(location(directory)).until(time)),
                    "point " + point);
        }
    }

    @Tag("slow")
    @ParameterizedTest
    @EnumSource(from = "EIGHTH")
    void shouldContinueTheBackup(ReleasedFiles release) throws Exception {
        release.extract("cluster-backup", directory);
        BackupDescription before = Backup.describe(location(directory)).get(0);
        BackupDescription after;
        List<String> content;
        try (Broker source = SampleBroker.start(directory.resolve(SampleClusterBackup.SOURCE))) {
            SampleCluster.send(source.client(), SampleClusterBackup.ORDERS, "further");
            after = SampleClusterBackup.backup(directory, scratch).runOnce(source.client());
            content = content(source.client());
        }

        assertEquals(before.keep(), after.keep());
        assertEquals(before.firstPoint(), after.firstPoint());
        assertTrue(after.sizeBytes() < before.sizeBytes() * 3 / 2, "the writer has copied everything again: " + after);
        assertIsIntact();
        assertNotEquals(contentAt(POINTS), content);
        assertEquals(content, restore(Restore.builder(location(directory))));
    }

    @Tag("slow")
    @ParameterizedTest
    @EnumSource(from = "EIGHTH")
    void shouldFinishAnInterruptedRestore(ReleasedFiles release) throws IOException {
        release.extract("cluster-backup", directory);
        try (Broker target = SampleBroker.start(directory.resolve(SampleClusterBackup.TARGET))) {
            Client client = target.client();
            Restore restore = Restore.builder(location(directory)).plan(client);
            assertTrue(restore.topics().stream().anyMatch(Restore.Topic::isResumed), restore.topics()::toString);

            restore.run();

            assertEquals(contentAt(POINTS), content(client));
            assertEquals(expected("copy.txt"), records(client, new TopicPartition(SampleClusterBackup.COPY, 0)));
        }
    }

    @Tag("slow")
    @ParameterizedTest
    @EnumSource(from = "EIGHTH")
    void shouldEndALongReadWithAnAppendThatHasGaps(ReleasedFiles release) throws Exception {
        release.extract("cluster-backup", directory);
        String batch = SampleFrames.releasedBatch(directory);
        try (Broker target = SampleBroker.start(directory.resolve(SampleClusterBackup.TARGET))) {
            TopicPartition partition = new TopicPartition(SampleClusterBackup.EMPTY, 0);
            assertEquals(List.of("empty-0 from 0 to 0"), records(target.client(), partition));
            UUID topicId = target.client()
                    .admin()
                    .describeTopic(SampleClusterBackup.EMPTY)
                    .topicId();
            FutureTask<String> read =
                    new FutureTask<>(() -> SampleFrames.exchange(target.address(), SampleFrames.read(topicId)));
            new Thread(read).start();

            String reply = SampleFrames.exchange(target.address(), SampleFrames.restore(topicId, batch));

            assertContainsInOrder(List.of("code=0", "baseOffset=0"), SampleFrames.fields("produceReply", reply));
            assertContainsInOrder(List.of("code=0"), SampleFrames.fields("consumeReply", read.get()));
            assertEquals(
                    expected("copy.txt").stream()
                            .map(line -> line.replace("copy-0", "empty-0"))
                            .toList(),
                    records(target.client(), partition));
        }
    }

    @Tag("slow")
    @ParameterizedTest
    @EnumSource(from = "NINTH")
    void shouldRestoreTheLastSuccessorAndPassOverTheDamagedOne(ReleasedFiles release) throws IOException {
        release.extract("origins", directory);
        List<String> clusters = expected("clusters.txt");

        BackupStatus current = BackupStatus.read(location(directory)).get(0);

        assertEquals(clusters.get(3), current.clusterId());
        assertEquals(clusters.get(1), current.restoredFrom());
        assertEquals(List.of(), current.problems());
        assertEquals(expected("records.txt"), restore(Restore.builder(location(directory))));
    }

    private void assertIsIntact() {
        List<BackupVerification> results = Backup.verify(location(directory), (doneBytes, totalBytes) -> {});
        assertEquals(1, results.size());
        assertEquals(List.of(), results.get(0).problems());
        assertTrue(results.get(0).isLastPointIntact());
    }

    /** Restores into a new broker, and returns its content. */
    private List<String> restore(Restore.Builder request) throws IOException {
        try (Broker broker = SampleBroker.start(Files.createTempDirectory(scratch, "restored"))) {
            request.plan(broker.client()).run();
            return content(broker.client());
        }
    }

    private List<String> contentAt(int point) throws IOException {
        List<String> lines = expected("point-" + point + ".txt");
        return lines.subList(1, lines.size());
    }

    private List<String> expected(String name) throws IOException {
        return Files.readAllLines(directory.resolve(name));
    }
}
