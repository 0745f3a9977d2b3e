package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.io.fake.MemoryObjectStore;
import io.tidemark.testing.TestDeadline;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Writes twice as much to a log as its space holds, and compares the log with a model. When a write is rejected, only
 * time passes, transactions end, and the reader of a log that has no cleanup deletes what it has read.
 */
final class FullSpaceRun implements AutoCloseable {
    /** What is full. */
    enum Space {
        DISK,
        SIZE_LIMIT,
        ARCHIVE
    }

    enum Feature {
        RETENTION,
        COMPACTION,
        TRANSACTIONS,
        SALVAGE,
        ARCHIVE
    }

    private static final int BYTES = 4 << 20;
    private static final int VALUE_BYTES = 16_000;
    /** So many records of the mean size fill the space. */
    private static final int RECORDS = BYTES / VALUE_BYTES;

    private static final Duration AGE = Duration.ofHours(1);
    private static final Duration STEP = Duration.ofMillis(200);
    /** Compaction and deletion must not wait for anything slower. */
    private static final Duration SOON = Duration.ofMinutes(1);

    private static final TopicPartition LOG = new TopicPartition("events", 0);
    private static final Path DATA = Path.of("/data");
    private static final int NONE = -1;

    /** A marker, or a record of an aborted transaction, does not count. */
    private record Written(int key, int length, long timeMs, boolean counts) {}

    private final Space space;
    private final Set<Feature> features;
    private final SplittableRandom random;
    private final TestTime time = new TestTime();
    private final SmallDisk disk;
    private final MemoryObjectStore objects = new MemoryObjectStore();
    private final Warnings warnings = new Warnings();
    private final LogStoreConfig.Builder storeConfig = LogStoreConfig.builder().scrubInterval(Duration.ZERO);
    private final LogConfig.Builder config = Unflushed.builder().batchBytesMax(64 << 10);
    private final BatchBuilder batch = new BatchBuilder(64 << 10);
    private final int keys;
    /** By offset. */
    private final List<Written> written = new ArrayList<>();

    private final Set<Long> corrupted = new HashSet<>();
    private LogStore store;
    private Log log;
    private long deletedBelow;
    private volatile long openFrom = NONE;
    private final AtomicLong archiveBytes = new AtomicLong(BYTES);
    private int transactions;
    private int sequence;
    private int stalls;
    private @Nullable StorageException rejection;

    FullSpaceRun(Space space, Set<Feature> features, long seed) {
        this.space = space;
        this.features = features;
        random = new SplittableRandom(seed);
        // An archive holds compacted records twice until it has replaced them.
        keys = RECORDS * (space == Space.ARCHIVE ? random.nextInt(10, 30) : random.nextInt(40, 66)) / 100;
        if (space == Space.SIZE_LIMIT) {
            storeConfig.bytesMax(BYTES);
        }
        final int segmentBytes = random.nextInt(192, 256) << (space == Space.ARCHIVE && random.nextBoolean() ? 20 : 10);
        disk = new SmallDisk(space == Space.DISK ? BYTES : 1L << 40, Math.min(segmentBytes, 8 * BYTES), time);
        config.segmentBytes(segmentBytes)
                .dirtyRatioMin(random.nextBoolean() ? 0.5 : 1)
                .retentionAge(AGE)
                .onCorruption(has(Feature.SALVAGE) ? OnCorruption.SALVAGE : OnCorruption.FAIL)
                .cleanupPolicy(policy());
        if (has(Feature.ARCHIVE)) {
            config.remote(objects);
        }
        if (space == Space.ARCHIVE) {
            objects.use(this::sendUnlessFull);
        }
        open();
    }

    private boolean has(Feature feature) {
        return features.contains(feature);
    }

    private CleanupPolicy policy() {
        if (has(Feature.COMPACTION)) {
            return has(Feature.RETENTION) ? CleanupPolicy.COMPACT_AND_DELETE : CleanupPolicy.COMPACT;
        }
        return has(Feature.RETENTION) ? CleanupPolicy.DELETE : CleanupPolicy.NONE;
    }

    private void sendUnlessFull(String operation, String key, MemoryObjectStore.Request request) throws IOException {
        request.run();
        if (operation.equals("put")
                && objects.objects().values().stream()
                                .mapToLong(bytes -> bytes.length)
                                .sum()
                        > archiveBytes.get()) {
            objects.objects().remove(key);
            throw new NoSpaceException("the store is full: key=" + key);
        }
    }

    /** Like a broker's replica, a log without an archive deletes nothing from an open transaction on. */
    private void open() {
        store = LogStore.open(DATA, storeConfig.build(), disk, time.epochClock(), time.nanoClock());
        log = has(Feature.TRANSACTIONS) && !has(Feature.ARCHIVE) && !has(Feature.SALVAGE)
                ? store.openLog(LOG, new UUID(1, 2), config.build(), () -> openFrom == NONE ? written.size() : openFrom)
                : store.openStandalone(LOG, config.build(), false);
    }

    void run() throws IOException {
        final int maintainEvery = random.nextBoolean() ? 8 : RECORDS;
        for (int i = 0; i < 2 * RECORDS; i++) {
            final int key = i < keys ? i : random.nextInt(keys);
            final int length = random.nextInt(VALUE_BYTES / 2, VALUE_BYTES * 3 / 2);
            if (has(Feature.TRANSACTIONS) && openFrom == NONE && i > keys && random.nextInt(20) == 0) {
                openFrom = written.size();
            }
            if (!tryAppend(key, length)) {
                onFull(() -> tryAppend(key, length));
            }
            if (space == Space.ARCHIVE && i % 16 == 0 && !tryUpload()) {
                onFull(this::tryUpload);
            }
            if (i % maintainEvery == 0) {
                maintain(STEP);
            }
            if (random.nextInt(RECORDS / 2) == 0 || pinsTooMuch()) {
                endTransaction();
            }
            if (i == RECORDS * 3 / 2 && stalls == 0) {
                restart();
            }
        }
        endTransaction();
        if (space == Space.SIZE_LIMIT) {
            await(SOON, () -> log.sizeBytes() <= BYTES);
        }
        check();
    }

    /** What follows an open transaction cannot be compacted, so the size limit would have to delete live records. */
    private boolean pinsTooMuch() {
        return space == Space.SIZE_LIMIT
                && has(Feature.RETENTION)
                && has(Feature.COMPACTION)
                && openFrom != NONE
                && written.size() - openFrom >= RECORDS / 5;
    }

    private interface Attempt {
        boolean succeeds();
    }

    private void onFull(Attempt attempt) throws IOException {
        endTransaction();
        if (stalls++ == 0) {
            restart();
        }
        if (policy() == CleanupPolicy.NONE) {
            deletedBelow = Math.max(deletedBelow, written.size() - (long) random.nextInt(RECORDS / 2));
            log.deleteRecordsBefore(deletedBelow);
        }
        await(policy() == CleanupPolicy.DELETE ? AGE.plus(SOON) : SOON, attempt);
    }

    private void await(Duration limit, Attempt attempt) {
        final long deadlineMs = nowMs() + limit.toMillis();
        for (Duration step = STEP; !attempt.succeeds(); step = step.multipliedBy(2)) {
            if (nowMs() >= deadlineMs && has(Feature.ARCHIVE)) {
                if (space == Space.ARCHIVE && has(Feature.COMPACTION)) {
                    // As the error advises. The copy of one object must fit beside that object.
                    archiveBytes.addAndGet(BYTES / 8);
                }
                // The uploader has threads of its own.
                TestDeadline.await("space after " + rejection, () -> {
                    maintain(STEP);
                    return attempt.succeeds();
                });
                return;
            }
            if (nowMs() >= deadlineMs) {
                throw new AssertionError("no space after " + limit + ": sizeBytes=" + log.sizeBytes(), rejection);
            }
            maintain(step.compareTo(limit.dividedBy(4)) < 0 ? step : limit.dividedBy(4));
        }
    }

    private long nowMs() {
        return time.epochClock().time();
    }

    private void maintain(Duration passed) {
        time.pass(passed);
        if (has(Feature.ARCHIVE) && space != Space.ARCHIVE) {
            assertTrue(tryUpload(), () -> String.valueOf(rejection));
        }
        for (int cycles = 0; store.maintain() > 0; cycles++) {
            assertTrue(cycles < 100_000, "maintenance does not become idle");
        }
    }

    private boolean tryUpload() {
        try {
            Objects.requireNonNull(log.core().archive()).upload(TestDeadline.DEADLINE, true);
            return true;
        } catch (final RemoteStoreException e) {
            rejection = e;
            return false;
        } catch (final InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    private static byte[] valueOf(long offset, int length) {
        return ByteBuffer.allocate(length).putLong(0, offset).array();
    }

    private boolean tryAppend(int key, int length) {
        final long offset = written.size();
        final boolean isTransactional = openFrom != NONE;
        batch.reset();
        batch.control(false).transactional(isTransactional);
        batch.append(nowMs(), ByteBuffer.allocate(Integer.BYTES).putInt(key).array(), valueOf(offset, length));
        final int size = isTransactional ? batch.build(1, (short) 0, sequence) : batch.build(-1, (short) -1, -1);
        try {
            assertEquals(offset, log.replica().append(batch.buffer(), 0, size, 0));
        } catch (final DiskFullException e) {
            rejection = e;
            return false;
        }
        sequence += isTransactional ? 1 : 0;
        written.add(new Written(key, length, nowMs(), true));
        return true;
    }

    /** The marker must be accepted whatever is full. */
    private void endTransaction() {
        if (openFrom != NONE && openFrom < written.size()) {
            final boolean commits = random.nextBoolean();
            batch.reset();
            new TransactionMarker(1, (short) 0, commits, transactions++, openFrom).build(batch, nowMs());
            log.replica().append(batch.buffer(), 0, batch.length(), 0);
            for (int i = (int) openFrom; i < written.size() && !commits; i++) {
                written.set(i, new Written(NONE, 0, 0, false));
            }
            written.add(new Written(NONE, 0, 0, false));
        }
        openFrom = NONE;
    }

    private void restart() throws IOException {
        endTransaction();
        check();
        store.close();
        if (has(Feature.SALVAGE)) {
            corruptAValue();
        }
        open();
        check();
    }

    /** Chooses the first batch of a closed segment that has a value. */
    private void corruptAValue() throws IOException {
        final List<Path> segments = disk.list(DATA.resolve(LOG.toString())).stream()
                .filter(file -> file.toString().endsWith(".log"))
                .toList();
        final int first = random.nextInt(segments.size());
        for (int i = 0; i < segments.size() - 1 && corrupted.isEmpty(); i++) {
            try (FileHandle file = disk.open(segments.get((first + i) % (segments.size() - 1)), OpenMode.WRITE)) {
                final ByteBuffer header = ByteBuffer.allocate(Long.BYTES + Integer.BYTES);
                file.read(header, 0);
                if (header.getInt(Long.BYTES) > VALUE_BYTES / 2) {
                    file.write(ByteBuffer.wrap(new byte[] {1}), VALUE_BYTES / 4);
                    corrupted.add(header.getLong(0));
                }
            }
        }
    }

    private void check() {
        assertEquals(written.size(), log.logEndOffset());
        final Map<Long, LogRecord> found = readAll();
        final Map<Integer, Long> latest = new HashMap<>();
        for (int offset = 0; offset < written.size(); offset++) {
            latest.put(written.get(offset).key, (long) offset);
        }
        // The size limit may take the oldest records of a log that deletes, unless the archive keeps them.
        final boolean mayEvict = space == Space.SIZE_LIMIT && policy() == CleanupPolicy.DELETE && !has(Feature.ARCHIVE);
        for (long offset = Math.max(deletedBelow, mayEvict ? written.size() - RECORDS / 2 : 0);
                offset < written.size();
                offset++) {
            final Written record = written.get((int) offset);
            final boolean isKept = record.counts
                    && !corrupted.contains(offset)
                    && (!has(Feature.RETENTION) || nowMs() - record.timeMs < AGE.toMillis())
                    && (!has(Feature.COMPACTION) || latest.get(record.key) == offset);
            final LogRecord read = found.get(offset);
            assertTrue(read != null || !isKept, "lost: offset=" + offset + ", logStartOffset=" + log.logStartOffset());
            if (read != null && record.counts) {
                assertArrayEquals(valueOf(offset, record.length), read.value());
            }
        }
    }

    private Map<Long, LogRecord> readAll() {
        final Map<Long, LogRecord> found = new HashMap<>();
        for (long offset = log.logStartOffset(); offset < log.logEndOffset(); offset++) {
            try {
                for (final LogRecord record : log.read(offset, corrupted.isEmpty() ? RECORDS : 1)) {
                    found.put(record.offset(), record);
                    offset = record.offset();
                }
            } catch (final CorruptLogException e) {
                // The model decides whether the offset may be missing.
                assertTrue(!corrupted.isEmpty(), e::toString);
            }
        }
        return found;
    }

    @Override
    public void close() {
        try (warnings) {
            store.close();
        }
    }
}
