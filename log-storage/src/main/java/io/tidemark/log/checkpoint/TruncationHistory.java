package io.tidemark.log.checkpoint;

import io.tidemark.log.io.FileSystem;
import io.tidemark.log.layout.LogFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The truncations of a log, from which a reader learns whether offsets below its position were reused. Each truncation
 * starts a higher generation, and replaces the entries that are not below it. Immutable.
 *
 * <p>A recovery counts as a truncation, but nobody asked for it, so a backup must not follow it. Its generation is a
 * multiple of 65,536, and that of a call is not.
 */
public final class TruncationHistory {
    public static final TruncationHistory EMPTY = new TruncationHistory(List.of());

    static final int ENTRIES_MAX = 1000;

    private static final long RECOVERY_STEP = 1 << 16;
    private static final String VERSION = "version=1\n";
    private static final Pattern ENTRY = Pattern.compile("generation\\.(\\d{1,18})=(\\d+)");
    /** Stands for a corrupt file: every earlier reader may have missed a truncation. */
    private static final TruncationHistory UNKNOWN = new TruncationHistory(List.of(new Entry(1L << 32, 0)));

    private record Entry(long generation, long endOffset) {
        boolean isRecovery() {
            return generation % RECOVERY_STEP == 0;
        }
    }

    private final List<Entry> entries;

    private TruncationHistory(List<Entry> entries) {
        this.entries = entries;
    }

    public long generation() {
        return entries.isEmpty() ? 0 : entries.get(entries.size() - 1).generation();
    }

    /** Returns the lowest log end that a truncation has left since a generation, or {@code Long.MAX_VALUE}. */
    public long lowestEndSince(long generation) {
        if (generation >= generation()) {
            // A later generation is that of a history that was lost or replaced by an older copy.
            return generation == generation() ? Long.MAX_VALUE : 0;
        }
        return entries.stream()
                .filter(entry -> entry.generation() > generation)
                .findFirst()
                .orElseThrow()
                .endOffset();
    }

    /** The same, but only for the truncations that the application has called for. */
    public long lowestRequestedEndSince(long generation) {
        return entries.stream()
                .filter(entry -> entry.generation() > generation && !entry.isRecovery())
                .mapToLong(Entry::endOffset)
                .findFirst()
                .orElse(Long.MAX_VALUE);
    }

    /** Returns the generation of the last truncation that another history has too, or 0. */
    public long lastSharedWith(TruncationHistory other) {
        return entries.stream()
                .filter(other.entries::contains)
                .mapToLong(Entry::generation)
                .max()
                .orElse(0);
    }

    /** Adds a truncation. Beyond the size limit the two oldest entries merge, which can only report too much. */
    public TruncationHistory with(long endOffset) {
        final long generation = generation() + 1;
        return with(new Entry(generation % RECOVERY_STEP == 0 ? generation + 1 : generation, endOffset));
    }

    /** Adds a recovery. It keeps a call that left the same end, which a backup may have yet to follow. */
    public TruncationHistory withRecovery(long endOffset) {
        return with(new Entry((generation() / RECOVERY_STEP + 1) * RECOVERY_STEP, endOffset));
    }

    private TruncationHistory with(Entry added) {
        final List<Entry> next = new ArrayList<>(entries);
        next.removeIf(entry -> entry.endOffset() > added.endOffset()
                || (entry.endOffset() == added.endOffset() && (entry.isRecovery() || !added.isRecovery())));
        next.add(added);
        if (next.size() > ENTRIES_MAX) {
            final Entry oldest = next.remove(0);
            next.set(0, new Entry(next.get(0).generation(), oldest.endOffset()));
        }
        return new TruncationHistory(next);
    }

    public static TruncationHistory read(FileSystem fileSystem, Path logDirectory) throws IOException {
        final Path path = LogFile.TRUNCATIONS.in(logDirectory);
        return fileSystem.exists(path) ? parse(fileSystem, path) : EMPTY;
    }

    /** Also reads a truncation in progress, which removes segments before it renames its history. */
    public static TruncationHistory readPrepared(FileSystem fileSystem, Path logDirectory) throws IOException {
        final TruncationHistory prepared =
                parse(fileSystem, SmallFile.temporaryOf(LogFile.TRUNCATIONS.in(logDirectory)));
        return prepared.entries.equals(UNKNOWN.entries) ? read(fileSystem, logDirectory) : prepared;
    }

    private static TruncationHistory parse(FileSystem fileSystem, Path path) throws IOException {
        final String text = SmallFile.readSealed(fileSystem, path);
        if (text == null || !text.startsWith(VERSION)) {
            return UNKNOWN;
        }
        final List<Entry> entries = new ArrayList<>();
        for (final String line : text.lines().skip(1).toList()) {
            final Matcher entry = ENTRY.matcher(line);
            if (!entry.matches() || SmallNumber.parse(entry.group(2)) < 0) {
                return UNKNOWN;
            }
            entries.add(new Entry(Long.parseLong(entry.group(1)), SmallNumber.parse(entry.group(2))));
        }
        return new TruncationHistory(entries);
    }

    /** Writes this history to a temporary file, for {@link SmallFile#commit}. */
    public void prepare(FileSystem fileSystem, Path logDirectory) throws IOException {
        final StringBuilder text = new StringBuilder(VERSION);
        for (final Entry entry : entries) {
            text.append("generation." + entry.generation() + "=" + entry.endOffset() + "\n");
        }
        SmallFile.prepare(fileSystem, LogFile.TRUNCATIONS.in(logDirectory), SmallFile.sealed(text.toString()));
    }
}
