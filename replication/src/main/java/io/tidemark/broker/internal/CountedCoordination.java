package io.tidemark.broker.internal;

import io.tidemark.coordination.Capability;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.Limits;
import io.tidemark.coordination.Listing;
import io.tidemark.coordination.ReadMode;
import io.tidemark.coordination.Session;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.TxnResult;
import io.tidemark.coordination.Watch;
import io.tidemark.coordination.WatchListener;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * Counts a broker's coordination requests, so that operators can see the cost of a failover. Excludes renewals of
 * sessions and of {@link RenewedWatches watches}. Thread-safe.
 */
final class CountedCoordination implements Coordination {
    private final Coordination client;
    private final RenewedWatches renewed;
    private final WatchHealth watchHealth;
    private final LongAdder reads = new LongAdder();
    private final LongAdder writes = new LongAdder();
    private final LongAdder watches = new LongAdder();
    private volatile @Nullable Session session;
    /** The last session during which a read succeeded. A restored ZooKeeper can accept sessions but no reads. */
    private volatile @Nullable Session confirmed;

    /** Wraps a client; {@link #close} closes it. */
    CountedCoordination(int brokerId, Coordination client) {
        this.client = client;
        this.renewed = new RenewedWatches(client);
        this.watchHealth = new WatchHealth(brokerId);
    }

    /** Renews the watches that are due, and checks that all of them work. Called by one thread. */
    void maintainWatches(long nowNs) {
        renewed.tick(nowNs);
        Session latest = session;
        watchHealth.tick(renewed.interruption(), latest != null && isConnected() ? latest.ttl() : null, nowNs);
    }

    Optional<String> watchProblem() {
        return watchHealth.problem();
    }

    boolean isConnected() {
        Session latest = session;
        return latest != null && latest == confirmed && latest.state() == Session.State.CONNECTED;
    }

    void addTo(Map<String, Long> counters) {
        counters.put("coordination.connected", isConnected() && watchProblem().isEmpty() ? 1L : 0L);
        counters.put("coordination.reads", reads.sum());
        counters.put("coordination.writes", writes.sum());
        counters.put("coordination.watches", watches.sum());
    }

    @Override
    public CompletionStage<Session> openSession(Duration ttl) {
        // The caller's first read must follow the assignment.
        return client.openSession(ttl).thenApply(opened -> {
            session = opened;
            return opened;
        });
    }

    @Override
    public CompletionStage<Optional<Entry>> get(Key key, ReadMode mode) {
        reads.increment();
        Session latest = session;
        CompletionStage<Optional<Entry>> read = client.get(key, mode);
        if (latest != confirmed) {
            var unused = read.thenRun(() -> confirm(latest));
        }
        return read;
    }

    private void confirm(@Nullable Session during) {
        if (during == session) {
            confirmed = during;
        }
    }

    @Override
    public CompletionStage<Listing> list(Key dir, ReadMode mode) {
        reads.increment();
        return client.list(dir, mode);
    }

    @Override
    public CompletionStage<TxnResult> commit(Txn txn) {
        writes.increment();
        return client.commit(txn);
    }

    @Override
    public Watch watch(Key dir, WatchListener listener) {
        watches.increment();
        return renewed.open(dir, listener);
    }

    @Override
    public Limits limits() {
        return client.limits();
    }

    @Override
    public Set<Capability> capabilities() {
        return client.capabilities();
    }

    @Override
    public void close() {
        client.close();
    }
}
