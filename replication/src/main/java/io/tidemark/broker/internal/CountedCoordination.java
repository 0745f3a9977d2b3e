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

/**
 * Counts what a broker asks of the coordination service, so that an operator sees what a fail-over costs there.
 * Renewals of the session are not counted, nor those of watches, see {@link RenewedWatches}. Any thread.
 */
final class CountedCoordination implements Coordination {
    private final Coordination client;
    private final RenewedWatches renewed;
    private final LongAdder reads = new LongAdder();
    private final LongAdder writes = new LongAdder();
    private final LongAdder watches = new LongAdder();

    /**
     * Counts from 0.
     *
     * @param client does the work; closed with this
     */
    CountedCoordination(Coordination client) {
        this.client = client;
        this.renewed = new RenewedWatches(client);
    }

    /**
     * Begins watches anew whose time is over.
     *
     * @param nowNs now
     */
    void renewWatches(long nowNs) {
        renewed.tick(nowNs);
    }

    /**
     * What was asked for until now.
     *
     * @param counters gets the values by name
     */
    void addTo(Map<String, Long> counters) {
        counters.put("coordination.reads", reads.sum());
        counters.put("coordination.writes", writes.sum());
        counters.put("coordination.watches", watches.sum());
    }

    @Override
    public CompletionStage<Session> openSession(Duration ttl) {
        return client.openSession(ttl);
    }

    @Override
    public CompletionStage<Optional<Entry>> get(Key key, ReadMode mode) {
        reads.increment();
        return client.get(key, mode);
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
