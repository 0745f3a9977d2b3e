package io.tidemark.statemachine;

import io.tidemark.client.ClientClosedException;
import io.tidemark.client.Consumer;
import io.tidemark.client.OffsetOutOfRangeException;
import io.tidemark.client.RecordHandler;
import io.tidemark.client.RecordView;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.UnknownTopicException;
import io.tidemark.client.WakeupException;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.thread.Runner;
import io.tidemark.statemachine.MachineStatus.State;
import io.tidemark.statemachine.core.Lease;
import io.tidemark.statemachine.core.Limits;
import io.tidemark.statemachine.core.Outcome;
import io.tidemark.statemachine.core.Replica;
import io.tidemark.statemachine.core.SnapshotTask;
import io.tidemark.wire.ErrorCode;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The apply thread: creates the topics, catches up, and then applies records and runs queries until the host ends. */
final class Applier implements Runnable, RecordHandler, Replica.Events {
    private static final Logger LOG = LoggerFactory.getLogger(Applier.class);
    private static final Duration POLL = Duration.ofSeconds(1);
    private static final Duration SHORT_POLL = Duration.ofMillis(50);
    private static final long RETRY_NS = 50_000_000;
    private static final long WARNING_INTERVAL_NS = 10_000_000_000L;
    private static final long QUORUM_INTERVAL_NS = 10_000_000_000L;

    /** Two renewals of a leader with the default timeout. */
    private static final long CLOCK_WAIT_NS = 2_000_000_000;

    private final Host<?, ?> host;
    private final HostContext context;
    private final Settings settings;
    private final Consumer consumer;
    private final Replica replica;
    private final Checkpoints checkpoints;
    private final Upkeep upkeep;
    private final Set<String> withoutQuorum = new HashSet<>();
    private long nextQuorumNs = System.nanoTime();
    private boolean needsSnapshot = true;
    private boolean isRestoring;
    private boolean wasWoken;
    private long readyOffset;
    private long readyOffsetNs;
    private long nextWarningNs = System.nanoTime() + WARNING_INTERVAL_NS / 5;
    private long skipped;

    /** The timestamp of the record that is being applied, or -1 while a state is loaded. */
    private long timestampMs = -1;

    Applier(Host<?, ?> host, Consumer consumer) {
        this.host = host;
        this.context = host.context;
        this.settings = context.settings;
        this.consumer = consumer;
        this.replica = new Replica(host.machine, context.id, Limits.STANDARD, this);
        this.checkpoints = new Checkpoints(host, replica);
        this.upkeep = new Upkeep(host, replica);
    }

    @Override
    public void run() {
        try {
            while (!host.hasEnded()) {
                stepOrPause();
            }
        } catch (ClientClosedException e) {
            finish();
            throw e;
        }
        finish();
    }

    private void stepOrPause() {
        // Left set by the application's code, it would end every wait at once.
        Thread.interrupted();
        isRestoring = false;
        try {
            host.applyRunner.step();
            step();
        } catch (Throwable e) {
            // A poll can be repeated. A command has recorded its failure, and a snapshot may never fit.
            if (!Runner.isOutOfMemory(e) || isRestoring || e instanceof ClientClosedException) {
                throw e;
            }
            Runner.pause();
        }
    }

    private void finish() {
        if (host.failedOffset >= 0 || needsSnapshot) {
            return;
        }
        upkeep.leave();
        try {
            Thread.interrupted();
            checkpoints.write();
        } catch (RuntimeException e) {
            LOG.warn("state machine {} will start from its previous checkpoint", settings.name(), e);
        }
    }

    private void step() {
        try {
            setQuorumIfDue();
            if (needsSnapshot) {
                catchUp();
            } else {
                poll();
            }
        } catch (WakeupException e) {
            wasWoken = true;
            serveReads();
        } catch (OffsetOutOfRangeException e) {
            if (!needsSnapshot && e.logStartOffset() <= replica.nextOffset()) {
                throw e;
            }
            needsSnapshot = true;
            host.hold.onFellBehind(System.nanoTime());
        } catch (TidemarkException e) {
            final boolean deleted = e instanceof UnknownTopicException && !needsSnapshot;
            // An operator can restore a login or a right. At the start, a rejection more likely means a wrong setting.
            final boolean isDenied = context.ready
                    && (e.reason() == ErrorCode.AUTHENTICATION_FAILED || e.reason() == ErrorCode.AUTHORIZATION_FAILED);
            if (!(e.retriable() || isDenied) || deleted || e instanceof ClientClosedException) {
                throw e;
            }
            serveReads();
            awaitRetry(e);
        }
    }

    private void serveReads() {
        if (context.ready && !needsSnapshot && replica.isConsistent() && !host.hasEnded()) {
            host.reads.serve();
        }
    }

    private void awaitRetry(TidemarkException failure) {
        context.setObstacle("waiting: " + failure.getMessage());
        if (System.nanoTime() - nextWarningNs >= 0 && !host.hasEnded()) {
            nextWarningNs = System.nanoTime() + WARNING_INTERVAL_NS;
            LOG.warn("state machine {} is {}", settings.name(), context.obstacle);
        }
        LockSupport.parkNanos(RETRY_NS);
    }

    private void catchUp() {
        final TopicPartition commands = settings.commands();
        checkpoints.open();
        final UUID topicId = checkTopics();
        consumer.assign(List.of(commands));
        if (!context.ready) {
            readyOffset = Objects.requireNonNull(
                    consumer.readBarrier(List.of(commands)).get(commands));
            context.sizeLimit.refresh(context.client.admin());
            context.sizeLimit.requirePossible();
            readyOffsetNs = System.nanoTime();
            host.monitor.onEndOffset(readyOffset);
        }
        timestampMs = -1;
        if (!checkpoints.resume(topicId, readyOffset)) {
            context.enter(State.RESTORING, "restoring a snapshot");
            host.snapshots.onCompared(new IllegalStateException("the host fell behind the log during its snapshot"));
            try (SnapshotLoader loader = new SnapshotLoader(host)) {
                isRestoring = true;
                loader.load(replica, checkpoints::beforeRestore);
            }
            isRestoring = false;
        }
        consumer.seek(commands, replica.nextOffset());
        context.advanceTo(replica.nextOffset());
        context.enter(State.REPLAYING, "replaying the log");
        host.submissions.onRestored(replica);
        needsSnapshot = false;
    }

    /** Returns the id of the commands topic. */
    private UUID checkTopics() {
        final String commands = settings.commands().topic();
        UUID topicId = context.topicId;
        if (topicId == null) {
            ensure(settings.snapshots().topic());
            topicId = ensure(commands).topicId();
            setQuorumIfDue();
            context.topicId = topicId;
        } else if (!topicId.equals(
                context.client.admin().describeTopic(commands).topicId())) {
            throw new IllegalStateException("the topic was recreated: topic=" + commands);
        }
        return topicId;
    }

    private TopicDescription ensure(String name) {
        final TopicDescription topic = Topics.ensure(context.client.admin(), name, settings);
        Topics.check(topic, settings);
        if (Topics.lacksQuorum(topic)) {
            withoutQuorum.add(name);
        }
        return topic;
    }

    /** Repeats after a failure that may pass, such as a change of the controller. */
    private void setQuorumIfDue() {
        if (!withoutQuorum.isEmpty() && System.nanoTime() - nextQuorumNs >= 0) {
            withoutQuorum.removeIf(name -> Topics.setQuorum(context.client.admin(), name));
            nextQuorumNs = System.nanoTime() + QUORUM_INTERVAL_NS;
        }
    }

    private void poll() {
        if (!host.ready.isDone() && hasCaughtUp()) {
            upkeep.observe(System.nanoTime());
            upkeep.judge();
            context.enter(State.READY, null);
            host.onReady();
        }
        // A poll that is woken delivers nothing, so one that cannot be woken follows.
        final boolean waits = !wasWoken && host.reads.beginWait(context.ready && replica.isConsistent());
        final Duration timeout = context.ready && !upkeep.isWaiting() ? POLL : SHORT_POLL;
        wasWoken = false;
        final int count;
        try {
            count = consumer.poll(waits ? timeout : Duration.ZERO, this);
        } finally {
            host.reads.endWait();
        }
        if (count > 0 && context.ready && context.obstacle != null) {
            context.enter(State.READY, null);
        }
        serveReads();
        final long nowNs = System.nanoTime();
        upkeep.observe(nowNs);
        upkeep.act(nowNs);
        checkpoints.writeIfDue(nowNs);
    }

    private boolean hasCaughtUp() {
        return replica.nextOffset() >= readyOffset
                && replica.isConsistent()
                && (!context.clock.isInDoubt(System.currentTimeMillis())
                        || System.nanoTime() - readyOffsetNs >= CLOCK_WAIT_NS);
    }

    @Override
    public void onRecord(RecordView record) {
        timestampMs = record.timestamp();
        advance(record.offset(), record.value(), record.isTransactional());
    }

    @Override
    public void onMarker(String topic, int partition, long offset) {
        advance(offset, null, true);
    }

    private void advance(long offset, byte @Nullable [] value, boolean isTransactional) {
        host.checkRunning();
        try {
            if (isTransactional) {
                replica.skip(offset, value);
            } else {
                replica.apply(offset, timestampMs, value);
            }
        } catch (Throwable e) {
            host.failedOffset = offset;
            host.applyRunner.fail(e);
            throw e;
        }
        context.advanceTo(replica.nextOffset());
        if (host.reads.isDue()) {
            serveReadsInPoll();
        }
    }

    /** The record is applied, so nothing may be thrown that makes the consumer deliver it again. */
    private void serveReadsInPoll() {
        try {
            serveReads();
        } catch (OutOfMemoryError e) {
            // They are served after the poll.
        }
    }

    @Override
    public void onOutcome(long sequence, Outcome outcome) {
        context.advanceTo(replica.nextOffset());
        host.submissions.onOutcome(sequence, outcome);
    }

    @Override
    public void onLease(Lease lease) {
        if (lease.host() == 0 || lease.host() == context.id) {
            context.clock.onNoOtherLeader(System.currentTimeMillis(), System.nanoTime());
        } else if (timestampMs < 0) {
            context.clock.onOtherLeader(replica.timeMs(), false, System.nanoTime());
        } else {
            context.clock.onTime(replica.timeMs(), System.nanoTime());
            context.clock.onOtherLeader(timestampMs, lease.offset() >= readyOffset, System.nanoTime());
        }
        host.duties.onLease(lease);
    }

    @Override
    public void onSnapshotRequest(long id, Supplier<SnapshotTask> capture) {
        host.snapshots.onRequest(replica.nextOffset() - 1, id, () -> {
            if (context.ready) {
                upkeep.judge();
            }
            host.snapshots.checkMayWrite();
            checkpoints.write();
            final SnapshotTask task = capture.get();
            upkeep.beginComparison();
            return task;
        });
    }

    @Override
    public void onHold(long sender, long sentNs, boolean postpones) {
        host.hold.observe(sender, sentNs, postpones, System.nanoTime());
    }

    @Override
    public void onSkipped(long offset) {
        if (Long.bitCount(++skipped) == 1) {
            LOG.warn(
                    "state machine {} skips a record that no host submitted: topic={}, offset={}, skipped={}",
                    settings.name(),
                    settings.commands().topic(),
                    offset,
                    skipped);
        }
    }
}
