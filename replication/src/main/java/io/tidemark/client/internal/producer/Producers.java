package io.tidemark.client.internal.producer;

import io.tidemark.client.FailedSendsException;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.agent.ClientAgent;
import io.tidemark.client.internal.agent.ClientTask;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.metrics.internal.MetricName;
import io.tidemark.metrics.internal.SnapshotBuilder;
import io.tidemark.transport.HostMemory;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;

/** The open producers of a client. Thread-safe, except for the methods of {@link ClientTask}. */
public final class Producers implements ClientTask {
    private static final int CLOSED_MAX = 64;

    private final ClientAgent agent;
    private final List<ClientProducer> open = new CopyOnWriteArrayList<>();
    /** What closed producers may not have thrown, as after a close in a callback. All of it has been logged. */
    private final List<UnseenFailures> closed = new CopyOnWriteArrayList<>();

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
        open.removeIf(this::finishClose);
        if (closeAll && open.isEmpty()) {
            drained.complete(true);
        }
        return work;
    }

    private boolean finishClose(ClientProducer producer) {
        final boolean isFinished = producer.finishClose();
        if (isFinished && !producer.unseen().isEmpty()) {
            closed.removeIf(UnseenFailures::isEmpty);
            if (closed.size() < CLOSED_MAX) {
                closed.add(producer.unseen());
            }
        }
        return isFinished;
    }

    /** Throws the failed sends that nobody has seen. Those of further producers are suppressed by the first. */
    public void throwUnseen() {
        final List<UnseenFailures> all = new ArrayList<>();
        open.forEach(producer -> all.add(producer.unseen()));
        all.addAll(closed);
        FailedSendsException first = null;
        for (UnseenFailures failures : all) {
            try {
                failures.throwAll();
            } catch (FailedSendsException e) {
                if (first == null) {
                    first = e;
                } else {
                    first.addSuppressed(e);
                }
            }
        }
        if (first != null) {
            throw first;
        }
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
