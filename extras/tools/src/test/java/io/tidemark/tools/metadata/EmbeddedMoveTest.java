package io.tidemark.tools.metadata;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.broker.BrokerStartException;
import io.tidemark.client.Client;
import io.tidemark.client.Consumer;
import io.tidemark.client.Producer;
import io.tidemark.coordination.Await;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.CoordinationSecurity;
import io.tidemark.coordination.FreePorts;
import io.tidemark.coordination.fixture.Ports;
import io.tidemark.fixture.ClusterViews;
import io.tidemark.migration.MetadataMigration;
import io.tidemark.migration.MetadataStore;
import io.tidemark.migration.MigrationOptions;
import io.tidemark.tools.CommandRun;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Live moves into and out of ensembles that the brokers run themselves. */
@ResourceLock("embedded ensemble")
@Tag("slow")
class EmbeddedMoveTest {
    private final Map<Integer, Broker> brokers = new ConcurrentSkipListMap<>();
    private final List<Integer> firstPorts = ports();
    private final List<Integer> secondPorts = ports();
    private final String first = uri(firstPorts);
    private final String second = uri(secondPorts);
    private int acknowledged;

    @TempDir
    Path root;

    @AfterEach
    void stopBrokers() {
        brokers.values().parallelStream().forEach(Broker::abort);
    }

    // The new brokers have a quorum as soon as broker 1 starts its member, long before the metadata arrives.
    @Test
    @Tag("long")
    void shouldGrowALocalBrokerIntoThreeHostsAsTheGuideSays() throws IOException, InterruptedException {
        startCluster("local:", 1);
        Broker single = brokers.get(1);
        Thread requests = new Thread(() -> new LocalMoveRequest(root.resolve("1/coordination")).serve(single));
        requests.start();
        List<CompletableFuture<?>> waiting = new ArrayList<>();

        for (List<String> words : guide("From one `local:` broker to three hosts")) {
            if (words.get(0).equals("broker")) {
                waiting.add(startLater(
                        Integer.parseInt(words.get(words.indexOf("--id") + 1)),
                        words.get(words.indexOf("--coordination") + 1)));
                continue;
            }
            assertSucceeds(CommandRun.of(words.toArray(String[]::new)));
            if (words.contains("--dry-run")) {
                awaitStopped(firstPorts.subList(0, 1));
                assertEquals(List.of(1), List.copyOf(brokers.keySet()));
            } else if (words.contains("move")) {
                waiting.forEach(CompletableFuture::join);
                awaitReplicas(3);
            }
        }

        requests.join();
        stopBrokers();
        List.of(startLater(1, "local:"), startLater(2, first)).forEach(CompletableFuture::join);
        assertEquals(first, brokers.get(1).coordination());
        start(first, 3);
        writeAndReadAll();
        brokers.remove(1).close();
        start(first, 1);
        awaitHealthy();
    }

    @Test
    @Tag("long")
    void shouldStopTheMembersOfAnAbortedMoveAndOfTheSource() {
        startCluster(first, 3);
        start(first.replace("+embedded", ""), 4);
        assertThrows(UnsupportedOperationException.class, () -> crashAt("frozen:", first, second));
        assertSucceeds(CommandRun.of("metadata", "move", "--abort", "--from", first));
        awaitStopped(secondPorts);
        assertSucceeds(CommandRun.of(
                "topic", "create", "later", "--brokers", brokers.get(1).address()));

        assertSucceeds(move(first, second));
        assertSucceeds(CommandRun.of("topic", "describe", "later", "--coordination", second));
        awaitStopped(firstPorts);
        writeAndReadAll();

        stopBrokers();
        List.of(startLater(1, first), startLater(2, second), startLater(3, second + "?ids=1,2,3"))
                .forEach(CompletableFuture::join);
        start(first.replace("+embedded", ""), 4);
        assertEquals(second, brokers.get(4).coordination());
        writeAndReadAll();
        awaitHealthy();
    }

    @ParameterizedTest
    @ValueSource(strings = {"copying: reserved", "joining:", "frozen:", "committed:", "opened:"})
    @Tag("long")
    void shouldRestartAllBrokersAtAnyStepWithTheOldUri(String step) {
        startCluster(first, 3);
        assertThrows(UnsupportedOperationException.class, () -> crashAt(step, first, second));
        stopBrokers();

        List<CompletableFuture<?>> starting = List.of(startLater(1, first), startLater(2, first), startLater(3, first));
        if (!List.of("committed:", "opened:").contains(step)) {
            // The brokers of a frozen store wait for the command.
            assertSucceeds(move(first, second));
        }
        starting.forEach(CompletableFuture::join);

        awaitStopped(firstPorts);
        brokers.values().forEach(broker -> assertEquals(second, broker.coordination()));
        writeAndReadAll();
        awaitHealthy();
    }

    @Test
    @Tag("long")
    void shouldStartAMemberOfTheTargetWhenItsPortIsFree() throws IOException {
        startCluster(first, 3);
        assertThrows(UnsupportedOperationException.class, () -> crashAt("committed:", first, second));
        stopBrokers();
        // A broker that has already recorded the target as its store needs that member for its start.
        Path moves = root.resolve("3/coordination/tidemark.moves");
        String recorded = Files.readString(moves);
        Files.writeString(
                moves, recorded.replace("current=" + second, "current=" + first).replace("used=" + second + "\n", ""));

        try (ServerSocket taken = new ServerSocket(secondPorts.get(2) + 1, 1, InetAddress.getLoopbackAddress())) {
            start(first, 1, 2, 3);
            // The brokers stop the source only after their first attempt to start a missing member.
            awaitStopped(firstPorts);
            assertEquals(second, brokers.get(3).coordination(), () -> "taken=" + taken);
        }

        awaitHealthy();
    }

    @Test
    @Tag("long")
    void shouldKeepTheSourceForABrokerThatMissedTheMove() {
        startCluster(first, 3);
        String withoutThird = second + "?ids=1,2,4";
        start(first.replace("+embedded", ""), 4);
        brokers.remove(3).close();

        assertSucceeds(move(first, withoutThird));
        assertSucceeds(move(first, withoutThird));
        start(first, 3);

        assertEquals(withoutThird, brokers.get(3).coordination());
        awaitStopped(firstPorts);
        assertSucceeds(move(withoutThird, first));
        awaitStopped(secondPorts);
        writeAndReadAll();
    }

    @Test
    @Tag("long")
    void shouldKeepAnEnsembleThatHoldsTheTargetUnderAnotherPath() {
        startCluster(first, 3);
        String otherPath = first.replace("/tidemark", "/other");

        assertSucceeds(move(first, otherPath));
        brokers.remove(1).close();
        start(first, 1);
        stopBrokers();
        start(otherPath, 1, 2, 3);

        writeAndReadAll();
        awaitHealthy();
    }

    @Test
    @Tag("long")
    void shouldSayWhyTheEnsembleCannotStart() throws IOException {
        startCluster("local:", 1);

        assertTrue(failureOfMove().contains("unreachable=[127.0.0.1:" + firstPorts.get(1)));
        awaitStopped(firstPorts);
        try (ServerSocket taken = new ServerSocket(firstPorts.get(0) + 1, 1, InetAddress.getLoopbackAddress())) {
            assertTrue(failureOfMove().contains("cannot listen: address=127.0.0.1:" + taken.getLocalPort()));
        }

        brokers.remove(1).close();
        start("local:", 1);
        writeAndReadAll();
        assertFalse(
                Files.readString(root.resolve("1/coordination/tidemark.moves")).contains("member="));
    }

    @Test
    @Tag("long")
    void shouldCreateNoSecondClusterIfOnlyTheUriIsChanged() {
        startCluster("local:", 1);
        brokers.remove(1).close();
        List<CompletableFuture<?>> waiting = List.of(startLater(2, first), startLater(3, first));

        CompletionException rejected = assertThrows(CompletionException.class, () -> start(first, 1));
        assertEquals(BrokerStartException.class, rejected.getCause().getClass());
        start("local:", 1);
        brokers.get(1).moveCoordination(first, CoordinationSecurity.none());

        waiting.forEach(CompletableFuture::join);
        awaitReplicas(3);
        writeAndReadAll();
    }

    /** Returns the commands below a heading, with this test's addresses and directories, and without TLS. */
    private List<List<String>> guide(String heading) throws IOException {
        List<List<String>> commands = Files.readAllLines(Path.of("../../docs/operations/live-move.md")).stream()
                .dropWhile(line -> !line.endsWith("# " + heading))
                .skip(1)
                .takeWhile(line -> !line.startsWith("#"))
                .map(String::strip)
                .filter(line -> line.startsWith("tidemark "))
                .map(line -> line.replaceFirst(" +#.*", "")
                        .replaceAll(" --\\S*config \\w+\\.properties", "")
                        .replace("$U", first)
                        .replace("/data", root.toString())
                        .replace("h1:9092", brokers.get(1).address()))
                .map(line -> Stream.of(line.split(" ")).skip(1).toList())
                .toList();
        assertEquals(5, commands.size(), commands.toString());
        return commands;
    }

    private String failureOfMove() {
        return String.valueOf(assertThrows(
                        IllegalStateException.class,
                        () -> brokers.get(1).moveCoordination(first, CoordinationSecurity.none()))
                .getMessage());
    }

    private static List<Integer> ports() {
        return Stream.generate(() -> FreePorts.range(3)).limit(3).toList();
    }

    private static String uri(List<Integer> ports) {
        return ports.stream()
                .map(port -> "127.0.0.1:" + port)
                .collect(Collectors.joining(",", "zk+embedded://", "/tidemark"));
    }

    private CompletableFuture<?> startLater(int id, String uri) {
        BrokerConfig config = BrokerConfig.builder()
                .brokerId(id)
                .dataDirectory(root.resolve(Integer.toString(id)))
                .coordination(uri)
                .sessionTtl(Duration.ofSeconds(4))
                .build();
        return CompletableFuture.runAsync(
                () -> brokers.put(id, Broker.start(config)), task -> new Thread(task).start());
    }

    private void start(String uri, int... ids) {
        IntStream.of(ids).mapToObj(id -> startLater(id, uri)).toList().forEach(CompletableFuture::join);
    }

    private void startCluster(String uri, int size) {
        start(uri, IntStream.rangeClosed(1, size).toArray());
        Await.until(() -> "the brokers to agree on a controller", () -> ClusterViews.agree(brokers.values()));
        assertSucceeds(CommandRun.of(
                "topic", "create", "orders", "--brokers", brokers.get(1).address()));
        writeAndReadAll();
    }

    private void awaitReplicas(int count) {
        try (Client client = brokers.get(1).client()) {
            Await.until(
                    () -> count + " replicas",
                    () -> client.admin().describeTopic("orders").partitions().stream()
                            .allMatch(partition -> partition.isr().size() == count));
        }
    }

    private void awaitHealthy() {
        Await.until(
                () -> "three members: " + brokers.get(1).ensembleMembers(),
                () -> brokers.get(1).ensembleMembers().stream()
                                .filter(member -> member.state().isVoting())
                                .count()
                        == 3);
    }

    private static void awaitStopped(List<Integer> ports) {
        Await.until(
                () -> "the members to stop: ports=" + ports,
                () -> ports.stream().allMatch(port -> Ports.canBind(InetAddress.getLoopbackAddress(), port + 2)));
    }

    private void writeAndReadAll() {
        try (Client client = brokers.get(1).client();
                Producer producer = client.producer();
                Consumer consumer = client.consumer()) {
            producer.send("orders", 0, null, new byte[1]).join();
            acknowledged++;
            List<Object> read = new ArrayList<>();
            consumer.assign("orders");
            Await.until(() -> acknowledged + " records, got " + read.size(), () -> {
                consumer.poll(Duration.ofMillis(20)).forEach(read::add);
                return read.size() == acknowledged;
            });
        }
    }

    private static void crashAt(String step, String from, String to) {
        try (MetadataStore source = MetadataStore.open(from, CoordinationConfig.defaults());
                MetadataStore target = MetadataStore.open(to, CoordinationConfig.defaults())) {
            MetadataMigration.moveLive(
                    source, target, MigrationOptions.defaults().withProgress(line -> {
                        if (line.startsWith(step)) {
                            throw new UnsupportedOperationException();
                        }
                    }));
        }
    }

    private static CommandRun move(String from, String to) {
        return CommandRun.of("metadata", "move", "--live", "--from", from, "--to", to);
    }

    private static void assertSucceeds(CommandRun run) {
        assertEquals(0, run.exitCode(), run.describe());
    }
}
