package io.tidemark.sim;

import static io.tidemark.sim.MachineWorkload.COMMANDS;
import static io.tidemark.sim.MachineWorkload.SNAPSHOTS;

import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.OffsetOutOfRangeException;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.SteppedClient;
import io.tidemark.log.TopicPartition;
import io.tidemark.sim.MachineRules.Increment;
import io.tidemark.statemachine.RequestId;
import io.tidemark.statemachine.core.Election;
import io.tidemark.statemachine.core.Hold;
import io.tidemark.statemachine.core.Lease;
import io.tidemark.statemachine.core.Limits;
import io.tidemark.statemachine.core.Outcome;
import io.tidemark.statemachine.core.Records;
import io.tidemark.statemachine.core.Replica;
import io.tidemark.statemachine.core.SnapshotTask;
import io.tidemark.wire.ErrorCode;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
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

    private final long id;
    private final MachineWorkload workload;
    private final MachineRules rules;
    private final SteppedClient client;
    private final Producer producer;
    private final Consumer consumer;
    private final MachineCounter counter;
    private final Replica replica;
    private final Election election;
    private final Hold hold;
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
        consumer = client.consumer(ConsumerConfig.builder().build());
        counter = new MachineCounter(rules);
        replica = new Replica(counter, id, LIMITS, this);
        election = new Election(id, LEASE_NS, nowNs());
        hold = new Hold(id, nowNs());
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

    /** Submits a command until it has an outcome: with a request id, or else in the host's session. */
    void submit(Increment increment, @Nullable RequestId request) {
        submissions.put(nextSequence, new Submission(increment, request, replica.nextOffset()));
        send(nextSequence++);
    }

    private void send(long sequence) {
        Submission submission = submissions.get(sequence);
        if (submission == null) {
            return;
        }
        byte[] command = MachineCounter.command(submission.increment);
        append(
                submission.request == null
                        ? Records.command(
                                id,
                                sequence,
                                submissions.firstKey(),
                                submission.floor,
                                submission.increment.term,
                                command)
                        : Records.request(id, sequence, submission.request, command));
        // Back off with the backlog, so that the copies do not overload a slow cluster.
        run(RESEND_NS * submissions.size(), () -> send(sequence));
    }

    void read() {
        reads.add(new Read(barrier(COMMANDS), rules.startRead()));
    }

    void requestSnapshot() {
        nextSnapshotRequestNs = world.scheduler().nowNs() + Scenario.SECOND_NS;
        append(Records.snapshotRequest(id, workload.nextId()));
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
        try {
            producer.send(
                    partition.topic(),
                    0,
                    null,
                    record,
                    (position, failure) -> outcome.accept(position == null ? -1 : position.offset()));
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
        try {
            advance();
        } catch (TidemarkException failure) {
            if (!failure.retriable() && failure.reason() != ErrorCode.CORRUPT_BATCH) {
                stop(failure);
            }
        } catch (IllegalStateException failure) {
            stop(failure);
        }
        snapshots.write();
        append(hold.poll(nowNs()));
        lead();
    }

    private void stop(RuntimeException cause) {
        workload.report(new SimViolation("S-06", name + " stopped: " + cause, cause));
        workload.kill(this);
    }

    private void advance() {
        if (isLoading) {
            if (snapshots.load(replica, logStart)) {
                onLoaded();
            }
            return;
        }
        try {
            for (ConsumedRecord record : consumer.poll(Duration.ZERO)) {
                replica.apply(record.offset(), record.timestamp(), record.value());
                checkState();
            }
        } catch (OffsetOutOfRangeException trimmed) {
            if (trimmed.logStartOffset() <= replica.nextOffset()) {
                throw new IllegalStateException("the log ends before the host's offset", trimmed);
            }
            hold.onFellBehind(nowNs());
            logStart = trimmed.logStartOffset();
            isLoading = true;
        }
        for (Read read : List.copyOf(reads)) {
            if (hasApplied(read.barrier)) {
                read.result.accept(counter.value());
                reads.remove(read);
            }
        }
        reads.replaceAll(
                read -> read.barrier.isCompletedExceptionally() ? new Read(barrier(COMMANDS), read.result) : read);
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
        append(election.poll(nowNs(), isReady()));
        if (replica.holdsLease()
                && !hold.postponesSnapshots(nowNs())
                && replica.isSnapshotDue(workload.snapshotEvery)
                && !snapshots.isWriting()
                && world.scheduler().nowNs() >= nextSnapshotRequestNs) {
            requestSnapshot();
        }
    }

    private long nowNs() {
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
            case INVALID_ID ->
                workload.report(new SimViolation("S-02", "a valid request id was rejected: " + submission));
        }
    }

    @Override
    public void onLease(Lease lease) {
        rules.onTermsEnded(lease.host() == 0 ? lease.offset() : lease.term());
        election.observe(lease, nowNs());
    }

    @Override
    public void onSnapshotRequest(long snapshot, Supplier<SnapshotTask> capture) {
        if (!snapshots.isWriting()) {
            snapshots.startWriting(capture.get(), workload.nextDefect());
        }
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
