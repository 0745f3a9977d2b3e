package io.tidemark.tools;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.broker.BrokerState;
import io.tidemark.client.Client;
import io.tidemark.client.NewTopic;
import io.tidemark.client.PartitionMove;
import io.tidemark.client.PartitionOutcome;
import io.tidemark.client.TidemarkException;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.Coordinations;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.ReadMode;
import io.tidemark.testing.OptionalProgram;
import io.tidemark.testing.Sampled;
import io.tidemark.testing.TestDeadline;
import io.tidemark.tools.cluster.Ensemble;
import io.tidemark.tools.cluster.Launcher;
import io.tidemark.tools.system.Directories;
import io.tidemark.tools.system.Machine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Real coordination servers are restarted from an earlier copy of their data directory. */
@Timeout(300)
@Tag("slow")
@Order(1)
class RestoredStoreTest {
    private static final Duration WAIT = TestDeadline.DEADLINE;

    @TempDir
    Path root = Path.of("");

    private final List<Broker> brokers = new ArrayList<>();
    private Launcher launcher;
    private Ensemble service;
    private Path live;
    private String uri = "";

    @BeforeEach
    void createLauncher() {
        launcher = Launcher.of(root, Tidemark.class, "-Dzookeeper.preAllocSize=64");
    }

    @AfterEach
    void stop() {
        brokers.forEach(Broker::abort);
        launcher.close();
    }

    static Stream<String> backEnds() {
        return Stream.of("zk", "etcd").limit(Boolean.getBoolean("tidemark.long") ? Long.MAX_VALUE : 1);
    }

    @ParameterizedTest
    @MethodSource("backEnds")
    @Tag("long")
    void shouldKeepRecordsThatAReplicaInTheRestoredIsrLacks(String backEnd) throws IOException {
        serve(backEnd);
        Broker complete = start(1);
        Broker stale = start(2);
        createTopic(complete, "t", 1, 2);
        assertEquals(0, send(complete, "before"));
        // The broker writes checkpoints in the background. One that follows the backup would reveal the restore.
        Path checkpoint = awaitSecondCheckpoint(2);
        byte[] beforeBackup = Files.readAllBytes(checkpoint);
        backUp();
        stale.abort();
        Files.write(checkpoint, beforeBackup);
        assertEquals(1, send(complete, "after"));
        complete.close();
        restartFrom("backup");

        // It saw nothing after the backup, so it registers and leads.
        Broker unaware = start(2);
        Machine.await("a leader", WAIT, () -> !unaware.leaderships().isEmpty(), () -> "");
        Broker repaired = start(1);
        awaitRunning(repaired);

        assertEquals(2, send(repaired, "rebuilt"));
        assertEquals(List.of("before", "after", "rebuilt"), read(repaired, 3));
    }

    static Stream<Arguments> restores() {
        return Stream.of(Arguments.of("etcd", "backup"), Arguments.of("zk", "empty"), Arguments.of("zk", "backup"))
                .limit(Boolean.getBoolean("tidemark.long") ? Long.MAX_VALUE : 2);
    }

    @ParameterizedTest
    @MethodSource("restores")
    @Sampled
    void shouldRepairTheStoreOfARunningBroker(String backEnd, String directory) throws IOException {
        serve(backEnd);
        Broker broker = start(1);
        backUp();
        advanceRevision();
        createTopic(broker, "t", 1);
        awaitSecondCheckpoint(1);

        assertEquals(0, send(broker, "before"));
        String registration = broker.state().reason();

        restartFrom(directory);

        Machine.await("the fence", WAIT, () -> !broker.state().reason().equals(registration), () -> registration);
        if (directory.equals("empty")) {
            followAdvice(broker, "--cluster-id");
        }
        awaitRunning(broker);
        assertEquals(1, send(broker, "after"));
        assertEquals(List.of("before", "after"), read(broker, 2));
    }

    @Test
    void shouldStartFencedAndLetTheOperatorGiveUpAMissingBroker() throws IOException {
        serve("zk");
        try (Broker first = start(1);
                Broker second = start(2)) {
            backUp();
            createTopic(first, "t", 1, 2);
            assertEquals(0, send(second, "before"));
        }
        restartFrom("backup");

        Broker alone = start(1);

        assertEquals(BrokerState.Status.FENCED, alone.state().status());
        Machine.await("the reason", WAIT, () -> alone.health().reason().contains("brokers [2]"), () -> "");
        CommandRun early = CommandRun.of("metadata", "rebuild", "--live", "--to", uri, "--accept-data-loss");
        assertTrue(early.describe().contains("have not reported"), early.describe());
        followAdvice(alone, "--lost-broker 2");
        awaitRunning(alone);
        assertEquals(List.of("before"), read(alone, 1));
    }

    static Stream<String> decisions() {
        return Stream.of(
                        "topic elect-unclean t --accept-loss --brokers ADDRESS",
                        "metadata rebuild --live --to URI --lost-broker 2 --accept-data-loss")
                .skip(Boolean.getBoolean("tidemark.long") ? 0 : 1);
    }

    @ParameterizedTest
    @MethodSource("decisions")
    @Sampled
    void shouldServeWithoutABrokerAndLetTheOperatorDecideItsPartitions(String command) throws IOException {
        serve("etcd");
        Broker first = start(1);
        createTopic(first, "own", 1);
        Broker second = start(2);
        backUp();
        createTopic(first, "t", 1, 2);
        assertEquals(0, send(second, "before"));
        second.close();
        restartFrom("backup");

        Supplier<String> health = () -> CommandRun.of("cluster", "describe", "--brokers", first.address())
                .describe();
        Machine.await(
                "the reason",
                WAIT,
                () -> health.get().contains("t-0: the repair of the metadata waits for brokers [2]"),
                health);
        assertTrue(first.health().reason().contains("'tidemark topic describe t'"), first.health()::reason);
        var admin = first.client().admin();
        assertEquals(List.of(), admin.describeTopic("t").partitions().get(0).isr());
        PartitionOutcome move =
                admin.reassign(List.of(new PartitionMove("t", 0, List.of(1)))).get(0);
        assertTrue(!move.isMet() && move.message().contains("--lost-broker 2"), move::toString);
        CommandRun run = CommandRun.of(
                command.replace("ADDRESS", first.address()).replace("URI", uri).split(" ", -1));
        assertEquals(0, run.exitCode(), run.describe());
        assertEquals(1, send(first, "after"));
        String registration = first.state().reason();
        awaitRunning(start(2));

        assertEquals(registration, first.state().reason());
        assertEquals(List.of("before", "after"), read(first, 2));
    }

    @Test
    @Tag("long")
    void shouldApplyTheNewerRetentionOfAReturningBrokerAfterOtherChanges() throws IOException {
        Broker first = repairWithAnOlderRetention(1, 2);
        var admin = first.client().admin();
        admin.alterTopic("t", Map.of("segment.ms", "1"));

        assertRetentionReturnsWithBrokerTwo(first);

        assertEquals("1", admin.describeTopic("t").settings().get("segment.ms"));
    }

    @Test
    @Tag("long")
    void shouldRejectAChangeOfAnUnreportedTopicUntilItsBrokerReturns() throws IOException {
        Broker first = repairWithAnOlderRetention(2);
        var admin = first.client().admin();
        Map<String, String> change = Map.of("segment.ms", "1");
        String reason = assertThrows(TidemarkException.class, () -> admin.alterTopic("t", change))
                .getMessage();
        assertTrue(reason.contains("the topic cannot change") && reason.contains("absentBrokers=[2]"), reason);

        assertRetentionReturnsWithBrokerTwo(first);

        admin.alterTopic("t", change);
        assertEquals("1", admin.describeTopic("t").settings().get("segment.ms"));
    }

    /** Returns broker 1, which has repaired the store alone. Only broker 2 has a record and a longer retention. */
    private Broker repairWithAnOlderRetention(Integer... replicas) throws IOException {
        serve("etcd");
        Broker first = start(1);
        createTopic(first, "own", 1);
        Broker second = start(2);
        var admin = second.client().admin();
        admin.createTopic(NewTopic.builder("t")
                .assignment(List.of(List.of(replicas)))
                .setting("retention.ms", "1")
                .build());
        for (int replica : replicas) {
            Path copy = root.resolve("b" + replica + "/t-0/tidemark.replica");
            Machine.await("a copy of the settings", WAIT, () -> Files.exists(copy), copy::toString);
        }
        String clusterId = admin.describeCluster().clusterId();
        first.close();
        backUp();
        admin.alterTopic("t", Map.of("retention.ms", "86400000"));
        assertEquals(0, send(second, "before"));
        second.close();
        restartFrom("backup");
        rebuild(0, "--cluster-id=" + clusterId);
        Broker repaired = start(1);
        awaitRunning(repaired);
        return repaired;
    }

    /** Under the restored retention, broker 2 would delete its records as soon as it opens the log. */
    private void assertRetentionReturnsWithBrokerTwo(Broker first) {
        var admin = first.client().admin();
        assertEquals("1", admin.describeTopic("t").settings().get("retention.ms"));

        awaitRunning(start(2));

        assertEquals(1, send(first, "after"));
        assertEquals(List.of("before", "after"), read(first, 2));
        assertEquals("86400000", admin.describeTopic("t").settings().get("retention.ms"));
    }

    @Test
    void shouldGiveUpATopicButKeepItsLogsWhileTheBrokersServe() throws IOException {
        serve("etcd");
        Broker broker = start(1);
        createTopic(broker, "t", 1);
        createTopic(broker, "kept", 1);
        assertEquals(0, send(broker, "old"));
        var admin = broker.client().admin();
        String giveUp = "--deleted-topic=" + admin.describeTopic("t").topicId();
        String registration = broker.state().reason();
        rebuild(0, "--cluster-id=" + admin.describeCluster().clusterId());
        Machine.await("the fence", WAIT, () -> !broker.state().reason().equals(registration), () -> registration);
        awaitRunning(broker);
        rebuild(1, giveUp);
        rebuild(1, "--accept-data-loss --deleted-topic=" + new UUID(7, 7));
        rebuild(0, giveUp + " --accept-data-loss --dry-run");
        assertEquals(1, send(broker, "old"));

        rebuild(0, giveUp + " --accept-data-loss");

        awaitRunning(broker);
        assertEquals(List.of("kept"), admin.listTopics());
        createTopic(broker, "t", 1);
        rebuild(0, giveUp + " --accept-data-loss");
        assertEquals(0, send(broker, "new"));
        broker.close();
        try (var strays = Files.newDirectoryStream(root.resolve("b1"), "t-0.*-stray")) {
            CommandRun dump = CommandRun.of(
                    "log", "dump", "--records", strays.iterator().next().toString());
            assertTrue(dump.out().contains("old"), dump.describe());
        }
    }

    @Test
    void shouldTellClientsOfARepairInsteadOfAskingForBrokersThatRun() {
        serve("etcd");
        Broker first = start(1);
        try (Broker second = start(2)) {
            createTopic(first, "t", 1, 2);
            assertEquals(0, send(second, "before"));
        }
        var admin = first.client().admin();

        rebuild(0, "--cluster-id=" + admin.describeCluster().clusterId());

        Supplier<String> reason =
                () -> admin.describeTopic("t").partitions().get(0).offlineReason();
        Machine.await("the reason", WAIT, () -> reason.get().contains("are repairing the metadata"), reason);
    }

    private void rebuild(int exitCode, String flags) {
        CommandRun run = CommandRun.of(("metadata rebuild --live --to " + uri + " " + flags).split(" ", -1));
        assertEquals(exitCode, run.exitCode(), run.describe());
    }

    /** Leaves the backup so far behind that the restored server does not catch up with what the broker has seen. */
    private void advanceRevision() {
        try (var store = Coordinations.open(uri, CoordinationConfig.defaults())) {
            IntStream.range(0, 2000)
                    .mapToObj(i ->
                            store.get(Key.of("/any"), ReadMode.LINEARIZABLE).toCompletableFuture())
                    .toList()
                    .forEach(CompletableFuture::join);
        }
    }

    @Test
    void shouldNotReuseProducerIds() throws IOException {
        live = root.resolve("live");
        uri = "local:" + live;
        try (Broker broker = start(1)) {
            createTopic(broker, "t", 1);
            awaitSecondCheckpoint(1);
            backUp();
            assertEquals(0, send(broker, "old"));
        }
        // Without the file the restore goes undetected, as with a directory of release 0.1.
        Files.delete(root.resolve("b1/tidemark.metadata-checkpoint"));
        uri = "local:" + root.resolve("backup");

        assertEquals(1, send(start(1), "new"));
    }

    /** Returns the checkpoint's file. */
    private Path awaitSecondCheckpoint(int broker) {
        Path file = root.resolve("b" + broker + "/tidemark.metadata-checkpoint");
        Machine.await("a second checkpoint", WAIT, () -> isPastFirst(file), file::toString);
        return file;
    }

    private static boolean isPastFirst(Path checkpoint) {
        try {
            return !Files.readAllLines(checkpoint).contains("sequence=1");
        } catch (IOException notYet) {
            return false;
        }
    }

    private static void followAdvice(Broker broker, String flag) {
        Machine.await(
                "advice",
                WAIT,
                () -> broker.health().reason().contains(flag),
                () -> broker.health().reason());
        CommandRun run = CommandRun.of(
                broker.health().reason().replaceAll(".*`tidemark (.*)`.*", "$1").split(" ", -1));
        assertEquals(0, run.exitCode(), run.describe());
    }

    private static void awaitRunning(Broker broker) {
        Machine.await(
                "the repair",
                WAIT,
                () -> broker.state().isRunning(),
                () -> broker.state().toString());
    }

    private Broker start(int id) {
        Broker broker = Broker.start(BrokerConfig.builder()
                .brokerId(id)
                .port(0)
                .minIsr(1)
                .segmentBytes(4 << 20)
                .sessionTtl(Duration.ofSeconds(4))
                .startTimeout(WAIT)
                .dataDirectory(root.resolve("b" + id))
                .coordination(uri)
                .build());
        brokers.add(broker);
        return broker;
    }

    private static void createTopic(Broker broker, String name, Integer... replicas) {
        try (Client client = Client.connect(broker.address())) {
            Machine.await(
                    "the registrations to reach the controller",
                    WAIT,
                    () -> client.admin().describeCluster().brokers().size() == replicas.length,
                    () -> "");
            client.admin()
                    .createTopic(NewTopic.builder(name)
                            .assignment(List.of(List.of(replicas)))
                            .build());
        }
    }

    private static long send(Broker broker, String value) {
        try (Client client = Client.connect(broker.address());
                var producer = client.producer()) {
            return producer.send("t", null, value.getBytes(UTF_8)).join().offset();
        }
    }

    private static List<String> read(Broker broker, int count) {
        List<String> values = new ArrayList<>();
        try (Client client = Client.connect(broker.address());
                var consumer = client.consumer()) {
            consumer.assign("t");
            consumer.seekToBeginning();
            while (values.size() < count) {
                consumer.poll(WAIT).forEach(record -> values.add(new String(record.value(), UTF_8)));
            }
        }
        return values;
    }

    private void backUp() throws IOException {
        try (var files = Files.walk(live)) {
            for (Path file : files.sorted()
                    .filter(each -> !each.toString().endsWith(".tmp"))
                    .toList()) {
                Files.copy(file, root.resolve("backup").resolve(live.relativize(file)));
            }
        }
    }

    private void serve(String backEnd) {
        if (backEnd.equals("etcd")) {
            OptionalProgram.requireEtcd();
        }
        service = backEnd.equals("zk")
                ? new Ensemble(Ensemble.Backend.ZK, launcher, 1)
                : new Ensemble(Ensemble.Backend.ETCD, launcher, 1, "--heartbeat-interval=20", "--election-timeout=100");
        live = launcher.home(service.name(1));
        uri = service.start().uri();
    }

    /** Restarts the server with the content of another directory, which is empty if it does not exist. */
    private void restartFrom(String directory) throws IOException {
        service.member(1).kill();
        Directories.delete(live);
        Files.move(Files.createDirectories(root.resolve(directory)), live);
        service.start();
    }
}
