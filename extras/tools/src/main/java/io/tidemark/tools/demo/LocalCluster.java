package io.tidemark.tools.demo;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.fixture.Ports;
import io.tidemark.fixture.LocalBrokers;
import io.tidemark.security.SecurityConfig;
import io.tidemark.tools.system.CommandFailure;
import io.tidemark.tools.system.Directories;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.function.IntFunction;
import java.util.stream.Collectors;

/** The demo's brokers in this process. A killed broker keeps its session until the TTL, as a dead process does. */
final class LocalCluster implements Cluster {
    private final Path directory;
    private final ProgressPrinter printer;
    private final LocalBrokers local;
    private final Map<Integer, Integer> ports;
    private volatile boolean isDestroyed;
    private IntFunction<Map<String, String>> security = broker -> Map.of();

    LocalCluster(Path directory, int count, ProgressPrinter printer) {
        this.directory = directory;
        this.printer = printer;
        this.local = new LocalBrokers(directory);
        this.ports = Ports.forBrokers(count);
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
        Properties settings = new Properties();
        settings.putAll(security.apply(broker));
        local.start(
                local.config(broker)
                        .host("127.0.0.1")
                        .port(port)
                        .memoryBytes(BrokerConfig.memoryBytesForOneOf(ports.size()))
                        .security(SecurityConfig.from(settings))
                        .build(),
                CoordinationConfig.builder());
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
        return local.store()
                .connect(CoordinationConfig.builder()
                        .clientName("demo-coordination")
                        .build());
    }

    @Override
    public void kill(int broker) {
        if (local.isRunning(broker)) {
            local.crash(broker);
        }
    }

    @Override
    public boolean isAlive(int broker) {
        return local.isRunning(broker);
    }

    @Override
    public void restart(int broker) {
        startBroker(broker);
    }

    @Override
    public Path dataDirectory(int broker) {
        return local.directory(broker);
    }

    @Override
    public String diagnostics() {
        return "running brokers="
                + local.running().stream().map(Broker::brokerId).toList();
    }

    @Override
    public void closeBrokers() {
        local.stopAll();
    }

    @Override
    public void destroy() {
        isDestroyed = true;
        local.running().forEach(Broker::abort);
    }

    @Override
    public void close() {
        isDestroyed = true;
        local.close();
    }
}
