package io.tidemark.broker;

import io.tidemark.broker.internal.BrokerAgents;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.CoordinationServer;
import io.tidemark.coordination.Coordinations;
import io.tidemark.coordination.EnsembleMember;
import io.tidemark.log.StoreLife;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The member of the coordination service that a broker runs itself, if its back end has one. Used by the starting
 * thread, then by the closing thread.
 */
final class EmbeddedCoordination {
    /** The other hosts may start much later. Applies unless the start timeout is set. */
    private static final Duration QUORUM_WAIT = Duration.ofHours(1);

    private volatile @Nullable CoordinationServer server;

    /** Starts the member. The data directory must be locked. */
    void start(BrokerConfig config, StoreLife directory, Consumer<CoordinationException> onFailure) {
        // Reading it again may wait for the disk.
        Optional<String> bound = directory.identity().clusterId();
        CoordinationServer.Config settings = new CoordinationServer.Config(
                config.brokerId(),
                config.dataDirectory().resolve(LocalMetadata.DIRECTORY),
                config.coordinationSecurity(),
                config.sessionTtl(),
                BrokerAgents.threadName(config, "coordination-server"),
                onFailure,
                () -> bound.or(() -> directory.identity().clusterId()));
        try {
            server = Coordinations.serve(config.coordination(), settings).orElse(null);
        } catch (IllegalArgumentException | CoordinationException rejected) {
            throw new BrokerStartException(String.valueOf(rejected.getMessage()), rejected);
        }
    }

    /** Waits until the member belongs to a quorum. An interrupt ends the wait and keeps the flag. */
    void awaitQuorum(BrokerConfig config) {
        CoordinationServer member = server;
        if (member == null) {
            return;
        }
        Duration timeout = config.isGiven(BrokerSetting.START_TIMEOUT) ? config.startTimeout() : QUORUM_WAIT;
        try {
            member.joined().toCompletableFuture().get(timeout.toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException | ExecutionException failed) {
            String waited = failed instanceof TimeoutException ? ", waited=" + timeout : "";
            throw new BrokerStartException(
                    "broker could not start: brokerId=" + config.brokerId() + waited + ": " + member.waitingFor(),
                    failed);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /**
     * Ends a shutdown step early if the service has no quorum. When a whole cluster stops, the last hosts would wait
     * for members that have already stopped.
     */
    CompletionStage<Void> untilOutage(CompletionStage<Void> step) {
        return server == null ? step : step.acceptEither(server.outage(), done -> {});
    }

    /** Returns the view of this broker's member, or an empty list. Thread-safe. */
    List<EnsembleMember> members() {
        CoordinationServer member = server;
        return member == null ? List.of() : member.members();
    }

    void close() {
        if (server != null) {
            server.close();
        }
    }
}
