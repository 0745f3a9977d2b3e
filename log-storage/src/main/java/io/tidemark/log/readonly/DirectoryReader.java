package io.tidemark.log.readonly;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.OffsetOutOfRangeException;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.StorageException;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.archive.remote.RemoteFile;
import io.tidemark.log.checkpoint.CleanerCheckpoint;
import io.tidemark.log.checkpoint.SegmentGaps;
import io.tidemark.log.checkpoint.TruncationHistory;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.internal.Denials;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.memory.Buffers;
import io.tidemark.log.readonly.LogFiles.Listing;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Reads a log whose writer may create, trim, replace or delete files at any time. Thread-safe.
 *
 * <p>Listing the directory and reading its files is not atomic, so a concurrent change can look like a gap, an offset
 * out of range or corruption. Such a result counts only when the next attempt confirms it. A valid batch that holds the
 * requested offset needs no confirmation. The first attempt of a read uses the previous listing, so that its cost does
 * not grow with the number of segments.
 */
public final class DirectoryReader {
    /** How long a reader relies on a check of the log's files. */
    public static final long REFRESH_NS = 20_000_000;

    private static final int ATTEMPTS_MAX = 100;

    /** Batches, and the generation of the log in which they were read. */
    public record Page(DirectBuffer batches, long generation) {}

    /** What the small files said, and their {@link LogFiles#stamp} from before they were read. */
    private record Checked(long timeNs, List<Object> stamp, long generation, long startOffset) {}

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
        Outcome<T> run(Listing listing) throws IOException;
    }

    private interface Lookup<T> {
        T run() throws IOException;
    }

    private final LogFiles files;
    private final BatchLocator locator;
    private final SegmentReader reader;
    private final ArchivedRecords archive;
    private final DirectBuffer empty = Buffers.empty();
    private volatile @Nullable Listing latest;
    private volatile @Nullable Checked checked;

    /** The log start on the disk when a read last fell below it. */
    private volatile long localStart;

    public DirectoryReader(FileSystem fileSystem, Path dataDirectory, TopicPartition partition) {
        files = new LogFiles(fileSystem, dataDirectory, partition, null);
        locator = new BatchLocator(fileSystem, files.directory());
        reader = new SegmentReader(fileSystem, files, locator);
        archive = new ArchivedRecords(fileSystem, files.directory());
    }

    public long startOffset() {
        return withArchive(confirmed(listing -> Outcome.of(files.startOffset(listing))));
    }

    /** Whether the log has deleted no records since it had this start. Does not list the directory. */
    public boolean stillStartsAt(long offset) {
        final Listing known = latest;
        return known != null
                && !known.bases().isEmpty()
                && files.exists(known.bases().first(), LogFile.SEGMENT.text())
                && withArchive(unlisted(() -> files.startOffset(known))) == offset;
    }

    private long withArchive(long start) {
        final RemoteFile remote = archive.file();
        return remote == null ? start : Math.min(start, remote.startOffset());
    }

    /** Releases the connection to the log's archive. */
    public void close() {
        archive.close();
    }

    public long endOffset() {
        return confirmed(listing -> {
            final long start = files.startOffset(listing);
            // First, because a writer that flushes often would otherwise always be ahead.
            final long flushed = files.recoveryPoint();
            final SegmentReader.Result last = readLast(listing.bases());
            final long end = Math.max(last.endOffset(), start);
            return end < flushed || last.isCorrupt() ? lost(last, end, flushed) : Outcome.of(end);
        });
    }

    /** Returns the offset up to which the writer has recorded its flushes. */
    public long flushedOffset() {
        return unlisted(files::recoveryPoint);
    }

    /** Also checks that the directory still holds the same log, so it validates what was read before the call. */
    public TruncationHistory truncations() {
        return unlisted(files::truncations);
    }

    /** Like {@link #truncations}, with one that has begun. That may still fail before it removes a record. */
    public TruncationHistory preparedTruncations() {
        return unlisted(files::preparedTruncations);
    }

    /** Returns the progress of compaction, without its times. */
    public CleanerCheckpoint compaction() {
        return unlisted(files::compaction);
    }

    /** Returns the log's id as text, which is empty if it has none yet. */
    public String logId() {
        return files.topicId().map(UUID::toString).orElse("");
    }

    /**
     * Returns whole batches from the first that ends above the offset, or no bytes at the end of the log.
     *
     * @param isWaiting whether the caller will ask again, so that it is enough to look for a segment at this offset
     */
    public DirectBuffer read(long offset, boolean isWaiting) {
        if (offset < localStart) {
            final RemoteFile remote = archive.file();
            if (remote != null && offset >= remote.startOffset()) {
                return archive.read(remote, offset, next -> read(next, isWaiting));
            }
        }
        try {
            return readLocal(offset, isWaiting);
        } catch (final OffsetOutOfRangeException e) {
            final RemoteFile remote = archive.file();
            if (remote == null) {
                throw e;
            }
            localStart = e.logStartOffset();
            if (offset >= remote.startOffset() && offset < e.logStartOffset()) {
                return archive.read(remote, offset, next -> read(next, isWaiting));
            }
            throw new OffsetOutOfRangeException(
                    files.directory().toString(),
                    offset,
                    Math.min(remote.startOffset(), e.logStartOffset()),
                    e.logEndOffset());
        }
    }

    private DirectBuffer readLocal(long offset, boolean isWaiting) {
        final Listing known = latest;
        final DirectBuffer batches = known == null ? null : readListed(known, offset, isWaiting);
        return batches != null ? batches : confirmed(listing -> tryRead(listing, offset));
    }

    /**
     * Reads about so many records with few system calls, or returns null if that needs a complete {@link #read}.
     *
     * <p>It reuses the log start and the generation for up to 20 ms, and only while their files and the log's id file
     * are the same. The limit is for a start that only the bounds file has, and for keys that come back.
     */
    public @Nullable Page readPage(long offset, int records, long nowNs) {
        final Listing known = latest;
        final Long base = known == null ? null : known.bases().floor(offset);
        if (known == null || base == null || records < 1) {
            return null;
        }
        try {
            Checked facts = checked;
            if (facts == null || nowNs - facts.timeNs() > REFRESH_NS) {
                facts = new Checked(nowNs, files.stamp(), files.truncations().generation(), files.startOffset(known));
                checked = facts;
            }
            final long next = Objects.requireNonNullElse(known.bases().higher(base), Long.MAX_VALUE);
            final DirectBuffer batches = offset < facts.startOffset()
                    ? empty
                    : reader.read(base, next, offset, records).batches();
            if (!facts.stamp().equals(files.stamp())) {
                checked = null;
                return null;
            }
            // No other file can fill a gap within a closed segment.
            return batches.capacity() > 0
                            && (next != Long.MAX_VALUE || BatchDescriptor.baseOffset(batches, 0) <= offset)
                    ? new Page(batches, facts.generation())
                    : null;
        } catch (final IOException e) {
            return null;
        }
    }

    /** Returns a follower for one tail. */
    public SegmentFollower newFollower(KeptSegment kept) {
        return new SegmentFollower(files, locator, kept);
    }

    /** Moves a follower to the last segment that is known. */
    public void attach(SegmentFollower follower) {
        final Listing known = latest;
        follower.attach(
                known == null || known.bases().isEmpty() ? 0 : known.bases().last());
    }

    /** Passes on batches from an offset, at least until one matches. Returns false if the log ends first. */
    public boolean scan(long fromOffset, Predicate<RecordBatch> isLast) {
        final RecordBatch ahead = new RecordBatch();
        for (DirectBuffer bytes = read(fromOffset, false);
                bytes.capacity() > 0;
                bytes = read(ahead.nextOffset(), false)) {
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

    /** A cheap hint that nothing was appended at the offset. It does not notice truncations or missing files. */
    public boolean seemsIdleAt(long offset) {
        final Listing known = latest;
        if (known == null || known.bases().isEmpty()) {
            return false;
        }
        final long last = known.bases().last();
        try {
            return reader.endsAt(last, offset) && !hasSegmentAfter(last, offset);
        } catch (final IOException e) {
            return false;
        }
    }

    /** A new segment is named after the log end. */
    private boolean hasSegmentAfter(long last, long endOffset) {
        return endOffset != last && (endOffset < last || files.exists(endOffset, LogFile.SEGMENT.text()));
    }

    /** Returns null unless the result is right whether or not the listing is current. */
    private @Nullable DirectBuffer readListed(Listing listing, long offset, boolean isWaiting) {
        try {
            final Outcome<DirectBuffer> outcome = tryRead(listing, offset);
            if (outcome.anomaly() != null || listing.bases().isEmpty()) {
                return null;
            }
            final DirectBuffer batches = outcome.result().get();
            final long last = listing.bases().last();
            return batches.capacity() > 0 || (isWaiting && !hasSegmentAfter(last, offset)) ? batches : null;
        } catch (final IOException e) {
            return null;
        }
    }

    private <T> T unlisted(Lookup<T> lookup) {
        try {
            return lookup.run();
        } catch (final IOException e) {
            return confirmed(listing -> Outcome.of(lookup.run()));
        }
    }

    private <T> T confirmed(Attempt<T> attempt) {
        String previous = null;
        IOException failure = null;
        for (int i = 0; i < ATTEMPTS_MAX; i++) {
            try {
                final Listing listing = files.list();
                latest = listing;
                checked = null;
                final Outcome<T> outcome = attempt.run(listing);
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
                "log cannot be read: directory=" + files.directory() + "; " + Denials.adviceFor(failure), failure);
    }

    private Outcome<DirectBuffer> tryRead(Listing listing, long offset) throws IOException {
        final NavigableSet<Long> segments = listing.bases();
        final long start = files.startOffset(listing);
        if (offset < start) {
            return outOfRange(offset, start, readLast(segments).endOffset());
        }
        if (!segments.isEmpty() && offset < segments.first()) {
            return missing(offset, segments.first());
        }
        long end = start;
        Outcome<DirectBuffer> incomplete = null;
        long incompleteEnd = 0;
        SegmentReader.Result result = new SegmentReader.Result(empty, start);
        for (Long base = segments.floor(offset); base != null; base = segments.higher(base)) {
            final Long next = segments.higher(base);
            result = reader.read(base, next == null ? Long.MAX_VALUE : next, offset);
            if (result.batches().capacity() > 0) {
                if (base <= offset && next != null) {
                    // No other file can fill a gap within a closed segment.
                    return Outcome.of(result.batches());
                }
                // The writer completes a segment before it writes to the next.
                return incomplete == null ? found(result.batches(), offset) : incomplete;
            }
            end = Math.max(end, result.endOffset());
            if (incomplete == null
                    && next != null
                    && result.endOffset() < next
                    && (result.defect() != null || !files.isLegalGap(base, next))) {
                incomplete = lost(result, Math.max(offset, result.endOffset()), next);
                incompleteEnd = result.endOffset();
            }
        }
        // At or above the recovery point, an invalid batch is a write in progress or one that recovery will remove.
        final long flushed = files.recoveryPoint();
        if (incomplete != null && incompleteEnd < flushed) {
            return incomplete;
        }
        if (end < flushed || result.isCorrupt()) {
            return lost(result, end, flushed);
        }
        return offset > end ? outOfRange(offset, start, end) : Outcome.of(empty);
    }

    private SegmentReader.Result readLast(NavigableSet<Long> segments) throws IOException {
        return segments.isEmpty()
                ? new SegmentReader.Result(empty, 0)
                : reader.read(segments.last(), Long.MAX_VALUE, Long.MAX_VALUE);
    }

    private static Outcome<DirectBuffer> found(DirectBuffer batches, long offset) {
        final long first = BatchDescriptor.baseOffset(batches, 0);
        return new Outcome<>(first > offset ? "gap before " + first : null, () -> batches);
    }

    /** The anomaly leaves out the upper bound, which grows while the writer flushes. */
    private <T> Outcome<T> missing(long fromOffset, long nextOffset) {
        return Outcome.error(
                "missing from " + fromOffset, SegmentGaps.missing(files.directory(), fromOffset, nextOffset));
    }

    /** Returns the error for offsets that should follow the last valid batch of a segment. */
    private <T> Outcome<T> lost(SegmentReader.Result result, long fromOffset, long nextOffset) {
        if (result.defect() == null) {
            return missing(fromOffset, nextOffset);
        }
        final String message = "log is corrupt: offset=" + result.endOffset() + ", " + result.defect()
                + "; after a machine failure open it for writing first, otherwise run Log.salvage or"
                + " 'tidemark log salvage'";
        return Outcome.error(message, new CorruptLogException(message));
    }

    private <T> Outcome<T> outOfRange(long offset, long start, long end) {
        return Outcome.error(
                offset < start ? "below the start" : "above the end",
                new OffsetOutOfRangeException(files.directory().toString(), offset, start, Math.max(start, end)));
    }
}
