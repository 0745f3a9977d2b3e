package io.tidemark.backup.internal.store;

import io.tidemark.log.BatchBuilder;
import io.tidemark.log.CleanupPolicy;
import io.tidemark.log.CorruptLogException;
import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogDurability;
import io.tidemark.log.LogStoreConfig;
import io.tidemark.log.RemoteStatus;
import io.tidemark.log.RemoteStoreException;
import io.tidemark.log.RemoteSummary;
import io.tidemark.log.StorageException;
import io.tidemark.log.WriterFencedException;
import io.tidemark.log.archive.upload.Entry;
import io.tidemark.log.archive.upload.Manifest;
import io.tidemark.log.archive.upload.RebuiltManifest;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.io.internal.Advised;
import io.tidemark.log.memory.Buffers;
import io.tidemark.log.memory.NativeMemory;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The writer's side of a cluster's journal, which is a standalone log whose archive is the backup. Opening it fences
 * the previous writer. The names of the log's reader positions hold two numbers that others read from the manifest.
 */
public final class Journal implements AutoCloseable {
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
    private static final Duration GRACE_MAX = Duration.ofDays(1);
    private static final int GRACE_PERIODS_PER_KEEP = 4;

    private final JournalStore objects;
    private final WorkDirectory directory;
    private final Log log;
    private final NativeMemory memory = NativeMemory.allocate(BUILDER_BYTES);
    private final BatchBuilder builder = new BatchBuilder(memory.bytes());
    private final DamageWatch damage;
    private final Duration failureWait;
    private volatile boolean isClosing;
    private long waitingBytes;
    private long windowBytes = WINDOW_BYTES_MIN;

    private Journal(
            JournalStore objects, WorkDirectory directory, Log log, boolean isDamaged, WriterSettings settings) {
        this.objects = objects;
        this.directory = directory;
        this.log = log;
        this.damage = new DamageWatch(objects.retrying(), isDamaged);
        this.failureWait = settings.interval().compareTo(WAIT_MAX) < 0 ? settings.interval() : WAIT_MAX;
    }

    /** Takes the journal over, or creates it. */
    public static Journal open(BackupStore store, String clusterId, WriterSettings settings) {
        final JournalStore objects = JournalStore.open(store.journalOf(clusterId));
        WorkDirectory directory = null;
        Log log = null;
        try {
            directory = new WorkDirectory(settings.workDirectory());
            final Duration grace =
                    gracePeriodOf(settings.keep() == null ? storedKeep(store, clusterId) : settings.keep());
            final RemoteSummary restored = Takeover.run(objects, directory.logDirectory(), settings.nowMs(), grace);
            log = Log.openShared(directory.logDirectory(), configOf(objects, grace), storeConfig());
            final boolean isDamaged = restored != null && restored.lostOffsets() > 0;
            final Journal journal = new Journal(objects, directory, log, isDamaged, settings);
            log.onRemoteMessage((Advised.Listener) journal::onProblem);
            journal.setNumber(LEASE, settings.leaseMs());
            return journal;
        } catch (RuntimeException | Error e) {
            final WorkDirectory created = directory;
            try (objects;
                    created) {
                if (log != null) {
                    log.close();
                }
            }
            throw e;
        }
    }

    private static @Nullable Duration storedKeep(BackupStore store, String clusterId) {
        if (!store.hasJournal(clusterId)) {
            return null;
        }
        try (JournalReader reader = new JournalReader(store, clusterId)) {
            final Point last = reader.last(true);
            return last == null ? null : Duration.ofMillis(last.keepMs());
        }
    }

    /**
     * Returns how long replaced and expired objects stay. A copy of the location takes the manifest first, and the
     * objects that it names up to hours later. With a short {@code keep}, a whole day would multiply the size of the
     * store, and the time for which deleted records stay in it.
     */
    private static Duration gracePeriodOf(@Nullable Duration keep) {
        final Duration share = keep == null ? GRACE_MAX : Duration.ofMillis(keep.toMillis() / GRACE_PERIODS_PER_KEEP);
        return share.compareTo(GRACE_MAX) < 0 ? share : GRACE_MAX;
    }

    /**
     * If the manifest is missing or corrupt, lets a rebuilt one stand in for it, and returns the problem. That one has
     * no lease, because the writer whose lease was saved may be the one that has to take over.
     */
    static @Nullable String substituteUnreadableManifest(JournalStore objects) throws IOException {
        final RebuiltManifest rebuilt = RebuiltManifest.of(objects.retrying());
        if (rebuilt == null) {
            return null;
        }
        final Map<String, Long> positions = new TreeMap<>(rebuilt.manifest().positions());
        positions.keySet().removeIf(name -> name.startsWith(LEASE));
        if (firstPointMs(positions, 0) == 0) {
            rebuilt.manifest().contents().entries().stream()
                    .mapToLong(Entry::maxTimestamp)
                    .filter(timeMs -> timeMs > 0)
                    .min()
                    .ifPresent(timeMs -> positions.put(FIRST_POINT + timeMs, 0L));
        }
        objects.substitute(rebuilt.version(), rebuilt.manifest().withPositions(positions));
        return "the manifest of the backup is " + (rebuilt.version() == null ? "missing" : "corrupt") + ": location="
                + objects.location() + ", key=" + Manifest.KEY;
    }

    private static LogConfig configOf(JournalStore objects, Duration grace) {
        return LogConfig.builder()
                .remote(objects)
                // Only uploaded records count, and an upload flushes them.
                .durability(LogDurability.PAGE_CACHE)
                .flushInterval(LogConfig.FOREVER)
                .cleanupPolicy(CleanupPolicy.NONE)
                .segmentBytes(SEGMENT_BYTES)
                .batchBytesMax(BATCH_BYTES_MAX)
                .localRetentionBytes(0)
                .remoteCacheBytes(BATCH_BYTES_MAX)
                .remoteGracePeriod(grace)
                .build();
    }

    private static LogStoreConfig storeConfig() {
        return LogStoreConfig.builder()
                .bytesMax(LOCAL_BYTES_MAX)
                .retentionInterval(Duration.ofSeconds(5))
                .build();
    }

    /** The writer reports outages, fences and lost objects itself. */
    private void onProblem(Level level, String problem, @Nullable Throwable error) {
        if (level == Level.WARNING && !isClosing && log.remoteStatus().state() == RemoteStatus.State.ACTIVE) {
            LOG.warn(
                    "the backup's store has a problem: {}",
                    error == null ? problem : StoreErrors.describe(objects.location(), error));
        } else {
            LOG.debug("the backup's log reports: {}", problem);
        }
    }

    /** Returns whether a writer has the journal, and has changed it recently. */
    public static boolean isLeased(RemoteSummary summary, long nowMs) {
        // With a clock that is far off, taking over is better than waiting for ever.
        return Math.abs(nowMs - summary.updated().toEpochMilli()) < leaseMs(summary);
    }

    /** Returns the length of the lease that the manifest has, or 0. */
    public static long leaseMs(RemoteSummary summary) {
        return number(summary.positions(), LEASE, 0);
    }

    public static long firstPointMs(Map<String, Long> positions, long otherwise) {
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

    public long endOffset() {
        return log.logEndOffset();
    }

    /** Appends a chunk, without waiting for the store. {@link #limitBacklog} must follow. */
    public void appendChunk(long lastPoint, RecordKey.Chunk chunk, DirectBuffer batches) throws InterruptedException {
        append(BatchDescriptor.NO_TIMESTAMP, new RecordKey(lastPoint, chunk), batches);
    }

    /** Appends the state of a point, and tells the point its new offset. */
    public void appendPoint(Point point, long timeMs) throws InterruptedException {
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
    public void limitBacklog() throws InterruptedException {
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
     * @throws CorruptLogException if the manifest is corrupt, which only a new takeover repairs
     */
    public void upload() throws InterruptedException {
        while (true) {
            try {
                log.upload(failureWait);
                waitingBytes = 0;
                return;
            } catch (RemoteStoreException e) {
                final RemoteStatus status = log.remoteStatus();
                if (e instanceof WriterFencedException || status.state() == RemoteStatus.State.RETRYING) {
                    final StorageException cause = status.error();
                    throw cause instanceof RemoteStoreException || cause instanceof CorruptLogException ? cause : e;
                }
            }
        }
    }

    /** Deletes the records below an offset, and with them the points before a time. */
    public void expire(long offset, long firstPointMs) {
        setNumber(FIRST_POINT, firstPointMs);
        deleteBefore(offset);
    }

    public void deleteBefore(long offset) {
        log.deleteRecordsBefore(offset);
    }

    /** Returns the offset below which objects are known to be lost, or 0. Is called once a round. */
    public long damagedBelow() {
        try {
            return damage.damagedBelow(log.remoteStatus().error() instanceof CorruptLogException);
        } catch (IOException e) {
            throw StoreErrors.failed("read", objects.location(), e);
        }
    }

    /** Gives up the lease if the store can still be written, and deletes the local files. */
    @Override
    public void close() {
        isClosing = true;
        try (objects;
                directory;
                memory;
                log) {
            deleteNumbers(LEASE, "");
        } catch (StorageException e) {
            LOG.debug("the backup's log has failed during its close: location={}", objects.location(), e);
        }
    }
}
