package io.tidemark.junit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.ConnectException;
import java.net.Socket;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.function.Executable;

@Tag("slow")
class TidemarkClusterTest {
    @Test
    void brokersRestartWithTheirDataAndPorts() throws Exception {
        try (var cluster = TidemarkCluster.builder()
                        .brokers(3)
                        .topic("orders", 1)
                        .build()
                        .start();
                var producer = cluster.client().producer()) {
            String addresses = cluster.addresses();
            String kafkaAddresses = cluster.kafkaAddresses();
            assertEquals(0, producer.send("orders", null, new byte[1]).get().offset());

            int leader = cluster.awaitLeader("orders", 0);
            URI killed = URI.create("//" + cluster.broker(leader).kafkaAddress().orElseThrow());
            cluster.kill(leader);
            assertThrows(ConnectException.class, () -> new Socket(killed.getHost(), killed.getPort()).close());
            assertFails("the broker is stopped", () -> cluster.broker(leader));
            assertNotEquals(leader, cluster.awaitLeader("orders", 0));
            assertEquals(1, producer.send("orders", null, new byte[1]).get().offset());

            cluster.restart(leader);
            cluster.awaitInSync();
            cluster.restart(leader % 3 + 1);
            cluster.awaitInSync();
            List.of(1, 2, 3).forEach(cluster::kill);
            List.of(1, 2, 3).forEach(cluster::restart);
            cluster.awaitInSync();
            assertEquals(2, producer.send("orders", null, new byte[1]).get().offset());
            assertEquals(addresses, cluster.addresses());
            assertEquals(kafkaAddresses, cluster.kafkaAddresses());
            try (Admin admin = Admin.create(Map.of("bootstrap.servers", kafkaAddresses))) {
                assertEquals(Set.of("orders"), admin.listTopics().names().get());
            }
        }
    }

    @Test
    void aSendThatIsStillUnderWayDoesNotFailTheClose() {
        TidemarkCluster cluster =
                TidemarkCluster.builder().topic("orders", 1).build().start();
        var producer = cluster.client().producer();
        producer.send("orders", null, new byte[1]).join();
        cluster.kill(1);
        var ignored = producer.send("orders", null, new byte[1]);

        cluster.close();
        assertTrue(ignored.isCompletedExceptionally());
    }

    @Test
    void kafkaClientsSeeBrokerOneUnderTheAdvertisedHost() throws Exception {
        try (var cluster = TidemarkCluster.builder()
                        .setting("advertised.host", "localhost")
                        .build()
                        .start();
                Admin admin = Admin.create(Map.of("bootstrap.servers", cluster.kafkaAddresses()))) {
            var node = admin.describeCluster().nodes().get().iterator().next();
            assertEquals(1, node.id());
            assertEquals("localhost", node.host());
            assertEquals("localhost:" + node.port(), cluster.kafkaAddresses());
        }
    }

    @Test
    void twoBrokersCreateTopicsWithTwoReplicas() throws Exception {
        try (var cluster = TidemarkCluster.builder().brokers(2).build().start();
                Admin admin = Admin.create(Map.of("bootstrap.servers", cluster.kafkaAddresses()))) {
            var topic = new org.apache.kafka.clients.admin.NewTopic("orders", Optional.empty(), Optional.empty());
            assertEquals(
                    2,
                    admin.createTopics(List.of(topic))
                            .replicationFactor("orders")
                            .get());
        }
    }

    @Test
    void aSingleBrokerUsesItsSettingsAndKeepsItsTopics() throws Exception {
        try (var cluster = TidemarkCluster.builder()
                        .setting("lanes", "2")
                        .topic("orders", 1)
                        .build()
                        .start();
                var producer = cluster.client().producer()) {
            assertEquals(
                    2,
                    cluster.client().admin().describeCluster().brokers().get(0).lanes());
            producer.send("orders", null, new byte[1]).get();
            cluster.kill(1);
            cluster.restart(1);
            cluster.stop(1);
            cluster.restart(1);
            assertEquals(1, producer.send("orders", null, new byte[1]).get().offset());
            assertFails("allowed=1..1", () -> cluster.kill(2));
        }
    }

    @Test
    @EnabledOnOs(value = OS.LINUX, disabledReason = "listens on ports that another cluster has reserved")
    void fixedPortsAreUsedAndAFailedStartReleasesThem() throws Exception {
        try (var other = new TidemarkCluster().start()) {
            int port = URI.create("//" + other.addresses()).getPort();
            int kafkaPort = URI.create("//" + other.kafkaAddresses()).getPort();
            var builder = TidemarkCluster.builder().brokers(2).ports(port, 0);
            // The stopped broker's ports stay reserved against automatic selection.
            other.kill(1);
            try (var cluster = builder.kafkaPorts(kafkaPort, kafkaPort).build()) {
                assertFails(Integer.toString(kafkaPort), cluster::start);
                assertFails("not running", cluster::addresses);
            }
            try (var cluster = builder.kafkaPorts(kafkaPort, 0).build().start()) {
                assertEquals(other.addresses(), cluster.broker(1).address());
                assertEquals(
                        other.kafkaAddresses(), cluster.broker(1).kafkaAddress().orElseThrow());
            }
        }
    }

    @Test
    void invalidConfigurationsAreExplained() {
        assertFails("brokers=0", () -> TidemarkCluster.builder().brokers(0));
        assertFails(
                "brokers=2, ports=[1]",
                () -> TidemarkCluster.builder().brokers(2).ports(1).build());
        assertFails(
                "kafkaPorts=[-1]",
                () -> TidemarkCluster.builder().kafkaPorts(-1).build());
        assertFails("key=log.dirs", () -> TidemarkCluster.builder().setting("log.dirs", "data"));
        assertFails(
                "lanse",
                () -> TidemarkCluster.builder().setting("lanse", "2").build().start());
    }

    private static void assertFails(String expected, Executable call) {
        String message = assertThrows(RuntimeException.class, call).getMessage();
        assertTrue(message.contains(expected), message);
    }
}
