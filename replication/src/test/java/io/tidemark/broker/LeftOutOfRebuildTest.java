package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.client.Client;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.migration.DirectoryInventory;
import io.tidemark.migration.MetadataRebuild;
import io.tidemark.migration.MetadataStore;
import io.tidemark.migration.MigrationOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A broker returns after the metadata was rebuilt without its data directory. */
class LeftOutOfRebuildTest {
    private static final String SEGMENT = "00000000000000000000.log";

    @Test
    void shouldQuarantineTheOnlyCopyOfAPartition(@TempDir Path root) throws IOException {
        try (Cluster cluster = new Cluster(root)) {
            cluster.startAll(2);
            try (Client client = Client.connect(cluster.addresses());
                    Producer producer = client.producer()) {
                client.admin()
                        .createTopic(NewTopic.builder("t")
                                .assignment(List.of(List.of(1), List.of(2)))
                                .minIsr(1)
                                .build());
                cluster.awaitSettled("t");
                producer.send("t", 0, null, new byte[100]).join();
                producer.send("t", 1, null, new byte[100]).join();
            }
            cluster.close(2);
            cluster.close(1);
            Path log = cluster.directory(2).resolve("t-1");
            final byte[] before = Files.readAllBytes(log.resolve(SEGMENT));
            // As in a directory of release 0.1. With a checkpoint, the broker would begin a repair.
            Files.delete(cluster.directory(2).resolve("tidemark.metadata-checkpoint"));
            String uri = "local:" + root.resolve("rebuilt");
            try (MetadataStore store = MetadataStore.open(uri, CoordinationConfig.defaults())) {
                MetadataRebuild.from(List.of(DirectoryInventory.scan(cluster.directory(1))))
                        .withDataLossAccepted(true)
                        .writeTo(store, MigrationOptions.defaults());
            }

            try (Broker broker =
                    Broker.start(cluster.config(2).coordination(uri).build())) {
                Cluster.await("log moved on " + broker.address(), () -> !Files.exists(log));
            }

            try (Stream<Path> all = Files.list(cluster.directory(2))) {
                List<Path> strays =
                        all.filter(path -> path.toString().endsWith("-stray")).toList();
                assertEquals(1, strays.size());
                assertArrayEquals(before, Files.readAllBytes(strays.get(0).resolve(SEGMENT)));
            }
        }
    }
}
