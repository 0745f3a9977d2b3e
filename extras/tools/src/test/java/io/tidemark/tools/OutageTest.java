package io.tidemark.tools;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Admin;
import io.tidemark.client.BrokersUnreachableException;
import io.tidemark.client.Client;
import io.tidemark.client.ClientConfig;
import io.tidemark.coordination.Await;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.Coordinations;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.ReadMode;
import io.tidemark.coordination.Txn;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.StoreMarker;
import io.tidemark.partition.PartitionId;
import io.tidemark.testing.Sampled;
import io.tidemark.tools.system.Terminal;
import io.tidemark.tools.system.Worker;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.InputStream;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.zookeeper.server.ServerCnxnFactory;
import org.apache.zookeeper.server.ZooKeeperServer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Commands and clients during an outage of a broker or the coordination service. */
@Tag("slow")
class OutageTest {
    @TempDir
    Path root = Path.of("");

    @ParameterizedTest
    @ValueSource(strings = {"lane-0", "sync-0", "conductor", "maintenance"})
    @Sampled
    void shouldExitWhenAThreadFails(String kind) {
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(output, true, UTF_8);
        Terminal terminal = new Terminal(InputStream.nullInputStream(), out, out, false, /* isPiped= */ false);
        try (Worker worker = Worker.named("broker-command")) {
            var run = worker.prepare(
                    () -> Tidemark.run(terminal, "broker", "--id=71", "--coordination=local:", "--data=" + root));
            run.start();
            Await.until(
                    () -> output.toString(UTF_8), () -> output.toString(UTF_8).contains("ready broker="));
            Thread.getAllStackTraces().keySet().stream()
                    .filter(thread -> thread.getName().equals("tidemark-71-" + kind))
                    .forEach(Thread::interrupt);
            assertEquals(1, run.await(Await.DEADLINE));
            assertTrue(output.toString(UTF_8).contains("the broker failed: brokerId=71"), output.toString(UTF_8));
        }
    }

    @Test
    void shouldReportThatTheCoordinationServiceIsDown() throws Exception {
        ServerCnxnFactory server = startZooKeeper();
        try (Broker broker =
                Broker.start(config(server).closeTimeout(Duration.ofSeconds(1)).build())) {
            String target = "--brokers=" + broker.address();
            Await.until(
                    () -> "a healthy cluster",
                    () -> CommandRun.of("cluster", "describe", target, "--check")
                                    .exitCode()
                            == 0);
            server.shutdown();
            Await.until(() -> "the outage", () -> broker.counters().get("coordination.connected") == 0);
            CommandRun text = CommandRun.of("cluster", "describe", target);
            assertEquals(0, text.exitCode(), text.describe());
            assertTrue(text.out().contains("unhealthy: no connection to the coordination service"), text.describe());
            Await.until(() -> "fencing", () -> !broker.state().isRunning());
            CommandRun json = CommandRun.of("cluster", "describe", target, "--json", "--check");
            assertEquals(1, json.exitCode(), json.describe());
            assertTrue(json.out().contains("\"healthy\":false,\"coordination\":\"unavailable\""), json.describe());
        } finally {
            server.shutdown();
        }
    }

    @Test
    void shouldFindABrokerThatRestartedOnAnotherPort() throws Exception {
        ServerCnxnFactory server = startZooKeeper();
        BrokerConfig config = config(server).build();
        Broker broker = Broker.start(config);
        try (Client client = Client.connect(config.coordination())) {
            client.admin().createTopic("t", 1, 1);
            broker.close();
            broker = Broker.start(config);
            assertEquals(
                    0,
                    Await.value(client.producer().send("t", null, new byte[1])).offset());
        } finally {
            broker.close();
            server.shutdown();
        }
    }

    @Test
    void shouldFailTheCheckWhileATopicIsHidden() {
        BrokerConfig config = BrokerConfig.builder()
                .brokerId(1)
                .dataDirectory(root)
                .coordination("local:memory")
                .build();
        try (Coordination store = Coordinations.open("local:memory", CoordinationConfig.defaults())) {
            Key key;
            try (Broker broker = Broker.start(config, store)) {
                Admin admin = broker.client().admin();
                admin.createTopic("t", 2, 1);
                key = MetadataKeys.partitionState(
                        "t", new PartitionId(admin.describeTopic("t").topicId(), 1));
            }
            byte[] intact = replace(store, key, new byte[] {'{'});
            try (Broker broker = Broker.start(config, store)) {
                assertTrue(awaitCheck(broker, 1, "no readable state: topic=t").contains(key.path()));
                assertFalse(broker.client().admin().brokerCounters(1).toString().contains("topic=t"));

                replace(store, key, intact);
                awaitCheck(broker, 0, "topics=1");
            }
        }
    }

    @Test
    void shouldDescribeARepairAndLetClientsWaitForIt() throws Exception {
        ServerCnxnFactory server = startZooKeeper();
        BrokerConfig second =
                config(server).brokerId(2).dataDirectory(root.resolve("second")).build();
        String uri = second.coordination();
        try (Broker broker = Broker.start(config(server).build());
                Coordination store = Coordinations.open(uri, CoordinationConfig.defaults());
                Worker worker = Worker.named("connect")) {
            try (Broker other = Broker.start(second)) {
                other.client().admin().createTopic("t", 1, 2);
            }
            awaitCheck(broker, 1, "a broker is down: broker=2");
            String clusterId = read(store, MetadataKeys.CLUSTER_ID).valueText();
            replace(
                    store,
                    MetadataKeys.CLUSTER_ID,
                    StoreMarker.ofRepair(clusterId, 1).encode());
            Entry own = read(store, MetadataKeys.brokerId(1));
            Await.value(
                    store.commit(Txn.builder().delete(own.key(), own.version()).build()));

            String described = awaitCheck(broker, 1, "the repair waits");
            assertFalse(described.contains("a broker is down") || described.contains("no leader for"), described);
            ClientConfig patient =
                    ClientConfig.builder().connectTimeout(Duration.ofHours(1)).build();
            var connecting = worker.prepare(() -> Client.connect(uri, patient));
            connecting.start();
            assertThrows(BrokersUnreachableException.class, () -> Client.connect(uri + "-typo", patient));
            ClientConfig brief = ClientConfig.builder()
                    .connectTimeout(Duration.ofMillis(300))
                    .build();
            assertThrows(BrokersUnreachableException.class, () -> Client.connect(uri, brief));

            try (Broker other = Broker.start(second);
                    Client client = connecting.await(Await.DEADLINE)) {
                assertEquals(clusterId, client.admin().describeCluster().clusterId());
                awaitCheck(other, 0, "topics=1");
            }
        } finally {
            server.shutdown();
        }
    }

    private static String awaitCheck(Broker broker, int exitCode, String text) {
        AtomicReference<String> output = new AtomicReference<>("");
        Await.until(() -> text + " in " + output, () -> {
            CommandRun run = CommandRun.of("cluster", "describe", "--check", "--brokers=" + broker.address());
            output.set(run.describe());
            return run.exitCode() == exitCode && run.out().contains(text);
        });
        return output.get();
    }

    private static Entry read(Coordination store, Key key) {
        return Await.value(store.get(key, ReadMode.LINEARIZABLE)).orElseThrow();
    }

    /** Returns the previous value. */
    private static byte[] replace(Coordination store, Key key, byte[] value) {
        Entry before = read(store, key);
        Txn update = Txn.builder().update(key, value, before.version()).build();
        assertTrue(Await.value(store.commit(update)).isCommitted());
        return before.value();
    }

    private BrokerConfig.Builder config(ServerCnxnFactory server) {
        return BrokerConfig.builder()
                .brokerId(1)
                .dataDirectory(root.resolve("broker"))
                .coordination("zk://127.0.0.1:" + server.getLocalPort() + "/outage");
    }

    private ServerCnxnFactory startZooKeeper() throws Exception {
        File data = Files.createDirectory(root.resolve("zookeeper")).toFile();
        ServerCnxnFactory server =
                ServerCnxnFactory.createFactory(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 100);
        server.startup(new ZooKeeperServer(data, data, 2000));
        return server;
    }
}
