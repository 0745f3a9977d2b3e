package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The address that a broker publishes. */
class AdvertisedAddressTest {
    @Test
    void shouldRegisterTheAdvertisedPortAndServeEmbeddedClients(@TempDir Path directory) throws IOException {
        try (ServerSocket proxy = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
                Broker broker = Broker.start(
                        config(directory).advertisedPort(proxy.getLocalPort()).build());
                Client client = broker.client()) {
            assertEquals("127.0.0.1:" + proxy.getLocalPort(), broker.address());
            assertEquals(
                    proxy.getLocalPort(),
                    client.admin().describeCluster().brokers().get(0).port());
        }
    }

    @Test
    void shouldAcceptOnlyAHostAsTheAdvertisedHost(@TempDir Path directory) {
        for (String host : List.of("db7:9092", "[::1]:9092", "PLAINTEXT://db7:9092", "db7,db8")) {
            BrokerConfig.Builder builder = config(directory).advertisedHost(host);
            String message =
                    assertThrows(IllegalArgumentException.class, builder::build).toString();
            assertTrue(message.contains("advertised.port"), message);
        }
        for (String host : List.of("db_7", "::1", "[::1]")) {
            assertEquals(host, config(directory).advertisedHost(host).build().advertisedHost());
        }
    }

    private static BrokerConfig.Builder config(Path directory) {
        return BrokerConfig.builder().brokerId(1).dataDirectory(directory).coordination("local:");
    }
}
