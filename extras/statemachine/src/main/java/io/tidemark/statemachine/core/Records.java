package io.tidemark.statemachine.core;

import io.tidemark.statemachine.RequestId;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Encodes the record values of both topics: a magic number, a version, a type, 64-bit fields and a payload. */
public final class Records {
    /** The term of a command that any host may submit. */
    public static final long NO_TERM = -1;

    static final int MAGIC = 0x544D534D;
    static final int VERSION = 2;
    static final int HEADER_BYTES = 6;

    private Records() {}

    /**
     * The position of a constant, from 0, is its stored code. Those of version 2 occur only after an upgrade of the
     * application, so that hosts of version 1 can run until then.
     */
    enum Type {
        COMMAND(5),
        REQUEST(5),
        CLAIM(4),
        RENEWAL(2),
        RESIGNATION(1),
        SNAPSHOT_REQUEST(2),
        SNAPSHOT_DONE(3),
        CHUNK(2),
        TRAILER(4),
        HOLD(3),
        DEPARTURE(1),
        UPGRADE(3, 2),
        VERSIONED_TRAILER(5, 2),
        /** Hosts up to release 0.5 skip it, so they neither restore its snapshot nor trim the log for it. */
        DOUBTFUL_TRAILER(5);

        private static final Type[] BY_CODE = values();

        private final int fields;
        private final int version;

        Type(int fields) {
            this(fields, 1);
        }

        Type(int fields, int version) {
            this.fields = fields;
            this.version = version;
        }
    }

    /**
     * Encodes a command in a host's session.
     *
     * @param host the submitter's random id, new at each start and never 0
     * @param sequence increases with each command of the host
     * @param confirmed the host needs no results below this sequence
     * @param floor the host's {@link Replica#nextOffset()} when it first sent the command
     * @param term the term that must be current, or {@link #NO_TERM}
     */
    public static byte[] command(long host, long sequence, long confirmed, long floor, long term, byte[] command) {
        return start(Type.COMMAND, command.length)
                .putLong(host)
                .putLong(sequence)
                .putLong(confirmed)
                .putLong(floor)
                .putLong(term)
                .put(command)
                .array();
    }

    /** Encodes a command with a request id. The host and sequence only say who waits for the outcome. */
    public static byte[] request(long host, long sequence, RequestId id, byte[] command) {
        return start(Type.REQUEST, command.length)
                .putLong(host)
                .putLong(sequence)
                .putLong(id.offset())
                .putLong(id.unique().getMostSignificantBits())
                .putLong(id.unique().getLeastSignificantBits())
                .put(command)
                .array();
    }

    /** Encodes a change of the application's version. The host and sequence only say who waits for it. */
    public static byte[] upgrade(long host, long sequence, int version) {
        return of(Type.UPGRADE, host, sequence, version);
    }

    /** Encodes the end of a term, which its host sends once its duties have stopped. */
    public static byte[] resignation(long term) {
        return of(Type.RESIGNATION, term);
    }

    /** Encodes the end of a host, which also ends a term whose claim it has sent but not seen. */
    public static byte[] departure(long host) {
        return of(Type.DEPARTURE, host);
    }

    /** Encodes the request that a host write a snapshot, with a random id, at this record's offset. */
    public static byte[] snapshotRequest(long host, long id) {
        return of(Type.SNAPSHOT_REQUEST, host, id);
    }

    @SuppressWarnings("ByteBufferBackingArray") // The buffer is allocated whole.
    static byte[] of(Type type, long... fields) {
        final ByteBuffer record = start(type, 0);
        for (long field : fields) {
            record.putLong(field);
        }
        return record.array();
    }

    @SuppressWarnings("EnumOrdinal")
    static ByteBuffer start(Type type, int payloadBytes) {
        return ByteBuffer.allocate(HEADER_BYTES + type.fields * Long.BYTES + payloadBytes)
                .putInt(MAGIC)
                .put((byte) type.version)
                .put((byte) type.ordinal());
    }

    /** Returns a record's format version, or 0 if no state machine wrote it. */
    static int version(byte @Nullable [] record) {
        return record == null
                        || record.length < HEADER_BYTES
                        || ByteBuffer.wrap(record).getInt() != MAGIC
                ? 0
                : Byte.toUnsignedInt(record[Integer.BYTES]);
    }

    /** Returns a record's type, or null if it is foreign, malformed or of another version. */
    static @Nullable Type type(byte @Nullable [] record) {
        final int version = version(record);
        if (record == null || version == 0 || Byte.toUnsignedInt(record[HEADER_BYTES - 1]) >= Type.BY_CODE.length) {
            return null;
        }
        final Type type = Type.BY_CODE[record[HEADER_BYTES - 1]];
        return version == type.version && record.length >= HEADER_BYTES + type.fields * Long.BYTES ? type : null;
    }

    /** Returns a buffer at the first field of a well-formed record. */
    static ByteBuffer fields(byte[] record) {
        return ByteBuffer.wrap(record).position(HEADER_BYTES);
    }

    static byte[] payload(ByteBuffer fields) {
        final byte[] payload = new byte[fields.remaining()];
        fields.get(payload);
        return payload;
    }
}
