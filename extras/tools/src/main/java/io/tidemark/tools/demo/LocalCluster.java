package io.tidemark.tools.demo;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.local.LocalStore;
import io.tidemark.security.SecurityConfig;
import io.tidemark.tools.system.CommandFailure;
import io.tidemark.tools.system.Directories;
import io.tidemark.tools.system.Ports;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.IntFunction;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;

/**
 * In-process brokers that share an in-memory coordination store. A kill partitions the broker from the store, so that
 * its session expires, and calls {@link Broker#abort}, which resets connections and flushes nothing.
 */
final class LocalCluster implements Cluster {
    private final Path directory;
    private final ProgressPrinter printer;
    private final LocalStore store = LocalStore.create();
    private final Map<Integer, Integer> ports;
    private final Map<Integer, Running> running = new ConcurrentSkipListMap<>();
    private final Queue<Coordination> dead = new ConcurrentLinkedQueue<>();
    private volatile boolean isDestroyed;
    private IntFunction<Map<String, String>> security = broker -> Map.of();

    private record Running(Broker broker, Coordination coordination) {}

    LocalCluster(Path directory, int count, RandomGenerator random, ProgressPrinter printer) {
        this.directory = directory;
        this.printer = printer;
        this.ports = Ports.forBrokers(count, random);
    }

    @Override
    public void start(IntFunction<Map<String, String>> settings) {
        security = settings;
        Directories.create(directory);
        ports.keySet().forEach(this::startBroker);
        printer.step(
                "started", "%s in this process, on %s", Story.count(ports.size(), "broker", "brokers"), addresses());
    }

    private void startBroker(int broker) {
        if (isDestroyed) {
            throw new CommandFailure("cannot start broker " + broker + ": the demo is shutting down");
        }
        int port = Objects.requireNonNull(ports.get(broker));
        Coordination coordination = store.connect(CoordinationConfig.builder()
                .clientName("broker-" + broker + "-coordination")
                .build());
        Properties settings = new Properties();
        settings.putAll(security.apply(broker));
        Broker started = Broker.start(
                BrokerConfig.builder()
                        .brokerId(broker)
                        .dataDirectory(dataDirectory(broker))
                        .coordination("local:")
                        .host("127.0.0.1")
                        .port(port)
                        .memoryBytes(BrokerConfig.memoryBytesForOneOf(ports.size()))
                        .security(SecurityConfig.from(settings))
                        .build(),
                coordination);
        running.put(broker, new Running(started, coordination));
    }

    @Override
    public List<Integer> brokers() {
        return List.copyOf(ports.keySet());
    }

    @Override
    public String addresses() {
        return ports.values().stream().map(port -> "127.0.0.1:" + port).collect(Collectors.joining(","));
    }

    @Override
    public Coordination openCoordination() {
        return store.connect(
                CoordinationConfig.builder().clientName("demo-coordination").build());
    }

    @Override
    public void kill(int broker) {
        Running killed = running.remove(broker);
        if (killed != null) {
            // Without the partition, an aborted broker's session would still be renewed.
            store.faults().partition(killed.coordination());
            killed.broker().abort();
            dead.add(killed.coordination());
        }
    }

    @Override
    public boolean isAlive(int broker) {
        return running.containsKey(broker);
    }

    @Override
    public void restart(int broker) {
        startBroker(broker);
    }

    @Override
    public Path dataDirectory(int broker) {
        return directory.resolve("broker-" + broker);
    }

    @Override
    public String diagnostics() {
        return "running brokers=" + running.keySet();
    }

    @Override
    public void closeBrokers() {
        running.values().forEach(one -> {
            one.broker().close();
            one.coordination().close();
        });
        running.clear();
    }

    @Override
    public void destroy() {
        isDestroyed = true;
        running.values().forEach(one -> one.broker().abort());
    }

    @Override
    public void close() {
        isDestroyed = true;
        running.values().forEach(one -> {
            one.broker().abort();
            one.coordination().close();
        });
        running.clear();
        for (Coordination client = dead.poll(); client != null; client = dead.poll()) {
            store.faults().heal(client);
            client.close();
        }
        store.close();
    }
}
