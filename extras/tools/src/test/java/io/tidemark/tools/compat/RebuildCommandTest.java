package io.tidemark.tools.compat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.client.NewTopic;
import io.tidemark.tools.CommandRun;
import io.tidemark.tools.system.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Rebuilds the metadata of three real brokers, starting from data directories that the release wrote. */
@Timeout(180)
@Tag("slow")
class RebuildCommandTest {
    @TempDir
    Path root;

    @ParameterizedTest
    @ValueSource(strings = {"clean", "killed"})
    void shouldServeReleasedDataAfterTheStoreIsLost(String sample) throws Exception {
        ReleasedFiles.FIRST.extract(sample, root);
        Directories.delete(root.resolve("coordination"));
        Map<Path, Integer> before = checksums();
        expect(0, "retention is unlimited", rebuild("--dry-run", "broker-1", "broker-2", "broker-3"));
        assertEquals(before, checksums());

        expect(0, "broker 3", CommandRun.of("metadata", "inventory", path("broker-3"), "--file", path("3.json")));
        expect(0, "partitions=5", rebuild("broker-1", "broker-2", "3.json"));
        expect(0, "partitions=5", rebuild("broker-1", "broker-2", "3.json"));

        assertServes(Files.readAllLines(root.resolve("records.txt")));
        expect(1, "take a new inventory", rebuild("--accept-data-loss", "broker-1", "broker-2", "3.json"));
    }

    @Test
    void shouldKeepChangesMadeAfterTheBackup() throws Exception {
        ReleasedFiles.FIRST.extract("clean", root);
        Path journal = root.resolve("coordination/coordination.journal");
        byte[] backup = Files.readAllBytes(journal);
        List<String> records;
        List<String> topics;
        try (SampleCluster cluster = new SampleCluster(root, false)) {
            Client client = cluster.start();
            SampleCluster.awaitFullIsr(client);
            client.admin().addPartitionsAllowingReordering("orders", 4, List.of());
            client.admin()
                    .createTopic(NewTopic.builder("later")
                            .setting("retention.ms", "987654321")
                            .build());
            records = SampleCluster.records(
                    client, Files.readAllLines(root.resolve("records.txt")).size() + SampleCluster.produce(client));
            topics = SampleCluster.topics(client);
            expect(1, "stop its broker", rebuild("broker-1"));
        }
        Files.write(journal, backup);

        CommandRun run = rebuild("broker-1", "broker-2", "broker-3");

        expect(0, "later-0", run);
        assertFalse(run.out().contains("lossDeclared"), run.describe());
        assertEquals(topics, assertServes(records));
    }

    @Test
    void shouldRequireConsentForAMissingDirectoryAndACorruptLog() throws Exception {
        ReleasedFiles.FIRST.extract("clean", root);
        Directories.delete(root.resolve("broker-3"));
        Files.delete(root.resolve("broker-1/orders-0/00000000000000000000.log"));

        expect(1, "does not exist", rebuild("broker-1", "broker-2", "broker-3"));
        expect(1, "not the output of", rebuild("records.txt"));
        expect(1, "belong to one broker", rebuild("broker-1", "broker-1"));
        expect(1, "nothing was changed", rebuild("broker-1", "broker-2"));
        expect(1, "orders-0: broker 1 has a corrupt log", rebuild("--dry-run", "broker-1", "broker-2"));
        expect(0, "isr=[2] endOffset=60 lossDeclared=true", rebuild("--accept-data-loss", "broker-1", "broker-2"));

        assertServes(Files.readAllLines(root.resolve("records.txt")));
    }

    @Test
    void shouldRejectAnotherClusterAndAMovedStore() throws Exception {
        ReleasedFiles.FIRST.extract("clean", root);
        ReleasedFiles.FIRST.extract("killed", Files.createDirectory(root.resolve("other")));

        expect(1, "exactly one cluster", rebuild("broker-1", "other/broker-2"));
        expect(1, "belongs to another cluster", rebuild("--accept-data-loss", "other/broker-2"));
        expect(
                0,
                "moved",
                CommandRun.of(
                        "metadata", "move", "--from", "local:" + path("coordination"), "--to", "local:" + path("new")));
        expect(1, "was moved", rebuild("broker-1", "broker-2", "broker-3"));
    }

    /** Checks that the cluster has these records and stores new ones; returns its topics. */
    private List<String> assertServes(List<String> records) throws Exception {
        try (SampleCluster cluster = new SampleCluster(root, false)) {
            Client client = cluster.start();
            int total = records.size() + SampleCluster.produce(client);
            SampleCluster.awaitFullIsr(client);
            List<String> all = SampleCluster.records(client, total);
            assertEquals(total, all.size());
            assertTrue(all.containsAll(records));
            return SampleCluster.topics(client);
        }
    }

    private Map<Path, Integer> checksums() throws IOException {
        Map<Path, Integer> checksums = new TreeMap<>();
        try (Stream<Path> files = Files.walk(root)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                checksums.put(file, Arrays.hashCode(Files.readAllBytes(file)));
            }
        }
        return checksums;
    }

    private CommandRun rebuild(String... arguments) {
        return CommandRun.of(Stream.concat(
                        Stream.of("metadata", "rebuild", "--to", "local:" + path("coordination")),
                        Stream.of(arguments).map(argument -> argument.startsWith("--") ? argument : path(argument)))
                .toArray(String[]::new));
    }

    private String path(String name) {
        return root.resolve(name).toString();
    }

    private static void expect(int exitCode, String text, CommandRun run) {
        assertEquals(exitCode, run.exitCode(), run.describe());
        assertTrue(run.describe().contains(text), run.describe());
    }
}
