package io.tidemark.broker.internal;

import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.Watch;
import io.tidemark.coordination.WatchListener;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The watches of a broker. Each begins anew from time to time, with all that is there.
 *
 * <p>A coordination service tells of every change, says its documentation. Yet releases of etcd have passed over some
 * when a watcher was slow and the history was compacted (etcd issues 17529, 18089, 19179). Who waits for a key to
 * vanish, as the next controller does, would wait for ever.
 *
 * <p><b>Threading:</b> any thread; {@link #tick} one at a time.
 */
final class RenewedWatches {
    /** How long a watch is used, and so how long a change may be missed. */
    static final long LIFE_NS = TimeUnit.MINUTES.toNanos(5);

    private final Coordination client;
    private final List<Renewed> open = new CopyOnWriteArrayList<>();

    /**
     * Begins without watches.
     *
     * @param client where they are
     */
    RenewedWatches(Coordination client) {
        this.client = client;
    }

    /**
     * Begins a watch.
     *
     * @param dir top of the subtree
     * @param listener gets a snapshot now, after every gap, and every {@link #LIFE_NS}
     * @return the watch
     */
    Watch open(Key dir, WatchListener listener) {
        Renewed watch = new Renewed(dir, listener);
        open.add(watch);
        return watch;
    }

    /**
     * Begins the watches anew whose time is over.
     *
     * @param nowNs now
     */
    void tick(long nowNs) {
        for (Renewed watch : open) {
            watch.tick(nowNs);
        }
    }

    /** One watch after the other, of which the listener sees one. */
    private final class Renewed implements Watch {
        private final Key dir;
        private final WatchListener listener;
        private final CompletionStage<@Nullable Void> ready;
        /** Guarded by this, as is {@link #isClosed}. */
        private Watch current;

        private boolean isClosed;
        /** Only {@link #tick}. */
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
                dueNs = nowNs + LIFE_NS;
            } else if (dueNs - nowNs <= 0) {
                dueNs = nowNs + LIFE_NS;
                renew();
            }
        }

        private void renew() {
            Watch last;
            synchronized (this) {
                last = current;
            }
            // Waits for the listener, which may be closing this watch.
            last.close();
            synchronized (this) {
                if (isClosed) {
                    return;
                }
                current = client.watch(dir, listener);
                if (isClosed) {
                    // By the listener, which was called at once.
                    current.close();
                }
            }
        }

        @Override
        public CompletionStage<@Nullable Void> ready() {
            return ready;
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
