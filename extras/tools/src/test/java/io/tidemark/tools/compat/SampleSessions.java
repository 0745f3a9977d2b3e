package io.tidemark.tools.compat;

import io.tidemark.client.Client;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;

/**
 * {@code sessions.zip}: A broker on PostgreSQL, copied while it runs. The dump has its session, with the token and the
 * ephemeral keys.
 */
final class SampleSessions {
    static final String TOPIC = "orders";

    private SampleSessions() {}

    static void write(Path directory, Path scratch) throws IOException, InterruptedException {
        Path running = Files.createDirectory(scratch.resolve("running"));
        try (SamplePostgres database = new SamplePostgres(scratch);
                SampleCluster cluster = new SampleCluster(running, database.uri())) {
            Client client = start(cluster);
            client.admin().createTopic(TOPIC, 1, 1);
            SampleCluster.send(client, TOPIC, "a", "b");
            SampleCluster.writeExpected(client, directory, 2);
            // The dump comes second, because a store that is older than the broker's files would begin a repair.
            try (Stream<Path> files = Files.walk(running)) {
                for (Path file : files.skip(1).toList()) {
                    Files.copy(file, directory.resolve(running.relativize(file)));
                }
            }
            database.dump(directory);
            Files.write(directory.resolve("live-entries.txt"), cluster.entries());
        }
    }

    /** The session is short, because a copy of the database keeps it for its whole TTL. */
    static Client start(SampleCluster cluster) {
        cluster.start(1, config -> config.sessionTtl(Duration.ofSeconds(4)));
        return cluster.connect();
    }
}
