package io.tidemark.coordination.spi;

import io.tidemark.coordination.CoordinationClosedException;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.CoordinationException;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;

/** Tracks a client's calls in flight, and fails them on timeout or when the client closes. Thread-safe. */
public final class PendingCalls {
    private final Set<BackendCall<?>> pending = ConcurrentHashMap.newKeySet();
    private final ClientLoop loop;
    private final CallbackExecutor callbacks;
    private final CoordinationConfig config;
    private final String service;
    private final String servers;
    private volatile boolean closed;

    /** Creates a tracker whose timeouts run on the loop. The service name and servers appear in error messages. */
    public PendingCalls(
            ClientLoop loop, CallbackExecutor callbacks, CoordinationConfig config, String service, String servers) {
        this.loop = loop;
        this.callbacks = callbacks;
        this.config = config;
        this.service = service;
        this.servers = servers;
    }

    /** Starts a call's timeout and returns the call, which has already failed if the client is closed. */
    public <C extends BackendCall<?>> C start(C call) {
        pending.add(call);
        call.setTimer(loop.schedule(config.operationTimeout(), call::timeOut));
        if (closed) {
            call.fail(closedException(call.toString()));
        }
        return call;
    }

    /** Rejects new calls immediately and fails the pending ones on the given executor. */
    public void close(Executor executor) {
        closed = true;
        executor.execute(() -> pending.forEach(BackendCall::failClosed));
    }

    /** Returns the exception for an operation attempted after the client was closed. */
    public CoordinationException closedException(String operation) {
        return new CoordinationClosedException(
                "coordination client is closed: call=" + operation + ", servers=" + servers + "; open a new one");
    }

    void remove(BackendCall<?> call) {
        pending.remove(call);
    }

    ClientLoop loop() {
        return loop;
    }

    CallbackExecutor callbacks() {
        return callbacks;
    }

    CoordinationConfig config() {
        return config;
    }

    String service() {
        return service;
    }

    String servers() {
        return servers;
    }
}
