package io.tidemark.client.internal.consumer;

import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.agent.ClientAgent;
import io.tidemark.client.internal.agent.ClientTask;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.metrics.internal.MetricName;
import io.tidemark.metrics.internal.SnapshotBuilder;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;

/**
 * The open consumers of a client, and the memory that they share. Thread-safe, except for the methods of
 * {@link ClientTask}.
 */
public final class Consumers implements ClientTask {
    private final ClientAgent agent;
    private final CopyOnWriteArrayList<ClientConsumer> open = new CopyOnWriteArrayList<>();
    private final PrefetchBudget prefetch;
    private final Semaphore commitMemory = new Semaphore(GroupCommits.MEMORY_BYTES);
    private long idleNs;

    /** Registers with an agent that has not started yet. */
    public Consumers(ClientAgent agent, long prefetchBytes) {
        this.agent = agent;
        this.prefetch = new PrefetchBudget(prefetchBytes);
        agent.add(this);
        agent.metrics().addSource(this::addMetrics);
    }

    public Consumer open(ConsumerConfig config) {
        final ClientConsumer consumer =
                new ClientConsumer(config, agent.started().join(), prefetch, commitMemory);
        agent.execute(() -> {
            open.addIfAbsent(consumer);
            prefetch.add(consumer.fetcher().share());
        });
        return consumer;
    }

    /** Closes all consumers. Completes when they have finished their commits and left their groups. */
    public CompletableFuture<Void> drain() {
        return CompletableFuture.allOf(open.stream()
                .map(consumer -> consumer.beginClose("the client is closed"))
                .toArray(CompletableFuture<?>[]::new));
    }

    @Override
    public int tick(long nowNs) {
        int work = 0;
        idleNs = Deadlines.FOREVER_NS;
        prefetch.tick(nowNs);
        for (int i = 0; i < open.size(); i++) {
            work += open.get(i).tick(nowNs);
            idleNs = Math.min(idleNs, open.get(i).idleNs());
        }
        open.removeIf(ClientConsumer::hasEnded);
        return work;
    }

    @Override
    public long idleNs() {
        return idleNs;
    }

    @Override
    public void end(TidemarkException reason) {
        open.forEach(consumer -> ClientAgent.finish(() -> consumer.end(reason)));
    }

    private void addMetrics(SnapshotBuilder snapshot) {
        snapshot.add(MetricName.CONSUMER_BUFFER_USED_BYTES, 0);
        snapshot.add(
                MetricName.CONSUMER_PREFETCH_USED_BYTES, prefetch.usedBytes().get());
        snapshot.add(MetricName.CONSUMER_PREFETCH_LIMIT_BYTES, prefetch.limitBytes());
        snapshot.add(MetricName.CONSUMER_PREFETCH_DISCARDS, prefetch.discards().get());
        open.forEach(consumer -> consumer.fetcher().addMetrics(snapshot));
    }
}
