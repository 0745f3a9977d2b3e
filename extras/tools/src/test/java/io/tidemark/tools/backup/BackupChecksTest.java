package io.tidemark.tools.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.backup.Backup;
import io.tidemark.backup.BackupDescription;
import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Producer;
import io.tidemark.tools.CommandRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the commands say of a location with several clusters, and of one that lacks an object. */
@Tag("slow")
final class BackupChecksTest {
    @TempDir
    Path directory;

    private Broker broker;
    private int clusters;
    private BackupDescription first;

    @BeforeEach
    void backUpFirst() throws InterruptedException, IOException {
        Files.createDirectory(directory.resolve("backup"));
        startCluster();
        broker.client().admin().createTopic("orders", 1, 1);
        first = sendAndBackUp("orders");
    }

    private void startCluster() {
        broker = Broker.start(BrokerConfig.builder()
                .brokerId(1)
                .dataDirectory(directory.resolve("data" + ++clusters))
                .coordination("local:memory")
                .build());
    }

    @AfterEach
    void stop() {
        broker.close();
    }

    private BackupDescription sendAndBackUp(String topic) throws InterruptedException {
        try (Producer producer = broker.client().producer()) {
            producer.send(topic, null, new byte[10]).join();
        }
        return Backup.builder(directory.resolve("backup").toString())
                .workDirectory(directory.resolve("work"))
                .runOnce(broker.client());
    }

    private void assertRun(int exitCode, String command, String... parts) {
        List<String> arguments = new ArrayList<>(List.of(("backup " + command).split(" ", -1)));
        arguments.add(directory.resolve("backup").toString());
        if (command.startsWith("restore")) {
            arguments.add("--brokers=" + broker.address());
        }
        CommandRun run = CommandRun.of(arguments.toArray(String[]::new));
        assertEquals(exitCode, run.exitCode(), run.describe());
        for (String part : parts) {
            assertTrue((run.out() + run.err()).contains(part), () -> part + " is missing: " + run.describe());
        }
    }

    @Test
    void shouldShowASuccessionAndOfferTheFormerClusterIfTheManifestIsMissing() throws Exception {
        broker.close();
        startCluster();
        assertRun(0, "restore");
        BackupDescription second = sendAndBackUp("orders");
        String relation = "restored from cluster " + first.clusterId() + ", and continues it since ";
        assertRun(0, "describe --check 1h", relation + second.lastPoint(), "has succeeded this one");
        assertRun(
                0,
                "describe --json",
                "\"restoredFrom\":\"" + first.clusterId(),
                "\"succeededBy\":\"" + second.clusterId());
        assertRun(0, "restore --topic orders --as copy", relation, "wrote 2 records");

        Files.delete(Path.of(second.location(), "manifest"));

        String offer = "--cluster " + first.clusterId();
        assertRun(0, "describe", "PROBLEM");
        assertRun(0, "describe --json", "\"damaged\":true", "\"damaged\":false");
        assertRun(1, "describe --check 1h", offer);
        assertRun(0, "describe --check 1h " + offer);
        assertRun(1, "verify", offer);
        assertRun(1, "restore --topic orders --as other", offer);
        assertRun(0, "restore --topic orders --as other --accept-loss", "later ones may be lost", "wrote 2 records");
    }

    @Test
    void shouldFailTheCheckUntilOneOfTwoClustersIsChosen() throws Exception {
        broker.close();
        startCluster();
        broker.client().admin().createTopic("orders", 1, 1);
        String second = sendAndBackUp("orders").clusterId();
        assertRun(1, "describe --check 1h", "a restore would fail", "tidemark backup choose");
        assertRun(0, "describe --check 1h --cluster " + second);

        assertRun(0, "choose --json --cluster " + second, "{\"chosen\":\"" + second);

        assertRun(0, "describe --check 1h", "has passed over the backups of [" + first.clusterId());
    }

    // Scripts that were written for release 0.8 know only the exit code and the field "damaged".
    @Test
    void shouldFailToDescribeAnOnlyBackupWhoseManifestIsCorrupt() throws Exception {
        assertRun(0, "describe --json", "\"damaged\":false");

        Files.writeString(Path.of(first.location(), "manifest"), "corrupt");

        assertRun(1, "describe --json", "\"damaged\":true", "--accept-loss");
        assertRun(1, "describe --cluster " + first.clusterId(), "PROBLEM", first.lastPoint() + ", kept for");
    }

    @Test
    void shouldNoticeAMissingObjectAndStillRestoreATopicThatDoesNotNeedIt() throws Exception {
        broker.client().admin().createTopic("other", 1, 1);
        List<Path> before = objects();
        sendAndBackUp("other");
        List<Path> ofOther =
                objects().stream().filter(file -> !before.contains(file)).toList();
        sendAndBackUp("orders");
        for (Path file : ofOther) {
            Files.delete(file);
        }

        assertRun(1, "describe --check 1h", "is missing", "key=objects/");
        assertRun(1, "restore --topic other --as copy --dry-run", "is missing");
        assertRun(0, "restore --topic other --as copy --dry-run --accept-loss");
        assertRun(1, "restore --topic other --as copy", "has lost records: partition=other-0", "--accept-loss");
        assertEquals(List.of("orders", "other"), broker.client().admin().listTopics());
        assertRun(0, "restore --topic orders --as copy", "these topics are whole", "wrote 2 records");
    }

    private List<Path> objects() throws IOException {
        try (Stream<Path> files = Files.list(Path.of(first.location(), "objects"))) {
            return files.toList();
        }
    }
}
