package io.tidemark.broker;

import io.tidemark.broker.internal.BrokerAgents;
import io.tidemark.broker.internal.BrokerMetrics;
import io.tidemark.broker.internal.BrokerSetting;
import io.tidemark.broker.internal.ClusterSampler;
import io.tidemark.broker.internal.DiskCalls;
import io.tidemark.broker.internal.DiskProbe;
import io.tidemark.broker.internal.FlushAgent;
import io.tidemark.broker.internal.MemoryDefaults;
import io.tidemark.broker.internal.Probes;
import io.tidemark.broker.internal.ProtocolListener;
import io.tidemark.broker.internal.ProtocolListenerProvider;
import io.tidemark.broker.internal.http.BrokerHttp;
import io.tidemark.conductor.ConductorAgent;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.EnsembleMember;
import io.tidemark.coordination.internal.support.Uninterruptibly;
import io.tidemark.log.LogStore;
import io.tidemark.log.StorageException;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.thread.Runner;
import io.tidemark.log.thread.Workers;
import io.tidemark.metadata.image.Endpoint;
import io.tidemark.pipeline.LaneAgent;
import io.tidemark.pipeline.LaneIdle;
import io.tidemark.security.SecurityConfig;
import io.tidemark.security.internal.BrokerSecurity;
import io.tidemark.transport.IdleYield;
import io.tidemark.transport.InboundLimits;
import io.tidemark.transport.PortProbe;
import io.tidemark.transport.TransportException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.agrona.concurrent.Agent;
import org.agrona.concurrent.IdleStrategy;
import org.agrona.concurrent.NanoClock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts a broker's components in order, and stops the started ones in reverse order. Used by one thread at a time: the
 * starting thread, then the closing thread.
 */
final class BrokerLifecycle {
    private static final Logger LOG = LoggerFactory.getLogger(BrokerLifecycle.class);

    private final BrokerMonitor monitor;
    private final Probes probes;
    private final NanoClock nanoClock = SystemDependencies.nanoClock();
    private BrokerConfig config;
    private final StoreClients stores;
    private final EmbeddedCoordination embedded;
    private @Nullable LogStore store;
    private BrokerSecurity security = BrokerSecurity.none();
    private @Nullable RunningAgent securityThread;
    private @Nullable BrokerHttp http;
    private volatile @Nullable BrokerAgents agents;
    private final @Nullable HostInvoker invoker;
    private final List<RunningAgent> laneThreads = new ArrayList<>();
    private @Nullable RunningAgent conductorThread;
    private @Nullable AgentThread maintenanceThread;
    private @Nullable AgentThread flushThread;
    private @Nullable BrokerMetrics metrics;
    private @Nullable ProtocolListener kafka;
    private @Nullable RunningAgent kafkaThread;
    private final List<SyncThreads> syncThreads = new ArrayList<>();
    private final LoaderThreads loaders;
    private final DiskCalls disk = new DiskCalls(new SystemFileSystem());
    private final HeapReserve heap = new HeapReserve(nanoClock);
    private final AgentErrors coordinationErrors;
    private boolean isStoreShared;

    BrokerLifecycle(BrokerConfig config, BrokerMonitor monitor) {
        this.monitor = monitor;
        this.config = config;
        probes = new Probes(monitor::state, () -> agents);
        stores = new StoreClients(
                config, this::coordinationThrew, stopped -> fail(String.valueOf(stopped.getMessage()), stopped));
        embedded = stores.embedded();
        coordinationErrors = errorsOf("a thread of the coordination client");
        loaders = new LoaderThreads(threadName("loader"), config.lanes(), nanoClock, errorsOf("a loader thread"));
        invoker = config.threading() == ThreadingMode.INVOKER
                ? new HostInvoker(config.brokerId(), nanoClock, heap)
                : null;
    }

    /**
     * Starts all components, waits until the broker is serving, and returns the advertised port.
     *
     * @throws BrokerStartException if a component cannot start; the caller must then call {@link #close}
     */
    int start(Optional<Coordination> shared, boolean isEmbeddedOnly) {
        isStoreShared = shared.isPresent();
        ConfigRules.memoryWarning(config)
                .ifPresent(details ->
                        LOG.warn("broker {} can run out of memory under load: {}", config.brokerId(), details));
        checkStart();
        ProtocolListenerProvider kafkaProvider = config.kafkaPort() < 0 ? null : findKafkaModule();
        openSecurity();
        startHttp();
        InboundLimits limits = SystemDependencies.inboundLimits(config);
        BrokerAgents.Dependencies dependencies = SystemDependencies.ofBroker(config, security, limits, stores, disk);
        LogStore opened = BrokerAgents.openStore(config, dependencies);
        store = opened;
        config = config.with(
                BrokerSetting.COORDINATION,
                embedded.start(shared.isEmpty(), opened.replicas().life(), disk));
        String uri = shared.isPresent() ? config.coordination() : LocalMetadata.resolve(config, opened);
        recoverLogs(opened);
        Optional<EnsembleWaits> ensemble = embedded.member(uri).map(member -> new EnsembleWaits(config, member));
        ensemble.ifPresent(EnsembleWaits::quorumAtStart);
        checkStart();
        Coordination coordination = shared.orElseGet(() -> openCoordination(uri));
        if (opened.replicas().life().identity().clusterId().isEmpty()) {
            ensemble.ifPresent(waits -> waits.metadata(coordination, nanoClock, this::checkStart));
        }
        // The timeout excludes recovery, whose duration depends on the amount of data.
        long deadlineNs = nanoClock.nanoTime() + config.startTimeout().toNanos();
        BrokerAgents created = new BrokerAgents(config, opened, coordination, dependencies, monitor);
        created.handoff().embeddedOnly(isEmbeddedOnly);
        if (!isStoreShared && !asksForPort()) {
            // After a live move, other brokers and clients find the port in the store.
            created.handoff()
                    .portUnwantedWhile(() -> created.coordinationStore().name().startsWith("local:"));
        }
        agents = created;
        embedded.attach(created);
        created.memory().addInbound(limits, MemoryDefaults.bytesPerConnection(config.security()));
        metrics = new BrokerMetrics(config, created, nanoClock);
        startMaintenance(created);
        ConductorAgent conductor = created.conductor();
        // Lane 0 accepts connections for all lanes, so it starts last.
        for (int lane = created.lanes().size() - 1; lane >= 0; lane--) {
            startLane(lane, created, deadlineNs);
        }
        created.attachLanes();
        if (kafkaProvider != null) {
            kafka = kafkaProvider.create(new ProtocolListener.Context(
                    config,
                    dependencies.transports(),
                    limits,
                    security,
                    created.lanes().stream().map(LaneAgent::proxy).toList(),
                    monitor::state,
                    conductor.lease()::isLapsed,
                    conductor::image,
                    metrics()::replicaSizes,
                    metrics()::disk,
                    nanoClock,
                    dependencies.epochClock()));
            startKafka(kafka, conductor, deadlineNs);
        }
        startConductor(conductor);
        awaitStarted(conductor, deadlineNs);
        checkStart();
        return created.advertisedPort();
    }

    private boolean asksForPort() {
        return config.isGiven(BrokerSetting.PORT) || config.advertisedPort() > 0 || config.kafkaPort() >= 0;
    }

    /** Shows the started broker to HTTP clients, the listeners and Kafka clients. */
    void finishStart(ClusterSampler sampler) {
        if (http != null) {
            http.attach(
                    monitor::state, agents()::counters, metrics(), sampler, nanoClock, SystemDependencies.epochClock());
        }
        // The state comes first, so that a broker that starts fenced answers no Kafka client from empty metadata.
        monitor.started();
        if (!agents().handoff().isEmbeddedOnly()) {
            admitClients();
        }
    }

    /** Thread-safe after the start. */
    void admitClients() {
        agents().handoff().embeddedOnly(false);
        if (kafka != null) {
            kafka.startServing();
        }
    }

    private void startConductor(ConductorAgent conductor) {
        conductorThread = startAgent(
                threadName("conductor"),
                conductor,
                new ParkIdle(
                        count -> {
                            if (count <= 0) {
                                conductor.park();
                            }
                        },
                        conductor::wakeUp),
                errorsOf("the conductor", conductor::fail));
    }

    /** Runs early, so that health checks get a reply during recovery. */
    private void startHttp() {
        if (!config.httpListen().isEmpty()) {
            http = new BrokerHttp(
                    config, probes, this::ensembleMembers, thrown -> fail("the HTTP server has failed", thrown));
            http.start();
        }
    }

    private ProtocolListenerProvider findKafkaModule() {
        return ServiceLoader.load(ProtocolListenerProvider.class, BrokerLifecycle.class.getClassLoader())
                .findFirst()
                .or(() -> ServiceLoader.load(ProtocolListenerProvider.class).findFirst())
                .orElseThrow(() -> new BrokerStartException(
                        "the Kafka listener is not on the class path: kafka.port=" + config.kafkaPort()
                                + "; add the dependency io.tidemark:tidemark-kafka, or remove kafka.port"));
    }

    private void startKafka(ProtocolListener listener, ConductorAgent conductor, long deadlineNs) {
        AgentErrors errors = errorsOf("the Kafka listener", (reason, thrown) -> {
            // A bind failure is reported through the endpoint future.
            if (!listener.endpoint().isCompletedExceptionally()) {
                fail(reason, thrown);
            }
        });
        kafkaThread = startAgent(threadName("kafka"), listener, new ParkIdle(count -> listener.park()), errors);
        conductor.advertiseKafka(
                await(listener.endpoint(), deadlineNs, () -> "the Kafka listener did not start in time"));
    }

    Optional<Endpoint> kafkaEndpoint() {
        return Optional.ofNullable(kafka).map(listener -> listener.endpoint().join());
    }

    /** Ends the start if one of the broker's threads has failed or the caller was interrupted. */
    private void checkStart() {
        BrokerState state = monitor.state();
        if (state.cause().isPresent()) {
            throw new BrokerStartException(
                    "broker could not start: brokerId=" + config.brokerId() + ": " + state.reason(),
                    state.cause().get());
        }
        if (Thread.currentThread().isInterrupted()) {
            throw startInterrupted(new InterruptedException());
        }
    }

    private BrokerStartException startInterrupted(InterruptedException cause) {
        return new BrokerStartException("the start was interrupted: brokerId=" + config.brokerId(), cause);
    }

    BrokerAgents agents() {
        return Objects.requireNonNull(agents, "the broker was not started");
    }

    /** Thread-safe, also during the start. */
    List<EnsembleMember> ensembleMembers() {
        BrokerAgents current = agents;
        return current == null ? embedded.members() : current.ensemble().members();
    }

    BrokerMetrics metrics() {
        return Objects.requireNonNull(metrics, "the broker was not started");
    }

    Probes probes() {
        return probes;
    }

    Optional<BrokerHttp> http() {
        return Optional.ofNullable(http);
    }

    CoordinationMove moves() {
        return new CoordinationMove(config, agents(), stores, security, invoker);
    }

    /** Throws if the broker has failed and no other can take over, so that its embedded clients would wait in vain. */
    void requireCluster() {
        if (monitor.firstFailure().isRecorded()
                && !isStoreShared
                && moves().currentUri().startsWith("local:")) {
            BrokerState state = monitor.state();
            throw new IllegalStateException(
                    "the only broker has failed: brokerId=" + config.brokerId() + ": " + state.reason()
                            + "; close it and start a new one",
                    state.cause().orElse(null));
        }
    }

    int invoke() {
        HostInvoker hosted = invoker;
        if (hosted == null) {
            throw new IllegalStateException("the broker uses dedicated threads: brokerId=" + config.brokerId()
                    + "; set threading to INVOKER to run it yourself");
        }
        return hosted.invoke();
    }

    /** In invoker mode, throws unless the calling thread started the broker. */
    void requireCloser() {
        if (invoker != null) {
            invoker.requireOwner("closed");
        }
    }

    /** Starts a non-blocking agent on a dedicated thread or on the host's invoker. */
    private RunningAgent startAgent(String name, Agent agent, IdleStrategy idle, AgentErrors errors) {
        HostInvoker hosted = invoker;
        if (hosted == null) {
            return startThread(name, agent, idle, heap::hasRoom, errors);
        }
        disk.assign(agent, Thread.currentThread());
        return hosted.start(name, agent, errors);
    }

    private AgentThread startThread(
            String name, Agent agent, IdleStrategy idle, BooleanSupplier hasMemory, AgentErrors errors) {
        AgentThread started = AgentThread.start(name, agent, idle, hasMemory, errors);
        disk.assign(agent, started.thread());
        return started;
    }

    private AgentErrors errorsOf(String part) {
        return errorsOf(part, this::fail);
    }

    private AgentErrors errorsOf(String part, BiConsumer<String, Throwable> handler) {
        return new AgentErrors(monitor.firstFailure(), part + " has failed", handler);
    }

    private <T> T get(Future<T> future, long timeoutNs)
            throws ExecutionException, TimeoutException, InterruptedException {
        HostInvoker hosted = invoker;
        return hosted == null ? future.get(timeoutNs, TimeUnit.NANOSECONDS) : hosted.await(future, timeoutNs);
    }

    /** Lets the listeners handle the loss of their leaderships while the broker and its clients still work. */
    void releaseLeaderships() {
        step("wait for its listeners", config.closeTimeout().dividedBy(2), monitor::releaseLeaderships);
    }

    /**
     * Stops all components. A failed step is reported and the remaining steps still run. Ignores interrupts.
     *
     * @param isClean whether to perform a controlled shutdown and write the clean shutdown marker
     */
    void close(boolean isClean) {
        BrokerAgents created = agents;
        if (created != null && isClean && conductorThread != null && !conductorThread.hasEnded()) {
            step(
                    "leave the cluster",
                    () -> embedded.untilOutage(created.conductor().resign()));
        }
        monitor.stopping();
        if (created != null) {
            created.lanes().forEach(lane -> step("stop a lane", () -> done(lane.proxy()::stop)));
        }
        laneThreads.forEach(this::stop);
        if (kafka != null) {
            kafka.stopWaiting();
        }
        stop(kafkaThread);
        syncThreads.forEach(threads -> step("stop a thread", () -> done(() -> threads.stop(config.closeTimeout()))));
        step("stop the loader threads", () -> done(() -> loaders.stop(config.closeTimeout())));
        stop(conductorThread);
        stop(maintenanceThread);
        stop(flushThread);
        stop(securityThread);
        LogStore opened = store;
        if (opened != null && isClean) {
            if (created != null && maintenanceThread != null) {
                step("checkpoint the high watermarks", () -> done(created.maintenance()::checkpoint));
                step("save the replica metadata", () -> done(created.maintenance()::flushReplicaMetadata));
            }
            step("close the logs", () -> loaders.closeLogs(() -> closeLogs(opened)));
        } else if (opened != null) {
            step("abandon the logs", () -> loaders.closeLogs(opened::abandon));
        }
        step("close the coordination client", () -> done(stores::closeAll));
        step("stop the coordination server", () -> done(embedded::close));
        http().ifPresent(server -> step("stop the HTTP server", () -> done(server::close)));
    }

    private void openSecurity() {
        try {
            security = BrokerSecurity.open(config.security());
            security.requireSafeOn(config.host());
        } catch (IllegalArgumentException unusable) {
            throw new BrokerStartException(String.valueOf(unusable.getMessage()), unusable);
        }
        boolean hasPeers = !config.coordination().startsWith("local:");
        if (hasPeers && CoordinationMove.wouldRejectPeers(security)) {
            throw new BrokerStartException(CoordinationMove.PEERS_REJECTED);
        }
        if (hasPeers) {
            security.warnIfNotABroker();
        }
        if (!config.security().equals(SecurityConfig.none())) {
            securityThread = SecurityReloader.start(threadName("security"), security);
        }
    }

    BrokerSecurity security() {
        return security;
    }

    private Coordination openCoordination(String uri) {
        try {
            return stores.open(uri, stores.securityOf(config.coordination()));
        } catch (IllegalArgumentException | CoordinationException rejected) {
            throw new BrokerStartException(String.valueOf(rejected.getMessage()), rejected);
        }
    }

    /** The client continues after an exception, such as a callback's timeout. After an Error an event may be lost. */
    private void coordinationThrew(Throwable thrown) {
        if (thrown instanceof Error) {
            coordinationErrors.record(thrown);
            coordinationErrors.handle(thrown);
        } else {
            LOG.warn("broker {} continues after an exception in its coordination client", config.brokerId(), thrown);
        }
    }

    /** Fails the broker from any thread, also during the start. */
    private void fail(String reason, Throwable thrown) {
        BrokerAgents created = agents;
        if (created == null) {
            monitor.failed(reason, thrown);
        } else {
            created.conductor().threadFailed(reason, thrown);
        }
    }

    /** Recovering or closing a log mostly waits for fsyncs, which a disk can serve in parallel. */
    private Workers recoveryThreads() {
        return new Workers(
                new Runner(threadName("recovery")),
                config.recoveryThreads(),
                Duration.ZERO,
                errorsOf("a recovery thread")::handle);
    }

    private void closeLogs(LogStore opened) {
        Workers threads = recoveryThreads();
        try {
            opened.closeOn(threads);
        } finally {
            threads.shutDown();
            for (int i = 0; i < config.recoveryThreads(); i++) {
                Optional.ofNullable(threads.thread(i))
                        .ifPresent(thread -> Uninterruptibly.join(thread, config.closeTimeout()));
            }
        }
    }

    private void recoverLogs(LogStore opened) {
        Workers threads = recoveryThreads();
        try {
            new StartRecovery(config.brokerId(), nanoClock).run(opened, BrokerAgents.logConfig(config), threads);
        } catch (StorageException failed) {
            throw new BrokerStartException(
                    "logs cannot be recovered: brokerId=" + config.brokerId() + ": " + failed.getMessage(), failed);
        } finally {
            threads.shutDown();
        }
    }

    /** Without this thread, the maintenance thread runs the background fsyncs. */
    private void startFlushes(BrokerAgents created) {
        ThreadParker parker = new ThreadParker();
        FlushAgent agent = new FlushAgent(threadName("flush"), created.store().replicas()::startLateFlushes);
        agent.wakeUp(parker::wakeUp);
        flushThread = startThread(
                agent.roleName(), agent, new ParkIdle(parker::idle), heap::hasRoom, errorsOf("the flush thread"));
        created.store().replicas().flushOn(agent);
    }

    private void startMaintenance(BrokerAgents created) {
        if (invoker == null) {
            startFlushes(created);
        }
        ThreadParker parker = new ThreadParker();
        created.maintenance().wakeUp(parker::wakeUp);
        DiskProbe probe = new DiskProbe(
                disk, config.dataDirectory(), nanoClock.nanoTime(), created.maintenance()::writeProblem, this::fail);
        created.maintenance().eachCycle(probe::onTime);
        maintenanceThread = startThread(
                threadName("maintenance"),
                created.maintenance(),
                new ParkIdle(parker::idle),
                // It fences the broker if the conductor waits for memory for too long.
                () -> true,
                errorsOf("the maintenance thread"));
    }

    private void startLane(int number, BrokerAgents created, long deadlineNs) {
        LaneAgent agent = created.lanes().get(number);
        CompletableFuture<InetSocketAddress> address = agent.address();
        agent.loadOn(loaders);
        // A failed sync agent fails the lane: appends that wait for an fsync would never be acknowledged.
        String name = threadName("sync-" + number);
        AgentErrors syncErrors = errorsOf("the lane");
        syncThreads.add(new SyncThreads(
                agent.sync(),
                config.lanes(),
                (index, sync, parking) -> AgentThread.start(
                        index == 0 ? name : name + "-" + index, sync, parking, heap::hasRoom, syncErrors),
                disk,
                nanoClock));
        LaneIdle idle = new LaneIdle(agent, new IdleYield(config.idleYield().toNanos(), nanoClock));
        AgentErrors errors = errorsOf("the lane", (reason, thrown) -> {
            // A bind failure is reported through the address future.
            if (!address.isCompletedExceptionally()) {
                fail(reason, thrown);
            }
        });
        laneThreads.add(startAgent(threadName("lane-" + number), agent, idle, errors));
        await(address, deadlineNs, () -> "lane " + number + " did not start in time");
    }

    private void awaitStarted(ConductorAgent started, long deadlineNs) {
        CompletableFuture<?> registered = started.started().toCompletableFuture();
        long untilNs = deadlineNs;
        CompletableFuture<?> joined = embedded.allJoined();
        if (!joined.isDone() && !config.isGiven(BrokerSetting.START_TIMEOUT)) {
            // A marker may lead to the ensemble of a live move, whose other hosts can start much later.
            Duration limit = EnsembleWaits.startTimeout(config);
            await(
                    CompletableFuture.anyOf(registered, joined),
                    nanoClock.nanoTime() + limit.toNanos(),
                    () -> timeoutMessage(started, limit));
            untilNs = nanoClock.nanoTime() + config.startTimeout().toNanos();
        }
        if (PortProbe.fitsIn(config.startTimeout())
                && config.coordinationSecurity().tls().isEmpty()) {
            probeIfLate(registered);
        }
        await(registered, untilNs, () -> timeoutMessage(started, config.startTimeout()));
    }

    private String timeoutMessage(ConductorAgent conductor, Duration waited) {
        return conductor
                .startStep()
                .timeoutMessage("brokerId=" + config.brokerId() + ", coordination="
                        + withoutUserInfo(config.coordination()) + ", waited=" + waited);
    }

    private void probeIfLate(Future<?> registered) {
        try {
            await(registered, nanoClock.nanoTime() + PortProbe.DELAY.toNanos(), () -> "");
        } catch (BrokerStartException failed) {
            if (!(failed.getCause() instanceof TimeoutException)) {
                throw failed;
            }
            PortProbe.wrongCoordinationPorts(config.coordination()).ifPresent(problem -> {
                throw new BrokerStartException(problem + ": brokerId=" + config.brokerId(), failed);
            });
        }
    }

    private <T> T await(Future<T> future, long deadlineNs, Supplier<String> timeoutText) {
        try {
            return get(future, Math.max(1, deadlineNs - nanoClock.nanoTime()));
        } catch (TimeoutException late) {
            BrokerAgents current = agents;
            String last = current == null ? "" : current.conductor().lastFailure();
            throw new BrokerStartException(timeoutText.get() + (last.isEmpty() ? "" : "; last failure: " + last), late);
        } catch (ExecutionException failed) {
            Throwable cause = failed.getCause() == null ? failed : failed.getCause();
            String text = cause instanceof TransportException || cause instanceof IllegalStateException
                    ? String.valueOf(cause.getMessage())
                    : "broker could not start: brokerId=" + config.brokerId() + ": " + cause;
            throw new BrokerStartException(text, cause);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw startInterrupted(interrupted);
        }
    }

    private void stop(@Nullable RunningAgent thread) {
        if (thread != null) {
            step("stop a thread", () -> done(() -> thread.stop(config.closeTimeout())));
        }
    }

    private String threadName(String part) {
        return BrokerAgents.threadName(config, part);
    }

    /** A shutdown step, which may complete asynchronously. */
    private interface Step {
        CompletionStage<?> run();
    }

    private static CompletionStage<?> done(Runnable action) {
        action.run();
        return CompletableFuture.completedStage(null);
    }

    private void step(String what, Step step) {
        step(what, config.closeTimeout(), step);
    }

    private void step(String what, Duration timeout, Step step) {
        boolean isInterrupted = Thread.interrupted();
        try {
            Future<?> result = step.run().toCompletableFuture();
            Uninterruptibly.await(timeout, (left, unit) -> awaitStep(what, result, unit.toNanos(left)));
        } catch (RuntimeException | Error failed) {
            monitor.failed("could not " + what + ": " + failed, failed);
        } finally {
            if (isInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private boolean awaitStep(String what, Future<?> result, long timeoutNs) throws InterruptedException {
        try {
            var unused = get(result, timeoutNs);
        } catch (ExecutionException | TimeoutException failed) {
            LOG.warn("broker {} could not {} during shutdown: {}", config.brokerId(), what, String.valueOf(failed));
        }
        return result.isDone();
    }

    private static String withoutUserInfo(String uri) {
        int at = uri.lastIndexOf('@');
        int slashes = uri.indexOf("//");
        return at < 0 || slashes < 0 || slashes > at ? uri : uri.substring(0, slashes + 2) + uri.substring(at + 1);
    }
}
