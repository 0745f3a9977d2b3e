package io.tidemark.coordination.postgres;

import io.tidemark.coordination.ConnectionLostException;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.Listing;
import io.tidemark.coordination.spi.BackendCall;
import io.tidemark.coordination.spi.PendingCalls;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * A request in the queue of a {@link CallThread}. It stays there until it ends.
 *
 * @param <T> the result type
 */
abstract class Call<T> extends BackendCall<T> {
    private final CallThread thread;
    private boolean isSent;
    private boolean isAbandoned;

    /** Whether a batch with this call was rejected, so that only a separate attempt shows whose fault that was. */
    boolean isAlone;

    Call(CallThread thread, PendingCalls calls, Object name) {
        super(calls, name);
        this.thread = thread;
    }

    /** Records whether a write may have reached the server. Returns false if the call must not be sent any more. */
    final synchronized boolean setSent(boolean value) {
        isSent = value && !isAbandoned;
        return isSent;
    }

    final synchronized boolean isSent() {
        return isSent;
    }

    @Override
    protected final synchronized boolean abandon() {
        isAbandoned = true;
        return isSent;
    }

    @Override
    protected final void timeOut() {
        if (!abandon()) {
            fail(new ConnectionLostException("PostgreSQL not reached: " + details() + "; " + thread.problem()));
        }
        super.timeOut();
    }

    @Override
    protected void onEnded() {
        thread.remove(this);
    }

    /** Returns why a call that has ended failed, or null. Does not need the callbacks' thread. */
    final @Nullable CoordinationException failure() {
        try {
            stage().toCompletableFuture().join();
            return null;
        } catch (CompletionException failed) {
            return (CoordinationException) failed.getCause();
        }
    }

    /** Reads one key. */
    static final class Get extends Call<Optional<Entry>> {
        final Key key;

        Get(CallThread thread, PendingCalls calls, Key key) {
            super(thread, calls, "get key=" + key);
            this.key = key;
        }
    }

    /** Lists a directory. */
    static final class Children extends Call<Listing> {
        final Key dir;

        Children(CallThread thread, PendingCalls calls, Key dir) {
            super(thread, calls, "list dir=" + dir);
            this.dir = dir;
        }
    }

    /**
     * Applies one transaction.
     *
     * @param <T> the result type
     */
    abstract static class Write<T> extends Call<T> {
        final List<Operation> operations;

        Write(CallThread thread, PendingCalls calls, Object name, List<Operation> operations) {
            super(thread, calls, name);
            this.operations = operations;
        }

        /** Runs just before each attempt, and may fail the call. */
        void prepare() {}

        abstract void complete(Store.Outcome outcome);

        final long sizeBytes() {
            return operations.stream()
                    .mapToLong(op -> op.path().length() + op.value().length + 64L)
                    .sum();
        }
    }
}
