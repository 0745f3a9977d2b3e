package io.tidemark.statemachine.core;

import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** Verifies the snapshots in one pass over their topic, without keeping their bytes, and selects the newest. */
public final class SnapshotScan {
    /** Chunks of several writers can be interleaved, and a writer that failed leaves no manifest. */
    private static final int INCOMPLETE_MAX = 1024;

    private final Map<Long, Chunks> incomplete = new LinkedHashMap<>();
    private @Nullable StoredSnapshot newest;
    private long newestCorrupt = -1;

    private static final class Chunks {
        final CRC32C crc = new CRC32C();
        long first;
        long count;
        long size;
    }

    static long seal(CRC32C crc, long offset) {
        crc.update(ByteBuffer.allocate(Long.BYTES).putLong(0, offset));
        return crc.getValue();
    }

    /** Takes the next record of the snapshots topic. */
    public void accept(long recordOffset, byte @Nullable [] record) {
        final Records.Type type = Records.type(record);
        if (record != null && type == Records.Type.CHUNK) {
            onChunk(recordOffset, Records.fields(record));
        } else if (record != null && type == Records.Type.MANIFEST) {
            onManifest(Records.fields(record));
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

    private void onManifest(ByteBuffer fields) {
        final long id = fields.getLong();
        final long offset = fields.getLong();
        final long size = fields.getLong();
        final long checksum = fields.getLong();
        final Chunks chunks = incomplete.remove(id);
        if (chunks == null || chunks.size != size || seal(chunks.crc, offset) != checksum) {
            newestCorrupt = Math.max(newestCorrupt, offset);
        } else if (newest == null || offset > newest.offset()) {
            newest = new StoredSnapshot(id, offset, chunks.first, size, checksum);
        }
    }

    /** Returns the newest intact snapshot from which a log with this start offset continues, or null. */
    public @Nullable StoredSnapshot newest(long logStartOffset) {
        return newest != null && newest.offset() >= logStartOffset ? newest : null;
    }

    /** Returns whether a snapshot that is newer than every intact one did not match its manifest. */
    public boolean isNewestCorrupt() {
        return newestCorrupt > (newest == null ? -1 : newest.offset());
    }
}
