package io.tidemark.tools.compat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.client.PartitionDescription;
import io.tidemark.coordination.Await;
import io.tidemark.tools.CommandRun;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The repair of {@link SampleRepair}, which a release has begun, ends with every topic and record. */
@Tag("slow")
@Timeout(180)
class ReleasedRepairTest {
    @TempDir
    Path directory;

    @ParameterizedTest
    @EnumSource(from = "SIXTH")
    void shouldFinishWhenAllBrokersStart(ReleasedFiles release) throws Exception {
        release.extract("repair", directory);
        try (SampleCluster cluster = new SampleCluster(directory, false)) {
            assertEquals(List.of("/brokers/reports/1", "/brokers/reports/2"), SampleRepair.reports(cluster));
            SampleRepair.start(cluster, 1, 2, 3);
            Client client = cluster.connect();
            SampleCluster.awaitFullIsr(client);

            SampleCluster.assertServesAndContinues(client, directory, SampleRepair.TOPIC);
        }
        SampleCluster.assertNothingWasQuarantined(directory);
    }

    @ParameterizedTest
    @EnumSource(from = "SEVENTH")
    void shouldHoldAPartitionUntilItsLastReplicaReturns(ReleasedFiles release) throws Exception {
        release.extract("held", directory);
        try (SampleCluster cluster = new SampleCluster(directory, false)) {
            SampleRepair.start(cluster, 1, 2);
            Client client = cluster.connect();
            Await.until(
                    () -> "a leader for the other topic",
                    () -> SampleRepair.partition(client, "before").leader() > 0);
            PartitionDescription held = SampleRepair.partition(client, SampleRepair.TOPIC);
            assertEquals(-1, held.leader());
            assertTrue(held.offlineReason().contains("repair"), held::toString);

            SampleRepair.start(cluster, 3);
            Await.until(
                    () -> "a leader: " + SampleRepair.partition(client, SampleRepair.TOPIC),
                    () -> SampleRepair.partition(client, SampleRepair.TOPIC).leader() > 0);
            SampleCluster.awaitFullIsr(client);

            SampleCluster.assertServesAndContinues(client, directory, SampleRepair.TOPIC);
        }
        SampleCluster.assertNothingWasQuarantined(directory);
    }

    /** A broker that starts reports again, so only the command reads the inventories that the release stored. */
    @ParameterizedTest
    @EnumSource(from = "SIXTH")
    void shouldFinishFromTheStoredInventories(ReleasedFiles release) throws Exception {
        release.extract("repair", directory);
        String uri = "local:" + directory.resolve("coordination").toUri().getRawPath();

        CommandRun run =
                CommandRun.of("metadata", "rebuild", "--live", "--to", uri, "--lost-broker", "3", "--accept-data-loss");

        assertEquals(0, run.exitCode(), run::describe);
        try (SampleCluster cluster = new SampleCluster(directory, false)) {
            SampleRepair.start(cluster, 1, 2);
            SampleCluster.assertServesAndContinues(cluster.connect(), directory, SampleRepair.TOPIC);
        }
        SampleCluster.assertNothingWasQuarantined(directory);
    }
}
