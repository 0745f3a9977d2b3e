package io.tidemark.log;

import io.tidemark.log.checkpoint.TruncationHistory;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.memory.Buffers;
import io.tidemark.log.read.TailPosition;
import io.tidemark.log.read.TransactionMarkers;
import io.tidemark.log.readonly.DirectoryReader;
import io.tidemark.log.readonly.SegmentFollower;
import io.tidemark.log.segment.Segment;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.NanoClock;

/**
 * Reads a {@link ReadOnlyLog} sequentially, with the results and exceptions of a {@link LogTail}. While it waits, it
 * looks for records every 2 ms, and every 20 ms once none has come for 1.5 s. It relies on a check of the log's files
 * for 20 ms, so it can notice a deletion or truncation that much later. Not thread-safe, except for {@link #close()}.
 */
public final class ReadOnlyTail extends TailLoop implements AutoCloseable {
    private static final long PAUSE_MIN_NS = 1_000_000;
    /** A record waits half of this on average. */
    private static final long LIVELY_PAUSE_NS = 2_000_000;
    /** How long after a record the pauses stay that short. In a VM, their wake-ups alone can take 2 % of a core. */
    private static final long LIVELY_NS = 1_500_000_000;

    private static final long REFRESH_NS = DirectoryReader.REFRESH_NS;
    /** At the log end, one read in so many lists the directory, to find a segment that starts after a gap. */
    private static final int READS_PER_LISTING = 100;
    /** A waiting tail otherwise looks only at the end of the last segment. */
    private static final long IDLE_READ_NS = 2_000_000_000;

    private final ReadOnlyLog log;
    private final DirectoryReader reader;
    private final SegmentFollower follower;
    private final NanoClock clock;
    private final TransactionMarkers transactions = new TransactionMarkers();
    private final DirectBuffer empty = Buffers.empty();
    private DirectBuffer batches = empty;
    private int batchAt;
    private long limit = Long.MAX_VALUE;
    /** When the log's files were last read by name. */
    private long readNs;
    /** When batches were last found, to within 20 ms. */
    private long foundNs;
    /** Whether the last read by name has succeeded since the tail was placed, so that the follower may continue it. */
    private boolean isChecked;

    private boolean hasRead;
    private long truncatedTo = Long.MAX_VALUE;
    private int emptyReads;

    ReadOnlyTail(
            ReadOnlyLog log, DirectoryReader reader, SegmentFollower follower, NanoClock clock, TailPosition position) {
        super(position);
        this.log = log;
        this.reader = reader;
        this.follower = follower;
        this.clock = clock;
        foundNs = clock.nanoTime();
    }

    /** Supplies the first batches, which were read in the generation of the position. */
    void startWith(DirectBuffer first) {
        batches = first;
    }

    /**
     * Limits this tail to records that survive a power failure. It learns of a flush at once, or at the latest from
     * the writer's next {@linkplain LogStoreConfig#checkpointInterval() checkpoint}.
     *
     * @return this tail
     */
    public ReadOnlyTail flushedOnly() {
        isFlushedOnly = true;
        discard();
        return this;
    }

    /** Continues at another offset; see {@link LogTail#seek}. */
    public void seek(long offset) {
        enter();
        try {
            position.reset(offset, reader.truncations().generation(), log.safeBelowAt(offset));
            truncatedTo = Long.MAX_VALUE;
            emptyReads = 0;
            isChecked = false;
            discard();
        } finally {
            guard.leave();
        }
    }

    // Declared again, because the bridge that javac would generate has no generic signature.
    @Override
    public Optional<LogRecord> next(Duration timeout) throws InterruptedException {
        return super.next(timeout);
    }

    /** Returns the next offset to read. Once a truncation below it was reported, that is the log end which it left. */
    public long position() {
        return Math.min(position.offset(), truncatedTo);
    }

    /** Returns the position with the log's identity, as a text to store and pass to {@link ReadOnlyLog#resume}. */
    public String bookmark() {
        return log.bookmarkOf(position);
    }

    /** Moves {@code record()} to the next record, or returns false at the log end; see {@link LogTail#advance()}. */
    @Override
    public boolean advance() {
        refresh();
        return super.advance();
    }

    @Override
    void leave() {
        guard.leave();
    }

    @Override
    boolean isAborted() {
        return transactions.isAborted(reader::scan, position.generation(), batch);
    }

    /** This tail maps nothing, so the fault is the application's. */
    @Override
    StorageException unreadable(InternalError cause) {
        throw cause;
    }

    @Override
    boolean await(Duration timeout) throws InterruptedException {
        final long timeoutNs = TimeUnit.NANOSECONDS.convert(Objects.requireNonNull(timeout, "timeout"));
        final long startNs = refresh();
        long pauseNs = PAUSE_MIN_NS;
        boolean isIdle = false;
        while (isIdle || find() < 0) {
            final long leftNs = timeoutNs - (clock.nanoTime() - startNs);
            if (leftNs <= 0) {
                return false;
            }
            log.pause(Math.min(pauseNs, leftNs));
            final long nowNs = clock.nanoTime();
            isIdle = pauseNs < leftNs
                    && nowNs - readNs < IDLE_READ_NS
                    && !position.isClosed()
                    && (follower.seemsIdleAt(position.offset()) || reader.seemsIdleAt(position.offset()));
            // A wait for a flush reads all the small files each time, so it backs off at once.
            final boolean isLively = nowNs - foundNs < LIVELY_NS && (isIdle || !isFlushedOnly);
            pauseNs = Math.min(2 * pauseNs, isLively ? LIVELY_PAUSE_NS : REFRESH_NS);
        }
        return true;
    }

    /** Drops batches that were read too long ago, and returns the time. */
    private long refresh() {
        final long nowNs = clock.nanoTime();
        if (nowNs - readNs > REFRESH_NS) {
            enter();
            discard();
        }
        return nowNs;
    }

    private void enter() {
        log.requireOpen();
        if ((!guard.isEntered() || position.isClosed()) && !guard.enter()) {
            throw new IllegalStateException("tail is closed: directory=" + log + "; open another one");
        }
    }

    @Override
    long find() {
        enter();
        if (isTorn) {
            discard();
            isTorn = false;
        }
        boolean isFound = false;
        try {
            boolean isRead = false;
            while (!nextBuffered()) {
                discard();
                if (!follow()) {
                    isRead = true;
                    readMore();
                }
                if (!hasBatch()) {
                    return -1;
                }
                foundNs = readNs;
            }
            if (isRead) {
                // Taken after decompression, or a large batch would expire before its second record.
                readNs = clock.nanoTime();
            }
            isFound = true;
            return cursor.offset();
        } catch (final MissingCodecException e) {
            throw e;
        } catch (final InvalidBatchException e) {
            throw Segment.corrupt("directory=" + log + ", offset=" + position.offset(), e);
        } finally {
            if (!isFound) {
                discard();
                guard.leave();
            }
        }
    }

    /** Takes what was appended to the open segment, which may be nothing. Returns false if a read by name is needed. */
    private boolean follow() {
        final boolean mayFollow = isChecked && (!isFlushedOnly || emptyReads != 0);
        final DirectBuffer appended = mayFollow ? follower.read(position.offset()) : null;
        // The clock comes after the read, because the thread may have been stopped before that.
        if (appended == null || clock.nanoTime() - readNs > REFRESH_NS) {
            return false;
        }
        if (appended.capacity() > 0 && (isFlushedOnly || position.safeBelow() == TailPosition.NOT_BEGUN)) {
            // Other files have the flushed offset, and the progress of compaction that a first record needs.
            return false;
        }
        batches = appended;
        return true;
    }

    /** Reads the next batches, and again if a truncation may have removed or replaced them meanwhile. */
    private void readMore() {
        isChecked = false;
        while (true) {
            readNs = clock.nanoTime();
            if (!skipsLost && hasRead) {
                // First, so that the checks below also hold for this file. A single page or read needs none.
                reader.attach(follower);
            }
            hasRead = true;
            limit = isFlushedOnly ? reader.flushedOffset() : Long.MAX_VALUE;
            final long safeBelow = position.safeBelow() == TailPosition.NOT_BEGUN && !skipsLost
                    ? reader.compaction().safeBelow()
                    : 0;
            try {
                batches = reader.read(position.offset(), emptyReads != 0);
            } catch (final OffsetOutOfRangeException | CorruptLogException e) {
                if (e instanceof OffsetOutOfRangeException range && range.offset() > range.logEndOffset()) {
                    // A truncation removes the records first, and is recorded after that.
                    requireNotTruncated(reader.preparedTruncations());
                }
                if (isSameGeneration()) {
                    throw e;
                }
                continue;
            }
            if (isSameGeneration()) {
                emptyReads = batches.capacity() > 0 ? 0 : (emptyReads + 1) % READS_PER_LISTING;
                if (hasBatch() && !skipsLost) {
                    position.onRead(log, safeBelow, reader.compaction().removedBelow());
                }
                isChecked = true;
                return;
            }
        }
    }

    /** The writer records a truncation before it reuses an offset, so this is checked after a read. */
    private boolean isSameGeneration() {
        final TruncationHistory history = reader.truncations();
        if (history.generation() == position.generation()) {
            return true;
        }
        if (!position.tryEnter(history.generation(), history)) {
            throw truncated(history);
        }
        emptyReads = 0;
        return false;
    }

    private void requireNotTruncated(TruncationHistory history) {
        if (position.truncatedTo(history) != Long.MAX_VALUE) {
            throw truncated(history);
        }
    }

    private OffsetOutOfRangeException truncated(TruncationHistory history) {
        truncatedTo = position.truncatedTo(history);
        return new OffsetOutOfRangeException(
                log.toString(), position.offset(), reader.startOffset(), reader.endOffset(), truncatedTo);
    }

    private boolean hasBatch() {
        return batchAt < batches.capacity() && BatchDescriptor.lastOffset(batches, batchAt) < limit;
    }

    private boolean nextBuffered() {
        while (true) {
            while (cursor.next()) {
                if (cursor.offset() >= position.offset()) {
                    return true;
                }
            }
            if (batchAt > 0) {
                position.raise(batch.nextOffset());
            }
            if (!hasBatch()) {
                return false;
            }
            batchAt +=
                    batch.wrap(batches, batchAt, batches.capacity() - batchAt).sizeInBytes();
            openRecords(log);
        }
    }

    @Override
    void discard() {
        batches = empty;
        batchAt = 0;
        cursor.finish();
    }

    /** Closes this tail. Thread-safe and idempotent. */
    @Override
    public void close() {
        position.close();
        guard.close();
    }
}
