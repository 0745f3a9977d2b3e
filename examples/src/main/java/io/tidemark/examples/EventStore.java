package io.tidemark.examples;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.client.Client;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.NewTopic;
import io.tidemark.client.OffsetMismatchException;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.log.TopicPartition;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionException;

/** An account stored as events in one partition. Concurrent writers cannot overdraw it, although they use no lock. */
public final class EventStore implements AutoCloseable {
    static final TopicPartition ACCOUNT = new TopicPartition("accounts", 0);
    static final int DEPOSIT = 100;

    private final Producer producer;
    private final Consumer consumer;
    private long balance;

    EventStore(Client client) {
        producer = client.producer();
        consumer = client.consumer();
        consumer.assign(List.of(ACCOUNT));
    }

    /** Applies all committed events and returns their sum. */
    long balance() {
        long end = Objects.requireNonNull(consumer.readBarrier(List.of(ACCOUNT)).get(ACCOUNT));
        while (consumer.position(ACCOUNT) < end && !Thread.currentThread().isInterrupted()) {
            for (ConsumedRecord event : consumer.poll(Duration.ofMillis(100))) {
                balance += Long.parseLong(new String(event.value(), UTF_8));
            }
        }
        return balance;
    }

    /** Appends a deposit or withdrawal. Returns false if the balance would become negative. */
    boolean change(long amount) {
        var events = List.of(
                new ProducerRecord(ACCOUNT.topic(), Long.toString(amount).getBytes(UTF_8)));
        while (balance() + amount >= 0) {
            try {
                // Succeeds only if the balance includes every earlier event.
                producer.appendIf(ACCOUNT.topic(), ACCOUNT.partition(), consumer.position(ACCOUNT), events)
                        .join();
                return true;
            } catch (CompletionException e) {
                // After a mismatch nothing was stored. Retrying another failure could withdraw twice.
                if (!(e.getCause() instanceof OffsetMismatchException)) {
                    throw e;
                }
            }
        }
        return false;
    }

    @Override
    public void close() {
        consumer.close();
        producer.close();
    }

    public static void main(String[] args) throws Exception {
        try (var cluster = new ExampleCluster()) {
            run(cluster);
        }
    }

    /** Returns the amount that each of three competing writers withdrew. */
    static List<Integer> run(ExampleCluster cluster) throws Exception {
        try (Client client = cluster.connect()) {
            client.admin()
                    .createTopic(NewTopic.builder(ACCOUNT.topic())
                            .partitions(1)
                            .replicationFactor(3)
                            .setting("cleanup.policy", "none")
                            .build());
            try (var account = new EventStore(client)) {
                account.change(DEPOSIT);
                try (var writers = new Parallel<>(3, () -> withdrawAll(cluster))) {
                    List<Integer> withdrawn = writers.results();
                    System.out.println(
                            "deposited " + DEPOSIT + ", withdrew " + withdrawn + ", balance " + account.balance());
                    return withdrawn;
                }
            }
        }
    }

    private static int withdrawAll(ExampleCluster cluster) {
        int withdrawn = 0;
        try (Client client = cluster.connect();
                var account = new EventStore(client)) {
            while (account.change(-1)) {
                withdrawn++;
                // Exactly one writer succeeds at each balance.
                if (account.balance == DEPOSIT / 2) {
                    cluster.crashLeaderOf(ACCOUNT);
                }
            }
        }
        return withdrawn;
    }
}
