package io.tidemark.sim;

import static io.tidemark.sim.MachineWorkload.COMMANDS;
import static io.tidemark.sim.MachineWorkload.SNAPSHOTS;

import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.IsolationLevel;
import io.tidemark.client.OffsetOutOfRangeException;
import io.tidemark.client.internal.SteppedClient;
import io.tidemark.statemachine.core.Agreement;
import io.tidemark.statemachine.core.Replica;
import io.tidemark.statemachine.core.SnapshotScan;
import io.tidemark.statemachine.core.SnapshotTask;
import io.tidemark.statemachine.core.StoredSnapshot;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Writes and loads the snapshots of one {@link MachineHost} in steps, so that a fault can interrupt either. */
final class MachineSnapshots {
    private static final int CHUNK_BYTES = 96;

    /** What goes wrong with a snapshot. */
    enum Defect {
        NONE,
        LOST_TRAILER,
        FLIPPED_BIT,
        /** The application writes bytes that it cannot restore. */
        UNREADABLE,
        /** Writing takes longer than a lease and than other hosts wait for a writer. */
        SLOW,
        /** Writing makes no progress for a minute. */
        HUNG,
        /** The application writes nothing. */
        EMPTY
    }

    private final MachineHost host;
    private final MachineWorkload workload;
    private final SteppedClient client;
    private final Scan loading;
    private final Scan readBack;

    private final Deque<byte[]> unsent = new ArrayDeque<>();
    private @Nullable SnapshotTask writing;
    private boolean isCompared;
    private boolean isHung;
    private long notBeforeNs;
    private int inFlight;
    private long failedAtLogStart = -1;

    /** Repeated passes over the topic. */
    private final class Scan {
        final NavigableMap<Long, byte[]> records = new TreeMap<>();
        private final Consumer consumer = client.consumer(ConsumerConfig.builder()
                .isolationLevel(IsolationLevel.READ_UNCOMMITTED)
                .build());
        private @Nullable CompletableFuture<Long> end;

        /** Continues a pass, and returns its result at the end. */
        @Nullable
        SnapshotScan advance() {
            if (end == null || end.isCompletedExceptionally()) {
                consumer.assign(List.of(SNAPSHOTS));
                start(0);
                return null;
            }
            try {
                for (ConsumedRecord record : consumer.poll(Duration.ZERO)) {
                    records.put(record.offset(), Objects.requireNonNull(record.value()));
                }
            } catch (OffsetOutOfRangeException trimmed) {
                start(trimmed.logStartOffset());
                return null;
            }
            if (!end.isDone() || consumer.position(SNAPSHOTS) < end.join()) {
                return null;
            }
            end = null;
            consumer.assign(List.of());
            SnapshotScan scan = new SnapshotScan();
            records.forEach(scan::accept);
            return scan;
        }

        private void start(long offset) {
            records.clear();
            consumer.seek(SNAPSHOTS, offset);
            end = host.barrier(SNAPSHOTS);
        }
    }

    MachineSnapshots(MachineHost host, MachineWorkload workload, SteppedClient client) {
        this.host = host;
        this.workload = workload;
        this.client = client;
        loading = new Scan();
        readBack = new Scan();
    }

    boolean isWriting() {
        return writing != null;
    }

    /** Returns whether a snapshot waits for the comparison of its results. */
    private boolean isComparing() {
        return writing != null && !isCompared;
    }

    void startWriting(SnapshotTask task, Defect defect) {
        try (task) {
            task.write(CHUNK_BYTES, unsent::add);
            task.writeTrailer(unsent::add);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        if (defect == Defect.LOST_TRAILER) {
            unsent.removeLast();
        } else if (defect == Defect.FLIPPED_BIT) {
            byte[] trailer = unsent.removeLast();
            byte[] chunk = unsent.getLast();
            chunk[chunk.length - 1] ^= 1;
            unsent.add(trailer);
        }
        writing = task;
        isCompared = false;
        isHung = defect == Defect.HUNG;
        notBeforeNs = host.nowNs() + (isHung ? 60 : defect == Defect.SLOW ? 12 : 0) * Scenario.SECOND_NS;
    }

    /** Gives up a snapshot whose results can no longer be compared. */
    void abandon() {
        if (isComparing()) {
            end(false);
        }
    }

    private void end(boolean isComplete) {
        unsent.clear();
        writing = null;
        host.onSnapshotEnded(isComplete);
    }

    /** Sends one record, or reads the snapshot back once every send has an outcome. */
    void write(Agreement agreement) {
        SnapshotTask task = writing;
        if (task == null) {
            return;
        }
        if (!isCompared) {
            isCompared = agreement.isCompared(host.nowNs());
        } else if (agreement.betterHost() != 0) {
            unsent.clear();
            writing = null;
            host.passOnSnapshot(agreement.betterHost());
        } else if (host.nowNs() - notBeforeNs < 0) {
            if (!isHung) {
                host.onSnapshotProgress();
            }
        } else if (!unsent.isEmpty()) {
            host.onSnapshotProgress();
            inFlight++;
            host.append(SNAPSHOTS, unsent.remove(), offset -> inFlight--);
        } else if (inFlight == 0) {
            SnapshotScan scan = readBack.advance();
            if (scan != null) {
                complete(task, scan);
            }
        }
    }

    private void complete(SnapshotTask task, SnapshotScan scan) {
        byte[] done = task.doneRecord(scan);
        SnapshotTask.Trim trim = task.trim(scan);
        end(done != null);
        if (done == null) {
            workload.reached("snapshot left incomplete");
            return;
        }
        if (task.isDoubtful()) {
            workload.reached("doubtful snapshot stored");
        } else {
            workload.hasRestorableSnapshot = true;
        }
        host.append(COMMANDS, done, offset -> {
            if (offset >= 0 && trim != null) {
                var unused = client.deleteRecords(COMMANDS.topic(), 0, trim.commands())
                        .thenCompose(start -> client.deleteRecords(SNAPSHOTS.topic(), 0, trim.snapshots()))
                        .thenRun(() -> workload.reached("state machine topics trimmed"));
            }
        });
    }

    /** Continues to scan the topic. At its end, restores the newest usable snapshot, if any, and returns true. */
    boolean load(Replica replica, long logStart) {
        SnapshotScan scan = loading.advance();
        if (scan == null) {
            return false;
        }
        if (scan.isNewestCorrupt()) {
            workload.reached("corrupt snapshot skipped");
        }
        String kind = replica.nextOffset() == 0 ? "new" : "lagging";
        for (StoredSnapshot snapshot : scan.from(logStart)) {
            try {
                replica.restore(
                        snapshot,
                        loading.records.tailMap(snapshot.firstChunk()).values().iterator()::next);
                workload.reached(kind + " host restored a snapshot");
                return true;
            } catch (IOException unreadable) {
                workload.reached("unreadable snapshot skipped");
            }
        }
        // The first failure may be due to a trim during the scan.
        if (logStart == failedAtLogStart) {
            workload.report(new SimViolation("S-06", "no usable snapshot reaches the log: logStart=" + logStart));
        }
        failedAtLogStart = logStart;
        return !replica.isRestoreIncomplete();
    }
}
