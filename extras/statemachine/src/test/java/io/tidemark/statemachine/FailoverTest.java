package io.tidemark.statemachine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.tidemark.client.Client;
import io.tidemark.client.NewTopic;
import io.tidemark.client.PartitionDescription;
import io.tidemark.client.TidemarkException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class FailoverTest {
    @TempDir
    Path directory;

    @Test
    void shouldWaitForThreeBrokersAndApplyEachCommandOnceThroughALeaderCrash() {
        try (Cluster cluster = new Cluster(directory, 1);
                Client client = Client.connect(cluster.broker(1).address())) {
            final Counter counter = new Counter();
            try (var impatient = new Counter()
                            .start(Replicated.builder("sum", client).timeout(Duration.ofSeconds(1)));
                    var node = counter.start(Replicated.builder("sum", client).snapshotEvery(500))) {
                final CompletableFuture<Long> first = node.submit(1L);
                Cluster.await("the host to name its obstacle", () -> {
                    final TidemarkException alone = Cluster.failure(TidemarkException.class, impatient.submit(1L));
                    assertFalse(alone.outcomeUnknown());
                    return alone.getMessage().contains("brokers=1, replicas=3");
                });
                cluster.start(2);
                cluster.start(3);
                assertEquals(1, first.join());
                final PartitionDescription partition = client.admin()
                        .describeTopic("sum.commands")
                        .partitions()
                        .get(0);
                assertEquals(3, partition.assignment().size());
                assertEquals(2, partition.minIsr());
                assertEquals(NewTopic.Durability.FSYNCED, partition.durability());

                final List<CompletableFuture<Long>> results = new ArrayList<>();
                for (int i = 0; i < 4000; i++) {
                    results.add(node.submit(1L));
                    if (i == 2000) {
                        results.get(100).join();
                        cluster.kill(partition.leader());
                    }
                }
                for (int i = 0; i < results.size(); i++) {
                    assertEquals(i + 2, results.get(i).join());
                }
                assertEquals(4001, node.read(counter::sum).join());

                final Counter restarted = new Counter();
                try (var other = restarted.start(Replicated.builder("sum", cluster.start(partition.leader())))) {
                    assertEquals(4001, other.read(restarted::sum).join());
                }
            }
        }
    }
}
