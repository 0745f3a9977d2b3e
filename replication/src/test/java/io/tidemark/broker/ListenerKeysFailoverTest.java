package io.tidemark.broker;

import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.client.Client;
import io.tidemark.client.ClientConfig;
import io.tidemark.client.Producer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The leader crashes again and again while a key that has fallen behind is refilled by scans. */
@Tag("slow")
class ListenerKeysFailoverTest {
    private static final int ROUNDS = Boolean.getBoolean("tidemark.long") ? 6 : 2;
    private static final int RECORDS_PER_ROUND = 500;
    private static final int KEYS = 10;

    private final Map<String, Integer> sent = new ConcurrentHashMap<>();
    private final Map<String, Integer> next = new ConcurrentHashMap<>();
    private final List<String> violations = new CopyOnWriteArrayList<>();
    private final AtomicInteger others = new AtomicInteger();

    /** The key that is behind may handle this many records. */
    private final Semaphore allowed = new Semaphore(0);

    @Test
    void shouldSkipRepeatAndOvertakeNothing(@TempDir Path root) throws IOException {
        ClientConfig config =
                ClientConfig.builder().prefetchBytes(KeysCase.MEMORY_BYTES).build();
        try (Cluster cluster = new Cluster(root)) {
            cluster.startAll(3);
            try (Client client = Client.connect(cluster.addresses(), config)) {
                client.admin().createTopic("in", 1, 3);
                cluster.awaitSettled("in");
                Producer producer = client.producer();
                for (int i = 0; i < ROUNDS * RECORDS_PER_ROUND; i++) {
                    send(producer, "behind", 2000);
                }
                client.listen(ListenerCase.IN, "g")
                        .orderedByKey()
                        .workers(4)
                        .start(message -> handle(KeysCase.keyOf(message), KeysCase.numberOf(message.value())));
                for (int round = 0; round < ROUNDS; round++) {
                    failOver(cluster, producer, round);
                }
                await("all records", () -> next.equals(sent));
            }
        }
        assertEquals(List.of(), violations);
    }

    private void failOver(Cluster cluster, Producer producer, int round) {
        for (int i = 0; i < RECORDS_PER_ROUND; i++) {
            send(producer, "k" + i % KEYS, 0);
        }
        await("the other keys", () -> others.get() == (round + 1) * RECORDS_PER_ROUND);
        int leader = cluster.state("in", 0).leader().broker();
        allowed.release(RECORDS_PER_ROUND / 5);
        await("the first scans", () -> allowed.availablePermits() == 0);
        cluster.abort(leader);
        // The next scan begins at the dead leader.
        allowed.release(RECORDS_PER_ROUND * 4 / 5);
        cluster.expireSession(leader);
        await("the further scans", () -> allowed.availablePermits() == 0);
        cluster.start(leader);
        cluster.awaitSettled("in");
    }

    private void send(Producer producer, String key, int paddingBytes) {
        var unused = producer.send(
                ListenerCase.IN, key, (sent.merge(key, 1, Integer::sum) - 1) + " " + "x".repeat(paddingBytes));
    }

    private void handle(String key, int number) throws InterruptedException {
        if (key.equals("behind")) {
            allowed.acquire();
        } else {
            others.incrementAndGet();
        }
        if (next.merge(key, 1, Integer::sum) != number + 1) {
            violations.add(key + " " + number);
        }
    }
}
