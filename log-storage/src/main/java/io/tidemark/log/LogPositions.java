package io.tidemark.log;

import io.tidemark.log.checkpoint.LowerBounds.Bound;
import io.tidemark.log.checkpoint.PositionsFile;
import io.tidemark.log.checkpoint.PositionsId;
import io.tidemark.log.clean.ConsumedRetention;
import io.tidemark.log.core.OpenLog;
import io.tidemark.log.integrity.ForgottenReaders;
import io.tidemark.log.io.internal.Warnings;
import io.tidemark.log.read.TailPosition;
import io.tidemark.log.segment.LogView;
import io.tidemark.log.state.CleanerProgress;
import io.tidemark.log.state.FlushPoint;
import io.tidemark.log.state.LogContext;
import io.tidemark.log.state.LogOwners;
import io.tidemark.log.state.LogSegments;
import io.tidemark.log.state.LogStatus;
import io.tidemark.log.store.DirectoryLayout;
import io.tidemark.log.store.LogDirectories;
import io.tidemark.log.tail.ReaderStarts;
import io.tidemark.log.thread.Headroom;
import io.tidemark.log.thread.Mutex;
import io.tidemark.log.write.LogFlusher;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * The named, durable reader positions of a log; see {@link Log#positions()}. A position is the next offset
 * to read. Positions delay no retention but {@link LogConfig#retentionConsumed()}, and a truncation lowers those above
 * the new log end. Thread-safe.
 *
 * <p>A name has 1 to 249 characters from {@code A-Z a-z 0-9 . _ -}. Methods throw {@link StorageException} if the
 * positions file cannot be read or written, and {@link IllegalStateException} once the log is closed.
 *
 * <p>If the file is corrupt, missing or an older copy, they throw {@link CorruptLogException} until it is restored or
 * the log is salvaged.
 */
@SuppressWarnings("try") // A Mutex is only entered and left.
public final class LogPositions {
    /**
     * The name of the position that {@linkplain Log#salvage salvage} adds at the log start when it has lost positions.
     * While it exists, {@link #deleteConsumedRecords} deletes nothing and compaction keeps all tombstones. {@linkplain
     * #delete Delete} it when every reader has committed again.
     */
    public static final String FORGOTTEN_READERS = ForgottenReaders.NAME;

    private static final long WARNING_INTERVAL_MS = 60_000;
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9._-]{1,249}");
    private static final int NAMES_MAX = 10_000;
    /** A run with fewer commits gains little from slots, and keeps the file that release 0.9 reads. */
    private static final int ADVANCES_BEFORE_SLOTS = 16;

    private final OpenLog log;
    private final LogContext context;
    private final LogStatus status;
    private final LogSegments segments;
    private final FlushPoint flushPoint;
    private final LogFlusher flusher;
    private final CleanerProgress progress;
    private final Path directory;
    private final PositionsFile file;
    private final ReaderStarts starts;
    private final ConsumedRetention consumed;
    private final Mutex lock = new Mutex();
    /** The position of the latest tail of each name. Guarded by {@code lock}. */
    private final Map<String, TailPosition> tails = new HashMap<>();
    /** The number of tails at which the closed ones are removed. */
    private int tailsMax = NAMES_MAX;
    /** After a failed write, a power failure may leave either the old file or the new one. */
    private boolean isUncertain;

    /** Whether this run has stored that the positions are this log's. */
    private boolean isClaimed;

    /** The commits that have raised a position, since the open or since the slots failed. */
    private long advances;
    /** Whether the file may have slots. */
    private boolean mayHaveSlots;

    private boolean isClosing;
    private long nextWarningMs = Long.MIN_VALUE;

    LogPositions(LogOwners owners, OpenLog log) {
        context = owners.context();
        status = owners.status();
        segments = owners.segments();
        flushPoint = owners.flushPoint();
        flusher = log.flusher();
        progress = owners.progress();
        this.log = log;

        directory =
                DirectoryLayout.positionsOf(context.partition(), context.files().directory());
        file = new PositionsFile(context.files().fileSystem(), directory);
        starts = new ReaderStarts(owners);
        consumed = log.retention().consumed();
    }

    /**
     * Stores a position, which may be lower than the previous one. It and the records below it then survive a power
     * failure. Blocks for one or a few fsyncs. If the write fails, either the old or the new position is stored.
     *
     * <p>A truncation may remove records that the latest tail of a name has read. To commit offsets above that
     * truncation again, open a new tail of that name, or close the old one after the exception has reported the
     * truncation.
     *
     * @param name the reader's name; a log can have 10,000
     * @param offset the next offset to read, such as {@link LogTail#position()}
     * @throws OffsetOutOfRangeException if the offset is above the log end, or above a truncation that overtook the
     *     latest {@linkplain #tail tail} of this name
     */
    public void commit(String name, long offset) {
        requireName(name);
        LogContext.requireOffset(offset);
        try (Mutex unused = enter()) {
            final Map<String, Long> positions = new TreeMap<>(read());
            requireNotTruncated(name, offset);
            final long end = segments.view().endOffset();
            if (offset > end) {
                throw new OffsetOutOfRangeException(log.partition().toString(), offset, segments.startOffset(), end);
            }
            final Long previous = positions.put(name, offset);
            if (previous == null && positions.size() > NAMES_MAX) {
                throw new IllegalStateException(
                        "too many positions: name=" + name + ", max=" + NAMES_MAX + "; delete unused ones");
            }
            flusher.flush(offset);
            try {
                starts.onCommit(name, offset, previous == null ? -1 : previous, tails.get(name));
            } catch (final IOException e) {
                throw LogDirectories.failed("positions cannot be written", directory, e);
            }
            final boolean isAdvance = previous != null && offset >= previous && !isUncertain;
            advances += previous != null && offset > previous ? 1 : 0;
            if (!isAdvance || advances <= ADVANCES_BEFORE_SLOTS || isClosing || !advance(positions)) {
                write(positions);
            }
            if (consumed.isEnabled()) {
                consumed.onCommit(Collections.min(positions.values()));
            }
        }
    }

    /**
     * Stores positions in the file's slots. If that fails, the caller must replace the file: a full disk may have no
     * room for slots, and after a failed fsync only a new file is certain to be durable.
     */
    private boolean advance(Map<String, Long> positions) {
        try {
            if (!file.canAdvance()) {
                return false;
            }
            isUncertain = true;
            mayHaveSlots = true;
            context.callbacks().recordFeature(LogFeature.POSITION_SLOTS);
            file.advance(positions);
        } catch (final IOException e) {
            advances = 0;
            return false;
        }
        flushPoint.bounds().raise(Bound.POSITIONS_SUM, PositionsFile.sumOf(positions));
        isUncertain = false;
        return true;
    }

    /** Rejects the offsets of a truncated tail, until it is replaced, or closed after the truncation was reported. */
    private void requireNotTruncated(String name, long offset) {
        final TailPosition tail = tails.get(name);
        if (tail == null || (tail.isClosed() && tail.isReported())) {
            return;
        }
        final long truncatedTo = tail.truncatedTo(segments.truncationHistory());
        if (offset > truncatedTo) {
            tail.markReported();
            throw segments.truncated(offset, truncatedTo);
        }
    }

    /** Returns the position stored under a name, if any. */
    public OptionalLong committed(String name) {
        requireName(name);
        final Long offset = all().get(name);
        return offset == null ? OptionalLong.empty() : OptionalLong.of(offset);
    }

    /** Returns a snapshot of all positions, sorted by name. */
    public Map<String, Long> all() {
        try (Mutex unused = enter()) {
            return read();
        }
    }

    /**
     * Opens a tail at a stored position, or at the log start if there is none. The tail commits nothing itself. It
     * throws {@link OffsetOutOfRangeException} if unread records were deleted, or records that it has read were
     * truncated, and {@link MissedTombstonesException} if compaction has removed tombstones that the reader needs.
     *
     * <p>With {@link LogConfig#retentionConsumed()}, this call commits the log start for a new name, so that the log
     * keeps the reader's records from now on.
     */
    public LogTail tail(String name) {
        try (Mutex unused = enter()) {
            final OptionalLong committed = committed(name);
            if (committed.isEmpty() && consumed.isEnabled()) {
                commit(name, segments.startOffset());
            }
            final LogView view = segments.view();
            // A truncation may be waiting for the lock to lower the stored position.
            final long offset = Math.min(committed.orElse(segments.startOffset()), view.endOffset());
            final TailPosition position = new TailPosition(
                    offset, view.generation(), committed.isEmpty() ? TailPosition.NOT_BEGUN : safeBelow(name, offset));
            if (tails.size() >= tailsMax) {
                tails.values().removeIf(TailPosition::isClosed);
                tailsMax = Math.max(NAMES_MAX, 2 * tails.size());
            }
            tails.put(name, position);
            return new LogTail(log, position);
        }
    }

    private long safeBelow(String name, long offset) {
        try {
            return starts.safeBelow(name, offset);
        } catch (final IOException e) {
            throw LogDirectories.failed("positions cannot be read", directory, e);
        }
    }

    /** Durably removes a position, and returns whether it existed. */
    public boolean delete(String name) {
        requireName(name);
        try (Mutex unused = enter()) {
            final boolean existed = read().containsKey(name);
            if (existed || isUncertain) {
                final Map<String, Long> positions = new TreeMap<>(read());
                positions.remove(name);
                write(positions);
            }
            try {
                starts.onDelete(name);
            } catch (final IOException e) {
                throw LogDirectories.failed("positions cannot be written", directory, e);
            }
            return existed;
        }
    }

    /**
     * Deletes the records below the lowest position; see {@link Log#deleteRecordsBefore}. Without positions it deletes
     * nothing. A reader counts from its first commit. While {@link #FORGOTTEN_READERS} exists, it logs a warning, at
     * most once a minute.
     *
     * @return the log start offset
     */
    public long deleteConsumedRecords() {
        return deleteConsumedBelow(Long.MAX_VALUE);
    }

    private long deleteConsumedBelow(long limit) {
        try (Mutex unused = enter()) {
            final Map<String, Long> positions = read();
            if (isUncertain) {
                write(positions);
            }
            warnOfForgotten(positions);
            return positions.isEmpty()
                    ? segments.startOffset()
                    : log.retention().deleteBefore(Math.min(limit, Collections.min(positions.values())));
        }
    }

    /** Applies {@code retentionConsumed} to the records below an offset. When in doubt, it deletes nothing. */
    void expireConsumed(long agedBelow) {
        try (Mutex unused = enter()) {
            final Map<String, Long> positions = read();
            // Such a tail was opened before the setting applied.
            final boolean hasNewReader = tails.entrySet().stream()
                    .anyMatch(tail -> !tail.getValue().isClosed() && !positions.containsKey(tail.getKey()));
            if (!hasNewReader && !isClosing) {
                deleteConsumedBelow(agedBelow);
            }
        } catch (final StorageException | OffsetOutOfRangeException e) {
            // The readers' own calls report a problem with the positions, and a failed deletion has failed the log.
            // After a full disk or a concurrent truncation, the next check tries again.
        } catch (final IllegalStateException e) {
            if (!status.isClosed()) {
                throw e;
            }
        }
    }

    private void warnOfForgotten(Map<String, Long> positions) {
        if (positions.containsKey(FORGOTTEN_READERS) && context.storeClock().nowMs() >= nextWarningMs) {
            nextWarningMs = context.storeClock().nowMs() + WARNING_INTERVAL_MS;
            Warnings.ofLog(ForgottenReaders.describe(context.files().directory()));
        }
    }

    /** Lowers positions to the log end. Runs at open and after a truncation, before any offset can be reused. */
    void lowerToEnd() {
        try (Mutex unused = lock.enter()) {
            try {
                file.deleteTemporary();
                final Map<String, Long> positions =
                        file.read(flushPoint.bounds().get(Bound.POSITIONS_SUM));
                final long end = segments.view().endOffset();
                if (isUncertain || positions.values().stream().anyMatch(offset -> offset > end)) {
                    positions.replaceAll((name, offset) -> Math.min(offset, end));
                    store(positions);
                } else if (file.hasSlots()) {
                    mayHaveSlots = true;
                    file.forceSlots();
                }
                claim(positions);
                starts.lowerTo(end);
                progress.keepAllTombstones(positions.containsKey(FORGOTTEN_READERS));
                warnOfForgotten(positions);
                flushPoint.bounds().raise(Bound.POSITIONS_SUM, PositionsFile.sumOf(positions));
            } catch (final CorruptLogException e) {
                // The records stay available. Every call that needs a position throws.
                Warnings.ofLog(String.valueOf(e.getMessage()));
                allowDeletionIfCorrupt();
            } catch (final IOException e) {
                throw status.fail("positions cannot be lowered to the log end", e);
            } catch (final RuntimeException | Error e) {
                status.abort(e);
                throw e;
            }
        }
    }

    /** Deleting a file that was reported as corrupt is a deliberate way to remove all positions. */
    private void allowDeletionIfCorrupt() {
        try {
            if (file.isCorrupt()) {
                flushPoint.bounds().lower(Bound.POSITIONS_SUM, 0);
            }
        } catch (final IOException e) {
            throw status.fail("positions cannot be checked", e);
        }
    }

    /** Leaves a file that release 0.9 reads, if the log is still open and the disk allows it. */
    void beforeClose() {
        try (Mutex unused = lock.enter()) {
            isClosing = true;
            if (mayHaveSlots && status.isUsable()) {
                file.removeSlots();
            }
        } catch (final IOException | StorageException e) {
            // Either form has the positions, and the directory keeps its feature for as long as the slots exist.
        }
    }

    /** Waits for a write in progress, which must not outlast the directory lock. The log is closed. */
    void close() {
        try (Mutex unused = lock.enter()) {
            tails.clear();
        }
    }

    private Mutex enter() {
        Headroom.requireStack();
        return lock.enter();
    }

    private Map<String, Long> read() {
        status.requireOpen();
        try {
            return file.current(flushPoint.bounds().get(Bound.POSITIONS_SUM));
        } catch (final IOException e) {
            throw LogDirectories.failed("positions cannot be read", directory, e);
        }
    }

    private void write(Map<String, Long> positions) {
        try {
            isUncertain = true;
            store(positions);
            isUncertain = false;
        } catch (final IOException e) {
            throw LogDirectories.failed("positions cannot be written", directory, e);
        }
    }

    private void store(Map<String, Long> positions) throws IOException {
        final long sum = PositionsFile.sumOf(positions);
        flushPoint.bounds().lower(Bound.POSITIONS_SUM, sum);
        file.write(positions);
        claim(positions);
        progress.keepAllTombstones(positions.containsKey(FORGOTTEN_READERS));
        flushPoint.bounds().raise(Bound.POSITIONS_SUM, sum);
    }

    private void claim(Map<String, Long> positions) {
        if (!isClaimed && !positions.isEmpty()) {
            PositionsId.claim(context.files().fileSystem(), context.files().directory());
            isClaimed = true;
        }
    }

    private static void requireName(String name) {
        if (!NAME.matcher(Objects.requireNonNull(name, "name")).matches()) {
            throw new IllegalArgumentException(String.format(
                    "invalid position name: name=%.260s; use 1 to 249 characters from A-Z a-z 0-9 . _ -", name));
        }
    }
}
