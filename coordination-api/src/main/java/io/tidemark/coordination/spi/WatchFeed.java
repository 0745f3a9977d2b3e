package io.tidemark.coordination.spi;

import io.tidemark.coordination.AccessDeniedException;
import io.tidemark.coordination.Change;
import io.tidemark.coordination.ConnectionLostException;
import io.tidemark.coordination.CoordinationClosedException;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.Listing;
import io.tidemark.coordination.Watch;
import io.tidemark.coordination.WatchListener;
import io.tidemark.coordination.internal.support.SystemSeam;
import io.tidemark.coordination.internal.support.Uninterruptibly;
import io.tidemark.coordination.thread.Runner;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Delivers the events of one watch to its listener serially, merging pending changes and dropping duplicates. The back
 * end supplies a snapshot, then changes in revision order, and a new snapshot after every gap. Thread-safe, but
 * concurrent callers must order their events themselves.
 *
 * <p>Memory is bounded by the number of keys that exist or are known to the listener. A key that is created and deleted
 * while the listener is busy is not retained.
 */
public final class WatchFeed implements Watch {
    private final Key dir;
    private final WatchListener listener;
    private final CallbackExecutor callbacks;
    private final Consumer<Throwable> errorHandler;
    private final Duration closeTimeout;
    private final Consumer<WatchFeed> onClose;
    private final CallbackFuture<@Nullable Void> ready;

    /** Guards all fields below. Never held while the listener runs. */
    private final Object lock = new Object();

    private final Runnable delivery = this::deliverNext;

    /** The latest revision of each existing key. */
    private final Map<Key, Long> latest = new HashMap<>();
    /** The keys that exist in the listener's view, before {@link #changes} is delivered. */
    private final Set<Key> known = new HashSet<>();

    private final Map<Key, Change> changes = new LinkedHashMap<>();
    private @Nullable Listing snapshot;
    private @Nullable Throwable degraded;
    /** Outlasts the delivery of {@link #degraded}. Read without the lock. */
    private volatile @Nullable Throwable interruption;

    private long revision;
    private boolean started;
    private boolean scheduled;
    private volatile boolean closed;
    private @Nullable Thread delivering;

    /**
     * Creates a feed.
     *
     * @param dir the root of the subtree
     * @param listener the listener
     * @param config supplies the error handler and the timeout of {@link #close}
     * @param callbacks runs the listener
     * @param onClose called once by {@link #close}, so that the back end can unregister this feed
     */
    public WatchFeed(
            Key dir,
            WatchListener listener,
            CoordinationConfig config,
            CallbackExecutor callbacks,
            Consumer<WatchFeed> onClose) {
        this.dir = Objects.requireNonNull(dir, "dir");
        this.listener = Objects.requireNonNull(listener, "listener");
        this.callbacks = callbacks;
        this.errorHandler = config.callbackErrorHandler();
        this.closeTimeout = config.operationTimeout();
        this.onClose = onClose;
        this.ready = new CallbackFuture<>(callbacks);
    }

    /** Returns the root of the watched subtree. */
    public Key dir() {
        return dir;
    }

    /** Returns whether a key is the root of the watched subtree or one of its descendants. */
    public boolean covers(Key key) {
        return dir.equals(key) || dir.isAncestorOf(key);
    }

    /** Queues a snapshot of the subtree and schedules its delivery. */
    public void snapshot(Listing state) {
        offerSnapshot(state);
        pump();
    }

    /**
     * Queues changes and schedules their delivery.
     *
     * @param batch the changes in revision order; keys outside the subtree are ignored
     * @param atRevision the store revision after the changes
     */
    public void changes(List<Change> batch, long atRevision) {
        offerChanges(batch, atRevision);
        pump();
    }

    /** Notifies the listener that its state may be stale until the next snapshot. */
    public void degraded(Throwable cause) {
        offerDegraded(cause);
        pump();
    }

    /** Queues a snapshot without scheduling delivery, for callers that hold a lock. Call {@link #pump} afterwards. */
    public void offerSnapshot(Listing state) {
        synchronized (lock) {
            if (closed) {
                return;
            }
            started = true;
            snapshot = state;
            changes.clear();
            degraded = null;
            interruption = null;
            revision = state.revision();
            latest.clear();
            known.clear();
            for (Entry entry : state.entries()) {
                latest.put(entry.key(), entry.version().modRevision());
                known.add(entry.key());
            }
        }
    }

    /**
     * Queues changes like {@link #changes}, but leaves their delivery to {@link #pump}.
     *
     * @throws IllegalStateException if no snapshot has been supplied
     */
    public void offerChanges(List<Change> batch, long atRevision) {
        synchronized (lock) {
            if (closed) {
                return;
            }
            if (!started) {
                throw new IllegalStateException("a watch must begin with a snapshot: dir=" + dir);
            }
            for (Change change : batch) {
                if (covers(change.key())) {
                    merge(change);
                }
            }
            revision = Math.max(revision, atRevision);
        }
    }

    private void merge(Change change) {
        Key key = change.key();
        Long seen = latest.get(key);
        if (change instanceof Change.Put) {
            if (seen != null && change.revision() <= seen) {
                return;
            }
            latest.put(key, change.revision());
            changes.remove(key);
            changes.put(key, change);
        } else if (seen != null && change.revision() >= seen) {
            latest.remove(key);
            changes.remove(key);
            if (known.contains(key)) {
                changes.put(key, change);
            }
        }
    }

    /** Queues a notification like {@link #degraded}, but leaves its delivery to {@link #pump}. */
    public void offerDegraded(Throwable cause) {
        synchronized (lock) {
            if (closed) {
                return;
            }
            degraded = cause;
            boolean isRejected = interruption != null && !(interruption instanceof ConnectionLostException);
            if (!isRejected || !(cause instanceof ConnectionLostException)) {
                interruption = cause;
            }
        }
    }

    /** Schedules the delivery of any queued events. */
    public void pump() {
        synchronized (lock) {
            if (scheduled || !hasWork()) {
                return;
            }
            scheduled = true;
        }
        callbacks.execute(delivery);
    }

    private boolean hasWork() {
        return !closed && (snapshot != null || !changes.isEmpty() || degraded != null);
    }

    /** Delivers one event, then yields to the executor's other tasks. */
    private void deliverNext() {
        @Nullable Runnable event = null;
        try {
            synchronized (lock) {
                event = takeNext();
                if (event == null) {
                    return;
                }
                delivering = Thread.currentThread();
            }
            event.run();
        } catch (Throwable thrown) {
            if (event == null && Runner.isOutOfMemory(thrown)) {
                // Nothing was taken, so the next delivery repeats it.
                Runner.pause();
            } else {
                callbacks.report(thrown);
            }
        } finally {
            delivered();
        }
    }

    private void delivered() {
        synchronized (lock) {
            delivering = null;
            scheduled = false;
            lock.notifyAll();
        }
        pump();
    }

    private @Nullable Runnable takeNext() {
        if (closed) {
            return null;
        }
        Listing state = snapshot;
        if (state != null) {
            Runnable event = () -> deliverSnapshot(state);
            snapshot = null;
            return event;
        }
        if (!changes.isEmpty()) {
            List<Change> batch = new ArrayList<>(changes.values());
            for (Change change : batch) {
                if (change instanceof Change.Put) {
                    known.add(change.key());
                } else {
                    known.remove(change.key());
                }
            }
            batch.sort(Comparator.comparingLong(Change::revision));
            long atRevision = revision;
            List<Change> unmodifiable = List.copyOf(batch);
            Runnable event = () -> listener.onChanges(unmodifiable, atRevision);
            changes.clear();
            return event;
        }
        Throwable cause = degraded;
        if (cause != null) {
            Runnable event = () -> deliverDegraded(cause);
            degraded = null;
            return event;
        }
        return null;
    }

    private void deliverSnapshot(Listing state) {
        try {
            listener.onSnapshot(state);
        } finally {
            ready.settle(null);
        }
    }

    private void deliverDegraded(Throwable cause) {
        if (cause instanceof AccessDeniedException) {
            ready.fail(cause);
        }
        listener.onDegraded(cause);
    }

    @Override
    public CompletionStage<@Nullable Void> ready() {
        return ready;
    }

    @Override
    public Optional<Throwable> interruption() {
        return closed
                ? Optional.of(new CoordinationClosedException("the watch or its client is closed: dir=" + dir))
                : Optional.ofNullable(interruption);
    }

    /**
     * Reports a rejection: fails {@link #ready} if it is still incomplete, and notifies the listener unless it is
     * a repetition. The back end must keep trying, and supply a snapshot when the service accepts the watch again.
     */
    public void refuse(Throwable cause) {
        Throwable last = interruption;
        if (last == null || !last.toString().equals(cause.toString())) {
            offerDegraded(cause);
        }
        ready.fail(cause);
        pump();
    }

    @Override
    public void close() {
        boolean first;
        synchronized (lock) {
            first = !closed;
            closed = true;
            snapshot = null;
            changes.clear();
            degraded = null;
        }
        if (first) {
            onClose.accept(this);
            ready.fail(new CoordinationClosedException("watch was closed before its first snapshot: dir=" + dir));
        }
        awaitIdle();
    }

    /** Waits for a callback that runs on another thread, so that none begins after the return of {@link #close}. */
    private void awaitIdle() {
        synchronized (lock) {
            boolean isIdle = Uninterruptibly.await(closeTimeout, (left, unit) -> {
                long leftNs = unit.toNanos(left);
                while (delivering != null && delivering != Thread.currentThread()) {
                    if (leftNs <= 0) {
                        return false;
                    }
                    long beforeNs = SystemSeam.nanoClock().getAsLong();
                    TimeUnit.NANOSECONDS.timedWait(lock, leftNs);
                    leftNs -= SystemSeam.nanoClock().getAsLong() - beforeNs;
                }
                return true;
            });
            if (!isIdle) {
                errorHandler.accept(new IllegalStateException("a watch callback did not end in time: dir=" + dir
                        + ", thread=" + delivering + ", timeoutNs=" + closeTimeout.toNanos()));
            }
        }
    }

    @Override
    public String toString() {
        return "Watch[dir=" + dir + "]";
    }
}
