package io.tidemark.jmh.cluster;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.HdrHistogram.Histogram;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;

/**
 * Kafka's admin client, producer and consumer, with the same settings for Kafka's brokers and for Tidemark's listener.
 */
final class KafkaClients implements RunningCluster {
    /** Timing every record would slow the producer. */
    private static final int RECORDS_PER_LATENCY = 256;

    private final Site site;
    private final String bootstrap;
    private final Admin admin;
    private int topics;

    KafkaClients(Site site, String bootstrap) {
        this.site = site;
        this.bootstrap = bootstrap;
        Map<String, Object> config = connection();
        config.put("default.api.timeout.ms", 120_000);
        admin = Admin.create(config);
        Startup.await("all brokers", () -> join(admin.describeCluster().nodes()).size() == Startup.NODES);
    }

    private Map<String, Object> connection() {
        Map<String, Object> config = new HashMap<>(KafkaCluster.security(site));
        config.put("bootstrap.servers", bootstrap);
        return config;
    }

    @Override
    public Sender open(Load load, Runnable onCommit) throws Exception {
        String topic = "kafka-bench-" + topics++;
        Map<Integer, List<Integer>> assignment = new HashMap<>();
        Site.assignment(load, false).forEach(replicas -> assignment.put(assignment.size(), replicas));
        admin.createTopics(List.of(new NewTopic(topic, assignment).configs(load.topicSettings())))
                .all()
                .get();

        Map<String, Object> config = connection();
        config.put("acks", "all");
        if (!load.hasKafkaDefaults()) {
            config.put("batch.size", load.isBatched() ? 256 << 10 : 16 << 10);
            config.put("linger.ms", load.isBatched() ? 10 : 0);
        }
        config.put("retry.backoff.ms", 20);
        config.put("send.buffer.bytes", -1);

        var producer = new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer());
        return new KafkaSender(producer, topic, load, onCommit);
    }

    /** A topic with Kafka's producer. */
    final class KafkaSender implements TopicSender {
        private final KafkaProducer<byte[], byte[]> producer;
        private final String topic;
        private final Supplier<byte @Nullable []> keys;
        private final byte[] value;
        private final Callback callback;
        private final AtomicLong committed = new AtomicLong();
        private final Histogram latencies = new Histogram(TimeUnit.MINUTES.toNanos(10), 3);
        private final List<TopicPartition> partitions;
        private final int fetchWaitMs;
        private final String listenerProtocol;
        private long sent;

        KafkaSender(KafkaProducer<byte[], byte[]> producer, String topic, Load load, Runnable onCommit)
                throws Exception {
            this.producer = producer;
            this.topic = topic;
            keys = load.newKeys();
            value = load.newValue();
            // After a rewind, the consumer first waits for the reply to its fetch at the end.
            fetchWaitMs = load.pace() == Load.Pace.CONSUME ? 5 : 500;
            listenerProtocol = load.option() == Load.Option.CONSUMER_PROTOCOL ? "consumer" : "classic";
            partitions = IntStream.range(0, load.partitions())
                    .mapToObj(partition -> new TopicPartition(topic, partition))
                    .toList();
            sendToEachPartition();
            callback = (metadata, failure) -> {
                if (failure == null) {
                    committed.lazySet(committed.get() + 1);
                }
                onCommit.run();
            };
        }

        @Override
        public void send() {
            var record = new ProducerRecord<byte[], byte[]>(topic, keys.get(), value);
            var unused = producer.send(record, sent++ % RECORDS_PER_LATENCY == 0 ? timedCallback() : callback);
        }

        private Callback timedCallback() {
            long sentNs = System.nanoTime();
            return (metadata, failure) -> {
                latencies.recordValue(System.nanoTime() - sentNs);
                callback.onCompletion(metadata, failure);
            };
        }

        @Override
        public Map<String, Double> latencyUnderLoad() {
            return Map.of("p99", latencies.getValueAtPercentile(99) / 1e3);
        }

        @Override
        public void sendAndWait() throws Exception {
            producer.send(new ProducerRecord<>(topic, value), callback).get();
        }

        @Override
        public void sendToEachPartition() throws Exception {
            for (var reply : partitions.stream()
                    .map(each -> producer.send(new ProducerRecord<>(topic, each.partition(), null, value)))
                    .toList()) {
                reply.get();
            }
        }

        @Override
        public void sendTo(int partition) throws Exception {
            producer.send(new ProducerRecord<>(topic, partition, null, value)).get();
        }

        @Override
        public void send(int partition, byte[] ownValue) {
            var unused = producer.send(new ProducerRecord<>(topic, partition, null, ownValue), callback);
        }

        /** Returns the options that direct one of Kafka's tools to the topic. */
        List<String> toolOptions() {
            return List.of("--bootstrap-server", bootstrap, "--topic", topic);
        }

        @Override
        public Instance listen(Handler handler) {
            return SpringListener.start(bootstrap, topic, listenerProtocol, handler);
        }

        @Override
        public Reader openReader() {
            return new KafkaReader(bootstrap, partitions, fetchWaitMs);
        }

        /** Opens a member of the topic's group, which joins at its first poll. */
        KafkaConsumer<byte[], byte[]> subscribe(ConsumerRebalanceListener listener) {
            Map<String, Object> config = Map.of(
                    "bootstrap.servers",
                    bootstrap,
                    "group.id",
                    topic,
                    "group.protocol",
                    "consumer",
                    "fetch.max.wait.ms",
                    2_000);
            var consumer = new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer());
            consumer.subscribe(List.of(topic), listener);
            return consumer;
        }

        @Override
        public void addReplica() throws Exception {
            var all = new NewPartitionReassignment(
                    IntStream.range(0, Startup.NODES).boxed().toList());
            admin.alterPartitionReassignments(Map.of(partitions.get(0), Optional.of(all)))
                    .all()
                    .get();
        }

        @Override
        public boolean hasFullIsr() {
            return describe().allMatch(partition -> partition.isr().size() == Startup.NODES);
        }

        @Override
        public boolean electPreferred() {
            join(admin.electLeaders(ElectionType.PREFERRED, Set.copyOf(partitions))
                    .partitions());
            return describe().allMatch(partition -> partition.replicas().get(0).equals(partition.leader()));
        }

        private Stream<TopicPartitionInfo> describe() {
            return join(admin.describeTopics(List.of(topic)).allTopicNames()).values().stream()
                    .flatMap(description -> description.partitions().stream());
        }

        @Override
        public void flush() {
            producer.flush();
        }

        @Override
        public long finish() throws Exception {
            producer.close();
            admin.deleteTopics(List.of(topic)).all().get();
            site.awaitDeleted(topic);
            return committed.get();
        }
    }

    private static <T> T join(KafkaFuture<T> future) {
        return future.toCompletionStage().toCompletableFuture().join();
    }

    private static final class KafkaReader implements Reader {
        private final KafkaConsumer<byte[], byte[]> consumer;

        KafkaReader(String bootstrap, List<TopicPartition> partitions, int fetchWaitMs) {

            Map<String, Object> config = Map.of(
                    "bootstrap.servers", bootstrap, "receive.buffer.bytes", -1, "fetch.max.wait.ms", fetchWaitMs);
            consumer = new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer());
            consumer.assign(partitions);
            partitions.forEach(consumer::position);
        }

        @Override
        public int poll() {
            return consumer.poll(Duration.ofSeconds(1)).count();
        }

        @Override
        public List<byte[]> pollValues() {
            List<byte[]> values = new ArrayList<>();
            consumer.poll(Duration.ofSeconds(1)).forEach(record -> values.add(record.value()));
            return values;
        }

        @Override
        public void rewind() {
            consumer.assignment().forEach(partition -> consumer.seek(partition, 0));
        }

        @Override
        public void close() {
            consumer.close();
        }
    }
}
