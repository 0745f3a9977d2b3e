package io.tidemark.tools;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Acks;
import io.tidemark.client.Client;
import io.tidemark.client.NewTopic;
import io.tidemark.client.ProducerConfig;
import io.tidemark.coordination.Await;
import io.tidemark.coordination.CoordinationSecurity;
import io.tidemark.coordination.CoordinationServer;
import io.tidemark.coordination.Coordinations;
import io.tidemark.coordination.EnsembleMember;
import io.tidemark.coordination.FreePorts;
import io.tidemark.fixture.ClusterViews;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.api.parallel.ResourceLock;

/** Brokers that run the ZooKeeper ensemble themselves. */
@ResourceLock("embedded ensemble")
@Tag("slow")
@Isolated("One test looks at all threads of the JVM, and other classes start members too")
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
        assertEquals(
                List.of(),
                Thread.getAllStackTraces().keySet().stream()
                        .map(Thread::getName)
                        .filter(name -> name.matches("QuorumPeer.*|.*coordination-server"))
                        .toList());
    }

    // R14b: the last leader stops without a quorum, so it cannot store anything then.
    @Test
    @Tag("long")
    void shouldKeepRecordsOfAcksLeaderWhenTheQuorumEndsBeforeTheLeader() {
        CoordinationServer stopped = serve(3);
        try {
            var starting = CompletableFuture.supplyAsync(() -> start(1, uri), task -> new Thread(task).start());
            Broker follower = start(2, uri);
            Broker leader = starting.join();
            try {
                Await.until(() -> "the brokers to agree", () -> ClusterViews.agree(List.of(leader, follower)));
                leader.client()
                        .admin()
                        .createTopic(NewTopic.builder("t")
                                .assignment(List.of(List.of(1, 2)))
                                .minIsr(2)
                                .build());
                follower.close();
                var producer = leader.client()
                        .producer(ProducerConfig.builder().acks(Acks.LEADER).build());
                assertEquals(
                        0, Await.value(producer.send("t", null, new byte[1])).offset());
                stopped.close();
            } finally {
                follower.close();
                leader.close();
            }
        } finally {
            stopped.close();
        }
        CoordinationServer third = serve(3);
        try (third;
                Broker follower = start(2, uri)) {
            Await.until(
                    () -> "the partition to wait",
                    () -> follower.client()
                            .admin()
                            .describeTopic("t")
                            .partitions()
                            .get(0)
                            .offlineReason()
                            .contains("acks LEADER"));
            try (Broker leader = start(1, uri)) {
                assertEquals(
                        1,
                        Await.value(leader.client().producer().send("t", null, new byte[1]))
                                .offset());
            }
        }
    }

    // Broker 1 runs a member, broker 4 none, and members 2 and 3 run without brokers.
    @Test
    void shouldShowEveryMemberThroughEveryBroker() throws IOException {
        CoordinationServer second = serve(2);
        CoordinationServer third = serve(3);
        try (Broker member = start(1, uri);
                Broker plain = start(4, uri.replace("+embedded", ""))) {
            String brokers = "--brokers=" + plain.address();
            awaitVoting(3, member, plain);
            // The command may ask either broker, and a broker starts without waiting for the election.
            Await.until(() -> "the brokers to agree on a controller", () -> ClusterViews.agree(List.of(member, plain)));
            CommandRun healthy = CommandRun.of("cluster", "describe", "--check", brokers);
            assertEquals(0, healthy.exitCode(), healthy.describe());
            assertEquals(
                    2,
                    healthy.out()
                            .lines()
                            .filter(line -> line.endsWith(" follower"))
                            .count(),
                    healthy.out());
            CommandRun drain = CommandRun.of("cluster", "drain", "1", brokers);
            assertTrue(drain.err().contains("broker 1 is still a member"), drain.describe());
            assertFalse(CommandRun.of("cluster", "drain", "--dry-run", "4", brokers)
                    .err()
                    .contains("member"));

            third.close();
            awaitVoting(2, member, plain);
            CommandRun degraded = CommandRun.of("cluster", "describe", "--check", "--json", brokers);
            assertEquals(1, degraded.exitCode(), degraded.describe());
            assertTrue(degraded.out().contains("embedded ZooKeeper is down: member=3"), degraded.out());
            assertTrue(degraded.out().contains("\"ensembleMembers\""), degraded.out());
            assertTrue(get(plain, "/health").contains("\"state\":\"DOWN\""));
            assertTrue(get(plain, "/api/cluster").contains("embedded ZooKeeper is down: member=3"));
            assertTrue(get(plain, "/metrics").contains("tidemark_ensemble_member_voting{member=\"3\"} 0"));

            second.close();
            awaitVoting(0, member, plain);
            Await.until(
                    () -> "both members to be down",
                    () -> member.ensembleMembers().stream()
                            .map(EnsembleMember::state)
                            .toList()
                            .equals(List.of(
                                    EnsembleMember.State.JOINING,
                                    EnsembleMember.State.DOWN,
                                    EnsembleMember.State.DOWN)));
            CommandRun lost = CommandRun.of("cluster", "describe", "--check", brokers);
            assertTrue(lost.out().contains("is down: member=2"), lost.describe());
            plain.abort();
        } finally {
            second.close();
            third.close();
        }
    }

    private CoordinationServer serve(int id) {
        var config = new CoordinationServer.Config(
                id,
                root.resolve("member-" + id),
                CoordinationSecurity.none(),
                Duration.ofSeconds(20),
                "member-" + id,
                failure -> {},
                Optional::empty);
        return Coordinations.serve(uri, config).orElseThrow();
    }

    private Broker start(int id, String coordination) {
        return Broker.start(BrokerConfig.builder()
                .brokerId(id)
                .dataDirectory(root.resolve("host-" + id))
                .coordination(coordination)
                .sessionTtl(Duration.ofSeconds(10))
                .httpListen("127.0.0.1:0")
                .build());
    }

    private static void awaitVoting(int count, Broker... brokers) {
        for (Broker broker : brokers) {
            Await.until(() -> count + " voting members: " + broker.ensembleMembers(), () -> {
                List<EnsembleMember> members = broker.ensembleMembers();
                return members.size() == 3
                        && members.stream()
                                        .filter(each -> each.state().isVoting())
                                        .count()
                                == count
                        && (count == 0
                                || members.stream().noneMatch(each -> each.state() == EnsembleMember.State.UNKNOWN));
            });
        }
    }

    private static String get(Broker broker, String path) throws IOException {
        try (InputStream body = URI.create("http://" + broker.httpAddress().orElseThrow() + path)
                .toURL()
                .openStream()) {
            return new String(body.readAllBytes(), StandardCharsets.UTF_8);
        }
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
