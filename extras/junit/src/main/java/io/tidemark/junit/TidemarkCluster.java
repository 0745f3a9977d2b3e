package io.tidemark.junit;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Client;
import io.tidemark.client.FailedSendsException;
import io.tidemark.client.NewTopic;
import io.tidemark.client.TopicDescription;
import io.tidemark.coordination.local.LocalStore;
import io.tidemark.coordination.thread.Runner;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.agrona.CloseHelper;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * Runs brokers 1 to N inside the test's JVM, for native and Kafka clients.
 *
 * <p>In a static {@code @RegisterExtension} field, the cluster runs for the test class. In an instance field, each test
 * gets a new one. {@code @ExtendWith(TidemarkCluster.class)} runs one broker, and tests take the cluster as a
 * parameter. Failures are thrown; nothing exits the JVM.
 *
 * <p><b>Threading:</b> thread-safe.
 *
 * <p><b>Defaults:</b> each broker has one lane, 16 MiB segments and no disk reserve. {@code session.ttl.ms} and
 * {@code replica.lag.max.ms} are 60 s. The brokers divide the default of {@code memory.bytes} among themselves.
 */
public final class TidemarkCluster
        implements AutoCloseable,
                BeforeAllCallback,
                AfterAllCallback,
                BeforeEachCallback,
                AfterEachCallback,
                ParameterResolver {
    private static final int DELETE_ATTEMPTS_MAX = 40;
    private static final long DELETE_PAUSE_NS = 50_000_000;

    private final int[] ports;
    private final int[] kafkaPorts;
    private final Map<String, String> settings;
    private final List<NewTopic> topics;
    private final List<ManagedBroker> brokers = new ArrayList<>();

    /** Newest first, which is the order of closing. */
    private final Deque<AutoCloseable> resources = new ArrayDeque<>();

    /** The ids of the classes and tests that use the cluster. They may be nested, or run in parallel. */
    private final Set<String> users = new HashSet<>();

    private @Nullable Client client;

    /** Creates a cluster of one broker without starting it. */
    public TidemarkCluster() {
        this(builder());
    }

    private TidemarkCluster(Builder builder) {
        ports = builder.onePerBroker("ports", builder.ports);
        kafkaPorts = builder.onePerBroker("kafkaPorts", builder.kafkaPorts);
        settings = new HashMap<>(builder.settings);
        settings.putIfAbsent("memory.bytes", Long.toString(BrokerConfig.memoryBytesForOneOf(ports.length)));
        topics = List.copyOf(builder.topics);
    }

    /** Returns a builder, which defaults to one broker on free ports. */
    public static Builder builder() {
        return new Builder();
    }

    /**
     * Starts the brokers, creates the topics and waits for their leaders, unless the cluster is running. JUnit calls
     * this method; call it yourself if you need an address earlier. A failed start releases everything.
     */
    public synchronized TidemarkCluster start() {
        if (brokers.isEmpty()) {
            try {
                startBrokers();
                createTopics();
            } catch (RuntimeException | Error failure) {
                CloseHelper.close(failure::addSuppressed, this);
                throw failure;
            }
        }
        return this;
    }

    private void startBrokers() {
        Path root = createDirectory();
        resources.push(() -> delete(root));
        LocalStore store = LocalStore.create();
        resources.push(store);
        for (int id = 1; id <= ports.length; id++) {
            ManagedBroker broker = new ManagedBroker(
                    id, root.resolve("broker-" + id), store, settings, ports[id - 1], kafkaPorts[id - 1]);
            resources.push(broker);
            brokers.add(broker);
            broker.start();
        }
        // Aborting all brokers before any session ends reduces failover warnings at the end of a test.
        resources.push(() -> running().forEach(Broker::abort));
        if (brokers.size() > 1) {
            waits().awaitMembership();
        }
    }

    private void createTopics() {
        if (!topics.isEmpty()) {
            try (Client embedded = broker(1).client()) {
                topics.forEach(embedded.admin()::createTopic);
                waits().awaitInSync();
                for (TopicDescription topic : embedded.admin().describeTopics()) {
                    topic.partitions().forEach(partition -> awaitLeader(topic.name(), partition.partition()));
                }
            }
        }
    }

    /** Returns the native addresses of all brokers, including stopped ones, for {@link Client#connect(String)}. */
    public synchronized String addresses() {
        return all().map(ManagedBroker::address).collect(Collectors.joining(","));
    }

    /** Returns the Kafka addresses of all brokers, including stopped ones, for {@code bootstrap.servers}. */
    public synchronized String kafkaAddresses() {
        return all().map(ManagedBroker::kafkaAddress).collect(Collectors.joining(","));
    }

    /** Returns a shared native client without security settings. The cluster closes it. */
    public synchronized Client client() {
        if (client == null) {
            Client opened = Client.connect(addresses());
            resources.push(() -> abandon(opened));
            client = opened;
        }
        return client;
    }

    private static void abandon(Client opened) {
        try {
            opened.close(Duration.ZERO);
        } catch (FailedSendsException logged) {
            // This close fails the sends that are under way, and the cluster's records are about to be deleted anyway.
        }
    }

    /** Returns a running broker. A restart replaces the instance. */
    public synchronized Broker broker(int brokerId) {
        return managed(brokerId).broker();
    }

    /** Returns a broker's data directory. */
    public synchronized Path dataDirectory(int brokerId) {
        return managed(brokerId).directory();
    }

    /** Performs a controlled shutdown of a broker, if it is running. */
    public synchronized void stop(int brokerId) {
        managed(brokerId).stop();
    }

    /** {@linkplain Broker#abort Simulates a crash} of a broker, if it is running. Failover starts at once. */
    public synchronized void kill(int brokerId) {
        managed(brokerId).kill();
    }

    /** Starts a broker again, with the same data and ports. A running broker is stopped first. */
    public synchronized void restart(int brokerId) {
        stop(brokerId);
        managed(brokerId).start();
        waits().awaitMembership();
    }

    /** Waits up to a minute for a running broker to lead the partition, and returns its id. */
    public int awaitLeader(String topic, int partition) {
        return waits().awaitLeader(topic, partition);
    }

    /** Waits up to a minute until every replica on a running broker is in sync and has a leader. */
    public void awaitInSync() {
        waits().awaitInSync();
    }

    /** Stops the brokers and deletes their data. A later start begins with an empty cluster. Idempotent. */
    @Override
    public synchronized void close() {
        try {
            CloseHelper.closeAll(resources);
        } finally {
            resources.clear();
            brokers.clear();
            client = null;
        }
    }

    @Override
    public void beforeAll(ExtensionContext context) {
        acquire(context);
    }

    @Override
    public void beforeEach(ExtensionContext context) {
        acquire(context);
    }

    @Override
    public void afterEach(ExtensionContext context) {
        release(context);
    }

    @Override
    public void afterAll(ExtensionContext context) {
        release(context);
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        return parameter.getParameter().getType() == TidemarkCluster.class;
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        return this;
    }

    private synchronized void acquire(ExtensionContext context) {
        users.add(context.getUniqueId());
        start();
    }

    private synchronized void release(ExtensionContext context) {
        users.remove(context.getUniqueId());
        if (users.isEmpty()) {
            close();
        }
    }

    private synchronized ClusterWaits waits() {
        return new ClusterWaits(running());
    }

    private List<Broker> running() {
        return all().filter(ManagedBroker::isRunning).map(ManagedBroker::broker).toList();
    }

    private Stream<ManagedBroker> all() {
        requireRunning();
        return brokers.stream();
    }

    private ManagedBroker managed(int brokerId) {
        requireRunning();
        if (brokerId < 1 || brokerId > brokers.size()) {
            throw new IllegalArgumentException(
                    "no such broker: brokerId=" + brokerId + ", allowed=1.." + brokers.size());
        }
        return brokers.get(brokerId - 1);
    }

    private void requireRunning() {
        if (brokers.isEmpty()) {
            throw new IllegalStateException("the cluster is not running; use @RegisterExtension, or call start()");
        }
    }

    private static Path createDirectory() {
        try {
            return Files.createTempDirectory("tidemark-junit");
        } catch (IOException e) {
            throw new UncheckedIOException("cannot create a data directory; check java.io.tmpdir", e);
        }
    }

    /** Tries again for a moment, because on Windows a virus scanner that has a file open prevents its deletion. */
    private static void delete(Path root) throws IOException {
        for (int attempt = 1; ; attempt++) {
            try (Stream<Path> files = Files.walk(root)) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.deleteIfExists(file);
                }
                return;
            } catch (IOException | UncheckedIOException inUse) {
                if (attempt == DELETE_ATTEMPTS_MAX) {
                    throw inUse;
                }
                Runner.pause(DELETE_PAUSE_NS);
            }
        }
    }

    /** Configures a {@link TidemarkCluster}. Not thread-safe. */
    public static final class Builder {
        private final Map<String, String> settings = new HashMap<>();
        private final List<NewTopic> topics = new ArrayList<>();
        private int brokers = 1;
        private int[] ports = {};
        private int[] kafkaPorts = {};

        private Builder() {}

        /** Sets the number of brokers. */
        public Builder brokers(int count) {
            if (count < 1) {
                throw new IllegalArgumentException("brokers must be 1 or more: brokers=" + count);
            }
            brokers = count;
            return this;
        }

        /** Sets the native ports, one per broker. 0 selects a free port. */
        public Builder ports(int... values) {
            ports = values.clone();
            return this;
        }

        /** Sets the Kafka ports, one per broker. 0 selects a free port. */
        public Builder kafkaPorts(int... values) {
            kafkaPorts = values.clone();
            return this;
        }

        /** Sets a key of {@link io.tidemark.broker.BrokerConfig#from(java.util.Properties)} on every broker. */
        public Builder setting(String key, String value) {
            if (ManagedBroker.RESERVED_KEYS.contains(key)) {
                throw new IllegalArgumentException("the cluster sets ids, directories, coordination and ports: key="
                        + key + "; for fixed ports, use ports() or kafkaPorts()");
            }
            settings.put(key, Objects.requireNonNull(value, key));
            return this;
        }

        /** Adds a topic with the default replication factor, to be created at the start. */
        public Builder topic(String name, int partitions) {
            return topic(NewTopic.builder(name).partitions(partitions).build());
        }

        /** Adds a topic, to be created at the start. */
        public Builder topic(NewTopic topic) {
            topics.add(Objects.requireNonNull(topic, "topic"));
            return this;
        }

        /** Creates the cluster without starting it. */
        public TidemarkCluster build() {
            return new TidemarkCluster(this);
        }

        private int[] onePerBroker(String name, int[] values) {
            if (values.length == 0) {
                return new int[brokers];
            }
            if (values.length != brokers || Arrays.stream(values).anyMatch(port -> port < 0 || port > 65_535)) {
                throw new IllegalArgumentException("give each broker one port from 0 to 65535: brokers=" + brokers
                        + ", " + name + "=" + Arrays.toString(values));
            }
            return values;
        }
    }
}
