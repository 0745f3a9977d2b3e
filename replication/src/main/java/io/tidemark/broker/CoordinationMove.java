package io.tidemark.broker;

import io.tidemark.broker.internal.BrokerAgents;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationSecurity;
import io.tidemark.coordination.internal.UriLogin;
import io.tidemark.metadata.move.LiveMove;
import io.tidemark.metadata.move.MoveFailure;
import io.tidemark.metadata.move.Store;
import io.tidemark.security.internal.BrokerSecurity;
import io.tidemark.text.LogText;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs a live move inside a broker's process, which is the only one that can open its {@code local:} store. */
record CoordinationMove(
        BrokerConfig config,
        BrokerAgents agents,
        StoreClients stores,
        BrokerSecurity security,
        @Nullable HostInvoker invoker) {
    static final String PEERS_REJECTED = "brokers that require authentication would reject each other; set"
            + " sasl.username and its password with a SASL protocol, or ssl.client.auth, or"
            + " security.allow.anonymous=true";

    private static final Logger LOG = LoggerFactory.getLogger(CoordinationMove.class);
    private static final long WAIT_MAX_NS = TimeUnit.HOURS.toNanos(1);

    static boolean wouldRejectPeers(BrokerSecurity security) {
        return !security.admitsAnonymous() && !security.hasIdentity();
    }

    String currentUri() {
        return agents.coordinationStore().name();
    }

    void run(String givenUri, CoordinationSecurity given, boolean isDryRun) {
        UriLogin login = UriLogin.of(givenUri);
        String uri = login.uri();
        CoordinationSecurity credentials = login.addTo(given);
        if (uri.toLowerCase(Locale.ROOT).startsWith("local:")) {
            throw new IllegalArgumentException("a running broker cannot move to a local store: uri=" + uri);
        }
        if (wouldRejectPeers(security)) {
            // The broker could not start again with the new URI.
            throw new IllegalStateException("nothing was moved: " + PEERS_REJECTED);
        }
        Store source = agents.coordinationStore();
        if (source.name().equals(uri)) {
            return;
        }
        Coordination client = stores.open(uri, credentials);
        stores.setNext(uri, credentials);
        CompletableFuture<Object> opened = new CompletableFuture<>();
        try {
            Store target = new Store(uri, client, Runnable::run, Store.Timer.SYSTEM);
            LiveMove move = new LiveMove(
                    source,
                    target,
                    SystemDependencies.random(),
                    line -> LOG.info("broker {} moves the metadata: {}", config.brokerId(), LogText.escape(line)));
            // This broker closes its client of the source when it leaves, which fails the move's last wait.
            var unused = (isDryRun ? move.check() : move.run()).whenComplete((done, failure) -> {
                if (failure == null || currentUri().equals(uri)) {
                    opened.complete(uri);
                } else {
                    opened.completeExceptionally(failure);
                }
            });
            await(opened);
        } finally {
            stores.close(client);
        }
    }

    private void await(CompletableFuture<Object> move) {
        try {
            if (invoker != null && invoker.isOwner()) {
                invoker.await(move, WAIT_MAX_NS);
            } else {
                move.get(WAIT_MAX_NS, TimeUnit.NANOSECONDS);
            }
        } catch (ExecutionException | TimeoutException failed) {
            Throwable cause = MoveFailure.unwrap(failed);
            String problem = cause.getMessage() + "; the broker uses " + currentUri();
            LOG.warn("broker {} did not finish the move: {}", config.brokerId(), LogText.escape(problem));
            throw new IllegalStateException(problem, cause);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(
                    "the move was interrupted, and the brokers will finish or abort it: coordination=" + currentUri(),
                    interrupted);
        }
    }
}
