package io.tidemark.jmh.cluster;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Client;
import io.tidemark.client.ClientConfig;
import io.tidemark.client.Consumer;
import io.tidemark.client.Listener;
import io.tidemark.client.NewTopic;
import io.tidemark.client.PartitionDescription;
import io.tidemark.client.PartitionMove;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.SendCallback;
import io.tidemark.client.Topic;
import io.tidemark.client.ValueCodec;
import io.tidemark.jmh.cluster.RunningCluster.Sender;
import io.tidemark.jmh.cluster.RunningCluster.TopicSender;
import io.tidemark.log.TopicPartition;
import io.tidemark.security.ClientAuth;
import io.tidemark.security.SecurityConfig;
import java.io.IOException;
import java.io.Reader;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.agrona.CloseHelper;
import org.jspecify.annotations.Nullable;

/** Brokers and clients with default settings. */
final class TidemarkCluster implements RunningCluster {
    private static final Duration IDLE_YIELD = Duration.ofNanos(200_000);

    private final Site site;
    private final List<Broker> local = new ArrayList<>();
    private final Client client;
    private final Supplier<Client> connector;
    private final boolean isEmbedded;
    private int topics;

    private @Nullable KafkaClients kafkaClients;

    /** If the brokers run in this JVM, the first hosts the client and leads everything. */
    TidemarkCluster(Site site, ClusterType type) throws IOException {
        this.site = site;
        Path directory = site.directory();
        isEmbedded = type == ClusterType.TIDEMARK_ONE_JVM || type == ClusterType.TIDEMARK_YIELDING;
        String coordination = switch (type) {
            case TIDEMARK_ETCD -> LoopbackEtcd.start(directory).uri();
            case TIDEMARK_POSTGRESQL -> LoopbackPostgres.start(directory).uri("bench");
            default ->
                "zk://" + Startup.HOST + ":"
                        + LoopbackZooKeeper.start(directory).getClientPort() + "/bench";
        };
        boolean hasKafkaPorts = !isEmbedded && type != ClusterType.TIDEMARK_TLS;
        for (int id = 0; id < Startup.NODES; id++) {
            String[] arguments = Stream.of(
                            site.dataDirectory(id),
                            coordination,
                            id,
                            site.port(id),
                            hasKafkaPorts ? site.kafkaPort(id) : -1)
                    .map(Object::toString)
                    .toArray(String[]::new);
            if (isEmbedded) {
                local.add(start(arguments, type == ClusterType.TIDEMARK_YIELDING ? IDLE_YIELD : Duration.ZERO));
            } else {
                site.start(id, TidemarkCluster.class, arguments);
            }
        }
        Startup.await(
                "the brokers to start",
                () -> IntStream.range(0, Startup.NODES).allMatch(id -> Files.exists(startedFile(directory, id))));

        connector = () -> Client.connect(
                coordination,
                ClientConfig.builder().security(security(directory)).build());
        client = isEmbedded ? local.get(0).client() : connector.get();
        Startup.await("all brokers and a controller", () -> {
            var cluster = client.admin().describeCluster();
            return cluster.brokers().size() == Startup.NODES && cluster.controller() >= 0;
        });
    }

    /** Every process uses TLS if there are certificates. */
    private static SecurityConfig security(Path directory) {
        Path tls = directory.resolve("tls");
        return Files.exists(tls)
                ? SecurityConfig.builder()
                        .keyStore(tls.resolve("node.pem"))
                        .trustStore(tls.resolve("ca.crt"))
                        .clientAuth(ClientAuth.REQUIRED)
                        .build()
                : SecurityConfig.none();
    }

    /** Runs one broker. */
    public static void main(String[] arguments) {
        Jvm.haltWithParent();
        start(arguments, Duration.ZERO);
    }

    private static Broker start(String[] arguments, Duration idleYield) {
        Path data = Path.of(arguments[0]);
        Path directory = Objects.requireNonNull(data.getParent());
        int id = Integer.parseInt(arguments[2]);
        BrokerConfig.Builder config = BrokerConfig.builder()
                .brokerId(id)
                .dataDirectory(data)
                .coordination(arguments[1])
                .port(Integer.parseInt(arguments[3]))
                .idleYield(idleYield)
                .security(security(directory));
        int kafkaPort = Integer.parseInt(arguments[4]);
        if (kafkaPort >= 0) {
            config.kafkaPort(kafkaPort).autoCreateTopics(false);
        }
        Broker broker = Broker.start(config.build());
        try {
            Files.writeString(startedFile(directory, id), "");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return broker;
    }

    private static Path startedFile(Path directory, int id) {
        return directory.resolve("started-" + id);
    }

    KafkaClients kafkaClients() {
        if (kafkaClients == null) {
            kafkaClients = new KafkaClients(site, Startup.HOST + ":" + site.kafkaPort(0));
        }
        return kafkaClients;
    }

    @Override
    public Sender open(Load load, Runnable onCommit) throws Exception {
        if (load.usesKafkaClients()) {
            return kafkaClients().open(load, onCommit);
        }
        String topic = "bench-" + topics++;
        if (load.option().isCounter()) {
            return new ReplicatedCounter(topic, local, client.admin(), load);
        }
        NewTopic.Builder created = NewTopic.builder(topic).assignment(Site.assignment(load, isEmbedded));
        if (load.option() == Load.Option.REPLICATED) {
            created.durability(NewTopic.Durability.REPLICATED);
        }
        load.topicSettings().forEach(created::setting);
        client.admin().createTopic(created.build());
        Startup.await(
                "a full ISR",
                () -> isTrueOfEach(
                        topic, load.partitions(), partition -> partition.isr().size() == load.replicas()));
        return new NativeSender(topic, load, onCommit);
    }

    private boolean isTrueOfEach(String topic, int count, Predicate<PartitionDescription> condition) {
        List<PartitionDescription> described =
                client.admin().describeTopic(topic).partitions();
        return described.size() == count && described.stream().allMatch(condition);
    }

    private final class NativeSender implements TopicSender {
        private final @Nullable Client ownClient;
        private final Producer producer;
        private final List<TopicPartition> partitions = new ArrayList<>();
        private final String topic;
        private final Supplier<byte @Nullable []> keys;
        private final byte[] value;
        private final boolean needsCallback;
        private final boolean hasTransactions;
        private final int initialReplicas;
        private final SendCallback callback;

        NativeSender(String topic, Load load, Runnable onCommit) {
            this.topic = topic;
            ownClient = load.option() == Load.Option.OWN_CLIENT ? connector.get() : null;
            hasTransactions = load.option() == Load.Option.TRANSACTION;
            initialReplicas = load.replicas();
            if (hasTransactions) {
                producer = client.producer(
                        ProducerConfig.builder().transactionalId(topic).build());
                producer.beginTransaction();
            } else {
                producer = Objects.requireNonNullElse(ownClient, client).producer();
            }
            keys = load.newKeys();
            value = load.newValue();
            needsCallback = load.isScheduled() || load.pace() == Load.Pace.CONCURRENT;
            callback = (position, failure) -> onCommit.run();
            IntStream.range(0, load.partitions()).forEach(i -> partitions.add(new TopicPartition(topic, i)));
            sendToEachPartition();
            if (hasTransactions) {
                producer.commitTransaction();
            }
        }

        @Override
        public void sendToEachPartition() {
            partitions.stream()
                    .map(partition -> producer.send(topic, partition.partition(), null, value))
                    .toList()
                    .forEach(CompletableFuture::join);
        }

        @Override
        public void sendTo(int partition) {
            producer.send(topic, partition, null, value).join();
        }

        @Override
        public void send(int partition, byte[] ownValue) {
            producer.send(topic, partition, null, ownValue, callback);
        }

        @Override
        public Instance listen(Handler handler) {
            Client own = Client.connect(Startup.HOST + ":" + site.port(0));
            Listener listener = own.listen(Topic.of(topic, ValueCodec.of(bytes -> bytes, bytes -> bytes)), topic)
                    .start(message -> handler.handle(
                            message.record().partition(), message.record().offset()));
            return new Instance(() -> listener.status().partitions(), () -> CloseHelper.closeAll(listener, own));
        }

        @Override
        public Reader openReader() {
            Client own = Client.connect(Startup.HOST + ":" + site.port(0));
            Consumer consumer = own.consumer();
            consumer.assign(partitions);
            consumer.endOffsets(partitions).forEach(consumer::seek);
            return new NativeReader(own, consumer);
        }

        @Override
        public void addReplica() {
            client.admin()
                    .reassign(List.of(new PartitionMove(
                            topic, 0, IntStream.range(0, Startup.NODES).boxed().toList())));
        }

        @Override
        public boolean hasFullIsr() {
            return isTrueOfEach(
                    topic, partitions.size(), partition -> partition.isr().size() == Startup.NODES);
        }

        @Override
        public boolean electPreferred() {
            client.admin().electPreferred(List.of(topic));
            return isTrueOfEach(
                    topic,
                    partitions.size(),
                    partition -> partition.assignment().get(0) == partition.leader());
        }

        @Override
        public void send() {
            if (needsCallback) {
                producer.send(topic, keys.get(), value, callback);
            } else {
                // The README's call. The end offsets reveal a failed send.
                var unused = producer.send(topic, keys.get(), value);
            }
        }

        @Override
        public void sendAndWait() {
            if (hasTransactions) {
                producer.beginTransaction();
                partitions.forEach(partition -> producer.send(topic, partition.partition(), null, value, callback));
                producer.commitTransaction();
            } else {
                producer.send(topic, null, value).join();
            }
        }

        @Override
        public void flush() {
            producer.flush();
        }

        @Override
        public long finish() {
            producer.close();
            CloseHelper.close(ownClient);
            List<PartitionDescription> states =
                    client.admin().describeTopic(topic).partitions();
            // Another broker can reply than the one that reported a new replica in the ISR, and may not know that yet.
            if (states.stream().anyMatch(partition -> partition.isr().size() < initialReplicas)) {
                throw new IllegalStateException("a replica left the ISR: topic=" + topic + ", partitions=" + states);
            }
            long records;
            try (Consumer consumer = client.consumer()) {
                records = consumer.endOffsets(partitions).values().stream()
                        // A transaction has a record and a marker, and the last marker may be in flight.
                        .mapToLong(end -> hasTransactions ? (end - 1) / 2 : end - 1)
                        .sum();
            }
            client.admin().deleteTopic(topic);
            site.awaitDeleted(topic);
            return hasTransactions ? records / partitions.size() : records;
        }
    }

    private record NativeReader(Client client, Consumer consumer) implements Reader {
        @Override
        public int poll() {
            return consumer.poll(Duration.ofSeconds(1)).size();
        }

        @Override
        public List<byte[]> pollValues() {
            return consumer.poll(Duration.ofSeconds(1)).stream()
                    .map(record -> Objects.requireNonNull(record.value()))
                    .toList();
        }

        @Override
        public void rewind() {
            consumer.assignment().forEach(partition -> consumer.seek(partition, 0));
        }

        @Override
        public void close() {
            client.close();
        }
    }
}
