package io.tidemark.jmh.cluster;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Client;
import io.tidemark.client.ClientConfig;
import io.tidemark.client.Consumer;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.client.SendCallback;
import io.tidemark.log.TopicPartition;
import io.tidemark.security.ClientAuth;
import io.tidemark.security.SecurityConfig;
import io.tidemark.security.internal.DevelopmentCa;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Brokers and a producer with default settings. ZooKeeper runs in this JVM. */
final class TidemarkCluster implements RunningCluster {
    private final Client client;
    private final boolean isEmbedded;
    private final @Nullable YieldingHosts hosts;
    private int topics;

    /** Runs the first {@code localBrokers} in this JVM. If there is one, it hosts the client and leads everything. */
    TidemarkCluster(Path directory, int localBrokers) throws IOException {
        this(directory, localBrokers, null);
    }

    private TidemarkCluster(Path directory, int localBrokers, @Nullable YieldingHosts hosts) throws IOException {
        this.hosts = hosts;
        String coordination = "zk://" + Startup.HOST + ":"
                + LoopbackZooKeeper.start(directory).getClientPort() + "/bench";
        for (int id = localBrokers; id < Startup.NODES; id++) {
            Jvm.startNode(directory, TidemarkCluster.class, directory.toString(), coordination, Integer.toString(id));
        }
        List<Broker> local = IntStream.range(0, localBrokers)
                .mapToObj(id -> start(directory, coordination, id, hosts))
                .toList();
        Startup.await(
                "the brokers to start",
                () -> IntStream.range(0, Startup.NODES).allMatch(id -> Files.exists(startedFile(directory, id))));
        isEmbedded = localBrokers > 0;
        client = isEmbedded
                ? local.get(0).client()
                : Client.connect(
                        coordination,
                        ClientConfig.builder().security(security(directory)).build());
        Startup.await("all brokers and a controller", () -> {
            var cluster = client.admin().describeCluster();
            return cluster.brokers().size() == Startup.NODES && cluster.controller() >= 0;
        });
    }

    static TidemarkCluster yielding(Path directory) throws IOException {
        return new TidemarkCluster(directory, Startup.NODES, new YieldingHosts());
    }

    static TidemarkCluster withTls(Path directory) throws IOException {
        DevelopmentCa.create(directory.resolve("tls")).issue("node");
        return new TidemarkCluster(directory, 0);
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
        start(Path.of(arguments[0]), arguments[1], Integer.parseInt(arguments[2]), null);
    }

    private static Broker start(Path directory, String coordination, int id, @Nullable YieldingHosts hosts) {
        BrokerConfig.Builder config = BrokerConfig.builder()
                .brokerId(id)
                .dataDirectory(directory.resolve("broker-" + id))
                .coordination(coordination)
                .security(security(directory));
        Broker broker = hosts == null ? Broker.start(config.build()) : hosts.start(config);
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
        pauseHosts(false);
        String topic = "bench-" + topics++;
        List<List<Integer>> assignment = IntStream.range(0, load.partitions())
                .map(partition -> isEmbedded ? 0 : partition)
                .mapToObj(first -> List.of(first % 3, (first + 1) % 3, (first + 2) % 3))
                .toList();
        boolean isFsynced = load.option() == Load.Option.FSYNC;
        client.admin()
                .createTopic(NewTopic.builder(topic)
                        .assignment(assignment)
                        .durability(isFsynced ? NewTopic.Durability.FSYNCED : NewTopic.Durability.REPLICATED)
                        .build());
        Startup.await("a full ISR", () -> hasFullIsr(topic));
        return new TopicSender(topic, load, onCommit);
    }

    private void pauseHosts(boolean isPaused) {
        if (hosts != null) {
            hosts.setPaused(isPaused);
        }
    }

    private boolean hasFullIsr(String topic) {
        return client.admin().describeTopic(topic).partitions().stream()
                .allMatch(partition -> partition.isr().size() == Startup.NODES);
    }

    private final class TopicSender implements Sender {
        private final Producer producer = client.producer();
        private final List<TopicPartition> partitions = new ArrayList<>();
        private final String topic;
        private final byte[] value;
        private final boolean needsCallback;
        private final SendCallback callback;

        TopicSender(String topic, Load load, Runnable onCommit) {
            this.topic = topic;
            value = load.newValue();
            needsCallback = load.pace() == Load.Pace.FIXED_RATE;
            callback = (position, failure) -> onCommit.run();
            for (int partition = 0; partition < load.partitions(); partition++) {
                partitions.add(new TopicPartition(topic, partition));
                producer.send(topic, partition, null, value).join();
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
            producer.send(topic, null, value).join();
        }

        @Override
        public void flush() {
            producer.flush();
        }

        @Override
        public long finish() {
            producer.close();
            if (!hasFullIsr(topic)) {
                throw new IllegalStateException("a replica left the ISR: topic=" + topic);
            }
            long records;
            try (Consumer consumer = client.consumer()) {
                records = consumer.endOffsets(partitions).values().stream()
                        .mapToLong(end -> end - 1)
                        .sum();
            }
            client.admin().deleteTopic(topic);
            pauseHosts(true);
            return records;
        }
    }
}
