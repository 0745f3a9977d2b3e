package io.tidemark.tools.compat;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.log.Log;
import io.tidemark.metadata.MetadataJson;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Data directories, coordination data and wire frames written by a release are read completely. */
@Timeout(180)
class ReleasedDataTest {
    @TempDir
    Path directory;

    @ParameterizedTest
    @CsvSource({
        "FIRST,clean",
        "FIRST,killed",
        "FIRST,zookeeper",
        "SECOND,clean",
        "SECOND,killed",
        "SECOND,zookeeper",
        "THIRD,clean",
        "THIRD,killed",
        "THIRD,zookeeper"
    })
    void shouldServeEveryRecordAndAcceptMore(ReleasedFiles release, String sample) throws Exception {
        release.extract(sample, directory);
        List<String> records = expected("records.txt");
        try (SampleCluster cluster = new SampleCluster(directory, sample.equals("zookeeper"))) {
            assertEquals(expected("entries.txt"), cluster.entries());
            Client client = cluster.start();
            SampleCluster.awaitFullIsr(client);
            assertEquals(records, SampleCluster.records(client, records.size()));
            assertEquals(expected("topics.txt"), SampleCluster.topics(client));
            assertServesReleasedRequests(cluster.address());
            if (release != ReleasedFiles.FIRST) {
                assertEquals(expected("groups.txt"), SampleGroups.describe(client));
                assertEquals(expected("table.txt"), SampleTable.read(client));
            }

            int total = records.size() + SampleCluster.produce(client);
            List<String> all = SampleCluster.records(client, total);
            assertEquals(total, all.size());
            assertTrue(all.containsAll(records));
        }
        assertNothingWasQuarantined();
    }

    @Test
    void shouldRestoreAStateMachineOnAnEmbeddedZooKeeper() throws IOException {
        ReleasedFiles.THIRD.extract("embedded", directory);
        List<String> records = expected("records.txt");
        try (SampleEnsemble ensemble = new SampleEnsemble();
                Client client = ensemble.start(directory)) {
            SampleCluster.awaitFullIsr(client);
            assertEquals(expected("topics.txt"), SampleCluster.topics(client));
            assertEquals(records, SampleCluster.records(client, records.size()));
            SampleMachine.check(client, directory);
        }
        assertNothingWasQuarantined();
    }

    /** Replication would hide a replica that was quarantined and fetched again. */
    private void assertNothingWasQuarantined() throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            assertEquals(
                    List.of(),
                    files.filter(file -> file.toString().endsWith("-stray")).toList());
        }
    }

    private void assertServesReleasedRequests(String address) throws Exception {
        List<String> requests = expected("exchange.txt");
        List<String> replies = SampleFrames.exchange(address, requests);
        assertContainsInOrder(List.of("code=0", "brokerId=1"), SampleFrames.fields("helloReply", replies.get(0)));
        assertContainsInOrder(
                List.of("code=0", "highWatermark=1"), SampleFrames.fields("consumeReply", replies.get(1)));
        assertEquals(SampleFrames.payload(requests.get(2)), SampleFrames.payload(replies.get(1)));
        // The producer state survived: the retry gets the original offset.
        assertContainsInOrder(List.of("code=0", "baseOffset=0"), SampleFrames.fields("produceReply", replies.get(2)));
    }

    @Test
    void shouldApplyStoredSettingsAfterACloseAndAKill() throws IOException {
        ReleasedFiles.THIRD.extract("settings", directory);
        for (String name : SampleSettings.LOGS) {
            for (int open = 0; open < 2; open++) {
                try (Log log = Log.open(directory.resolve(name))) {
                    assertEquals(expected(name + ".txt"), SampleSettings.describe(log), name);
                }
            }
        }
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "FIRST")
    void shouldOpenStandaloneLogsWithDefaults(ReleasedFiles release) throws IOException {
        release.extract("standalone", directory);
        for (int open = 0; open < 2; open++) {
            assertEquals(expected("logs.txt"), SampleStandalone.describeLogs(directory));
        }
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "FIRST")
    void shouldAcceptEveryUserOfACredentialsFile(ReleasedFiles release) throws IOException {
        release.extract("standalone", directory);
        assertEquals(List.of("billing", "zo\u00eb"), SampleStandalone.logIn(directory));
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "FIRST")
    void shouldAllowWhatTheReleaseAllowedAndNothingThatNoneDid(ReleasedFiles release, @TempDir Path scratch)
            throws IOException {
        release.extract("access", directory);
        Set<String> allowed = SampleAccess.allowed(directory, scratch);

        assertEquals(
                List.of(),
                expected("allowed.txt").stream()
                        .filter(line -> !allowed.contains(line))
                        .toList(),
                "now denied");
        for (ReleasedFiles any : EnumSet.complementOf(EnumSet.of(ReleasedFiles.FIRST))) {
            Path files = Files.createDirectory(scratch.resolve(any.name()));
            any.extract("access", files);
            Files.readAllLines(files.resolve("allowed.txt")).forEach(allowed::remove);
        }
        assertEquals(Set.of(), allowed, "allowed by no release");
    }

    @ParameterizedTest
    @CsvSource({"FIRST,22", "SECOND,29", "THIRD,31"})
    void shouldDecodeEveryMessage(ReleasedFiles release, int messages) throws Exception {
        List<String> lines = release.lines("frames.txt");
        assertEquals(messages, lines.size());
        for (String line : lines) {
            List<String> columns = List.of(line.split("\t", -1));
            assertContainsInOrder(
                    columns.subList(2, columns.size()), SampleFrames.fields(columns.get(0), columns.get(1)));
        }
    }

    @ParameterizedTest
    @EnumSource
    void shouldKeepEveryFieldOfCoordinationValues(ReleasedFiles release) throws IOException {
        release.extract("killed", directory);
        assertRoundTrip("/brokers/ids/.*", (key, value) -> MetadataJson.encode(MetadataJson.decodeBroker(key, value)));
        assertRoundTrip(
                ".*/(orders|ledger|single|table|__groups)/topic",
                (key, value) -> MetadataJson.encode(MetadataJson.decodeTopic(key, value)));
        assertRoundTrip(".*/state", (key, value) -> MetadataJson.encode(MetadataJson.decodePartition(key, value)));
        assertRoundTrip(
                "/brokers/tombstones/.*",
                (key, value) -> MetadataJson.encode(MetadataJson.decodeTombstone(key, value)));
        assertRoundTrip(
                "/controller",
                (key, value) -> MetadataJson.encodeController(MetadataJson.decodeController(key, value)));
        assertRoundTrip(
                "/producer_ids|/controller_epoch|/brokers/incarnations/.*",
                (key, value) -> MetadataJson.encodeNumber(MetadataJson.decodeNumber(key, value)));
    }

    private void assertRoundTrip(String keys, BiFunction<String, byte[], byte[]> codec) throws IOException {
        List<String[]> entries = expected("live-entries.txt").stream()
                .map(line -> line.split(" ", 2))
                .filter(entry -> entry[0].matches(keys))
                .toList();
        assertFalse(entries.isEmpty(), keys);
        for (String[] entry : entries) {
            String encoded = new String(codec.apply(entry[0], entry[1].getBytes(UTF_8)), UTF_8);
            assertContainsInOrder(List.of(entry[1].split("[{},]+", 0)), List.of(encoded.split("[{},]+", 0)));
        }
    }

    /** Later versions may add fields, but must keep the released ones. */
    private static void assertContainsInOrder(List<String> expected, List<String> actual) {
        List<String> rest = actual;
        for (String field : expected) {
            int index = rest.indexOf(field);
            assertTrue(index >= 0, () -> "missing " + field + " in " + actual);
            rest = rest.subList(index + 1, rest.size());
        }
    }

    private List<String> expected(String name) throws IOException {
        return Files.readAllLines(directory.resolve(name));
    }
}
