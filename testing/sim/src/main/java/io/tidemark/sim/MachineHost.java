package io.tidemark.sim;

import static io.tidemark.sim.MachineWorkload.COMMANDS;
import static io.tidemark.sim.MachineWorkload.SNAPSHOTS;

import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.IsolationLevel;
import io.tidemark.client.OffsetOutOfRangeException;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.SteppedClient;
import io.tidemark.log.TopicPartition;
import io.tidemark.sim.MachineRules.Increment;
import io.tidemark.sim.MachineSnapshots.Defect;
import io.tidemark.statemachine.RequestId;
import io.tidemark.statemachine.core.Agreement;
import io.tidemark.statemachine.core.Election;
import io.tidemark.statemachine.core.Hold;
import io.tidemark.statemachine.core.HostClock;
import io.tidemark.statemachine.core.Lease;
import io.tidemark.statemachine.core.Limits;
import io.tidemark.statemachine.core.Outcome;
import io.tidemark.statemachine.core.Records;
import io.tidemark.statemachine.core.Replica;
import io.tidemark.statemachine.core.SnapshotSchedule;
import io.tidemark.statemachine.core.SnapshotTask;
import io.tidemark.wire.ErrorCode;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A process that steps the state machine's core over a simulated client, in place of the module's threads. It has no
 * disk, so every start is that of a wiped host.
 */
final class MachineHost extends SimProcess implements Replica.Events {
    /** Small, so that short runs evict sessions, request ids and results. */
    private static final Limits LIMITS = new Limits(4, 16, 1024);

    private static final long STEP_NS = 20_000_000L;
    private static final long LEASE_NS = 2 * Scenario.SECOND_NS;
    /** Shorter than many faults, so that the log gets copies of commands. */
    private static final long RESEND_NS = Scenario.SECOND_NS / 2;

    private static final long LAG_MAX_NS = 30 * Scenario.SECOND_NS;

    /** How long a snapshot may make no progress. */
    private static final long SILENCE_NS = 5 * Scenario.SECOND_NS;

    final MachineCounter counter;

    /** How many records the application applies in a step. */
    int recordsPerStep = Integer.MAX_VALUE;

    boolean failsSnapshots;

    private final long id;
    private final MachineWorkload workload;
    private final MachineRules rules;
    private final SteppedClient client;
    private final Producer producer;
    private final Consumer consumer;
    private final Replica replica;
    private final Election election;
    private final Hold hold;
    private final HostClock clock;
    private final SnapshotSchedule schedule;
    private final Deque<ConsumedRecord> fetched = new ArrayDeque<>();
    private final MachineSnapshots snapshots;
    private final NavigableMap<Long, Submission> submissions = new TreeMap<>();
    private final List<Read> reads = new ArrayList<>();

    private long nextSequence;
    private long logStart;
    private boolean isLoading = true;
    private @Nullable CompletableFuture<Long> readyOffset;
    private long term = Records.NO_TERM;
    private long lastTerm = Records.NO_TERM;
    private long nextSnapshotRequestNs;
    private long requested;
    private boolean isOwnRequest;
    private long blockedUntilNs;
    private long seenTimeMs;
    private long seenTimeNs;

    /** The timestamp of the record that is being applied, or -1 during a restore. */
    private long timestampMs = -1;

    private record Submission(Increment increment, @Nullable RequestId request, long floor) {}

    private record Read(CompletableFuture<Long> barrier, LongConsumer result) {}

    MachineHost(SimCluster cluster, SimMachine machine, long id, MachineWorkload workload) {
        super(cluster.world(), machine, "host" + id);
        this.id = id;
        this.workload = workload;
        rules = workload.rules;
        client = startClient(cluster);
        producer = client.producer(ProducerConfig.builder()
                .batchBytes(1024)
                .bufferBytes(256 * 1024)
                .blockTimeout(Duration.ZERO)
                .deliveryTimeout(Duration.ofMillis(world.parameters().deliveryMs()))
                .build());
        consumer = client.consumer(ConsumerConfig.builder()
                .isolationLevel(IsolationLevel.READ_UNCOMMITTED)
                .build());
        counter = new MachineCounter(rules, workload.deployedVersion);
        replica = new Replica(counter, id, LIMITS, this);
        election = new Election(id, LEASE_NS, nowNs());
        hold = new Hold(id, SILENCE_NS, nowNs());
        clock = new HostClock(nowNs());
        schedule = new SnapshotSchedule(id, nowNs());
        snapshots = new MachineSnapshots(this, workload, client);
        run(STEP_NS, this::step);
    }

    /** Returns whether the host has caught up once. */
    boolean isReady() {
        return readyOffset != null && hasApplied(readyOffset);
    }

    boolean isIdle() {
        return isReady() && !isLoading && submissions.isEmpty() && reads.isEmpty() && !snapshots.isWriting();
    }

    boolean isLeader() {
        return !isDead() && term != Records.NO_TERM && election.activeTerm(nowNs()) == term;
    }

    /** Returns the token of the host's last term, which may have ended. */
    long lastTerm() {
        return lastTerm;
    }

    long nextOffset() {
        return replica.nextOffset();
    }

    int version() {
        return replica.version();
    }

    boolean hasSnapshot() {
        return replica.snapshots().lastOffset() >= 0;
    }

    boolean hasDiverged() {
        return replica.agreement().verdict() != Agreement.Verdict.AGREES;
    }

    /** Stops only the application, like a long command. */
    void block(long forNs) {
        blockedUntilNs = world.scheduler().nowNs() + forNs;
    }

    void upgrade() {
        append(Records.upgrade(id, nextSequence++, counter.logicVersion()));
    }

    /** Submits a command until it has an outcome: with a request id, or else in the host's session. */
    void submit(Increment increment, @Nullable RequestId request) {
        if (request == null && seenTimeMs > 0) {
            increment.timeMinMs = seenTimeMs + (nowNs() - seenTimeNs) / 2_000_000 - 1;
        }
        submissions.put(nextSequence, new Submission(increment, request, replica.nextOffset()));
        send(nextSequence++);
    }

    private void send(long sequence) {
        Submission submission = submissions.get(sequence);
        if (submission == null) {
            return;
        }
        byte[] command = MachineCounter.command(submission.increment);
        byte[] record = submission.request == null
                ? Records.command(
                        id, sequence, submissions.firstKey(), submission.floor, submission.increment.term, command)
                : Records.request(id, sequence, submission.request, command);
        append(
                new ProducerRecord(COMMANDS.topic(), 0, null, record).withTimestamp(clock.stamp(wallMs(), nowNs())),
                offset -> {});
        // Back off with the backlog, so that the copies do not overload a slow cluster.
        run(RESEND_NS * submissions.size(), () -> send(sequence));
    }

    void read() {
        reads.add(new Read(barrier(COMMANDS), rules.startRead()));
    }

    void requestSnapshot() {
        nextSnapshotRequestNs = world.scheduler().nowNs() + Scenario.SECOND_NS;
        requested = workload.nextId();
        append(Records.snapshotRequest(id, requested));
    }

    CompletableFuture<Long> barrier(TopicPartition partition) {
        return consumer.readBarrierAsync(List.of(partition)).thenApply(offsets -> offsets.get(partition));
    }

    private void append(byte @Nullable [] record) {
        if (record != null) {
            append(COMMANDS, record, offset -> {});
        }
    }

    /** Reports the record's offset, or -1 if the send failed. */
    void append(TopicPartition partition, byte[] record, LongConsumer outcome) {
        append(new ProducerRecord(partition.topic(), 0, null, record), outcome);
    }

    private void append(ProducerRecord record, LongConsumer outcome) {
        try {
            producer.send(record, (position, failure) -> outcome.accept(position == null ? -1 : position.offset()));
        } catch (TidemarkException rejected) {
            outcome.accept(-1);
        }
    }

    private void step() {
        run(STEP_NS, this::step);
        if (client.partitions(COMMANDS.topic()) == null || client.partitions(SNAPSHOTS.topic()) == null) {
            client.follow(COMMANDS.topic());
            client.follow(SNAPSHOTS.topic());
            return;
        }
        if (readyOffset == null || readyOffset.isCompletedExceptionally()) {
            readyOffset = barrier(COMMANDS);
        }
        if (world.scheduler().nowNs() >= blockedUntilNs) {
            runOrStop(this::advance);
        }
        runOrStop(() -> snapshots.write(replica.agreement()));
        append(hold.poll(nowNs()));
        lead();
    }

    private void runOrStop(Runnable work) {
        try {
            work.run();
        } catch (TidemarkException failure) {
            if (!failure.retriable() && failure.reason() != ErrorCode.CORRUPT_BATCH) {
                stop(failure);
            }
        } catch (IllegalStateException failure) {
            stop(failure);
        }
    }

    private void stop(RuntimeException cause) {
        workload.report(new SimViolation("S-06", name + " stopped: " + cause, cause));
        workload.kill(this);
    }

    private void advance() {
        if (isLoading) {
            timestampMs = -1;
            if (snapshots.load(replica, logStart)) {
                onLoaded();
            }
            return;
        }
        try {
            if (fetched.isEmpty()) {
                fetched.addAll(consumer.poll(Duration.ZERO));
            }
            for (int left = recordsPerStep; left > 0 && !fetched.isEmpty(); left--) {
                ConsumedRecord record = fetched.remove();
                timestampMs = record.timestamp();
                replica.apply(record.offset(), timestampMs, record.value());
                checkState();
            }
        } catch (OffsetOutOfRangeException trimmed) {
            if (trimmed.logStartOffset() <= replica.nextOffset()) {
                throw new IllegalStateException("the log ends before the host's offset", trimmed);
            }
            hold.onFellBehind(nowNs());
            logStart = trimmed.logStartOffset();
            isLoading = true;
            snapshots.abandon();
        }
        for (Read read : List.copyOf(reads)) {
            if (hasApplied(read.barrier)) {
                read.result.accept(counter.value());
                reads.remove(read);
            }
        }
        reads.replaceAll(
                read -> read.barrier.isCompletedExceptionally() ? new Read(barrier(COMMANDS), read.result) : read);
        if (isReady() && !isLoading) {
            append(replica.agreement().poll(nowNs(), isRequested() && !hold.postponesSnapshots(nowNs())));
            requestSnapshotIfDue();
        }
    }

    private boolean isRequested() {
        return replica.snapshots().incompleteRequest() >= 0;
    }

    /** Asks a host with better results for the snapshot that this one has requested. */
    void passOnSnapshot(long betterHost) {
        hold.onWriting(false, nowNs());
        workload.reached("snapshot left to a better host");
        if (isOwnRequest) {
            append(Records.snapshotRequest(betterHost, workload.nextId()));
        }
    }

    private void requestSnapshotIfDue() {
        boolean isDue = replica.snapshots().isDue(workload.snapshotEvery, Long.MAX_VALUE);
        boolean isPostponed = (replica.agreement().betterHost() != 0 && isRequested())
                || snapshots.isWriting()
                || hold.postponesSnapshots(nowNs())
                || world.scheduler().nowNs() < nextSnapshotRequestNs;
        if (workload.snapshotEvery != MachineWorkload.ON_REQUEST
                && schedule.poll(replica, isDue, isPostponed, nowNs())) {
            requestSnapshot();
        }
    }

    void onSnapshotProgress() {
        hold.onProgress(nowNs());
    }

    void onSnapshotEnded(boolean isComplete) {
        if (isComplete) {
            hold.onWritten(nowNs());
        }
        hold.onWriting(false, nowNs());
        schedule.onEnded(isComplete, nowNs());
    }

    private boolean hasApplied(CompletableFuture<Long> barrier) {
        return barrier.isDone() && !barrier.isCompletedExceptionally() && replica.nextOffset() >= barrier.join();
    }

    private void onLoaded() {
        isLoading = false;
        checkState();
        consumer.assign(List.of(COMMANDS));
        consumer.seek(COMMANDS, replica.nextOffset());
        new TreeMap<>(submissions).forEach((sequence, submission) -> {
            Outcome outcome = submission.request == null
                    ? replica.outcome(sequence, submission.floor)
                    : replica.outcome(submission.request, MachineCounter.command(submission.increment));
            if (outcome != null) {
                workload.reached("outcome taken from a snapshot");
                onOutcome(sequence, outcome);
            }
        });
    }

    private void checkState() {
        clock.onTime(replica.timeMs(), nowNs());
        if (replica.timeMs() != seenTimeMs) {
            seenTimeMs = replica.timeMs();
            seenTimeNs = nowNs();
        }
        if (counter.deviates) {
            return;
        }
        if (hasDiverged() && isReady()) {
            workload.report(new SimViolation("S-08", name + " has the right results, but reports a divergence"));
        }
        long hash = counter.hash() * 31 + Arrays.hashCode(replica.state());
        rules.onState(name, replica.nextOffset(), hash);
        world.trace().mix(hash);
    }

    private void lead() {
        long active = election.activeTerm(nowNs());
        if (active != term && term != Records.NO_TERM) {
            append(Records.resignation(term));
        }
        if (active != term && active != Records.NO_TERM) {
            lastTerm = active;
            rules.onTerm(active, () -> isLeader() && term == active);
        }
        term = active;
        byte[] record = election.poll(nowNs(), isReady());
        if (record != null) {
            append(COMMANDS, record, offset -> {
                if (offset >= 0) {
                    election.onStored(record, LAG_MAX_NS, nowNs());
                }
            });
        }
    }

    private long wallMs() {
        return world.epochClock(machine).time();
    }

    long nowNs() {
        return machine.clockNs(world.scheduler().nowNs());
    }

    @Override
    public void onOutcome(long sequence, Outcome outcome) {
        Submission submission = submissions.remove(sequence);
        if (submission == null) {
            return;
        }
        switch (outcome.status()) {
            case APPLIED ->
                rules.onResult(
                        submission.increment,
                        ByteBuffer.wrap(Objects.requireNonNull(outcome.result()))
                                .getLong());
            case TERM_ENDED -> {
                workload.reached("command of an ended term dropped");
                rules.onRejected(submission.increment);
            }
            case EXPIRED -> workload.reached("result of a command evicted");
            case INVALID_ID, OTHER_BYTES ->
                workload.report(new SimViolation("S-02", "a valid request id was rejected: " + submission));
        }
    }

    @Override
    public void onLease(Lease lease) {
        rules.onTermsEnded(lease.host() == 0 ? lease.offset() : lease.term());
        election.observe(lease, nowNs());
        if (lease.host() == 0 || lease.host() == id) {
            clock.onNoOtherLeader(wallMs(), nowNs());
        } else {
            clock.onOtherLeader(timestampMs, timestampMs >= 0 && isReady(), nowNs());
        }
    }

    @Override
    public void onSnapshotRequest(long snapshot, Supplier<SnapshotTask> capture) {
        if (snapshots.isWriting()) {
            return;
        }
        if (failsSnapshots) {
            onSnapshotEnded(false);
            return;
        }
        isOwnRequest = snapshot == requested;
        replica.agreement().beginComparison(nowNs());
        Defect defect = workload.nextDefect();
        // Without an earlier snapshot that it can restore, a host would stop.
        counter.breaksSnapshot = defect == Defect.UNREADABLE
                && workload.hasRestorableSnapshot
                && replica.snapshots().lastOffset() >= 0;
        counter.emptiesSnapshot = defect == Defect.EMPTY && counter.value() > 0;
        hold.onWriting(true, nowNs());
        snapshots.startWriting(capture.get(), defect);
    }

    @Override
    public void onHold(long sender, long sentNs, boolean postpones) {
        hold.observe(sender, sentNs, postpones, nowNs());
    }

    @Override
    public void onSkipped(long offset) {
        workload.report(new SimViolation("S-01", name + " skipped a record: offset=" + offset));
    }
}
