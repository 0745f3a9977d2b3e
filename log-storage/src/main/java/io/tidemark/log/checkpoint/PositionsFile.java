package io.tidemark.log.checkpoint;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.UnsupportedFormatException;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.io.internal.StoreFileSystem;
import io.tidemark.log.layout.LogFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The sealed file of named reader positions: {@code version=1}, then {@code position.<name>=<offset>} lines. While they
 * advance often, it has {@link PositionSlots} instead. Only {@link #read} is thread-safe.
 */
public final class PositionsFile {
    private static final String VERSION = "version=1\n";
    private static final String STANDALONE_DIRECTORY = "log-0";
    private static final int READS_MAX = 100;
    private static final int SLOTS_ROOM_BYTES = 1 << 20;
    private static final Pattern ENTRY = Pattern.compile("position\\.([^=]+)=(\\d+)");

    private static final Pattern NAME = Pattern.compile("position\\.([A-Za-z0-9._-]{1,249})=");

    private final FileSystem fileSystem;
    private final Path path;
    /** What {@link #current} has read or {@link #write} has stored. Null if the file may hold something else. */
    private @Nullable Map<String, Long> known;
    /** Set while the file has the slots that this object has written, and no write has failed since. */
    private @Nullable PositionSlots slots;

    private record Content(String entries, boolean hasSlots) {}

    /** {@code directory} is that of a named log, or the data directory for the log {@code log-0}. */
    public PositionsFile(FileSystem fileSystem, Path directory) {
        this(fileSystem, directory, LogFile.POSITIONS.text());
    }

    /** Another file of offsets by reader name. */
    public PositionsFile(FileSystem fileSystem, Path directory, String name) {
        this.fileSystem = fileSystem;
        path = directory.resolve(name);
    }

    /** Returns a new sorted map. A corrupt file throws, because readers would otherwise silently start over. */
    public Map<String, Long> read() throws IOException {
        final Map<String, Long> positions = new TreeMap<>();
        if (!fileSystem.exists(path)) {
            return positions;
        }
        final Content content = readContent();
        if (content == null) {
            throw corrupt();
        }
        for (final String line : content.entries.lines().toList()) {
            final Matcher entry = ENTRY.matcher(line);
            final long offset = entry.matches() ? SmallNumber.parse(entry.group(2)) : -1;
            if (offset < 0 || positions.put(entry.group(1), offset) != null) {
                throw corrupt();
            }
        }
        return positions;
    }

    /**
     * Returns null if the file is missing or corrupt. An invalid slot counts as torn only if two reads agree. A slow
     * reader could otherwise see commit 10 in one slot and a part of commit 13 in the other, and miss commit 11, which
     * had returned before the read began.
     */
    private @Nullable Content readContent() throws IOException {
        String previous = null;
        for (int reads = 1; ; reads++) {
            final String text = SmallFile.read(fileSystem, path, StandardCharsets.ISO_8859_1);
            if (text == null) {
                return null;
            }
            final String lines = SmallFile.unsealed(text, path.toString());
            if (lines != null) {
                return lines.startsWith(VERSION) ? new Content(lines.substring(VERSION.length()), false) : null;
            }
            final PositionSlots.Newest newest = PositionSlots.parse(text);
            if ((newest != null && newest.isWhole()) || text.equals(previous) || reads == READS_MAX) {
                return newest == null ? null : new Content(newest.entries(), true);
            }
            previous = text;
        }
    }

    /** Whether the file has a valid slot, which release 0.9 cannot read. */
    public boolean hasSlots() throws IOException {
        try {
            final Content content = readContent();
            return content != null && content.hasSlots;
        } catch (final UnsupportedFormatException e) {
            return false;
        }
    }

    /** Like {@link #read()}, and also throws if the file is missing or older than one that had this sum. */
    public Map<String, Long> read(long sumMin) throws IOException {
        final Map<String, Long> positions = read();
        if (sumOf(positions) < sumMin) {
            throw new CorruptLogException(problem() + "; restore it, or run 'tidemark log salvage' or Log.salvage");
        }
        return positions;
    }

    /** Like {@link #read(long)} for the file's only writer, which reads it once. The map never changes. */
    public Map<String, Long> current(long sumMin) throws IOException {
        if (known == null) {
            known = snapshotOf(read(sumMin));
        }
        return known;
    }

    /** A {@code TreeMap} copies a sorted map without comparing its names. */
    private static Map<String, Long> snapshotOf(Map<String, Long> positions) {
        return Collections.unmodifiableSortedMap(new TreeMap<>(positions));
    }

    /** Returns 0 if there is no position, or if the file is corrupt, which every call that needs one reports. */
    public long highest() throws IOException {
        try {
            return read().values().stream().max(Long::compare).orElse(0L);
        } catch (final CorruptLogException e) {
            return 0;
        }
    }

    /** Returns a number that rises with every position that advances or is added. */
    public static long sumOf(Map<String, Long> positions) {
        long sum = 0;
        for (final long offset : positions.values()) {
            sum = offset >= Long.MAX_VALUE - sum ? Long.MAX_VALUE : sum + offset + 1;
        }
        return sum;
    }

    public boolean isCorrupt() throws IOException {
        return fileSystem.exists(path) && readContent() == null;
    }

    /** Returns the names that a corrupt file still shows. */
    public List<String> readNames() throws IOException {
        final String text = SmallFile.read(fileSystem, path);
        return NAME.matcher(text == null ? "" : text)
                .results()
                .map(name -> name.group(1))
                .toList();
    }

    public Path path() {
        return path;
    }

    public String problem() {
        return "positions file is " + (fileSystem.exists(path) ? "corrupt or an older copy" : "missing") + ": file="
                + path;
    }

    /** Replaces the file, and keeps the old one under another name. A crash in between leaves no positions. */
    public void replace(Map<String, Long> positions, Path original) throws IOException {
        forget();
        SmallFile.prepare(fileSystem, path, encode(positions));
        fileSystem.rename(path, original);
        SmallFile.commit(fileSystem, path);
        mirror(positions);
    }

    public void write(Map<String, Long> positions) throws IOException {
        final String text = encode(positions);
        forget();
        SmallFile.replace(fileSystem, path, text);
        mirror(text, positions.isEmpty());
        known = snapshotOf(positions);
    }

    /**
     * Like {@link #write}, with slots. If the newer slot is damaged later, the older one applies. So no position may be
     * lower than before, which would make its reader skip records, and none may be new.
     */
    public void advance(Map<String, Long> positions) throws IOException {
        final String entries = entriesOf(positions);
        PositionSlots next = slots;
        forget();
        if (next != null && next.overwrite(fileSystem, path, entries)) {
            overwriteMirror(SmallFile.sealed(VERSION + entries));
        } else {
            next = new PositionSlots(entries);
            SmallFile.replace(fileSystem, path, next.encode(entries));
            mirror(positions);
        }
        known = snapshotOf(positions);
        slots = next;
    }

    /** Whether the slots exist, or fit without the spare files that a full disk needs for its commits. */
    public boolean canAdvance() throws IOException {
        return slots != null || fileSystem.usableBytes(SmallFile.parentOf(path)) >= SLOTS_ROOM_BYTES;
    }

    /** Replaces a file that has slots by a plain one with the same positions. */
    public void removeSlots() throws IOException {
        if (hasSlots()) {
            write(read());
        }
    }

    /** Makes the slots that a killed process has left durable, before records are deleted on their word. */
    public void forceSlots() throws IOException {
        try (FileHandle file = fileSystem.open(path, OpenMode.WRITE)) {
            file.force();
        }
    }

    private void forget() {
        known = null;
        slots = null;
    }

    /** A new file and a rename would take as long as the commit's fsync. The size rarely changes. */
    private void overwriteMirror(String text) throws IOException {
        final Path mirror = mirrorPath();
        if (mirror == null) {
            return;
        }
        try (FileHandle file = fileSystem.open(mirror, OpenMode.WRITE)) {
            if (file.size() == text.length()) {
                file.write(ByteBuffer.wrap(text.getBytes(StandardCharsets.US_ASCII)), 0);
                return;
            }
        } catch (final IOException e) {
            // It is replaced instead.
        }
        mirror(text, false);
    }

    private @Nullable Path mirrorPath() {
        final Path logDirectory = path.resolveSibling(STANDALONE_DIRECTORY);
        return LogFile.POSITIONS.matches(String.valueOf(path.getFileName())) && fileSystem.isDirectory(logDirectory)
                ? LogFile.LOG_POSITIONS.in(logDirectory)
                : null;
    }

    /**
     * Releases up to 0.4 read the positions of {@code log-0} from the data directory. A second file lets them travel
     * with the log's own directory. It needs no fsync, because every open writes it again if it differs.
     */
    public void mirror(Map<String, Long> positions) throws IOException {
        mirror(encode(positions), positions.isEmpty());
    }

    private void mirror(String text, boolean isEmpty) throws IOException {
        final Path mirror = mirrorPath();
        if (mirror == null) {
            return;
        }
        final String before = SmallFile.read(fileSystem, mirror);
        if (before == null ? isEmpty : before.equals(text)) {
            return;
        }
        final Path temporary = SmallFile.temporaryOf(mirror);
        try {
            SmallFile.overwrite(fileSystem, temporary, text);
            fileSystem.rename(temporary, mirror);
        } catch (final IOException e) {
            // A commit must succeed on a full disk. The bounds file shows that the positions are missing here.
            fileSystem.delete(temporary);
            StoreFileSystem.deleteMetadata(fileSystem, mirror);
        }
    }

    /** Durably removes the file, if it exists. */
    public void delete() throws IOException {
        forget();
        SmallFile.delete(fileSystem, path);
    }

    private static String encode(Map<String, Long> positions) {
        return SmallFile.sealed(VERSION + entriesOf(positions));
    }

    private static String entriesOf(Map<String, Long> positions) {
        final StringBuilder text = new StringBuilder();
        positions.forEach((name, offset) ->
                text.append("position.").append(name).append('=').append(offset).append('\n'));
        return text.toString();
    }

    /** Removes what an interrupted write left. */
    public void deleteTemporary() throws IOException {
        final Path temporary = LogFile.UNFINISHED.beside(path);
        if (fileSystem.exists(temporary)) {
            StoreFileSystem.deleteMetadata(fileSystem, temporary);
        }
    }

    private CorruptLogException corrupt() {
        return new CorruptLogException("positions file is corrupt: file=" + path
                + "; restore it, or run 'tidemark log salvage' or Log.salvage");
    }
}
