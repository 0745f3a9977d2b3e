package io.tidemark.tools.metadata;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Client;
import io.tidemark.coordination.FreePorts;
import io.tidemark.testing.NeedsEtcd;
import io.tidemark.transport.PortProbe;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Each port of a broker, ZooKeeper and etcd, given where another is expected. */
@Tag("slow")
@NeedsEtcd
final class WrongPortTest {
    @TempDir
    static Path directory;

    private static CoordinationServers servers;
    private static Broker broker;
    private static String zooKeeper;

    @BeforeAll
    static void start() throws IOException, InterruptedException {
        servers = new CoordinationServers(directory);
        zooKeeper = URI.create(servers.zk("/")).getAuthority();
        broker = Broker.start(config("first", "local:"));
    }

    @AfterAll
    static void stop() {
        broker.close();
        servers.close();
    }

    @Test
    void shouldNameWhatListensInstead() {
        String page = broker.httpAddress().orElseThrow();
        String kafka = broker.kafkaAddress().orElseThrow();
        String etcd = URI.create(servers.etcd("/")).getAuthority();

        // Each waits before it probes, so they run together.
        List.of(
                        fails(page + " is a broker's status page", () -> Client.connect(page)),
                        fails(kafka + " is a broker's Kafka port", () -> Client.connect(kafka)),
                        fails(zooKeeper + " is ZooKeeper", () -> Client.connect(zooKeeper)),
                        fails("is a broker's native port", () -> Client.connect("zk://" + broker.address() + "/a")),
                        fails(etcd + " is etcd", () -> Client.connect(etcd)),
                        fails("is etcd", () -> Client.connect("zk://" + etcd + "/a")),
                        fails("is a broker's native port", () -> Client.connect("etcd://" + broker.address() + "/a")),
                        fails("is ZooKeeper", () -> Client.connect("etcd://" + zooKeeper + "/a")),
                        fails("is a broker's Kafka port", () -> Broker.start(config("second", "zk://" + kafka + "/a"))))
                .forEach(CompletableFuture::join);
    }

    @Test
    void shouldSayWhatToGiveInsteadOfAnHttpUrl() {
        String url = "http://" + broker.address();

        String message = assertThrows(IllegalArgumentException.class, () -> Client.connect(url))
                .getMessage();

        assertTrue(message.contains("native port as HOST:PORT"), message);
    }

    @Test
    void shouldNotRejectAListWithARightOrUnreachableAddress() {
        String page = broker.httpAddress().orElseThrow();

        assertEquals(Optional.empty(), PortProbe.wrongBrokerPorts(List.of(page, broker.address())));
        assertEquals(Optional.empty(), PortProbe.wrongBrokerPorts(List.of(page, "127.0.0.1:" + FreePorts.range(1))));
        assertEquals(Optional.empty(), PortProbe.wrongCoordinationPorts("zk://" + page + "," + zooKeeper + "/a"));
    }

    @Test
    void shouldTellABrowserWhereTheStatusPageIs() throws IOException {
        for (String address : List.of(broker.address(), broker.kafkaAddress().orElseThrow())) {
            var http =
                    (HttpURLConnection) URI.create("http://" + address).toURL().openConnection();

            assertEquals(400, http.getResponseCode());
            assertTrue(new String(http.getErrorStream().readAllBytes(), UTF_8).contains("http.listen"));
        }
    }

    private static CompletableFuture<Void> fails(String expected, Executable action) {
        return CompletableFuture.runAsync(
                () -> {
                    String message =
                            assertThrows(RuntimeException.class, action).getMessage();
                    assertTrue(message.contains("wrong port: ") && message.contains(expected), message);
                },
                task -> new Thread(task).start());
    }

    private static BrokerConfig config(String name, String coordination) {
        Properties properties = new Properties();
        properties.setProperty("broker.id", "1");
        properties.setProperty("data.directory", directory.resolve(name).toString());
        properties.setProperty("coordination", coordination);
        properties.setProperty("kafka.port", "0");
        properties.setProperty("http.listen", "127.0.0.1:0");
        return BrokerConfig.from(properties);
    }
}
