package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.AuthenticationException;
import io.tidemark.client.Client;
import io.tidemark.client.ClientConfig;
import io.tidemark.client.Producer;
import io.tidemark.coordination.Await;
import io.tidemark.coordination.FreePorts;
import io.tidemark.coordination.Secret;
import io.tidemark.coordination.fixture.Processes;
import io.tidemark.security.ScramCredentialsFile;
import io.tidemark.security.SecurityConfig;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Brokers and clients with names that have several addresses, in a child JVM whose hosts file replaces DNS. */
@Tag("slow")
@EnabledOnOs(value = OS.LINUX, disabledReason = "needs several loopback addresses")
@Tag("long")
class HostNamesTest {
    @Test
    void shouldFindTheUsableAddressOfEachName(@TempDir Path directory) throws Exception {
        Path log = directory.resolve("output");
        Process child = Processes.java(
                        List.of(
                                "-XX:TieredStopAtLevel=1",
                                "-Xmx512m",
                                "-Djdk.net.hosts.file="
                                        + Files.writeString(directory.resolve("hosts"), "127.0.0.1 localhost"),
                                "-Dsun.net.inetaddr.ttl=0"),
                        Scenarios.class.getName(),
                        directory.toString(),
                        Integer.toString(FreePorts.next()))
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try {
            assertTrue(child.waitFor(Await.DEADLINE.toSeconds(), TimeUnit.SECONDS), Files.readString(log));
            assertEquals(0, child.exitValue(), Files.readString(log));
        } finally {
            child.destroyForcibly();
        }
    }

    /** All servers use one port. Broker N listens on 127.0.0.1N. */
    record Scenarios(Path directory, int port) {
        private static final String SILENT = "127.0.0.21";
        private static final String REFUSING = "127.0.0.22";
        private static final int BROKERS = 3;

        @SuppressWarnings("try") // The silent socket only has to be open.
        public static void main(String[] args) throws IOException {
            Scenarios scenarios = new Scenarios(Path.of(args[0]), Integer.parseInt(args[1]));
            try (ServerSocket unused = new ServerSocket(scenarios.port, 1000, InetAddress.getByName(SILENT))) {
                scenarios.passRejections();
                scenarios.replicateAndFailOver();
            }
        }

        // The first address rejects the login, and the second has no users at all.
        private void passRejections() throws IOException {
            hosts("127.0.0.11 all.test", "127.0.0.12 all.test", SILENT + " all.test", "127.0.0.13 all.test");
            try (Broker first = single(1, users("old"));
                    Broker second = single(2, SecurityConfig.none());
                    Broker third = single(3, users("new"))) {
                third.client().admin().createTopic("third", 1, 1);
                try (Client client = connect(login("new"))) {
                    assertEquals(List.of("third"), client.admin().listTopics());
                }
                assertThrows(AuthenticationException.class, () -> connect(login("wrong")));
                // Here the rejection is the reply to the Hello.
                second.client().admin().createTopic("second", 1, 1);
                try (Client client = connect(SecurityConfig.none())) {
                    assertEquals(List.of("second"), client.admin().listTopics());
                }
                assertEquals(List.of(), first.client().admin().listTopics());
            }
        }

        // The name of broker 3 starts with the address of broker 1, as after DNS has kept an old address.
        private void replicateAndFailOver() throws IOException {
            hosts(
                    REFUSING + " b1.test all.test",
                    SILENT + " b2.test all.test",
                    "127.0.0.11 b1.test b3.test all.test",
                    "127.0.0.12 b2.test all.test",
                    "127.0.0.13 b3.test all.test");
            try (Cluster cluster = new Cluster(directory)) {
                // Only the refusal of its port can reveal the end of a broker in time.
                cluster.sessionTtl(Duration.ofMinutes(10));
                for (int id = 1; id <= BROKERS; id++) {
                    int own = id;
                    cluster.start(
                            id,
                            config -> config.host("127.0.0.1" + own).port(port).advertisedHost("b" + own + ".test"));
                }
                try (Client client = connect(SecurityConfig.none())) {
                    client.admin().createTopic("t", BROKERS, BROKERS, 2);
                    cluster.awaitSettled("t");
                    sendToAll(client.producer(), 0);
                    cluster.abort(1);
                    sendToAll(client.producer(), 1);
                }
            }
        }

        private static void sendToAll(Producer producer, long offset) {
            for (int partition = 0; partition < BROKERS; partition++) {
                assertEquals(
                        offset,
                        Await.value(producer.send("t", partition, null, new byte[1]))
                                .offset());
            }
        }

        private void hosts(String... lines) throws IOException {
            Path next =
                    Files.writeString(directory.resolve("next"), "127.0.0.1 localhost\n" + String.join("\n", lines));
            Files.move(next, directory.resolve("hosts"), StandardCopyOption.ATOMIC_MOVE);
        }

        private Broker single(int id, SecurityConfig security) {
            return Broker.start(SingleBroker.config(directory.resolve("single-" + id))
                    .host("127.0.0.1" + id)
                    .port(port)
                    .security(security)
                    .build());
        }

        private SecurityConfig users(String password) throws IOException {
            Path file = directory.resolve("users-" + password);
            ScramCredentialsFile.at(file).put("app", password.toCharArray());
            return SecurityConfig.builder().credentialsFile(file).build();
        }

        private static SecurityConfig login(String password) {
            return SecurityConfig.builder().login("app", Secret.of(password)).build();
        }

        private Client connect(SecurityConfig security) {
            return Client.connect(
                    "all.test:" + port,
                    ClientConfig.builder()
                            .connectTimeout(Await.DEADLINE)
                            .security(security)
                            .build());
        }
    }
}
