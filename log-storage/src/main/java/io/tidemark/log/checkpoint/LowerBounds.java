package io.tidemark.log.checkpoint;

import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.layout.LogFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A second record of what a log has made durable, which shows that one of its other files was cut, removed or replaced
 * by an older copy. Replicas keep none, because they compare themselves with their leader.
 *
 * <p>A bound is raised after what it describes is durable, and lowered durably before that changes. The file may
 * therefore be behind, but is never ahead, and raising needs no fsync. It has a fixed size and is overwritten in place,
 * so it needs no free space either. A missing or corrupt file proves nothing. Thread-safe.
 */
public final class LowerBounds {

    private static final int DIGITS = 19;
    private static final Pattern CONTENT = Pattern.compile("""
            version=1
            flushedOffset=(\\d{19})
            logStartOffset=(\\d{19})
            positionsSum=(\\d{19})
            settingsGeneration=(\\d{19})
            """);
    private static final Bound[] BOUNDS = Bound.values();

    /** The lines of the file, in order. */
    public enum Bound {
        FLUSHED_OFFSET("flushedOffset"),
        LOG_START("logStartOffset"),
        /** See {@link PositionsFile#sumOf}. */
        POSITIONS_SUM("positionsSum"),
        SETTINGS_GENERATION("settingsGeneration");

        private final String key;

        Bound(String key) {
            this.key = key;
        }
    }

    private final FileSystem fileSystem;
    /** Null if no file is kept. */
    private final @Nullable Path path;

    private final long[] values = new long[BOUNDS.length];
    private boolean wasFound;
    /** Whether the file is known to exist with its full size, also after a power failure. */
    private boolean isDurable;

    private boolean isTrimmed;
    /** Open from a flush until {@link #closeFile}, because opening it would add a fifth to the time of a fast fsync. */
    private @Nullable FileHandle kept;

    private LowerBounds(FileSystem fileSystem, @Nullable Path path) {
        this.fileSystem = fileSystem;
        this.path = path;
    }

    /** Returns bounds that stay 0 and are never written. */
    public static LowerBounds none(FileSystem fileSystem) {
        return new LowerBounds(fileSystem, null);
    }

    public static LowerBounds read(FileSystem fileSystem, Path logDirectory) throws IOException {
        final Path path = LogFile.BOUNDS.in(logDirectory);
        final LowerBounds bounds = new LowerBounds(fileSystem, path);
        final String text = SmallFile.readSealed(fileSystem, path);
        final Matcher content = CONTENT.matcher(text == null ? "" : text);
        if (content.matches()) {
            bounds.wasFound = true;
            bounds.isTrimmed = true;
            for (int i = 0; i < BOUNDS.length; i++) {
                bounds.values[i] = Math.max(0, Long.parseUnsignedLong(content.group(i + 1)));
            }
        }
        return bounds;
    }

    /** Durably removes the file of a log that is now used as a replica, which would let it become wrong. */
    public static void remove(FileSystem fileSystem, Path logDirectory) throws IOException {
        final Path path = LogFile.BOUNDS.in(logDirectory);
        if (fileSystem.exists(path) && fileSystem.delete(path)) {
            fileSystem.syncDirectory(logDirectory);
        }
    }

    /** Whether a valid file existed when this was read. */
    public boolean wasFound() {
        return wasFound;
    }

    public synchronized long get(Bound bound) {
        return values[slot(bound)];
    }

    @SuppressWarnings("EnumOrdinal")
    private static int slot(Bound bound) {
        return bound.ordinal();
    }

    /** Raises a bound without an fsync. A failure leaves the file behind, which is safe. */
    public void raise(Bound bound, long value) {
        if (path != null) {
            raise(path, bound, value, false);
        }
    }

    /** Raises the flushed offset as {@link #raise} does, and leaves the file open for the next call. */
    public void raiseFlushedOffset(long offset) {
        if (path != null) {
            raise(path, Bound.FLUSHED_OFFSET, offset, true);
        }
    }

    /** Closes the file if {@link #raiseFlushedOffset} has left it open. */
    public synchronized void closeFile() {
        final FileHandle handle = kept;
        kept = null;
        try {
            if (handle != null) {
                handle.close();
            }
        } catch (final IOException e) {
            isTrimmed = false;
        }
    }

    private synchronized void raise(Path file, Bound bound, long value, boolean keepsOpen) {
        if (value > values[slot(bound)]) {
            values[slot(bound)] = value;
            try {
                if (keepsOpen) {
                    if (kept == null) {
                        kept = fileSystem.open(file, OpenMode.CREATE);
                    }
                    writeTo(kept);
                } else {
                    write(file, false);
                }
            } catch (final IOException e) {
                closeFile();
                isTrimmed = false;
            }
        }
    }

    /** Makes sure that no power failure leaves a file with a lower bound than this. */
    public void raiseDurably(Bound bound, long value) throws IOException {
        if (path != null) {
            setDurably(path, bound, value, true);
        }
    }

    /** Makes sure that no power failure leaves a file with a higher bound than this. */
    public void lower(Bound bound, long value) throws IOException {
        if (path != null) {
            setDurably(path, bound, value, false);
        }
    }

    private synchronized void setDurably(Path file, Bound bound, long value, boolean isRaised) throws IOException {
        final long before = values[slot(bound)];
        if (isRaised ? value <= before : value >= before) {
            return;
        }
        values[slot(bound)] = value;
        try {
            write(file, true);
        } catch (final IOException e) {
            // No file is as safe as a right one, and removing it needs neither space nor a writable block.
            isDurable = false;
            try {
                fileSystem.delete(file);
                fileSystem.syncDirectory(SmallFile.parentOf(file));
            } catch (final IOException also) {
                values[slot(bound)] = before;
                e.addSuppressed(also);
                throw e;
            }
        } catch (final RuntimeException | Error e) {
            // A retry must write again.
            values[slot(bound)] = before;
            throw e;
        }
    }

    /** Opens the file by its path again, in case it has been replaced. */
    private void write(Path file, boolean isForced) throws IOException {
        closeFile();
        try (FileHandle handle = fileSystem.open(file, OpenMode.CREATE)) {
            writeTo(handle);
            if (isForced) {
                handle.force();
            }
        }
        if (isForced && !isDurable) {
            fileSystem.syncDirectory(SmallFile.parentOf(file));
            isDurable = true;
        }
    }

    private void writeTo(FileHandle handle) throws IOException {
        final StringBuilder text = new StringBuilder("version=1\n");
        for (int i = 0; i < BOUNDS.length; i++) {
            final String digits = Long.toString(values[i]);
            text.append(BOUNDS[i].key).append('=');
            text.append("0".repeat(DIGITS - digits.length())).append(digits).append('\n');
        }
        final byte[] bytes = SmallFile.sealed(text.toString()).getBytes(StandardCharsets.UTF_8);
        handle.write(ByteBuffer.wrap(bytes), 0);
        if (!isTrimmed) {
            handle.truncate(bytes.length);
            isTrimmed = true;
        }
    }
}
