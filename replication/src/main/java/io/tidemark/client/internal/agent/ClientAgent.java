package io.tidemark.client.internal.agent;

import io.tidemark.client.ClientClosedException;
import io.tidemark.client.ClientConfig;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.UnknownTopicException;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.client.internal.support.TopicNames;
import io.tidemark.log.thread.Headroom;
import io.tidemark.log.thread.Runner;
import io.tidemark.transport.IdleYield;
import io.tidemark.transport.NettyTransport;
import io.tidemark.transport.Transport;
import io.tidemark.transport.TransportFactory;
import io.tidemark.transport.local.LocalTransport;
import io.tidemark.wire.ErrorCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.agrona.concurrent.Agent;
import org.agrona.concurrent.AgentTerminationException;
import org.agrona.concurrent.EpochClock;
import org.agrona.concurrent.IdleStrategy;
import org.agrona.concurrent.NanoClock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The client's duty cycle: polls the network, runs application commands, drives its tasks and calls, then
 * flushes once. Application threads interact with it only through {@link #execute}, {@link #wakeUp}, {@link
 * #tryRunWhileParked} and published state. What is marked "client thread only" may also be used by a step of the third.
 *
 * <p>A cycle that runs out of memory is repeated, so every step and command must allocate before it changes anything,
 * or be idempotent. Any other throwable fails the client. {@link #onClose} is repeated in the same way.
 */
public final class ClientAgent implements Agent, IdleStrategy {
    private static final Logger LOG = LoggerFactory.getLogger(ClientAgent.class);
    private static final String ROLE = "tidemark-client";
    private static final long PARK_IDLE_NS = 1_000_000_000L;
    private static final long PARK_BUSY_NS = 10_000_000L;
    private static final long DEADLINES_NS = 20_000_000L;
    private static final int COMMANDS_PER_CYCLE_MAX = 256;

    /** Queued commands at which each further one delays its caller. */
    private static final int COMMANDS_MAX = 16_384;

    /** About half a minute, after which a command that still lacks memory fails the client. */
    private static final int COMMAND_ATTEMPTS_MAX = 1500;

    private static final long AWAIT_MS = 100;

    /** The parked thread notices a caller's request up to a tick late, so timeouts must be longer. */
    public static final long LENDING_TIMEOUT_MIN_NS = 10 * ClientTask.TICK_NS;

    /** How long a close waits for a client thread that makes no progress: its timeout, within these bounds. */
    private static final long STALL_MIN_MS = 2_000;

    private static final long STALL_MAX_MS = 10_000;

    /** State shared by the client's components. Only the client thread may use the connections, metadata and calls. */
    public record Context(
            ClientAgent agent,
            BrokerConnections connections,
            Metadata metadata,
            Calls calls,
            long requestTimeoutNs,
            Clocks clocks) {
        public NanoClock clock() {
            return clocks.nanoClock();
        }

        public EpochClock epochClock() {
            return clocks.epochClock();
        }
    }

    /** The monotonic clock for deadlines and the wall clock for record timestamps. */
    public record Clocks(NanoClock nanoClock, EpochClock epochClock) {}

    private final List<HostPort> bootstrap;
    private final ClientConfig config;
    private final TransportFactory transports;
    private final Clocks clocks;
    private final long yieldNs;
    private final IdleYield yielding;
    private final ClusterBinding cluster = new ClusterBinding();
    private final Queue<Runnable> commands = new ConcurrentLinkedQueue<>();
    private final AtomicInteger queuedCommands = new AtomicInteger();
    private final List<ClientTask> tasks = new ArrayList<>();
    private final List<TopicWait> topicWaits = new ArrayList<>();
    private final CompletableFuture<Context> started = new CompletableFuture<>();
    private final AtomicInteger progress = new AtomicInteger();
    private final ClientMetrics metrics = new ClientMetrics();
    private final FailureLog failures = new FailureLog();
    private final Runner runner = NettyTransport.runner(ROLE);
    private final Runnable cleanup = this::onClose;
    private final CompletableFuture<ClientClosedException> failed = new CompletableFuture<>();
    private final AtomicBoolean isCleanedByCaller = new AtomicBoolean();
    private volatile boolean isCleanedUp;
    private volatile boolean progressWanted;
    private volatile @Nullable Transport transport;

    private volatile @Nullable Thread thread;
    private volatile @Nullable ClientClosedException ended;
    private volatile boolean stopping;
    private boolean interruptLogged;
    private boolean hasJustParked;
    private boolean wasInterrupted;
    private @Nullable Runnable running;
    private int commandAttempts;
    private @Nullable Context context;
    private @Nullable Throwable shortage;
    private @Nullable BrokerDiscovery discovery;
    private long deadlinesAtNs;
    private long parkNs = PARK_IDLE_NS;

    public ClientAgent(List<HostPort> bootstrap, ClientConfig config, TransportFactory transports, Clocks clocks) {
        this.bootstrap = bootstrap;
        this.config = config;
        this.transports = transports;
        this.clocks = clocks;
        this.yieldNs = Deadlines.durationNs(config.idleYield());
        this.yielding = new IdleYield(yieldNs, clocks.nanoClock());
    }

    /** Returns a future that the client thread completes once the agent has started. */
    public CompletableFuture<Context> started() {
        return started;
    }

    /** Enables finding brokers again after all known addresses have failed. Thread-safe. */
    public void discoverWith(BrokerDiscovery source) {
        execute(() -> discovery = source);
    }

    public ClientMetrics metrics() {
        return metrics;
    }

    /** Adds a task before the agent starts. Tasks run in the order of addition, and end in reverse order. */
    public void add(ClientTask task) {
        tasks.add(task);
    }

    public ClusterBinding cluster() {
        return cluster;
    }

    @Override
    public String roleName() {
        return ROLE;
    }

    @Override
    public void onStart() {
        thread = Thread.currentThread();
        transport = transports.open(roleName());
        if (transport instanceof LocalTransport local
                && Deadlines.durationNs(config.requestTimeout()) >= LENDING_TIMEOUT_MIN_NS) {
            transport = new LendingTransport(local);
        }
        final BrokerConnections connections =
                new BrokerConnections(bootstrap, transport(), Deadlines.durationNs(config.connectTimeout()), cluster);
        deadlinesAtNs = clocks.nanoClock().nanoTime();
        final Context made = new Context(
                this,
                connections,
                new Metadata(cluster::principal),
                new Calls(connections),
                Deadlines.durationNs(config.requestTimeout()),
                clocks);
        context = made;
        started.complete(made);
    }

    @Override
    public int doWork() {
        try {
            return cycle();
        } catch (RuntimeException e) {
            throw new AgentTerminationException(e);
        }
    }

    /** Returns the client's thread, which is not started. */
    public Thread newThread() {
        return runner.newThread(this::run, cleanup);
    }

    private void run() {
        onStart();
        while (!stopping && runner.failure() == null) {
            try {
                runner.step();
                clearInterrupt();
                idle(doWork());
            } catch (Throwable e) {
                if (!Runner.isOutOfMemory(e) || commandAttempts >= COMMAND_ATTEMPTS_MAX) {
                    throw e;
                }
                shortage = e;
                Runner.pause();
            }
        }
    }

    private int cycle() {
        final Context current = context();
        final Transport network = transport();
        int work = hasJustParked ? network.pollAfterPark() : network.poll();
        hasJustParked = false;
        for (int i = 0; i < COMMANDS_PER_CYCLE_MAX && takeCommand() != null; i++) {
            commandAttempts++;
            Objects.requireNonNull(running).run();
            running = null;
            commandAttempts = 0;
            work++;
        }
        final long nowNs = clocks.nanoClock().nanoTime();
        current.metadata.tick(current.calls, nowNs);
        long idleNs = PARK_IDLE_NS;
        for (int i = 0; i < tasks.size(); i++) {
            work += tasks.get(i).tick(nowNs);
            idleNs = Math.min(idleNs, tasks.get(i).idleNs());
        }
        work += tickTopicWaits(current, nowNs);
        work += current.calls.tick(current.metadata.view(), nowNs);
        if (Deadlines.passed(nowNs, deadlinesAtNs)) {
            deadlinesAtNs = Deadlines.after(nowNs, DEADLINES_NS);
            current.connections.checkDeadlines(nowNs);
            if (current.connections.checkOverdue(current.metadata.view(), nowNs)) {
                current.metadata.poll();
            }
            if (discovery != null) {
                discovery.tick(current.metadata, current.connections, nowNs);
            }
        }
        current.connections.flush();
        parkNs = Math.min(idleNs, quietNs(current, nowNs));
        logSurvived(nowNs);
        return work;
    }

    /**
     * Returns how long the calls, connections and metadata need no cycle. A reply wakes the thread, so the wait for one
     * needs no timer until it is overdue. With many clients in a JVM, such timers would take the processors from them.
     */
    private long quietNs(Context current, long nowNs) {
        final long callsNs =
                topicWaits.isEmpty() || current.metadata.unansweredNs(nowNs) > 0 ? current.calls.quietNs(nowNs) : 0;
        // The application's threads may send for an embedded client without waking it, so it never skips a tick.
        final boolean isEmbedded = transport instanceof LendingTransport || transport instanceof LocalTransport;
        final long checksNs =
                isEmbedded ? 0 : Math.min(current.metadata.quietNs(nowNs), current.connections.quietNs(nowNs));
        return Math.min(Math.max(PARK_BUSY_NS, callsNs), Math.max(ClientTask.TICK_NS, checksNs));
    }

    /** Returns the next command, which stays the next until it has completed. */
    private @Nullable Runnable takeCommand() {
        if (running == null) {
            running = commands.poll();
            if (running != null) {
                queuedCommands.decrementAndGet();
            }
        }
        return running;
    }

    /** Logging allocates, so it waits for the end of a cycle that has succeeded. */
    private void logSurvived(long nowNs) {
        if (shortage != null) {
            failures.log("network or background work", shortage, nowNs);
            shortage = null;
        }
        if (wasInterrupted && !interruptLogged) {
            LOG.warn("the client's thread was interrupted and ignores it; use Client.close() to stop it");
            interruptLogged = true;
        }
    }

    /** Returns the number of waits that have ended. */
    private int tickTopicWaits(Context current, long nowNs) {
        final int before = topicWaits.size();
        topicWaits.removeIf(wait -> wait.tick(current.metadata, cluster, nowNs));
        final TidemarkException rejection = topicWaits.isEmpty() ? null : current.connections.rejection(null, nowNs);
        if (rejection != null) {
            topicWaits.forEach(wait -> wait.result().completeExceptionally(rejection));
            topicWaits.clear();
        }
        return before - topicWaits.size();
    }

    public boolean hasCommands() {
        return running != null || !commands.isEmpty();
    }

    @Override
    public void idle(int workCount) {
        if (workCount <= 0) {
            idle();
        } else {
            yielding.onActivity();
        }
    }

    @Override
    public void idle() {
        if (yielding.tryYield()) {
            return;
        }
        try {
            transport().park(parkNs);
            hasJustParked = true;
        } catch (RuntimeException e) {
            throw new AgentTerminationException(e);
        }
    }

    @Override
    public void reset() {
        // Each cycle determines the next wait.
    }

    /** Fails the client, from any of its threads. Needs no memory. */
    public void fail(Throwable cause) {
        runner.fail(cause);
        wakeUp();
    }

    /** Thread-safe. */
    public boolean isFailed() {
        return runner.failure() != null;
    }

    /** Throws if the client has failed, also before its thread has had the memory to fail the waiters. Thread-safe. */
    public void checkNotFailed() {
        if (isFailed()) {
            cleanUpIfAbandoned();
            throw whyClosed();
        }
    }

    /** Fails what the client's thread has left, if that has ended because its cleanup kept failing. Thread-safe. */
    public void cleanUpIfAbandoned() {
        if (!isCleanedUp && isFailed() && !runner.isAlive()) {
            Headroom.requireStack();
            if (isCleanedByCaller.compareAndSet(false, true)) {
                try {
                    onClose();
                } finally {
                    isCleanedByCaller.set(false);
                }
            }
        }
    }

    /** See {@link io.tidemark.client.Client#onFailure}. Thread-safe. */
    public void onFailure(Consumer<ClientClosedException> listener) {
        final var unused = failed.thenAccept(reason -> {
            try {
                listener.accept(reason);
            } catch (Throwable e) {
                LOG.warn("a client's failure listener threw", e);
            }
        });
        cleanUpIfAbandoned();
    }

    /** Whether the agent has ended and has released all waiters. Thread-safe. */
    public boolean isCleanedUp() {
        return isCleanedUp;
    }

    /** Asks the client's thread to end. Thread-safe. */
    public void requestStop() {
        stopping = true;
        wakeUp();
    }

    public boolean isStopping() {
        return stopping;
    }

    /**
     * Clears an interrupt of the client's thread, which all users of the client share. While the client stops, the
     * interrupt stays, to release callbacks that block. Runs after each callback and cycle, and so also reports
     * progress to {@link #awaitClose}.
     */
    public void clearInterrupt() {
        if (!isOwnThread()) {
            return;
        }
        if (progressWanted) {
            progressWanted = false;
            progress.incrementAndGet();
        }
        wasInterrupted |= Thread.currentThread().isInterrupted() && !stopping && Thread.interrupted();
    }

    private ClientClosedException whyClosed() {
        final ClientClosedException known = ended;
        final Throwable cause = runner.failure();
        if (known != null) {
            return known;
        }
        return cause == null
                ? new ClientClosedException("the client is closed")
                : new ClientClosedException(
                        "the client stopped unexpectedly: " + cause + "; close it and connect again", cause);
    }

    @Override
    public void onClose() {
        final ClientClosedException reason = whyClosed();
        ended = reason;
        final Context current = context;
        started.completeExceptionally(reason);
        // Producers and calls that are still queued must be failed too.
        while (current != null && takeCommand() != null) {
            if (commandAttempts++ <= 2 * COMMAND_ATTEMPTS_MAX) {
                finish(Objects.requireNonNull(running));
            }
            running = null;
            commandAttempts = 0;
        }
        for (int i = tasks.size() - 1; i >= 0; i--) {
            final ClientTask task = tasks.get(i);
            finish(() -> task.end(reason));
        }
        topicWaits.forEach(wait -> wait.result().completeExceptionally(reason));
        if (current != null) {
            current.calls.failAll(reason);
            finish(() -> current.connections.dropAll("the client is closed"));
        }
        if (discovery != null) {
            finish(discovery::close);
        }
        final Transport network = transport;
        if (network != null) {
            finish(network::close);
        }
        isCleanedUp = true;
        if (reason.getCause() != null && !failed.isDone()) {
            finish(() -> LOG.error("the client thread failed; close the client and connect again", reason.getCause()));
            failed.complete(reason);
        }
    }

    /** Runs one shutdown step. Rethrows a lack of memory, so that it is repeated; the rest must run after any other. */
    public static void finish(Runnable ending) {
        try {
            ending.run();
        } catch (Throwable e) {
            if (Runner.isOutOfMemory(e)) {
                throw e;
            }
            LOG.error("failed to close a client component", e);
        }
    }

    private Context context() {
        return requireStarted(context);
    }

    private Transport transport() {
        return requireStarted(transport);
    }

    private static <T> T requireStarted(@Nullable T part) {
        if (part == null) {
            throw new IllegalStateException("the client's agent was not started");
        }
        return part;
    }

    /** Returns the current metadata. Thread-safe once started. */
    public MetadataSnapshot view() {
        return started.join().metadata.view();
    }

    /** Wakes the client thread, and never throws, because the caller has already published its work. Thread-safe. */
    public void wakeUp() {
        final Transport current = transport;
        if (current != null) {
            try {
                current.wakeUp();
            } catch (VirtualMachineError e) {
                // The thread never parks for long.
            }
        }
    }

    /**
     * Runs a step on the caller's thread in place of the client's, if that is parked and has no commands. This saves a
     * wake-up. The step must not block, run the application's code or use a socket. Thread-safe, and never throws.
     *
     * @return the result of the step; false if it did not run, or ran out of memory as a cycle may
     */
    public <T> boolean tryRunWhileParked(Predicate<T> step, T argument) {
        if (!(transport instanceof LendingTransport current) || !current.tryBorrow()) {
            return false;
        }
        try {
            return !hasCommands() && !isFailed() && step.test(argument);
        } catch (OutOfMemoryError e) {
            return false;
        } catch (Throwable e) {
            fail(e);
            return false;
        } finally {
            current.state = LendingTransport.FREE;
        }
    }

    /** Returns how long a waiting thread may yield before it parks. */
    public long yieldNs() {
        return yieldNs;
    }

    /** Returns whether the caller is on the client thread, as in a callback, and so must not block. */
    public boolean isOwnThread() {
        return Thread.currentThread() == thread;
    }

    /**
     * Queues a short, non-blocking command for the client thread, which repeats it if it runs out of memory. If this
     * throws, the command does not run. Thread-safe.
     *
     * @throws ClientClosedException if the client is closed
     */
    public void execute(Runnable command) {
        Headroom.requireStack();
        checkOpen();
        if (queuedCommands.get() >= COMMANDS_MAX && !isOwnThread()) {
            // A longer wait could deadlock with a callback.
            LockSupport.parkNanos(this, PARK_BUSY_NS);
        }
        commands.add(command);
        queuedCommands.incrementAndGet();
        // A command queued after the final drain never runs. One that the drain took must not be rejected as well.
        if (ended != null && commands.remove(command)) {
            checkOpen();
        }
        wakeUp();
    }

    public void checkMayBlock() {
        if (isOwnThread()) {
            throw new IllegalStateException("a blocking call was made from a callback: it would deadlock");
        }
    }

    /** Yields until the future is done, for at most the configured time. Returns what is left of the timeout. */
    @SuppressWarnings("ThreadPriorityCheck") // Only latency depends on the scheduler.
    public long yieldUntilDone(Future<?> future, long timeoutNs) {
        if (yieldNs == 0 || timeoutNs <= 0) {
            return timeoutNs;
        }
        final long startNs = clocks.nanoClock().nanoTime();
        long elapsedNs = 0;
        while (!future.isDone() && elapsedNs < Math.min(yieldNs, timeoutNs)) {
            Thread.yield();
            elapsedNs = clocks.nanoClock().nanoTime() - startNs;
        }
        return timeoutNs - elapsedNs;
    }

    private void checkOpen() {
        checkNotFailed();
        final TidemarkException reason = ended;
        if (reason != null) {
            throw reason;
        }
    }

    /** Like {@link #execute}, but waits for the result. Must not be called on the client thread. */
    public <T> T inspect(Supplier<T> query) {
        checkMayBlock();
        final CompletableFuture<T> result = new CompletableFuture<>();
        execute(() -> result.complete(query.get()));
        return await(result);
    }

    /** Starts a call and waits for its result. Must not be called on the client thread. */
    public <T> T ask(Call<T> call) {
        checkMayBlock();
        execute(() -> context().calls.add(call));
        return await(call.result());
    }

    /**
     * Waits for a future that has its own deadline, or until the client closes. Must not be called on the client
     * thread.
     */
    public <T> T await(CompletableFuture<T> future) {
        checkMayBlock();
        while (true) {
            try {
                return future.get(AWAIT_MS, TimeUnit.MILLISECONDS);
            } catch (TimeoutException e) {
                if (!future.isDone()) {
                    checkOpen();
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new TidemarkException(
                        ErrorCode.REQUEST_TIMED_OUT,
                        "interrupted while waiting; a request that was made may still take effect",
                        e);
            } catch (ExecutionException e) {
                if (e.getCause() instanceof TidemarkException failure) {
                    throw failure;
                }
                throw new IllegalStateException("the client failed: cause=" + e.getCause(), e);
            }
        }
    }

    /**
     * Waits for a topic's metadata. Thread-safe.
     *
     * @throws UnknownTopicException if the topic does not exist, or is not cached and the caller is the client thread
     */
    public TopicDescription awaitTopic(String topic, long timeoutNs) {
        final TopicDescription known = view().topic(topic);
        if (known != null) {
            execute(() -> context().metadata.add(topic));
            return known;
        }
        if (isOwnThread()) {
            throw new UnknownTopicException("topic not known yet: topic=" + topic
                    + "; a callback cannot wait, so first use the topic from another thread");
        }
        return await(lookUp(topic, 0, timeoutNs));
    }

    /** Like {@link #awaitTopic}, but refreshes first and looks for the partition, unless called from a callback. */
    public TopicDescription awaitFreshTopic(String topic, int partition, long timeoutNs) {
        return isOwnThread() ? awaitTopic(topic, timeoutNs) : await(lookUp(topic, partition, timeoutNs));
    }

    /** Starts a {@link TopicWait}. Thread-safe. */
    public CompletableFuture<TopicDescription> lookUp(String topic, int partition, long timeoutNs) {
        if (!TopicNames.isLegal(topic)) {
            return CompletableFuture.failedFuture(TopicNames.illegal(topic));
        }
        final TopicWait wait =
                new TopicWait(topic, partition, clocks.nanoClock().nanoTime(), timeoutNs);
        execute(() -> {
            wait.start(context().metadata);
            topicWaits.add(wait);
        });
        return wait.result();
    }

    /** Waits for a close that the client thread performs, unless a callback blocks that thread. */
    public void awaitClose(CompletableFuture<?> done, long timeoutNs) throws InterruptedException {
        final long limitMs = Math.max(STALL_MIN_MS, Math.min(STALL_MAX_MS, TimeUnit.NANOSECONDS.toMillis(timeoutNs)));
        // Counts rounds, not time, so that a pause of the whole JVM is not mistaken for a stall.
        long stalledMs = 0;
        int seen = progress.get();
        while (stalledMs < limitMs) {
            progressWanted = true;
            try {
                done.get(AWAIT_MS, TimeUnit.MILLISECONDS);
                return;
            } catch (TimeoutException e) {
                cleanUpIfAbandoned();
                final int latest = progress.get();
                stalledMs = latest == seen ? stalledMs + AWAIT_MS : 0;
                seen = latest;
            } catch (ExecutionException e) {
                throw new IllegalStateException("the client failed: cause=" + e.getCause(), e);
            }
        }
        LOG.warn("the client's thread is blocked, probably in a callback; the close finishes when that returns");
    }
}
