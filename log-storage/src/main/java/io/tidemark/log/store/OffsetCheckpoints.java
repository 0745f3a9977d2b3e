package io.tidemark.log.store;

import io.tidemark.log.TopicPartition;
import io.tidemark.log.checkpoint.LowerBounds;
import io.tidemark.log.checkpoint.LowerBounds.Bound;
import io.tidemark.log.checkpoint.OffsetCheckpoint;
import io.tidemark.log.checkpoint.OffsetTable;
import io.tidemark.log.checkpoint.SealedOffsets;
import io.tidemark.log.checkpoint.SmallFile;
import io.tidemark.log.checkpoint.StoreState;
import io.tidemark.log.core.OpenLog;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.io.internal.Warnings;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.state.LogStartChange;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.agrona.concurrent.NanoClock;

/**
 * The recovery point, high watermark and log start checkpoints of a data directory. Thread-safe: files are replaced
 * whole under the monitor, to avoid lost updates. See {@link OffsetTable} for how a file may differ.
 */
public final class OffsetCheckpoints {
    /** With this pause, the bytes per second that removals of logs write do not grow with the store. */
    private static final long PAUSE_NS_PER_LOG = 1_000_000;

    private final Path directory;
    private final SealedOffsets recoveryFiles;
    private final SealedOffsets logStartFiles;
    private final OffsetTable recoveryPoints;
    private final OffsetTable highWatermarks;
    private final OffsetTable logStarts;
    private final List<OffsetTable> tables;
    private final long intervalNs;
    private final NanoClock clock;
    private final boolean areRecoveryPointsLost;
    private final boolean hasOwnRecoveryPoints;
    /** The ends of the logs that are in {@link #lowerToRecoveredEnd}. */
    private final Map<TopicPartition, Long> recoveredEnds = new ConcurrentHashMap<>();

    private boolean isRunning;
    private long lastWriteNs;
    private long lastNamesNs;
    private long lastForgottenNs;

    OffsetCheckpoints(FileSystem fileSystem, Path directory, StoreState state, long intervalNs, NanoClock clock)
            throws IOException {
        this.directory = directory;
        this.recoveryFiles = SealedOffsets.recoveryPoints(fileSystem, directory);
        this.logStartFiles = SealedOffsets.logStarts(fileSystem, directory);
        this.intervalNs = intervalNs;
        this.clock = clock;
        // A version that did not count its runs wrote only Kafka's file, so the sealed one may be stale.
        final Map<TopicPartition, Long> sealed = state.run() == StoreState.NO_RUN ? null : recoveryFiles.read();
        final Map<TopicPartition, Long> found = sealed != null ? sealed : recoveryFiles.readKafkaFile();
        this.areRecoveryPointsLost = found == null;
        this.hasOwnRecoveryPoints = fileSystem.exists(recoveryFiles.path());
        final Map<TopicPartition, Long> points = found == null ? new HashMap<>() : found;
        this.recoveryPoints = new OffsetTable(points, recoveryFiles.areWritten(points), recoveryFiles::write);
        final Path marksFile = LogFile.HIGH_WATERMARKS.in(directory);
        final Map<TopicPartition, Long> marks = OffsetCheckpoint.read(fileSystem, marksFile);
        this.highWatermarks = new OffsetTable(marks == null ? new HashMap<>() : marks, false, next -> {
            SmallFile.replace(fileSystem, marksFile, OffsetCheckpoint.encode(next));
            return true;
        });
        final Map<TopicPartition, Long> starts = readLogStarts(fileSystem, !state.equals(StoreState.NEW));
        this.logStarts = new OffsetTable(starts, logStartFiles.areWritten(starts), next -> {
            next.values().removeIf(start -> start == 0);
            return logStartFiles.write(next);
        });
        this.tables = List.of(recoveryPoints, highWatermarks, logStarts);
        this.lastWriteNs = clock.nanoTime() - intervalNs;
        this.lastNamesNs = lastWriteNs;
        this.lastForgottenNs = lastWriteNs;
    }

    /**
     * Kafka's file alone verifies nothing in a directory that Tidemark used before. It replaces a sealed file that is
     * corrupt, and one that is missing or stale where a log's own bounds agree.
     */
    private Map<TopicPartition, Long> readLogStarts(FileSystem fileSystem, boolean wasOurs) throws IOException {
        final Map<TopicPartition, Long> sealed = logStartFiles.read();
        final Map<TopicPartition, Long> starts = sealed == null ? new HashMap<>() : sealed;
        final boolean isCorrupt = sealed == null && fileSystem.exists(logStartFiles.path());
        final Map<TopicPartition, Long> copy;
        try {
            copy = Objects.requireNonNullElse(logStartFiles.readKafkaFile(), Map.of());
        } catch (final IOException e) {
            if (sealed == null && !wasOurs) {
                throw e;
            }
            return starts;
        }
        if (sealed == null && !wasOurs) {
            return new HashMap<>(copy);
        }
        boolean isRebuilt = isCorrupt;
        for (final Map.Entry<TopicPartition, Long> entry : copy.entrySet()) {
            if (entry.getValue() > starts.getOrDefault(entry.getKey(), 0L)) {
                final LowerBounds bounds = LowerBounds.read(
                        fileSystem, directory.resolve(entry.getKey().toString()));
                if (bounds.wasFound() ? bounds.get(Bound.LOG_START) == entry.getValue() : isCorrupt) {
                    starts.put(entry.getKey(), entry.getValue());
                    isRebuilt = true;
                }
            }
        }
        if (isRebuilt) {
            Warnings.ofLog("the log start checkpoint is corrupt, missing or stale, and is rebuilt from its copy: file="
                    + logStartFiles.path());
        }
        return starts;
    }

    /** Whether any run has checkpointed recovery points here. */
    boolean hasOwnRecoveryPoints() {
        return hasOwnRecoveryPoints;
    }

    /** Whether the recovery point checkpoint was lost, so that flushed data cannot be identified. */
    boolean areRecoveryPointsLost() {
        return areRecoveryPointsLost;
    }

    /** Returns the logs that have flushed records, or if {@code countsDeleted}, ever had any. */
    synchronized List<TopicPartition> withRecords(boolean countsDeleted) {
        return checkpointed().stream()
                .filter(partition -> recoveryPoint(partition) > (countsDeleted ? 0 : logStart(partition)))
                .toList();
    }

    synchronized boolean isCheckpointed(TopicPartition partition) {
        return recoveryPoints.has(partition);
    }

    /** Durably replaces what is stored under a log's name with what the log's own directory says. */
    synchronized void adopt(TopicPartition partition, long recoveryPoint, long startOffset) throws IOException {
        // The bounds file has the flushed offset, so a higher recovery point can wait for the next checkpoint.
        recoveryPoints.lower(partition, recoveryPoint, recoveryPoint);
        if (logStart(partition) != startOffset || !logStarts.isWritten()) {
            logStarts.set(Map.of(partition, startOffset));
        }
    }

    synchronized List<TopicPartition> checkpointed() {
        return recoveryPoints.partitions();
    }

    /** Updates the checksummed files. Must precede writing the store state, which makes them authoritative. */
    public synchronized void beginRun() throws IOException {
        writeWhatIsLate();
        isRunning = true;
    }

    private void writeWhatIsLate() throws IOException {
        recoveryPoints.writeIfLate();
        logStarts.writeIfLate();
    }

    synchronized void endRun(List<TopicPartition> existing) throws IOException {
        forgetAllBut(existing);
        recoveryPoints.distrustFile();
        writeWhatIsLate();
        if (!recoveryPoints.isWritten() || !logStarts.isWritten()) {
            throw new IOException(
                    "checkpoints for Kafka's tools cannot be written: directory=" + directory
                            + "; the next start recovers all logs",
                    recoveryPoints.isWritten() ? logStartFiles.failure() : recoveryFiles.failure());
        }
    }

    /** Records a log and its flushed offset in memory, for the next checkpoint. */
    synchronized void updateRecoveryPoint(OpenLog log) {
        recoveryPoints.setLater(log.partition(), log.flushedOffset());
    }

    /** Returns the recovery point, or 0 if unknown. */
    synchronized long recoveryPoint(TopicPartition partition) {
        return recoveryPoints.get(partition);
    }

    /** Durably lowers the recovery point of a log and then its high watermark, each if it is above the given one. */
    synchronized void lowerEnd(TopicPartition partition, long recoveryPoint, long highWatermark) throws IOException {
        recoveryPoints.lower(partition, recoveryPoint, recoveryPoint);
        highWatermarks.lower(partition, highWatermark, highWatermark);
    }

    /**
     * Like {@link #lowerEnd}. After a power failure most replicas end below their high watermarks, so the logs that
     * are recovered in parallel share a write.
     */
    void lowerToRecoveredEnd(TopicPartition partition, long end) throws IOException {
        recoveredEnds.put(partition, end);
        synchronized (this) {
            try {
                recoveryPoints.lower(partition, end, end);
                if (highWatermark(partition) > end) {
                    final Map<TopicPartition, Long> lowered = new HashMap<>(recoveredEnds);
                    lowered.entrySet().removeIf(log -> log.getValue() >= highWatermark(log.getKey()));
                    highWatermarks.set(lowered);
                }
                highWatermarks.lower(partition, end, end);
            } finally {
                recoveredEnds.remove(partition);
            }
        }
    }

    /** Sets a recovery point durably. */
    synchronized void writeRecoveryPoint(TopicPartition partition, long offset) throws IOException {
        if (recoveryPoint(partition) != offset) {
            recoveryPoints.set(Map.of(partition, offset));
        }
    }

    /**
     * Writes recovery points at the configured interval and retries deferred writes. A full disk leaves the old, still
     * valid files. Returns 1 if a file was written.
     */
    synchronized int writeRecoveryPoints(OpenLogs open) throws IOException {
        final long now = clock.nanoTime();
        if (now - lastWriteNs < intervalNs) {
            return 0;
        }
        boolean hasMoved = !logStarts.isWritten();
        final List<OpenLog> logs = open.all();
        for (int i = 0; i < logs.size(); i++) {
            final OpenLog log = logs.get(i);
            // Read under the monitor: a truncation lowers the flushed offset first and then the recovery point.
            final long flushed = log.flushedOffset();
            hasMoved |= recoveryPoints.setLater(log.partition(), flushed);
        }
        // A write that only adds logs must not delay the one that advances their recovery points.
        final boolean isDue = hasMoved || (now - lastNamesNs >= intervalNs && !recoveryPoints.isWritten());
        if (!isRunning || !isDue) {
            return 0;
        }
        lastWriteNs = hasMoved ? now : lastWriteNs;
        lastNamesNs = now;
        try {
            writeWhatIsLate();
            return 1;
        } catch (final NoSpaceException e) {
            return 0;
        }
    }

    /** Returns the checkpointed log start, or 0 if unknown. */
    synchronized long logStart(TopicPartition partition) {
        return logStarts.get(partition);
    }

    /** Lowers a recorded log start durably because its log is truncated. */
    synchronized void lowerLogStart(TopicPartition partition, long endOffset, long startOffset) throws IOException {
        logStarts.lower(partition, endOffset, startOffset);
    }

    /** Raises log starts durably. */
    synchronized void raiseLogStarts(Collection<LogStartChange> changes) throws IOException {
        final Map<TopicPartition, Long> raised = raisedBy(changes);
        if (!raised.isEmpty()) {
            logStarts.set(raised);
        }
    }

    /** Raises log starts at segment boundaries in memory. They are written when there is space. */
    synchronized void raiseLogStartsLater(Collection<LogStartChange> changes) {
        raisedBy(changes).forEach(logStarts::setLater);
    }

    /** Raises a log start that the log's bounds file has stored. The next checkpoint includes it. */
    synchronized void raiseLogStartLater(TopicPartition partition, long offset) {
        if (offset > logStart(partition)) {
            logStarts.setLater(partition, offset);
        }
    }

    /** Whether a release up to 0.9 may have stored deletions only in the bounds files. */
    synchronized boolean hasManyLogStarts() {
        return logStarts.size() >= SealedOffsets.MANY_LOGS;
    }

    private Map<TopicPartition, Long> raisedBy(Collection<LogStartChange> changes) {
        final Map<TopicPartition, Long> raised = new HashMap<>();
        for (final LogStartChange change : changes) {
            // Checked under the monitor: a truncation increments its count before lowering the start.
            if (change.isCurrent() && change.startOffset() > logStart(change.partition())) {
                raised.put(change.partition(), change.startOffset());
            }
        }
        return raised;
    }

    /** Drops a log's entries in memory only; see {@link #writeForgotten()}. */
    synchronized void forget(TopicPartition partition) {
        tables.forEach(table -> table.forget(partition));
    }

    synchronized void forgetAllBut(List<TopicPartition> existing) {
        tables.forEach(table -> table.forgetAllBut(existing));
    }

    /** Durably drops the entries of a removed log before a new log reuses its name. */
    synchronized void beginAgain(TopicPartition partition) throws IOException {
        forget(partition);
        for (final OffsetTable table : tables) {
            table.lower(partition, 0, 0);
        }
    }

    /**
     * Durably drops the entries of removed logs. Call before deleting a renamed directory, because startup treats a
     * recovery point without a directory as data loss.
     *
     * @return false if a large store has done this lately, and waits for more removals to share the write
     */
    synchronized boolean writeForgotten() throws IOException {
        final long now = clock.nanoTime();
        final int logs = recoveryPoints.size();
        if (tables.stream().noneMatch(OffsetTable::mayBeAhead)) {
            return true;
        }
        if (logs >= SealedOffsets.MANY_LOGS && now - lastForgottenNs < Math.min(intervalNs, logs * PAUSE_NS_PER_LOG)) {
            return false;
        }
        for (final OffsetTable table : tables) {
            if (table.mayBeAhead()) {
                table.writeIfLate();
            }
        }
        lastForgottenNs = clock.nanoTime();
        return true;
    }

    /** Returns the high watermark that was checkpointed last, or 0 if there is none. */
    public synchronized long highWatermark(TopicPartition partition) {
        return highWatermarks.get(partition);
    }

    /**
     * Durably updates high watermarks and drops those of missing logs. The supplier is called under the monitor, so
     * that a value lowered for a truncation is not restored.
     */
    public synchronized void writeHighWatermarks(Supplier<Map<TopicPartition, Long>> known, LogDirectories directories)
            throws IOException {
        final Map<TopicPartition, Long> offsets = known.get();
        for (final Map.Entry<TopicPartition, Long> entry : offsets.entrySet()) {
            if (entry.getValue() < 0) {
                throw new IllegalArgumentException("high watermark is negative: log=" + entry.getKey()
                        + ", highWatermark=" + entry.getValue() + "; offsets count from 0");
            }
        }
        if (!offsets.keySet().containsAll(highWatermarks.partitions())) {
            highWatermarks.forgetAllBut(directories.existing());
        }
        try {
            highWatermarks.set(offsets);
        } catch (final NoSpaceException oldFileIsIntact) {
            throw oldFileIsIntact;
        } catch (final IOException e) {
            // The new file may be in place, and a truncation keeps as much of its values as it can.
            offsets.forEach((log, offset) -> highWatermarks.setLater(log, Math.max(offset, highWatermark(log))));
            throw e;
        }
    }
}
