package io.tidemark.tools.compat;

import static io.tidemark.tools.compat.SampleRetention.OLD_RECORDS;
import static io.tidemark.tools.compat.SampleRetention.TOPIC;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.client.Client;
import io.tidemark.client.Consumer;
import io.tidemark.coordination.Await;
import io.tidemark.log.LogConfig;
import io.tidemark.log.TopicPartition;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The evictions and ages of {@link SampleRetention}, as a release stored them, still decide what is deleted. */
@Tag("slow")
@Timeout(180)
class ReleasedRetentionTest {
    private static final TopicPartition EVENTS = new TopicPartition(TOPIC, 0);
    private static final int FURTHER_RECORDS = 3;

    @TempDir
    Path directory;

    @ParameterizedTest
    @EnumSource(from = "SIXTH")
    void shouldServeTheRecordsThatTheFirstLeaderHasEvicted(ReleasedFiles release) throws Exception {
        release.extract("retention", directory);
        try (SampleCluster cluster = new SampleCluster(directory, false)) {
            assertEquals(Files.readAllLines(directory.resolve("entries.txt")), cluster.entries());
            Client client = SampleRetention.start(cluster, LogConfig.FOREVER);
            SampleCluster.awaitFullIsr(client);
            SampleRetention.awaitLargerLeader(client);

            SampleCluster.assertServesAndContinues(client, directory, TOPIC);
        }
        SampleCluster.assertNothingWasQuarantined(directory);
    }

    /** The extracted segments have new modification times, so only the stored ages make them old. */
    @ParameterizedTest
    @EnumSource(from = "SIXTH")
    void shouldDeleteOnlyTheRecordsThatWereOld(ReleasedFiles release) throws Exception {
        release.extract("retention", directory);
        List<String> young = Files.readAllLines(directory.resolve("records.txt")).stream()
                .filter(line -> Long.parseLong(line.split(" ", -1)[1]) >= OLD_RECORDS)
                .toList();
        try (SampleCluster cluster = new SampleCluster(directory, false)) {
            Client client = SampleRetention.start(cluster, SampleRetention.AGE);
            SampleCluster.awaitFullIsr(client);
            // Growth by a sixteenth of the size limit starts a retention check, which is otherwise due only after 30 s.
            SampleRetention.send(client, FURTHER_RECORDS);
            Await.until(() -> "the deletion of the old records", () -> start(client) >= OLD_RECORDS);

            assertEquals(OLD_RECORDS, start(client));
            List<String> kept = SampleCluster.records(client, young.size() + FURTHER_RECORDS);
            assertEquals(young, kept.subList(0, young.size()));
        }
    }

    private static long start(Client client) {
        try (Consumer consumer = client.consumer()) {
            return consumer.beginningOffsets(List.of(EVENTS)).get(EVENTS);
        }
    }
}
