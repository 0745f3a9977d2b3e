package io.tidemark.broker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.tidemark.client.Client;
import io.tidemark.client.Consumer;
import io.tidemark.client.Producer;
import io.tidemark.testing.TestDeadline;
import java.nio.file.Path;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Fails if a Surefire execution has the wrong JVM options. Only the execution {@code flag} has Agrona's flag. */
class JvmModeTest {
    @Test
    void shouldRunWithoutTheFlag() {
        assertFalse(Object.class.getModule().isExported("jdk.internal.misc", UnsafeBuffer.class.getModule()));
    }

    @Test
    @Tag("c2")
    void shouldRunWithoutTheFlagInTheOptimizingJvm() {
        shouldRunWithoutTheFlag();
    }

    // R=3, a client over TCP. Only a JVM with the flag can create the buffer.
    @Test
    @Tag("flag")
    void shouldReplicateARecordFromTheCallersUnsafeBufferWithTheFlag(@TempDir Path root) {
        byte[] value = "two pears".getBytes(UTF_8);
        try (Cluster cluster = new Cluster(root)) {
            cluster.startAll(3);
            try (Client client = Client.connect(cluster.broker(1).address());
                    Producer producer = client.producer();
                    Consumer consumer = client.consumer()) {
                client.admin().createTopic("t", 1, 3);
                cluster.awaitSettled("t");

                producer.sendBuffer("t", null, new UnsafeBuffer(value), (topic, partition, offset, failure) -> {});
                producer.flush();

                consumer.assign("t");
                consumer.seekToBeginning();
                assertArrayEquals(
                        value,
                        consumer.poll(TestDeadline.DEADLINE).iterator().next().value());
            }
        }
    }
}
