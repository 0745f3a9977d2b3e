package io.tidemark.backup.internal;

import io.tidemark.backup.BackupException;
import io.tidemark.log.BatchBuilder;
import io.tidemark.log.CleanupPolicy;
import io.tidemark.log.CorruptLogException;
import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogStoreConfig;
import io.tidemark.log.OnCorruption;
import io.tidemark.log.RemoteLog;
import io.tidemark.log.RemoteStatus;
import io.tidemark.log.RemoteStoreException;
import io.tidemark.log.RemoteSummary;
import io.tidemark.log.StorageException;
import io.tidemark.log.WriterFencedException;
import io.tidemark.log.archive.upload.Audit;
import io.tidemark.log.archive.upload.RestoreCheck;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.io.internal.StoreLocation;
import io.tidemark.log.memory.Buffers;
import io.tidemark.log.memory.NativeMemory;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.agrona.DirectBuffer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The writer's side of a cluster's journal, which is a standalone log whose archive is the backup. Opening it fences
 * the previous writer. The names of the log's reader positions hold two numbers that others read from the manifest.
 */
final class Journal implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Journal.class);

    /** Followed by the milliseconds for which others leave the journal alone after each change of its manifest. */
    private static final String LEASE = "lease-";

    /** Followed by the time of the oldest point that has not expired. */
    private static final String FIRST_POINT = "first-point-";

    private static final int SEGMENT_BYTES = 32 << 20;
    private static final int BATCH_BYTES_MAX = 16 << 20;
    private static final int BUILDER_BYTES = 1 << 20;
    private static final int BATCH_OVERHEAD_BYTES = 256;
    private static final long LOCAL_BYTES_MAX = 192L << 20;
    private static final long WINDOW_BYTES_MIN = 1 << 20;
    private static final long WINDOW_BYTES_MAX = 64 << 20;
    private static final long QUICK_UPLOAD_NS = TimeUnit.SECONDS.toNanos(2);
    private static final Duration WAIT_MAX = Duration.ofSeconds(30);

    private final String location;
    private final WorkDirectory directory;
    private final Log log;
    private final NativeMemory memory = NativeMemory.allocate(BUILDER_BYTES);
    private final BatchBuilder builder = new BatchBuilder(memory.bytes());
    private final Duration failureWait;
    private volatile boolean isClosing;
    private boolean hasUnlocatedDamage;
    private long waitingBytes;
    private long windowBytes = WINDOW_BYTES_MIN;

    private Journal(String location, WorkDirectory directory, Log log, boolean isDamaged, WriterSettings settings) {
        this.location = location;
        this.directory = directory;
        this.log = log;
        this.hasUnlocatedDamage = isDamaged;
        this.failureWait = settings.interval().compareTo(WAIT_MAX) < 0 ? settings.interval() : WAIT_MAX;
    }

    /** Takes the journal over, or creates it. */
    static Journal open(BackupStore store, String clusterId, WriterSettings settings) {
        final String location = store.journalOf(clusterId);
        final WorkDirectory directory = new WorkDirectory(settings.workDirectory());
        Log log = null;
        try (RemoteLog archive = RemoteLog.open(location).onCorruption(OnCorruption.SALVAGE)) {
            final boolean isDamaged = store.hasJournal(clusterId)
                    && archive.restore(directory.logDirectory()).lostOffsets() > 0;
            log = Log.openShared(directory.logDirectory(), configOf(location), storeConfig());
            final Journal journal = new Journal(location, directory, log, isDamaged, settings);
            log.onRemoteMessage(journal::onMessage);
            journal.setNumber(LEASE, settings.leaseMs());
            return journal;
        } catch (RuntimeException | Error e) {
            try (directory) {
                if (log != null) {
                    log.close();
                }
            }
            throw e;
        }
    }

    private static LogConfig configOf(String location) {
        return LogConfig.builder()
                .remote(location)
                .cleanupPolicy(CleanupPolicy.NONE)
                .segmentBytes(SEGMENT_BYTES)
                .batchBytesMax(BATCH_BYTES_MAX)
                .localRetentionBytes(0)
                .remoteCacheBytes(BATCH_BYTES_MAX)
                .remoteGracePeriod(Duration.ZERO)
                .build();
    }

    private static LogStoreConfig storeConfig() {
        return LogStoreConfig.builder()
                .bytesMax(LOCAL_BYTES_MAX)
                .retentionInterval(Duration.ofSeconds(5))
                .build();
    }

    /** The writer reports outages and fences itself, because the log's advice is not for a backup. */
    private void onMessage(Level level, String message) {
        if (level == Level.WARNING && !isClosing && log.remoteStatus().state() == RemoteStatus.State.ACTIVE) {
            LOG.warn("the backup's store has a problem: {}", message.split(";", 2)[0]);
        } else {
            LOG.debug("the backup's log reports: {}", message);
        }
    }

    /** Returns whether a writer has the journal, and has changed it recently. */
    static boolean isLeased(RemoteSummary summary, long nowMs) {
        // With a clock that is far off, taking over is better than waiting for ever.
        return Math.abs(nowMs - summary.updated().toEpochMilli()) < number(summary.positions(), LEASE, 0);
    }

    static long firstPointMs(Map<String, Long> positions, long otherwise) {
        return number(positions, FIRST_POINT, otherwise);
    }

    private static long number(Map<String, Long> positions, String prefix, long otherwise) {
        return positions.keySet().stream()
                .filter(name -> name.startsWith(prefix))
                .mapToLong(name -> Long.parseLong(name.substring(prefix.length())))
                .max()
                .orElse(otherwise);
    }

    private void setNumber(String prefix, long value) {
        log.positions().commit(prefix + value, 0);
        deleteNumbers(prefix, prefix + value);
    }

    private void deleteNumbers(String prefix, String except) {
        for (String name : log.positions().all().keySet()) {
            if (name.startsWith(prefix) && !name.equals(except)) {
                log.positions().delete(name);
            }
        }
    }

    long endOffset() {
        return log.logEndOffset();
    }

    /** Appends a chunk, without waiting for the store. {@link #limitBacklog} must follow. */
    void appendChunk(long lastPoint, RecordKey.Chunk chunk, DirectBuffer batches) throws InterruptedException {
        append(BatchDescriptor.NO_TIMESTAMP, new RecordKey(lastPoint, chunk), batches);
    }

    /** Appends the state of a point, and tells the point its new offset. */
    void appendPoint(Point point, long timeMs) throws InterruptedException {
        if (point.offset() < 0) {
            setNumber(FIRST_POINT, timeMs);
        }
        point.onAppended(append(timeMs, new RecordKey(point.offset(), null), Buffers.wrap(point.encode())), timeMs);
    }

    private long append(long timestamp, RecordKey key, DirectBuffer value) throws InterruptedException {
        final int bytes = value.capacity() + BATCH_OVERHEAD_BYTES;
        try (NativeMemory large = bytes > BUILDER_BYTES ? NativeMemory.allocate(bytes) : null) {
            final BatchBuilder batch = large == null ? builder : new BatchBuilder(large.bytes());
            batch.reset();
            batch.appendBuffers(timestamp, Buffers.wrap(key.encode()), value, null);
            waitingBytes += bytes;
            return log.appendWaiting(batch, WAIT_MAX);
        }
    }

    /**
     * Waits for the store if enough was appended. That amount follows the store's speed, so that a slow store still
     * gets a point in each round, and its writer keeps the lease.
     */
    void limitBacklog() throws InterruptedException {
        if (waitingBytes >= windowBytes) {
            final long startNs = System.nanoTime();
            upload();
            windowBytes = System.nanoTime() - startNs < QUICK_UPLOAD_NS
                    ? Math.min(WINDOW_BYTES_MAX, 2 * windowBytes)
                    : Math.max(WINDOW_BYTES_MIN, windowBytes / 2);
        }
    }

    /**
     * Waits until the store has everything, however slow it is.
     *
     * @throws RemoteStoreException if its requests fail; the log keeps trying
     */
    void upload() throws InterruptedException {
        while (true) {
            try {
                log.upload(failureWait);
                waitingBytes = 0;
                return;
            } catch (RemoteStoreException e) {
                final RemoteStatus status = log.remoteStatus();
                if (e instanceof WriterFencedException || status.state() == RemoteStatus.State.RETRYING) {
                    throw status.error() instanceof RemoteStoreException cause ? cause : e;
                }
            }
        }
    }

    /** Deletes the records below an offset, and with them the points before a time. */
    void expire(long offset, long firstPointMs) {
        setNumber(FIRST_POINT, firstPointMs);
        deleteBefore(offset);
    }

    void deleteBefore(long offset) {
        log.deleteRecordsBefore(offset);
    }

    /** Returns the offset below which objects are known to be missing or corrupt, or 0. */
    long damagedBelow() {
        if (!hasUnlocatedDamage && !(log.remoteStatus().error() instanceof CorruptLogException)) {
            return 0;
        }
        try (ObjectStore store = StoreLocation.open(location)) {
            final long end = hasUnlocatedDamage
                    ? RestoreCheck.run(store, Audit.currentManifest(store), bytes -> {})
                            .lost()
                            .end()
                    : Audit.readLost(store).end();
            hasUnlocatedDamage = false;
            return end;
        } catch (IOException e) {
            throw new BackupException("the backup cannot be read: location=" + location + ", cause=" + e, e);
        }
    }

    /** Gives up the lease if the store can still be written, and deletes the local files. */
    @Override
    public void close() {
        isClosing = true;
        try (directory;
                memory;
                log) {
            deleteNumbers(LEASE, "");
        } catch (StorageException e) {
            LOG.debug("the backup's log has failed during its close: location={}", location, e);
        }
    }
}
