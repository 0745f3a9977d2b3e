package io.tidemark.jmh.cluster;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Starts one embedded broker in a new JVM, as a test does, and sends it one record with Kafka's producer. The argument
 * is {@code tidemark_listener} or {@code kafka}. Prints the milliseconds until the broker is {@code ready} and until
 * the record is {@code acknowledged}. The caller deletes the temporary directory.
 */
public final class ColdStart {
    private ColdStart() {}

    public static void main(String[] arguments) throws Exception {
        Thread.currentThread().setUncaughtExceptionHandler((thread, failure) -> {
            failure.printStackTrace();
            Runtime.getRuntime().halt(1);
        });
        boolean isKafka = ClusterType.valueOf(arguments[0].toUpperCase(Locale.ROOT)) == ClusterType.KAFKA;
        long startNs = System.nanoTime();
        String bootstrap = isKafka
                ? KafkaTestKit.start(1, Map.of()).bootstrap()
                : startTidemark(Files.createTempDirectory("broker"));
        long readyNs = System.nanoTime();
        // Short back-offs, so that a retry while the topic is created adds little.
        Map<String, Object> config =
                Map.of("bootstrap.servers", bootstrap, "retry.backoff.ms", 20, "retry.backoff.max.ms", 20);
        new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer())
                .send(new ProducerRecord<>("first", new byte[100]))
                .get();
        long acknowledgedNs = System.nanoTime();
        System.out.println(ClusterWorker.REPLY + "ready=" + (readyNs - startNs) / 1e6 + " acknowledged="
                + (acknowledgedNs - startNs) / 1e6);
        Runtime.getRuntime().halt(0);
    }

    private static String startTidemark(Path directory) {
        return Broker.start(BrokerConfig.builder()
                        .brokerId(0)
                        .dataDirectory(directory)
                        .coordination("local:")
                        .kafkaPort(0)
                        .build())
                .kafkaAddress()
                .orElseThrow();
    }
}
