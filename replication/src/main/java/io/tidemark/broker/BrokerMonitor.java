package io.tidemark.broker;

import io.tidemark.broker.BrokerState.Status;
import io.tidemark.broker.internal.BrokerAgents;
import io.tidemark.conductor.ConductorObserver;
import io.tidemark.conductor.FirstFailure;
import io.tidemark.coordination.internal.support.Uninterruptibly;
import io.tidemark.partition.PartitionId;
import io.tidemark.text.LogText;
import io.tidemark.wire.GroupsTopic;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.agrona.concurrent.NanoClock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks a broker's state and leaderships, and queues the changes for the host's listeners. Thread-safe. The lock
 * orders the events; it is never held while a listener runs.
 */
final class BrokerMonitor implements ConductorObserver {
    private static final Logger LOG = LoggerFactory.getLogger(BrokerMonitor.class);
    /** A failed agent may throw in every duty cycle. Beyond this count, only each doubling is logged. */
    private static final int FAILURES_LOGGED = 8;

    private final BrokerConfig config;
    private final FirstFailure first = new FirstFailure();
    private final List<ListenerThread> listeners = new ArrayList<>();
    /** Collected during the start too, but visible only while the broker is running. */
    private final Map<PartitionId, PartitionLeadership> leaderships = new LinkedHashMap<>();

    private volatile BrokerState state = new BrokerState(Status.STARTING, "the broker is starting", Optional.empty());
    /** The state to report after startup, until the broker fails or closes. */
    private BrokerState registration = new BrokerState(Status.FENCED, "not registered yet", Optional.empty());

    /** Stays set, because the work that a listener has started can outlive it. */
    private volatile boolean reportsLeaderships;

    /** Whether the host has polled the leaderships since the broker was fenced. */
    private volatile boolean hasShownLoss;

    private long incarnation = -1;
    private boolean isStopping;
    private long failures;
    private boolean isFirstHandled;
    private int listenersAdded;

    BrokerMonitor(BrokerConfig config) {
        this.config = config;
    }

    BrokerState state() {
        if (first.isRecorded() && !hasEnded()) {
            // The thread that failed may have had no memory for this.
            enterFailed();
        }
        return state;
    }

    synchronized List<PartitionLeadership> leaderships() {
        hasShownLoss |= state.status() == Status.FENCED;
        return visibleLeaderships();
    }

    private List<PartitionLeadership> visibleLeaderships() {
        return state().isRunning() ? List.copyOf(leaderships.values()) : List.of();
    }

    synchronized void addListener(BrokerListener listener) {
        Objects.requireNonNull(listener, "listener");
        if (overrides(listener, "onLeadershipGained") || overrides(listener, "onLeadershipLost")) {
            reportsLeaderships = true;
        }
        if (listeners.stream().noneMatch(each -> each.serves(listener))) {
            String name = BrokerAgents.threadName(config, "listener-" + listenersAdded++);
            ListenerThread added = new ListenerThread(name, listener, this::catchUp);
            catchUp(added);
            added.start();
            if (state.status() != Status.CLOSED) {
                listeners.add(added);
            }
        }
    }

    private static boolean overrides(BrokerListener listener, String method) {
        try {
            return listener.getClass()
                            .getMethod(method, PartitionLeadership.class)
                            .getDeclaringClass()
                    != BrokerListener.class;
        } catch (NoSuchMethodException | LinkageError unknown) {
            // The class was obfuscated, or another of its methods needs a missing library.
            return true;
        }
    }

    @Override
    public boolean reportsLeaderships() {
        return reportsLeaderships || hasShownLoss;
    }

    synchronized void removeListener(BrokerListener listener) {
        listeners.stream().filter(each -> each.serves(listener)).findFirst().ifPresent(found -> {
            listeners.remove(found);
            found.cancel();
        });
    }

    private synchronized void catchUp(ListenerThread listener) {
        listener.skipTo(state, visibleLeaderships());
    }

    /**
     * Reports all leaderships as lost. The result completes when the listeners have handled that, except for those that
     * call this method: they cannot continue until the broker is closed.
     */
    synchronized CompletableFuture<Void> releaseLeaderships() {
        if (state.status() == Status.CLOSED) {
            return CompletableFuture.completedFuture(null);
        }
        stopping();
        listeners.stream()
                .filter(listener -> listener.thread().equals(Thread.currentThread()))
                .forEach(ListenerThread::skipWait);
        return CompletableFuture.allOf(
                listeners.stream().map(ListenerThread::caughtUp).toArray(CompletableFuture<?>[]::new));
    }

    /** Waits until the listeners have received CLOSED, unless the caller is one of them. */
    void awaitListeners(Duration timeout) {
        List<Thread> threads;
        synchronized (this) {
            threads = listeners.stream().map(ListenerThread::thread).toList();
        }
        if (!threads.contains(Thread.currentThread())) {
            NanoClock clock = SystemDependencies.nanoClock();
            long deadlineNs = clock.nanoTime() + timeout.toNanos();
            threads.forEach(thread -> Uninterruptibly.join(thread, Duration.ofNanos(deadlineNs - clock.nanoTime())));
        }
    }

    synchronized void started() {
        if (state.status() == Status.STARTING) {
            publish(registration);
            leaderships.values().forEach(this::publishGained);
        }
    }

    @Override
    public synchronized void registered(long newIncarnation) {
        incarnation = newIncarnation;
        hasShownLoss = false;
        registration = new BrokerState(Status.RUNNING, "registered: incarnation=" + incarnation, Optional.empty());
        if (state.status() == Status.FENCED && !isStopping) {
            publish(registration);
        }
    }

    @Override
    public synchronized void fenced(long fencedIncarnation, String reason) {
        if (fencedIncarnation == incarnation && !isStopping) {
            loseAll();
            registration = new BrokerState(Status.FENCED, reason, Optional.empty());
            if (state.isRunning()) {
                publish(registration);
            }
        }
    }

    /** Listeners are not called, because the status stays the same. */
    @Override
    public synchronized void waiting(String reason) {
        registration = new BrokerState(Status.FENCED, reason, Optional.empty());
        if (state.status() == Status.FENCED) {
            state = registration;
        }
    }

    @Override
    public Optional<String> fenceReason() {
        BrokerState current = state;
        return current.status() == Status.FENCED ? Optional.of(current.reason()) : Optional.empty();
    }

    @Override
    public FirstFailure firstFailure() {
        return first;
    }

    @Override
    public void failed(String reason, @Nullable Throwable cause) {
        first.record(reason, cause);
        long count;
        synchronized (this) {
            if (!hasEnded()) {
                enterFailed();
            }
            if (Objects.equals(cause, first.cause())) {
                // The conductor logs the first failure, or the start throws it.
                boolean isLogged = isFirstHandled || !isStopping;
                isFirstHandled = true;
                if (isLogged) {
                    return;
                }
            }
            count = ++failures;
        }
        if (count <= FAILURES_LOGGED || Long.bitCount(count) == 1) {
            LOG.error(
                    "broker {} had an error while stopping: {}, errors={}",
                    config.brokerId(),
                    LogText.escape(reason),
                    count,
                    cause);
        }
    }

    private void enterFailed() {
        String text = first.text();
        Throwable cause = first.cause();
        enterFailed(text, cause == null ? new IllegalStateException(text) : cause);
    }

    /** Records a failure without logging it, unless the broker has already failed or closed. */
    synchronized void enterFailed(String reason, Throwable cause) {
        if (!hasEnded()) {
            loseAll();
            publish(new BrokerState(Status.FAILED, reason, Optional.of(cause)));
        }
    }

    @Override
    public synchronized void stopping() {
        isStopping = true;
        loseAll();
    }

    synchronized void closed(String reason) {
        stopping();
        BrokerState last = state();
        publish(new BrokerState(Status.CLOSED, last.cause().isPresent() ? last.reason() : reason, last.cause()));
    }

    @Override
    public synchronized void leading(PartitionId id, String topic, int leaderEpoch) {
        if (GroupsTopic.hasId(id.topicId())) {
            return;
        }
        PartitionLeadership gained = new PartitionLeadership(topic, id.topicId(), id.partition(), leaderEpoch);
        if (registration.isRunning() && !isStopping && !hasEnded() && !gained.equals(leaderships.get(id))) {
            notLeading(id);
            leaderships.put(id, gained);
            publishGained(gained);
        }
    }

    @Override
    public synchronized void notLeading(PartitionId id) {
        PartitionLeadership lost = leaderships.remove(id);
        if (lost != null && state.isRunning()) {
            for (int i = 0; i < listeners.size(); i++) {
                listeners.get(i).lost(lost);
            }
        }
    }

    private boolean hasEnded() {
        return state.status() == Status.FAILED || state.status() == Status.CLOSED;
    }

    private void loseAll() {
        List.copyOf(leaderships.keySet()).forEach(this::notLeading);
    }

    private void publishGained(PartitionLeadership gained) {
        if (state.isRunning()) {
            for (int i = 0; i < listeners.size(); i++) {
                listeners.get(i).gained(gained);
            }
        }
    }

    /** Cannot run out of memory, so no listener misses a change. */
    private void publish(BrokerState next) {
        state = next;
        for (int i = 0; i < listeners.size(); i++) {
            listeners.get(i).changed(next);
        }
    }
}
