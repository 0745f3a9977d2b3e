package io.tidemark.statemachine;

import io.tidemark.client.Client;
import io.tidemark.client.ClientClosedException;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.IsolationLevel;
import io.tidemark.client.TidemarkException;
import io.tidemark.log.thread.Headroom;
import io.tidemark.log.thread.Runner;
import io.tidemark.statemachine.core.Hold;
import io.tidemark.statemachine.core.SnapshotSchedule;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects the parts of one host, and starts and stops its threads. The timer thread renews the lease, times calls out
 * and takes the host down, so all of that works while the application blocks the apply thread.
 */
final class Host<C, R> {
    private static final Logger LOG = LoggerFactory.getLogger(Host.class);
    private static final long TICK_NS = 50_000_000;
    private static final long CLOSE_STEP_NS = 2_000_000_000;
    private static final long CLOSE_NS = 6 * CLOSE_STEP_NS;

    private static final int POLL_RECORDS = 2048;

    final HostContext context;
    final TypedMachine<C, R> machine;
    final Submissions<R> submissions;
    final Reads reads;
    final Duties<C, R> duties;
    final SnapshotWriter snapshots;
    final Hold hold;
    final SnapshotSchedule schedule;
    final HostMonitor monitor;
    final CompletableFuture<Void> ready;
    final CompletableFuture<Void> stopped;
    final Runner applyRunner;

    private final Runner timerRunner;
    private final Runnable tick = this::tick;
    private final boolean ownsClient;
    private final Consumer consumer;
    private final Thread applyThread;
    private final Thread timerThread;
    private final AtomicReference<@Nullable TidemarkException> endReason = new AtomicReference<>();
    private volatile boolean hasLogged;
    private volatile boolean closing;
    /** The offset of the record whose application threw, or -1. */
    volatile long failedOffset = -1;

    Host(
            Settings settings,
            Client client,
            boolean ownsClient,
            StateMachine<C, R> application,
            TypedMachine<C, R> machine) {
        this.ownsClient = ownsClient;
        this.machine = machine;
        this.context = new HostContext(settings, client, this::isHostThread);
        // A host skips all records of transactions, so an open one must not hold it up.
        this.consumer = client.consumer(ConsumerConfig.builder()
                .isolationLevel(IsolationLevel.READ_UNCOMMITTED)
                .maxPollRecords(POLL_RECORDS)
                .build());
        this.submissions = new Submissions<>(context, machine);
        this.reads = new Reads(context, consumer);
        this.duties = new Duties<>(
                context, application, machine::isBusy, (term, command) -> submit(null, term, command), this::wakeTimer);
        this.hold = new Hold(context.id, settings.timeout().toNanos(), System.nanoTime());
        this.schedule = new SnapshotSchedule(context.id, System.nanoTime());
        this.monitor = new HostMonitor(this, consumer);
        this.snapshots = new SnapshotWriter(
                context,
                hold,
                schedule,
                monitor,
                settings.spares() == null ? null : new SpareMachine(settings.spares(), application));
        this.ready = context.newFuture();
        this.stopped = context.newFuture();
        this.applyRunner = settings.runner("apply");
        this.timerRunner = settings.runner("timer");
        this.applyThread = applyRunner.newThread(() -> new Applier(this, consumer).run(), this::wakeTimer);
        this.timerThread = timerRunner.newThread(this::runTimer, this::finish);
    }

    void start() {
        timerThread.start();
        try {
            applyThread.start();
            duties.thread.start();
        } catch (Error e) {
            applyRunner.fail(e);
            throw e;
        }
    }

    private void wakeTimer() {
        LockSupport.unpark(timerThread);
    }

    @SuppressWarnings("ReferenceEquality")
    private boolean isHostThread() {
        return Thread.currentThread() == applyThread || Thread.currentThread() == timerThread;
    }

    /** Every host would make the call, and again at each restart. */
    @SuppressWarnings("ReferenceEquality")
    void checkNotInMachine() {
        if (Thread.currentThread() == applyThread && machine.isBusy()) {
            throw new IllegalStateException("apply, snapshot and restore must not call their own state machine: name="
                    + context.settings.name() + "; call it from onLeadership or from the submitter");
        }
    }

    CompletableFuture<R> submit(@Nullable RequestId id, long term, C command) {
        checkNotInMachine();
        final byte[] encoded = machine.encode(command);
        endIfFailed();
        return submissions.submit(id, term, encoded);
    }

    CompletableFuture<R> upgrade(int version) {
        checkNotInMachine();
        endIfFailed();
        return submissions.upgrade(version);
    }

    void onReady() {
        context.ready = true;
        sendDue();
        ready.complete(null);
    }

    private void sendDue() {
        duties.tick();
        submissions.sendBacklog();
        reads.startBarrier();
        snapshots.sendNext();
        final byte[] holdRecord = hold.poll(System.nanoTime());
        if (holdRecord != null) {
            context.tryAppend(holdRecord);
        }
    }

    /** Returns why the host has ended, or null. */
    @Nullable
    TidemarkException endReason() {
        endIfFailed();
        return endReason.get();
    }

    boolean hasEnded() {
        return endReason.get() != null || failure() != null;
    }

    /** Returns what ended one of the host's threads, which is recorded without memory, or null. */
    private @Nullable Throwable failure() {
        final Throwable ofApply = applyRunner.failure();
        if (ofApply != null) {
            return ofApply;
        }
        return timerRunner.failure() != null ? timerRunner.failure() : duties.runner.failure();
    }

    /** Turns a thread's failure into the end of the host, and does the work of a timer thread that could not. */
    void endIfFailed() {
        final Throwable cause = failure();
        if (cause == null) {
            return;
        }
        Headroom.requireStack();
        if (endReason.get() == null) {
            end(reasonFor(cause));
        }
        if (!stopped.isDone() && timerThread.getState() == Thread.State.TERMINATED) {
            stop();
        }
    }

    private TidemarkException reasonFor(Throwable cause) {
        // A client that was closed has no cause; one that failed has.
        if (cause instanceof ClientClosedException closed && closed.getCause() == null && failedOffset < 0) {
            return closed;
        }
        if (cause instanceof HostStoppedException known && failedOffset < 0) {
            return known;
        }
        final long offset = failedOffset >= 0 ? failedOffset : context.nextOffset();
        return new HostStoppedException(
                "the state machine stopped: name=" + context.settings.name() + ", offset=" + offset + ", cause="
                        + cause,
                offset,
                cause,
                false);
    }

    void checkRunning() {
        final TidemarkException reason = endReason();
        if (reason != null) {
            throw reason;
        }
    }

    /** Stops applying records. The first reason counts. */
    void end(TidemarkException reason) {
        if (endReason.compareAndSet(null, reason)) {
            duties.close();
            consumer.wakeup();
            wakeTimer();
        }
    }

    void close() {
        closing = true;
        LockSupport.unpark(timerThread);
        if (!stopped.isDone() && !isHostThread() && !Thread.currentThread().equals(duties.thread)) {
            final boolean interrupted = Thread.interrupted();
            if (!join(timerThread, CLOSE_NS)) {
                LOG.warn("state machine {} is still closing", context.settings.name());
            }
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
            endIfFailed();
        }
    }

    private void runTimer() {
        while (!closing && !hasEnded()) {
            timerRunner.attempt(tick);
            Thread.interrupted();
            LockSupport.parkNanos(TICK_NS);
        }
    }

    private void tick() {
        final long nowNs = System.nanoTime();
        context.sampleProgress(nowNs);
        monitor.tick(nowNs);
        submissions.expire(nowNs);
        reads.expire(nowNs);
        snapshots.expire(nowNs);
        sendDue();
    }

    private void finish() {
        endIfFailed();
        stop();
    }

    /** Can be repeated, and must be after a lack of memory. */
    private void stop() {
        try {
            shutDown(new ClientClosedException("the state machine is closed: name=" + context.settings.name()));
        } catch (Throwable e) {
            if (Runner.isOutOfMemory(e)) {
                throw e;
            }
            LOG.error("state machine {} could not be closed cleanly", context.settings.name(), e);
        }
        if (endReason.get() instanceof HostStoppedException failure) {
            stopped.completeExceptionally(failure);
        } else {
            stopped.complete(null);
        }
    }

    private void shutDown(TidemarkException closed) {
        if (endReason.get() == null) {
            // The duties may still submit and read while they stop.
            duties.close();
            join(duties.thread, CLOSE_STEP_NS);
            submissions.close(closed, System.nanoTime() + (context.ready && !hasEnded() ? CLOSE_STEP_NS : 0));
            endIfFailed();
            end(closed);
        }
        final TidemarkException reason = Objects.requireNonNull(endReason.get());
        if (reason instanceof HostStoppedException && !hasLogged) {
            LOG.error("state machine {} has stopped", context.settings.name(), reason);
            hasLogged = true;
        }
        submissions.close(reason, System.nanoTime());
        reads.close(reason);
        ready.completeExceptionally(reason);
        final Thread writer = snapshots.close(reason);
        if (context.obstacle != null) {
            applyThread.interrupt();
        }
        final long deadlineNs = System.nanoTime() + CLOSE_STEP_NS;
        for (Thread thread : new Thread[] {applyThread, duties.thread, writer}) {
            if (thread != null && !join(thread, deadlineNs - System.nanoTime())) {
                thread.interrupt();
                if (!join(thread, CLOSE_STEP_NS / 4)) {
                    LOG.warn("thread {} is blocked in the application's code", thread.getName());
                }
            }
        }
        submissions.failCompleting(reason);
        // Long enough for the resignation, which spares the other hosts their timeout.
        context.producer.close(Duration.ofSeconds(1));
        consumer.close();
        if (ownsClient) {
            context.client.close(Duration.ZERO);
        }
    }

    private static boolean join(Thread thread, long timeoutNs) {
        try {
            TimeUnit.NANOSECONDS.timedJoin(thread, timeoutNs);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return !thread.isAlive();
    }
}
