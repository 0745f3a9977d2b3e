package io.tidemark.client.internal.consumer;

import static io.tidemark.testing.TestDeadline.DEADLINE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Client;
import io.tidemark.client.ClientConfig;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.Producer;
import io.tidemark.client.internal.ClientClock;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;
import org.agrona.concurrent.NanoClock;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FailedPollTest {
    // The clock stands in for an allocation: it fails once, in a poll that has moved the position.
    @Test
    void shouldReturnCopiedRecordsBeforeAnError(@TempDir Path directory) {
        Error failure = new OutOfMemoryError("injected");
        Thread poller = Thread.currentThread();
        AtomicReference<Consumer> armed = new AtomicReference<>();
        NanoClock clock = () -> {
            Consumer consumer = Thread.currentThread() == poller ? armed.getAndSet(null) : null;
            if (consumer != null && consumer.position("t", 0) > 0) {
                throw failure;
            }
            armed.compareAndSet(null, consumer);
            return System.nanoTime();
        };
        try (Broker broker = Broker.start(BrokerConfig.builder()
                        .brokerId(1)
                        .dataDirectory(directory)
                        .coordination("local:")
                        .build());
                Client client = ClientClock.connect(
                        broker.address(), ClientConfig.builder().build(), clock);
                Producer producer = client.producer();
                Consumer consumer =
                        client.consumer(ConsumerConfig.builder().groupId("g").build())) {
            client.admin().createTopic("t", 1, 1);
            producer.send("t", 0, null, new byte[1]).join();
            consumer.assign("t");
            armed.set(consumer);

            assertEquals(1, consumer.poll(DEADLINE).size());
            assertSame(failure, assertThrows(OutOfMemoryError.class, () -> consumer.poll(Duration.ZERO)));
            producer.send("t", 0, null, new byte[1]).join();
            assertEquals(1, consumer.poll(DEADLINE).get(0).offset());
        }
    }
}
