package io.tidemark.log.checkpoint;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.internal.StoreFileSystem;
import io.tidemark.log.layout.LogFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The sealed file of named reader positions: {@code version=1}, then {@code position.<name>=<offset>} lines. Only
 * {@link #read} is thread-safe.
 */
public final class PositionsFile {
    private static final String VERSION = "version=1\n";
    private static final String STANDALONE_DIRECTORY = "log-0";
    private static final Pattern ENTRY = Pattern.compile("position\\.([^=]+)=(\\d+)");

    private static final Pattern NAME = Pattern.compile("position\\.([A-Za-z0-9._-]{1,249})=");

    private final FileSystem fileSystem;
    private final Path path;
    /** What {@link #current} has read or {@link #write} has stored. Null if the file may hold something else. */
    private @Nullable Map<String, Long> known;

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
        final String text = SmallFile.readSealed(fileSystem, path);
        if (text == null || !text.startsWith(VERSION)) {
            throw corrupt();
        }
        for (final String line : text.lines().skip(1).toList()) {
            final Matcher entry = ENTRY.matcher(line);
            final long offset = entry.matches() ? SmallNumber.parse(entry.group(2)) : -1;
            if (offset < 0 || positions.put(entry.group(1), offset) != null) {
                throw corrupt();
            }
        }
        return positions;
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
        return fileSystem.exists(path) && SmallFile.readSealed(fileSystem, path) == null;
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
        known = null;
        SmallFile.prepare(fileSystem, path, encode(positions));
        fileSystem.rename(path, original);
        SmallFile.commit(fileSystem, path);
        mirror(positions);
    }

    public void write(Map<String, Long> positions) throws IOException {
        final String text = encode(positions);
        known = null;
        SmallFile.replace(fileSystem, path, text);
        mirror(text, positions.isEmpty());
        known = snapshotOf(positions);
    }

    /**
     * Releases up to 0.4 read the positions of {@code log-0} from the data directory. A second file lets them travel
     * with the log's own directory. It needs no fsync, because every open writes it again if it differs.
     */
    public void mirror(Map<String, Long> positions) throws IOException {
        mirror(encode(positions), positions.isEmpty());
    }

    private void mirror(String text, boolean isEmpty) throws IOException {
        final Path logDirectory = path.resolveSibling(STANDALONE_DIRECTORY);
        if (!LogFile.POSITIONS.matches(String.valueOf(path.getFileName())) || !fileSystem.isDirectory(logDirectory)) {
            return;
        }
        final Path mirror = LogFile.LOG_POSITIONS.in(logDirectory);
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
        known = null;
        SmallFile.delete(fileSystem, path);
    }

    private static String encode(Map<String, Long> positions) {
        final StringBuilder text = new StringBuilder(VERSION);
        positions.forEach((name, offset) ->
                text.append("position.").append(name).append('=').append(offset).append('\n'));
        return SmallFile.sealed(text.toString());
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
