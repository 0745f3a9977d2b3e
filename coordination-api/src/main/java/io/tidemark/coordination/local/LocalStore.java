package io.tidemark.coordination.local;

import io.tidemark.coordination.Change;
import io.tidemark.coordination.ConnectionLostException;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationClosedException;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.TooLargeException;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.TxnOp;
import io.tidemark.coordination.internal.support.SystemSeam;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * An in-process coordination service, shared by the clients that {@link #connect} to it. Thread-safe.
 *
 * <p>{@link #create} returns an in-memory store and {@link #open} a durable one, in which a commit becomes visible only
 * after it is fsynced. Sessions and ephemeral keys end with the process. After a disk failure, sessions expire, writes
 * in flight have an unknown outcome and later calls fail. The store then keeps trying to write a new journal. If its
 * state in memory may be wrong, the failure lasts until you reopen the store.
 *
 * <p>With {@link #create()}, a daemon thread renews and expires sessions; it starts with the first session and stops on
 * {@link #close}. With {@link #create(LongSupplier)} there is no thread: the owner advances a virtual clock and then
 * calls {@link #tick}. Configure the clients with the same clock.
 */
public final class LocalStore implements AutoCloseable {
    private static final int TICKS_PER_TTL = 12;
    private static final long HUNG_CALL_TICK_NS = Duration.ofMillis(10).toNanos();

    /** Guards all state of the store and its clients, which makes transactions atomic. */
    private final ReentrantLock lock = new ReentrantLock();

    private final StoreState state = new StoreState();
    private final Map<Long, Lease> leases = new HashMap<>();
    private final List<LocalCoordination> clients = new ArrayList<>();
    private final LocalFaults faults = new LocalFaults(this);
    private final LongSupplier clock;
    private final @Nullable StoreTimer timer;
    private final @Nullable JournalWriter journal;
    private final long sizeBytesMax;
    private final String place;
    private long lastSessionId;
    private boolean closed;

    /** The store's side of a session. The deadline is on the store's clock. */
    private record Lease(long ttlNs, long deadlineNs) {}

    private LocalStore(LongSupplier clock, boolean ownThread) {
        this.clock = clock;
        this.timer = ownThread ? new StoreTimer("coordination-local-timer", this::tick, this::nextTickNs) : null;
        this.journal = null;
        this.sizeBytesMax = Long.MAX_VALUE;
        this.place = "memory";
    }

    private LocalStore(LongSupplier clock, boolean ownThread, StoreDirectory directory, DurableLimits limits) {
        Journal opened = Journal.open(directory, limits.compactionSizeBytes());
        state.restore(opened.recovered().entries().values(), opened.recovered().revision());
        this.clock = clock;
        this.timer = ownThread ? new StoreTimer("coordination-local-timer", this::tick, this::nextTickNs) : null;
        this.journal = new JournalWriter(opened, state, lock, this::onJournalFailure, this::onJournalRecovery);
        this.sizeBytesMax = limits.storeSizeBytesMax();
        this.place = directory.path();
        // Session ids determine key ownership, so a later process must not reuse them.
        this.lastSessionId = (long) opened.recovered().openings() << Integer.SIZE;
    }

    /**
     * The size limits of a durable store.
     *
     * @param storeSizeBytesMax the maximum total size of keys and values
     * @param compactionSizeBytes the journal is not compacted below this size
     */
    record DurableLimits(long storeSizeBytesMax, long compactionSizeBytes) {
        static final DurableLimits DEFAULTS = new DurableLimits(256L * 1024 * 1024, 1024 * 1024);
    }

    /** Creates an empty in-memory store on the system clock. The caller must close it. */
    public static LocalStore create() {
        return new LocalStore(SystemSeam.nanoClock(), true);
    }

    /**
     * Creates an empty in-memory store on a virtual clock. The caller must close it.
     *
     * @param nanoClock nanoseconds from an arbitrary origin; call {@link #tick} after advancing it
     */
    public static LocalStore create(LongSupplier nanoClock) {
        Objects.requireNonNull(nanoClock, "nanoClock");
        return new LocalStore(nanoClock, false);
    }

    /**
     * Opens a durable store on the system clock, blocking while it is read. The caller must close it.
     *
     * @param directory the store's directory, created if missing; only one process may have it open
     * @throws io.tidemark.coordination.CoordinationException if the directory is in use, corrupt or inaccessible
     */
    public static LocalStore open(Path directory) {
        return open(SystemSeam.nanoClock(), true, new DiskDirectory(directory), DurableLimits.DEFAULTS);
    }

    static LocalStore open(LongSupplier clock, boolean ownThread, StoreDirectory directory, DurableLimits limits) {
        LocalStore store = new LocalStore(clock, ownThread, directory, limits);
        if (store.journal != null) {
            store.journal.start();
        }
        return store;
    }

    /**
     * Creates a client of this store. The caller must close it.
     *
     * @throws IllegalArgumentException if credentials or TLS are configured; neither is supported
     * @throws IllegalStateException if the store is closed
     */
    public Coordination connect(CoordinationConfig config) {
        Objects.requireNonNull(config, "config");
        return connect(config, () -> {});
    }

    Coordination connect(CoordinationConfig config, Runnable onClose) {
        if (config.credentials().isPresent() || config.tls().isPresent()) {
            throw new IllegalArgumentException("a local: store supports neither authentication nor TLS: clientName="
                    + config.clientName() + "; leave credentials and TLS out, or use a coordination server");
        }
        LocalCoordination client = new LocalCoordination(this, config, onClose);
        locked(after -> {
            if (closed) {
                throw new IllegalStateException("the store is closed: clientName=" + config.clientName());
            }
            clients.add(client);
        });
        return client;
    }

    /** Returns the fault injector of this store, for tests. */
    public LocalFaults faults() {
        return faults;
    }

    /**
     * Expires overdue calls and sessions, then renews the sessions of connected clients. Called by the store's thread
     * or by the owner of a virtual clock.
     */
    public void tick() {
        locked(after -> {
            clients.forEach(client -> client.expireOverdue(after));
            long nowNs = clock.getAsLong();
            List<Long> overdue = leases.entrySet().stream()
                    .filter(lease -> lease.getValue().deadlineNs() - nowNs <= 0)
                    .map(Map.Entry::getKey)
                    .sorted()
                    .toList();
            overdue.forEach(sessionId -> expire(sessionId, after));
            clients.forEach(client -> client.renewDue(after));
        });
    }

    /** Closes the remaining clients and stops the store's threads. Idempotent. */
    @Override
    public void close() {
        List<LocalCoordination> left = new ArrayList<>();
        locked(after -> {
            closed = true;
            left.addAll(clients);
        });
        left.forEach(LocalCoordination::close);
        if (timer != null) {
            timer.close();
        }
        if (journal != null) {
            journal.close();
        }
    }

    // The methods below serve clients and faults. Access to keys and leases requires the lock.

    /**
     * Runs an action under the lock, then runs the callbacks that it added to its argument without the lock. A durable
     * store runs them asynchronously, once the state that the action wrote or read is fsynced.
     */
    void locked(Consumer<List<Runnable>> action) {
        List<Runnable> after = new ArrayList<>();
        long revision = 0;
        long sizeBytes = 0;
        lock.lock();
        try {
            revision = state.revision();
            sizeBytes = state.sizeBytes();
            action.accept(after);
            if (journal != null && journal.defer(after)) {
                return;
            }
        } catch (Error thrown) {
            if (journal != null && (state.revision() != revision || state.sizeBytes() != sizeBytes)) {
                journal.abort(thrown);
            }
            throw thrown;
        } finally {
            lock.unlock();
        }
        after.forEach(Runnable::run);
    }

    /** Offers state to a watch in lock order: immediately in memory, otherwise once the state is durable. */
    void offer(Runnable offer, List<Runnable> after) {
        if (journal == null) {
            offer.run();
        } else {
            after.add(offer);
        }
    }

    /** Returns the failure that made the store unusable, or null. */
    @Nullable
    Throwable failure() {
        return journal == null ? null : journal.failure();
    }

    String failureText(Throwable cause) {
        return "the local: store has failed and rejects all calls: directory=" + place + ", reason=" + cause
                + (cause instanceof IOException
                        ? "; check the disk, the store resumes once it can write"
                        : isBroken() ? "; close and reopen the store" : "; the store resumes once it has memory");
    }

    private boolean isBroken() {
        return journal != null && journal.isPermanent();
    }

    /** Returns the error of a call that a failed store rejects. A suppressed one tells that waiting will not help. */
    ConnectionLostException rejection(Throwable cause) {
        ConnectionLostException rejection = new ConnectionLostException(failureText(cause), cause);
        if (isBroken()) {
            rejection.addSuppressed(new CoordinationClosedException("the store stays failed until it is reopened"));
        }
        return rejection;
    }

    private void onJournalRecovery() {
        locked(after -> clients.forEach(client -> client.resync(after)));
    }

    private void onJournalFailure() {
        locked(after -> clients.forEach(client -> client.storeFailed(after)));
    }

    void checkSpace(Txn txn) {
        long added = 0;
        for (TxnOp op : txn.ops()) {
            added += op.valueSizeBytes() == 0 && op.kind() != TxnOp.Kind.CREATE
                    ? 0
                    : (long) op.key().sizeBytes() + op.valueSizeBytes();
        }
        if (added > 0 && state.sizeBytes() + added > sizeBytesMax) {
            throw new TooLargeException("the local: store is full: directory=" + place + ", sizeBytes="
                    + state.sizeBytes() + ", sizeBytesMax=" + sizeBytesMax
                    + "; delete keys, or use a coordination server");
        }
    }

    StoreState state() {
        return state;
    }

    long openLease(Duration ttl, List<Runnable> after) {
        long id = ++lastSessionId;
        leases.put(id, new Lease(ttl.toNanos(), clock.getAsLong() + ttl.toNanos()));
        wakeTimer(after);
        return id;
    }

    boolean hasLease(long sessionId) {
        Lease lease = leases.get(sessionId);
        return lease != null && lease.deadlineNs() - clock.getAsLong() > 0;
    }

    boolean renewLease(long sessionId, Duration ttl) {
        if (!hasLease(sessionId)) {
            return false;
        }
        leases.put(sessionId, new Lease(ttl.toNanos(), clock.getAsLong() + ttl.toNanos()));
        return true;
    }

    void extendLeases() {
        long nowNs = clock.getAsLong();
        leases.replaceAll((id, lease) -> new Lease(lease.ttlNs(), nowNs + lease.ttlNs()));
    }

    void endLease(long sessionId, List<Runnable> after) {
        if (leases.remove(sessionId) != null) {
            publish(state.removeOwnedBy(sessionId), after);
        }
    }

    void expire(long sessionId, List<Runnable> after) {
        clients.forEach(client -> client.leaseEnded(sessionId, after));
        endLease(sessionId, after);
    }

    void publish(List<Change> changes, List<Runnable> after) {
        if (!changes.isEmpty()) {
            if (journal != null) {
                journal.record(changes);
            }
            clients.forEach(client -> client.deliver(changes, state.revision(), after));
        }
    }

    void forget(LocalCoordination client) {
        clients.remove(client);
    }

    void wakeTimer(List<Runnable> after) {
        if (timer != null) {
            after.add(timer::wake);
        }
    }

    private long nextTickNs() {
        lock.lock();
        try {
            long nextNs = StoreTimer.NEVER;
            for (Lease lease : leases.values()) {
                nextNs = Math.min(nextNs, lease.ttlNs() / TICKS_PER_TTL);
            }
            for (Iterator<LocalCoordination> all = clients.iterator(); all.hasNext() && nextNs > HUNG_CALL_TICK_NS; ) {
                if (all.next().link().hasHungCalls()) {
                    nextNs = HUNG_CALL_TICK_NS;
                }
            }
            return nextNs;
        } finally {
            lock.unlock();
        }
    }
}
