package io.tidemark.coordination.spi;

import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.Session;
import io.tidemark.coordination.SessionListener;
import io.tidemark.coordination.internal.support.Uninterruptibly;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;

/**
 * The state machine and local deadline of a {@link Session}. A back end reports events ({@link #renewed}, {@link
 * #suspended}, {@link #expired}, {@link #closed}) and calls {@link #expireIfPastDeadline} regularly. Thread-safe.
 *
 * <p>The deadline is the <em>send</em> time of the last confirmed renewal plus the TTL. It precedes the service's
 * deadline, which counts from receipt. A renewal confirmed after the deadline expires the session.
 */
public abstract class BackendSession implements Session {
    private final long id;
    private final Duration ttl;
    private final long ttlNs;
    private final Duration closeTimeout;
    private final LongSupplier clock;
    private final SerialExecutor callbacks;
    private final CallbackFuture<State> terminated;
    private final List<SessionListener> listeners = new CopyOnWriteArrayList<>();
    /** Guards the transitions, so that listeners see them in order; never held while a listener runs. */
    private final Object transition = new Object();

    private volatile State state = State.CONNECTED;
    private volatile long deadlineNs;
    /** Whether memory ran out between the final state and its announcement, which the next transition repeats. */
    private volatile boolean isEndUnannounced;

    /**
     * Creates a session that the service has granted.
     *
     * @param id the id assigned by the service
     * @param ttl the granted time to live
     * @param sentNs the send time of the request, on the configured clock
     * @param config supplies the clock and the timeout of {@link #close}
     * @param callbacks runs the listeners
     */
    protected BackendSession(
            long id, Duration ttl, long sentNs, CoordinationConfig config, CallbackExecutor callbacks) {
        this.id = id;
        this.ttl = ttl;
        this.ttlNs = ttl.toNanos();
        this.closeTimeout = config.operationTimeout();
        this.clock = config.nanoClock();
        this.callbacks = new SerialExecutor(callbacks);
        this.terminated = new CallbackFuture<>(callbacks);
        this.deadlineNs = sentNs + ttlNs;
    }

    @Override
    public final long id() {
        return id;
    }

    @Override
    public final Duration ttl() {
        return ttl;
    }

    /** Returns the state after checking the deadline, so that a stalled process sees the expiry immediately. */
    @Override
    public final State state() {
        expireIfPastDeadline();
        return state;
    }

    @Override
    public final boolean isValid(Duration margin) {
        return !state.isFinal() && remainingNs() > Math.max(0, TimeUnit.NANOSECONDS.convert(margin));
    }

    /** Returns the nanoseconds until the local deadline; not positive once it has passed. */
    public final long remainingNs() {
        return deadlineNs - clock.getAsLong();
    }

    @Override
    public final void addListener(SessionListener listener) {
        Objects.requireNonNull(listener, "listener");
        synchronized (transition) {
            State current = state;
            callbacks.enqueue(() -> listener.onState(this, current));
            listeners.add(listener);
        }
        callbacks.pump();
    }

    @Override
    public final CompletionStage<State> terminated() {
        return terminated;
    }

    @Override
    public final void close() {
        Future<?> closing = closeAsync().toCompletableFuture();
        boolean isConfirmed = Uninterruptibly.await(closeTimeout, (left, unit) -> {
            try {
                closing.get(left, unit);
                return true;
            } catch (ExecutionException | TimeoutException | CancellationException unconfirmed) {
                return false;
            }
        });
        if (!isConfirmed) {
            // Close locally anyway. The service expires the session after its TTL.
            closed();
        }
    }

    /**
     * Records a confirmed renewal.
     *
     * @param sentNs the send time of the renewal
     * @return false if the session has ended or the confirmation is too late
     */
    public final boolean renewed(long sentNs) {
        synchronized (transition) {
            long renewedDeadlineNs = sentNs + ttlNs;
            if (remainingNs() > 0 && renewedDeadlineNs - deadlineNs > 0) {
                deadlineNs = renewedDeadlineNs;
            }
        }
        if (!expireIfPastDeadline()) {
            enter(State.CONNECTED);
        }
        return !state.isFinal();
    }

    /** Records that the service is unreachable. */
    public final void suspended() {
        enter(State.SUSPENDED);
    }

    /** Records that the service expired the session. */
    public final void expired() {
        enter(State.EXPIRED);
    }

    /** Records that the owner closed the session. */
    public final void closed() {
        enter(State.CLOSED);
    }

    /**
     * Ends the session if its local deadline has passed.
     *
     * @return true if this call ended it
     */
    public final boolean expireIfPastDeadline() {
        return !state.isFinal() && remainingNs() <= 0 && enter(State.EXPIRED);
    }

    private boolean enter(State next) {
        try {
            if (isEndUnannounced) {
                for (SessionListener listener : listeners) {
                    callbacks.execute(() -> listener.onState(this, state));
                }
                onEnded(state);
                terminated.settle(state);
                isEndUnannounced = false;
            }
            return change(next);
        } catch (OutOfMemoryError full) {
            isEndUnannounced = state.isFinal();
            throw full;
        }
    }

    private boolean change(State next) {
        synchronized (transition) {
            if (state.isFinal() || state == next) {
                return false;
            }
            state = next;
            for (SessionListener listener : listeners) {
                callbacks.enqueue(() -> listener.onState(this, next));
            }
        }
        callbacks.pump();
        if (next.isFinal()) {
            onEnded(next);
            terminated.settle(next);
        }
        return true;
    }

    /**
     * Called once, when the session has reached its final state, on the thread that ended it. Must not block.
     *
     * @param last the final state
     */
    protected abstract void onEnded(State last);

    @Override
    public String toString() {
        return "Session[id=0x" + Long.toHexString(id) + ", ttl=" + ttl + ", state=" + state + "]";
    }
}
