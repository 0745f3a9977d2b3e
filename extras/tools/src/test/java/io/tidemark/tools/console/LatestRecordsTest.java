package io.tidemark.tools.console;

import static io.tidemark.testing.TestDeadline.DEADLINE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Client;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.log.TopicPartition;
import io.tidemark.tools.system.CommandFailure;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
final class LatestRecordsTest {
    private static final int RECORD_BYTES = 1000;

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void shouldHoldLessThanTwiceItsResult(int partitions, @TempDir Path directory) {
        BrokerConfig config = BrokerConfig.builder()
                .brokerId(1)
                .dataDirectory(directory)
                .coordination("local:memory")
                .build();
        try (Broker broker = Broker.start(config);
                Client client = broker.client();
                Producer producer = client.producer()) {
            client.admin().createTopic("events", partitions, 1);
            // The latest 60 records are in partition 0, so its search needs several windows.
            IntStream.range(0, 600)
                    .mapToObj(i -> new ProducerRecord("events", new byte[RECORD_BYTES - 200])
                            .withPartition(i < 540 ? i % partitions : 0)
                            .withTimestamp(i))
                    .forEach(record -> producer.send(record).join());

            assertEquals(
                    LongStream.range(540, 600).boxed().toList(),
                    find(client, partitions, 110).stream()
                            .map(ConsumedRecord::timestamp)
                            .toList());
            CommandFailure failure = assertThrows(CommandFailure.class, () -> find(client, partitions, 59));
            assertTrue(failure.getMessage().contains("do not fit into memory"), failure.getMessage());
        }
    }

    private static List<ConsumedRecord> find(Client client, int partitions, int recordsInMemory) {
        try (Consumer consumer = client.consumer()) {
            long bytesMax = (long) recordsInMemory * RECORD_BYTES;
            return new LatestRecords(consumer, reader -> reader.poll(Duration.ofMillis(50)), 60, DEADLINE, bytesMax)
                    .find(IntStream.range(0, partitions)
                            .mapToObj(partition -> new TopicPartition("events", partition))
                            .toList());
        }
    }
}
