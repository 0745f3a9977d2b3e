package io.tidemark.coordination.spi;

import io.tidemark.coordination.ConnectionLostException;
import io.tidemark.coordination.CoordinationClosedException;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.OutcomeUnknownException;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * One user call to a remote service, started with {@link PendingCalls#start}. On timeout or close it fails with an
 * unknown outcome if a write may have been sent. Any thread may complete it; the first completion wins.
 *
 * @param <T> the result type
 */
public abstract class BackendCall<T> {
    private final PendingCalls calls;
    private final Object operation;
    private final CallbackFuture<T> result;
    private volatile ClientLoop.@Nullable Timer timer;

    /** Creates a call. The operation's {@code toString} appears in error messages and must contain no secrets. */
    protected BackendCall(PendingCalls calls, Object operation) {
        this.calls = calls;
        this.operation = operation;
        this.result = new CallbackFuture<>(calls.callbacks());
    }

    /** Cancels the request in flight if possible, and returns whether a write may have been sent. */
    protected abstract boolean abandon();

    /** Called at least once when the call ends, on the thread that ends it. */
    protected void onEnded() {}

    /** Returns the stage for the user. */
    public final CompletionStage<T> stage() {
        return result;
    }

    /** Returns whether the call has completed, failed or been cancelled. */
    public final boolean isDone() {
        return result.isSettled();
    }

    /** Completes the call. Returns false if it had already ended. */
    public final boolean settle(T value) {
        boolean first = result.settle(value);
        if (first) {
            end();
        }
        return first;
    }

    /** Fails the call unless it has already ended. */
    public final void fail(CoordinationException failure) {
        if (result.fail(failure)) {
            end();
        }
    }

    /** Fails the call after the operation timeout. Runs on the loop. */
    protected void timeOut() {
        if (abandon()) {
            fail(new OutcomeUnknownException("no reply from " + calls.service() + " to a write: " + details()
                    + "; it may have been applied or may be applied later"));
        } else {
            fail(new ConnectionLostException(calls.service() + " not reached: " + details()
                    + "; check the address and that the servers are running; if they require TLS, check the options"
                    + " --tls-key and --tls-trust, or the keys coordination.tls.*"));
        }
        // A call that the user cancelled is released only here.
        end();
    }

    /** Returns the operation, servers and timeout as name=value pairs for an error message. */
    protected final String details() {
        return "call=" + operation + ", servers=" + servers() + ", timeout="
                + calls.config().operationTimeout();
    }

    /** Returns the server addresses for an error message. */
    protected final String servers() {
        return calls.servers();
    }

    final void setTimer(ClientLoop.Timer timeout) {
        timer = timeout;
        if (isDone()) {
            timeout.cancel();
        }
    }

    final void failClosed() {
        if (abandon()) {
            fail(new OutcomeUnknownException("coordination client closed with a write in flight: " + details()));
        } else {
            fail(new CoordinationClosedException("coordination client is closed: " + details()));
        }
    }

    private void end() {
        ClientLoop.Timer timeout = timer;
        if (timeout != null) {
            timeout.cancel();
        }
        calls.remove(this);
        onEnded();
    }

    @Override
    public final String toString() {
        return operation.toString();
    }
}
