package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.client.NewTopic;
import io.tidemark.client.TopicDescription;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A topic without a replication factor, on real brokers that start one after the other. */
class DefaultReplicasTest {
    @Test
    void shouldKeepTheRecordsOfTheFirstBrokerAfterItIsGone(@TempDir Path root) {
        try (Cluster cluster = new Cluster(root)) {
            try (Client first = cluster.start(1).client()) {
                first.admin()
                        .createTopic(NewTopic.builder("orders").partitions(1).build());
                first.producer().send("orders", 0, null, new byte[] {1}).join();
                TopicDescription alone = first.admin().describeTopic("orders");
                assertTrue(alone.isGrowing());
                assertEquals(1, alone.replicationFactor());
                assertEquals(Map.of(), alone.settings());

                cluster.start(2);
                first.producer().send("orders", 0, null, new byte[] {2}).join();
                cluster.start(3);
                Cluster.await(
                        "three replicas",
                        () -> first.admin().describeTopic("orders").replicationFactor() == 3);
            }
            cluster.abort(1);
            cluster.expireSession(1);
            try (Client last = cluster.broker(3).client();
                    var consumer = last.consumer()) {
                assertEquals(2, cluster.state("orders", 0).effectiveMinIsr());
                consumer.assign("orders", 0);
                int[] read = {0};
                Cluster.await(
                        "both records",
                        () -> (read[0] += consumer.poll(Duration.ofMillis(50)).size()) == 2);
                assertFalse(last.admin().describeTopic("orders").isGrowing());
            }
        }
    }
}
