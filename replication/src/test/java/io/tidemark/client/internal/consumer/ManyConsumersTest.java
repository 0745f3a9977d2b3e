package io.tidemark.client.internal.consumer;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Client;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** More reads wait at a real broker than it accepts on one connection. */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("slow")
@Tag("long")
class ManyConsumersTest {
    @Test
    void shouldServeOtherRequestsWhileTenThousandReadsWait(@TempDir Path directory) {
        try (Broker broker = Broker.start(BrokerConfig.builder()
                        .brokerId(1)
                        .port(0)
                        .lanes(1)
                        .dataDirectory(directory)
                        .coordination("local:")
                        .build());
                Client client = Client.connect(broker.address())) {
            client.admin().createTopic("idle", 10, 1);
            client.admin().createTopic("busy", 1, 1);
            // Longer than the timeouts of the requests below, which fail if they queue behind these reads.
            ConsumerConfig patient =
                    ConsumerConfig.builder().fetchMaxWait(Duration.ofMinutes(1)).build();
            for (int i = 0; i < 1000; i++) {
                Consumer consumer = client.consumer(patient);
                consumer.assign("idle");
                for (int partition = 0; partition < 10; partition++) {
                    consumer.seek("idle", partition, 0);
                }
            }
            Producer producer = client.producer(ProducerConfig.builder()
                    .deliveryTimeout(Duration.ofSeconds(20))
                    .build());
            Consumer reader = client.consumer();
            reader.assign("busy");
            for (int i = 0; i < 20; i++) {
                assertEquals(i, producer.send("busy", null, new byte[1]).join().offset());
                assertEquals(1, reader.poll(Duration.ofSeconds(20)).size());
                assertEquals(List.of("busy", "idle"), client.admin().listTopics());
            }
        }
    }
}
