package io.tidemark.broker;

import static io.tidemark.testing.TestDeadline.DEADLINE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.AuthenticationException;
import io.tidemark.client.Client;
import io.tidemark.client.ClientConfig;
import io.tidemark.client.Producer;
import io.tidemark.security.ClientAuth;
import io.tidemark.security.SecurityConfig;
import io.tidemark.security.internal.DevelopmentCa;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TlsClusterTest {
    private static final int PARTITIONS = 6;

    @TempDir
    Path root;

    // Sessions outlast the test, so only probes and confirmations over TLS can cause the failover.
    @Test
    @Tag("slow")
    void shouldReplicateAndFailOverEarlyWithMutualTlsAndSeveralLanes() throws Exception {
        DevelopmentCa ca = DevelopmentCa.create(root.resolve("tls"));
        SecurityConfig security =
                ca.config("broker").clientAuth(ClientAuth.REQUIRED).build();
        try (Cluster cluster = new Cluster(root)) {
            cluster.sessionTtl(Duration.ofMinutes(10));
            cluster.lanes(2);
            for (int id = 1; id <= 3; id++) {
                cluster.start(id, config -> config.security(security));
            }
            try (Client client = connect(cluster.addresses(), ca.config("alice"))) {
                client.admin().createTopic("t", PARTITIONS, 3, 2);
                Cluster.await(
                        "full ISRs",
                        () -> cluster.states("t").values().stream()
                                        .filter(state -> state.isr().size() == 3)
                                        .count()
                                == PARTITIONS);
                sendToAll(client, 0);
                sendToAll(cluster.broker(2).client(), 1);
                cluster.abort(cluster.controller().broker());
                sendToAll(client, 2);
            }
        }
    }

    @Test
    @Tag("slow")
    void shouldPickUpANewCertificateAndKeepOpenConnections() throws Exception {
        DevelopmentCa old = DevelopmentCa.create(root.resolve("old"));
        DevelopmentCa next = DevelopmentCa.create(root.resolve("next"));
        SecurityConfig security =
                old.config("broker").reloadInterval(Duration.ofMillis(10)).build();
        Files.writeString(old.trustStore(), Files.readString(old.trustStore()) + Files.readString(next.trustStore()));
        try (Broker broker = start(security);
                Client before = connect(broker.address(), trusting(old))) {
            Files.move(next.issue("broker"), security.keyStore().orElseThrow(), StandardCopyOption.ATOMIC_MOVE);
            Cluster.await(
                    "the new certificate is served",
                    () -> rejection(broker, trusting(next)).isEmpty());
            before.admin().createTopic("t", 1, 1);
        }
    }

    @Test
    @Tag("slow")
    void shouldTellClientsWhatIsMissing() {
        DevelopmentCa ca = DevelopmentCa.create(root.resolve("tls"));
        try (Broker broker =
                start(ca.config("broker").clientAuth(ClientAuth.REQUIRED).build())) {
            String plaintext = rejection(broker, SecurityConfig.builder());
            assertTrue(plaintext.contains("the broker requires TLS"), plaintext);
            String anonymous = rejection(broker, trusting(ca));
            assertTrue(anonymous.contains("requires a certificate"), anonymous);
        }
    }

    @Test
    void shouldServeBothOnOnePortIfAllowed() {
        DevelopmentCa ca = DevelopmentCa.create(root.resolve("tls"));
        try (Broker broker = start(ca.config("broker").allowPlaintext(true).build())) {
            assertEquals("", rejection(broker, SecurityConfig.builder()));
            assertEquals("", rejection(broker, trusting(ca)));
        }
    }

    private Broker start(SecurityConfig security) {
        return Broker.start(
                SingleBroker.config(root.resolve("data")).security(security).build());
    }

    private static SecurityConfig.Builder trusting(DevelopmentCa ca) {
        return SecurityConfig.builder().trustStore(ca.trustStore());
    }

    private static Client connect(String address, SecurityConfig.Builder security) {
        return Client.connect(
                address,
                ClientConfig.builder()
                        .connectTimeout(Duration.ofSeconds(30))
                        .security(security.build())
                        .build());
    }

    private static String rejection(Broker broker, SecurityConfig.Builder security) {
        try {
            connect(broker.address(), security).close();
            return "";
        } catch (AuthenticationException rejected) {
            return rejected.toString();
        }
    }

    private static void sendToAll(Client client, long expectedOffset) throws Exception {
        try (Producer producer = client.producer()) {
            for (int partition = 0; partition < PARTITIONS; partition++) {
                assertEquals(
                        expectedOffset,
                        producer.send("t", partition, null, new byte[70_000])
                                .get(DEADLINE.toSeconds(), TimeUnit.SECONDS)
                                .offset());
            }
        }
    }
}
