package io.tidemark.broker;

import io.tidemark.log.thread.Runner;
import java.util.ArrayDeque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delivers events to one {@link BrokerListener} through a bounded queue. When the queue is full, further events are
 * dropped until the thread has replaced the queue's content with a snapshot. The same happens if there is no memory for
 * an event, or its delivery fails before the listener is called. Ends after CLOSED or {@link #cancel}.
 */
final class ListenerThread {
    static final int CAPACITY = 4096;

    private static final Logger LOG = LoggerFactory.getLogger(ListenerThread.class);

    private final BrokerListener listener;
    private final Consumer<ListenerThread> requestSnapshot;
    private final Runner runner;
    private final Thread thread;
    private volatile boolean isDone;

    // Guarded by this.
    private final Queue<Runnable> deliveries = new ArrayDeque<>();
    private boolean hasOverflowed;
    private boolean isWaiting;
    /** Null until the shutdown asks for it. */
    private @Nullable CompletableFuture<Void> caughtUp;

    // What the listener has received. Used by its thread only.
    private final Set<PartitionLeadership> seenLeaderships = new LinkedHashSet<>();
    private @Nullable BrokerState seenState;

    /** {@code requestSnapshot} must call {@link #skipTo} under the lock that orders the events. */
    ListenerThread(String name, BrokerListener listener, Consumer<ListenerThread> requestSnapshot) {
        this.listener = listener;
        this.requestSnapshot = requestSnapshot;
        this.runner = new Runner(name);
        this.thread = runner.newThread(this::run);
    }

    void start() {
        thread.start();
    }

    Thread thread() {
        return thread;
    }

    boolean serves(BrokerListener other) {
        return listener == other;
    }

    synchronized void cancel() {
        isDone = true;
        skipWait();
        notifyAll();
    }

    /** For the shutdown: completes when the listener has first handled all its events. */
    synchronized CompletableFuture<Void> caughtUp() {
        if (caughtUp == null) {
            caughtUp = new CompletableFuture<>();
        }
        if (isDone || (isWaiting && deliveries.isEmpty() && !hasOverflowed)) {
            caughtUp.complete(null);
        }
        return caughtUp;
    }

    /** Keeps the shutdown from waiting for this listener. */
    void skipWait() {
        caughtUp().complete(null);
    }

    void changed(BrokerState state) {
        try {
            offer(() -> deliverState(state));
        } catch (RuntimeException | Error noMemory) {
            missed();
        }
    }

    void gained(PartitionLeadership leadership) {
        try {
            offer(() -> deliverGained(leadership));
        } catch (RuntimeException | Error noMemory) {
            missed();
        }
    }

    void lost(PartitionLeadership leadership) {
        try {
            offer(() -> deliverLost(leadership));
        } catch (RuntimeException | Error noMemory) {
            missed();
        }
    }

    /** Replaces the queued events with the difference between a snapshot and what the listener has received. */
    synchronized void skipTo(BrokerState state, List<PartitionLeadership> leaderships) {
        deliveries.clear();
        hasOverflowed = false;
        offer(() -> {
            Set<PartitionLeadership> ended = new LinkedHashSet<>(seenLeaderships);
            leaderships.forEach(ended::remove);
            ended.forEach(this::deliverLost);
            deliverState(state);
            leaderships.forEach(this::deliverGained);
        });
    }

    private synchronized void offer(Runnable delivery) {
        hasOverflowed |= deliveries.size() == CAPACITY;
        if (!hasOverflowed) {
            deliveries.add(delivery);
            notifyAll();
        }
    }

    private void run() {
        while (!isDone) {
            try {
                Runnable delivery = take();
                runner.step();
                delivery.run();
            } catch (InterruptedException ignored) {
                // Only CLOSED or the removal of the listener ends the delivery.
            } catch (RuntimeException | Error thrown) {
                missed();
                Runner.pause();
            }
        }
    }

    private synchronized void missed() {
        hasOverflowed = true;
        notifyAll();
    }

    private synchronized Runnable take() throws InterruptedException {
        while (deliveries.isEmpty() && !hasOverflowed && !isDone) {
            if (caughtUp != null) {
                caughtUp.complete(null);
            }
            isWaiting = true;
            try {
                wait();
            } finally {
                isWaiting = false;
            }
        }
        if (isDone) {
            return () -> {};
        }
        return hasOverflowed ? this::catchUp : deliveries.remove();
    }

    private void catchUp() {
        int behind = queued();
        requestSnapshot.accept(this);
        if (behind == CAPACITY) {
            LOG.warn(
                    "a broker listener is {} events behind and skips to the present: thread={}",
                    CAPACITY,
                    thread.getName());
        }
    }

    private synchronized int queued() {
        return deliveries.size();
    }

    private void deliverState(BrokerState state) {
        if (!state.equals(seenState)) {
            Consumer<BrokerState> callback = listener::onStateChanged;
            seenState = state;
            call(callback, state);
        }
        if (state.status() == BrokerState.Status.CLOSED) {
            cancel();
        }
    }

    private void deliverGained(PartitionLeadership leadership) {
        Consumer<PartitionLeadership> callback = listener::onLeadershipGained;
        if (seenLeaderships.add(leadership)) {
            call(callback, leadership);
        }
    }

    private void deliverLost(PartitionLeadership leadership) {
        Consumer<PartitionLeadership> callback = listener::onLeadershipLost;
        seenLeaderships.remove(leadership);
        call(callback, leadership);
    }

    private <T> void call(Consumer<T> callback, T event) {
        if (isDone) {
            return;
        }
        try {
            callback.accept(event);
        } catch (Throwable thrown) {
            LOG.error(
                    "a broker listener threw; delivery continues: thread={}, event={}",
                    thread.getName(),
                    event,
                    thrown);
        }
        // An interrupt that one callback leaves behind must not affect the next.
        Thread.interrupted();
    }
}
