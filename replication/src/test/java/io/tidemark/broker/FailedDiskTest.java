package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.client.Producer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class FailedDiskTest {
    @Test
    void shouldHandOverWhileTheDiskOfAnIdleLeaderRejectsWrites(@TempDir Path root) throws IOException {
        try (Cluster cluster = new Cluster(root)) {
            cluster.sessionTtl(Duration.ofMinutes(10));
            cluster.startAll(3);
            try (Client client = Client.connect(cluster.addresses());
                    Producer producer = client.producer()) {
                client.admin().createTopic("t", 1, 3, 2);
                cluster.awaitSettled("t");
                producer.send("t", null, new byte[1]).join();
                int id = cluster.state("t", 0).leader().broker();
                Broker leader = cluster.broker(id);

                // Even root can neither write nor delete a directory that has entries.
                Path file = cluster.directory(id).resolve("tidemark.probe");
                Files.deleteIfExists(file);
                Files.createDirectories(file.resolve("entry"));

                Cluster.await("a smaller ISR", () -> cluster.state("t", 0).isr().size() == 2);
                BrokerState state = leader.state();
                assertEquals(BrokerState.Status.FENCED, state.status());
                assertTrue(state.reason().startsWith("the data directory cannot be written"), state::reason);
                assertEquals(1, producer.send("t", null, new byte[1]).join().offset());

                Files.delete(file.resolve("entry"));

                Cluster.await("a full ISR", () -> cluster.state("t", 0).isr().size() == 3);
                assertEquals(BrokerState.Status.RUNNING, leader.state().status());
            }
        }
    }
}
