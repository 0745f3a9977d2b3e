package io.tidemark.sim;

import static io.tidemark.sim.MachineWorkload.COMMANDS;
import static io.tidemark.sim.MachineWorkload.SNAPSHOTS;

import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.OffsetOutOfRangeException;
import io.tidemark.client.internal.SteppedClient;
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
        LOST_MANIFEST,
        FLIPPED_BIT
    }

    private final MachineHost host;
    private final MachineWorkload workload;
    private final SteppedClient client;
    private final Consumer consumer;

    private final Deque<byte[]> unsent = new ArrayDeque<>();
    private @Nullable SnapshotTask writing;
    private int inFlight;

    private final NavigableMap<Long, byte[]> scanned = new TreeMap<>();
    private @Nullable CompletableFuture<Long> scanEnd;
    private long failedAtLogStart = -1;

    MachineSnapshots(MachineHost host, MachineWorkload workload, SteppedClient client) {
        this.host = host;
        this.workload = workload;
        this.client = client;
        consumer = client.consumer(ConsumerConfig.builder().build());
    }

    boolean isWriting() {
        return writing != null;
    }

    void startWriting(SnapshotTask task, Defect defect) {
        try (task) {
            task.write(CHUNK_BYTES, unsent::add);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        if (defect == Defect.LOST_MANIFEST) {
            unsent.removeLast();
        } else if (defect == Defect.FLIPPED_BIT) {
            byte[] manifest = unsent.removeLast();
            byte[] chunk = unsent.getLast();
            chunk[chunk.length - 1] ^= 1;
            unsent.add(manifest);
        }
        writing = task;
    }

    /** Sends one record, or ends the snapshot once every send has an outcome. */
    void write() {
        SnapshotTask task = writing;
        if (task == null) {
            return;
        }
        if (!unsent.isEmpty()) {
            inFlight++;
            host.append(SNAPSHOTS, unsent.remove(), offset -> {
                inFlight--;
                if (offset >= 0) {
                    task.onAcknowledged(offset);
                }
            });
        } else if (inFlight == 0) {
            writing = null;
            SnapshotTask.Trim trim = task.trim();
            if (trim == null) {
                workload.reached("snapshot left incomplete");
            } else {
                host.append(COMMANDS, task.doneRecord(), offset -> {
                    if (offset >= 0 && trim.commands() > 0) {
                        trim(trim);
                    }
                });
            }
        }
    }

    private void trim(SnapshotTask.Trim trim) {
        var unused = client.deleteRecords(COMMANDS.topic(), 0, trim.commands())
                .thenCompose(start -> client.deleteRecords(SNAPSHOTS.topic(), 0, trim.snapshots()))
                .thenRun(() -> workload.reached("state machine topics trimmed"));
    }

    /** Continues to scan the topic. At its end, restores the newest usable snapshot, if any, and returns true. */
    boolean load(Replica replica, long logStart) {
        if (scanEnd == null || scanEnd.isCompletedExceptionally()) {
            consumer.assign(List.of(SNAPSHOTS));
            startScan(0);
            return false;
        }
        try {
            for (ConsumedRecord record : consumer.poll(Duration.ZERO)) {
                scanned.put(record.offset(), Objects.requireNonNull(record.value()));
            }
        } catch (OffsetOutOfRangeException trimmed) {
            startScan(trimmed.logStartOffset());
            return false;
        }
        if (!scanEnd.isDone() || consumer.position(SNAPSHOTS) < scanEnd.join()) {
            return false;
        }
        scanEnd = null;
        consumer.assign(List.of());
        restore(replica, logStart);
        return true;
    }

    private void startScan(long offset) {
        scanned.clear();
        consumer.seek(SNAPSHOTS, offset);
        scanEnd = host.barrier(SNAPSHOTS);
    }

    private void restore(Replica replica, long logStart) {
        SnapshotScan scan = new SnapshotScan();
        scanned.forEach(scan::accept);
        StoredSnapshot snapshot = scan.newest(logStart);
        if (scan.isNewestCorrupt()) {
            workload.reached("corrupt snapshot skipped");
        }
        if (snapshot == null) {
            // The first failure may be due to a trim during the scan.
            if (logStart == failedAtLogStart) {
                workload.report(new SimViolation("S-06", "no intact snapshot reaches the log: logStart=" + logStart));
            }
            failedAtLogStart = logStart;
            return;
        }
        workload.reached(
                replica.nextOffset() == 0 ? "new host restored a snapshot" : "lagging host restored a snapshot");
        try {
            replica.restore(
                    snapshot, scanned.tailMap(snapshot.firstChunk()).values().iterator()::next);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
