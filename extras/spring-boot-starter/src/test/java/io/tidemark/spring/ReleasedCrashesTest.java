package io.tidemark.spring;

import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.client.Client;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.DeadLetter;
import io.tidemark.client.Listener;
import io.tidemark.client.Message;
import io.tidemark.client.NewTopic;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.log.TopicPartition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.spi.ToolProvider;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.util.FileSystemUtils;

/**
 * A listener continues to count the attempts of a record that has killed the application of a release. The file
 * {@code crashes.zip} has that application's broker, with the mark of a record that has killed it three times.
 */
@Tag("slow")
final class ReleasedCrashesTest {
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
    private static final String GROUP = "billing";
    private static final String DEAD = "orders.dead";
    private static final String FATAL = "fatal";
    private static final String CHILD = "--child";
    private static final int CRASHED = 99;

    /** The first crash blames no record, and the others use two of the three attempts. */
    private static final int CRASHES = 3;

    static class Billing {
        final List<String> seen = new CopyOnWriteArrayList<>();

        @Bean
        static NewTopic ordersTopic() {
            return NewTopic.builder(ORDERS.topic())
                    .partitions(1)
                    .replicationFactor(1)
                    .build();
        }

        /** A static member replaces its predecessor without waiting for the session to end. */
        @Bean
        static java.util.function.Consumer<Listener.Builder<?>> staticMember() {
            return listener -> listener.consumer(config -> config.groupInstanceId("one"));
        }

        @TidemarkListener(
                topic = "orders",
                group = GROUP,
                attempts = "3",
                backoff = "1ms",
                deadLetters = DEAD,
                autoStart = "false",
                id = GROUP)
        void on(Message<String> order) {
            seen.add(order.value() + " " + order.attempt());
            if (order.value().equals(FATAL)) {
                fail();
            }
        }

        void fail() {
            throw new IllegalStateException("no price");
        }
    }

    static class CrashingBilling extends Billing {
        @Override
        void fail() {
            Runtime.getRuntime().halt(CRASHED);
        }
    }

    /** Records {@code crashes.zip} with the starter on the class path. Takes the release's directory. */
    public static void main(String[] args) throws Exception {
        if (args[0].equals(CHILD)) {
            application(Path.of(args[1]), CrashingBilling.class).run(context -> {
                context.getBean(ListenerRegistry.class).get(GROUP).start();
                new CountDownLatch(1).await();
            });
            return;
        }
        Path directory = Files.createTempDirectory("tidemark-release");
        application(directory, Billing.class).run(context -> {
            for (String order : List.of("first", FATAL, "last")) {
                context.getBean(TidemarkTemplate.class)
                        .send(ORDERS.topic(), null, order)
                        .join();
            }
        });
        for (int i = 0; i < CRASHES; i++) {
            Process child = new ProcessBuilder(
                            Path.of(System.getProperty("java.home"), "bin", "java")
                                    .toString(),
                            "-cp",
                            System.getProperty("java.class.path"),
                            ReleasedCrashesTest.class.getName(),
                            CHILD,
                            directory.toString())
                    .inheritIO()
                    .start();
            assertEquals(CRASHED, child.waitFor());
        }
        application(directory, Billing.class)
                .run(context -> Files.writeString(
                        directory.resolve("mark.txt"),
                        committed(context.getBean(Client.class)).metadata()));
        String archive = Path.of(args[0], "crashes.zip").toString();
        ToolProvider jar = ToolProvider.findFirst("jar").orElseThrow();
        assertEquals(0, jar.run(System.out, System.err, "cfM", archive, "-C", directory.toString(), "."));
        FileSystemUtils.deleteRecursively(directory);
    }

    @ParameterizedTest
    @ValueSource(strings = {"e42eb1bf", "6178acfc", "321b01bc", "98115167"})
    void shouldGiveTheFatalRecordOnlyItsLastAttempt(String commit, @TempDir Path directory) throws IOException {
        extract(Path.of("../tools/src/test/resources/released", commit, "crashes.zip"), directory);
        application(directory, Billing.class).run(context -> {
            Client client = context.getBean(Client.class);
            assertEquals(
                    Files.readString(directory.resolve("mark.txt")),
                    committed(client).metadata());

            context.getBean(ListenerRegistry.class).get(GROUP).start();

            await("the last commit", () -> committed(client).offset() == 3);
            assertEquals(List.of("fatal 3", "last 1"), context.getBean(Billing.class).seen);
            DeadLetter letter = DeadLetter.of(firstDeadLetter(client)).orElseThrow();
            assertEquals(1, letter.offset());
            assertEquals(3, letter.attempts());
        });
    }

    private static ApplicationContextRunner application(Path directory, Class<? extends Billing> listener) {
        return new ApplicationContextRunner()
                .withConfiguration(
                        AutoConfigurations.of(TidemarkAutoConfiguration.class, TidemarkListenerAutoConfiguration.class))
                .withUserConfiguration(listener)
                .withPropertyValues(
                        "tidemark.broker-id=1",
                        "tidemark.data-directory=" + directory.resolve("broker-1"),
                        "tidemark.coordination=local:",
                        "tidemark.lanes=1",
                        "tidemark.segment-bytes=4096",
                        "tidemark.batch-bytes-max=2048",
                        "tidemark.retention-ms=-1");
    }

    private static OffsetAndMetadata committed(Client client) {
        return client.admin().listConsumerGroupOffsets(GROUP).get(ORDERS);
    }

    private static ConsumedRecord firstDeadLetter(Client client) {
        List<ConsumedRecord> records = new ArrayList<>();
        try (Consumer consumer = client.consumer()) {
            consumer.assign(DEAD);
            await("a dead letter", () -> {
                consumer.poll(Duration.ofMillis(10)).forEach(records::add);
                return !records.isEmpty();
            });
        }
        return records.get(0);
    }

    private static void extract(Path archive, Path target) throws IOException {
        try (ZipInputStream zip = new ZipInputStream(Files.newInputStream(archive))) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                if (entry.isDirectory()) {
                    Files.createDirectories(target.resolve(entry.getName()));
                } else {
                    Files.copy(zip, target.resolve(entry.getName()));
                }
            }
        }
    }
}
