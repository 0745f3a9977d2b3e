package io.tidemark.client.internal.listener;

import io.tidemark.client.Client;
import io.tidemark.client.ClientClosedException;
import io.tidemark.client.Listener;
import io.tidemark.client.ListenerStatus;
import io.tidemark.client.Topic;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.internal.agent.ClientAgent;
import io.tidemark.client.internal.agent.EpochSearch;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.log.TopicPartition;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.agrona.concurrent.NanoClock;
import org.jspecify.annotations.Nullable;

/** The open listeners of a client, which share as much memory as its consumers may prefetch. Thread-safe. */
public final class Listeners {
    private static final long SHARE_BYTES_MIN = 256 * 1024;

    /** What a closing client adds to the handlers' time, for the last commits. */
    private static final long COMMIT_NS = TimeUnit.SECONDS.toNanos(2);

    private final Client client;
    private final ClientAgent agent;
    private final long limitBytes;
    private final List<ClientListener> open = new CopyOnWriteArrayList<>();
    private final Isolation isolation =
            new Isolation(nowNs -> open.stream().anyMatch(listener -> listener.isWorking(nowNs)));
    private final AtomicInteger sleptKeys = new AtomicInteger();
    private boolean isClosed;

    public Listeners(Client client, ClientAgent agent, long limitBytes) {
        this.client = client;
        this.agent = agent;
        this.limitBytes = limitBytes;
        agent.metrics().addSource(snapshot -> open.forEach(listener -> listener.addMetrics(snapshot)));
    }

    public <T> Listener.Builder<T> builder(Topic<T> topic, String group) {
        return new ListenerBuilder<>(this, topic, group);
    }

    public List<ListenerStatus> statuses() {
        return open.stream().map(ClientListener::status).toList();
    }

    synchronized ClientListener start(ListenerSettings settings, Handling<?> handling) {
        if (isClosed) {
            throw new ClientClosedException("the client is closed");
        }
        final ClientListener listener = new ClientListener(this, settings, handling);
        open.add(listener);
        listener.start();
        return listener;
    }

    void remove(ClientListener listener) {
        open.remove(listener);
    }

    Isolation isolation() {
        return isolation;
    }

    /** See {@link KeyBudget}. */
    AtomicInteger sleptKeys() {
        return sleptKeys;
    }

    Client client() {
        return client;
    }

    NanoClock clock() {
        return agent.started().join().clock();
    }

    ClientAgent.Clocks clocks() {
        return agent.started().join().clocks();
    }

    /** Returns a topic as the client's metadata has it, or null. */
    @Nullable
    TopicDescription topic(String name) {
        return agent.view().topic(name);
    }

    /** Asks the leader for the epoch of the record before an offset. Returns -1 if it has none or does not reply. */
    int epochBefore(TopicPartition name, long offset) {
        final ClientAgent.Context context = agent.started().join();
        return agent.await(agent.inspect(() -> EpochSearch.epochBefore(context, name, offset)));
    }

    boolean isClientThread() {
        return agent.isOwnThread();
    }

    long shareBytes() {
        return Math.max(SHARE_BYTES_MIN, limitBytes / Math.max(1, open.size()));
    }

    /** Makes all listeners close, and gives their running handlers this long. Does not wait. */
    public synchronized void beginClose(long timeoutNs) {
        isClosed = true;
        open.forEach(listener -> listener.beginClose(timeoutNs));
    }

    /** Waits for the listeners after {@link #beginClose} with the same timeout. */
    public void awaitClosed(long timeoutNs) {
        final long deadlineNs = Deadlines.after(clock().nanoTime(), timeoutNs + COMMIT_NS);
        open.forEach(listener -> listener.awaitClosed(deadlineNs));
    }
}
