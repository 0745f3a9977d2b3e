package io.tidemark.statemachine;

import static io.tidemark.statemachine.Cluster.await;
import static io.tidemark.statemachine.Cluster.failure;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Admin;
import io.tidemark.client.RecordsLostException;
import io.tidemark.log.Log;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Follows the operations guide for a last copy that is corrupt. */
class SalvagedTopicsTest {
    private static final long FIRST = 1_234_567_890_123L;

    @TempDir
    Path root;

    @Test
    void shouldRestoreASnapshotThatFollowsLostChunks() throws IOException {
        try (Cluster cluster = new Cluster(root, 1)) {
            try (var host = start(cluster)) {
                host.submit(FIRST).join();
                host.snapshot().join();
                host.submit(2L).join();
                host.snapshot().join();
            }
            salvage(
                    cluster,
                    "snapshots",
                    new String(ByteBuffer.allocate(8).putLong(FIRST).array(), ISO_8859_1));

            try (var host = start(cluster)) {
                assertEquals(FIRST + 5, host.submit(3L).join());
            }
        }
    }

    @Test
    void shouldStopAtLostCommands() throws IOException {
        try (Cluster cluster = new Cluster(root, 1)) {
            try (var host = start(cluster)) {
                host.submit(FIRST).join();
                host.submit(2L).join();
            }
            salvage(cluster, "commands", Long.toString(FIRST));

            try (var host = start(cluster)) {
                assertInstanceOf(
                        RecordsLostException.class,
                        failure(HostStoppedException.class, host.ready()).getCause());
            }
        }
    }

    private static Replicated<Long, Long> start(Cluster cluster) {
        return new Counter().start(Replicated.builder("sum", cluster.broker(1)).replicas(1));
    }

    private void salvage(Cluster cluster, String topic, String bytesToCorrupt) throws IOException {
        cluster.stop(1);
        final Path log = root.resolve("broker-1/sum." + topic + "-0");
        final Path segment = log.resolve("00000000000000000000.log");
        final String content = Files.readString(segment, ISO_8859_1);
        Files.writeString(segment, content.replace(bytesToCorrupt, "?".repeat(bytesToCorrupt.length())), ISO_8859_1);
        assertTrue(Log.salvage(log).lostOffsets() > 0);
        final Admin admin = cluster.start(1).client().admin();
        for (final String name : List.of("sum.commands", "sum.snapshots")) {
            await("a leader of " + name, () -> {
                admin.electUnclean(name);
                return !admin.describeCluster()
                        .isOffline(admin.describeTopic(name).partitions().get(0));
            });
        }
    }
}
