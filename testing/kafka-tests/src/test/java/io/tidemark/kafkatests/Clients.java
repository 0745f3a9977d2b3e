package io.tidemark.kafkatests;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.client.Client;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.junit.TidemarkCluster;
import io.tidemark.testing.TestDeadline;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Kafka clients for strings, and checks of what they stored. Uses only methods that kafka-clients 3.0 has. */
final class Clients {
    static final Duration WAIT = TestDeadline.DEADLINE;
    static final Duration POLL = Duration.ofMillis(20);

    /** In the order of their ids in a batch's attributes. */
    private static final List<String> CODECS = List.of("none", "gzip", "snappy", "lz4", "zstd");

    private static final int CODEC_POSITION = 22;

    private Clients() {}

    static Properties properties(TidemarkCluster cluster, String... settings) {
        return properties(cluster.kafkaAddresses(), settings);
    }

    static Properties properties(String addresses, String... settings) {
        Properties properties = new Properties();
        properties.setProperty("bootstrap.servers", addresses);
        properties.setProperty("auto.offset.reset", "earliest");
        // Rebalances wait for a heartbeat, and closing a consumer waits for its fetch.
        properties.setProperty("heartbeat.interval.ms", "100");
        properties.setProperty("fetch.max.wait.ms", "50");
        for (String setting : settings) {
            String[] parts = setting.split("=", 2);
            properties.setProperty(parts[0], parts[1]);
        }
        if ("consumer".equals(properties.getProperty("group.protocol"))) {
            // The broker sets the interval, and the consumer rejects the key.
            properties.remove("heartbeat.interval.ms");
        }
        return properties;
    }

    static KafkaProducer<String, String> producer(TidemarkCluster cluster, String... settings) {
        return new KafkaProducer<>(properties(cluster, settings), new StringSerializer(), new StringSerializer());
    }

    static KafkaConsumer<String, String> consumer(TidemarkCluster cluster, String... settings) {
        return new KafkaConsumer<>(properties(cluster, settings), new StringDeserializer(), new StringDeserializer());
    }

    /** Returns values that every codec makes smaller. librdkafka would otherwise send them uncompressed. */
    static List<String> values(int from, int to) {
        return IntStream.range(from, to).mapToObj(i -> i + "x".repeat(200)).toList();
    }

    /** Sends each value with itself as the key, and waits for the acknowledgements. */
    static void send(TidemarkCluster cluster, String topic, List<String> values, String... settings) throws Exception {
        try (var producer = producer(cluster, settings)) {
            for (var result : values.stream()
                    .map(value -> producer.send(new ProducerRecord<>(topic, value, value)))
                    .toList()) {
                result.get();
            }
        }
    }

    static List<ConsumerRecord<String, String>> poll(KafkaConsumer<String, String> consumer, int count) {
        List<ConsumerRecord<String, String>> records = new ArrayList<>();
        await(count + " records", () -> {
            consumer.poll(POLL).forEach(records::add);
            return records.size() >= count;
        });
        return records;
    }

    static List<String> pollValues(KafkaConsumer<String, String> consumer, int count) {
        return poll(consumer, count).stream().map(ConsumerRecord::value).toList();
    }

    /** Reads a whole topic with the native client. */
    static List<ConsumedRecord> stored(Client client, String topic) {
        List<ConsumedRecord> records = new ArrayList<>();
        try (var consumer = client.consumer()) {
            consumer.assign(topic);
            consumer.seekToBeginning();
            long count = consumer.endOffsets(consumer.assignment()).values().stream()
                    .mapToLong(end -> end)
                    .sum();
            await("the end of " + topic, () -> {
                records.addAll(consumer.poll(POLL));
                return records.size() >= count;
            });
        }
        return records;
    }

    static List<String> storedValues(TidemarkCluster cluster, String topic) {
        return stored(cluster.client(), topic).stream()
                .map(record -> new String(record.value(), UTF_8))
                .toList();
    }

    /** Returns the codec of the first batch of partition 0. A client may silently decide not to compress. */
    static String storedCodec(TidemarkCluster cluster, String topic) throws IOException {
        Path directory = cluster.dataDirectory(cluster.awaitLeader(topic, 0)).resolve(topic + "-0");
        try (InputStream segment = Files.newInputStream(directory.resolve("0".repeat(20) + ".log"))) {
            segment.skipNBytes(CODEC_POSITION);
            return CODECS.get(segment.read() & 7);
        }
    }

    static List<String> sorted(List<String> values) {
        return values.stream().sorted().toList();
    }

    static void await(String what, BooleanSupplier condition) {
        TestDeadline.await(what, condition);
    }
}
