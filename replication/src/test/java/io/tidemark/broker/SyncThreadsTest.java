package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.client.Client;
import io.tidemark.client.Producer;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SyncThreadsTest {
    private static final int PARTITIONS = 40;

    private static void sendUntilFsyncsOverlap(Producer producer) {
        Cluster.await("a further sync thread", () -> {
            CompletableFuture.allOf(IntStream.range(0, PARTITIONS)
                            .mapToObj(partition -> producer.send("t", partition, null, new byte[1]))
                            .toArray(CompletableFuture<?>[]::new))
                    .join();
            return Leftovers.threads().contains("tidemark-1-sync-0-1");
        });
    }

    @Test
    @Tag("slow")
    void shouldEndFurtherThreadsWhenIdleAndAtTheClose(@TempDir Path directory) {
        try (Broker broker = Broker.start(SingleBroker.config(directory).build());
                Client client = broker.client();
                Producer producer = client.producer()) {
            client.admin().createTopic("t", PARTITIONS, 1);
            sendUntilFsyncsOverlap(producer);

            Cluster.await("their end", () -> Leftovers.threads().equals(Leftovers.lastingThreads()));

            sendUntilFsyncsOverlap(producer);
        }
        assertEquals(
                Set.of(),
                Leftovers.threads().stream()
                        .filter(name -> name.contains("-sync-"))
                        .collect(Collectors.toSet()));
    }
}
