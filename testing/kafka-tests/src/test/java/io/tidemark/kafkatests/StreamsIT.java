package io.tidemark.kafkatests;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.junit.TidemarkCluster;
import java.nio.file.Path;
import java.util.List;
import java.util.Properties;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.state.Stores;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class StreamsIT {
    @RegisterExtension
    static final TidemarkCluster CLUSTER = TidemarkCluster.builder()
            .brokers(3)
            .topic("lines", 2)
            .topic("counts", 1)
            .build();

    @Test
    void aCountIsRepartitionedAndRestoredFromItsChangelog(@TempDir Path directory) throws Exception {
        try (var counts = Clients.consumer(CLUSTER)) {
            counts.assign(List.of(new TopicPartition("counts", 0)));
            Clients.send(CLUSTER, "lines", List.of("pear fig pear", "plum pear"));
            assertEquals(
                    List.of("fig=1", "pear=1", "pear=2", "pear=3", "plum=1"), count(directory.resolve("a"), counts, 5));
            Clients.send(CLUSTER, "lines", List.of("fig pear"));
            assertEquals(List.of("fig=2", "pear=4"), count(directory.resolve("b"), counts, 2));
        }
        assertEquals(
                "compact",
                CLUSTER.client()
                        .admin()
                        .describeTopic("count-words-changelog")
                        .settings()
                        .get("cleanup.policy"));
    }

    /** Runs an instance without local state until it has written the given number of updates. */
    private static List<String> count(Path state, KafkaConsumer<String, String> counts, int updates) {
        StreamsBuilder builder = new StreamsBuilder();
        builder.<String, String>stream("lines")
                .flatMapValues(line -> List.of(line.split(" ", -1)))
                .groupBy((key, word) -> word)
                .count(Materialized.as(Stores.inMemoryKeyValueStore("words")))
                .toStream()
                .mapValues((word, count) -> word + "=" + count)
                .to("counts");
        Properties properties = Clients.properties(
                CLUSTER,
                "application.id=count",
                "processing.guarantee=at_least_once",
                "state.dir=" + state,
                "statestore.cache.max.bytes=0",
                "default.key.serde=" + Serdes.StringSerde.class.getName(),
                "default.value.serde=" + Serdes.StringSerde.class.getName(),
                // Streams does not leave its group on close. A static member replaces its predecessor at once.
                "main.consumer.group.instance.id=counter");
        try (KafkaStreams streams = new KafkaStreams(builder.build(), properties)) {
            streams.start();
            return Clients.sorted(Clients.pollValues(counts, updates));
        }
    }
}
