package io.tidemark.log;

import io.tidemark.log.checkpoint.PositionsFile;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.WindowsFileSystem;
import io.tidemark.log.read.TailPosition;
import io.tidemark.log.readonly.DirectoryReader;
import io.tidemark.log.readonly.KeptSegment;
import io.tidemark.log.runtime.JdkCaches;
import io.tidemark.log.store.DirectoryLayout;
import io.tidemark.log.store.LogDirectories;
import io.tidemark.log.tail.DirectoryBatches;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.agrona.concurrent.NanoClock;

/**
 * Reads a standalone log that another process may be writing; see {@link Log#openReadOnly}. It needs only read
 * permission, takes no lock and maps no file. It stays usable when the writer stops, crashes or restarts. Records are
 * visible once appended, whether or not they are flushed. Thread-safe.
 *
 * <p>Except on Windows, its tails keep the last segment open. A daemon thread of the default {@link LogRuntime} closes
 * that file about two seconds after their last call.
 *
 * <p>Methods throw {@link StorageException} if a read fails or the log is corrupt, incomplete, deleted or replaced, and
 * {@link IllegalStateException} after {@link #close()}.
 */
public final class ReadOnlyLog implements AutoCloseable {
    private static final Pattern BOOKMARK =
            Pattern.compile("(\\d{1,19}):(\\d{1,18}):([0-9a-f-]{36}|)(?::(\\d{1,19}))?");

    private final Path directory;
    private final DirectoryReader reader;
    private final KeptSegment kept;
    private final PositionsFile positions;
    private final NanoClock clock;
    private final CountDownLatch closed = new CountDownLatch(1);

    ReadOnlyLog(FileSystem fileSystem, Path directory, NanoClock clock) {
        this.directory = Objects.requireNonNull(directory, "dir");
        this.clock = clock;
        final FileSystem files = WindowsFileSystem.adapt(fileSystem);
        reader = new DirectoryReader(files, directory, DirectoryLayout.STANDALONE);
        kept = new KeptSegment(files, LogRuntime.shared().scheduler(), clock);
        positions = new PositionsFile(files, directory);
        // Rejects a directory without a log, and records the log's id.
        reader.startOffset();
    }

    /** Returns the first retained offset, or the log end offset if the log is empty. */
    public long logStartOffset() {
        requireOpen();
        return reader.startOffset();
    }

    /** Returns the next offset to be written. The first call may scan the whole active segment. */
    public long logEndOffset() {
        requireOpen();
        return reader.endOffset();
    }

    /** Returns the {@linkplain LogPositions positions} that the writing process has committed, sorted by name. */
    public Map<String, Long> positions() {
        requireOpen();
        try {
            return Collections.unmodifiableMap(positions.read());
        } catch (final IOException e) {
            throw LogDirectories.failed("positions cannot be read", directory, e);
        }
    }

    /**
     * Returns up to {@code recordsMax} records from an offset, without waiting. It returns fewer once the copies
     * fill a quarter of the heap. Offsets whose records salvage has removed are skipped.
     *
     * @throws OffsetOutOfRangeException if the offset is below the log start or above its end
     */
    public List<LogRecord> read(long fromOffset, int recordsMax) {
        requireOpen();
        final DirectoryReader.Page page = reader.readPage(fromOffset, recordsMax, clock.nanoTime());
        final long generation = page == null ? reader.truncations().generation() : page.generation();
        try (ReadOnlyTail tail = open(new TailPosition(fromOffset, generation, TailPosition.NOT_BEGUN))) {
            if (page != null) {
                tail.startWith(page.batches());
            }
            return tail.take(recordsMax);
        }
    }

    /** See {@link Log#cursorBefore}. The cursor notices a deletion or truncation up to 20 ms late. */
    public ReverseCursor cursorBefore(long offset) {
        requireOpen();
        return new ReverseCursor(new DirectoryBatches(reader, clock, toString(), this::requireOpen), offset);
    }

    /**
     * Opens a reader that starts at the given offset and waits for new records.
     *
     * <p>It throws the same exceptions as a {@link LogTail}, but can take up to 20 ms to notice a deletion or
     * truncation. It reports records that were lost in a crash as a truncation.
     */
    public ReadOnlyTail tail(long fromOffset) {
        requireOpen();
        final long safeBelow = safeBelowAt(fromOffset);
        return open(new TailPosition(fromOffset, reader.truncations().generation(), safeBelow));
    }

    /** Returns the {@link TailPosition#safeBelow()} of a reader that is placed at an offset now. */
    long safeBelowAt(long offset) {
        return offset <= 0 || offset <= reader.startOffset()
                ? TailPosition.NOT_BEGUN
                : reader.compaction().safeBelow();
    }

    private ReadOnlyTail open(TailPosition position) {
        return new ReadOnlyTail(this, reader, reader.newFollower(kept), clock, position);
    }

    /**
     * Opens a reader at a {@linkplain ReadOnlyTail#bookmark() bookmark}. Unlike one opened at an offset, it reports a
     * truncation, a loss of records or a removal of unread tombstones that happened since the bookmark was taken.
     *
     * @throws IllegalArgumentException if the text is not a bookmark
     * @throws StorageException if the log was deleted and created again since
     */
    public ReadOnlyTail resume(String bookmark) {
        requireOpen();
        final Matcher parts = BOOKMARK.matcher(Objects.requireNonNull(bookmark, "bookmark"));
        if (!parts.matches()) {
            throw new IllegalArgumentException(String.format(
                    "invalid bookmark: bookmark=%.100s; pass the result of ReadOnlyTail.bookmark()", bookmark));
        }
        if (!parts.group(3).isEmpty() && !parts.group(3).equals(reader.logId())) {
            throw new StorageException(
                    "bookmark belongs to another log: directory=" + directory + ", bookmark=" + bookmark + ", logId="
                            + reader.logId() + "; if the log was created again, read it from its start");
        }
        final long offset = Long.parseLong(parts.group(1));
        final long safeBelow =
                offset == 0 ? TailPosition.NOT_BEGUN : Long.parseLong(Objects.requireNonNullElse(parts.group(4), "0"));
        return open(new TailPosition(offset, Long.parseLong(parts.group(2)), safeBelow));
    }

    String bookmarkOf(TailPosition position) {
        final long offset = position.offset();
        return offset + ":" + position.generation() + ":" + reader.logId()
                + (offset > 0 && position.safeBelow() > offset ? ":" + position.safeBelow() : "");
    }

    void requireOpen() {
        if (closed.getCount() == 0) {
            throw new IllegalStateException("log is closed: directory=" + directory + "; open it again");
        }
    }

    void pause(long pauseNs) throws InterruptedException {
        if (closed.await(pauseNs, TimeUnit.NANOSECONDS)) {
            requireOpen();
        }
    }

    /** Returns the log's directory. */
    @Override
    public String toString() {
        return directory.toString();
    }

    /** Closes this reader. Waiting tails throw {@link IllegalStateException}. Idempotent. */
    @Override
    public void close() {
        closed.countDown();
        kept.close();
        reader.close();
        JdkCaches.release();
    }
}
