package io.tidemark.log.checkpoint;

import io.tidemark.log.TopicPartition;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.segment.LogView;
import io.tidemark.log.segment.Segment;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The bounds file of a log. It describes the log without its data directory, and shows that one of its other files was
 * cut, removed or replaced by an older copy. It names the files and the run that wrote it, because its bounds prove a
 * loss only there. Replicas keep none, because they compare themselves with their leader.
 *
 * <p>A bound is raised after what it describes is durable, and lowered durably before that changes. The file may
 * therefore be behind, but is never ahead, and raising needs no fsync. It fits one sector and is overwritten in place,
 * so it needs no free space either. A missing or corrupt file proves nothing. Thread-safe.
 */
public final class LowerBounds {

    private static final String VERSION = "version=1\n";
    private static final int DIGITS = 19;
    private static final String NUMBER = "(\\d{19})";
    private static final Bound[] BOUNDS = Bound.values();
    /** Release 0.4 wrote only the first lines. It rejects a higher version, but replaces a file with more lines. */
    private static final int UNTIED_LINES = 4;

    private static final Pattern CONTENT = Pattern.compile(
            VERSION + linesOf(0, UNTIED_LINES, NUMBER) + "(?:" + linesOf(UNTIED_LINES, BOUNDS.length, NUMBER) + ")?");
    private static final byte[] BLANK = SmallFile.sealed(VERSION + linesOf(0, BOUNDS.length, "0".repeat(DIGITS)))
            .getBytes(StandardCharsets.UTF_8);

    /** The lines of the file, in order. Only the first four are bounds that callers raise and lower. */
    public enum Bound {
        FLUSHED_OFFSET("flushedOffset"),
        LOG_START("logStartOffset"),
        /** See {@link PositionsFile#sumOf}. */
        POSITIONS_SUM("positionsSum"),
        SETTINGS_GENERATION("settingsGeneration"),
        /** The size of the segments after a clean close. It is 0 while the log is open, and if it has no records. */
        CLOSED_BYTES("closedBytes"),
        /** The base of the last segment when the file was written. The log may have rolled since. */
        LAST_SEGMENT("lastSegment"),
        HASHED_BELOW("hashedBelow"),
        SEGMENTS_HASH("segmentsHash"),
        PREVIOUS_HASH("previousHash"),
        /** A hash of the data directory's id and the log's name. See also {@link #ownsStart}. */
        HOME("home"),
        /** The run of that data directory that last opened the log. */
        RUN("run"),
        INODES("inodes"),
        CHANGED_MS("changedMs"),
        /** The birth time of this file. Releases 0.5 and 0.6 accept no further line, and write a 32-bit hash here. */
        BORN_MS("access");

        private final String key;

        Bound(String key) {
            this.key = key;
        }
    }

    private final FileSystem fileSystem;
    /** Null if no file is kept. */
    private final @Nullable Path path;

    private final long[] values = new long[BOUNDS.length];
    /** Set without the monitor, so that a roll never waits for an fsync. */
    private volatile long lastSegment;

    private boolean wasFound;
    private boolean isTied;
    /** Whether the file is known to exist with its full size, also after a power failure. */
    private boolean isDurable;

    private boolean isTrimmed;
    /** Whether the files are those of the running log. Until then, a write keeps the identity that was read. */
    private boolean isClaimed;
    /** Open from a flush until {@link #closeFile}, because opening it would add a fifth to the time of a fast fsync. */
    private @Nullable FileHandle kept;
    /** The content, which is reused while the file is open. */
    private @Nullable ByteBuffer text;

    private LowerBounds(FileSystem fileSystem, @Nullable Path path) {
        this.fileSystem = fileSystem;
        this.path = path;
    }

    private static String linesOf(int from, int to, String value) {
        return Arrays.stream(BOUNDS, from, to)
                .map(bound -> bound.key + "=" + value + "\n")
                .collect(Collectors.joining());
    }

    /** Returns bounds that stay 0 and are never written. */
    public static LowerBounds none(FileSystem fileSystem) {
        return new LowerBounds(fileSystem, null);
    }

    /** Returns bounds of 0 that replace the file, whatever it says. */
    public static LowerBounds empty(FileSystem fileSystem, Path logDirectory) {
        return new LowerBounds(fileSystem, LogFile.BOUNDS.in(logDirectory));
    }

    public static LowerBounds read(FileSystem fileSystem, Path logDirectory) throws IOException {
        final LowerBounds bounds = empty(fileSystem, logDirectory);
        final String text = SmallFile.readSealed(fileSystem, LogFile.BOUNDS.in(logDirectory));
        final Matcher content = CONTENT.matcher(text == null ? "" : text);
        if (content.matches()) {
            bounds.wasFound = true;
            bounds.isTrimmed = true;
            bounds.isTied = content.group(BOUNDS.length) != null;
            for (int i = 0; i < (bounds.isTied ? BOUNDS.length : UNTIED_LINES); i++) {
                bounds.values[i] = Math.max(0, Long.parseUnsignedLong(content.group(i + 1)));
            }
            bounds.lastSegment = bounds.values[slot(Bound.LAST_SEGMENT)];
        }
        return bounds;
    }

    /** Returns {@link Bound#HOME} for a log with a name in a data directory. */
    public static long homeOf(UUID directoryId, TopicPartition log) {
        final CRC32C name = new CRC32C();
        name.update(log.toString().getBytes(StandardCharsets.UTF_8));
        return (directoryId.getMostSignificantBits() ^ directoryId.getLeastSignificantBits() ^ name.getValue())
                & Long.MAX_VALUE;
    }

    /** Durably describes a complete backup, which then opens like a log that was closed cleanly and moved. */
    public static void writeClosed(FileSystem fileSystem, Path logDirectory, Map<Bound, Long> values)
            throws IOException {
        final LowerBounds bounds = empty(fileSystem, logDirectory);
        values.forEach(bounds::put);
        bounds.lastSegment = values.getOrDefault(Bound.LAST_SEGMENT, 0L);
        bounds.write(LogFile.BOUNDS.in(logDirectory), true);
    }

    /** Whether the log keeps a bounds file, as all but replicas do. */
    public boolean hasFile() {
        return path != null;
    }

    /** Whether a valid file existed when this was read. */
    public boolean wasFound() {
        return wasFound;
    }

    /** Whether that file had the lines after the first four. */
    public boolean isTied() {
        return isTied;
    }

    /** Returns bounds of 0 that replace the same file. */
    public LowerBounds emptied() {
        return new LowerBounds(fileSystem, path);
    }

    /** Returns the bounds of a file that is not {@linkplain #isTied tied}, with one of them set to 0. */
    public synchronized LowerBounds without(Bound bound) {
        final LowerBounds rest = emptied();
        System.arraycopy(values, 0, rest.values, 0, UNTIED_LINES);
        rest.wasFound = wasFound;
        rest.put(bound, 0);
        return rest;
    }

    public synchronized long get(Bound bound) {
        return bound == Bound.LAST_SEGMENT ? lastSegment : values[slot(bound)];
    }

    public synchronized SegmentsHash segmentsHash() {
        return new SegmentsHash(get(Bound.HASHED_BELOW), get(Bound.SEGMENTS_HASH), get(Bound.PREVIOUS_HASH));
    }

    @SuppressWarnings("EnumOrdinal")
    private static int slot(Bound bound) {
        return bound.ordinal();
    }

    private void put(Bound bound, long value) {
        values[slot(bound)] = value;
    }

    /** Ties the bounds file to the present files and to a run. The next write stores that. */
    public synchronized void claim(long home, long run) {
        put(Bound.HOME, ownsStart(home) ? home ^ 1 : home);
        put(Bound.RUN, run);
        put(Bound.CLOSED_BYTES, 0);
        isClaimed = true;
        isTrimmed = false;
    }

    /** Notes the segments of a log that was opened or truncated. The next write stores them. */
    public synchronized void describe(LogView view) {
        lastSegment = view.active().baseOffset();
        if (get(Bound.SEGMENTS_HASH) == 0) {
            // Compaction may have replaced any closed segment.
            put(Bound.HASHED_BELOW, lastSegment);
        }
        hash(view, view.startOffset());
    }

    /** Call before segments change in a way that the hash does not follow. The next write stores that. */
    public synchronized void forgetSegments() {
        put(Bound.SEGMENTS_HASH, 0);
        put(Bound.PREVIOUS_HASH, 0);
    }

    /** Notes a new last segment. The next write stores it. Never blocks. */
    public void rolled(long baseOffset) {
        lastSegment = baseOffset;
    }

    /** Leaves out the segments that compaction has not reached, so that a copy may end in any of them. */
    private void hash(LogView view, long startOffset) {
        final int end = view.floor(Math.max(startOffset, get(Bound.HASHED_BELOW)));
        long hash = SegmentsHash.EMPTY;
        for (int i = view.floor(startOffset); i < end; i++) {
            hash = SegmentsHash.with(
                    hash, view.segment(i).baseOffset(), view.segment(i).size());
        }
        put(Bound.HASHED_BELOW, view.segment(end).baseOffset());
        put(Bound.SEGMENTS_HASH, hash);
        put(Bound.PREVIOUS_HASH, hash);
    }

    /** Durably raises the log start. Call before the segments below it leave the view. */
    public synchronized void raiseStart(LogView view, long startOffset) throws IOException {
        if (path != null && startOffset > get(Bound.LOG_START)) {
            hash(view, startOffset);
            raiseDurably(Bound.LOG_START, startOffset);
        }
    }

    /**
     * Whether the checkpoint at this home may be behind the log start in this file. In a large store, releases up to
     * 0.9 stored a deletion only here, and inverted the lowest bit of the home.
     */
    private boolean ownsStart(long home) {
        return get(Bound.HOME) == (home ^ 1);
    }

    /** Returns the log start if the log {@linkplain #ownsStart owns} it at this home, and otherwise 0. */
    public synchronized long startOwnedAt(long home) {
        return ownsStart(home) ? get(Bound.LOG_START) : 0;
    }

    /** Whether the bounds file was written under this name in this data directory. */
    public synchronized boolean isAt(long home) {
        return get(Bound.HOME) == home || ownsStart(home);
    }

    /** Durably announces that compaction replaces segments, which end at an offset, with their copies. */
    public synchronized void replacing(LogView view, List<Segment> sources, long endOffset, List<Segment> copies)
            throws IOException {
        if (path == null) {
            return;
        }
        // The records that supersede the removed ones can be in any closed segment that is flushed.
        put(Bound.HASHED_BELOW, Math.max(get(Bound.HASHED_BELOW), Math.max(endOffset, get(Bound.FLUSHED_OFFSET))));
        hash(view, view.startOffset());
        long hash = get(Bound.SEGMENTS_HASH);
        for (int i = 0; i < copies.size(); i++) {
            if (i == copies.size() - 1 || copies.get(i + 1).baseOffset() > view.startOffset()) {
                hash = SegmentsHash.with(
                        hash, copies.get(i).baseOffset(), copies.get(i).size());
            }
        }
        for (final Segment source : sources) {
            hash = SegmentsHash.with(hash, source.baseOffset(), source.size());
        }
        put(Bound.SEGMENTS_HASH, hash);
        storeDurably();
    }

    /** Records a clean close, after the segments are durable. */
    public synchronized void closed(LogView view) {
        describe(view);
        put(Bound.CLOSED_BYTES, view.startOffset() < view.endOffset() ? view.sizeBytes() : 0);
        store();
    }

    /** Raises a bound without an fsync. A failure leaves the file behind, which is safe. */
    public void raise(Bound bound, long value) {
        raise(bound, value, false);
    }

    /** Raises the flushed offset as {@link #raise} does, and leaves the file open for the next call. */
    public void raiseFlushedOffset(long offset) {
        raise(Bound.FLUSHED_OFFSET, offset, true);
    }

    /** Closes the file if {@link #raiseFlushedOffset} has left it open. */
    public synchronized void closeFile() {
        final FileHandle handle = kept;
        kept = null;
        text = null;
        try {
            if (handle != null) {
                handle.close();
            }
        } catch (final IOException e) {
            isTrimmed = false;
        }
    }

    private synchronized void raise(Bound bound, long value, boolean keepsOpen) {
        if (path != null && value > values[slot(bound)]) {
            put(bound, value);
            store(keepsOpen);
        }
    }

    /** Writes the file without an fsync. A failure leaves it behind, which is safe. */
    public synchronized void store() {
        store(false);
    }

    private void store(boolean keepsOpen) {
        if (path == null) {
            return;
        }
        try {
            if (keepsOpen) {
                if (kept == null) {
                    kept = fileSystem.open(path, OpenMode.CREATE);
                }
                writeTo(kept, path);
            } else {
                write(path, false);
            }
        } catch (final IOException e) {
            closeFile();
            isTrimmed = false;
        }
    }

    /** Makes sure that no power failure leaves a file with a lower bound than this. */
    public void raiseDurably(Bound bound, long value) throws IOException {
        setDurably(bound, value, true);
    }

    /** Makes sure that no power failure leaves a file with a higher bound than this. */
    public void lower(Bound bound, long value) throws IOException {
        setDurably(bound, value, false);
    }

    private synchronized void setDurably(Bound bound, long value, boolean isRaised) throws IOException {
        final long before = values[slot(bound)];
        if (path == null || (isRaised ? value <= before : value >= before)) {
            return;
        }
        put(bound, value);
        try {
            storeDurably();
        } catch (final IOException | RuntimeException | Error e) {
            // A retry must write again.
            values[slot(bound)] = before;
            throw e;
        }
    }

    /** Makes sure that no power failure leaves an earlier version of the file. */
    public synchronized void storeDurably() throws IOException {
        if (path == null) {
            return;
        }
        try {
            write(path, true);
        } catch (final IOException e) {
            // No file is as safe as a right one, and removing it needs neither space nor a writable block.
            isDurable = false;
            isTrimmed = false;
            try {
                fileSystem.delete(path);
                fileSystem.syncDirectory(SmallFile.parentOf(path));
            } catch (final IOException also) {
                e.addSuppressed(also);
                throw e;
            }
        }
    }

    /** Opens the file by its path again, in case it has been replaced. */
    private void write(Path file, boolean isForced) throws IOException {
        closeFile();
        try (FileHandle handle = fileSystem.open(file, OpenMode.CREATE)) {
            writeTo(handle, file);
            if (isForced) {
                handle.force();
            }
        }
        if (isForced && !isDurable) {
            fileSystem.syncDirectory(SmallFile.parentOf(file));
            isDurable = true;
        }
    }

    private void writeTo(FileHandle handle, Path file) throws IOException {
        if (isClaimed && !isTrimmed) {
            final FileIdentity identity = FileIdentity.of(fileSystem, SmallFile.parentOf(file));
            put(Bound.INODES, identity.inodes());
            put(Bound.CHANGED_MS, identity.changedMs());
            put(Bound.BORN_MS, fileSystem.bornMs(file));
        }
        put(Bound.LAST_SEGMENT, lastSegment);
        handle.write(encode(), 0);
        if (!isTrimmed) {
            handle.truncate(BLANK.length);
            isTrimmed = true;
        }
    }

    /** Runs at every flush, so it only fills in the digits. */
    private ByteBuffer encode() {
        final ByteBuffer buffer = text != null ? text : ByteBuffer.allocate(BLANK.length);
        text = kept == null ? null : buffer;
        final byte[] bytes = buffer.clear().put(BLANK).array();
        int end = VERSION.length();
        for (int i = 0; i < BOUNDS.length; i++) {
            end += BOUNDS[i].key.length() + 1 + DIGITS;
            int at = end++;
            for (long rest = values[i]; rest > 0; rest /= 10) {
                bytes[--at] = (byte) ('0' + rest % 10);
            }
        }
        SmallFile.reseal(bytes, end);
        return buffer.flip();
    }
}
