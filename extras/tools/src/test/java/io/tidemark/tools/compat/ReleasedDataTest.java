package io.tidemark.tools.compat;

import static io.tidemark.tools.compat.ReleasedFiles.assertContainsInOrder;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Brokers serve everything in the data directories and the coordination store of a release. */
@Timeout(180)
class ReleasedDataTest {
    @TempDir
    Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"clean", "killed", "zookeeper"})
    void shouldServeTheDataOfTheNewestRelease(String sample) throws Exception {
        assertServesEveryRecordAndAcceptsMore(ReleasedFiles.FOURTH, sample);
    }

    @Tag("slow")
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
    void shouldServeTheDataOfEarlierReleases(ReleasedFiles release, String sample) throws Exception {
        assertServesEveryRecordAndAcceptsMore(release, sample);
    }

    private void assertServesEveryRecordAndAcceptsMore(ReleasedFiles release, String sample) throws Exception {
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
        SampleCluster.assertNothingWasQuarantined(directory);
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

    private List<String> expected(String name) throws IOException {
        return Files.readAllLines(directory.resolve(name));
    }
}
