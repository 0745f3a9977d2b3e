package io.tidemark.tools.admin;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.BrokerDescription;
import io.tidemark.client.ClusterDescription;
import io.tidemark.client.NewTopic;
import io.tidemark.client.PartitionDescription;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.internal.admin.ClusterHealth;
import io.tidemark.client.internal.admin.ClusterReport;
import io.tidemark.wire.ReplicaNotice;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Brokers 1 and 2 are live, 3 is not. */
class ClusterReportTest {
    private static final ClusterDescription CLUSTER = new ClusterDescription(
            "c",
            2,
            7,
            List.of(
                    new BrokerDescription(1, 11, "h1", 1001, "left", false, 1),
                    new BrokerDescription(2, 21, "h2", 1002, "", true, 1)));

    @Test
    void shouldFindThePartitionsThatNeedAttention() {
        ClusterReport report = report();

        Map<ClusterReport.Concern, List<Integer>> found = report.troubled().entrySet().stream()
                .collect(Collectors.toMap(
                        Map.Entry::getKey,
                        entry -> entry.getValue().stream()
                                .map(place -> place.partition().partition())
                                .toList()));
        assertEquals(
                Map.of(
                        ClusterReport.Concern.OFFLINE, List.of(1, 2, 3),
                        ClusterReport.Concern.BELOW_MIN_ISR, List.of(4),
                        ClusterReport.Concern.UNDER_REPLICATED, List.of(1, 4),
                        ClusterReport.Concern.REASSIGNING, List.of(5)),
                found);
        assertEquals(6, report.partitions());
    }

    @Test
    void shouldPrintBrokersAndConcerns() {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        ClusterPrinter.table(new PrintStream(bytes, true, StandardCharsets.UTF_8), report(), releases());
        List<String> lines = bytes.toString(StandardCharsets.UTF_8).lines().toList();

        assertEquals("cluster=c controller=2 controllerEpoch=7 topics=1 partitions=6", lines.get(0));
        assertTrue(lines.get(2).matches(" +1  h1:1001 +left +11  running +3 +6 +50%  0.6.0"), lines.get(2));
        assertTrue(lines.get(3).matches(" +2  h2:1002 +- +21  leaving +0 +0 +0%  0.10.0"), lines.get(3));
        assertEquals("offline=3 belowMinIsr=1 underReplicated=2 reassigning=1", lines.get(4));
        assertTrue(lines.get(6).matches("offline +t +1 +none +1 +1,2 +- +- *"), lines.get(6));
        assertTrue(lines.get(12).matches("reassigning +t +5 +1 +1,2 +1,2 +3 +2 *"), lines.get(12));
        assertEquals(13, lines.size());
    }

    @Test
    void shouldPrintConcernsAsJson() {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        ClusterPrinter.json(
                new PrintStream(bytes, true, StandardCharsets.UTF_8),
                report(),
                ClusterHealth.of(report(), Map.of(), List.of()),
                releases(),
                Map.of(),
                null);
        String json = bytes.toString(StandardCharsets.UTF_8);

        assertTrue(json.contains("\"belowMinIsr\":[{\"topic\":\"t\",\"partition\":4,\"leader\":1,"), json);
        assertTrue(json.contains("\"adding\":[3],\"removing\":[2]}]}"), json);
        assertTrue(json.contains("\"rack\":\"left\",\"incarnation\":11,\"status\":\"running\",\"leads\":3,"), json);
    }

    @Test
    void shouldListTheBrokersOfEachReleaseAndThoseThatAreDown() {
        assertEquals(
                List.of("release 0.10.0: brokers=2", "release 0.6.0: brokers=1", "release unknown: brokers=3"),
                printed(releases()::lines).lines().toList());
        ClusterHealth health = ClusterHealth.of(report(), Map.of(), List.of());
        String json = printed(out -> ClusterPrinter.json(out, report(), health, releases(), Map.of(), null));
        assertTrue(json.contains("\"releases\":{\"0.10.0\":[2],\"0.6.0\":[1],\"unknown\":[3]}"), json);
    }

    @Test
    void shouldListEveryProblem() {
        ClusterHealth health = ClusterHealth.of(report(), Map.of(1, Map.of("broker.failed", 1L)), List.of());

        assertEquals("unknown", health.coordination());
        assertEquals(
                List.of(
                        "a broker has failed: broker=1",
                        "cannot read a broker's state: broker=2, address=h2:1002",
                        "a broker is down: broker=3",
                        "partitions need attention: offline=3",
                        "partitions need attention: belowMinIsr=1",
                        "partitions need attention: underReplicated=2",
                        "topics reject writes with acks ALL: t; start the missing brokers, or lower min.isr"),
                health.texts());
    }

    @Test
    void shouldPutLagDownToCorruptionOnlyIfTheLeaderHasIt() {
        List<Integer> both = List.of(1, 2);
        var partition = new PartitionDescription(
                0,
                1,
                11,
                0,
                0,
                List.of(1),
                List.of(),
                both,
                2,
                NewTopic.Durability.REPLICATED,
                List.of(),
                List.of(),
                "");
        ClusterReport report = ClusterReport.of(
                CLUSTER, List.of(new TopicDescription("t", new UUID(0, 1), List.of(partition), Map.of(), false)));

        for (int broker : both) {
            Map<Integer, Map<String, Long>> counters = Map.of(1, new HashMap<>(), 2, new HashMap<>());
            new ReplicaNotice(ReplicaNotice.Kind.CORRUPT, broker, "t", 0, 0, 5).addTo(counters.get(broker));
            ClusterHealth health = ClusterHealth.of(report, counters, List.of());

            assertFalse(health.isHealthy());
            assertEquals(broker == 1, health.isAtWorst(ClusterHealth.Severity.CORRUPTION), health.toString());
        }
    }

    @Test
    void shouldNameTheBrokersWhoseDefaultsDiffer() {
        Map<String, Long> usual = Map.of("retention.ms", -1L, "retention.bytes", -1L);
        Map<String, Long> brief = Map.of("retention.ms", 1000L, "retention.bytes", -1L);
        // Broker 4 runs a release that reports no defaults.
        Map<Integer, Map<String, Long>> counters = Map.of(1, usual, 2, brief, 3, usual, 4, Map.of());

        String line = "the brokers' defaults of retention.ms differ, so some keep fewer records: -1 on brokers 1, 3;"
                + " 1000 on brokers 2; give all brokers the same value";
        ClusterHealth health = ClusterHealth.of(ClusterReport.of(CLUSTER, List.of()), counters, List.of());

        assertEquals(List.of(line), health.texts());
        assertTrue(health.isHealthy());
        assertTrue(printed(out -> ClusterPrinter.problems(out, health)).contains("warning: " + line));
    }

    @Test
    void shouldStateTheSameReasonInBothDescriptions() {
        List<Integer> third = List.of(3);
        List<PartitionDescription> partitions = IntStream.range(0, 11)
                .mapToObj(number -> new PartitionDescription(
                        number,
                        3,
                        1,
                        0,
                        0,
                        third,
                        List.of(),
                        third,
                        1,
                        NewTopic.Durability.FSYNCED,
                        List.of(),
                        List.of(),
                        "why"))
                .toList();
        TopicDescription topic = new TopicDescription("t", new UUID(1, 2), partitions, Map.of(), false);
        ClusterReport report = ClusterReport.of(CLUSTER, List.of(topic));
        ClusterHealth health = ClusterHealth.of(report, Map.of(), List.of());
        String line = "no leader for t-0, t-1, t-2, t-3, t-4, t-5, t-6, t-7, t-8, t-9 and 1 more: why";
        String field = "\"offlineReason\":\"why\"";

        assertTrue(health.texts().contains(line), health.toString());
        assertTrue(printed(out -> TopicPrinter.table(out, topic)).contains(line));
        assertTrue(printed(out -> TopicPrinter.json(out, topic, null)).contains(field));
        assertTrue(printed(out -> ClusterPrinter.json(out, report, health, releases(), Map.of(), null))
                .contains(field));
    }

    private static ReleaseReport releases() {
        return new ReleaseReport(report().brokers(), Map.of(1, "0.6.0", 2, "0.10.0"));
    }

    private static String printed(Consumer<PrintStream> printer) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        printer.accept(new PrintStream(bytes, true, StandardCharsets.UTF_8));
        return bytes.toString(StandardCharsets.UTF_8);
    }

    private static ClusterReport report() {
        return ClusterReport.of(
                CLUSTER,
                List.of(new TopicDescription(
                        "t",
                        new UUID(1, 2),
                        List.of(
                                partition(0, 1, 11, List.of(1, 2)),
                                partition(1, -1, -1, List.of(1)),
                                partition(2, 3, 31, List.of(3, 1)),
                                // The leader's broker has restarted with a new incarnation.
                                partition(3, 1, 10, List.of(1, 2)),
                                new PartitionDescription(
                                        4,
                                        1,
                                        11,
                                        0,
                                        0,
                                        List.of(1),
                                        List.of(),
                                        List.of(1, 2),
                                        2,
                                        NewTopic.Durability.REPLICATED,
                                        List.of(),
                                        List.of(),
                                        ""),
                                new PartitionDescription(
                                        5,
                                        1,
                                        11,
                                        0,
                                        0,
                                        List.of(1, 2),
                                        List.of(),
                                        List.of(1, 2),
                                        1,
                                        NewTopic.Durability.REPLICATED,
                                        List.of(3),
                                        List.of(2),
                                        "")),
                        Map.of(),
                        false)));
    }

    private static PartitionDescription partition(int number, int leader, long incarnation, List<Integer> isr) {
        return new PartitionDescription(
                number,
                leader,
                incarnation,
                0,
                0,
                isr,
                List.of(),
                List.of(1, 2),
                1,
                NewTopic.Durability.REPLICATED,
                List.of(),
                List.of(),
                "");
    }
}
