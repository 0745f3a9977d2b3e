package io.tidemark.tools;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.coordination.Await;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.local.LocalStore;
import io.tidemark.fixture.ClusterViews;
import io.tidemark.metadata.Release;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the cluster commands, with valid and invalid input, against one broker. */
@Tag("slow")
@Order(1)
class ClusterCommandsTest {
    @TempDir
    Path root = Path.of("");

    private final List<Broker> brokers = new ArrayList<>();
    private String address = "";

    @BeforeEach
    void startBroker() {
        Broker broker = Broker.start(BrokerConfig.builder()
                .brokerId(1)
                .dataDirectory(root.resolve("broker-1"))
                .coordination("local:")
                .segmentBytes(64 << 20)
                .build());
        brokers.add(broker);
        address = broker.address();
        Await.until(() -> "the brokers to agree on a controller", () -> ClusterViews.agree(brokers));
    }

    @AfterEach
    void closeBrokers() {
        brokers.forEach(Broker::close);
    }

    @Test
    void shouldCarryLinesFromProduceToConsume() {
        CommandRun created = on("topic", "create", "orders", "--partitions", "2");
        assertEquals(0, created.exitCode(), created.describe());
        assertEquals(List.of("created topic=orders partitions=2 replicationFactor=1"), created.outLines());
        assertEquals(List.of("orders"), on("topic", "list").outLines());
        assertEquals(List.of("[\"orders\"]"), on("topic", "list", "--json").outLines());

        CommandRun described = on("topic", "describe", "orders");
        assertEquals(5, described.outLines().size(), described.describe());
        assertTrue(described.outLines().get(4).endsWith("fewer than 3 replicas, and grows as brokers join"));
        assertTrue(described.outLines().get(0).matches("topic=orders topicId=\\S{36} partitions=2 durability=FSYNCED"));
        assertTrue(described.outLines().get(2).matches(" +0 +1 +\\d+ +1 +- +1 +\\d+"), described.describe());
        CommandRun json = on("topic", "describe", "orders", "--json");
        assertTrue(json.out().contains("{\"partition\":0,\"leader\":1,"), json.describe());
        assertTrue(json.out().contains("\"replicationFactor\":1,\"growing\":true"), json.describe());

        CommandRun produced = withInput("a=1\nb=2\na=3\n", "produce", "--topic", "orders", "--key-separator", "=");
        assertEquals(0, produced.exitCode(), produced.describe());
        assertEquals("sent 3, acknowledged 3" + System.lineSeparator(), produced.err());

        CommandRun consumed = on("consume", "--topic", "orders", "--max", "3");
        assertEquals(0, consumed.exitCode(), consumed.describe());
        assertEquals(
                List.of("1", "2", "3"), consumed.outLines().stream().sorted().toList());
    }

    @ParameterizedTest
    @ValueSource(strings = {"none", "gzip", "snappy", "lz4", "zstd"})
    void shouldCarryHeadersInCompressedBatches(String codec) {
        on("topic", "create", "parcels", "--partitions", "1");
        String value = "v".repeat(500);
        CommandRun produced = withInput(
                "k=" + value + "\n",
                "produce",
                "--topic",
                "parcels",
                "--key-separator",
                "=",
                "--compression",
                codec,
                "--header",
                "source=shop=3",
                "--header",
                "note=");
        assertEquals("sent 1, acknowledged 1" + System.lineSeparator(), produced.err());

        CommandRun text = on("consume", "--topic", "parcels", "--max", "1", "--with-headers");
        assertEquals(List.of("source=shop=3,note=\t" + value), text.outLines(), text.describe());
        CommandRun json = on("consume", "--topic", "parcels", "--max", "1", "--json");
        assertTrue(
                json.out()
                        .matches("\\{\"topic\":\"parcels\",\"partition\":0,\"offset\":0,\"timestamp\":\\d{13},"
                                + "\"key\":\"k\",\"value\":\"" + value + "\",\"headers\":\\["
                                + "\\{\"key\":\"source\",\"value\":\"shop=3\"},"
                                + "\\{\"key\":\"note\",\"value\":\"\"}]}\\s*"),
                json.describe());
        CommandRun dump = CommandRun.of("log", "dump", root.resolve("broker-1").toString());
        assertTrue(dump.out().toLowerCase(Locale.ROOT).contains("=" + codec + " "), dump.describe());
    }

    @Test
    void shouldMeasureTheCluster() {
        CommandRun json = on("perf", "--seconds", "1", "--record-size", "50", "--json");
        assertEquals(0, json.exitCode(), json.describe());
        assertTrue(
                json.out()
                        .matches("\\{\"recordBytes\":50,\"acknowledged\":([1-9]\\d*),\"producedPerSecond\":[1-9]\\d*,"
                                + "\"consumed\":[1-9]\\d*,\"consumedPerSecond\":[1-9]\\d*,"
                                + "\"loadedMicros\":\\{\"p50\":[1-9].*},\"aloneMicros\":\\{\"p50\":[1-9].*}}\\s*"),
                json.describe());

        CommandRun text = on("perf", "--seconds", "1", "--acks", "leader", "--in-flight", "10");
        assertEquals(4, text.outLines().size(), text.describe());
        assertEquals(List.of(), on("topic", "list").outLines());

        CommandRun rejected = on("perf", "--acks", "none");
        assertEquals(2, rejected.exitCode(), rejected.describe());
        assertTrue(rejected.err().contains("acks=NONE (all or leader)"), rejected.describe());
    }

    @Test
    void shouldRejectAHeaderWithoutAKey() {
        on("topic", "create", "parcels", "--partitions", "1");
        CommandRun rejected = withInput("x\n", "produce", "--topic", "parcels", "--header", "=v");
        assertEquals(1, rejected.exitCode(), rejected.describe());
        assertTrue(rejected.err().contains("--header must be KEY=VALUE: header==v"), rejected.describe());
    }

    @Test
    void shouldConsumeFromTheGivenPosition() {
        on("topic", "create", "lines", "--partitions", "1");
        String input = String.join(
                "\n", IntStream.range(0, 1000).mapToObj(i -> "line " + i).toList());
        CommandRun produced = withInput(input, "produce", "--topic", "lines", "--partition", "0", "--acks", "leader");
        assertEquals("sent 1000, acknowledged 1000" + System.lineSeparator(), produced.err());

        CommandRun tail =
                on("consume", "--topic", "lines", "--partition", "0", "--from", "998", "--max", "2", "--with-offsets");
        assertEquals(2, tail.outLines().size(), tail.describe());
        assertTrue(tail.outLines().get(0).matches("0\t998\t\\d{13}\t\tline 998"), tail.describe());
        assertTrue(tail.outLines().get(1).matches("0\t999\t\\d{13}\t\tline 999"), tail.describe());
        CommandRun end = on("consume", "--topic", "lines", "--from", "end", "--timeout", "0.2");
        assertEquals(0, end.exitCode(), end.describe());
        assertEquals("", end.out());
    }

    @Test
    void shouldApplyAssignmentsAndAddPartitions() throws IOException {
        CommandRun created = on("topic", "create", "placed", "--assignment", "1,1", "--min-isr", "1");
        assertEquals(List.of("created topic=placed partitions=2 replicationFactor=1"), created.outLines());
        CommandRun again = on("topic", "create", "placed", "--partitions", "7", "--if-not-exists");
        assertEquals(0, again.exitCode(), again.describe());
        assertEquals(List.of("exists topic=placed partitions=2 replicationFactor=1"), again.outLines());
        CommandRun sequential = on("topic", "create", "row", "--partitions", "1", "--placement", "sequential");
        assertEquals(List.of("created topic=row partitions=1 replicationFactor=1"), sequential.outLines());

        CommandRun grown = on("topic", "add-partitions", "placed", "--total", "4");
        assertEquals(List.of("changed topic=placed partitions=4"), grown.outLines(), grown.describe());
        CommandRun json = on("topic", "add-partitions", "placed", "--total", "5", "--assignment", "1", "--json");
        assertEquals(0, json.exitCode(), json.describe());
        CommandRun produced = withInput("x\n", "produce", "--topic", "placed", "--partition", "4");
        assertEquals(0, produced.exitCode(), produced.describe());

        on("group", "reset-offsets", "behind", "--topic", "placed", "--to", "earliest", "--execute");
        assertOneLine(on("topic", "add-partitions", "placed", "--total", "6"), "--allow-reordering");
        CommandRun allowed = on("topic", "add-partitions", "placed", "--total", "6", "--allow-reordering");
        assertEquals(0, allowed.exitCode(), allowed.describe());

        assertOneLine(on("topic", "add-partitions", "placed", "--total", "6"), "already has this many partitions");
        assertOneLine(on("topic", "add-partitions", "placed", "--total", "2"), "partitions cannot be removed");
        assertOneLine(on("topic", "add-partitions", "absent", "--total", "2"), "unknown topic: topic=absent");
        assertOneLine(
                on("topic", "create", "far", "--assignment", "1,9", "--command-config", briefTimeout()),
                "runningBrokers=[1]");
        assertOneLine(
                on("topic", "create", "far", "--assignment", "1", "--partitions", "2"), "omit the partition count");
        CommandRun broken = on("topic", "create", "far", "--assignment", "1:x");
        assertEquals(2, broken.exitCode(), broken.describe());
        assertTrue(broken.err().contains("'1:x' is not a valid assignment"), broken.describe());
    }

    @Test
    void shouldCreateAnFsyncedTopic() {
        CommandRun created = on("topic", "create", "forced", "--partitions", "1", "--durability", "fsynced");
        assertEquals(List.of("created topic=forced partitions=1 replicationFactor=1"), created.outLines());
        CommandRun described = on("topic", "describe", "forced");
        assertTrue(described.outLines().get(0).contains(" durability=FSYNCED"), described.describe());
        CommandRun json = on("topic", "describe", "forced", "--json");
        assertTrue(json.out().contains("\"durability\":\"FSYNCED\""), json.describe());
        CommandRun produced = withInput("x\ny\n", "produce", "--topic", "forced", "--partition", "0");
        assertEquals(0, produced.exitCode(), produced.describe());
        assertEquals(
                0,
                on("topic", "alter", "forced", "--config", "durability=replicated")
                        .exitCode());
        assertOneLine(
                on("topic", "alter", "forced", "--config", "durability=twice"), "unknown durability: topic=forced");
        CommandRun unknown = on("topic", "create", "other", "--durability", "twice");
        assertEquals(2, unknown.exitCode(), unknown.describe());
        assertTrue(unknown.err().contains("expected one of [REPLICATED, FSYNCED]"), unknown.describe());
    }

    @Test
    void shouldConfigureTopics() {
        on("topic", "create", "kept", "--partitions", "1", "--config", "retention.ms=60000");
        CommandRun described = on("topic", "describe", "kept");
        assertTrue(described.outLines().get(0).endsWith(" config={retention.ms=60000}"), described.describe());

        CommandRun altered = on("topic", "alter", "kept", "--config", "retention.bytes=-1", "--reset", "retention.ms");
        assertEquals(
                List.of("changed topic=kept {retention.bytes=-1, retention.ms=}"),
                altered.outLines(),
                altered.describe());
        CommandRun json = on("topic", "describe", "kept", "--json");
        assertTrue(json.out().contains("\"config\":{\"retention.bytes\":-1}"), json.describe());

        assertOneLine(on("topic", "alter", "kept", "--config", "retention.bytes=-1"), "already has these settings");
        assertOneLine(on("topic", "alter", "kept", "--config", "min.isr=2"), "choose 1 to 1");
        assertOneLine(on("topic", "alter", "kept", "--config", "colour=2"), "unknown setting: topic=kept");
        assertOneLine(on("topic", "alter", "kept", "--config", "retention.ms=x"), "must be a whole number");
        assertEquals(2, on("topic", "alter", "kept").exitCode());
    }

    @Test
    void shouldStateTheRetentionBesideTheOutput() {
        CommandRun created = on("topic", "create", "brief", "--partitions", "1", "--config", "retention.ms=7");
        assertEquals(List.of("created topic=brief partitions=1 replicationFactor=1"), created.outLines());
        assertEquals("retention: 7 ms", created.err().strip());

        assertEquals("retention: 7 d", noteAfter("retention.ms=7d"));
        assertEquals("retention: the brokers' retention.ms (no limit by default)", noteAfter("retention.ms="));
        assertEquals("retention: no limit on time", noteAfter("retention.ms=-1"));
        assertEquals("retention: no limit on time, 10 bytes per partition", noteAfter("retention.bytes=10"));
        assertEquals("retention: no limit on time, 1536 MiB per partition", noteAfter("retention.bytes=1.5GiB"));
        assertEquals(
                "retention: no limit on time or size, because cleanup.policy=compact",
                noteAfter("cleanup.policy=compact"));
        assertEquals("", noteAfter("segment.ms=1h"));
    }

    private String noteAfter(String change) {
        return on("topic", "alter", "brief", "--config", change).err().strip();
    }

    @Test
    void shouldDeleteTopics() {
        on("topic", "create", "doomed", "--partitions", "2");
        CommandRun produced = withInput("x\n", "produce", "--topic", "doomed", "--partition", "1");
        assertEquals(0, produced.exitCode(), produced.describe());
        assertOneLine(
                on("topic", "delete", "doomed", "--topic-id", "00000000-0000-0001-0000-000000000002"),
                "no such topic: topic=doomed");

        CommandRun deleted = on("topic", "delete", "doomed");

        assertEquals(List.of("deleted topic=doomed"), deleted.outLines(), deleted.describe());
        assertOneLine(on("topic", "delete", "doomed"), "unknown topic: topic=doomed");
        CommandRun absent = on("topic", "delete", "doomed", "--if-exists");
        assertEquals(List.of("absent topic=doomed"), absent.outLines(), absent.describe());
        CommandRun again = on("topic", "create", "doomed", "--partitions", "2");
        assertEquals(0, again.exitCode(), again.describe());
        CommandRun read = on("consume", "--topic", "doomed", "--partition", "1", "--timeout", "0.2");
        assertEquals("", read.out(), read.describe());
        on("topic", "delete", "doomed");
    }

    @Test
    void shouldDescribeTheCluster() {
        on("topic", "create", "orders", "--partitions", "2");

        CommandRun table = on("cluster", "describe");
        assertEquals(0, table.exitCode(), table.describe());
        assertTrue(
                table.outLines().get(0).matches("cluster=\\S{36} controller=1 controllerEpoch=1 topics=1 partitions=2"),
                table.describe());
        assertTrue(
                table.outLines().get(2).matches(" +1  " + address + " +- +1  running +2 +2 +0%  " + Release.CURRENT),
                table.describe());
        assertEquals(
                "offline=0 belowMinIsr=0 underReplicated=0 reassigning=0",
                table.outLines().get(3),
                table.describe());
        assertEquals(
                "release " + Release.CURRENT + ": brokers=1", table.outLines().get(4), table.describe());
        assertEquals(5, table.outLines().size(), table.describe());
        CommandRun json = on("cluster", "describe", "--json");
        assertTrue(json.out().contains("\"controller\":1,"), json.describe());
        assertTrue(
                json.out()
                        .contains("\"status\":\"running\",\"leads\":2,\"preferred\":2,\"imbalancePercent\":0,"
                                + "\"release\":\"" + Release.CURRENT + "\"}],"),
                json.describe());
        assertTrue(json.out().contains("],\"offline\":[],"), json.describe());
    }

    @Test
    void shouldExplainWhatTheClusterRejects() throws IOException {
        on("topic", "create", "there", "--partitions", "1");
        assertOneLine(on("topic", "create", "there"), "there");
        assertOneLine(
                on("topic", "create", "many", "--replication-factor", "3", "--command-config", briefTimeout()),
                "replication");
        assertOneLine(on("topic", "create", "bad/name"), "bad/name");
        assertOneLine(on("topic", "create", "none", "--partitions", "0"), "partitions");
        assertOneLine(on("topic", "describe", "absent"), "absent");
        assertOneLine(on("consume", "--topic", "absent", "--max", "1"), "absent");
        assertOneLine(on("consume", "--topic", "there", "--partition", "7", "--max", "1"), "7");
        CommandRun produced = withInput("x\n", "produce", "--topic", "absent");
        assertEquals(1, produced.exitCode(), produced.describe());
        assertTrue(produced.err().contains("absent"), produced.describe());
        assertFalse(produced.err().contains("\tat "), produced.describe());
        CommandRun noKey = withInput("a=1\nb\n", "produce", "--topic", "there", "--key-separator", "=");
        assertEquals(1, noKey.exitCode());
        assertTrue(noKey.err().contains("a line has no key separator: line=2, keySeparator=="), noKey.describe());
        assertEquals(List.of("there"), on("topic", "list").outLines());
    }

    @Test
    void shouldExplainAClusterThatCannotBeReached() {
        assertOneLine(CommandRun.of("topic", "list", "--brokers", "127.0.0.1:1"), "127.0.0.1:1");
        assertOneLine(CommandRun.of("topic", "list", "--brokers", "nonsense"), "nonsense");
        assertOneLine(CommandRun.of("topic", "list", "--coordination", "carrier-pigeon://x/y"), "carrier-pigeon");
    }

    @Test
    void shouldExplainWhyABrokerCannotStart() throws IOException {
        Path data = root.resolve("other");
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            CommandRun run = broker(data, "local:", "--port", Integer.toString(taken.getLocalPort()));
            assertOneLine(run, Integer.toString(taken.getLocalPort()));
        }
        assertOneLine(broker(data, "carrier-pigeon://x/y"), "carrier-pigeon");
        assertOneLine(
                broker(root.resolve("broker-1"), "local:"),
                root.resolve("broker-1").toString());
        Path file = Files.writeString(root.resolve("file"), "x");
        assertOneLine(broker(file.resolve("below"), "local:"), file.toString());
        // The timeout also covers loading ZooKeeper's client and starting the lanes, which time out with another text.
        assertOneLine(broker(data, "zk://127.0.0.1:1/x", "--set", "start.timeout.ms=6000"), "127.0.0.1:1");
    }

    @Test
    void shouldRejectTheDirectoryOfAnotherBroker() {
        brokers.remove(0).close();

        CommandRun run = broker(root.resolve("broker-1"), "local:");

        assertOneLine(run, root.resolve("broker-1").toString());
        assertTrue(run.err().contains("directoryBrokerId=1, brokerId=2; start broker 1 with it"), run.describe());
    }

    private static CommandRun broker(Path data, String coordination, String... more) {
        List<String> args = new ArrayList<>(
                List.of("broker", "--id", "2", "--data", data.toString(), "--coordination", coordination));
        args.addAll(List.of(more));
        return CommandRun.of(args.toArray(String[]::new));
    }

    private CommandRun on(String... args) {
        return withInput("", args);
    }

    private CommandRun withInput(String input, String... args) {
        List<String> all = new ArrayList<>(List.of(args));
        all.addAll(List.of("--brokers", address));
        return CommandRun.withInput(input, all.toArray(String[]::new));
    }

    @Test
    void shouldPlanAndRejectMovesOfReplicas() throws IOException {
        on("topic", "create", "orders", "--partitions", "2");
        CommandRun plan = on("topic", "reassign", "plan", "orders", "--to", "1");
        assertEquals(List.of("{\"version\":1,\"partitions\":[]}"), plan.outLines(), plan.describe());
        assertOneLine(on("topic", "reassign", "plan", "orders", "--to", "7"), "unknown broker: broker=7");

        CommandRun same = on("topic", "reassign", "start", "orders", "--partition", "0", "--replicas", "1");
        assertEquals(List.of("partitions=1 changed=0 refused=0"), same.outLines(), same.describe());
        Path file = root.resolve("plan.json");
        Files.writeString(
                file,
                "{\"partitions\":[{\"topic\":\"orders\",\"partition\":0,\"replicas\":[9]},"
                        + "{\"topic\":\"orders\",\"partition\":1,\"replicas\":[1]}]}");
        CommandRun rejected = on("topic", "reassign", "start", "--plan", file.toString(), "--wait", "5");
        assertOneLine(rejected, "nothing was changed: a new replica needs a running broker: partition=orders-0");
        assertEquals(
                List.of("partitions=1 changed=0 refused=0", "moved=1 underWay=0"),
                on("topic", "reassign", "start", "orders", "--partition", "1", "--replicas", "1", "--wait", "1m")
                        .outLines());
        Files.writeString(file, "{\"partitions\":[17]}");
        assertOneLine(on("topic", "reassign", "start", "--plan", file.toString()), "the plan cannot be used");
        CommandRun usage = on("topic", "reassign", "start", "orders");
        assertEquals(2, usage.exitCode(), usage.describe());

        assertEquals(List.of("reassigning=0"), on("topic", "reassign", "status").outLines());
        assertEquals(
                List.of("[]"),
                on("topic", "reassign", "status", "orders", "--json").outLines());
        assertEquals(
                List.of("partitions=0 changed=0 refused=0"),
                on("topic", "reassign", "cancel").outLines());
    }

    @Test
    void shouldStopWaitingForAReassignmentToAFullDisk() {
        LocalStore store = LocalStore.create();
        for (int id = 1; id <= 2; id++) {
            BrokerConfig config = BrokerConfig.builder()
                    .brokerId(id)
                    .dataDirectory(root.resolve("pair-" + id))
                    .coordination("local:memory")
                    .reserveBytes(id == 1 ? 0 : Long.MAX_VALUE / 2)
                    .build();
            brokers.add(0, Broker.start(config, store.connect(CoordinationConfig.defaults())));
            if (id == 1) {
                address = brokers.get(0).address();
                brokers.get(0).client().admin().createTopic("orders", 1, 1);
                withInput("a\n", "produce", "--topic", "orders");
            }
        }
        Await.until(() -> "the brokers to agree on a controller", () -> ClusterViews.agree(brokers.subList(0, 2)));
        address = brokers.get(0).address();

        CommandRun run =
                on("topic", "reassign", "start", "orders", "--partition", "0", "--replicas", "2", "--wait", "1h");

        assertEquals(1, run.exitCode(), run.describe());
        assertTrue(run.err().contains("broker 2 cannot take new replicas, because its disk is full"), run.describe());
    }

    @Test
    void shouldElectLeaders() {
        on("topic", "create", "orders", "--partitions", "2");
        CommandRun all = on("topic", "elect-preferred");
        assertEquals(List.of("partitions=0 changed=0 refused=0"), all.outLines(), all.describe());
        CommandRun one = on("topic", "elect-preferred", "orders");
        assertEquals(List.of("partitions=2 changed=0 refused=0"), one.outLines(), one.describe());
        CommandRun absent = on("topic", "elect-preferred", "absent");
        assertEquals(1, absent.exitCode(), absent.describe());

        CommandRun careless = on("topic", "elect-unclean", "orders");
        assertEquals(2, careless.exitCode(), careless.describe());
        assertTrue(careless.err().contains("pass --accept-loss to confirm"), careless.describe());
        CommandRun unclean = on("topic", "elect-unclean", "orders", "--accept-loss");
        assertEquals(List.of("partitions=2 changed=0 refused=0"), unclean.outLines(), unclean.describe());
    }

    /** Shortens the wait for missing brokers. The controller's reply must arrive in the timeout's last quarter. */
    private String briefTimeout() throws IOException {
        return Files.writeString(root.resolve("client.properties"), "request.timeout.ms=12000")
                .toString();
    }

    private static void assertOneLine(CommandRun run, String mentioned) {
        assertEquals(1, run.exitCode(), run.describe());
        assertEquals(1, run.err().lines().count(), run.describe());
        assertTrue(run.err().startsWith("tidemark "), run.describe());
        assertTrue(run.err().contains(mentioned), run.describe());
        assertEquals("", run.out(), run.describe());
    }

    @Test
    void shouldSetShowAndClearTheThrottle() {
        on("topic", "create", "orders");
        on("topic", "reassign", "start", "orders", "--partition", "0", "--replicas", "1", "--throttle", "2M");
        assertEquals(
                List.of("throttle=2097152 bytes/s"),
                on("topic", "reassign", "throttle").outLines());
        assertEquals(
                List.of("throttle=unlimited"),
                on("topic", "reassign", "throttle", "unlimited").outLines());
        assertTrue(on("topic", "reassign", "throttle", "--clear").out().startsWith("throttle=unset"));
        for (String invalid : List.of("0", "fast", "99999999999G")) {
            assertEquals(2, on("topic", "reassign", "throttle", invalid).exitCode(), invalid);
        }
        assertEquals(2, on("topic", "reassign", "throttle", "1M", "--clear").exitCode());
    }
}
