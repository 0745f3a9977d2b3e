package io.tidemark.coordination.spi;

import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.SessionExpiredException;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * A session at a remote service, driven by a {@link ClientLoop}. It enforces the local deadline and calls
 * {@link #release} exactly once, on close or expiry. Subclasses send the renewals, on the loop.
 */
public abstract class RemoteSession extends BackendSession {
    private static final long CHECK_DELAY_NS_MIN = 1_000_000;

    private final PendingCalls calls;
    private final CallbackFuture<@Nullable Void> released;
    private final AtomicBoolean closing = new AtomicBoolean();
    private boolean stopped;

    /** Creates a session, requested at {@code sentNs}, for the client that owns {@code calls}. */
    protected RemoteSession(long id, Duration ttl, long sentNs, PendingCalls calls) {
        super(id, ttl, sentNs, calls.config(), calls.callbacks());
        this.calls = calls;
        this.released = new CallbackFuture<>(calls.callbacks());
    }

    /** Ends the session at the service, and eventually calls {@link #completeRelease}. Runs on the loop. */
    protected abstract void release();

    /** Completes the stage of {@link #closeAsync}. The failure is null if the service confirmed the release. */
    protected final void completeRelease(@Nullable CoordinationException failure) {
        if (failure == null) {
            released.settle(null);
        } else {
            released.fail(failure);
        }
    }

    /** Returns whether {@link #release} has been called. Must run on the loop. */
    protected final boolean isStopped() {
        return stopped;
    }

    /** Starts the timer that expires the session at its local deadline. Must run on the loop. */
    protected final void enforceDeadline() {
        if (!stopped && !expireIfPastDeadline()) {
            calls.loop().scheduleNs(Math.max(remainingNs(), CHECK_DELAY_NS_MIN), this::enforceDeadline);
        }
    }

    /** Returns whether this session belongs to the client that owns the given calls. */
    public final boolean belongsTo(PendingCalls clientCalls) {
        return calls == clientCalls;
    }

    /** Returns the exception for a write attempted after the session ended. */
    public final SessionExpiredException endedException() {
        return new SessionExpiredException("session has ended, nothing was applied: session=" + this + ", servers="
                + calls.servers() + "; open a new one");
    }

    @Override
    public final CompletionStage<@Nullable Void> closeAsync() {
        if (closing.compareAndSet(false, true)) {
            calls.loop().execute(this::closeOnLoop);
        }
        return released;
    }

    /** Closes the session. Must run on the loop. */
    public final void closeOnLoop() {
        closing.set(true);
        closed();
        stop();
    }

    @Override
    protected final void onEnded(State last) {
        if (last == State.EXPIRED) {
            calls.loop().execute(this::stop);
        }
    }

    private void stop() {
        if (!stopped) {
            stopped = true;
            release();
        }
    }
}
