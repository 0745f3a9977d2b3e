package io.tidemark.statemachine;

import static io.tidemark.statemachine.Cluster.await;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Client;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A broker for each test, and hosts on it that are closed afterwards. */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
abstract class OneBroker {
    static final String COMMANDS = "sum.commands";
    static final String SNAPSHOTS = "sum.snapshots";

    /** Completed after the test, for application code that blocks. */
    final CompletableFuture<Void> release = new CompletableFuture<>();

    private final List<Replicated<?, ?>> hosts = new ArrayList<>();

    @TempDir
    Path directory;

    Broker broker;
    Client client;

    @BeforeEach
    void startBroker() {
        startBroker(UnaryOperator.identity());
    }

    void startBroker(UnaryOperator<BrokerConfig.Builder> settings) {
        stopBroker();
        broker = Broker.start(settings.apply(BrokerConfig.builder()
                        .brokerId(1)
                        .port(0)
                        .dataDirectory(directory)
                        .coordination("local:"))
                .build());
        client = broker.client();
    }

    @AfterEach
    void stopAll() {
        release.complete(null);
        stopBroker();
    }

    private void stopBroker() {
        hosts.forEach(Replicated::close);
        if (broker != null) {
            client.close();
            broker.close();
        }
    }

    Replicated.Builder builder() {
        return Replicated.builder("sum", broker).replicas(1);
    }

    Replicated<Long, Long> start(Counter counter) {
        return start(counter, builder());
    }

    Replicated<Long, Long> start(Counter counter, Replicated.Builder builder) {
        final Replicated<Long, Long> host = counter.start(builder);
        hosts.add(host);
        return host;
    }

    /** Returns the sum that a new host arrives at. */
    long sumOfNewHost() {
        final Counter fresh = new Counter();
        try (var host = start(fresh)) {
            return host.read(fresh::sum).join();
        }
    }

    static void awaitState(Replicated<?, ?> host, MachineStatus.State state) {
        await("the state " + state, () -> host.status().state() == state);
    }
}
