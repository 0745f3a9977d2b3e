package io.tidemark.broker;

import static io.tidemark.testing.TestDeadline.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.client.Client;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.Listener;
import io.tidemark.client.ListenerStatus;
import io.tidemark.client.Message;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.Producer;
import io.tidemark.client.Topic;
import io.tidemark.client.ValueCodec;
import io.tidemark.log.TopicPartition;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/** One broker with the topics "in" and "out", which have two partitions of text. */
abstract class ListenerCase {
    static final Topic<String> IN = Topic.of("in", ValueCodec.utf8());
    static final Topic<String> OUT = Topic.of("out", ValueCodec.utf8());

    final List<String> handled = new CopyOnWriteArrayList<>();
    Broker broker;
    Client client;
    Producer producer;

    @BeforeEach
    void startBroker(@TempDir Path root) {
        broker = Broker.start(SingleBroker.config(root).build());
        client = broker.client();
        producer = client.producer();
        client.admin().createTopic("in", 2, 1);
        client.admin().createTopic("out", 2, 1);
    }

    @AfterEach
    void stopBroker() {
        broker.close();
    }

    Listener.Builder<String> listen() {
        return client.listen(IN, "g").attempts(3, Duration.ZERO);
    }

    /** Fails for the value "bad", and records every other. */
    void handle(Message<String> message) {
        if ("bad".equals(message.value())) {
            throw new IllegalStateException("cannot\nhandle", new IOException("the cause"));
        }
        handled.add(String.valueOf(message.value()));
    }

    void send(int partition, String... values) {
        Stream.of(values)
                .map(value -> producer.send(IN.record("key", value).withPartition(partition)))
                .toList()
                .forEach(CompletableFuture::join);
    }

    void awaitHandled(String... values) {
        await("the values " + Arrays.toString(values), () -> handled.size() >= values.length);
        assertEquals(List.of(values), handled);
    }

    long committed(int partition) {
        OffsetAndMetadata offset =
                client.admin().listConsumerGroupOffsets("g").get(new TopicPartition("in", partition));
        return offset == null ? 0 : offset.offset();
    }

    void awaitCommitted(int partition, long offset) {
        await("the committed offset " + offset, () -> committed(partition) == offset);
    }

    static ListenerStatus.Failure awaitStuck(Listener listener) {
        AtomicReference<ListenerStatus> status = new AtomicReference<>();
        await(
                "a stuck failure",
                () -> status.updateAndGet(old -> listener.status()).failures().stream()
                        .anyMatch(ListenerStatus.Failure::isStuck));
        return status.get().failures().stream()
                .filter(ListenerStatus.Failure::isStuck)
                .findFirst()
                .orElseThrow();
    }

    List<ConsumedRecord> read(String topic) {
        return read(client, topic);
    }

    /** Returns the committed records of a topic, once it has no open transaction. */
    static List<ConsumedRecord> read(Client client, String topic) {
        List<ConsumedRecord> records = new ArrayList<>();
        try (Consumer all = client.consumer(TransactionCase.uncommitted());
                Consumer consumer = client.consumer(TransactionCase.committed().build())) {
            consumer.assign(topic);
            Map<TopicPartition, Long> ends = all.endOffsets(consumer.assignment());
            await("the end of " + topic, () -> {
                records.addAll(consumer.poll(Duration.ofMillis(5)));
                return ends.keySet().stream().allMatch(name -> consumer.position(name) >= ends.get(name));
            });
        }
        return records;
    }

    static List<String> values(List<ConsumedRecord> records) {
        return records.stream().map(record -> new String(record.value(), UTF_8)).toList();
    }
}
