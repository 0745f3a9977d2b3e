package io.tidemark.log.store;

import io.tidemark.log.Log;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.core.LogStartChange;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.recovery.OffsetCheckpoint;
import io.tidemark.log.recovery.SealedOffsets;
import io.tidemark.log.recovery.StoreState;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.agrona.concurrent.NanoClock;

/**
 * The offsets that a data folder notes beside its logs: recovery points, high watermarks and log starts, each kind in
 * files of its own. Any thread: the monitor is held while a file is written, because each is replaced as a whole and a
 * second writer would bring back what the first one changed. What is lowered is lowered in the files first, so that
 * they never say more than what is known here.
 */
public final class OffsetCheckpoints {
    private final Path directory;
    private final SealedOffsets recoveryFiles;
    private final OffsetCheckpoint highWatermarkFile;
    private final SealedOffsets logStartFiles;
    private final long intervalNs;
    private final NanoClock clock;
    private final Map<TopicPartition, Long> recoveryPoints;
    private final Map<TopicPartition, Long> highWatermarks;
    private final Map<TopicPartition, Long> logStarts;
    /** Logs that are gone, while the files may still have marks of them. */
    private final Set<TopicPartition> forgotten = new HashSet<>();

    private final boolean areRecoveryPointsLost;
    /** Whether the files say what is known here. */
    private boolean arePointsWritten;

    private boolean areStartsWritten;
    private boolean isRunning;
    private long lastWriteNs;
    private long lastNamesNs;

    /**
     * Reads the files of a folder.
     *
     * @param fileSystem that holds it
     * @param directory the folder
     * @param state what was seen in the folder's life
     * @param intervalNs least time between two writings of recovery points
     * @param clock monotonic
     * @throws IOException when a file cannot be read
     */
    OffsetCheckpoints(FileSystem fileSystem, Path directory, StoreState state, long intervalNs, NanoClock clock)
            throws IOException {
        this.directory = directory;
        this.recoveryFiles = new SealedOffsets(
                fileSystem, directory, "tidemark.recovery-points", "recovery-point-offset-checkpoint");
        this.highWatermarkFile = new OffsetCheckpoint(fileSystem, directory.resolve("replication-offset-checkpoint"));
        this.logStartFiles =
                new SealedOffsets(fileSystem, directory, "tidemark.log-starts", "log-start-offset-checkpoint");
        this.intervalNs = intervalNs;
        this.clock = clock;
        // A version that did not count its runs wrote Kafka's file only, and ours may be older than its last run.
        final Map<TopicPartition, Long> sealed = state.run() == StoreState.NO_RUN ? null : recoveryFiles.read();
        final Map<TopicPartition, Long> points = sealed != null ? sealed : recoveryFiles.readKafkas();
        this.areRecoveryPointsLost = points == null;
        this.recoveryPoints = points == null ? new HashMap<>() : points;
        this.arePointsWritten = recoveryFiles.areWritten(recoveryPoints);
        this.highWatermarks = highWatermarkFile.read();
        this.logStarts = readLogStarts(!state.equals(StoreState.NEW));
        this.areStartsWritten = logStartFiles.areWritten(logStarts);
        this.lastWriteNs = clock.nanoTime() - intervalNs;
        this.lastNamesNs = lastWriteNs;
    }

    /** Kafka's file alone proves nothing in a folder that Tidemark used before. */
    private Map<TopicPartition, Long> readLogStarts(boolean wasOurs) throws IOException {
        final Map<TopicPartition, Long> sealed = logStartFiles.read();
        final Map<TopicPartition, Long> starts = sealed != null || wasOurs ? sealed : logStartFiles.readKafkas();
        return starts == null ? new HashMap<>() : starts;
    }

    /**
     * Whether there were recovery points, and no file says them any more: what was forced cannot be told from what was
     * not.
     *
     * @return false also for a new folder
     */
    boolean areRecoveryPointsLost() {
        return areRecoveryPointsLost;
    }

    /**
     * The logs that had records which were forced and not deleted.
     *
     * @return names
     */
    synchronized List<TopicPartition> withRecords() {
        return recoveryPoints.keySet().stream()
                .filter(partition -> recoveryPoint(partition) > logStart(partition))
                .toList();
    }

    /**
     * The logs that were there when the recovery points were written, with or without records.
     *
     * @return names
     */
    synchronized List<TopicPartition> noted() {
        return List.copyOf(recoveryPoints.keySet());
    }

    /**
     * Makes the files with a checksum say what was read from others, if they do not: before the state says that the
     * folder is ours, since from then on they are believed.
     *
     * @throws IOException when it may not be durable
     */
    public synchronized void beginRun() throws IOException {
        writeWhatIsLate();
        isRunning = true;
    }

    private void writeWhatIsLate() throws IOException {
        if (!arePointsWritten) {
            arePointsWritten = recoveryFiles.write(recoveryPoints);
        }
        if (!areStartsWritten) {
            areStartsWritten = logStartFiles.write(logStarts);
        }
    }

    /**
     * Writes what is known at the end of a run.
     *
     * @param existing partitions whose folders are there
     * @throws IOException when it may not be durable
     */
    synchronized void endRun(List<TopicPartition> existing) throws IOException {
        recoveryPoints.keySet().retainAll(new HashSet<>(existing));
        arePointsWritten = false;
        areStartsWritten &= !logStarts.keySet().retainAll(new HashSet<>(existing));
        writeWhatIsLate();
        if (!arePointsWritten || !areStartsWritten) {
            throw new IOException(
                    "checkpoints for Kafka's tools cannot be written: folder=" + directory
                            + "; the next start recovers all logs",
                    arePointsWritten ? logStartFiles.failure() : recoveryFiles.failure());
        }
    }

    /**
     * Notes the end of what a log has forced, and with it that there is such a log; the file says it later.
     *
     * @param log that was opened or closed
     */
    synchronized void noteRecoveryPoint(Log log) {
        arePointsWritten &= recoveryPoints.put(log.partition(), log.flushedOffset()) != null;
    }

    /**
     * End of what is durable.
     *
     * @param partition names the log
     * @return an offset, 0 when nothing is known
     */
    synchronized long recoveryPoint(TopicPartition partition) {
        return recoveryPoints.getOrDefault(partition, 0L);
    }

    /**
     * Lowers a recovery point durably, if it is above an offset.
     *
     * @param partition names the log
     * @param offset greatest allowed
     * @throws IOException when it may not be durable
     */
    synchronized void lowerRecoveryPoint(TopicPartition partition, long offset) throws IOException {
        if (recoveryPoint(partition) > offset) {
            writeRecoveryPoint(partition, offset);
        }
    }

    /** Sets a recovery point durably. */
    synchronized void writeRecoveryPoint(TopicPartition partition, long offset) throws IOException {
        if (recoveryPoint(partition) != offset) {
            final Map<TopicPartition, Long> next = new HashMap<>(recoveryPoints);
            next.put(partition, offset);
            arePointsWritten = recoveryFiles.write(next);
            recoveryPoints.put(partition, offset);
        }
    }

    /**
     * Advances the recovery points, not more often than configured, and writes what found no space before. On a full
     * disk the files stay as they are, which is not wrong.
     *
     * @param open the logs that are open; one that was closed before may be open again, and shorter
     * @return 1 when a file was written, else 0
     * @throws IOException when it may not be durable
     */
    synchronized int writeRecoveryPoints(OpenLogs open) throws IOException {
        final long now = clock.nanoTime();
        if (now - lastWriteNs < intervalNs) {
            return 0;
        }
        boolean hasMoved = !areStartsWritten;
        final List<Log> logs = open.all();
        for (int i = 0; i < logs.size(); i++) {
            final Log log = logs.get(i);
            // Read under the monitor: a truncation lowers the flushed offset first and then comes here to lower ours.
            final long flushed = log.flushedOffset();
            final Long before = recoveryPoints.get(log.partition());
            if (before == null || before != flushed) {
                recoveryPoints.put(log.partition(), flushed);
                arePointsWritten = false;
                hasMoved = true;
            }
        }
        // A write that only names new logs must not put off the one that says how much of them was forced.
        final boolean isDue = hasMoved || now - lastNamesNs >= intervalNs;
        if (!isRunning || !isDue || (arePointsWritten && areStartsWritten)) {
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

    /**
     * Where a log was told to begin.
     *
     * @param partition names the log
     * @return an offset, 0 when nothing is noted
     */
    synchronized long logStart(TopicPartition partition) {
        return logStarts.getOrDefault(partition, 0L);
    }

    /**
     * Lowers a noted log start durably because its log is truncated.
     *
     * @param partition names the log
     * @param endOffset new end of the log; nothing happens unless the noted start is above it
     * @param startOffset new start
     * @throws IOException when it may not be durable
     */
    synchronized void lowerLogStart(TopicPartition partition, long endOffset, long startOffset) throws IOException {
        if (logStart(partition) > endOffset) {
            writeLogStarts(Map.of(partition, startOffset));
        }
    }

    /**
     * Raises log starts durably.
     *
     * @param changes new starts; those of logs that were truncated meanwhile are left out
     * @throws IOException when they may not be durable
     */
    synchronized void raiseLogStarts(List<LogStartChange> changes) throws IOException {
        final Map<TopicPartition, Long> raised = raisedBy(changes);
        if (!raised.isEmpty()) {
            writeLogStarts(raised);
        }
    }

    /**
     * Raises log starts that the segments will tell too; the files say them when there is space again.
     *
     * @param changes new starts; those of logs that were truncated meanwhile are left out
     */
    synchronized void raiseLogStartsLater(List<LogStartChange> changes) {
        logStarts.putAll(raisedBy(changes));
        areStartsWritten = false;
    }

    private Map<TopicPartition, Long> raisedBy(List<LogStartChange> changes) {
        final Map<TopicPartition, Long> raised = new HashMap<>();
        for (final LogStartChange change : changes) {
            // Looked at under the monitor: a truncation counts itself first and then comes here to lower the start.
            final TopicPartition partition = change.log().partition();
            if (change.isCurrent() && change.startOffset() > logStart(partition)) {
                raised.put(partition, change.startOffset());
            }
        }
        return raised;
    }

    private void writeLogStarts(Map<TopicPartition, Long> changed) throws IOException {
        final Map<TopicPartition, Long> next = new HashMap<>(logStarts);
        next.putAll(changed);
        next.values().removeIf(start -> start == 0);
        areStartsWritten = logStartFiles.write(next);
        logStarts.clear();
        logStarts.putAll(next);
    }

    /**
     * Forgets what was noted about a log that is gone. What the files say about it is harmless until a log of the same
     * name is made, or the last trace of its folder goes: see {@link #writeForgotten()}.
     *
     * @param partition names the log
     */
    synchronized void forget(TopicPartition partition) {
        boolean isNoted = recoveryPoints.remove(partition) != null;
        arePointsWritten &= !isNoted;
        isNoted |= highWatermarks.remove(partition) != null;
        isNoted |= logStarts.remove(partition) != null;
        if (isNoted) {
            forgotten.add(partition);
        }
    }

    /**
     * Forgets logs that are gone.
     *
     * @param existing logs that are not
     */
    synchronized void forgetAllBut(List<TopicPartition> existing) {
        final Set<TopicPartition> gone = new HashSet<>(recoveryPoints.keySet());
        gone.addAll(highWatermarks.keySet());
        gone.addAll(logStarts.keySet());
        existing.forEach(gone::remove);
        gone.forEach(this::forget);
    }

    /**
     * Forgets durably what was noted about an earlier log of the name, before a new one is made: its marks would be
     * taken for the new one's. One writing does it for all logs that were forgotten since the last one.
     *
     * @param partition names the log
     * @throws IOException when it may not be durable
     */
    synchronized void beginAgain(TopicPartition partition) throws IOException {
        forget(partition);
        if (forgotten.contains(partition)) {
            writeForgotten();
        }
    }

    /**
     * Has the files say nothing any more of logs that are gone. To be called before the last trace of a folder goes: a
     * start that finds a recovery point without a folder takes it that somebody else has deleted the log.
     *
     * @throws IOException when it may not be durable
     */
    synchronized void writeForgotten() throws IOException {
        if (!forgotten.isEmpty()) {
            arePointsWritten = recoveryFiles.write(recoveryPoints);
            highWatermarkFile.write(highWatermarks);
            areStartsWritten = logStartFiles.write(logStarts);
            forgotten.clear();
        }
    }

    /**
     * The high watermark that was checkpointed last.
     *
     * @param partition names the log
     * @return an offset, 0 when there is none
     */
    public synchronized long highWatermark(TopicPartition partition) {
        return highWatermarks.getOrDefault(partition, 0L);
    }

    /**
     * Lowers the note of a high watermark durably, if it is above an offset.
     *
     * @param partition names the log
     * @param offset greatest allowed
     * @throws IOException when it may not be durable
     */
    synchronized void lowerHighWatermark(TopicPartition partition, long offset) throws IOException {
        if (highWatermark(partition) > offset) {
            final Map<TopicPartition, Long> next = new HashMap<>(highWatermarks);
            next.put(partition, offset);
            highWatermarkFile.write(next);
            highWatermarks.put(partition, offset);
        }
    }

    /**
     * Replaces high watermarks durably and keeps the others.
     *
     * @param known gives offsets by partition; asked under the monitor, so that one that was lowered for a truncation
     *     is not raised again
     * @param existing partitions whose folders are there; entries of others go
     * @throws IOException when they may not be durable
     */
    public synchronized void writeHighWatermarks(
            Supplier<Map<TopicPartition, Long>> known, List<TopicPartition> existing) throws IOException {
        final Map<TopicPartition, Long> offsets = known.get();
        for (final Map.Entry<TopicPartition, Long> entry : offsets.entrySet()) {
            if (entry.getValue() < 0) {
                throw new IllegalArgumentException("high watermark is negative: log=" + entry.getKey()
                        + ", highWatermark=" + entry.getValue() + "; offsets count from 0");
            }
        }
        final Map<TopicPartition, Long> next = new HashMap<>(highWatermarks);
        next.keySet().retainAll(new HashSet<>(existing));
        next.putAll(offsets);
        try {
            highWatermarkFile.write(next);
        } catch (final NoSpaceException e) {
            // The file is the old one as a whole.
            throw e;
        } catch (final IOException e) {
            // It may be the new one: whoever truncates a log has to lower what that says.
            next.forEach((partition, offset) -> highWatermarks.merge(partition, offset, Math::max));
            throw e;
        }
        highWatermarks.clear();
        highWatermarks.putAll(next);
    }
}
