package io.tidemark.jmh.cluster;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.HdrHistogram.Histogram;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Kafka's admin client and producer, with the same settings for Kafka's brokers and for Tidemark's listener. */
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
        admin = Admin.create(Map.<String, Object>of("bootstrap.servers", bootstrap, "default.api.timeout.ms", 120_000));
        Startup.await(
                "all brokers",
                () -> admin.describeCluster()
                                .nodes()
                                .toCompletionStage()
                                .toCompletableFuture()
                                .join()
                                .size()
                        == Startup.NODES);
    }

    @Override
    public Sender open(Load load, Runnable onCommit) throws Exception {
        String topic = "bench-" + topics++;
        Map<Integer, List<Integer>> assignment = new HashMap<>();
        Site.assignment(load.partitions(), false).forEach(replicas -> assignment.put(assignment.size(), replicas));
        admin.createTopics(List.of(new NewTopic(topic, assignment).configs(load.topicSettings())))
                .all()
                .get();
        boolean isBatched = load.pace() == Load.Pace.THROUGHPUT || load.pace() == Load.Pace.STEADY;
        Map<String, Object> config = new HashMap<>();
        config.put("bootstrap.servers", bootstrap);
        config.put("acks", "all");
        config.put("batch.size", isBatched ? 256 << 10 : 16 << 10);
        config.put("linger.ms", isBatched ? 10 : 0);
        config.put("retry.backoff.ms", 20);
        config.put("send.buffer.bytes", -1);
        if (load.option() == Load.Option.TRANSACTION) {
            config.put("transactional.id", topic);
            config.put("retry.backoff.ms", 1);
        }
        var producer = new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer());
        return new TopicSender(producer, topic, load, onCommit);
    }

    private final class TopicSender implements Sender {
        private final KafkaProducer<byte[], byte[]> producer;
        private final String topic;
        private final byte[] value;
        private final Callback callback;
        private final AtomicLong committed = new AtomicLong();
        private final Histogram latencies = new Histogram(TimeUnit.MINUTES.toNanos(10), 3);
        private final int transactionPartitions;
        private long sent;

        TopicSender(KafkaProducer<byte[], byte[]> producer, String topic, Load load, Runnable onCommit)
                throws Exception {
            this.producer = producer;
            this.topic = topic;
            value = load.newValue();
            transactionPartitions = load.option() == Load.Option.TRANSACTION ? load.partitions() : 0;
            if (transactionPartitions > 0) {
                producer.initTransactions();
                producer.beginTransaction();
            }
            for (var first : IntStream.range(0, load.partitions())
                    .mapToObj(partition -> producer.send(new ProducerRecord<>(topic, partition, null, value)))
                    .toList()) {
                first.get();
            }
            if (transactionPartitions > 0) {
                producer.commitTransaction();
            }
            callback = (metadata, failure) -> {
                if (failure == null) {
                    committed.lazySet(committed.get() + 1);
                }
                onCommit.run();
            };
        }

        @Override
        public void send() {
            var record = new ProducerRecord<byte[], byte[]>(topic, value);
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
            if (transactionPartitions == 0) {
                producer.send(new ProducerRecord<>(topic, value), callback).get();
                return;
            }
            producer.beginTransaction();
            for (int partition = 0; partition < transactionPartitions; partition++) {
                var unused = producer.send(new ProducerRecord<>(topic, partition, null, value));
            }
            producer.commitTransaction();
            committed.incrementAndGet();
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
}
