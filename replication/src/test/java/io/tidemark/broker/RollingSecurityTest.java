package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.client.AuthenticationException;
import io.tidemark.client.AuthorizationException;
import io.tidemark.client.Client;
import io.tidemark.client.ClientConfig;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.Producer;
import io.tidemark.coordination.Secret;
import io.tidemark.partition.PartitionState;
import io.tidemark.security.ScramCredentialsFile;
import io.tidemark.security.SecurityConfig;
import io.tidemark.security.internal.DevelopmentCa;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Properties;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Follows "Securing a running cluster" in docs/operations/security.md while records are being produced. */
@Timeout(300)
@Tag("slow")
@Tag("long")
class RollingSecurityTest {
    private static final int BROKERS = 3;
    private static final int PARTITIONS = 4;
    private static final String PASSWORD = "open-sesame";

    private final Path directory;
    private final Cluster cluster;
    private final DevelopmentCa ca;
    private final Properties settings = new Properties();

    /** Each round sends its number to every partition. */
    private final AtomicInteger rounds = new AtomicInteger();

    RollingSecurityTest(@TempDir Path directory) {
        this.directory = directory;
        ca = DevelopmentCa.create(directory);
        cluster = new Cluster(directory);
        cluster.lanes(2);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void shouldEnableTlsLoginsAndRulesWithoutLosingARecord() throws Exception {
        cluster.startAll(BROKERS);
        try (Client plain = connect(SecurityConfig.builder())) {
            plain.admin().createTopic("t", PARTITIONS, BROKERS, 2);
            cluster.awaitSettled("t");
            acceptBoth();
            rollUnderLoad(plain);
            useSecurity();
            rollUnderLoad(plain);
        }
        try (Client app = connect(tls().login("app", Secret.of(PASSWORD)))) {
            requireSecurity();
            rollUnderLoad(app);
            assertEveryRecordOnce(app.consumer());
            assertThrows(AuthorizationException.class, () -> app.admin().deleteTopic("t"));
        }
        assertThrows(AuthenticationException.class, () -> connect(SecurityConfig.builder()));
        assertThrows(AuthenticationException.class, () -> connect(tls()));
        assertThrows(
                AuthenticationException.class,
                () -> connect(SecurityConfig.builder().login("app", Secret.of(PASSWORD))));
        assertFalse(cluster.broker(1).client().admin().brokerCounters(2).isEmpty());
    }

    @Test
    @Tag("long")
    void shouldAddAClusterKeyWithoutLosingARecord() throws Exception {
        // The certificate has its issuer's name, as a self-signed one does.
        Path key = ca.issue("Tidemark development CA");
        cluster.startAll(BROKERS);
        try (Client plain = connect(SecurityConfig.builder())) {
            plain.admin().createTopic("t", PARTITIONS, BROKERS, 2);
            cluster.awaitSettled("t");
            settings.setProperty("ssl.cluster.key.file", key.toString());
            settings.setProperty("security.allow.plaintext", "true");
            settings.setProperty("security.allow.anonymous", "true");
            settings.setProperty("security.inter.broker.protocol", "PLAINTEXT");
            rollUnderLoad(plain);
            settings.remove("security.inter.broker.protocol");
            rollUnderLoad(plain);
        }
        try (Client app = connect(SecurityConfig.builder().clusterKey(key))) {
            settings.remove("security.allow.plaintext");
            settings.remove("security.allow.anonymous");
            rollUnderLoad(app);
            assertEveryRecordOnce(app.consumer());
        }
        assertThrows(AuthenticationException.class, () -> connect(SecurityConfig.builder()));
    }

    private void acceptBoth() throws IOException {
        Path users = directory.resolve("users");
        ScramCredentialsFile.at(users).put("broker", PASSWORD.toCharArray());
        ScramCredentialsFile.at(users).put("app", PASSWORD.toCharArray());
        settings.setProperty("ssl.keystore.location", ca.issue("host").toString());
        settings.setProperty("ssl.truststore.location", ca.trustStore().toString());
        settings.setProperty("sasl.credentials.file", users.toString());
        settings.setProperty("security.allow.plaintext", "true");
        settings.setProperty("security.allow.anonymous", "true");
        settings.setProperty("security.inter.broker.protocol", "PLAINTEXT");
    }

    private void useSecurity() throws IOException {
        settings.remove("security.inter.broker.protocol");
        settings.setProperty("sasl.username", "broker");
        settings.setProperty("sasl.password.file", write("password", PASSWORD));
    }

    private void requireSecurity() throws IOException {
        settings.remove("security.allow.plaintext");
        settings.remove("security.allow.anonymous");
        settings.setProperty("broker.users", "broker");
        settings.setProperty("authorizer.rules.file", write("rules", "app read,write topic t"));
    }

    private void rollUnderLoad(Client client) throws Exception {
        AtomicBoolean isDone = new AtomicBoolean();
        FutureTask<Boolean> load = new FutureTask<>(() -> produce(client, isDone), true);
        new Thread(load).start();
        try {
            for (int id = 1; id <= BROKERS; id++) {
                cluster.close(id);
                cluster.start(id, config -> config.security(SecurityConfig.from(settings)));
                Cluster.await(
                        "full ISRs", () -> cluster.states("t").values().stream().allMatch(this::isFullyReplicated));
                int before = rounds.get();
                Cluster.await("more records", () -> rounds.get() > before + 1 || load.isDone());
            }
        } finally {
            isDone.set(true);
        }
        load.get();
    }

    private boolean isFullyReplicated(PartitionState state) {
        return state.isr().stream().filter(cluster::isAlive).count() == BROKERS;
    }

    private void produce(Client client, AtomicBoolean isDone) {
        try (Producer producer = client.producer()) {
            while (!isDone.get()) {
                byte[] value = value(rounds.get());
                IntStream.range(0, PARTITIONS)
                        .mapToObj(partition -> producer.send("t", partition, null, value))
                        .toList()
                        .forEach(sent -> assertEquals(rounds.get(), sent.join().offset()));
                rounds.incrementAndGet();
            }
        }
    }

    private void assertEveryRecordOnce(Consumer consumer) {
        consumer.assign("t", IntStream.range(0, PARTITIONS).toArray());
        consumer.seekToBeginning();
        consumer.endOffsets(consumer.assignment()).values().forEach(end -> assertEquals(rounds.get(), end));
        int[] next = new int[PARTITIONS];
        while (IntStream.of(next).sum() < PARTITIONS * rounds.get()) {
            for (ConsumedRecord record : consumer.poll(Duration.ofSeconds(1))) {
                assertArrayEquals(value(next[record.partition()]++), record.value());
            }
        }
    }

    private static byte[] value(int round) {
        return Integer.toString(round).getBytes(StandardCharsets.UTF_8);
    }

    private String write(String name, String line) throws IOException {
        return Files.writeString(directory.resolve(name), line + "\n").toString();
    }

    private SecurityConfig.Builder tls() {
        return SecurityConfig.builder().trustStore(ca.trustStore());
    }

    private Client connect(SecurityConfig.Builder security) {
        return Client.connect(
                cluster.addresses(),
                ClientConfig.builder()
                        .connectTimeout(Duration.ofMinutes(1))
                        .security(security.build())
                        .build());
    }
}
