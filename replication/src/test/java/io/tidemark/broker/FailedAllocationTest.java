package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.client.Client;
import io.tidemark.client.Producer;
import io.tidemark.partition.PartitionId;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FailedAllocationTest {
    @Test
    void shouldServeItsOnlyReplicaAgainAfterALaneRanOutOfMemory(@TempDir Path directory) throws Exception {
        try (Broker broker = Broker.start(SingleBroker.config(directory).build());
                Client client = broker.client();
                Producer embedded = client.producer()) {
            SingleBroker.createAndSend(broker.address());
            Field field = Broker.class.getDeclaredField("lifecycle");
            field.setAccessible(true);
            BrokerLifecycle lifecycle = (BrokerLifecycle) field.get(broker);
            for (int round = 1; round <= 2; round++) {
                lifecycle.agents().lanes().get(0).proxy().release(new PartitionId(new UUID(0, 0), 0), () -> {
                    throw new OutOfMemoryError("injected");
                });
                assertEquals(
                        2L * round - 1,
                        embedded.send("t", null, new byte[1]).join().offset());
                assertEquals(2L * round, SingleBroker.send(broker.address()));
            }
            Cluster.await("the broker runs", () -> broker.state().isRunning());
            assertEquals(3, broker.counters().get("leader.epochs"));
        }
    }
}
