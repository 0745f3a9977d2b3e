package io.tidemark.tools.compat;

import io.tidemark.backup.Backup;
import io.tidemark.backup.BackupDescription;
import io.tidemark.backup.Restore;
import io.tidemark.broker.Broker;
import io.tidemark.client.Client;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * {@code origins.zip}: A location with the backups of four clusters, and the origins that their restores have stored.
 * The second cluster continues the first. The third continued the second, but has lost its manifest, so the fourth
 * continues the second too. Each cluster adds one record. The file {@code clusters.txt} has their ids, and
 * {@code records.txt} the records of the fourth.
 */
final class SampleOrigins {
    static final String TOPIC = "orders";

    private SampleOrigins() {}

    static void write(Path directory, Path scratch) throws IOException, InterruptedException {
        Files.createDirectories(Path.of(SampleClusterBackup.location(directory)));
        String first = addCluster(directory, scratch, "first", null).clusterId();
        String second = addCluster(directory, scratch, "second", first).clusterId();
        BackupDescription damaged = addCluster(directory, scratch, "third", second);
        Files.delete(Path.of(damaged.location(), "manifest"));
        String fourth = addCluster(directory, scratch, "fourth", second).clusterId();
        Files.write(directory.resolve("clusters.txt"), List.of(first, second, damaged.clusterId(), fourth));
    }

    private static BackupDescription addCluster(Path directory, Path scratch, String name, @Nullable String parent)
            throws IOException, InterruptedException {
        String location = SampleClusterBackup.location(directory);
        try (Broker broker = SampleBroker.start(scratch.resolve(name))) {
            Client client = broker.client();
            if (parent == null) {
                client.admin().createTopic(TOPIC, 1, 1);
            } else {
                Restore.builder(location).cluster(parent).plan(client).run();
            }
            SampleCluster.send(client, TOPIC, name);
            Files.write(directory.resolve("records.txt"), SampleClusterBackup.content(client));
            // The points must not expire while later releases are tested.
            return Backup.builder(location)
                    .workDirectory(scratch)
                    .keep(Duration.ofDays(36_500))
                    .runOnce(client);
        }
    }
}
