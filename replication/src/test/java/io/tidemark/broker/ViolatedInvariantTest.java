package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Admin;
import io.tidemark.client.NewTopic;
import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogStore;
import io.tidemark.log.LogStoreConfig;
import io.tidemark.log.TopicPartition;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** R18 on real brokers. */
@Tag("slow")
class ViolatedInvariantTest {
    @Test
    void shouldStopAndReportOnlyTheReplicaWhoseEpochWouldDecrease(@TempDir Path root) {
        try (Cluster cluster = new Cluster(root)) {
            cluster.startAll(2);
            Admin admin = cluster.broker(1).client().admin();
            admin.createTopic(NewTopic.builder("ahead")
                    .assignment(List.of(List.of(1, 2)))
                    .minIsr(2)
                    .build());
            admin.createTopic(
                    NewTopic.builder("other").assignment(List.of(List.of(1))).build());
            cluster.awaitSettled("ahead");
            UUID topicId = admin.describeTopic("ahead").topicId();
            cluster.close(2);
            cluster.close(1);
            withLog(cluster.directory(1), topicId, log -> {
                log.replica().startEpoch(50);
                log.append(new byte[1]);
            });

            Broker broker = cluster.start(1);

            Cluster.await("the report", () -> broker.health().reason().contains("the replica of ahead-0 has stopped"));
            assertFalse(broker.health().isHealthy());
            assertTrue(broker.health().reason().contains("logEpoch=50"), broker.health()::reason);
            assertTrue(broker.metrics().stream()
                    .anyMatch(metric -> metric.name().equals("replicas.inconsistent") && metric.value() == 1));
            assertEquals(
                    0,
                    broker.client()
                            .producer()
                            .send("other", 0, null, new byte[1])
                            .join()
                            .offset());
            cluster.start(2);
            Cluster.await("a failover", () -> cluster.state("ahead", 0).leader().broker() == 2);
            cluster.close(1);
            withLog(cluster.directory(1), topicId, log -> assertEquals(1, log.logEndOffset()));
        }
    }

    private static void withLog(Path directory, UUID topicId, Consumer<Log> action) {
        try (LogStore store = LogStore.open(directory, LogStoreConfig.builder().build())) {
            action.accept(store.openLog(
                    new TopicPartition("ahead", 0), topicId, LogConfig.builder().build()));
        }
    }
}
