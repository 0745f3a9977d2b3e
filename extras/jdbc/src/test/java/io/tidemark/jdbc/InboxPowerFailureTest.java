package io.tidemark.jdbc;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.broker.Broker;
import io.tidemark.client.Client;
import io.tidemark.client.Listener;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.fixture.LocalBrokers;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A power failure of all brokers loses offsets 4 to 9, and new records refill the log while the handler cannot run. */
@Tag("slow")
class InboxPowerFailureTest extends DatabaseCase {
    private final Map<Integer, Integer> ports = new HashMap<>();

    @TempDir
    Path root;

    @Test
    void shouldApplyTheNewRecordsAfterASlowHandler() throws IOException, SQLException {
        shouldApplyTheNewRecords(1, true);
    }

    @ParameterizedTest
    @Tag("long")
    @CsvSource({"1, false", "3, false", "3, true"})
    void shouldApplyTheNewRecords(int count, boolean isSlow) throws IOException, SQLException {
        LocalBrokers cluster = closing(new LocalBrokers(root));
        int[] ids = IntStream.rangeClosed(1, count).toArray();
        start(cluster, ids);
        Client remote = closing(Client.connect(cluster.broker(1).address()));
        await(count, () -> remote.admin().describeCluster().brokers().size());
        remote.admin()
                .createTopic(NewTopic.builder(name)
                        .partitions(1)
                        .replicationFactor(count)
                        .durability(NewTopic.Durability.REPLICATED)
                        .build());
        sql("CREATE TABLE bills (id serial, text text)");
        List<String> expected = new ArrayList<>(send(remote, "old", 0, 10));
        CompletableFuture<Boolean> isAtLast = new CompletableFuture<>();
        CompletableFuture<Boolean> mayContinue = new CompletableFuture<>();
        Listener listener =
                closing(closing(Inbox.open(pool)).start(remote.listen(topic, "g"), (connection, message) -> {
                    Sql.run(connection, "INSERT INTO bills (text) VALUES ('" + message.value() + "')");
                    if ("old 9".equals(message.value())) {
                        isAtLast.complete(true);
                        mayContinue.get();
                    }
                }));
        isAtLast.join();
        if (!isSlow) {
            mayContinue.complete(true);
            listener.stop();
        }

        cluster.cutPower(ids);
        cluster.loseRecords(name, 0, 4);
        start(cluster, ids);
        expected.addAll(send(remote, "new", 4, 14));
        mayContinue.complete(true);
        listener.start();

        await(expected, () -> sql("SELECT text FROM bills ORDER BY id"));
    }

    private void start(LocalBrokers cluster, int[] ids) {
        for (int id : ids) {
            Broker broker = cluster.start(
                    cluster.config(id)
                            .port(ports.getOrDefault(id, 0))
                            .lanes(1)
                            .segmentBytes(1 << 20)
                            .build(),
                    CoordinationConfig.builder());
            ports.put(id, Integer.parseInt(broker.address().replaceFirst(".*:", "")));
        }
    }

    private List<String> send(Client remote, String prefix, int from, int to) {
        List<String> values = new ArrayList<>();
        try (Producer producer = remote.producer()) {
            for (int offset = from; offset < to; offset++) {
                values.add(prefix + " " + offset);
                assertEquals(
                        offset,
                        producer.send(topic, null, prefix + " " + offset).join().offset());
            }
        }
        return values;
    }
}
