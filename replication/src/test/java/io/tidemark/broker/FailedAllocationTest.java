package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.client.Client;
import io.tidemark.client.Producer;
import io.tidemark.partition.PartitionId;
import io.tidemark.pipeline.LaneAgent;
import io.tidemark.pipeline.LaneView;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FailedAllocationTest {
    @Test
    void shouldServeItsOnlyReplicaAgainAfterALaneRanOutOfMemory(@TempDir Path directory) throws Exception {
        try (Broker broker = Broker.start(SingleBroker.config(directory).build());
                Client client = broker.client();
                Producer embedded = client.producer()) {
            SingleBroker.createAndSend(broker.address());

            for (int round = 1; round <= 2; round++) {
                laneOf(broker).proxy().release(new PartitionId(new UUID(0, 0), 0), () -> {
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

    /** The JVM wraps the error in this way if it cannot link a call. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldServeItsOnlyReplicaAgainAfterItsLogRanOutOfMemory(boolean resetsLane, @TempDir Path directory)
            throws Exception {
        try (Broker broker = Broker.start(SingleBroker.config(directory).build())) {
            SingleBroker.createAndSend(broker.address());
            LaneAgent lane = laneOf(broker);
            CompletableFuture<Boolean> failed = new CompletableFuture<>();
            lane.proxy().release(new PartitionId(new UUID(0, 0), 0), () -> {
                OutOfMemoryError error = new OutOfMemoryError("injected");
                LaneView.of(lane).forEach(replica -> replica.log().replica().suspect(new InternalError(error)));
                failed.complete(true);
                if (resetsLane) {
                    throw error;
                }
            });
            failed.join();

            assertEquals(1, SingleBroker.send(broker.address()));
        }
    }

    private static LaneAgent laneOf(Broker broker) throws ReflectiveOperationException {
        Field field = Broker.class.getDeclaredField("lifecycle");
        field.setAccessible(true);
        return ((BrokerLifecycle) field.get(broker)).agents().lanes().get(0);
    }
}
