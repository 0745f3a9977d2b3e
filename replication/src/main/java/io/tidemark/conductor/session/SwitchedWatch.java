package io.tidemark.conductor.session;

import io.tidemark.coordination.Change;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.Listing;
import io.tidemark.coordination.Watch;
import io.tidemark.coordination.WatchListener;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Presents watches on successive stores as one. No event of a store follows the next one's snapshot. Thread-safe. */
final class SwitchedWatch implements Watch {
    private final Key dir;
    private final WatchListener listener;
    private final Consumer<SwitchedWatch> onClosed;
    private final CompletableFuture<@Nullable Void> ready = new CompletableFuture<>();

    /** Guarded by this, as are the fields below. */
    private @Nullable StoreBinding binding;

    /** Also read without the lock. */
    private volatile @Nullable Watch current;

    private boolean isClosed;

    SwitchedWatch(Key dir, WatchListener listener, Consumer<SwitchedWatch> onClosed) {
        this.dir = dir;
        this.listener = listener;
        this.onClosed = onClosed;
    }

    /** Starts to watch another store. Does nothing if it is the current one. */
    void bind(StoreBinding next) {
        Watch replaced;
        synchronized (this) {
            if (isClosed || binding == next) {
                return;
            }
            binding = next;
            replaced = current;
            current = null;
        }
        closeIfAny(replaced);
        Watch opened = next.store().client().watch(dir, new Forwarder(next));
        var unused = opened.ready()
                .whenComplete((done, failure) -> deliver(next, () -> {
                    if (failure == null) {
                        ready.complete(null);
                    } else {
                        ready.completeExceptionally(failure);
                    }
                }));
        synchronized (this) {
            if (binding == next) {
                current = opened;
                return;
            }
        }
        opened.close();
    }

    private synchronized void deliver(StoreBinding from, Runnable event) {
        if (binding == from) {
            event.run();
        }
    }

    @Override
    public CompletionStage<@Nullable Void> ready() {
        return ready;
    }

    @Override
    public Optional<Throwable> interruption() {
        Watch watch = current;
        return watch == null ? Optional.empty() : watch.interruption();
    }

    @Override
    public void close() {
        Watch last;
        synchronized (this) {
            isClosed = true;
            binding = null;
            last = current;
            current = null;
        }
        closeIfAny(last);
        ready.cancel(false);
        onClosed.accept(this);
    }

    private static void closeIfAny(@Nullable Watch watch) {
        if (watch != null) {
            watch.close();
        }
    }

    private final class Forwarder implements WatchListener {
        private final StoreBinding from;

        private Forwarder(StoreBinding from) {
            this.from = from;
        }

        @Override
        public void onSnapshot(Listing state) {
            Listing raised = from.raise(state);
            deliver(from, () -> listener.onSnapshot(raised));
        }

        @Override
        public void onChanges(List<Change> changes, long revision) {
            List<Change> raised = changes.stream().map(from::raise).toList();
            deliver(from, () -> listener.onChanges(raised, from.raise(revision)));
        }

        @Override
        public void onDegraded(Throwable cause) {
            deliver(from, () -> listener.onDegraded(cause));
        }
    }
}
