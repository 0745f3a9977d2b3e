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
    private static final String TEST_KIT = "org.apache.kafka.common.test.";

    private ColdStart() {}

    public static void main(String[] arguments) throws Exception {
        Thread.currentThread().setUncaughtExceptionHandler((thread, failure) -> {
            failure.printStackTrace();
            Runtime.getRuntime().halt(1);
        });
        boolean isKafka = ClusterType.valueOf(arguments[0].toUpperCase(Locale.ROOT)) == ClusterType.KAFKA;
        long startNs = System.nanoTime();
        String bootstrap = isKafka ? startKafka() : startTidemark(Files.createTempDirectory("broker"));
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

    /** One node is both broker and controller. Reflection keeps the server and Scala out of the build. */
    private static String startKafka() throws ReflectiveOperationException {
        Class<?> type = Class.forName(TEST_KIT + "TestKitNodes$Builder");
        Object builder = type.getConstructor().newInstance();
        type.getMethod("setCombined", boolean.class).invoke(builder, true);
        type.getMethod("setNumBrokerNodes", int.class).invoke(builder, 1);
        type.getMethod("setNumControllerNodes", int.class).invoke(builder, 1);
        Object nodes = call(builder, "build");
        Object cluster = call(
                Class.forName(TEST_KIT + "KafkaClusterTestKit$Builder")
                        .getConstructor(nodes.getClass())
                        .newInstance(nodes),
                "build");
        call(cluster, "format");
        call(cluster, "startup");
        call(cluster, "waitForReadyBrokers");
        return (String) call(cluster, "bootstrapServers");
    }

    private static Object call(Object target, String method) throws ReflectiveOperationException {
        return target.getClass().getMethod(method).invoke(target);
    }
}
