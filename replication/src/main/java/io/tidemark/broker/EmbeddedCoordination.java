package io.tidemark.broker;

import io.tidemark.broker.internal.BrokerAgents;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.CoordinationSecurity;
import io.tidemark.coordination.CoordinationServer;
import io.tidemark.coordination.Coordinations;
import io.tidemark.coordination.EnsembleMember;
import io.tidemark.coordination.internal.support.Uninterruptibly;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.replica.BrokerLife;
import io.tidemark.metadata.move.Store;
import io.tidemark.text.LogText;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The members of embedded ensembles that a broker runs: that of its store and, around a live move, that of the target
 * or the source. {@link MemberRetirement} stops those. Thread-safe: the starting thread, the threads that open stores
 * and the retirement thread all block on files and members, and take turns under this object's lock.
 */
final class EmbeddedCoordination {
    private static final Logger LOG = LoggerFactory.getLogger(EmbeddedCoordination.class);
    private static final long RETIREMENT_INTERVAL_MS = 250;
    private static final int ROUNDS_PER_START = 40;

    private final BrokerConfig config;
    private final Function<String, CoordinationSecurity> security;
    private final Consumer<CoordinationException> onFailure;
    private final Map<String, CoordinationServer> running = new ConcurrentHashMap<>();
    private final CountDownLatch closed = new CountDownLatch(1);
    private volatile Supplier<Optional<String>> clusterId = Optional::empty;
    private volatile @Nullable BrokerAgents agents;
    private volatile String startUri;
    private @Nullable MoveMembersFile file;
    private @Nullable Thread retirement;
    private long roundsWithoutMember;

    /** Counts the stores that moves have opened, so that a decision about an earlier move can be discarded. */
    private long opened;

    /** {@code onFailure} is called if the member of the store in use stops by itself. */
    EmbeddedCoordination(
            BrokerConfig config,
            Function<String, CoordinationSecurity> security,
            Consumer<CoordinationException> onFailure) {
        this.config = config;
        this.security = security;
        this.onFailure = onFailure;
        startUri = config.coordination();
    }

    /**
     * Starts the members, and returns the URI to open. The data directory must be locked. No other thread changes
     * this object before {@link #attach}.
     *
     * @param opensStore false if the host has passed in a client
     */
    String start(boolean opensStore, BrokerLife directory, FileSystem files) {
        // Reading it again may wait for the disk.
        Optional<String> bound = directory.identity().clusterId();
        clusterId = () -> bound.or(() -> directory.identity().clusterId());
        try {
            MoveMembersFile moves =
                    new MoveMembersFile(files, config.dataDirectory().resolve(LocalMetadata.DIRECTORY));
            file = moves;
            if (opensStore) {
                startOwn(moves);
            }
            for (String other : moves.members()) {
                tryServe(other).ifPresent(problem -> warn("cannot start a member of a live move", problem));
            }
            return startUri;
        } catch (IllegalArgumentException | CoordinationException rejected) {
            throw new BrokerStartException(String.valueOf(rejected.getMessage()), rejected);
        } catch (IOException failed) {
            throw new BrokerStartException("the record of live moves cannot be used: " + failed, failed);
        }
    }

    private void startOwn(MoveMembersFile moves) throws IOException {
        String configured = config.coordination();
        if (moves.hasUsed(configured) && !moves.current().equals(configured)) {
            startUri = moves.current();
            LOG.warn(
                    "Broker {} follows its cluster's metadata from {} to {}; set coordination to the new URI. If the"
                            + " metadata was moved back while this broker was stopped, delete {}",
                    config.brokerId(),
                    configured,
                    LogText.escapeWhole(startUri),
                    moves.path());
            if (moves.members().contains(startUri)) {
                moves.claim(startUri);
                serve(startUri);
            }
            return;
        }
        if (moves.exists() && Store.isEmbedded(configured)) {
            moves.adopt(configured);
        } else if (moves.members().contains(moves.current())) {
            moves.claim(moves.current());
        }
        if (Store.isEmbedded(configured) && !moves.hasMember() && LocalMetadata.exists(config)) {
            warn(
                    "has a local: store and no member yet",
                    "a new URI does not move the metadata; unless it was moved,"
                            + " start with coordination=local: and run 'tidemark metadata move --live'");
        }
        serve(configured);
    }

    private void serve(String uri) {
        CoordinationServer.Config settings = new CoordinationServer.Config(
                config.brokerId(),
                file().directory(uri),
                security.apply(uri),
                config.sessionTtl(),
                BrokerAgents.threadName(config, "coordination-server"),
                stopped -> memberFailed(uri, stopped),
                clusterId);
        Coordinations.serve(uri, settings).ifPresent(member -> running.put(uri, member));
    }

    /** Returns why the member cannot start. That is normal if the URI does not list this broker. */
    private Optional<String> tryServe(String uri) {
        try {
            if (!running.containsKey(uri)) {
                serve(uri);
            }
            return Optional.empty();
        } catch (IllegalArgumentException | CoordinationException rejected) {
            return Optional.of(String.valueOf(rejected.getMessage()));
        }
    }

    private void memberFailed(String uri, CoordinationException cause) {
        if (uri.equals(storeInUse())) {
            onFailure.accept(cause);
        } else {
            running.remove(uri);
            warn("continues without a member of a live move", String.valueOf(cause.getMessage()));
        }
    }

    private void warn(String what, String problem) {
        LOG.warn("broker {} {}: {}", config.brokerId(), what, LogText.escapeWhole(problem));
    }

    /** Called once the broker's agents exist. */
    synchronized void attach(BrokerAgents created) {
        agents = created;
        created.ensemble().start(this::members);
        if (file().exists()) {
            watchMoves();
        }
    }

    /**
     * Called before the broker opens another store, to move there or to follow a marker. Starts its member, if it is an
     * embedded ensemble, and returns why that failed.
     *
     * @throws UncheckedIOException if the move cannot be recorded
     */
    synchronized Optional<String> prepare(String uri) {
        String source = storeInUse();
        boolean isEnsemble =
                !Objects.requireNonNull(agents).ensemble().members().isEmpty();
        if (closed.getCount() == 0 || !(isEnsemble || Store.isEmbedded(uri) || file().exists())) {
            return Optional.empty();
        }
        opened++;
        try {
            // A broker that only follows markers has not used the stores on its way.
            if (!file().exists() || agents.isConnected()) {
                file().beginMove(source, isEnsemble, running.containsKey(source));
            }
            watchMoves();
            return Store.isEmbedded(uri) && !running.containsKey(uri) ? join(uri) : Optional.empty();
        } catch (IOException failed) {
            throw new UncheckedIOException("the move cannot be recorded in " + file().path() + ": " + failed, failed);
        }
    }

    private Optional<String> join(String uri) throws IOException {
        boolean wasMember = file().members().contains(uri);
        for (String other : file().members()) {
            // The target of an attempt that this one has replaced may have the same ports.
            if (!other.equals(uri) && !file().hasUsed(other)) {
                stop(other);
            }
        }
        if (running.isEmpty()) {
            file().claim(uri);
        }
        file().deleteStopped(uri);
        boolean hadFiles = file().hasFilesAside(uri);
        file().add(uri);
        Optional<String> problem = tryServe(uri);
        if (problem.isPresent() && !wasMember) {
            // The URI may name a running member by another path. An empty directory must not replace its files later.
            if (!hadFiles) {
                file().deleteAside(uri);
            }
            file().remove(uri);
        }
        return problem;
    }

    Optional<CoordinationServer> member(String uri) {
        return Optional.ofNullable(running.get(uri));
    }

    private String storeInUse() {
        BrokerAgents created = agents;
        return created == null ? startUri : created.coordinationStore().name();
    }

    /** Returns the view of this broker's member of the store in use, or an empty list. Never blocks. */
    List<EnsembleMember> members() {
        return member(storeInUse()).map(CoordinationServer::members).orElse(List.of());
    }

    /** Returns a future that completes when every running member has had a quorum or has stopped. */
    CompletableFuture<?> allJoined() {
        return CompletableFuture.allOf(running.values().stream()
                .map(member -> member.joined().toCompletableFuture().exceptionally(stopped -> null))
                .toArray(CompletableFuture[]::new));
    }

    /**
     * Ends a shutdown step early if the service has no quorum. When a whole cluster stops, the last hosts would wait
     * for members that have already stopped.
     */
    CompletionStage<Void> untilOutage(CompletionStage<Void> step) {
        return member(storeInUse())
                .map(member -> step.acceptEither(member.outage(), done -> {}))
                .orElse(step);
    }

    private void watchMoves() {
        if (retirement == null) {
            MemberRetirement rules = new MemberRetirement(Objects.requireNonNull(agents), config.sessionTtl());
            retirement = SystemDependencies.newThread(BrokerAgents.threadName(config, "moves"), () -> retire(rules));
            retirement.start();
        }
    }

    private void retire(MemberRetirement rules) {
        boolean hasWarned = false;
        try {
            while (!closed.await(RETIREMENT_INTERVAL_MS, TimeUnit.MILLISECONDS)) {
                try {
                    if (rules.isSettled() && retireOnce(rules)) {
                        return;
                    }
                } catch (IOException | RuntimeException | OutOfMemoryError failed) {
                    if (!hasWarned) {
                        warn("cannot finish its part of a live move yet, and keeps trying", failed.toString());
                    }
                    hasWarned = true;
                }
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /** Returns whether nothing is left to do until the next move. */
    private boolean retireOnce(MemberRetirement rules) throws IOException, InterruptedException {
        String inUse = rules.store();
        long openedBefore;
        synchronized (this) {
            openedBefore = opened;
            if (closed.getCount() > 0 && !file().current().equals(inUse)) {
                file().use(inUse);
            }
        }
        if (rules.mayMove()) {
            return false;
        }
        synchronized (this) {
            if (opened != openedBefore || closed.getCount() == 0 || !inUse.equals(storeInUse())) {
                return false;
            }
            boolean isDone = true;
            for (String other : file().members()) {
                if (other.equals(inUse)) {
                    isDone &= runsMember(inUse);
                } else if (file().hasUsed(other) && rules.isStillNeeded(running.get(other))) {
                    isDone = false;
                } else {
                    stop(other);
                }
            }
            retirement = isDone ? null : retirement;
            return isDone;
        }
    }

    /** Starts a member that stopped or could not start during the move. The cause, such as a taken port, may pass. */
    private boolean runsMember(String uri) {
        if (!running.containsKey(uri) && roundsWithoutMember++ % ROUNDS_PER_START == 0) {
            tryServe(uri).ifPresent(problem -> warn("runs without its member, and keeps trying to start it", problem));
        }
        return running.containsKey(uri);
    }

    private void stop(String uri) throws IOException {
        file().remove(uri);
        member(uri).ifPresent(CoordinationServer::close);
        running.remove(uri);
        LOG.info(
                "broker {} has stopped its member of an ensemble that the cluster does not use: uri={}, directory={}",
                config.brokerId(),
                LogText.escapeWhole(uri),
                file().directory(uri));
    }

    private MoveMembersFile file() {
        return Objects.requireNonNull(file);
    }

    void close() {
        closed.countDown();
        Thread thread;
        synchronized (this) {
            thread = retirement;
        }
        running.values().forEach(CoordinationServer::close);
        if (thread != null) {
            Uninterruptibly.join(thread, config.closeTimeout());
        }
    }
}
