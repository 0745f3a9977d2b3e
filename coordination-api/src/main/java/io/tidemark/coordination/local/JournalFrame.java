package io.tidemark.coordination.local;

import io.tidemark.coordination.Change;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.Version;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.zip.CRC32C;

/**
 * A group of changes that became durable together. Immutable. All numbers are big-endian:
 * <pre>
 * file:    long FILE_MAGIC, then frames
 * frame:   int FRAME_MAGIC | int payloadSize | long number | int payloadCrc | int headerCrc (of the first 20 bytes)
 * payload: byte kind (0, 1, 2) | long revision | int openings | int changeCount | changes
 * change:  byte PUT (1) | short keySize | key | long createRevision | long modRevision | int valueSize | value
 *          byte DELETE (2) | short keySize | key
 * </pre>
 *
 * <p>A file starts with the whole store in SNAPSHOT frames, the last of which is SNAPSHOT_END, and is renamed into
 * place only after they are fsynced. COMMITS frames follow, each written only after the previous one is fsynced.
 * Ephemeral keys are omitted.
 *
 * @param number the index of the frame in its file, from 0
 * @param revision the store revision after this frame
 * @param openings the number of times the store has been opened
 */
record JournalFrame(Kind kind, long number, long revision, int openings, List<Change> changes) {
    /** The frame type. */
    enum Kind {
        SNAPSHOT((byte) 0),
        SNAPSHOT_END((byte) 1),
        COMMITS((byte) 2);

        private final byte code;

        Kind(byte code) {
            this.code = code;
        }

        private static Kind of(byte code) {
            for (Kind kind : values()) {
                if (kind.code == code) {
                    return kind;
                }
            }
            throw new IllegalArgumentException("unknown kind of frame: kind=" + code);
        }
    }

    /** The last byte is the format version. */
    static final long FILE_MAGIC = 0x546d436f6f726401L;

    static final int FILE_HEADER_SIZE_BYTES = Long.BYTES;
    static final int FRAME_MAGIC = 0x7ec0face;
    static final int HEADER_SIZE_BYTES = 24;

    static final int PAYLOAD_SIZE_OFFSET = 4;
    static final int NUMBER_OFFSET = 8;
    static final int PAYLOAD_CRC_OFFSET = 16;
    static final int HEADER_CRC_OFFSET = 20;

    private static final int PAYLOAD_FIXED_SIZE_BYTES = 17;
    private static final byte PUT = 1;
    private static final byte DELETE = 2;

    JournalFrame {
        changes = List.copyOf(changes);
    }

    static int sizeBytes(Change change) {
        int head = 1 + Short.BYTES + change.key().sizeBytes();
        return change instanceof Change.Put put
                ? head + 2 * Long.BYTES + Integer.BYTES + put.entry().valueSizeBytes()
                : head;
    }

    byte[] encode() {
        int payloadSize = PAYLOAD_FIXED_SIZE_BYTES;
        for (Change change : changes) {
            payloadSize = Math.addExact(payloadSize, sizeBytes(change));
        }
        ByteBuffer out = ByteBuffer.allocate(Math.addExact(HEADER_SIZE_BYTES, payloadSize))
                .order(ByteOrder.BIG_ENDIAN);
        out.position(HEADER_SIZE_BYTES);
        out.put(kind.code).putLong(revision).putInt(openings).putInt(changes.size());
        for (Change change : changes) {
            byte[] key = change.key().path().getBytes(StandardCharsets.UTF_8);
            out.put(change instanceof Change.Put ? PUT : DELETE)
                    .putShort((short) key.length)
                    .put(key);
            if (change instanceof Change.Put put) {
                Version version = put.entry().version();
                byte[] value = put.entry().value();
                out.putLong(version.createRevision()).putLong(version.modRevision());
                out.putInt(value.length).put(value);
            }
        }
        out.putInt(0, FRAME_MAGIC).putInt(PAYLOAD_SIZE_OFFSET, payloadSize).putLong(NUMBER_OFFSET, number);
        out.putInt(PAYLOAD_CRC_OFFSET, crc(out, HEADER_SIZE_BYTES, payloadSize));
        out.putInt(HEADER_CRC_OFFSET, crc(out, 0, HEADER_CRC_OFFSET));
        return out.array();
    }

    /** Decodes a payload whose checksum was verified. Throws IllegalArgumentException if it is malformed. */
    static JournalFrame decode(long number, ByteBuffer payload) {
        if (payload.remaining() < PAYLOAD_FIXED_SIZE_BYTES) {
            throw new IllegalArgumentException("payload is too short: sizeBytes=" + payload.remaining());
        }
        Kind kind = Kind.of(payload.get());
        long revision = payload.getLong();
        int openings = payload.getInt();
        int count = payload.getInt();
        List<Change> changes = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            changes.add(decodeChange(payload, revision));
        }
        if (payload.hasRemaining()) {
            throw new IllegalArgumentException("payload is too long: surplusBytes=" + payload.remaining());
        }
        return new JournalFrame(kind, number, revision, openings, changes);
    }

    private static Change decodeChange(ByteBuffer payload, long revision) {
        require(payload, 1 + Short.BYTES);
        byte kind = payload.get();
        Key key = Key.of(new String(bytes(payload, Short.toUnsignedInt(payload.getShort())), StandardCharsets.UTF_8));
        if (kind == DELETE) {
            return new Change.Deleted(key, revision);
        }
        if (kind != PUT) {
            throw new IllegalArgumentException("unknown kind of change: kind=" + kind + ", key=" + key);
        }
        require(payload, 2 * Long.BYTES + Integer.BYTES);
        long createRevision = payload.getLong();
        long modRevision = payload.getLong();
        byte[] value = bytes(payload, payload.getInt());
        Version version = new Version(createRevision, modRevision, modRevision);
        return new Change.Put(new Entry(key, value, version, OptionalLong.empty()));
    }

    private static byte[] bytes(ByteBuffer payload, int sizeBytes) {
        require(payload, sizeBytes);
        byte[] bytes = new byte[sizeBytes];
        payload.get(bytes);
        return bytes;
    }

    private static void require(ByteBuffer payload, int sizeBytes) {
        if (sizeBytes < 0 || payload.remaining() < sizeBytes) {
            throw new IllegalArgumentException(
                    "payload ends early: wantedBytes=" + sizeBytes + ", leftBytes=" + payload.remaining());
        }
    }

    static int crc(ByteBuffer bytes, int from, int sizeBytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes.duplicate().limit(from + sizeBytes).position(from));
        return (int) crc.getValue();
    }
}
