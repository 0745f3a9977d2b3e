package io.tidemark.log.readonly;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.OffsetOutOfRangeException;
import io.tidemark.log.StorageException;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.io.FileSystem;
import java.io.IOException;
import java.nio.file.Path;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.function.Supplier;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Reads a log whose writer may create, trim, replace or delete files at any time. Thread-safe.
 *
 * <p>Listing the directory and reading its files is not atomic, so a concurrent change can look like a gap, an offset
 * out of range or corruption. Such a result counts only when the next attempt confirms it. A valid batch that holds the
 * requested offset needs no confirmation.
 */
public final class DirectoryReader {
    private static final int ATTEMPTS_MAX = 100;

    /** A result or error. Unless {@code anomaly} is null, the next attempt must find an equal one. */
    private record Outcome<T>(@Nullable String anomaly, Supplier<T> result) {
        static <T> Outcome<T> of(T value) {
            return new Outcome<>(null, () -> value);
        }

        static <T> Outcome<T> error(String anomaly, RuntimeException error) {
            return new Outcome<>(anomaly, () -> {
                throw error;
            });
        }
    }

    private interface Attempt<T> {
        Outcome<T> run(NavigableSet<Long> segments) throws IOException;
    }

    private final LogFiles files;
    private final SegmentReader reader;
    private final DirectBuffer empty = new UnsafeBuffer(new byte[0]);

    public DirectoryReader(FileSystem fileSystem, Path dataDirectory, TopicPartition partition) {
        files = new LogFiles(fileSystem, dataDirectory, partition);
        reader = new SegmentReader(fileSystem, files.directory());
    }

    public long startOffset() {
        return confirmed(segments -> Outcome.of(files.startOffset(segments)));
    }

    public long endOffset() {
        return confirmed(segments -> {
            final SegmentReader.Result last = readLast(segments);
            return isCorrupt(last)
                    ? corrupt(last)
                    : Outcome.of(Math.max(last.endOffset(), files.startOffset(segments)));
        });
    }

    /** Returns whole batches from the first that ends above the offset, or no bytes at the end of the log. */
    public DirectBuffer read(long offset) {
        return confirmed(segments -> tryRead(segments, offset));
    }

    private <T> T confirmed(Attempt<T> attempt) {
        String previous = null;
        IOException failure = null;
        for (int i = 0; i < ATTEMPTS_MAX; i++) {
            try {
                final Outcome<T> outcome = attempt.run(files.segments());
                if (outcome.anomaly() == null || outcome.anomaly().equals(previous)) {
                    return outcome.result().get();
                }
                previous = outcome.anomaly();
            } catch (final IOException e) {
                previous = null;
                failure = e;
            }
        }
        throw new StorageException(
                "log cannot be read: directory=" + files.directory() + "; check the permissions and the disk", failure);
    }

    private Outcome<DirectBuffer> tryRead(NavigableSet<Long> segments, long offset) throws IOException {
        final long start = files.startOffset(segments);
        if (offset < start) {
            return outOfRange(offset, start, readLast(segments).endOffset());
        }
        if (segments.isEmpty()) {
            return Outcome.of(empty);
        }
        long end = start;
        SegmentReader.Result incomplete = null;
        for (Long base = segments.floor(offset); base != null; base = segments.higher(base)) {
            final long nextBase = Objects.requireNonNullElse(segments.higher(base), Long.MAX_VALUE);
            final SegmentReader.Result result = reader.read(base, nextBase, offset);
            if (result.batches().capacity() > 0) {
                // The writer completes a segment before it writes to the next.
                return incomplete == null ? found(result.batches(), offset) : corrupt(incomplete);
            }
            end = Math.max(end, result.endOffset());
            if (incomplete == null && result.defect() != null && result.endOffset() < nextBase) {
                incomplete = result;
            }
        }
        if (incomplete != null && isCorrupt(incomplete)) {
            return corrupt(incomplete);
        }
        return offset > end ? outOfRange(offset, start, end) : Outcome.of(empty);
    }

    private SegmentReader.Result readLast(NavigableSet<Long> segments) throws IOException {
        return segments.isEmpty()
                ? new SegmentReader.Result(empty, 0, null)
                : reader.read(segments.last(), Long.MAX_VALUE, Long.MAX_VALUE);
    }

    /** At or above the recovery point, an invalid batch is a write in progress or one that recovery will remove. */
    private boolean isCorrupt(SegmentReader.Result result) throws IOException {
        return result.defect() != null && result.endOffset() < files.recoveryPoint();
    }

    private static Outcome<DirectBuffer> found(DirectBuffer batches, long offset) {
        final long first = BatchDescriptor.baseOffset(batches, 0);
        return new Outcome<>(first > offset ? "gap before " + first : null, () -> batches);
    }

    private static <T> Outcome<T> corrupt(SegmentReader.Result result) {
        final String message = "log is corrupt: offset=" + result.endOffset() + ", " + result.defect()
                + "; after a machine failure open it for writing first, otherwise run 'tidemark log verify'";
        return Outcome.error(message, new CorruptLogException(message));
    }

    private <T> Outcome<T> outOfRange(long offset, long start, long end) {
        return Outcome.error(
                offset < start ? "below the start" : "above the end",
                new OffsetOutOfRangeException(files.directory().toString(), offset, start, Math.max(start, end)));
    }
}
