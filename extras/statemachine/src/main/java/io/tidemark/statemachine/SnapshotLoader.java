package io.tidemark.statemachine;

import io.tidemark.client.OffsetOutOfRangeException;
import io.tidemark.client.TidemarkException;
import io.tidemark.log.TopicPartition;
import io.tidemark.statemachine.core.Records;
import io.tidemark.statemachine.core.Replica;
import io.tidemark.statemachine.core.SnapshotScan;
import io.tidemark.statemachine.core.StoredSnapshot;
import io.tidemark.wire.ErrorCode;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One attempt to restore the newest usable snapshot: a pass that verifies, then a pass that streams. */
final class SnapshotLoader implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotLoader.class);
    private static final long PAUSE_NS = 500_000_000;

    /** Longer than a running host takes to replace a request. */
    private static final long SILENCE_MAX_NS = 10_000_000_000L;

    private final HostContext host;
    private final HostMonitor monitor;
    private final Runnable checkRunning;
    private final SnapshotReader reader;

    /** Kept because the application's {@code restore} may wrap or ignore it. */
    private @Nullable TidemarkException readFailure;

    SnapshotLoader(Host<?, ?> owner) {
        this.host = owner.context;
        this.monitor = owner.monitor;
        this.checkRunning = owner::checkRunning;
        this.reader = new SnapshotReader(host, checkRunning, () -> {});
    }

    /**
     * Restores a snapshot, unless there is none and the log is complete.
     *
     * @throws TidemarkException a retriable one, or {@link OffsetOutOfRangeException}, if another attempt may succeed
     */
    void load(Replica replica, Runnable beforeRestore) {
        // In this order: a trim follows the acknowledgement of the snapshot that allows it.
        final long logStart = reader.startOf(host.settings.commands());
        final SnapshotScan scan = reader.scan(0);
        final List<StoredSnapshot> usable = scan.from(logStart);
        if (scan.isNewestCorrupt()) {
            LOG.warn("state machine {} ignores its newest snapshot, which is corrupt", host.settings.name());
        }
        if (!usable.isEmpty()) {
            restoreAny(replica, usable, logStart, beforeRestore);
        } else if (logStart != reader.startOf(host.settings.commands())) {
            throw new TidemarkException(ErrorCode.OFFSET_NOT_AVAILABLE, "the log was trimmed during the search", null);
        } else if (logStart > 0 || replica.isRestoreIncomplete()) {
            restoreAny(replica, List.of(lastResort(awaitSnapshot(scan, logStart), logStart)), logStart, beforeRestore);
        }
    }

    /** Returns a doubtful snapshot, if neither the log nor another snapshot has the state. */
    private StoredSnapshot lastResort(SnapshotScan scan, long logStart) {
        if (!scan.from(logStart).isEmpty()) {
            throw new TidemarkException(ErrorCode.OFFSET_NOT_AVAILABLE, "a new snapshot has been written", null);
        }
        final StoredSnapshot doubtful = logStart > 0 ? scan.doubtfulFrom(logStart) : null;
        if (doubtful == null) {
            throw new IllegalStateException("no intact snapshot reaches the log: logStartOffset=" + logStart
                    + ", topic=" + host.settings.snapshots().topic() + "; keep the other hosts running until one has"
                    + " written a snapshot, and start this one again; if none runs, restore both topics from a backup");
        }
        LOG.warn(
                "state machine {} restores a snapshot without bytes, because no other reaches the log: offset={}; if"
                        + " the state was not empty there, stop the hosts and restore both topics from a backup",
                host.settings.name(),
                doubtful.offset());
        return doubtful;
    }

    /**
     * Requests a snapshot, waits for it while the topics show that another host is running, and returns the last scan.
     */
    private SnapshotScan awaitSnapshot(SnapshotScan first, long logStart) {
        final long requestOffsetMin = reader.endOf(host.settings.commands());
        // A running host takes over a request that stays unanswered.
        host.tryAppend(Records.snapshotRequest(host.id, host.newId()));
        host.setObstacle("waiting for another host to write a snapshot, because none that is intact reaches the log");
        LOG.warn("state machine {} is {}", host.settings.name(), host.obstacle);
        final long silenceNs = Math.min(SILENCE_MAX_NS, host.settings.timeout().toNanos());
        SnapshotScan scan = first;
        long commandsEnd = -1;
        long snapshotsEnd = -1;
        for (long grownNs = System.nanoTime(); System.nanoTime() - grownNs < silenceNs; ) {
            LockSupport.parkNanos(PAUSE_NS);
            checkRunning.run();
            final long commands = reader.endOf(host.settings.commands());
            final long snapshots = reader.endOf(host.settings.snapshots());
            scan = snapshots == snapshotsEnd ? scan : reader.scan(0);
            if (!scan.from(logStart).isEmpty() || scan.doubtfulFrom(requestOffsetMin) != null) {
                break;
            }
            grownNs = commands != commandsEnd || snapshots != snapshotsEnd ? System.nanoTime() : grownNs;
            commandsEnd = commands;
            snapshotsEnd = snapshots;
        }
        return scan;
    }

    private void restoreAny(Replica replica, List<StoredSnapshot> newestFirst, long logStart, Runnable beforeRestore) {
        requireCommandsReach(newestFirst.get(0).offset(), logStart);
        replica.requireVersion(newestFirst.get(0).version());
        beforeRestore.run();
        Exception first = null;
        for (StoredSnapshot snapshot : newestFirst) {
            try {
                restore(replica, snapshot);
                return;
            } catch (IOException | RuntimeException e) {
                if (readFailure != null) {
                    throw readFailure;
                }
                checkRunning.run();
                monitor.onSnapshotEnded(e);
                LOG.error(
                        "state machine {} cannot restore a snapshot, and uses an earlier one if there is one:"
                                + " offset={}; correct snapshot() or restore() before the next trim deletes that one",
                        host.settings.name(),
                        snapshot.offset(),
                        e);
                first = first == null ? e : first;
            }
        }
        final long offset = newestFirst.get(0).offset();
        throw new HostStoppedException(
                "the state machine stopped, because restore failed and no earlier snapshot is usable: name="
                        + host.settings.name() + ", offset=" + offset + ", cause=" + first + "; correct restore()"
                        + (logStart > 0
                                ? ", or call snapshot() on a running host"
                                : ", or delete the records of "
                                        + host.settings.snapshots().topic() + " to replay the whole log"),
                offset,
                first,
                false);
    }

    /**
     * A snapshot's request is a record of the commands topic. If that topic ends at 100 and the snapshot is at 150, the
     * topic is from an earlier point. An earlier snapshot is no way out: when new commands have passed 150, the next
     * host would start from the state that the lost commands had made.
     */
    private void requireCommandsReach(long offset, long logStart) {
        final TopicPartition commands = host.settings.commands();
        if (offset < reader.endOf(commands)) {
            return;
        }
        final long end = reader.confirmedEndOf(commands);
        if (offset >= end) {
            final String snapshots = host.settings.snapshots().topic();
            throw new HostStoppedException(
                    "the state machine stopped, because its snapshot is newer than its commands: name="
                            + host.settings.name() + ", snapshotOffset=" + offset + ", commandsEnd=" + end
                            + "; stop all hosts, delete the topics " + commands.topic() + " and " + snapshots
                            + " if a backup has them, and restore both from one point. If you have just done that,"
                            + " choose an earlier point"
                            + (logStart > 0
                                    ? ""
                                    : ". To continue without the later commands, delete only " + snapshots),
                    end,
                    null,
                    false);
        }
    }

    private void restore(Replica replica, StoredSnapshot snapshot) throws IOException {
        reader.seek(snapshot.firstChunk());
        replica.restore(snapshot, this::nextValue);
        LOG.info(
                "state machine {} restored a snapshot: offset={}, bytes={}",
                host.settings.name(),
                snapshot.offset(),
                snapshot.size());
    }

    private byte[] nextValue() {
        try {
            return reader.nextValue();
        } catch (TidemarkException e) {
            readFailure = e;
            throw e;
        }
    }

    @Override
    public void close() {
        reader.close();
    }
}
