package io.tidemark.statemachine.core;

import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** Verifies the snapshots in one pass over their topic, without keeping their bytes. */
public final class SnapshotScan {
    /** Chunks of several writers can be interleaved, and a writer that failed leaves no trailer. */
    private static final int INCOMPLETE_MAX = 1024;

    private static final int INTACT_MAX = 1024;

    private final Map<Long, Chunks> incomplete = new LinkedHashMap<>();
    private final NavigableMap<Long, StoredSnapshot> intact = new TreeMap<>();

    /** Apart from the others, so that no number of them displaces one of those. */
    private final NavigableMap<Long, StoredSnapshot> doubtful = new TreeMap<>();

    private long newestCorrupt = -1;

    private static final class Chunks {
        final CRC32C crc = new CRC32C();
        long first;
        long count;
        long size;
    }

    static long seal(CRC32C crc, long offset, long version) {
        crc.update(ByteBuffer.allocate(Long.BYTES).putLong(0, offset));
        if (version != 0) {
            crc.update(ByteBuffer.allocate(Long.BYTES).putLong(0, version));
        }
        return crc.getValue();
    }

    /** Takes the next record of the snapshots topic. */
    public void accept(long recordOffset, byte @Nullable [] record) {
        final Records.Type type = Records.type(record);
        if (record != null && type == Records.Type.CHUNK) {
            onChunk(recordOffset, Records.fields(record));
        } else if (record != null && (type == Records.Type.TRAILER || type == Records.Type.VERSIONED_TRAILER)) {
            onTrailer(Records.fields(record), type == Records.Type.VERSIONED_TRAILER, intact);
        } else if (record != null && type == Records.Type.DOUBTFUL_TRAILER) {
            onTrailer(Records.fields(record), true, doubtful);
        }
    }

    private void onChunk(long recordOffset, ByteBuffer fields) {
        final long id = fields.getLong();
        final long index = fields.getLong();
        if (index == 0 && !incomplete.containsKey(id)) {
            final Chunks started = new Chunks();
            started.first = recordOffset;
            incomplete.put(id, started);
            if (incomplete.size() > INCOMPLETE_MAX) {
                incomplete.remove(incomplete.keySet().iterator().next());
            }
        }
        final Chunks chunks = incomplete.get(id);
        if (chunks != null && index == chunks.count) {
            chunks.count++;
            chunks.size += fields.remaining();
            chunks.crc.update(fields);
        }
    }

    private void onTrailer(ByteBuffer fields, boolean hasVersion, NavigableMap<Long, StoredSnapshot> found) {
        final long id = fields.getLong();
        final long offset = fields.getLong();
        final long size = fields.getLong();
        final long checksum = fields.getLong();
        final long version = hasVersion ? fields.getLong() : 0;
        final Chunks chunks = incomplete.remove(id);
        if (chunks == null || chunks.size != size || seal(chunks.crc, offset, version) != checksum) {
            newestCorrupt = Math.max(newestCorrupt, offset);
        } else {
            found.put(offset, new StoredSnapshot(id, offset, chunks.first, size, checksum, (int) version));
            if (found.size() > INTACT_MAX) {
                found.pollFirstEntry();
            }
        }
    }

    /**
     * Returns the intact snapshots from which a log with this start offset continues, newest first, without the
     * {@linkplain SnapshotTask#isDoubtful() doubtful} ones.
     */
    public List<StoredSnapshot> from(long logStartOffset) {
        return List.copyOf(intact.tailMap(logStartOffset, true).descendingMap().values());
    }

    /** Returns the newest doubtful snapshot that is intact and not below an offset, or null. */
    public @Nullable StoredSnapshot doubtfulFrom(long offset) {
        return doubtful.isEmpty() || doubtful.lastKey() < offset ? null : doubtful.get(doubtful.lastKey());
    }

    /** Returns an intact snapshot, which may be doubtful. */
    @Nullable
    StoredSnapshot at(long offset) {
        return intact.getOrDefault(offset, doubtful.get(offset));
    }

    boolean isDoubtful(long offset) {
        return doubtful.containsKey(offset);
    }

    /** Returns whether a snapshot that is newer than every intact one did not match its trailer. */
    public boolean isNewestCorrupt() {
        return newestCorrupt > (intact.isEmpty() ? -1 : intact.lastKey());
    }
}
