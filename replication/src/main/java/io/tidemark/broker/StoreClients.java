package io.tidemark.broker;

import io.tidemark.broker.internal.BrokerAgents;
import io.tidemark.conductor.session.StoreOpener;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationClosedException;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.CoordinationSecurity;
import io.tidemark.coordination.Coordinations;
import io.tidemark.coordination.ReadMode;
import io.tidemark.coordination.internal.UriLogin;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.text.LogText;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The coordination clients that a broker has opened itself. Each store gets only the credentials that were given for
 * its URI. Opening and closing can block, so for the conductor they run on short-lived threads. Thread-safe.
 */
final class StoreClients implements StoreOpener {
    private static final Logger LOG = LoggerFactory.getLogger(StoreClients.class);

    private final BrokerConfig config;
    private final EmbeddedCoordination embedded;
    private final Consumer<Throwable> onCallbackError;
    private final Executor threads;

    /** Guarded by itself, as is {@link #isClosed}. A client stays in it until it is closed. */
    private final List<Coordination> open = new ArrayList<>();

    private boolean isClosed;
    private volatile Map.@Nullable Entry<String, CoordinationSecurity> next;

    StoreClients(
            BrokerConfig config, Consumer<Throwable> onCallbackError, Consumer<CoordinationException> onMemberFailure) {
        embedded = new EmbeddedCoordination(config, this::securityOf, onMemberFailure);
        this.config = config;
        this.onCallbackError = onCallbackError;
        this.threads = task -> SystemDependencies.newThread(BrokerAgents.threadName(config, "stores"), task)
                .start();
    }

    /** Returns the members that the broker runs of these stores. The caller closes them. */
    EmbeddedCoordination embedded() {
        return embedded;
    }

    void setNext(String uri, CoordinationSecurity security) {
        UriLogin login = UriLogin.of(uri);
        next = Map.entry(login.uri(), login.addTo(security));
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
        return CompletableFuture.supplyAsync(() -> openNext(uri), threads);
    }

    private Coordination openNext(String uri) {
        if (uri.toLowerCase(Locale.ROOT).startsWith("local:")) {
            throw new IllegalArgumentException("a broker does not move to a local store");
        }
        CoordinationSecurity security = securityOf(uri);
        Optional<String> noMember = embedded.prepare(uri);
        embedded.member(uri).ifPresent(member -> new EnsembleWaits(config, member).quorumInMove());
        Coordination client = open(uri, security);
        noMember.ifPresent(problem -> requireReply(client, problem));
        return client;
    }

    /** An ensemble may not need this broker's member, or {@code coordination serve} may run it. */
    private void requireReply(Coordination client, String noMember) {
        try {
            var unused = client.get(MetadataKeys.CLUSTER_ID, ReadMode.LINEARIZABLE)
                    .toCompletableFuture()
                    .join();
            LOG.info(
                    "broker {} uses an ensemble without running a member: {}",
                    config.brokerId(),
                    LogText.escapeWhole(noMember));
        } catch (CompletionException failed) {
            close(client);
            throw new CoordinationException(
                    noMember + "; and the ensemble does not reply: " + failed.getCause(), failed);
        }
    }

    /** Returns the credentials that were given for a URI. */
    CoordinationSecurity securityOf(String uri) {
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
