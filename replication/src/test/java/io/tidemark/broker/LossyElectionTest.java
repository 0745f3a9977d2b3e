package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.client.Client;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.Listener;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.client.RecordsLostException;
import io.tidemark.client.Topic;
import io.tidemark.client.ValueCodec;
import io.tidemark.partition.RecordLoss;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Unclean leader election. R=2, minIsr=1; broker 2 misses five of ten records, and broker 1 never returns. */
class LossyElectionTest {
    private static final String TOPIC = "orders";
    private static final Duration WAIT = Duration.ofMillis(500);

    @TempDir
    Path root;

    private Cluster cluster;

    @BeforeEach
    void open() {
        cluster = new Cluster(root);
        cluster.controller(config -> config.withLeaderElectionWaitTime(WAIT));
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private Client create(String isAllowed) {
        Client client = Client.connect(cluster.addresses());
        client.admin()
                .createTopic(NewTopic.builder(TOPIC)
                        .assignment(List.of(List.of(1, 2)))
                        .minIsr(1)
                        .setting("unclean.leader.election.enable", isAllowed)
                        .build());
        cluster.awaitSettled(TOPIC);
        return client;
    }

    private static void send(Client client, int from, int to) {
        try (Producer producer = client.producer()) {
            for (int i = from; i < to; i++) {
                producer.send(TOPIC, 0, null, ("v" + i).getBytes(StandardCharsets.UTF_8))
                        .join();
            }
        }
    }

    /** Broker 3 is controller and holds nothing; 2 has five records, and 1 had ten. */
    private void loseHalf(Client client) {
        send(client, 0, 5);
        cluster.abort(2);
        Cluster.await("alone", () -> cluster.state(TOPIC, 0).isr().size() == 1);
        send(client, 5, 10);
        cluster.abort(1);
        cluster.start(2);
        cluster.expireSession(1);
    }

    // I-17, F51: after the session expiry and the election wait, broker 2 leads and the partition state holds the first
    // lost offset.
    @Test
    @Tag("slow")
    void shouldElectAnUncleanLeaderAndPersistTheLoss() {
        cluster.start(3);
        cluster.start(1);
        cluster.start(2);
        try (Client client = create("true")) {
            assertEquals(
                    Map.of("unclean.leader.election.enable", "true"),
                    client.admin().describeTopic(TOPIC).settings());
            loseHalf(client);

            Cluster.await("noted", () -> cluster.state(TOPIC, 0).loss().fromOffset() >= 0);

            assertEquals(2, cluster.state(TOPIC, 0).leader().broker());
            assertEquals(
                    new RecordLoss(cluster.state(TOPIC, 0).leaderEpoch(), 5),
                    cluster.state(TOPIC, 0).loss());
            send(client, 100, 103);
        }
    }

    // I-17: a consumer past the truncation point gets the lost range and continues after a seek. A consumer before it
    // sees no error.
    @Test
    @Tag("slow")
    void shouldNotifyConsumersPastTheTruncationPoint() {
        cluster.start(3);
        cluster.start(1);
        cluster.start(2);
        try (Client client = create("true");
                Consumer ahead = client.consumer();
                Consumer late = client.consumer()) {
            ahead.assign(TOPIC, 0);
            send(client, 0, 5);
            cluster.abort(2);
            Cluster.await("alone", () -> cluster.state(TOPIC, 0).isr().size() == 1);
            send(client, 5, 10);
            assertEquals(10, read(ahead, 10).size());
            cluster.abort(1);
            cluster.start(2);
            cluster.expireSession(1);
            send(client, 100, 107);

            RecordsLostException lost = assertThrows(RecordsLostException.class, () -> read(ahead, 1));

            assertEquals(5, lost.fromOffset());
            assertEquals(10, lost.toOffset());
            assertEquals(
                    "consumed records were lost in a power failure or an unclean leader election: topic=orders,"
                            + " partition=0, lostFrom=5, position=10; seek to 5 to read the records that replaced "
                            + "them," + " or to the end",
                    lost.getMessage());
            ahead.seek(TOPIC, 0, lost.fromOffset());
            List<String> news = List.of("v100", "v101", "v102", "v103", "v104", "v105", "v106");
            assertEquals(news, read(ahead, 7));
            late.assign(TOPIC, 0);
            List<String> all = read(late, 12);
            assertEquals(List.of("v0", "v1", "v2", "v3", "v4"), all.subList(0, 5));
            assertEquals(news, all.subList(5, 12));
        }
    }

    // The group's offsets have a replica on broker 3, and so outlast the lost records.
    @Test
    @Tag("slow")
    void shouldLetAListenerContinueAtTheTruncationPoint() {
        cluster.start(3);
        cluster.start(1);
        cluster.start(2);
        try (Client client = create("true")) {
            List<String> handled = new CopyOnWriteArrayList<>();
            Listener listener = client.listen(Topic.of(TOPIC, ValueCodec.utf8()), "g")
                    .start(message -> handled.add(message.value()));
            send(client, 0, 5);
            Cluster.await("handled", () -> handled.size() == 5);
            cluster.abort(2);
            cluster.expireSession(2);
            send(client, 5, 10);
            Cluster.await("handled", () -> handled.contains("v9"));
            listener.stop();
            cluster.abort(1);
            cluster.expireSession(1);
            cluster.start(2);
            send(client, 100, 107);

            listener.start();

            Cluster.await("the last record", () -> handled.contains("v106"));
            assertEquals(
                    List.of("v100", "v101", "v102", "v103", "v104", "v105", "v106"),
                    handled.subList(handled.lastIndexOf("v9") + 1, handled.size()));
        }
    }

    private static List<String> read(Consumer consumer, int count) {
        List<String> values = new ArrayList<>();
        Cluster.await("read", () -> {
            for (ConsumedRecord record : consumer.poll(Duration.ofMillis(100))) {
                values.add(new String(record.value(), StandardCharsets.UTF_8));
            }
            return values.size() >= count;
        });
        return values;
    }

    // By default a partition stays offline rather than lose committed records. Enabling unclean election accepts the
    // loss.
    @Test
    @Tag("slow")
    void shouldStayOfflineUntilTheTopicIsAltered() {
        cluster.start(3);
        cluster.start(1);
        cluster.start(2);
        try (Client client = create("false")) {
            assertEquals(Map.of(), client.admin().describeTopic(TOPIC).settings());
            loseHalf(client);
            int epoch = cluster.state(TOPIC, 0).leaderEpoch();

            client.admin().alterTopic(TOPIC, Map.of("unclean.leader.election.enable", "true"));

            Cluster.await("elected", () -> cluster.state(TOPIC, 0).leader().broker() == 2);
            assertEquals(epoch + 1, cluster.state(TOPIC, 0).leaderEpoch());
        }
    }
}
