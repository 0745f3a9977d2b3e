package io.tidemark.broker.internal;

import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.Watch;
import io.tidemark.coordination.WatchListener;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Periodically reopens a broker's watches, each time with a full snapshot.
 *
 * <p>Some etcd releases drop events when a watcher is slow and the history is compacted (etcd issues 17529, 18089,
 * 19179). A broker waiting for a key's deletion, such as a controller candidate, would then wait forever.
 *
 * <p>Thread-safe, except that calls of {@link #tick} must not overlap.
 */
final class RenewedWatches {
    /** Bounds how long a change can go unnoticed. */
    static final long RENEWAL_INTERVAL_NS = TimeUnit.MINUTES.toNanos(5);

    private final Coordination client;
    private final List<Renewed> open = new CopyOnWriteArrayList<>();

    RenewedWatches(Coordination client) {
        this.client = client;
    }

    /** Watches a subtree. The listener receives a snapshot initially, after every gap, and at every renewal. */
    Watch open(Key dir, WatchListener listener) {
        Renewed watch = new Renewed(dir, listener);
        open.add(watch);
        return watch;
    }

    void tick(long nowNs) {
        for (Renewed watch : open) {
            watch.tick(nowNs);
        }
    }

    /** Returns why one of the watches does not work, or null if all of them do. */
    @Nullable
    Throwable interruption() {
        for (Renewed watch : open) {
            Optional<Throwable> cause = watch.interruption();
            if (cause.isPresent()) {
                return cause.get();
            }
        }
        return null;
    }

    /** Presents successive watches as one. */
    private final class Renewed implements Watch {
        private final Key dir;
        private final WatchListener listener;
        private final CompletionStage<@Nullable Void> ready;
        /** Why the previous watch did not work. A renewal ends an interruption only with its snapshot. */
        private volatile @Nullable Throwable inherited;
        /** Changed under the lock of this, which also guards {@link #isClosed}. */
        private volatile Watch current;

        private boolean isClosed;
        /** Used only by {@link #tick}. */
        private boolean isTimed;

        private long dueNs;

        private Renewed(Key dir, WatchListener listener) {
            this.dir = dir;
            this.listener = listener;
            this.current = client.watch(dir, listener);
            this.ready = current.ready();
        }

        private void tick(long nowNs) {
            if (!isTimed) {
                isTimed = true;
                dueNs = nowNs + RENEWAL_INTERVAL_NS;
            } else if (dueNs - nowNs <= 0) {
                dueNs = nowNs + RENEWAL_INTERVAL_NS;
                renew();
            }
        }

        private void renew() {
            inherited = interruption().orElse(null);
            // Waits for the listener, which may be closing this watch.
            current.close();
            synchronized (this) {
                if (isClosed) {
                    return;
                }
                current = client.watch(dir, listener);
                if (isClosed) {
                    // The listener was called synchronously and closed the watch.
                    current.close();
                }
            }
        }

        @Override
        public CompletionStage<@Nullable Void> ready() {
            return ready;
        }

        @Override
        public Optional<Throwable> interruption() {
            Watch watch = current;
            Optional<Throwable> own = watch.interruption();
            Throwable earlier = inherited;
            boolean isWaiting =
                    earlier != null && !watch.ready().toCompletableFuture().isDone();
            return own.isEmpty() && isWaiting ? Optional.ofNullable(earlier) : own;
        }

        @Override
        public void close() {
            Watch last;
            synchronized (this) {
                isClosed = true;
                last = current;
            }
            last.close();
            open.remove(this);
        }
    }
}
