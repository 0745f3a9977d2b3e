package io.tidemark.client.internal.producer;

import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.agent.ClientAgent;
import io.tidemark.client.internal.agent.ClientTask;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.metrics.internal.MetricName;
import io.tidemark.metrics.internal.SnapshotBuilder;
import io.tidemark.transport.HostMemory;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;

/** The open producers of a client. Thread-safe, except for the methods of {@link ClientTask}. */
public final class Producers implements ClientTask {
    private final ClientAgent agent;
    private final List<ClientProducer> open = new CopyOnWriteArrayList<>();
    private final Compressors compressors;
    private final CompletableFuture<Boolean> drained = new CompletableFuture<>();
    private volatile boolean draining;
    private long idleNs;

    /**
     * Registers with an agent that has not started yet.
     *
     * @param compression runs compression tasks later or on another thread, never inside {@code execute}
     */
    public Producers(ClientAgent agent, Executor compression) {
        this.agent = agent;
        this.compressors = new Compressors(compression, agent::wakeUp);
        agent.add(this);
        agent.metrics().addSource(this::addMetrics);
    }

    public Producer open(ProducerConfig config, HostMemory host) {
        final ClientProducer producer =
                new ClientProducer(config, agent.started().join(), this, host);
        agent.execute(() -> open.add(producer));
        return producer;
    }

    /** Returns the transactions of a producer from {@link #open}, for a caller that must not block. */
    public static ProducerTransactions transactionsOf(Producer producer) {
        return ((ClientProducer) producer).transactions();
    }

    Compressors compressors() {
        return compressors;
    }

    /** Closes all producers. Completes when the brokers have their records, or the client has stopped. */
    public CompletableFuture<Boolean> drain() {
        draining = true;
        agent.wakeUp();
        return drained;
    }

    boolean isDraining() {
        return draining;
    }

    @Override
    public int tick(long nowNs) {
        int work = 0;
        compressors.onCycle();
        idleNs = Deadlines.FOREVER_NS;
        for (int i = 0; i < open.size(); i++) {
            work += open.get(i).tick(nowNs);
            idleNs = Math.min(idleNs, open.get(i).idleNs(nowNs));
        }
        // A producer may still be registering through a command.
        final boolean closeAll = draining && !agent.hasCommands();
        if (closeAll) {
            open.forEach(producer -> producer.beginClose(Deadlines.FOREVER_NS));
        }
        open.removeIf(ClientProducer::finishClose);
        if (closeAll && open.isEmpty()) {
            drained.complete(true);
        }
        return work;
    }

    @Override
    public long idleNs() {
        return idleNs;
    }

    @Override
    public void end(TidemarkException reason) {
        drained.complete(false);
        open.forEach(producer -> ClientAgent.finish(() -> producer.end(reason)));
    }

    private void addMetrics(SnapshotBuilder snapshot) {
        snapshot.add(MetricName.PRODUCER_BUFFER_USED_BYTES, 0);
        snapshot.add(MetricName.PRODUCER_BUFFER_CAPACITY_BYTES, 0);
        open.forEach(producer -> producer.addMetrics(snapshot));
    }
}
