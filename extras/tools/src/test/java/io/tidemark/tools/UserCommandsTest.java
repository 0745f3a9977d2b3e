package io.tidemark.tools;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.security.SecurityConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UserCommandsTest {
    private final Path directory;
    private final String file;

    UserCommandsTest(@TempDir Path directory) {
        this.directory = directory;
        this.file = "--file=" + directory.resolve("users");
    }

    @Test
    void shouldEditUsers() throws IOException {
        Path password = Files.writeString(directory.resolve("password"), "sesame\n");
        expect(1, "users", CommandRun.of("user", "list", file));
        expect(0, "added user a", CommandRun.withInput("x", "user", "add", "a", file));
        expect(0, "changed", CommandRun.of("user", "add", "a", file, "--password-file=" + password));
        expect(1, "one line", CommandRun.of("user", "add", "b", file));
        expect(1, "one line", CommandRun.withInput("sesame\nsesame\n", "user", "add", "b", file));
        expect(0, "[\"a\"]", CommandRun.of("user", "list", file, "--json"));
        expect(0, "removed user a", CommandRun.of("user", "remove", "a", file));
        expect(1, "no such user", CommandRun.of("user", "remove", "a", file));
        expect(2, "command", CommandRun.of("user"));
    }

    @Test
    @Tag("slow")
    void shouldLogInWithAKafkaClientFile() throws IOException {
        expect(0, "added", CommandRun.withInput("ö sesame\r\n", "user", "add", "app", file));
        String text = "\uFEFF" + """
                security.protocol=SASL_PLAINTEXT
                sasl.mechanism=SCRAM-SHA-256
                sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required \\
                  username="app" password="ö sesame";
                """.replace("\n", "\r\n");
        Path properties = Files.writeString(directory.resolve("client.properties"), text);
        String config = "--command-config=" + properties;
        try (Broker broker = Broker.start(BrokerConfig.builder()
                .brokerId(1)
                .dataDirectory(directory.resolve("data"))
                .coordination("local:memory")
                .security(SecurityConfig.builder()
                        .credentialsFile(directory.resolve("users"))
                        .build())
                .build())) {
            String brokers = "--brokers=" + broker.address();
            expect(0, "jobs", CommandRun.of("topic", "create", "jobs", brokers, config));
            expect(0, "", CommandRun.withInput("hello\n", "produce", "--topic=jobs", brokers, config));
            expect(0, "hello", CommandRun.of("consume", "--topic=jobs", "--max=1", brokers, config));
            expect(0, broker.address(), CommandRun.of("cluster", "describe", brokers, config));
            expect(1, "requires a login", CommandRun.of("topic", "list", brokers));
            Files.writeString(properties, text.replace('ö', 'o'));
            expect(1, "wrong user name or password", CommandRun.of("topic", "list", brokers, config, "--debug"));
        }
    }

    private static void expect(int exitCode, String text, CommandRun run) {
        assertEquals(exitCode, run.exitCode(), run::describe);
        assertTrue((run.out() + run.err()).contains(text), run::describe);
        assertFalse(run.describe().contains("sesame"), run::describe);
    }
}
