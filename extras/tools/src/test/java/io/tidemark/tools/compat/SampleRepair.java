package io.tidemark.tools.compat;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.client.Client;
import io.tidemark.client.PartitionDescription;
import io.tidemark.coordination.Await;
import io.tidemark.tools.system.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * {@code repair.zip}: Three brokers in the middle of a repair of their restored coordination store. Brokers 1 and 2
 * have fenced it and stored their inventories, and broker 3 has not started since the restore.
 *
 * <p>{@code held.zip}: Three brokers after a repair, with a partition that waits for the absent one.
 */
final class SampleRepair {
    /** This topic is younger than the backup, so only the brokers know it. */
    static final String TOPIC = "after";

    private static final String CLUSTER_ID = "/cluster/id ";

    private SampleRepair() {}

    static void write(Path directory, Path scratch) throws IOException, InterruptedException {
        restore(directory, scratch, 2);
        try (SampleCluster cluster = new SampleCluster(directory, false)) {
            start(cluster, 1, 2);
            Await.until(
                    () -> "two reports: " + reports(cluster),
                    () -> reports(cluster).size() == 2);
        }
    }

    /** Lets the repair end without broker 3. {@link #TOPIC} has min ISR 1, so its partition still waits for it. */
    static void writeHeld(Path directory, Path scratch) throws IOException, InterruptedException {
        restore(directory, scratch, 1);
        try (SampleCluster cluster = new SampleCluster(directory, false)) {
            start(cluster, 1, 2);
            Client client = cluster.connect();
            Await.until(
                    () -> "a leader for the other topic",
                    () -> partition(client, "before").leader() > 0);
            assertEquals(-1, partition(client, TOPIC).leader());
        }
    }

    static PartitionDescription partition(Client client, String topic) {
        return client.admin().describeTopic(topic).partitions().get(0);
    }

    private static void restore(Path directory, Path scratch, int minIsr) throws IOException, InterruptedException {
        Path store = directory.resolve("coordination");
        Path backup = scratch.resolve("backup");
        try (SampleCluster cluster = new SampleCluster(directory, false)) {
            start(cluster, 1, 2, 3);
            Client client = cluster.connect();
            client.admin().createTopic("before", 1, 3, 2);
            SampleCluster.send(client, "before", "a", "b");
        }
        try (Stream<Path> files = Files.walk(store)) {
            for (Path file : files.toList()) {
                Files.copy(file, backup.resolve(store.relativize(file)));
            }
        }
        try (SampleCluster cluster = new SampleCluster(directory, false)) {
            start(cluster, 1, 2, 3);
            Client client = cluster.connect();
            client.admin().createTopic(TOPIC, 1, 3, minIsr);
            SampleCluster.awaitFullIsr(client);
            SampleCluster.send(client, "before", "c");
            SampleCluster.send(client, TOPIC, "d", "e");
            SampleCluster.writeExpected(client, directory, 5);
        }
        Directories.delete(store);
        Files.move(backup, store);
    }

    static void start(SampleCluster cluster, int... ids) {
        for (int id : ids) {
            cluster.start(id, UnaryOperator.identity());
        }
    }

    /** Returns the keys of the reports that belong to the round in the store's marker. */
    static List<String> reports(SampleCluster cluster) {
        List<String> entries = cluster.entries();
        String marker = entries.stream()
                .filter(entry -> entry.startsWith(CLUSTER_ID))
                .findFirst()
                .orElseThrow()
                .substring(CLUSTER_ID.length());
        return entries.stream()
                .filter(entry -> entry.startsWith("/brokers/reports/") && entry.endsWith(marker))
                .map(entry -> entry.substring(0, entry.indexOf(' ')))
                .toList();
    }
}
