package io.tidemark.tools.compat;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Client;
import io.tidemark.coordination.Await;
import io.tidemark.coordination.FreePorts;
import io.tidemark.log.LogConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * {@code embedded.zip}: Three brokers that each run a member of an embedded ZooKeeper. The URI has every option, and
 * new ports each time. The brokers have the topics of a {@link SampleMachine}, with two snapshots and request ids.
 */
final class SampleEnsemble implements AutoCloseable {
    private final List<Broker> brokers = new CopyOnWriteArrayList<>();

    /** Starts the brokers and returns a client, which the caller closes. */
    Client start(Path directory) {
        String uri = Stream.generate(() -> "127.0.0.1:" + FreePorts.range(3))
                .limit(3)
                .collect(Collectors.joining(",", "zk+embedded://", "/tidemark?ids=3,1,2&plaintext=true"));
        inParallel(Stream.of(1, 2, 3)
                .map(id -> () -> brokers.add(Broker.start(BrokerConfig.builder()
                        .brokerId(id)
                        .dataDirectory(directory.resolve("broker-" + id))
                        .coordination(uri)
                        .lanes(1)
                        .retentionAge(LogConfig.FOREVER)
                        .sessionTtl(Duration.ofSeconds(10))
                        .startTimeout(Duration.ofMinutes(2))
                        .build()))));
        Client client = Client.connect(brokers.get(0).address());
        Await.until(
                () -> "all brokers",
                () -> client.admin().describeCluster().brokers().size() == brokers.size());
        return client;
    }

    /** A member's start and stop wait for the others. */
    static void inParallel(Stream<Runnable> tasks) {
        CompletableFuture.allOf(tasks.map(task -> CompletableFuture.runAsync(task, run -> new Thread(run).start()))
                        .toArray(CompletableFuture<?>[]::new))
                .join();
    }

    @Override
    public void close() {
        inParallel(brokers.stream().map(broker -> broker::close));
    }
}
