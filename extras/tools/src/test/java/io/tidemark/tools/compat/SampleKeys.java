package io.tidemark.tools.compat;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.Broker;
import io.tidemark.client.Client;
import io.tidemark.client.Listener;
import io.tidemark.client.Producer;
import io.tidemark.client.Topic;
import io.tidemark.client.ValueCodec;
import io.tidemark.coordination.Await;
import io.tidemark.log.TopicPartition;
import java.net.ConnectException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * {@code keys.zip}: A broker on which a listener that is ordered by key has stopped behind three stuck records. The
 * metadata of its committed offset has its progress. One stuck record has no key, and one is so far behind the previous
 * one that its distance takes two bytes.
 */
final class SampleKeys {
    static final Topic<String> ORDERS = Topic.of("orders", ValueCodec.utf8());
    static final String GROUP = "billing";

    /** The values that the listener has not finished, sorted. */
    static final List<String> OPEN = List.of("behind-a", "stuck-a", "stuck-b", "stuck-without-key");

    private static final int FINISHED = 200;

    private SampleKeys() {}

    static void write(Path directory) {
        try (Broker broker = SampleBroker.start(directory)) {
            Client client = broker.client();
            client.admin().createTopic(ORDERS.name(), 1, 1);
            try (Producer producer = client.producer()) {
                send(producer, "b", "finished");
                send(producer, "a", "stuck-a");
                send(producer, null, "stuck-without-key");
                send(producer, "a", "behind-a");
                for (int i = 0; i < FINISHED; i++) {
                    send(producer, i % 2 == 0 ? "b" : null, "finished");
                }
                send(producer, "b", "stuck-b");
                send(producer, "c", "finished");
            }
            try (Listener listener = listen(client)
                    .temporaryError(ConnectException.class)
                    .start(message -> {
                        if (message.value().startsWith("stuck")) {
                            throw new ConnectException("the bank is down");
                        }
                    })) {
                Await.until(
                        () -> "the other records: " + listener.status(),
                        () -> listener.status().handled() == FINISHED + 2);
            }
            String progress = client.admin()
                    .listConsumerGroupOffsets(GROUP)
                    .get(new TopicPartition(ORDERS.name(), 0))
                    .metadata();
            assertTrue(progress.startsWith("tidemark.keys:"), progress);
        }
    }

    static Listener.Builder<String> listen(Client client) {
        return client.listen(ORDERS, GROUP).orderedByKey().workers(4);
    }

    private static void send(Producer producer, @Nullable String key, String value) {
        Await.value(producer.send(ORDERS.record(key, value)));
    }
}
