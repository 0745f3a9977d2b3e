package io.tidemark.tools.compat;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.broker.Broker;
import io.tidemark.client.Client;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Listener;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.Topic;
import io.tidemark.client.ValueCodec;
import io.tidemark.coordination.Await;
import io.tidemark.log.TopicPartition;
import io.tidemark.tools.CommandRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * {@code dead-letters.zip}: A broker on which a listener has handled some orders, and has stored the others as dead
 * letters. The sample includes the output of {@code dead-letters list}.
 */
final class SampleDeadLetters {
    static final Topic<String> ORDERS = Topic.of("orders", ValueCodec.utf8());
    static final String DEAD = "orders.dead";
    static final String GROUP = "billing";

    private static final String ACCEPTED = "accepted";

    private SampleDeadLetters() {}

    /** Writes the broker's directory, the output of {@code dead-letters list}, and the records that have failed. */
    static void write(Path directory) throws IOException {
        try (Broker broker = SampleBroker.start(directory)) {
            Client client = broker.client();
            client.admin().createTopic(ORDERS.name(), 2, 1);
            try (Producer producer = client.producer()) {
                orders().forEach(order -> Await.value(producer.send(order)));
            }
            Map<String, String> failed = new ConcurrentHashMap<>();
            try (Listener listener = client.listen(ORDERS, GROUP)
                    .attempts(2, Duration.ofMillis(1))
                    .deadLetters(DEAD)
                    .start(message -> {
                        ConsumedRecord record = message.record();
                        if (!ACCEPTED.equals(message.value())) {
                            failed.put(record.partition() + " " + record.offset(), line(record));
                            throw new IllegalStateException("no \"price\"\nfor it", new IOException("gr\u00fcn"));
                        }
                    })) {
                Await.until(() -> "all commits: " + listener.status(), () -> committed(client) == orders().size());
            }
            Files.write(directory.resolve("failed.txt"), new TreeMap<>(failed).values());
            Files.write(directory.resolve("list.txt"), run(broker, "list"));
            Files.write(directory.resolve("list.json"), run(broker, "list", "--json"));
        }
    }

    /** The failing orders have repeated headers, no key, no value, and a header that a dead letter also gets. */
    private static List<ProducerRecord> orders() {
        List<ProducerRecord> orders = new ArrayList<>();
        for (int partition = 0; partition < 2; partition++) {
            orders.add(order(partition, "customer-1", ACCEPTED));
            orders.add(order(partition, "zo\u00eb", "kiwis")
                    .withHeader("trace", "a".getBytes(UTF_8))
                    .withHeader("trace", null));
        }
        orders.add(order(0, null, "pears"));
        orders.add(order(1, "customer-2", null));
        orders.add(order(1, "customer-3", "plums").withHeader("tidemark.dead.group", "audit".getBytes(UTF_8)));
        orders.add(order(1, "customer-4", ACCEPTED));
        return orders;
    }

    private static ProducerRecord order(int partition, @Nullable String key, @Nullable String value) {
        return new ProducerRecord(
                ORDERS.name(),
                partition,
                key == null ? null : key.getBytes(UTF_8),
                value == null ? null : value.getBytes(UTF_8));
    }

    /** Returns how many orders the group has finished. */
    private static long committed(Client client) {
        return client.admin().listConsumerGroupOffsets(GROUP).values().stream()
                .mapToLong(OffsetAndMetadata::offset)
                .sum();
    }

    /** Returns what a resent record has in common with its original. */
    static String line(ConsumedRecord record) {
        return new TopicPartition(record.topic(), record.partition()) + " " + SampleCluster.text(record.key()) + " "
                + SampleCluster.text(record.value()) + " " + SampleCluster.headers(record);
    }

    /** Runs a subcommand of {@code dead-letters}, and returns its output. */
    static List<String> run(Broker broker, String... arguments) {
        CommandRun run = CommandRun.of(
                Stream.of(List.of("dead-letters"), List.of(arguments), List.of(DEAD, "--brokers", broker.address()))
                        .flatMap(List::stream)
                        .toArray(String[]::new));
        assertEquals(0, run.exitCode(), run::describe);
        return run.outLines();
    }
}
