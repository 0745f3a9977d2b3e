package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.client.Acks;
import io.tidemark.client.Client;
import io.tidemark.client.Consumer;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.log.TopicPartition;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Real brokers, of which only the first has a size limit. */
@Tag("slow")
class UnequalLimitsTest {
    private static final TopicPartition EVENTS = new TopicPartition("events", 0);
    private static final int RECORDS = 100;

    @Test
    void shouldServeEveryRecordAndStillDeleteOnRequest(@TempDir Path root) {
        try (Cluster cluster = new Cluster(root)) {
            cluster.start(1, config -> config.dataBytesMax(300_000));
            cluster.start(2);
            try (Client client = Client.connect(cluster.addresses());
                    Producer producer = client.producer(
                            ProducerConfig.builder().acks(Acks.LEADER).build());
                    Consumer consumer = client.consumer()) {
                client.admin()
                        .createTopic(NewTopic.builder("events")
                                .assignment(List.of(List.of(1, 2)))
                                .setting("segment.bytes", "65536")
                                .build());
                for (int i = 0; i < RECORDS; i++) {
                    producer.send("events", null, new byte[10_000]).join();
                }
                Cluster.await(
                        "the other leader",
                        () -> cluster.state("events", 0).leader().broker() == 2);

                // The consumer begins while the small broker leads again.
                client.admin().electPreferred(List.of("events"));
                consumer.assign("events");
                consumer.seekToBeginning();
                List<Long> offsets = new ArrayList<>();
                Cluster.await("the last record", () -> {
                    consumer.poll(Duration.ofMillis(100)).forEach(record -> offsets.add(record.offset()));
                    return offsets.contains(RECORDS - 1L);
                });
                assertEquals(RECORDS, offsets.size());

                assertEquals(10, client.admin().deleteRecords("events", 0, 10));
                assertEquals(10, consumer.beginningOffsets(List.of(EVENTS)).get(EVENTS));
                assertEquals(2, cluster.state("events", 0).isr().size());
            }
        }
    }
}
