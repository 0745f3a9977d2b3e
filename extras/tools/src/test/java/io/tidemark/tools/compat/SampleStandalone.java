package io.tidemark.tools.compat;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.AuthenticationException;
import io.tidemark.client.Client;
import io.tidemark.client.ClientConfig;
import io.tidemark.coordination.Secret;
import io.tidemark.log.CleanupPolicy;
import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.security.ScramCredentialsFile;
import io.tidemark.security.SecurityConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;

/**
 * {@code standalone.zip}: Files that need no cluster: a log with reader positions, a compacted log and a credentials
 * file.
 */
final class SampleStandalone {
    private SampleStandalone() {}

    static void write(Path directory) throws IOException {
        try (Log log = Log.openShared(
                directory.resolve("outbox"),
                small().retentionAge(LogConfig.FOREVER).build())) {
            append(log);
            log.positions().commit("mailer", 70);
            log.positions().commit("audit.v2", 200);
            log.positions().commit("removed", 10);
            log.positions().delete("removed");
            log.positions().deleteConsumedRecords();
        }
        try (Log log = Log.openShared(
                directory.resolve("table"),
                small().cleanupPolicy(CleanupPolicy.COMPACT).build())) {
            append(log);
            log.compact();
            log.positions().commit("cache", 100);
        }
        Files.write(directory.resolve("logs.txt"), describeLogs(directory));
        ScramCredentialsFile users = ScramCredentialsFile.at(directory.resolve("users"));
        for (String user : List.of("billing", "zo\u00eb")) {
            users.put(user, password(user).toCharArray());
        }
    }

    private static LogConfig.Builder small() {
        return LogConfig.builder().segmentBytes(4096).batchBytesMax(1024);
    }

    private static void append(Log log) {
        for (int i = 0; i < 200; i++) {
            log.append((i % 20 == 0 ? "once-" + i : "key-" + i % 7).getBytes(UTF_8), ("value-" + i).getBytes(UTF_8));
        }
    }

    private static String password(String user) {
        return "sample password of " + user;
    }

    /** Returns the bounds, positions and records of both logs. Opens them with the default settings. */
    static List<String> describeLogs(Path directory) {
        List<String> lines = new ArrayList<>();
        for (String name : List.of("outbox", "table")) {
            try (Log log = Log.open(directory.resolve(name))) {
                lines.addAll(describe(name, log));
            }
        }
        return lines;
    }

    /** Returns a line with the label, the bounds and the positions, and a line for each record. */
    static List<String> describe(String label, Log log) {
        List<String> lines = new ArrayList<>();
        lines.add(label + " " + log.logStartOffset() + " " + log.logEndOffset() + " "
                + new TreeMap<>(log.positions().all()));
        log.read(log.logStartOffset(), 1000)
                .forEach(record -> lines.add(record.offset() + " "
                        + SampleCluster.text(record.key().orElseThrow()) + " " + SampleCluster.text(record.value())));
        return lines;
    }

    /** Checks that each user of the credentials file can log in only with its password, and returns their names. */
    static List<String> logIn(Path directory) throws IOException {
        Path file = directory.resolve("users");
        List<String> users = ScramCredentialsFile.at(file).users();
        try (Broker broker = Broker.start(BrokerConfig.builder()
                .brokerId(1)
                .dataDirectory(directory.resolve("broker"))
                .coordination("local:")
                .security(SecurityConfig.builder().credentialsFile(file).build())
                .build())) {
            for (String user : users) {
                assertEquals(List.of(), listTopics(broker, user, password(user)));
            }
            assertThrows(AuthenticationException.class, () -> listTopics(broker, users.get(0), "wrong"));
        }
        return users;
    }

    private static List<String> listTopics(Broker broker, String user, String password) {
        ClientConfig config = ClientConfig.builder()
                .connectTimeout(Duration.ofSeconds(60))
                .security(SecurityConfig.builder()
                        .login(user, Secret.of(password))
                        .build())
                .build();
        try (Client client = Client.connect(broker.address(), config)) {
            return client.admin().listTopics();
        }
    }
}
