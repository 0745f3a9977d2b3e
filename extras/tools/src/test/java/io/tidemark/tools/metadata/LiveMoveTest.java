package io.tidemark.tools.metadata;

import static java.nio.charset.StandardCharsets.UTF_8;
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
import io.tidemark.client.TopicDescription;
import io.tidemark.coordination.Await;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.CoordinationSecurity;
import io.tidemark.coordination.Coordinations;
import io.tidemark.coordination.ReadMode;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.fixture.Ports;
import io.tidemark.fixture.ClusterViews;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.StoreKeys;
import io.tidemark.migration.MetadataMigration;
import io.tidemark.migration.MetadataStore;
import io.tidemark.migration.MigrationOptions;
import io.tidemark.testing.NeedsEtcd;
import io.tidemark.tools.CommandRun;
import io.tidemark.tools.Tidemark;
import io.tidemark.tools.cluster.Launcher;
import io.tidemark.tools.cluster.Server;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Moves running brokers between a real ZooKeeper and a real etcd, through the commands and the Java API. */
@Tag("slow")
@NeedsEtcd
@Order(1)
class LiveMoveTest {
    private static CoordinationServers servers;

    private final Map<Integer, Broker> brokers = new TreeMap<>();
    private final String path = "/" + UUID.randomUUID();
    private final String zk = servers.zk(path);
    private final String etcd = servers.etcd(path);
    private int acknowledged;

    @TempDir
    Path root;

    @BeforeAll
    static void startServers(@TempDir Path directory) throws Exception {
        servers = new CoordinationServers(directory);
    }

    @AfterAll
    static void stopServers() {
        servers.close();
    }

    @AfterEach
    void stopBrokers() {
        brokers.values().forEach(Broker::abort);
    }

    @Test
    void shouldKeepLeadersThroughAMoveAndBackAndFollowTheOldUri() {
        startCluster(3, zk);
        List<TopicDescription> before = describe();

        assertSucceeds(move(zk, etcd, "--dry-run"));
        assertTrue(CommandRun.of("metadata", "export", "--from", etcd).err().contains("holds no cluster"));
        moveLive(zk, etcd, "frozen:", () -> writeAndReadAll(zk));
        assertSucceeds(move(zk, etcd));

        assertEquals(before, describe());
        assertFalse(CommandRun.of("metadata", "export", "--from", etcd).out().contains("/cluster/"));
        assertFails("cannot be aborted", CommandRun.of("metadata", "move", "--abort", "--from", zk));
        assertFails("was moved", move(zk, servers.etcd(path + "-other")));
        brokers.remove(2).close();
        assertEquals(etcd, start(2, zk).coordination());
        assertEquals(etcd, start(4, zk).coordination());
        writeAndReadAll(zk);

        assertSucceeds(move(etcd, zk));
        assertEquals(
                List.of(zk, zk, zk, zk),
                brokers.values().stream().map(Broker::coordination).toList());
        brokers.remove(1).abort();
        writeAndReadAll(etcd);
    }

    @Test
    @Tag("long")
    void shouldAbortAndThenCopyWhatChangedInBetween() {
        startCluster(1, etcd);
        try (Client client = brokers.get(1).client()) {
            client.admin().createTopic("dropped", 1, 1);
            Runnable crash = () -> {
                throw new UnsupportedOperationException();
            };
            assertThrows(UnsupportedOperationException.class, () -> moveLive(etcd, zk, "frozen:", crash));
            assertFails("another move is in progress", move(etcd, servers.zk(path + "-other")));
            assertFails("frozen", CommandRun.of("metadata", "export", "--from", etcd));
            CompletableFuture<Broker> waiting = CompletableFuture.supplyAsync(() -> Broker.start(config(2, zk)));

            assertSucceeds(CommandRun.of("metadata", "move", "--abort", "--from", etcd));

            brokers.put(2, waiting.join());
            assertEquals(etcd, brokers.get(2).coordination());
            client.admin().deleteTopic("dropped");
            client.admin().createTopic("added", 1, 2);
            assertThrows(UnsupportedOperationException.class, () -> moveLive(etcd, zk, "joining:", crash));
            assertSucceeds(move(etcd, zk));
        }
        assertEquals(
                List.of("added", "orders"),
                describe().stream().map(TopicDescription::name).sorted().toList());
        writeAndReadAll(zk);
    }

    @Test
    @Tag("long")
    void shouldUseOnlyTheCredentialsThatWereGivenForTheTarget() throws IOException {
        startCluster(1, etcd);
        Path credentials = Files.writeString(root.resolve("user"), "user=a\npassword=first\n");
        Path next = root.resolve("1/coordination-next.properties");
        String option = "--to-credentials-file=" + credentials;

        assertFails("broker 1 cannot use " + zk, move(etcd, zk, option));
        Files.writeString(next, "coordination=zk://127.0.0.1:1/x\ncoordination.credentials.file=" + credentials);
        assertFails("needs the line coordination=" + zk, move(etcd, zk, option, "--dry-run"));
        writeAndReadAll(etcd);

        Files.writeString(next, "\uFEFFcoordination = " + zk + " \r\ncoordination.credentials.file=" + credentials);
        assertSucceeds(move(etcd, zk, option));
        // This client cannot read the target, so it uses the addresses in the source.
        writeAndReadAll(etcd);
        brokers.remove(1).close();
        assertEquals(zk, start(1, etcd).coordination());
    }

    @Test
    void shouldChangeNothingIfAStoreOrABrokerIsUnsuitable() {
        startCluster(1, zk);
        assertFails("not empty", move(zk, zk.replace("127.0.0.1", "localhost")));
        assertFails("ZooKeeper, etcd or PostgreSQL target", move(zk, "local:" + root.resolve("new")));
        assertFails("holds no cluster", move(etcd, zk));
        assertFails("--live", CommandRun.of("metadata", "move", "--from", zk, "--to", etcd));
        assertTrue(
                CommandRun.of("metadata", "move", "--abort", "--from", zk).out().contains("no move"));
        assertEquals(
                2, CommandRun.of("metadata", "move", "--live", "--from", zk).exitCode());
        try (Coordination store = Coordinations.open(zk, CoordinationConfig.defaults())) {
            byte[] own = Await.value(store.get(MetadataKeys.brokerId(1), ReadMode.LINEARIZABLE))
                    .orElseThrow()
                    .valueText()
                    .replace("\"broker\":1", "\"broker\":7")
                    .replaceFirst("\"schemaVersion\":\\d+", "\"schemaVersion\":6")
                    .getBytes(UTF_8);
            try (var session = Await.value(store.openSession(Duration.ofSeconds(20)))) {
                Await.value(store.commit(Txn.builder()
                        .createEphemeral(MetadataKeys.brokerId(7), own, session)
                        .build()));
                assertFails("before 0.9 are registered: brokers=[7]", move(zk, etcd));
            }
            Await.value(store.commit(
                    Txn.builder().create(StoreKeys.MOVE, new byte[0]).build()));
        }
        assertFails("key=/cluster/move", move(zk, etcd));
        writeAndReadAll(zk);
    }

    @Test
    @Tag("long")
    void shouldTurnAnEmbeddedLocalBrokerIntoACluster() {
        startCluster(1, "local:");

        brokers.get(1).checkCoordination(zk, CoordinationSecurity.none());
        brokers.get(1).moveCoordination(zk, CoordinationSecurity.none());

        start(2, zk);
        try (Client client = Client.connect(zk)) {
            client.admin().createTopic("replicated", 1, 2);
        }
        brokers.remove(1).close();
        assertEquals(zk, start(1, "local:").coordination());
        writeAndReadAll(zk);
        brokers.remove(1).close();
        assertThrows(
                BrokerStartException.class,
                () -> Broker.start(config(1, servers.zk(path + "-empty"))).close());
    }

    @Test
    @Tag("long")
    void shouldMoveTheLocalStoreOfABrokerProcess() {
        try (Launcher launcher = Launcher.of(root, Tidemark.class, "-Xmx128m", "-XX:TieredStopAtLevel=1")) {
            int port = Ports.findFree();
            Server broker = launcher.broker(1, root.resolve("1"), "local:", port, List.of("broker"));
            broker.start();
            broker.awaitReady(Server.TIMEOUT);
            try (Client client = Client.connect("127.0.0.1:" + port)) {
                client.admin().createTopic("orders", 3, 1);
            }
            String local = "local:" + root.resolve("1/coordination");

            assertFails("scheme=consul", move(local, "consul://127.0.0.1:1/x"));
            assertSucceeds(move(local, etcd, "--dry-run"));
            assertSucceeds(move(local, etcd));

            writeAndReadAll(etcd);
        }
    }

    private BrokerConfig config(int id, String uri) {
        return BrokerConfig.builder()
                .brokerId(id)
                .dataDirectory(root.resolve(Integer.toString(id)))
                .coordination(uri)
                .sessionTtl(Duration.ofSeconds(8))
                .build();
    }

    private Broker start(int id, String uri) {
        brokers.put(id, Broker.start(config(id, uri)));
        return brokers.get(id);
    }

    private void startCluster(int size, String uri) {
        for (int id = 1; id <= size; id++) {
            start(id, uri);
        }
        Await.until(() -> "the brokers to agree on a controller", () -> ClusterViews.agree(brokers.values()));
        try (Client client = brokers.get(1).client()) {
            client.admin().createTopic("orders", 3, size);
        }
        writeAndReadAll(brokers.get(1).address());
    }

    private List<TopicDescription> describe() {
        try (Client client = brokers.get(1).client()) {
            return client.admin().describeTopics();
        }
    }

    private void writeAndReadAll(String target) {
        try (Client client = Client.connect(target);
                Producer producer = client.producer();
                Consumer consumer = client.consumer()) {
            for (int partition = 0; partition < 3; partition++, acknowledged++) {
                producer.send("orders", partition, null, new byte[1]).join();
            }
            List<Object> read = new ArrayList<>();
            consumer.assign("orders");
            Await.until(() -> acknowledged + " records, got " + read.size(), () -> {
                consumer.poll(Duration.ofMillis(20)).forEach(read::add);
                return read.size() == acknowledged;
            });
        }
    }

    private static void moveLive(String from, String to, String step, Runnable action) {
        try (MetadataStore source = MetadataStore.open(from, CoordinationConfig.defaults());
                MetadataStore target = MetadataStore.open(to, CoordinationConfig.defaults())) {
            MetadataMigration.moveLive(
                    source, target, MigrationOptions.defaults().withProgress(line -> {
                        if (line.startsWith(step)) {
                            action.run();
                        }
                    }));
        }
    }

    private static CommandRun move(String from, String to, String... options) {
        return CommandRun.of(
                Stream.concat(Stream.of("metadata", "move", "--live", "--from", from, "--to", to), Stream.of(options))
                        .toArray(String[]::new));
    }

    private static void assertSucceeds(CommandRun run) {
        assertEquals(0, run.exitCode(), run.describe());
    }

    private static void assertFails(String text, CommandRun run) {
        assertEquals(1, run.exitCode(), run.describe());
        assertTrue(run.err().contains(text), run.describe());
    }
}
