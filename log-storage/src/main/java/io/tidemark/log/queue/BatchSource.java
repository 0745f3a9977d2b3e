package io.tidemark.log.queue;

import io.tidemark.log.Log;
import io.tidemark.log.LogRecord;
import io.tidemark.log.LogTail;
import io.tidemark.log.LostRecordsException;
import io.tidemark.log.OffsetOutOfRangeException;
import io.tidemark.log.StorageException;
import io.tidemark.log.thread.Mutex;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Cuts the flushed messages of a log into consecutive batches, for the workers of one destination. Thread-safe. */
@SuppressWarnings("try") // A Mutex is only entered and left.
final class BatchSource {
    private static final int HEAP_PART = 16;
    /** An estimate of the heap that a message takes beside its content. */
    private static final int MESSAGE_BYTES = 96;

    /**
     * A range of offsets.
     *
     * @param messages those of the range that are to be delivered
     * @param loss why a range without messages has none, if they are gone
     */
    record Batch(
            long from,
            long to,
            List<LogRecord> messages,
            @Nullable RuntimeException loss) {}

    private final LogTail tail;
    private final Delivered delivered;
    private final int messagesMax;
    private final long bytesMax;
    private final Mutex lock = new Mutex();
    /** The end of the last batch. The tail is ahead of it after an error. Guarded by {@code lock}. */
    private long next;

    BatchSource(Log log, RelayOptions options, Delivered delivered) {
        this.delivered = delivered;
        messagesMax = options.batchMax();
        bytesMax = Runtime.getRuntime().maxMemory() / HEAP_PART / options.workers();
        next = delivered.position();
        tail = log.tail(next).flushedOnly();
    }

    /** Returns the next batch, which has no offsets after the timeout. If it throws, it has passed no message. */
    Batch next(Duration timeout) throws InterruptedException {
        try (Mutex unused = lock.enter()) {
            if (tail.position() != next) {
                tail.seek(next);
            }
            final Batch batch = read(timeout);
            next = batch.to;
            return batch;
        }
    }

    private Batch read(Duration timeout) throws InterruptedException {
        final List<LogRecord> messages = new ArrayList<>();
        long to = next;
        try {
            for (long bytes = 0; messages.size() < messagesMax && bytes < bytesMax; ) {
                final LogRecord message =
                        tail.next(to == next ? timeout : Duration.ZERO).orElse(null);
                to = tail.position();
                if (message == null) {
                    break;
                }
                if (delivered.firstOpen(message.offset()) == message.offset()) {
                    messages.add(message);
                    bytes += MESSAGE_BYTES + message.value().length;
                }
            }
        } catch (final StorageException | OffsetOutOfRangeException e) {
            // The messages before the problem are delivered first, and the next read meets it again.
            if (to == next) {
                return new Batch(next, endOfLoss(e), List.of(), e);
            }
        }
        return new Batch(next, to, messages, null);
    }

    /** Throws the error unless it says that messages are gone for good. */
    private long endOfLoss(RuntimeException error) {
        if (error instanceof LostRecordsException lost) {
            return lost.nextValidOffset();
        }
        if (error instanceof OffsetOutOfRangeException range && range.logStartOffset() > next) {
            return range.logStartOffset();
        }
        throw error;
    }

    /** Makes a waiting or later call throw {@link IllegalStateException}. */
    void close() {
        tail.close();
    }
}
