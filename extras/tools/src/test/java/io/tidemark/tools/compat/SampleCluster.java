package io.tidemark.tools.compat;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Admin;
import io.tidemark.client.Client;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.TopicDescription;
import io.tidemark.coordination.Await;
import io.tidemark.coordination.Change;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.Coordinations;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.Listing;
import io.tidemark.coordination.Watch;
import io.tidemark.coordination.WatchListener;
import io.tidemark.log.Compression;
import io.tidemark.log.LogConfig;
import io.tidemark.log.RecordHeaders;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.agrona.CloseHelper;
import org.apache.zookeeper.server.ServerCnxnFactory;
import org.apache.zookeeper.server.ZooKeeperServer;
import org.jspecify.annotations.Nullable;

/**
 * Up to three brokers and their coordination service in one directory, driven through the released API only.
 *
 * <p>{@code clean.zip} and {@code killed.zip} have the data directories and their {@code local:} journal, after a clean
 * stop and after SIGKILL. {@code zookeeper.zip} has the data directory of a single ZooKeeper server instead of the
 * journal, and {@code postgres.zip} a SQL dump. Each includes the expected records, topics and coordination values, and
 * a batch to send again. Since 0.2 they also have groups and a compacted topic.
 */
final class SampleCluster implements AutoCloseable {
    /** A topic on broker 1 alone that holds one batch. */
    static final String SINGLE = "single";

    private final Path directory;
    private final Deque<Runnable> closers = new ArrayDeque<>();
    private final List<Broker> brokers = new ArrayList<>();
    private final Coordination coordination;

    /** Opens the coordination service: a ZooKeeper server or a {@code local:} journal. */
    SampleCluster(Path directory, boolean onZooKeeper) throws IOException, InterruptedException {
        this.directory = directory;
        Path store = Files.createDirectories(directory.resolve("coordination"));
        String uri = "local:" + store.toUri().getRawPath();
        if (onZooKeeper) {
            ServerCnxnFactory server =
                    ServerCnxnFactory.createFactory(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 100);
            ZooKeeperServer zooKeeper = new ZooKeeperServer(store.toFile(), store.toFile(), 2000);
            server.startup(zooKeeper);
            // The shutdown leaves the transaction log open, so Windows could not delete it.
            closers.push(() -> CloseHelper.close(zooKeeper.getTxnLogFactory()::close));
            closers.push(server::shutdown);
            uri = "zk://127.0.0.1:" + server.getLocalPort() + "/tidemark";
        }
        coordination = Coordinations.open(uri, CoordinationConfig.defaults());
        closers.push(coordination::close);
    }

    /** Connects to a coordination service that the caller runs. */
    SampleCluster(Path directory, String uri) {
        this.directory = directory;
        coordination = Coordinations.open(uri, CoordinationConfig.defaults());
        closers.push(coordination::close);
    }

    /** Starts three brokers and returns a client, which is closed with the cluster. */
    Client start() {
        for (int id = 1; id <= 3; id++) {
            start(id, UnaryOperator.identity());
        }
        return connect();
    }

    /** Starts one broker. The brokers stop in the reverse order of their starts. */
    void start(int id, UnaryOperator<BrokerConfig.Builder> changes) {
        BrokerConfig.Builder config = BrokerConfig.builder()
                .brokerId(id)
                .dataDirectory(directory.resolve("broker-" + id))
                .coordination("local:")
                .port(0)
                .lanes(1)
                .rack("rack-" + id)
                .segmentBytes(4096)
                .batchBytesMax(2048)
                .indexIntervalBytes(512)
                .retentionAge(LogConfig.FOREVER)
                .sessionTtl(Duration.ofSeconds(10));
        Broker broker = Broker.start(changes.apply(config).build(), coordination);
        brokers.add(broker);
        closers.push(broker::close);
    }

    /** Waits for the started brokers and returns a client, which is closed with the cluster. */
    Client connect() {
        Await.until(
                () -> "running brokers: " + brokers.stream().map(Broker::state).toList(),
                () -> brokers.stream().allMatch(broker -> broker.state().isRunning()));
        Client client = Client.connect(address());
        closers.push(client::close);
        Await.until(
                () -> "all brokers",
                () -> client.admin().describeCluster().brokers().size() == brokers.size());
        return client;
    }

    String address() {
        return brokers.get(0).address();
    }

    static void createTopics(Client client) {
        Admin admin = client.admin();
        admin.createTopic("orders", 2, 3, 2);
        admin.createTopic(NewTopic.builder("ledger")
                .partitions(1)
                .replicationFactor(2)
                .durability(NewTopic.Durability.FSYNCED)
                .setting("retention.ms", "-1")
                .setting("retention.bytes", "1000000")
                .build());
        admin.createTopic(NewTopic.builder(SINGLE)
                .assignment(List.of(List.of(1)))
                .setting("unclean.leader.election.enable", "true")
                .build());
        admin.addPartitions("orders", 3);
        admin.createTopic("deleted", 1, 1);
        admin.deleteTopic("deleted");
        try (Producer producer = client.producer()) {
            producer.send(SINGLE, null, "only".getBytes(UTF_8)).join();
        }
    }

    /** Sends records with every codec, with headers, and with null keys and values; returns their count. */
    static int produce(Client client) {
        int count = 0;
        for (Compression compression : Compression.values()) {
            try (Producer producer = client.producer(ProducerConfig.builder()
                    .compression(compression)
                    .batchBytes(1024)
                    .build())) {
                for (int i = 0; i < 8; i++) {
                    byte[] key = i == 0 ? null : ("key-" + i).getBytes(UTF_8);
                    byte[] value =
                            i == 1 ? null : (compression + "-" + i).repeat(20).getBytes(UTF_8);
                    producer.send(
                                    i < 7 ? "orders" : "ledger",
                                    i == 6 ? 1 : 0,
                                    key,
                                    value,
                                    new RecordHeaders().add("trace", key))
                            .join();
                    count++;
                }
            }
        }
        return count;
    }

    /** Sends each value as a batch of its own. */
    static void send(Client client, String topic, String... values) {
        try (Producer producer = client.producer()) {
            for (String value : values) {
                Await.value(producer.send(topic, null, value.getBytes(UTF_8)));
            }
        }
    }

    /** Checks the files that {@link #writeExpected} wrote, and that the topic accepts a further record. */
    static void assertServesAndContinues(Client client, Path directory, String topic) throws IOException {
        List<String> records = Files.readAllLines(directory.resolve("records.txt"));
        assertEquals(records, records(client, records.size()));
        assertEquals(Files.readAllLines(directory.resolve("topics.txt")), topics(client));

        send(client, topic, "further");

        List<String> all = records(client, records.size() + 1);
        assertEquals(records.size() + 1, all.size());
        assertTrue(all.containsAll(records));
    }

    /** Writes the topics, and this many records. */
    static void writeExpected(Client client, Path directory, int count) throws IOException {
        Files.write(directory.resolve("topics.txt"), topics(client));
        Files.write(directory.resolve("records.txt"), records(client, count));
    }

    /** Describes every topic and partition, leaving out what an election changes. */
    static List<String> topics(Client client) {
        List<String> lines =
                new ArrayList<>(List.of(client.admin().describeCluster().clusterId()));
        for (String name : new TreeSet<>(client.admin().listTopics())) {
            TopicDescription topic = client.admin().describeTopic(name);
            lines.add(name + " " + topic.topicId() + " " + new TreeMap<>(topic.settings()));
            topic.partitions()
                    .forEach(partition -> lines.add(name + "-" + partition.partition() + " " + partition.assignment()
                            + " " + partition.minIsr() + " " + partition.durability()));
        }
        return lines;
    }

    /** Consumes the plain topics until this many records have arrived; returns a sorted line for each. */
    static List<String> records(Client client, int count) {
        List<String> lines = new ArrayList<>();
        List<Consumer> consumers = new ArrayList<>();
        for (String topic : client.admin().listTopics()) {
            if (topic.equals(SampleTable.TOPIC) || topic.startsWith("__") || topic.startsWith(SampleMachine.NAME)) {
                continue;
            }
            Consumer consumer = client.consumer();
            consumer.assign(topic);
            consumers.add(consumer);
        }
        Await.until(() -> count + " records, got " + lines.size(), () -> {
            consumers.forEach(
                    consumer -> consumer.poll(Duration.ofMillis(10)).forEach(record -> lines.add(line(record))));
            return lines.size() >= count;
        });
        consumers.forEach(Consumer::close);
        return lines.stream().sorted().toList();
    }

    static String line(ConsumedRecord record) {
        return record.topic() + "-" + record.partition() + " " + record.offset() + " " + record.timestamp() + " "
                + text(record.key()) + " " + text(record.value()) + " " + headers(record);
    }

    static List<String> headers(ConsumedRecord record) {
        return record.headers().stream()
                .map(header -> header.key() + "=" + text(header.value()))
                .toList();
    }

    static String text(byte @Nullable [] bytes) {
        return bytes == null ? "null" : new String(bytes, UTF_8);
    }

    static void awaitFullIsr(Client client) {
        Await.until(
                () -> "all replicas in sync: " + client.admin().describeTopics(),
                () -> client.admin().describeTopics().stream()
                        .flatMap(topic -> topic.partitions().stream())
                        .allMatch(partition -> partition.isr().containsAll(partition.assignment())));
    }

    /** Replication would hide a replica that was quarantined and fetched again. */
    static void assertNothingWasQuarantined(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            assertEquals(
                    List.of(),
                    files.filter(file -> file.toString().endsWith("-stray")).toList());
        }
    }

    /** Lists the coordination service's entries as key and value. */
    List<String> entries() {
        CompletableFuture<Listing> snapshot = new CompletableFuture<>();
        try (Watch watch = coordination.watch(Key.ROOT, new WatchListener() {
            @Override
            public void onSnapshot(Listing state) {
                snapshot.complete(state);
            }

            @Override
            public void onChanges(List<Change> changes, long revision) {}

            @Override
            public void onDegraded(Throwable cause) {
                snapshot.completeExceptionally(cause);
            }
        })) {
            Await.done(watch.ready());
            return Await.value(snapshot).entries().stream()
                    .map(entry -> entry.key().path() + " " + entry.valueText())
                    .toList();
        }
    }

    @Override
    public void close() {
        closers.forEach(Runnable::run);
    }
}
