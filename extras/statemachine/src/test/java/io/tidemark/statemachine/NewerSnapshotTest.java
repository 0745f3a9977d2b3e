package io.tidemark.statemachine;

import static io.tidemark.statemachine.Cluster.failure;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Admin;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The commands topic is from an earlier time than the snapshots topic, as after a restore of only the former. */
@Tag("slow")
class NewerSnapshotTest {
    @Test
    void shouldStopAndNameARemedyThatWorks(@TempDir Path root) {
        try (Cluster cluster = new Cluster(root, 1)) {
            try (var host = start(cluster)) {
                host.submit(7L).join();
                host.snapshot().join();
            }
            final Admin admin = cluster.broker(1).client().admin();
            admin.deleteTopic("sum.commands");

            try (var host = start(cluster)) {
                final String message =
                        failure(HostStoppedException.class, host.ready()).getMessage();
                assertTrue(message.contains("its snapshot is newer than its commands"), message);
                assertTrue(message.contains("restore both from one point"), message);
                assertTrue(message.endsWith("delete only sum.snapshots"), message);
            }

            admin.deleteTopic("sum.snapshots");
            try (var host = start(cluster)) {
                assertEquals(3, host.submit(3L).join());
            }
        }
    }

    private static Replicated<Long, Long> start(Cluster cluster) {
        return new Counter().start(Replicated.builder("sum", cluster.broker(1)).replicas(1));
    }
}
