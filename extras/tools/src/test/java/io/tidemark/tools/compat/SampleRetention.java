package io.tidemark.tools.compat;

import io.tidemark.client.Client;
import io.tidemark.client.NewTopic;
import io.tidemark.coordination.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;

/**
 * {@code retention.zip}: Two brokers with unequal limits, and a partition with old and young records. Broker 1 has
 * evicted the first records, and broker 2 has all. Broker 1 stops last, so it is the first leader after a restart. In
 * 0.6 a partition state has {@code largest}, and since 0.7 the brokers' default retentions differ.
 */
final class SampleRetention {
    static final String TOPIC = "events";

    /** A segment holds two records, so the young ones have their own. */
    static final int OLD_RECORDS = 10;

    /** The old records are older. No record gets this old within the time limit of a test. */
    static final Duration AGE = Duration.ofMinutes(3);

    private static final int YOUNG_RECORDS = 2;

    private SampleRetention() {}

    /** Takes longer than {@link #AGE}, because a record ages only by the monotonic clock. */
    static void write(Path directory) throws IOException, InterruptedException {
        try (SampleCluster cluster = new SampleCluster(directory, false)) {
            Client client = start(cluster, Duration.ofDays(6), Duration.ofDays(7));
            client.admin()
                    .createTopic(NewTopic.builder(TOPIC)
                            .assignment(List.of(List.of(1, 2)))
                            .minIsr(1)
                            .build());
            send(client, OLD_RECORDS);
            Thread.sleep(AGE.plusSeconds(10).toMillis());
            send(client, YOUNG_RECORDS);
            awaitLargerLeader(client);
            SampleCluster.writeExpected(client, directory, OLD_RECORDS + YOUNG_RECORDS);
        }
        try (SampleCluster cluster = new SampleCluster(directory, false)) {
            Files.write(directory.resolve("entries.txt"), cluster.entries());
        }
    }

    static Client start(SampleCluster cluster, Duration retention) {
        return start(cluster, retention, retention);
    }

    private static Client start(SampleCluster cluster, Duration firstRetention, Duration secondRetention) {
        cluster.start(1, config -> config.dataBytesMax(12_000).retentionAge(firstRetention));
        cluster.start(2, config -> config.dataBytesMax(64_000).retentionAge(secondRetention));
        return cluster.connect();
    }

    static void awaitLargerLeader(Client client) {
        Await.until(
                () -> "broker 2 as the leader: " + client.admin().describeTopic(TOPIC),
                () -> client.admin().describeTopic(TOPIC).partitions().get(0).leader() == 2);
    }

    static void send(Client client, int count) {
        SampleCluster.send(
                client,
                TOPIC,
                IntStream.range(0, count).mapToObj(i -> i + "-".repeat(1500)).toArray(String[]::new));
    }
}
