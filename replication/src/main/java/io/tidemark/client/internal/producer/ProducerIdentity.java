package io.tidemark.client.internal.producer;

import io.tidemark.client.internal.agent.Calls;
import io.tidemark.client.internal.support.Deadlines;
import org.jspecify.annotations.Nullable;

/**
 * The id and epoch of an idempotent producer. Client thread only.
 *
 * <p>The state moves from REQUESTING to READY when an identity is granted, to DRAINING when there may be a sequence
 * gap, and back to REQUESTING once no batch has an unknown outcome.
 *
 * <p>While DRAINING, no new batch is stamped, and only batches that may already be stored are retried, with their
 * original epoch. Giving such a batch a new sequence could store it twice.
 */
final class ProducerIdentity {
    /** The id and epoch of a producer that has none. */
    static final InitProducerIdCall.Granted NONE = new InitProducerIdCall.Granted(-1, (short) -1);

    private static final long CALL_NS = 10_000_000_000L;

    private enum State {
        REQUESTING,
        READY,
        DRAINING
    }

    private final boolean idempotent;
    private final boolean isAssigned;
    private State state;
    private InitProducerIdCall.Granted granted = NONE;
    private InitProducerIdCall.Granted previous = NONE;
    private @Nullable InitProducerIdCall call;
    private long term;

    ProducerIdentity(boolean idempotent, boolean isAssigned) {
        this.isAssigned = isAssigned;
        this.idempotent = idempotent || isAssigned;
        this.state = idempotent && !isAssigned ? State.REQUESTING : State.READY;
    }

    /** Sets the identity of a transactional producer, which changes only between transactions. */
    void assign(long producerId, short epoch) {
        granted = new InitProducerIdCall.Granted(producerId, epoch);
        term++;
    }

    boolean isIdempotent() {
        return idempotent;
    }

    /** Returns whether new batches may be stamped and sent. */
    boolean isReady() {
        return state == State.READY;
    }

    boolean isDraining() {
        return state == State.DRAINING;
    }

    /** Returns the current id and epoch; {@link #NONE} without idempotence. */
    InitProducerIdCall.Granted granted() {
        return granted;
    }

    /** Returns a number that increases with each granted identity. */
    long term() {
        return term;
    }

    /** Starts draining for a new epoch or, if {@code newId} is set, a new id. */
    void raiseEpoch(boolean newId) {
        if (!idempotent || isAssigned) {
            return;
        }
        if (newId) {
            previous = NONE;
        }
        if (state == State.READY) {
            state = State.DRAINING;
        }
    }

    /** Signals that no batch has an unknown outcome, so the next {@link #tick} sends the request. */
    void drained() {
        state = State.REQUESTING;
    }

    /** Requests an identity if needed. Returns true when one is granted; all sequences then restart at 0. */
    boolean tick(Calls calls, long nowNs) {
        if (state != State.REQUESTING) {
            return false;
        }
        final InitProducerIdCall running = call;
        if (running == null) {
            call = calls.add(new InitProducerIdCall(previous, Deadlines.after(nowNs, CALL_NS)));
            return false;
        }
        if (!running.result().isDone()) {
            return false;
        }
        call = null;
        if (running.result().isCompletedExceptionally()) {
            return false;
        }
        granted = running.result().join();
        previous = granted;
        state = State.READY;
        term++;
        return true;
    }
}
