package io.tidemark.tools.compat;

import static io.tidemark.tools.compat.ReleasedFiles.assertContainsInOrder;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.coordination.postgres.fixture.LocalPostgres;
import io.tidemark.testing.OptionalProgram;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Brokers serve everything in the data directories and the coordination store of a release. */
@Timeout(180)
@Order(1)
class ReleasedDataTest {
    @TempDir
    Path directory;

    @Test
    void shouldServeACleanlyStoppedClusterOfTheNewestRelease() throws Exception {
        shouldServeEveryOtherCluster(ReleasedFiles.NEWEST, "clean");
    }

    /** Each release's killed cluster has its formats, so the cleanly stopped ones of most releases are variants. */
    static Stream<Arguments> otherClusters() {
        return Stream.concat(
                Stream.of(ReleasedFiles.values()).map(release -> Arguments.of(release, "killed")),
                Stream.of(
                        Arguments.of(ReleasedFiles.FIRST, "clean"),
                        Arguments.of(ReleasedFiles.FIRST, "zookeeper"),
                        Arguments.of(ReleasedFiles.NEWEST, "zookeeper")));
    }

    static Stream<ReleasedFiles> middleReleases() {
        return Stream.of(ReleasedFiles.values())
                .filter(release -> release != ReleasedFiles.FIRST && release != ReleasedFiles.NEWEST);
    }

    @Tag("slow")
    @Tag("long")
    @ParameterizedTest
    @MethodSource("middleReleases")
    void shouldServeACleanlyStoppedCluster(ReleasedFiles release) throws Exception {
        shouldServeEveryOtherCluster(release, "clean");
    }

    @Tag("slow")
    @Tag("long")
    @ParameterizedTest
    @MethodSource("middleReleases")
    void shouldServeAClusterOnZooKeeper(ReleasedFiles release) throws Exception {
        shouldServeEveryOtherCluster(release, "zookeeper");
    }

    @Tag("slow")
    @ParameterizedTest
    @MethodSource("otherClusters")
    void shouldServeEveryOtherCluster(ReleasedFiles release, String sample) throws Exception {
        release.extract(sample, directory);
        assertServesEveryRecordAndAcceptsMore(release, new SampleCluster(directory, sample.equals("zookeeper")));
    }

    @Tag("slow")
    @ParameterizedTest
    @EnumSource(from = "FIFTH")
    void shouldServeAClusterOnPostgres(ReleasedFiles release, @TempDir Path scratch) throws Exception {
        OptionalProgram.require(LocalPostgres.program().map(Path::toString).orElse("postgres"), LocalPostgres.ADVICE);
        release.extract("postgres", directory);
        try (SamplePostgres database = new SamplePostgres(scratch)) {
            database.load(directory);
            assertServesEveryRecordAndAcceptsMore(release, new SampleCluster(directory, database.uri()));
        }
    }

    @Tag("slow")
    @Test
    void shouldEndTheSessionOfTheNewestRelease(@TempDir Path scratch) throws Exception {
        shouldEndTheSessionInACopyOfPostgres(ReleasedFiles.NEWEST, scratch);
    }

    @Tag("slow")
    @Tag("long")
    @ParameterizedTest
    @EnumSource(from = "SIXTH")
    void shouldEndTheSessionInACopyOfPostgres(ReleasedFiles release, @TempDir Path scratch) throws Exception {
        OptionalProgram.require(LocalPostgres.program().map(Path::toString).orElse("postgres"), LocalPostgres.ADVICE);
        release.extract("sessions", directory);
        List<String> durable = new ArrayList<>(expected("live-entries.txt"));
        assertTrue(durable.removeIf(entry -> entry.matches("(/brokers/ids/1|/controller) .*")));
        try (SamplePostgres database = new SamplePostgres(scratch)) {
            database.load(directory);
            try (SampleCluster cluster = new SampleCluster(directory, database.uri())) {
                // The token belongs to another server, so no read may return the original's registration.
                assertEquals(durable, cluster.entries());
                SampleCluster.assertServesAndContinues(SampleSessions.start(cluster), directory, SampleSessions.TOPIC);
            }
        }
        SampleCluster.assertNothingWasQuarantined(directory);
    }

    /** Closes the cluster. */
    private void assertServesEveryRecordAndAcceptsMore(ReleasedFiles release, SampleCluster cluster) throws Exception {
        try (cluster) {
            List<String> records = expected("records.txt");
            assertEquals(expected("entries.txt"), cluster.entries());
            Client client = cluster.start();
            SampleCluster.awaitFullIsr(client);
            assertEquals(records, SampleCluster.records(client, records.size()));
            assertEquals(expected("topics.txt"), SampleCluster.topics(client));
            assertKeepsTheBatchAndItsProducer(cluster.address(), client);
            if (release != ReleasedFiles.FIRST) {
                assertEquals(expected("groups.txt"), SampleGroups.describe(client));
                assertEquals(expected("table.txt"), SampleTable.read(client));
            }

            int total = records.size() + SampleCluster.produce(client);
            List<String> all = SampleCluster.records(client, total);
            assertEquals(total, all.size());
            assertTrue(all.containsAll(records));
        }
        SampleCluster.assertNothingWasQuarantined(directory);
    }

    private void assertKeepsTheBatchAndItsProducer(String address, Client client) throws Exception {
        UUID topicId = client.admin().describeTopic(SampleCluster.SINGLE).topicId();
        String batch = SampleFrames.releasedBatch(directory);

        String read = SampleFrames.exchange(address, SampleFrames.read(topicId));
        String retry = SampleFrames.exchange(address, SampleFrames.produce(topicId, batch));

        assertContainsInOrder(List.of("code=0", "highWatermark=1"), SampleFrames.fields("consumeReply", read));
        assertEquals(batch, SampleFrames.payload(read));
        // The producer state survived: the retry gets the original offset.
        assertContainsInOrder(List.of("code=0", "baseOffset=0"), SampleFrames.fields("produceReply", retry));
    }

    private List<String> expected(String name) throws IOException {
        return Files.readAllLines(directory.resolve(name));
    }
}
