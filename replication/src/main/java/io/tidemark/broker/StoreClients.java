package io.tidemark.broker;

import io.tidemark.broker.internal.BrokerAgents;
import io.tidemark.conductor.session.StoreOpener;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationClosedException;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.CoordinationSecurity;
import io.tidemark.coordination.Coordinations;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The coordination clients that a broker has opened itself. Each store gets only the credentials that were given for
 * its URI. Opening and closing can block, so for the conductor they run on short-lived threads. Thread-safe.
 */
final class StoreClients implements StoreOpener {
    private final BrokerConfig config;
    private final Consumer<Throwable> onCallbackError;
    private final Executor threads;

    /** Guarded by itself, as is {@link #isClosed}. A client stays in it until it is closed. */
    private final List<Coordination> open = new ArrayList<>();

    private boolean isClosed;
    private volatile Map.@Nullable Entry<String, CoordinationSecurity> next;

    StoreClients(BrokerConfig config, Consumer<Throwable> onCallbackError) {
        this.config = config;
        this.onCallbackError = onCallbackError;
        this.threads = task -> SystemDependencies.newThread(BrokerAgents.threadName(config, "stores"), task)
                .start();
    }

    void setNext(String uri, CoordinationSecurity security) {
        next = Map.entry(uri, security);
    }

    /** Opens a client on the calling thread. */
    Coordination open(String uri, CoordinationSecurity security) {
        Coordination client = Coordinations.open(
                uri,
                security.applyTo(CoordinationConfig.builder()
                                .clientName(BrokerAgents.threadName(config, "coordination")))
                        .callbackErrorHandler(onCallbackError)
                        .build());
        synchronized (open) {
            if (!isClosed) {
                open.add(client);
                return client;
            }
        }
        client.close();
        throw new CoordinationClosedException("the broker is closed");
    }

    @Override
    public CompletionStage<Coordination> open(String uri) {
        return CompletableFuture.supplyAsync(() -> open(uri, securityOf(uri)), threads);
    }

    private CoordinationSecurity securityOf(String uri) {
        if (uri.toLowerCase(Locale.ROOT).startsWith("local:")) {
            throw new IllegalArgumentException("a broker does not move to a local store");
        }
        Map.Entry<String, CoordinationSecurity> given = next;
        if (given != null && given.getKey().equals(uri)) {
            return given.getValue();
        }
        return uri.equals(config.coordination())
                ? config.coordinationSecurity()
                : NextCoordinationFile.read(config, uri);
    }

    @Override
    public void close(Coordination client) {
        synchronized (open) {
            if (isClosed || !open.contains(client)) {
                return;
            }
        }
        threads.execute(() -> {
            client.close();
            synchronized (open) {
                open.remove(client);
            }
        });
    }

    /** Closes all clients on the calling thread. */
    void closeAll() {
        List<Coordination> all;
        synchronized (open) {
            isClosed = true;
            all = List.copyOf(open);
        }
        all.forEach(Coordination::close);
    }
}
