package io.tidemark.jmh.cluster;

import io.tidemark.client.Producer;
import io.tidemark.junit.TidemarkCluster;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Does the work of several test classes in one JVM. Each starts a cluster with a topic, sends a record with Kafka's
 * producer, reads it in a group, and closes everything. The argument is {@code tidemark_listener} or {@code kafka}.
 *
 * <p>Prints the median milliseconds of a class with {@code one} broker and with {@code three}. For Tidemark, {@code
 * topic} is the time from the request for a topic with three replicas until each partition has acknowledged a record.
 */
public final class TestSuite {
    private static final String TOPIC = "orders";
    private static final int PARTITIONS = 3;
    private static final int CLASSES = 3;
    private static final int TOPICS = 15;

    private interface Work {
        void run(int number) throws Exception;
    }

    private TestSuite() {}

    public static void main(String[] arguments) throws Exception {
        Thread.currentThread().setUncaughtExceptionHandler((thread, failure) -> {
            failure.printStackTrace();
            Runtime.getRuntime().halt(1);
        });
        boolean isKafka = ClusterType.valueOf(arguments[0].toUpperCase(Locale.ROOT)) == ClusterType.KAFKA;
        double oneMs = medianMs(CLASSES, number -> runClass(isKafka, 1));
        double threeMs = medianMs(CLASSES, number -> runClass(isKafka, 3));
        System.out.println(
                ClusterWorker.REPLY + "one=" + oneMs + " three=" + threeMs + (isKafka ? "" : " topic=" + newTopicMs()));
        Runtime.getRuntime().halt(0);
    }

    /** Leaves out a first run, which loads classes. */
    private static double medianMs(int count, Work work) throws Exception {
        work.run(count);
        double[] ms = new double[count];
        for (int number = 0; number < count; number++) {
            long startNs = System.nanoTime();
            work.run(number);
            ms[number] = (System.nanoTime() - startNs) / 1e6;
        }
        Arrays.sort(ms);
        return ms[count / 2];
    }

    private static void runClass(boolean isKafka, int brokers) throws Exception {
        if (isKafka) {
            runOnKafka(brokers);
            return;
        }
        try (TidemarkCluster cluster = TidemarkCluster.builder()
                .brokers(brokers)
                .topic(TOPIC, PARTITIONS)
                .build()) {
            sendAndReceive(cluster.start().kafkaAddresses());
        }
    }

    /** Kafka gets the settings that make its first group fast. */
    private static void runOnKafka(int brokers) throws Exception {
        KafkaTestKit kit = KafkaTestKit.start(
                brokers,
                Map.of(
                        "group.initial.rebalance.delay.ms", "0",
                        "offsets.topic.num.partitions", "1",
                        "offsets.topic.replication.factor", Integer.toString(brokers)));
        try (Admin admin = Admin.create(Map.<String, Object>of("bootstrap.servers", kit.bootstrap()))) {
            admin.createTopics(List.of(new NewTopic(TOPIC, PARTITIONS, (short) brokers)))
                    .all()
                    .get();
        }
        sendAndReceive(kit.bootstrap());
        kit.cluster().close();
    }

    private static void sendAndReceive(String bootstrap) throws ExecutionException, InterruptedException {
        try (var producer = new KafkaProducer<>(
                Map.of("bootstrap.servers", bootstrap), new StringSerializer(), new StringSerializer())) {
            producer.send(new ProducerRecord<>(TOPIC, "two pears")).get();
        }
        Map<String, Object> config =
                Map.of("bootstrap.servers", bootstrap, "group.id", "test", "auto.offset.reset", "earliest");
        try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(TOPIC));
            int received = consumer.poll(Duration.ofMinutes(1)).count();
            if (received != 1) {
                throw new IllegalStateException("wrong record count: sent=1, received=" + received);
            }
        }
    }

    private static double newTopicMs() throws Exception {
        try (TidemarkCluster cluster =
                        TidemarkCluster.builder().brokers(3).build().start();
                Producer producer = cluster.client().producer()) {
            return medianMs(TOPICS, number -> {
                String topic = TOPIC + number;
                cluster.client()
                        .admin()
                        .createTopic(io.tidemark.client.NewTopic.builder(topic)
                                .partitions(PARTITIONS)
                                .build());
                CompletableFuture.allOf(IntStream.range(0, PARTITIONS)
                                .mapToObj(partition -> producer.send(topic, partition, null, new byte[100]))
                                .toArray(CompletableFuture<?>[]::new))
                        .get();
            });
        }
    }
}
