package io.tidemark.tools.compat;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.broker.Broker;
import io.tidemark.client.Client;
import io.tidemark.client.Listener;
import io.tidemark.client.Message;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.Topic;
import io.tidemark.client.ValueCodec;
import io.tidemark.coordination.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** {@code retries.zip}: A broker on which two records wait for a listener's first delay, and two for its second. */
final class SampleRetries {
    static final Duration SHORT = Duration.ofMillis(1);

    private static final Duration LONG = Duration.ofDays(1);
    private static final Topic<String> ORDERS = Topic.of("orders", ValueCodec.utf8());
    private static final String ACCEPTED = "accepted";

    private SampleRetries() {}

    /** Writes the broker's directory, and what the handler must see in each record's next attempt. */
    static void write(Path directory) throws IOException {
        Map<String, String> next = new ConcurrentHashMap<>();
        try (Broker broker = SampleBroker.start(directory)) {
            Client client = broker.client();
            client.admin().createTopic(ORDERS.name(), 2, 1);
            fail(client, SHORT, 2, next);
            fail(client, LONG, 1, next);
        }
        Files.write(
                directory.resolve("waiting.txt"),
                next.values().stream().sorted().toList());
    }

    /** Sends an accepted order, and two that fail this often. */
    private static void fail(Client client, Duration firstDelay, int attempts, Map<String, String> next) {
        try (Producer producer = client.producer()) {
            List.of(
                            new ProducerRecord(ORDERS.name(), 0, "zo\u00eb".getBytes(UTF_8), "kiwis".getBytes(UTF_8))
                                    .withHeader("trace", "a".getBytes(UTF_8))
                                    .withHeader("trace", null),
                            new ProducerRecord(ORDERS.name(), 0, null, ACCEPTED.getBytes(UTF_8)),
                            new ProducerRecord(ORDERS.name(), 1, null, null))
                    .forEach(order -> Await.value(producer.send(order)));
        }
        int total = next.size() + 2;
        try (Listener listener = listen(client, firstDelay, LONG).start(message -> {
            if (ACCEPTED.equals(message.value())) {
                return;
            }
            if (message.attempt() == attempts) {
                next.put(SampleCluster.line(message.record()), line(message, attempts + 1));
            }
            throw new IllegalStateException("no price");
        })) {
            Await.until(
                    () -> total + " waiting records: " + listener.status(),
                    () -> next.size() == total && listener.waiting() == total);
        }
    }

    static Listener.Builder<String> listen(Client client, Duration firstDelay, Duration secondDelay) {
        return client.listen(ORDERS, "mail").retryAfter(firstDelay, secondDelay);
    }

    static String line(Message<String> message, int attempt) {
        return SampleCluster.line(message.record()) + " attempt=" + attempt;
    }
}
