package io.tidemark.tools;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Client;
import io.tidemark.coordination.Await;
import io.tidemark.coordination.FreePorts;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Brokers that run the ZooKeeper ensemble themselves. */
@Timeout(120)
class EmbeddedZooKeeperTest {
    private final String uri = Stream.generate(() -> "127.0.0.1:" + FreePorts.range(3))
            .limit(3)
            .collect(Collectors.joining(",", "zk+embedded://", "/tidemark"));

    @TempDir
    Path root = Path.of("");

    // A close that waited for its timeout would exceed the test's.
    @Test
    void shouldStartServeAndCloseAWholeCluster() {
        List<Broker> brokers = Stream.of(1, 2, 3)
                .map(id -> BrokerConfig.builder()
                        .brokerId(id)
                        .dataDirectory(root.resolve("host-" + id))
                        .coordination(uri)
                        .closeTimeout(Duration.ofMinutes(10))
                        .build())
                .map(config ->
                        CompletableFuture.supplyAsync(() -> Broker.start(config), task -> new Thread(task).start()))
                .toList()
                .stream()
                .map(CompletableFuture::join)
                .toList();
        try (Client client = Client.connect(uri);
                var producer = client.producer()) {
            client.admin().createTopic("t", 1, 3);
            assertEquals(0, Await.value(producer.send("t", null, new byte[1])).offset());
        } finally {
            brokers.forEach(Broker::close);
        }
        assertFalse(Thread.getAllStackTraces().keySet().stream()
                .anyMatch(thread -> thread.getName().matches("QuorumPeer.*|.*coordination-server")));
    }

    @Test
    void shouldSayWhyTheBrokerCommandCannotStart() {
        CommandRun stranger = CommandRun.of("broker", "--id=4", "--data=" + root.resolve("4"), "--coordination=" + uri);
        assertTrue(stranger.err().contains("has no member for this broker: id=4"), stranger.describe());

        CommandRun alone = CommandRun.of(
                "broker",
                "--id=1",
                "--data=" + root.resolve("1"),
                "--coordination=" + uri,
                "--set=start.timeout.ms=1000");
        assertEquals(1, alone.exitCode(), alone.describe());
        assertTrue(alone.err().contains("has no quorum"), alone.describe());
    }

    @Test
    void shouldServeOnlyAMemberOfAnEmbeddedEnsemble() {
        CommandRun local = CommandRun.of("coordination", "serve", "--id=1", "--data=" + root, "local:");
        assertEquals(2, local.exitCode(), local.describe());

        CommandRun stranger = CommandRun.of("coordination", "serve", "--id=4", "--data=" + root, uri);
        assertTrue(stranger.err().contains("memberIds=[1, 2, 3]"), stranger.describe());
    }
}
