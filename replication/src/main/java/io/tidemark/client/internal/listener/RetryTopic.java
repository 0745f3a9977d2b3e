package io.tidemark.client.internal.listener;

import io.tidemark.client.Admin;
import io.tidemark.client.AuthorizationException;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Listener;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.UnknownTopicException;
import io.tidemark.client.internal.agent.ClientAgent;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.client.internal.support.RetryTopics;
import io.tidemark.log.thread.Runner;
import io.tidemark.text.LogText;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.agrona.concurrent.EpochClock;
import org.agrona.concurrent.NanoClock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The topic in which a listener's failed records wait, with one partition for each delay. A thread creates it, counts
 * the waiting records and deletes the finished ones, because those calls block. A listener without delays starts that
 * thread only if its group has such a topic from an earlier deployment. Thread-safe.
 */
final class RetryTopic {
    private static final Logger LOG = LoggerFactory.getLogger(Listener.class);
    private static final long ROUND_NS = TimeUnit.SECONDS.toNanos(1);

    private final Admin admin;
    private final EpochClock clock;
    private final NanoClock nanoClock;
    private final ListenerSettings settings;
    private final WaitingRecords waiting;
    private final String name;
    private volatile boolean isWanted;
    private volatile boolean isReady;
    private volatile @Nullable Throwable failure;
    private volatile boolean isClosed;

    /** Dispatcher's thread only. */
    private @Nullable Thread thread;

    RetryTopic(Admin admin, ClientAgent.Clocks clocks, ListenerSettings settings, WaitingRecords waiting) {
        this.admin = admin;
        this.clock = clocks.epochClock();
        this.nanoClock = clocks.nanoClock();
        this.settings = settings;
        this.waiting = waiting;
        this.name = RetryTopics.nameOf(settings.topic(), settings.group());
        this.isWanted = settings.hasDelays();
    }

    /** The group has offsets for this topic. */
    void onSeen() {
        isWanted = true;
    }

    /** Starts the thread once it is needed. Returns whether the listener must read the topic. */
    boolean tick() {
        if (isWanted && thread == null) {
            final Thread keeper = new Runner(Thread.currentThread().getName() + "-retries").newThread(this::run);
            keeper.start();
            thread = keeper;
        }
        return settings.hasDelays() || isReady;
    }

    String name() {
        return name;
    }

    /** Returns the epoch time by which delays last through a change of the owner. */
    long nowMs() {
        return clock.time();
    }

    boolean isReady() {
        return isReady;
    }

    boolean isBeingCreated() {
        return settings.hasDelays() && !isReady && failure == null;
    }

    /** Returns why no record can be delayed, if that needs an operator. */
    @Nullable
    Throwable denial() {
        return settings.hasDelays() && failure instanceof AuthorizationException denied ? denied : null;
    }

    long waiting() {
        return isClosed || !isReady ? 0 : waiting.total();
    }

    /** Returns the record to send for one that has failed in a partition with these settings. */
    ProducerRecord copyOf(ConsumedRecord record, int attempts, ListenerSettings stage) {
        if (!isReady) {
            throw new IllegalStateException("the topic for retries is not ready: retryTopic=" + name, failure);
        }
        final History before = History.of(record, settings);
        final int partition = stage.nextDelay();
        // The clock rounds down, which must not make the retry early.
        final long failedAtMs = clock.time() + 1;
        return new History(
                        before.original(),
                        before.attempts() + attempts,
                        failedAtMs,
                        settings.delaysMs().get(partition))
                .toCopy(name, partition);
    }

    /**
     * Returns how long a copy must still wait. That is at most its delay, even if the member that wrote it had a clock
     * that was an hour ahead.
     *
     * <p>The partition's current delay applies, and the one in the copy only if the partition no longer has one. If a
     * deployment shortens a delay from an hour to a minute, the new copies would otherwise wait for up to an hour
     * behind the old ones.
     */
    long waitNs(ConsumedRecord copy) {
        final History history = History.of(copy, settings);
        final List<Long> delaysMs = settings.delaysMs();
        final long delayMs = copy.partition() < delaysMs.size() ? delaysMs.get(copy.partition()) : history.delayMs();
        final long waitedMs = Math.max(0, clock.time() - history.failedAtMs());
        return TimeUnit.MILLISECONDS.toNanos(Math.max(0, delayMs - waitedMs));
    }

    /** Reads the monotonic clock last, so that a pause of the thread cannot make the retry early. */
    long dueNs(ConsumedRecord copy) {
        final long waitNs = waitNs(copy);
        return Deadlines.after(nanoClock.nanoTime(), waitNs);
    }

    private void run() {
        boolean hasWarned = false;
        while (!isClosed) {
            try {
                if (isWanted) {
                    prepare();
                    waiting.maintain();
                }
                hasWarned = false;
            } catch (RuntimeException | OutOfMemoryError e) {
                failure = isReady ? null : e;
                if (!hasWarned && !isClosed && !(e instanceof UnknownTopicException)) {
                    hasWarned = true;
                    LOG.warn(
                            "the listener cannot maintain its topic for retries, and keeps trying: {},"
                                    + " retryTopic={}, cause={}",
                            settings.describe(),
                            name,
                            LogText.escape(e));
                }
            }
            // Only a close ends the loop, and the flag would end every later wait.
            if (!Thread.interrupted() && !isClosed) {
                LockSupport.parkNanos(ROUND_NS);
            }
        }
    }

    /** Needs no right to administer a topic that has the settings and partitions already. */
    private void prepare() {
        final int partitions = settings.delaysMs().size();
        if (!isReady && partitions > 0 && !admin.listTopics().contains(name)) {
            admin.createTopic(DeadLetterTopic.forCopies(name)
                    .partitions(partitions)
                    // Deleting records frees only whole segments.
                    .setting("segment.bytes", Integer.toString(64 << 20))
                    .build());
        }
        try {
            final TopicDescription topic = admin.describeTopic(name);
            if (!topic.settings().entrySet().containsAll(DeadLetterTopic.SETTINGS.entrySet())) {
                admin.alterTopic(name, DeadLetterTopic.SETTINGS);
            }
            if (topic.partitions().size() < partitions) {
                // A copy's partition follows from its delay, so no key moves.
                admin.addPartitionsAllowingReordering(name, partitions, List.of());
            }
            isReady = true;
            failure = null;
        } catch (UnknownTopicException deleted) {
            isReady = false;
            isWanted = settings.hasDelays();
        }
    }

    /** Can be repeated. */
    void beginClose() {
        isClosed = true;
        if (thread != null) {
            thread.interrupt();
        }
    }

    void awaitClosed() {
        Runner.join(thread);
    }
}
