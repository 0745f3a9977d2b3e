package io.tidemark.log.archive.upload;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.BatchBuilder;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.io.fake.MemoryObjectStore;
import io.tidemark.log.memory.Buffers;
import io.tidemark.log.retention.RetentionRules;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.agrona.DirectBuffer;

/** A log with one record in each batch, its {@link Uploader} and a store that counts, all on a simulated clock. */
final class SteppedArchive implements ObjectStore {
    static final long MINUTE = 60_000;
    static final long HOUR = 60 * MINUTE;
    static final long DAY = 24 * HOUR;

    /** What S3 sends for a reply, and for each key of a listing. */
    private static final int REPLY_BYTES = 400;

    private static final int KEY_BYTES = 300;

    final MemoryObjectStore store = new MemoryObjectStore();
    final NavigableMap<Long, byte[]> local = new TreeMap<>();
    final Map<String, String> settings = new HashMap<>(Map.of("remoteGracePeriod", "PT24H"));
    final Map<String, Long> requests = new TreeMap<>();
    final List<String> warnings = new ArrayList<>();
    RetentionRules retention = RetentionRules.KEEP_ALL;
    Manifest.Compaction compaction = Manifest.Compaction.NONE;
    long localStart;
    long deletedBelow;
    long end;
    long nowMs;
    long wallShiftMs = 1_000 * DAY;
    long quotaBytes = Long.MAX_VALUE;
    long linkBytes = Long.MAX_VALUE;
    long downloadedBytes;
    long uploadedBytes;
    Uploader uploader;

    private final Map<Long, byte[]> appended = new HashMap<>();
    private final Map<String, Integer> contentByKey = new HashMap<>();
    private int runs;

    /** Starts a new run of the log. */
    void open() throws IOException {
        final Claim claim = new Claim(this, "log", Integer.toHexString(++runs));
        final Manifest.Stored claimed =
                uploader == null ? claim.create(state()) : claim.resume(null, end, this::state, this::input);
        uploader = new Uploader(this, new EntryTree(this), this::input, claimed);
    }

    LocalState state() {
        return new LocalState(
                localStart,
                deletedBelow,
                end,
                Long.MAX_VALUE / 4,
                retention,
                compaction,
                Map.copyOf(settings),
                Map.of("reader", end),
                nowMs,
                nowMs + wallShiftMs);
    }

    BatchInput input() {
        return new BatchInput() {
            @Override
            public DirectBuffer read(long offset) {
                assertTrue(offset >= localStart, "the record is only in the archive");
                final Map.Entry<Long, byte[]> batch = local.ceilingEntry(offset);
                return batch == null ? null : Buffers.wrap(batch.getValue());
            }

            @Override
            public void close() {}
        };
    }

    void append(int count, int valueBytes) {
        final BatchBuilder builder = new BatchBuilder(valueBytes + 128);
        for (int i = 0; i < count; i++) {
            builder.reset();
            builder.append(nowMs + wallShiftMs, null, new byte[valueBytes]);
            final byte[] bytes = new byte[builder.build(-1, (short) -1, -1)];
            builder.buffer().getBytes(0, bytes);
            ByteBuffer.wrap(bytes).putLong(0, end);
            appended.put(end, bytes);
            local.put(end++, bytes);
        }
    }

    void deleteLocalBelow(long offset) {
        localStart = Math.max(localStart, offset);
        local.headMap(localStart).clear();
    }

    void deleteBelow(long offset) {
        deletedBelow = offset;
        deleteLocalBelow(offset);
    }

    /** Uploads everything, and then does all maintenance that is due. */
    void round() throws IOException {
        try {
            while (uploader.upload(state())) {
                uploader.maintain(state());
            }
            uploader.refresh(state());
            for (int steps = 0; uploader.maintain(state()); steps++) {
                assertTrue(steps < 10_000, "the maintenance does not end");
            }
        } finally {
            final String warning = uploader.takeWarning();
            if (warning != null) {
                warnings.add(warning);
            }
        }
    }

    void roundAfter(long delayMs) throws IOException {
        nowMs += delayMs;
        round();
    }

    Manifest manifest() throws IOException {
        return Manifest.read(store).manifest();
    }

    List<String> keys(String part) {
        return store.objects().keySet().stream()
                .filter(key -> key.contains(part))
                .toList();
    }

    long storedBytes() {
        return store.objects().values().stream()
                .mapToLong(bytes -> bytes.length)
                .sum();
    }

    /** Reads and verifies the records of a manifest, and returns their offsets. */
    List<Long> offsetsOf(Manifest manifest) throws IOException {
        final EntryTree tree = new EntryTree(store);
        final List<Entry> entries = manifest.contents().entries();
        final List<Long> offsets = new ArrayList<>();
        for (Entry entry = tree.find(entries, manifest.startOffset());
                entry != null;
                entry = tree.find(entries, entry.endOffset())) {
            EntryTree.readIndex(store, entry);
            final byte[] object = store.objects().get(entry.key());
            final DirectBuffer buffer = Buffers.wrap(object);
            for (int at = 0, size; at < entry.bytes(); at += size) {
                size = (int) BatchDescriptor.sizeInBytes(buffer, at);
                final long offset = BatchDescriptor.baseOffset(buffer, at);
                assertArrayEquals(appended.get(offset), Arrays.copyOfRange(object, at, at + size));
                if (offset >= manifest.startOffset()) {
                    offsets.add(offset);
                }
            }
        }
        return offsets;
    }

    void assertWhole(Manifest manifest) throws IOException {
        assertEquals(
                manifest.endOffset() - manifest.startOffset(),
                offsetsOf(manifest).size());
    }

    private void count(String operation, long replyBytes) {
        requests.merge(operation, 1L, Long::sum);
        downloadedBytes += REPLY_BYTES + replyBytes;
    }

    /** As on a disk, the new bytes need room before the old ones go. */
    private void requireRoom(long bytes) throws NoSpaceException {
        if (quotaBytes != Long.MAX_VALUE && storedBytes() + bytes > quotaBytes) {
            throw new NoSpaceException("the quota is exceeded");
        }
    }

    @Override
    public String location() {
        return store.location();
    }

    @Override
    public void put(String key, long length, Content content) throws IOException {
        count("put", 0);
        uploadedBytes += Math.min(length, linkBytes);
        if (length > linkBytes) {
            throw new IOException("connection reset");
        }
        requireRoom(length);
        try (InputStream in = content.open()) {
            final int hash = Arrays.hashCode(in.readAllBytes());
            assertEquals(contentByKey.computeIfAbsent(key, unused -> hash), hash, key);
        }
        store.put(key, length, content);
    }

    @Override
    public String replace(String key, String version, byte[] bytes) throws IOException {
        count("put", 0);
        requireRoom(bytes.length);
        return store.replace(key, version, bytes);
    }

    @Override
    public Versioned get(String key, int bytesMax) throws IOException {
        final Versioned found = store.get(key, bytesMax);
        count("get", found == null ? 0 : found.bytes().length);
        return found;
    }

    @Override
    public InputStream read(String key, long position, long length) throws IOException {
        count("get", length);
        return store.read(key, position, length);
    }

    @Override
    public List<String> list(String prefix, String afterKey, int keysMax) throws IOException {
        final List<String> keys = store.list(prefix, afterKey, keysMax);
        count("list", (long) KEY_BYTES * keys.size());
        return keys;
    }

    @Override
    public void delete(String key) throws IOException {
        count("delete", 0);
        store.delete(key);
    }
}
