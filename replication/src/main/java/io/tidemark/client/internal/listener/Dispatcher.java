package io.tidemark.client.internal.listener;

import io.tidemark.client.Admin;
import io.tidemark.client.ClientClosedException;
import io.tidemark.client.Consumer;
import io.tidemark.client.MissedTombstonesException;
import io.tidemark.client.OffsetOutOfRangeException;
import io.tidemark.client.RecordsLostException;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.WakeupException;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.client.internal.support.RetryTopics;
import io.tidemark.log.MissingCodecException;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.thread.Runner;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.agrona.concurrent.NanoClock;
import org.jspecify.annotations.Nullable;

/**
 * The loop of a listener's own thread. It keeps polling while handlers run, so a slow handler does not end the
 * membership. After an unexpected error, such as a lack of memory, it joins again and continues at the committed
 * offsets. Only that thread uses this class, except where noted.
 */
final class Dispatcher implements RetryTopics.Watcher {
    private static final long POLL_MAX_NS = TimeUnit.SECONDS.toNanos(1);
    private static final long LAST_COMMIT_NS = TimeUnit.SECONDS.toNanos(5);
    private static final long CREATION_NS = TimeUnit.SECONDS.toNanos(5);
    private static final long REJOIN_PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(500);

    /** Keeps a failure that every poll throws at once from using a whole processor. */
    private static final long FAILURE_PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(10);

    private final Listeners owner;
    private final ListenerSettings settings;
    private final NanoClock clock;
    private final ListenerReport report;
    private final Outputs outputs;
    private final Backlogs backlogs;
    private final Scheduler scheduler;
    private final Commits commits;
    private final RetryTopic retries;
    private volatile Consumer consumer;
    private volatile @Nullable Thread thread;

    /** Whether a turn that ends must wake the poll. Waking every poll would make the turns short. */
    private volatile boolean isWaiting;

    private volatile boolean isClosing;
    private volatile long closeDeadlineNs;

    Dispatcher(
            Listeners owner,
            ListenerSettings settings,
            Handling<?> handling,
            Executor executor,
            ListenerReport report) {
        this.owner = owner;
        this.settings = settings;
        this.clock = owner.clock();
        this.report = report;
        this.outputs = new Outputs(owner.client()::producer);
        final Admin admin = owner.client().admin();
        final DeadLetterTopic deadLetters = new DeadLetterTopic(admin, settings);
        this.commits = new Commits(report, clock.nanoTime());
        final WaitingRecords waiting = new WaitingRecords(
                admin,
                owner.client()::consumer,
                owner::epochBefore,
                settings,
                () -> backlogs().finishedCopies());
        this.retries = new RetryTopic(admin, owner.clocks(), settings, waiting);
        final Turn.Context context =
                new Turn.Context(settings, handling, outputs, deadLetters, retries, clock, this::signal);
        this.backlogs =
                new Backlogs(context, report, owner::topic, Runtime.getRuntime().maxMemory(), owner.sleptKeys());
        this.scheduler = new Scheduler(backlogs, context, executor, commits, owner.isolation());
        this.consumer = owner.client().consumer(settings.consumer());
    }

    /** Thread-safe. */
    Backlogs backlogs() {
        return backlogs;
    }

    /** Thread-safe. */
    Scheduler scheduler() {
        return scheduler;
    }

    /** Thread-safe. */
    RetryTopic retries() {
        return retries;
    }

    @Override
    public String retryTopic() {
        return retries.name();
    }

    @Override
    public void onRetryOffsets() {
        retries.onSeen();
    }

    @Override
    public void onRecordsLost(RecordsLostException lost) {
        final TopicPartition name = new TopicPartition(lost.topic(), lost.partition());
        backlogs.get(name).onRecordsLost(lost.fromOffset(), clock.nanoTime());
        report.onRecordsLost(name, lost.fromOffset(), lost.toOffset());
    }

    @Override
    public boolean onOutOfRange(OffsetOutOfRangeException failure) {
        final Backlog backlog = backlogs.get(new TopicPartition(failure.topic(), failure.partition()));
        return backlog.ordering().onOutOfRange(failure, clock.nanoTime());
    }

    @Override
    public boolean forgetsRecords() {
        return settings.isOrderedByKey();
    }

    /** Thread-safe. */
    private void signal() {
        if (isWaiting) {
            consumer.wakeup();
        }
        LockSupport.unpark(thread);
    }

    /** Makes the loop end. Running handlers get this long, unless an earlier call gave them less. Thread-safe. */
    synchronized void beginClose(long timeoutNs) {
        final long deadlineNs = Deadlines.after(clock.nanoTime(), timeoutNs);
        if (!isClosing || Deadlines.passed(closeDeadlineNs, deadlineNs)) {
            closeDeadlineNs = deadlineNs;
        }
        isClosing = true;
        consumer.wakeup();
        LockSupport.unpark(thread);
    }

    /** Returns after a close, and throws if the client has ended. */
    void run(Runner runner) {
        thread = Thread.currentThread();
        Throwable failure = null;
        while (true) {
            try {
                if (failure != null) {
                    rejoin(failure);
                }
                awaitRetryTopic();
                while (!isClosing) {
                    runner.step();
                    subscribe();
                    step();
                }
                release(true);
                return;
            } catch (ClientClosedException e) {
                throw e;
            } catch (Throwable e) {
                if (isClosing) {
                    throw e;
                }
                failure = e;
                Thread.interrupted();
                LockSupport.parkNanos(REJOIN_PAUSE_NS);
            }
        }
    }

    /** Saves the group a second rebalance at its first start. */
    private void awaitRetryTopic() {
        final long deadlineNs = Deadlines.after(clock.nanoTime(), CREATION_NS);
        while (retries.tick()
                && retries.isBeingCreated()
                && !isClosing
                && !Deadlines.passed(clock.nanoTime(), deadlineNs)) {
            LockSupport.parkNanos(FAILURE_PAUSE_NS);
        }
    }

    private void subscribe() {
        final int topics = retries.tick() ? 2 : 1;
        if (consumer.subscription().size() != topics) {
            consumer.subscribe(List.of(settings.topic(), retries.name()).subList(0, topics), this);
        }
    }

    /** Commits nothing, because the error may have left the backlogs inconsistent. */
    private void rejoin(Throwable failure) {
        report.onRejoin(failure, clock.nanoTime());
        release(false);
        consumer.closeWithoutCommit();
        consumer = owner.client().consumer(settings.consumer());
    }

    private void step() {
        try {
            backlogs.readCommitted(clock.nanoTime());
        } catch (WakeupException e) {
            return;
        } catch (TidemarkException e) {
            // The poll below throws if the client is closed.
            report.onPollFailed(e, clock.nanoTime());
        }

        final long nowNs = clock.nanoTime();
        scheduler.endTurns(nowNs);
        scheduler.startTurns(nowNs);
        long waitNs = Math.min(POLL_MAX_NS, backlogs.limit(owner.shareBytes(), nowNs));
        if (!settings.isTransactional()) {
            waitNs = Math.min(waitNs, commits.tick(consumer, backlogs, nowNs));
        }
        final List<Backlog> assigned = backlogs.assigned();
        // After a rebalance, the next step must first apply the limits.
        if (poll(0) > 0 || assigned != backlogs.assigned()) {
            return;
        }
        if (backlogs.isFull()) {
            if (!scheduler.needsStep(nowNs)) {
                LockSupport.parkNanos(waitNs);
            }
            return;
        }
        isWaiting = true;
        try {
            if (!scheduler.needsStep(nowNs) && !isClosing && poll(waitNs) < 0) {
                LockSupport.parkNanos(FAILURE_PAUSE_NS);
            }
        } finally {
            isWaiting = false;
        }
    }

    /** Returns the number of records, or -1 after a failure. */
    private int poll(long waitNs) {
        // Only a close ends the loop.
        Thread.interrupted();
        try {
            return consumer.poll(Duration.ofNanos(waitNs), backlogs);
        } catch (WakeupException | Backlogs.FullException e) {
            return 0;
        } catch (ClientClosedException e) {
            throw e;
        } catch (OffsetOutOfRangeException e) {
            halt(e.topic(), e.partition(), e);
        } catch (RecordsLostException e) {
            halt(e.topic(), e.partition(), e);
        } catch (MissedTombstonesException e) {
            halt(e.topic(), e.partition(), e);
        } catch (TidemarkException | MissingCodecException e) {
            report.onPollFailed(e, clock.nanoTime());
        }
        return -1;
    }

    private void halt(String topic, int partition, TidemarkException failure) {
        final Backlog backlog = backlogs.get(new TopicPartition(topic, partition));
        backlog.onReadFailed(failure);
        report.onHalted(backlog.name(), failure, clock.nanoTime());
    }

    @Override
    public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
        backlogs.assign(consumer, partitions);
        backlogs.limit(owner.shareBytes(), clock.nanoTime());
        report.isMember(true);
    }

    @Override
    public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
        release(true);
        // Tells the consumer that its unfinished records were dropped. It would otherwise fail later transactions.
        consumer.seekToCommitted();
    }

    @Override
    public void onPartitionsLost(Collection<TopicPartition> partitions) {
        release(false);
        consumer.seekToCommitted();
    }

    /**
     * Lets the running handlers finish, commits, and drops the backlogs. The next owner would overtake a handler that
     * ignores its interrupt, so a rebalance waits until each is overdue. Partitions that are lost have moved already.
     */
    private void release(boolean mayCommit) {
        report.isMember(false);
        final long stopDeadlineNs = Deadlines.after(clock.nanoTime(), settings.stopTimeoutNs());
        while (!scheduler.cancelTurns()) {
            final long nowNs = clock.nanoTime();
            final boolean hasWaited =
                    mayCommit ? !isClosing && !scheduler.isWorking(nowNs) : Deadlines.passed(nowNs, stopDeadlineNs);
            if (hasWaited || (isClosing && Deadlines.passed(nowNs, closeDeadlineNs))) {
                break;
            }
            Thread.interrupted();
            LockSupport.parkNanos(WorkerTask.SLICE_NS);
        }
        try {
            if (mayCommit) {
                scheduler.endTurns(clock.nanoTime());
            }
            // With transactions, this only removes the marks. The next generation rejects a late copy of it.
            if (mayCommit && (!settings.isTransactional() || settings.deadLetters() != null)) {
                commits.commitLast(consumer, backlogs, clock, LAST_COMMIT_NS);
            }
        } finally {
            report.onInterrupted(scheduler.revoke(clock.nanoTime()), clock.nanoTime());
            commits.reset(clock.nanoTime());
        }
    }

    /** Releases everything after {@link #run}. Can be repeated. */
    void cleanUp() {
        // First, so that both consumers wait for absent brokers at the same time.
        retries.beginClose();
        scheduler.revoke(clock.nanoTime());
        consumer.closeWithoutCommit();
        outputs.close();
        retries.awaitClosed();
    }
}
