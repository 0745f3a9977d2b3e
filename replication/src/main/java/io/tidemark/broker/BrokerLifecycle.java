package io.tidemark.broker;

import io.tidemark.broker.internal.BrokerAgents;
import io.tidemark.conductor.ConductorAgent;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.Coordinations;
import io.tidemark.coordination.spi.Uninterruptibly;
import io.tidemark.log.JvmFlags;
import io.tidemark.log.LogStore;
import io.tidemark.log.StorageException;
import io.tidemark.pipeline.LaneAgent;
import io.tidemark.pipeline.LaneIdle;
import io.tidemark.transport.TransportException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.agrona.concurrent.Agent;
import org.agrona.concurrent.IdleStrategy;
import org.agrona.concurrent.NanoClock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The parts of one broker, in the order in which they start; they end in the reverse order, as far as they were
 * started. Used by one thread at a time: the one that starts the broker, then the one that closes it.
 */
final class BrokerLifecycle {
    private static final Logger LOG = LoggerFactory.getLogger(BrokerLifecycle.class);

    private final BrokerConfig config;
    private final BrokerMonitor monitor;
    private final NanoClock nanoClock = SystemSeams.nanoClock();
    private @Nullable Coordination ownCoordination;
    private @Nullable LogStore store;
    private volatile @Nullable BrokerAgents agents;
    private final @Nullable HostInvoker invoker;
    private final List<RunningAgent> laneThreads = new ArrayList<>();
    private @Nullable RunningAgent conductorThread;
    private @Nullable AgentThread maintenanceThread;
    private final List<AgentThread> syncThreads = new ArrayList<>();

    /**
     * Begins with nothing started.
     *
     * @param config how the broker runs
     * @param monitor receives changes of state and leadership
     */
    BrokerLifecycle(BrokerConfig config, BrokerMonitor monitor) {
        this.monitor = monitor;
        this.config = config;
        invoker = config.threading() == ThreadingMode.INVOKER ? new HostInvoker(config.brokerId(), nanoClock) : null;
    }

    /**
     * Starts everything, and waits until the broker serves.
     *
     * @param shared the coordination client of the caller, if there is one
     * @return the port that the broker is bound to
     * @throws BrokerStartException if a part cannot start; what was started is left for {@link #close}
     */
    int start(Optional<Coordination> shared) {
        requireJvmFlags();
        checkStart();
        BrokerAgents.Seams seams = SystemSeams.ofBroker();
        LogStore opened = BrokerAgents.openStore(config, seams);
        store = opened;
        String uri = shared.isPresent() ? config.coordination() : LocalMetadata.resolve(config, opened);
        recoverLogs(opened);
        checkStart();
        // How long the recovery takes depends on how much was written before; the rest has to come soon.
        long deadlineNs = nanoClock.nanoTime() + config.startTimeout().toNanos();
        Coordination coordination = shared.orElseGet(() -> openCoordination(uri));
        BrokerAgents made = new BrokerAgents(config, opened, coordination, seams, monitor);
        agents = made;
        startMaintenance(made);
        ConductorAgent conductor = made.conductor();
        // The first one accepts connections for all, so that it starts when the others run.
        for (int lane = made.lanes().size() - 1; lane >= 0; lane--) {
            startLane(lane, made, deadlineNs);
        }
        made.attachLanes();
        conductorThread = startAgent(
                threadName("conductor"),
                conductor,
                new ParkIdle(count -> {
                    if (count <= 0) {
                        conductor.park();
                    }
                }),
                thrown -> conductor.fail("the conductor has failed: " + thrown, thrown));
        awaitStarted(conductor, deadlineNs);
        checkStart();
        return made.lanes().get(0).address().join().getPort();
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

    /**
     * What the broker has counted.
     *
     * @return values by name, a copy
     */
    Map<String, Long> counters() {
        BrokerAgents current = agents;
        return current == null ? Map.of() : current.counters();
    }

    List<LaneAgent> lanes() {
        BrokerAgents current = agents;
        return current == null ? List.of() : current.lanes();
    }

    /**
     * Does one duty cycle of what the host runs.
     *
     * @return count of things done
     * @throws IllegalStateException if the broker has threads of its own, or another thread started it
     */
    int invoke() {
        HostInvoker hosted = invoker;
        if (hosted == null) {
            throw new IllegalStateException("the broker runs by its own threads: brokerId=" + config.brokerId()
                    + "; set threading to INVOKER to run it yourself");
        }
        return hosted.invoke();
    }

    /**
     * Refuses a thread that may not end the broker.
     *
     * @throws IllegalStateException if the host runs the broker by another thread
     */
    void requireCloser() {
        if (invoker != null) {
            invoker.requireOwner("closed");
        }
    }

    /** Starts an agent that never waits: on a thread of its own, or as a part of what the host runs. */
    private RunningAgent startAgent(String name, Agent agent, IdleStrategy idle, Consumer<Throwable> onError) {
        HostInvoker hosted = invoker;
        return hosted == null
                ? AgentThread.start(name, agent, idle, guarded(onError))
                : hosted.start(agent, guarded(onError));
    }

    /** Reports what an error handler throws, which would otherwise end the agent's thread or reach the host's. */
    private Consumer<Throwable> guarded(Consumer<Throwable> onError) {
        return thrown -> {
            try {
                onError.accept(thrown);
            } catch (Throwable second) {
                monitor.failed("an error could not be handled: " + thrown, second);
            }
        };
    }

    private <T> T get(Future<T> future, long timeoutNs)
            throws ExecutionException, TimeoutException, InterruptedException {
        HostInvoker hosted = invoker;
        return hosted == null ? future.get(timeoutNs, TimeUnit.NANOSECONDS) : hosted.await(future, timeoutNs);
    }

    /**
     * Ends everything in good order. A step that fails is reported, and the others still run. Ignores interrupts.
     *
     * @param isClean whether the logs are to be marked as cleanly stopped
     */
    void close(boolean isClean) {
        BrokerAgents made = agents;
        if (made != null && isClean && conductorThread != null && !conductorThread.hasEnded()) {
            step("leave the cluster", made.conductor()::resign);
        }
        monitor.stopping();
        if (made != null) {
            made.lanes().forEach(lane -> step("stop a lane", () -> done(lane.proxy()::stop)));
        }
        laneThreads.forEach(this::stop);
        syncThreads.forEach(this::stop);
        stop(conductorThread);
        stop(maintenanceThread);
        LogStore opened = store;
        if (opened != null && isClean) {
            if (made != null && maintenanceThread != null) {
                step("note the high watermarks", () -> done(made.maintenance()::checkpoint));
                step("save the replica metadata", () -> done(made.maintenance()::flushReplicaMetadata));
            }
            step("close the logs", () -> done(opened::close));
        } else if (opened != null) {
            step("abandon the logs", () -> done(opened::abandon));
        }
        Coordination coordination = ownCoordination;
        if (coordination != null) {
            step("close the coordination client", () -> done(coordination::close));
        }
    }

    private void requireJvmFlags() {
        try {
            JvmFlags.require();
        } catch (IllegalStateException missing) {
            throw new BrokerStartException(String.valueOf(missing.getMessage()), missing);
        }
    }

    private Coordination openCoordination(String uri) {
        try {
            Coordination opened = Coordinations.open(
                    uri,
                    config.coordinationSecurity()
                            .applyTo(CoordinationConfig.builder().clientName(threadName("coordination")))
                            .callbackErrorHandler(guarded(this::coordinationThrew))
                            .build());
            ownCoordination = opened;
            return opened;
        } catch (IllegalArgumentException | CoordinationException rejected) {
            throw new BrokerStartException(String.valueOf(rejected.getMessage()), rejected);
        }
    }

    /** The client continues after an exception, such as a callback's timeout. After an Error an event may be lost. */
    private void coordinationThrew(Throwable thrown) {
        BrokerAgents made = agents;
        String reason = "a thread of the coordination client has failed: " + thrown;
        if (!(thrown instanceof Error)) {
            LOG.warn("broker {} continues after an exception in its coordination client", config.brokerId(), thrown);
        } else if (made == null) {
            monitor.failed(reason, thrown);
        } else {
            made.conductor().threadFailed(reason, thrown);
        }
    }

    private void recoverLogs(LogStore opened) {
        ExecutorService threads = SystemSeams.newThreads(threadName("recovery"), config.recoveryThreads());
        try {
            new StartRecovery(config.brokerId(), nanoClock).run(opened, BrokerAgents.logConfig(config), threads);
        } catch (StorageException failed) {
            throw new BrokerStartException(
                    "logs cannot be recovered: brokerId=" + config.brokerId() + ": " + failed.getMessage(), failed);
        } finally {
            threads.shutdown();
        }
    }

    private void startMaintenance(BrokerAgents made) {
        ThreadParker parker = new ThreadParker();
        made.maintenance().wakeUp(parker::wakeUp);
        maintenanceThread = AgentThread.start(
                threadName("maintenance"),
                made.maintenance(),
                new ParkIdle(parker::idle),
                guarded(thrown -> made.conductor().threadFailed("the maintenance thread has failed", thrown)));
    }

    private void startLane(int number, BrokerAgents made, long deadlineNs) {
        LaneAgent agent = made.lanes().get(number);
        ConductorAgent owner = made.conductor();
        CompletableFuture<InetSocketAddress> address = agent.address();
        ThreadParker parker = new ThreadParker();
        agent.sync().wakeUp(parker::wakeUp);
        // Whose force has no answer is never acknowledged again.
        syncThreads.add(AgentThread.start(
                threadName("sync-" + number), agent.sync(), new ParkIdle(parker::idle), guarded(owner::laneFailed)));
        laneThreads.add(startAgent(threadName("lane-" + number), agent, new LaneIdle(agent), thrown -> {
            // A lane that cannot listen says so by its address.
            if (!address.isCompletedExceptionally()) {
                owner.laneFailed(thrown);
            }
        }));
        await(address, deadlineNs, "lane " + number + " did not start in time");
    }

    private void awaitStarted(ConductorAgent started, long deadlineNs) {
        await(
                started.started().toCompletableFuture(),
                deadlineNs,
                "broker could not register in time: brokerId=" + config.brokerId() + ", coordination="
                        + withoutUserInfo(config.coordination()) + ", waited=" + config.startTimeout()
                        + "; check that the coordination service is up and can be reached from here");
    }

    private <T> T await(Future<T> future, long deadlineNs, String timeoutText) {
        try {
            return get(future, Math.max(1, deadlineNs - nanoClock.nanoTime()));
        } catch (TimeoutException late) {
            BrokerAgents current = agents;
            String last = current == null ? "" : current.conductor().lastFailure();
            throw new BrokerStartException(timeoutText + (last.isEmpty() ? "" : "; last failure: " + last), late);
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

    /** What a step of the close does; it may end later. */
    private interface Step {
        CompletionStage<?> run();
    }

    private static CompletionStage<?> done(Runnable action) {
        action.run();
        return CompletableFuture.completedStage(null);
    }

    private void step(String what, Step step) {
        boolean isInterrupted = Thread.interrupted();
        try {
            Future<?> result = step.run().toCompletableFuture();
            Uninterruptibly.await(config.closeTimeout(), (left, unit) -> awaitStep(what, result, unit.toNanos(left)));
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
            LOG.warn("broker {} could not {} as it closed: {}", config.brokerId(), what, String.valueOf(failed));
        }
        return result.isDone();
    }

    private static String withoutUserInfo(String uri) {
        int at = uri.lastIndexOf('@');
        int slashes = uri.indexOf("//");
        return at < 0 || slashes < 0 || slashes > at ? uri : uri.substring(0, slashes + 2) + uri.substring(at + 1);
    }
}
