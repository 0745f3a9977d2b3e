package io.tidemark.log;

import io.tidemark.log.core.LogState;
import io.tidemark.log.core.TransactionMarkers;
import io.tidemark.log.readonly.DirectoryReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.NanoClock;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * Reads a {@link ReadOnlyLog} sequentially, with the results and exceptions of a {@link LogTail}. At the log end it
 * checks the files every 1 to 20 ms. A call may use batches that were read up to 20 ms before it, so it can notice a
 * deletion or truncation that much later. Not thread-safe.
 */
public final class ReadOnlyTail implements AutoCloseable {
    private static final long PAUSE_MIN_NS = 1_000_000;
    private static final long REFRESH_NS = 20_000_000;

    private final ReadOnlyLog log;
    private final DirectoryReader reader;
    private final NanoClock clock;
    private final RecordBatch batch = new RecordBatch();
    private final TransactionMarkers transactions = new TransactionMarkers();
    private final DirectBuffer empty = new UnsafeBuffer(new byte[0]);
    private DirectBuffer batches = empty;
    private int batchAt;
    private RecordCursor cursor = new RecordCursor();
    private boolean hasCursor;
    private long readNs;
    private long position;
    private boolean closed;

    ReadOnlyTail(ReadOnlyLog log, DirectoryReader reader, NanoClock clock, long fromOffset) {
        this.log = log;
        this.reader = reader;
        this.clock = clock;
        position = fromOffset;
    }

    /** Returns the next offset to read. */
    public long position() {
        return position;
    }

    /**
     * Returns the next record, or empty if none arrives in time; see {@link LogTail#next}.
     *
     * @throws InterruptedException if the caller is interrupted while it waits
     */
    public Optional<LogRecord> next(Duration timeout) throws InterruptedException {
        return await(timeout) ? Optional.of(LogRecord.copyOf(cursor)) : Optional.empty();
    }

    /**
     * Passes the available records to a handler, waiting for the first if necessary; see {@link LogTail#poll}.
     *
     * @return the number of records
     * @throws InterruptedException if the caller is interrupted while it waits
     */
    public int poll(RecordHandler handler, int recordsMax, Duration timeout) throws InterruptedException {
        Objects.requireNonNull(handler, "handler");
        if (recordsMax < 1) {
            throw new IllegalArgumentException("recordsMax=" + recordsMax + " is below 1");
        }
        int count = 0;
        while (count < recordsMax && (count == 0 ? await(timeout) : advance())) {
            count++;
            handler.onRecord(cursor);
        }
        return count;
    }

    List<LogRecord> take(int recordsMax) {
        if (recordsMax < 0) {
            throw new IllegalArgumentException("recordsMax=" + recordsMax + " is below 0");
        }
        final List<LogRecord> found = new ArrayList<>();
        while (found.size() < recordsMax && advance()) {
            found.add(LogRecord.copyOf(cursor));
        }
        return found;
    }

    private boolean await(Duration timeout) throws InterruptedException {
        final long timeoutNs = TimeUnit.NANOSECONDS.convert(Objects.requireNonNull(timeout, "timeout"));
        final long startNs = clock.nanoTime();
        if (startNs - readNs > REFRESH_NS) {
            discard();
        }
        for (long pauseNs = PAUSE_MIN_NS; !advance(); pauseNs = Math.min(2 * pauseNs, REFRESH_NS)) {
            final long elapsedNs = clock.nanoTime() - startNs;
            if (elapsedNs >= timeoutNs) {
                return false;
            }
            log.pause(Math.min(pauseNs, timeoutNs - elapsedNs));
        }
        return true;
    }

    /** Sets the cursor on the next record and the position after it. An error skips no records. */
    private boolean advance() {
        log.requireOpen();
        if (closed) {
            throw new IllegalStateException("tail is closed: directory=" + log + "; open another one");
        }
        try {
            boolean isRead = false;
            while (!nextBuffered()) {
                batches = reader.read(position);
                batchAt = 0;
                isRead = true;
                if (batches.capacity() == 0) {
                    return false;
                }
            }
            if (isRead) {
                // Taken after decompression, or a large batch would expire before its second record.
                readNs = clock.nanoTime();
            }
            return true;
        } catch (final RuntimeException e) {
            discard();
            throw e instanceof InvalidBatchException invalid && !(e instanceof MissingCodecException)
                    ? LogState.corrupt("directory=" + log + ", offset=" + position, invalid)
                    : e;
        }
    }

    private boolean nextBuffered() {
        while (true) {
            while (hasCursor && cursor.next()) {
                if (cursor.offset() >= position) {
                    position = cursor.offset() + 1;
                    return true;
                }
            }
            if (batchAt > 0) {
                position = Math.max(position, batch.nextOffset());
            }
            hasCursor = false;
            if (batchAt == batches.capacity()) {
                return false;
            }
            batchAt +=
                    batch.wrap(batches, batchAt, batches.capacity() - batchAt).sizeInBytes();
            if (!batch.isControl() && !(batch.isTransactional() && transactions.isAborted(this::scan, 0, batch))) {
                cursor = batch.records();
                hasCursor = true;
            }
        }
    }

    private boolean scan(long fromOffset, Predicate<RecordBatch> isLast) {
        final RecordBatch ahead = new RecordBatch();
        for (DirectBuffer bytes = reader.read(fromOffset);
                bytes.capacity() > 0;
                bytes = reader.read(ahead.nextOffset())) {
            boolean isFound = false;
            for (int at = 0; at < bytes.capacity(); at += ahead.sizeInBytes()) {
                isFound |= isLast.test(ahead.wrap(bytes, at, bytes.capacity() - at));
            }
            if (isFound) {
                return true;
            }
        }
        return false;
    }

    private void discard() {
        batches = empty;
        batchAt = 0;
        hasCursor = false;
    }

    /** Closes this tail. Idempotent. */
    @Override
    public void close() {
        closed = true;
        discard();
    }
}
