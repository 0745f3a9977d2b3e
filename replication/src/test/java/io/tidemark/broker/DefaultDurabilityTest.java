package io.tidemark.broker;

import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.client.Admin;
import io.tidemark.client.Client;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.NewTopic;
import io.tidemark.client.NewTopic.Durability;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.Producer;
import io.tidemark.client.RecordsLostException;
import io.tidemark.log.TopicPartition;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which durability topics get, and what follows from commits that are more durable than their records. */
@Tag("slow")
class DefaultDurabilityTest {
    private static final TopicPartition FAST = new TopicPartition("fast", 0);

    @TempDir
    Path root;

    private Cluster cluster;
    private Client client;
    private Admin admin;

    @BeforeEach
    void start() {
        cluster = new Cluster(root);
        cluster.startAll(1);
        client = Client.connect(cluster.addresses());
        admin = client.admin();
    }

    @AfterEach
    void close() {
        client.close();
        cluster.close();
    }

    @Test
    void shouldFsyncEveryTopicWhoseCreatorHasNotChosenOtherwise() {
        admin.createTopic("short", 1, 1);
        admin.createTopic(topic("built").build());
        admin.createTopic(topic("empty").setting("durability", "").build());
        admin.createTopic(
                topic("mirrored").setting("flush.messages", "" + Long.MAX_VALUE).build());
        admin.createTopic(topic("chosen").durability(Durability.REPLICATED).build());
        admin.createTopic(topic("set").setting("durability", "replicated").build());
        assertFalse(admin.createTopic(topic("chosen").ifNotExists().build()));

        for (String name : List.of("short", "built", "empty", "mirrored")) {
            assertEquals(Durability.FSYNCED, durabilityOf(name), name);
        }
        assertEquals(Durability.REPLICATED, durabilityOf("chosen"));
        assertEquals(Durability.REPLICATED, durabilityOf("set"));
    }

    // The offsets 1 and 2 get new records, which the group must not skip in silence.
    @Test
    void shouldTellAGroupThatItsCommitHasOutlivedTheRecords() throws IOException {
        admin.createTopic(topic("fast").durability(Durability.REPLICATED).build());
        send(3);
        try (Consumer consumer = consumer()) {
            await("the records", () -> {
                consumer.poll(Duration.ofMillis(100));
                return consumer.position(FAST) == 3;
            });
            consumer.commit(Map.of(FAST, new OffsetAndMetadata(3)));
        }
        cluster.cutPower(1);
        cluster.loseRecords("fast", 0, 1);
        cluster.start(1);
        send(4);

        try (Consumer consumer = consumer()) {
            RecordsLostException lost =
                    assertThrows(RecordsLostException.class, () -> consumer.poll(Duration.ofSeconds(30)));
            assertEquals(1, lost.fromOffset());
        }
    }

    private Consumer consumer() {
        Consumer consumer =
                client.consumer(ConsumerConfig.builder().groupId("g").build());
        consumer.assign("fast");
        return consumer;
    }

    private void send(int count) {
        try (Producer producer = client.producer()) {
            IntStream.range(0, count)
                    .forEach(i -> producer.send("fast", null, new byte[1]).join());
        }
    }

    private static NewTopic.Builder topic(String name) {
        return NewTopic.builder(name).partitions(1);
    }

    private Durability durabilityOf(String topic) {
        return admin.describeTopic(topic).partitions().get(0).durability();
    }
}
