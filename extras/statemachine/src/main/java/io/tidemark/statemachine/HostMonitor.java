package io.tidemark.statemachine;

import io.tidemark.client.Consumer;
import io.tidemark.log.TopicPartition;
import io.tidemark.metrics.Metric;
import io.tidemark.statemachine.MachineStatus.State;
import io.tidemark.statemachine.core.Lease;
import io.tidemark.statemachine.core.Replica;
import io.tidemark.statemachine.core.SnapshotHistory;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Collects a host's status. It asks for the log's end once a second, so that a status never waits. Thread-safe. */
final class HostMonitor {
    private static final long INTERVAL_NS = 1_000_000_000;
    private static final long SILENCE_MAX_NS = 10 * INTERVAL_NS;

    private final Host<?, ?> host;
    private final HostContext context;
    private final Consumer consumer;
    private final TopicPartition partition;
    private volatile Applied applied = new Applied(-1, 0, 0, -1, -1);

    // Guarded by the monitor.
    private long endOffset;
    private boolean isAsking;
    private long askedNs = System.nanoTime();
    private long answeredNs;
    private @Nullable Throwable failure;
    private long snapshotFailures;
    private @Nullable String snapshotFailure;

    /** A copy of what only the apply thread may read. */
    private record Applied(long term, int version, long logBytes, long snapshotOffset, long snapshotTimeMs) {}

    HostMonitor(Host<?, ?> host, Consumer consumer) {
        this.host = host;
        this.context = host.context;
        this.consumer = consumer;
        this.partition = context.settings.commands();
    }

    /** Called by the apply thread. */
    void onApplied(Replica replica) {
        final Lease lease = replica.lease();
        final SnapshotHistory snapshots = replica.snapshots();
        applied = new Applied(
                lease.host() == 0 ? -1 : lease.term(),
                replica.version(),
                snapshots.logBytes(),
                snapshots.lastOffset(),
                snapshots.lastTimeMs());
    }

    /** Returns the offset of the last complete snapshot, or -1. */
    long snapshotOffset() {
        return applied.snapshotOffset;
    }

    synchronized void onEndOffset(long offset) {
        endOffset = Math.max(endOffset, offset);
        answeredNs = System.nanoTime();
        failure = null;
    }

    synchronized void onSnapshotEnded(@Nullable Throwable cause) {
        snapshotFailure = cause == null ? null : cause.toString();
        snapshotFailures += cause == null ? 0 : 1;
    }

    void tick(long nowNs) {
        synchronized (this) {
            if (isAsking || nowNs - askedNs < INTERVAL_NS || context.phase == State.STARTING) {
                return;
            }
            isAsking = true;
            askedNs = nowNs;
        }
        try {
            var unused = consumer.readBarrierAsync(List.of(partition)).whenComplete(this::onBarrier);
        } catch (RuntimeException | VirtualMachineError e) {
            onBarrier(null, e);
        }
    }

    private synchronized void onBarrier(@Nullable Map<TopicPartition, Long> offsets, @Nullable Throwable cause) {
        isAsking = false;
        failure = cause;
        if (offsets != null) {
            onEndOffset(Objects.requireNonNull(offsets.get(partition)));
        }
    }

    MachineStatus status() {
        final long nextOffset = context.nextOffset();
        final Applied copy = applied;
        final Instant snapshotTime = copy.snapshotTimeMs < 0 ? null : Instant.ofEpochMilli(copy.snapshotTimeMs);
        final MachineStatus.Snapshots snapshots;
        final long lag;
        final String outage;
        synchronized (this) {
            snapshots =
                    new MachineStatus.Snapshots(copy.snapshotOffset, snapshotTime, snapshotFailures, snapshotFailure);
            lag = Math.max(0, endOffset - nextOffset);
            outage = outage(lag);
        }
        State state = context.phase;
        String reason = state == State.READY ? "" : Objects.requireNonNullElse(context.obstacle, "");
        final Throwable end = host.endReason();
        final String divergence = context.divergence;
        if (end != null) {
            state = end instanceof HostStoppedException ? State.STOPPED : State.CLOSED;
            reason = String.valueOf(end.getMessage());
        } else if (divergence != null && context.settings.isStrict()) {
            state = State.DIVERGED;
            reason = divergence;
        } else if (state == State.READY && outage != null) {
            state = State.UNAVAILABLE;
            reason = outage;
        } else if (state == State.READY && divergence != null) {
            reason = divergence;
        }
        return new MachineStatus(
                context.settings.name(),
                state,
                reason,
                nextOffset - 1,
                lag,
                end == null && host.duties.isLeader(),
                copy.term,
                copy.version,
                host.submissions.pending(),
                host.reads.pending(),
                copy.logBytes,
                snapshots,
                end == null && divergence != null);
    }

    private @Nullable String outage(long lag) {
        final long timeoutNs = context.settings.timeout().toNanos();
        final long nowNs = System.nanoTime();
        if (nowNs - answeredNs > SILENCE_MAX_NS) {
            return "the log does not reply; check that enough replicas are in sync"
                    + (failure == null ? "" : ": cause=" + failure);
        }
        if (lag > 0 && !context.hasProgressed(Math.max(timeoutNs, SILENCE_MAX_NS), nowNs)) {
            return "no record is applied; take a thread dump, and check that no command, query or callback blocks";
        }
        return context.isLogFull ? context.describeFullLog() : null;
    }

    static List<Metric> metrics(MachineStatus status) {
        final Map<String, String> labels = Map.of("machine", status.name());
        final State state = status.state();
        final Instant time = status.snapshots().lastTime();
        final long ageMs = time == null ? -1 : Math.max(0, System.currentTimeMillis() - time.toEpochMilli());
        return List.of(
                gauge("ready", "1 while the host is healthy", labels, state == State.READY ? 1 : 0),
                gauge("diverged", "1 if its results differ from other hosts", labels, status.resultsDiffer() ? 1 : 0),
                gauge("stopped", "1 if the host has failed permanently", labels, state == State.STOPPED ? 1 : 0),
                gauge("applied.offset", "Offset of the last applied record", labels, status.appliedOffset()),
                gauge("lag", "Committed records that are not applied", labels, status.lag()),
                gauge("leader", "1 while this host leads", labels, status.isLeader() ? 1 : 0),
                gauge("term", "Token of the current term, or -1", labels, status.term()),
                gauge("version", "The application's version in effect", labels, status.version()),
                gauge("commands.pending", "Commands without an outcome", labels, status.pendingCommands()),
                gauge("reads.pending", "Reads that have not run", labels, status.pendingReads()),
                gauge("log.bytes", "Upper estimate of the untrimmed commands", labels, status.logBytes()),
                gauge(
                        "snapshot.offset",
                        "Offset of the last snapshot, or -1",
                        labels,
                        status.snapshots().lastOffset()),
                gauge("snapshot.age.ms", "Time since the last snapshot, or -1", labels, ageMs),
                new Metric(
                        "machine.snapshot.failures",
                        "Snapshots that this host could not write or restore",
                        Metric.Type.COUNTER,
                        labels,
                        status.snapshots().failures(),
                        null));
    }

    private static Metric gauge(String name, String help, Map<String, String> labels, long value) {
        return new Metric("machine." + name, help, Metric.Type.GAUGE, labels, value, null);
    }
}
