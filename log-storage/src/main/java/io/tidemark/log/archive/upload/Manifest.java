package io.tidemark.log.archive.upload;

import io.tidemark.log.CleanupPolicy;
import io.tidemark.log.checkpoint.SettingsFile;
import io.tidemark.log.checkpoint.SmallFile;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.format.LostBatch;
import io.tidemark.log.io.ObjectStore;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The one object of an archive that changes. It says which records the archive has, and who may add to it.
 *
 * @param sequence rises with every write
 * @param settings the log's stored settings, without the location
 * @param positions the reader positions, none above the end
 */
public record Manifest(
        long sequence,
        Writer writer,
        Clock clock,
        Contents contents,
        Map<String, String> settings,
        Map<String, Long> positions) {
    public static final String KEY = "manifest";

    /** Has room for the most positions that a log can have. */
    static final int BYTES_MAX = 4 << 20;

    /**
     * The process that wrote the manifest.
     *
     * @param generation rises with every claim
     * @param logId the topic id of the log, which a restore changes
     * @param run differs for each open of a log
     */
    public record Writer(long generation, String logId, String run) {
        /** Release 0.4 named a run by a long in hexadecimal. The names of later releases are longer. */
        boolean isRelease04() {
            return run.length() <= 2 * Long.BYTES;
        }
    }

    /**
     * The time of the write.
     *
     * @param archiveMs by the archive's own clock, which no wall clock change can advance
     * @param storeMs by the writer's store clock
     */
    public record Clock(long archiveMs, long storeMs, long wallMs) {}

    /** Identifies the last uploaded batch. */
    public record LastBatch(long baseOffset, int crc, int leaderEpoch) {
        public static final LastBatch NONE = new LastBatch(-1, 0, BatchDescriptor.NO_EPOCH);

        public static LastBatch at(DirectBuffer buffer, int index) {
            return new LastBatch(
                    BatchDescriptor.baseOffset(buffer, index),
                    buffer.getInt(index + BatchDescriptor.CRC, ByteOrder.BIG_ENDIAN),
                    BatchDescriptor.leaderEpoch(buffer, index));
        }
    }

    /**
     * What compaction has done to a copy of a log.
     *
     * @param cleanedOffset a record may be missing because of a later one below this offset
     * @param safeBelow no tombstone below this offset deletes a value that the copy has
     * @param removedBelow tombstones below this offset may be missing
     */
    public record Compaction(long cleanedOffset, long safeBelow, long removedBelow) {
        public static final Compaction NONE = new Compaction(0, 0, 0);
    }

    /**
     * When an archive last lost records, by the writer's wall clock. A time is 0 if it is unknown or there is none.
     *
     * @param expiredWallMs to retention or compaction
     * @param deletedWallMs to a deletion, or to a change of the retention
     */
    public record Drops(long expiredWallMs, long deletedWallMs) {
        public static final Drops NONE = new Drops(0, 0);
    }

    /**
     * The records of an archive.
     *
     * @param bytes the size of the batches in the objects that end above the start
     * @param entries consecutive, from the one that holds the start
     */
    public record Contents(
            long startOffset,
            long endOffset,
            long bytes,
            LastBatch last,
            Compaction compaction,
            List<Entry> entries,
            Drops drops) {
        /** Returns the same offsets in other objects. */
        Contents with(List<Entry> newEntries, Compaction newCompaction) {
            return new Contents(startOffset, endOffset, bytes, last, newCompaction, newEntries, drops);
        }

        Contents with(Drops newDrops) {
            return new Contents(startOffset, endOffset, bytes, last, compaction, entries, newDrops);
        }
    }

    /**
     * A manifest as the store has it.
     *
     * @param hasCutGrace whether the caller has ended a grace period early to make room for its write
     */
    public record Stored(Manifest manifest, String version, boolean hasCutGrace) {
        public Stored(Manifest manifest, String version) {
            this(manifest, version, false);
        }
    }

    public long startOffset() {
        return contents.startOffset;
    }

    public long endOffset() {
        return contents.endOffset;
    }

    /** Returns the batch that ends a download if compaction has removed the last records, to keep their offsets. */
    public byte[] emptyLastBatch() {
        return LostBatch.encodeEmpty(endOffset() - 1, endOffset(), Math.max(0, contents.last.leaderEpoch));
    }

    /** Whether the log was compacted at the time of the write. It then has all its records on the local disk. */
    public boolean compacts() {
        final String policy = settings.get(SettingsFile.POLICY);
        return policy != null && CleanupPolicy.parse(policy).compacts();
    }

    /** Returns this manifest with other reader positions. */
    public Manifest withPositions(Map<String, Long> others) {
        return new Manifest(sequence, writer, clock, contents, settings, others);
    }

    /**
     * Returns this manifest as if its writer had run until a time by the wall clock, but at most for one grace period.
     * A wrong clock therefore cannot end the grace period of what the last write has dropped.
     */
    public Manifest agedUntil(long wallMs) {
        final long passedMs = Math.max(0, Math.min(wallMs - clock.wallMs, SettingsFile.gracePeriodMs(settings)));
        final Clock later = new Clock(clock.archiveMs + passedMs, clock.storeMs, clock.wallMs);
        return new Manifest(sequence, writer, later, contents, settings, positions);
    }

    /** Returns this manifest with another grace period. */
    public Manifest withGracePeriodMs(long periodMs) {
        final Map<String, String> next = new TreeMap<>(settings);
        SettingsFile.putGracePeriodMs(next, periodMs);
        return new Manifest(sequence, writer, clock, contents, next, positions);
    }

    /** Returns the offset from which a later manifest has other objects, without those below its start. */
    long firstChange(Manifest later) {
        final Set<Entry> kept = new HashSet<>(later.contents.entries);
        return contents.entries.stream()
                .filter(entry -> entry.endOffset() > later.startOffset() && !kept.contains(entry))
                .mapToLong(Entry::baseOffset)
                .findFirst()
                .orElse(endOffset());
    }

    /** Returns null if the saved manifest is missing or corrupt. */
    static @Nullable Manifest readSaved(ObjectStore store, SavedManifest saved) throws IOException {
        final ObjectStore.Versioned found = store.get(saved.key(), BYTES_MAX);
        return found == null ? null : unseal(found, "location=" + store.location() + ", key=" + saved.key());
    }

    static @Nullable Manifest unseal(ObjectStore.Versioned found, String source) {
        final String text = SmallFile.unsealed(new String(found.bytes(), StandardCharsets.UTF_8), source);
        return text == null ? null : parse(text);
    }

    /** Returns the store's manifest, or null if it has none. */
    public static @Nullable Stored read(ObjectStore store) throws IOException {
        final ObjectStore.Versioned found = store.get(KEY, BYTES_MAX);
        if (found == null) {
            return null;
        }
        final String source = "location=" + store.location() + ", key=" + KEY;
        final Manifest manifest = unseal(found, source);
        if (manifest == null) {
            throw MissingManifest.corrupt(source);
        }
        return new Stored(manifest, found.version());
    }

    /** Writes this manifest if the store's still has a version, and returns the new version or null. */
    @Nullable
    String replace(ObjectStore store, @Nullable String version) throws IOException {
        return store.replace(KEY, version, sealed());
    }

    /** Writes the copy that {@link #readSaved} reads. */
    void save(ObjectStore store, SavedManifest saved) throws IOException {
        final byte[] text = sealed();
        store.put(saved.key(), text.length, () -> new ByteArrayInputStream(text));
    }

    /** Returns the bytes that the store has. */
    public byte[] sealed() {
        return SmallFile.sealed(encode()).getBytes(StandardCharsets.UTF_8);
    }

    /** Returns the text without its seal. */
    public String encode() {
        final StringBuilder text = new StringBuilder("version=1\n");
        line(text, "sequence", sequence);
        line(text, "writer", writer.generation, writer.logId, writer.run);
        line(text, "clock", clock.archiveMs, clock.storeMs, clock.wallMs);
        line(text, "range", contents.startOffset, contents.endOffset, contents.bytes);
        line(text, "last", contents.last.baseOffset, contents.last.crc, contents.last.leaderEpoch);
        final Compaction compaction = contents.compaction;
        line(text, "compaction", compaction.cleanedOffset, compaction.safeBelow, compaction.removedBelow);
        if (!contents.drops.equals(Drops.NONE)) {
            line(text, "drops", contents.drops.expiredWallMs, contents.drops.deletedWallMs);
        }
        new TreeMap<>(settings).forEach((name, value) -> line(text, "setting." + name, value));
        new TreeMap<>(positions).forEach((name, offset) -> line(text, "position." + name, offset));
        contents.entries.forEach(entry -> text.append(entry.encode()));
        return text.toString();
    }

    private static void line(StringBuilder text, String name, Object... values) {
        text.append(name).append('=');
        text.append(Arrays.stream(values).map(String::valueOf).collect(Collectors.joining(" ", "", "\n")));
    }

    /** Returns null if the text is no manifest. Ignores lines that it does not know. */
    public static @Nullable Manifest parse(String text) {
        final Map<String, String> lines = new HashMap<>();
        final Map<String, String> settings = new TreeMap<>();
        final Map<String, Long> positions = new TreeMap<>();
        try {
            text.lines().map(line -> line.split("=", 2)).forEach(pair -> {
                if (pair[0].startsWith("setting.")) {
                    settings.put(pair[0].substring("setting.".length()), pair[1]);
                } else if (pair[0].startsWith("position.")) {
                    positions.put(pair[0].substring("position.".length()), Long.parseLong(pair[1]));
                } else {
                    lines.put(pair[0], pair[1]);
                }
            });
            final String[] writer = lines.getOrDefault("writer", "").split(" ", -1);
            final long[] clock = numbers(lines, "clock");
            final long[] range = numbers(lines, "range");
            final long[] last = numbers(lines, "last");
            final long[] compaction = numbers(lines, "compaction");
            final long[] drops = lines.containsKey("drops") ? numbers(lines, "drops") : new long[2];
            return new Manifest(
                    numbers(lines, "sequence")[0],
                    new Writer(Long.parseLong(writer[0]), writer[1], writer[2]),
                    new Clock(clock[0], clock[1], clock[2]),
                    new Contents(
                            range[0],
                            range[1],
                            range[2],
                            new LastBatch(last[0], (int) last[1], (int) last[2]),
                            new Compaction(compaction[0], compaction[1], compaction[2]),
                            Entry.parseAll(text),
                            new Drops(drops[0], drops[1])),
                    settings,
                    positions);
        } catch (final NumberFormatException | IndexOutOfBoundsException invalid) {
            return null;
        }
    }

    private static long[] numbers(Map<String, String> lines, String name) {
        return Arrays.stream(lines.getOrDefault(name, "").split(" ", -1))
                .mapToLong(Long::parseLong)
                .toArray();
    }
}
