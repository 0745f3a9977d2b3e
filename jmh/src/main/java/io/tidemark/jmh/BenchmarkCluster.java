package io.tidemark.jmh;

import io.tidemark.broker.Broker;
import io.tidemark.client.Client;
import io.tidemark.client.NewTopic;
import io.tidemark.client.PartitionDescription;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.fixture.LocalBrokers;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** Brokers in this JVM that replicate over loopback TCP, and one client. The first broker leads every topic. */
final class BenchmarkCluster implements AutoCloseable {
    private static final long TIMEOUT_NS = TimeUnit.SECONDS.toNanos(60);
    private static final long RETENTION_BYTES = 1L << 30;

    private final BenchmarkDirectory directory;
    private final LocalBrokers brokers;
    private final Broker leader;
    private final Client client;

    BenchmarkCluster(int brokerCount, boolean isEmbedded) throws IOException {
        this(new BenchmarkDirectory(), brokerCount, isEmbedded);
    }

    BenchmarkCluster(BenchmarkDirectory directory, int brokerCount, boolean isEmbedded) {
        this.directory = directory;
        brokers = new LocalBrokers(directory.path());
        for (int id = 1; id <= brokerCount; id++) {
            brokers.start(
                    brokers.config(id).lanes(1).retentionBytes(RETENTION_BYTES).build(), CoordinationConfig.builder());
        }
        leader = brokers.broker(1);
        client = isEmbedded ? leader.client() : Client.connect(leader.address());
        await("all brokers and a controller", () -> {
            var cluster = client.admin().describeCluster();
            return cluster.brokers().size() == brokerCount && cluster.controller() >= 0;
        });
    }

    Path dataDirectory(int brokerId) {
        return brokers.directory(brokerId);
    }

    Client client() {
        return client;
    }

    /** Returns a further client over TCP, for the caller to close. */
    Client connect() {
        return Client.connect(leader.address());
    }

    /** Creates a topic with one partition whose records commit only when every broker has them. */
    void createTopic(String topic) {
        List<Integer> replicas =
                brokers.running().stream().map(Broker::brokerId).toList();
        client.admin()
                .createTopic(NewTopic.builder(topic)
                        .assignment(List.of(replicas))
                        .minIsr(replicas.size())
                        .build());
        await("a full ISR", () -> {
            PartitionDescription partition =
                    client.admin().describeTopic(topic).partitions().get(0);
            return partition.leader() == leader.brokerId() && partition.isr().size() == replicas.size();
        });
    }

    /** Returns how many records the leader has appended through the in-process path. */
    long localRecords() {
        return leader.counters().getOrDefault("records.appended.local", 0L);
    }

    void readMetrics() {
        brokers.running().forEach(Broker::metrics);
        client.metrics();
    }

    private static void await(String what, BooleanSupplier condition) {
        long startNs = System.nanoTime();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - startNs > TIMEOUT_NS) {
                throw new IllegalStateException("timed out waiting for " + what);
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
        }
    }

    @Override
    public void close() throws IOException {
        client.close();
        brokers.close();
        directory.delete();
    }
}
