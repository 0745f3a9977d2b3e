package io.tidemark.statemachine;

import io.tidemark.client.ClientClosedException;
import io.tidemark.client.Consumer;
import io.tidemark.client.OffsetOutOfRangeException;
import io.tidemark.client.RecordView;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.UnknownTopicException;
import io.tidemark.client.WakeupException;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.thread.Runner;
import io.tidemark.statemachine.core.Lease;
import io.tidemark.statemachine.core.Limits;
import io.tidemark.statemachine.core.Outcome;
import io.tidemark.statemachine.core.Replica;
import io.tidemark.statemachine.core.SnapshotTask;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The apply thread: creates the topics, catches up, and then applies records and runs queries until the host ends. */
final class Applier implements Runnable, Replica.Events {
    private static final Logger LOG = LoggerFactory.getLogger(Applier.class);
    private static final Duration POLL = Duration.ofSeconds(1);
    private static final long RETRY_NS = 50_000_000;
    private static final long WARNING_INTERVAL_NS = 10_000_000_000L;
    private static final long QUORUM_INTERVAL_NS = 10_000_000_000L;

    private final Host<?, ?> host;
    private final HostContext context;
    private final Settings settings;
    private final Consumer consumer;
    private final Replica replica;
    private final Set<String> withoutQuorum = new HashSet<>();
    private long nextQuorumNs = System.nanoTime();
    private @Nullable UUID topicId;
    private boolean needsSnapshot = true;
    private boolean isRestoring;
    private long readyOffset;
    private long nextWarningNs = System.nanoTime() + WARNING_INTERVAL_NS / 5;
    private long skipped;

    Applier(Host<?, ?> host, Consumer consumer) {
        this.host = host;
        this.context = host.context;
        this.settings = context.settings;
        this.consumer = consumer;
        this.replica = new Replica(host.machine, context.id, Limits.STANDARD, this);
    }

    @Override
    public void run() {
        while (!host.hasEnded()) {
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
            if (!needsSnapshot && !host.hasEnded()) {
                host.reads.serve();
            }
        } catch (OffsetOutOfRangeException e) {
            if (!needsSnapshot && e.logStartOffset() <= replica.nextOffset()) {
                throw e;
            }
            needsSnapshot = true;
            host.hold.onFellBehind(System.nanoTime());
        } catch (TidemarkException e) {
            final boolean deleted = e instanceof UnknownTopicException && !needsSnapshot;
            if (!e.retriable() || deleted || e instanceof ClientClosedException) {
                throw e;
            }
            awaitRetry(e);
        }
    }

    private void awaitRetry(TidemarkException failure) {
        context.obstacle = "waiting: " + failure.getMessage();
        if (System.nanoTime() - nextWarningNs >= 0 && !host.hasEnded()) {
            nextWarningNs = System.nanoTime() + WARNING_INTERVAL_NS;
            LOG.warn("state machine {} is {}", settings.name(), context.obstacle);
        }
        LockSupport.parkNanos(RETRY_NS);
    }

    private void catchUp() {
        final TopicPartition commands = settings.commands();
        if (topicId == null) {
            ensure(settings.snapshots().topic());
            topicId = ensure(commands.topic()).topicId();
            setQuorumIfDue();
        } else if (!topicId.equals(
                context.client.admin().describeTopic(commands.topic()).topicId())) {
            throw new IllegalStateException("the topic was recreated: topic=" + commands.topic());
        }
        consumer.assign(List.of(commands));
        if (!context.ready) {
            readyOffset =
                    consumer.readBarrier(List.of(commands)).values().iterator().next();
        }
        context.obstacle = "restoring a snapshot";
        try (SnapshotLoader loader = new SnapshotLoader(context, host::checkRunning)) {
            isRestoring = true;
            loader.load(replica);
        }
        isRestoring = false;
        consumer.seek(commands, replica.nextOffset());
        context.nextOffset = replica.nextOffset();
        context.obstacle = "replaying the log";
        host.submissions.onRestored(replica);
        needsSnapshot = false;
    }

    private TopicDescription ensure(String name) {
        final TopicDescription topic = Topics.ensure(context.client.admin(), name, settings);
        if (Topics.lacksQuorum(topic)) {
            withoutQuorum.add(name);
        }
        return topic;
    }

    /** Repeats until the controller knows the setting, because brokers may be upgraded after the hosts. */
    private void setQuorumIfDue() {
        if (!withoutQuorum.isEmpty() && System.nanoTime() - nextQuorumNs >= 0) {
            withoutQuorum.removeIf(name -> Topics.setQuorum(context.client.admin(), name));
            nextQuorumNs = System.nanoTime() + QUORUM_INTERVAL_NS;
        }
    }

    private void poll() {
        if (!host.ready.isDone() && replica.nextOffset() >= readyOffset && !replica.isRestoreUnconfirmed()) {
            context.obstacle = null;
            host.onReady();
        }
        if (consumer.poll(POLL, this::onRecord) > 0 && context.ready && context.obstacle != null) {
            context.obstacle = null;
        }
        host.reads.serve();
        if (context.ready
                && replica.holdsLease()
                && replica.isSnapshotDue(settings.snapshotEvery())
                && host.snapshots.isIdle()
                && !host.hold.postponesSnapshots(System.nanoTime())) {
            var unused = host.snapshots.request();
        }
    }

    private void onRecord(RecordView record) {
        host.checkRunning();
        final byte[] value = record.value();
        try {
            replica.apply(record.offset(), record.timestamp(), value);
        } catch (Throwable e) {
            host.failedOffset = record.offset();
            host.applyRunner.fail(e);
            throw e;
        }
        context.nextOffset = replica.nextOffset();
    }

    @Override
    public void onOutcome(long sequence, Outcome outcome) {
        context.nextOffset = replica.nextOffset();
        host.submissions.onOutcome(sequence, outcome);
    }

    @Override
    public void onLease(Lease lease) {
        host.duties.onLease(lease);
    }

    @Override
    public void onSnapshotRequest(long id, Supplier<SnapshotTask> capture) {
        host.snapshots.onRequest(id, capture);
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
