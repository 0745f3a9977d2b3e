package io.tidemark.backup.internal.restore;

import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.backup.internal.OneBroker;
import io.tidemark.client.Listener;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.Producer;
import io.tidemark.client.Topic;
import io.tidemark.client.ValueCodec;
import io.tidemark.client.internal.listener.Progress;
import io.tidemark.log.TopicPartition;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The progress of a listener that is ordered by key, in which key "a" is unfinished from offset 0. */
@Tag("slow")
class RestoredKeysTest extends OneBroker {
    private static final Topic<String> ORDERS = Topic.of("orders", ValueCodec.utf8());

    @Test
    void shouldRepeatNoFinishedRecordAfterRestoresInARow() throws InterruptedException {
        send("a0", "b1", "a2", "b3");
        int epoch = epoch();
        restart();
        send("b4");
        commit(4, epoch);
        restore();
        restore();

        assertEquals(List.of("a0", "a2", "b4"), delivered(3));
    }

    // The listener has read five records, of which the broker has then lost three.
    @Test
    void shouldSkipNoRecordThatHasReplacedALostOne() throws InterruptedException {
        send("a0", "b1");
        commit(5, epoch());
        restart();
        send("b2", "b3", "b4", "b5");
        restore();

        assertEquals(List.of("a0", "b2", "b3", "b4", "b5"), delivered(5));
    }

    private void send(String... values) {
        try (Producer producer = cluster.client().producer()) {
            for (String value : values) {
                producer.send(ORDERS, value.substring(0, 1), value).join();
            }
        }
    }

    private int epoch() {
        return cluster.admin().describeTopic("orders").partitions().get(0).leaderEpoch();
    }

    private void restart() {
        cluster.brokers.stop(1);
        cluster.start(1);
        cluster.reconnect();
    }

    private void commit(long cursor, int epoch) {
        final UUID id = cluster.admin().describeTopic("orders").topicId();
        final Progress.Key key = new Progress.Key(Progress.hashOf("a".getBytes(StandardCharsets.UTF_8), 0), 0, 0);
        final String text = new Progress(new OffsetAndMetadata(cursor, epoch, ""), List.of(key), false).encode(id, 0);
        cluster.admin()
                .alterConsumerGroupOffsets(
                        "g", Map.of(new TopicPartition("orders", 0), new OffsetAndMetadata(0, text)));
    }

    private void restore() throws InterruptedException {
        store.backup().runOnce(cluster.client());
        cluster.admin().deleteTopic("orders");
        store.restore().plan(cluster.client()).run();
    }

    /** Each test's last record is that of the other key, so it arrives after any repetition. */
    private List<String> delivered(int count) {
        final List<String> values = new CopyOnWriteArrayList<>();
        final Listener listener =
                cluster.client().listen(ORDERS, "g").orderedByKey().start(message -> values.add(message.value()));
        try (listener) {
            await("the records", () -> values.size() >= count);
        }
        return values.stream().sorted().toList();
    }
}
