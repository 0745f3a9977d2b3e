package io.tidemark.log;

import io.tidemark.log.checkpoint.TruncationHistory;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.memory.Buffers;
import io.tidemark.log.read.TailPosition;
import io.tidemark.log.read.TransactionMarkers;
import io.tidemark.log.readonly.DirectoryReader;
import io.tidemark.log.segment.Segment;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.NanoClock;

/**
 * Reads a {@link ReadOnlyLog} sequentially, with the results and exceptions of a {@link LogTail}. At the log end it
 * checks the files every 1 to 20 ms. A call may use batches that were read up to 20 ms before it, so it can notice a
 * deletion or truncation that much later. Not thread-safe, except for {@link #close()}.
 */
public final class ReadOnlyTail extends TailLoop implements AutoCloseable {
    private static final long PAUSE_MIN_NS = 1_000_000;
    private static final long REFRESH_NS = 20_000_000;
    /** At the log end, one read in so many lists the directory, to find a segment that starts after a gap. */
    private static final int READS_PER_LISTING = 100;
    /** A waiting tail otherwise looks only at the end of the last segment. */
    private static final int PAUSES_PER_READ = 25;

    private final ReadOnlyLog log;
    private final DirectoryReader reader;
    private final NanoClock clock;
    private final TransactionMarkers transactions = new TransactionMarkers();
    private final DirectBuffer empty = Buffers.empty();
    private DirectBuffer batches = empty;
    private int batchAt;
    private long limit;
    private long readNs;
    private long truncatedTo = Long.MAX_VALUE;
    private int emptyReads;

    ReadOnlyTail(ReadOnlyLog log, DirectoryReader reader, NanoClock clock, TailPosition position) {
        super(position);
        this.log = log;
        this.reader = reader;
        this.clock = clock;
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
        while (find() < 0) {
            long leftNs = timeoutNs - (clock.nanoTime() - startNs);
            if (leftNs <= 0) {
                return false;
            }
            int pauses = 0;
            do {
                log.pause(Math.min(pauseNs, leftNs));
                pauseNs = Math.min(2 * pauseNs, REFRESH_NS);
                leftNs = timeoutNs - (clock.nanoTime() - startNs);
            } while (leftNs > 0
                    && ++pauses < PAUSES_PER_READ
                    && !position.isClosed()
                    && reader.seemsIdleAt(position.offset()));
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
                isRead = true;
                if (!readMore()) {
                    return -1;
                }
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

    /** Reads the next batches, and again if a truncation may have removed or replaced them meanwhile. */
    private boolean readMore() {
        discard();
        while (true) {
            limit = isFlushedOnly ? reader.flushedOffset() : Long.MAX_VALUE;
            final long safeBelow = position.safeBelow() == TailPosition.NOT_BEGUN && !skipsLost
                    ? reader.compaction().safeBelow()
                    : 0;
            try {
                batches = reader.read(position.offset(), emptyReads != 0);
            } catch (final OffsetOutOfRangeException | CorruptLogException e) {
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
                return hasBatch();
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
            truncatedTo = position.truncatedTo(history);
            throw new OffsetOutOfRangeException(
                    log.toString(), position.offset(), reader.startOffset(), reader.endOffset(), truncatedTo);
        }
        emptyReads = 0;
        return false;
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
