package io.tidemark.jmh.cluster;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Client;
import io.tidemark.client.ClientConfig;
import io.tidemark.client.Consumer;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.SendCallback;
import io.tidemark.log.TopicPartition;
import io.tidemark.security.ClientAuth;
import io.tidemark.security.SecurityConfig;
import io.tidemark.security.internal.DevelopmentCa;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.agrona.CloseHelper;
import org.jspecify.annotations.Nullable;

/** Brokers and a producer with default settings. ZooKeeper runs in this JVM. */
final class TidemarkCluster implements RunningCluster {
    private static final Duration IDLE_YIELD = Duration.ofNanos(200_000);

    private final Site site;
    private final List<Broker> local;
    private final Client client;
    private final Supplier<Client> connector;
    private final boolean isEmbedded;
    private int topics;

    /** Runs the first {@code localBrokers} in this JVM. If there is one, it hosts the client and leads everything. */
    TidemarkCluster(Site site, int localBrokers) throws IOException {
        this(site, localBrokers, Duration.ZERO);
    }

    private TidemarkCluster(Site site, int localBrokers, Duration idleYield) throws IOException {
        this.site = site;
        Path directory = site.directory();
        String coordination = "zk://" + Startup.HOST + ":"
                + LoopbackZooKeeper.start(directory).getClientPort() + "/bench";
        for (int id = localBrokers; id < Startup.NODES; id++) {
            Jvm.startNode(directory, TidemarkCluster.class, arguments(site, coordination, id));
        }
        local = IntStream.range(0, localBrokers)
                .mapToObj(id -> start(arguments(site, coordination, id), idleYield))
                .toList();
        Startup.await(
                "the brokers to start",
                () -> IntStream.range(0, Startup.NODES).allMatch(id -> Files.exists(startedFile(directory, id))));
        isEmbedded = localBrokers > 0;
        connector = () -> Client.connect(
                coordination,
                ClientConfig.builder().security(security(directory)).build());
        client = isEmbedded ? local.get(0).client() : connector.get();
        Startup.await("all brokers and a controller", () -> {
            var cluster = client.admin().describeCluster();
            return cluster.brokers().size() == Startup.NODES && cluster.controller() >= 0;
        });
    }

    static TidemarkCluster yielding(Site site) throws IOException {
        return new TidemarkCluster(site, Startup.NODES, IDLE_YIELD);
    }

    static TidemarkCluster withTls(Site site) throws IOException {
        DevelopmentCa.create(site.directory().resolve("tls")).issue("node");
        return new TidemarkCluster(site, 0);
    }

    /** Every process uses TLS if {@link #withTls} has written certificates. */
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

    private static String[] arguments(Site site, String coordination, int id) {
        return Stream.of(site.dataDirectory(id), coordination, id, site.port(id))
                .map(Object::toString)
                .toArray(String[]::new);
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
        Broker broker = Broker.start(config.build());
        try {
            Files.createFile(startedFile(directory, id));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return broker;
    }

    private static Path startedFile(Path directory, int id) {
        return directory.resolve("started-" + id);
    }

    @Override
    public Sender open(Load load, Runnable onCommit) {
        String topic = "bench-" + topics++;
        if (load.option().isCounter()) {
            return new ReplicatedCounter(topic, local, client.admin(), load);
        }
        boolean isFsynced = load.option() == Load.Option.FSYNC;
        NewTopic.Builder created = NewTopic.builder(topic)
                .assignment(Site.assignment(load.partitions(), isEmbedded))
                .durability(isFsynced ? NewTopic.Durability.FSYNCED : NewTopic.Durability.REPLICATED);
        load.topicSettings().forEach(created::setting);
        client.admin().createTopic(created.build());
        Startup.await("a full ISR", () -> hasFullIsr(topic));
        return new TopicSender(topic, load, onCommit);
    }

    private boolean hasFullIsr(String topic) {
        return client.admin().describeTopic(topic).partitions().stream()
                .allMatch(partition -> partition.isr().size() == Startup.NODES);
    }

    private final class TopicSender implements Sender {
        private final @Nullable Client ownClient;
        private final Producer producer;
        private final List<TopicPartition> partitions = new ArrayList<>();
        private final String topic;
        private final byte[] value;
        private final boolean needsCallback;
        private final boolean hasTransactions;
        private final SendCallback callback;

        TopicSender(String topic, Load load, Runnable onCommit) {
            this.topic = topic;
            ownClient = load.option() == Load.Option.OWN_CLIENT ? connector.get() : null;
            hasTransactions = load.option() == Load.Option.TRANSACTION;
            if (hasTransactions) {
                producer = client.producer(
                        ProducerConfig.builder().transactionalId(topic).build());
                producer.beginTransaction();
            } else {
                producer = Objects.requireNonNullElse(ownClient, client).producer();
            }
            value = load.newValue();
            needsCallback = load.isScheduled();
            callback = (position, failure) -> onCommit.run();
            IntStream.range(0, load.partitions()).forEach(i -> partitions.add(new TopicPartition(topic, i)));
            partitions.stream()
                    .map(partition -> producer.send(topic, partition.partition(), null, value))
                    .toList()
                    .forEach(CompletableFuture::join);
            if (hasTransactions) {
                producer.commitTransaction();
            }
        }

        @Override
        public void send() {
            if (needsCallback) {
                producer.send(topic, null, value, callback);
            } else {
                // The README's call. The end offsets reveal a failed send.
                var unused = producer.send(topic, null, value);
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
            if (!hasFullIsr(topic)) {
                throw new IllegalStateException("a replica left the ISR: topic=" + topic);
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
}
