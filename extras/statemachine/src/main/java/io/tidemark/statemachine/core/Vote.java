package io.tidemark.statemachine.core;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A digest of one host's results, and that host's view of the others. It is stored as a hold without effect and with
 * more fields, which earlier releases ignore.
 *
 * @param host the sender
 * @param since the offset of the sender's first vote, or {@link #NEW}
 * @param start the start of the digest's interval
 * @param end the offset after the digest's last command
 * @param digest the low bits of the digest
 * @param support how many running hosts have the sender's results
 * @param flags the sum of the flags below
 */
record Vote(long host, long since, long start, long end, int digest, int support, int flags) {
    /** The sender has not read a vote of its own yet. */
    static final long NEW = -1;

    /** The sender is closing. */
    static final int LEAVING = 1;

    /** A running host with other results outranks the sender. */
    static final int OUTVOTED = 2;

    /** A host that no longer runs had other results, and was not overruled. */
    static final int CONTRADICTED = 4;

    /** The sender needs to know which hosts are running. */
    static final int DISPUTED = 8;

    private static final int EXTRA_BYTES = 4 * Long.BYTES;

    /** Release 0.4 reads a hold with this many further bytes as a digest of its own kind. */
    private static final int RESULTS_BYTES = 5 * Long.BYTES;

    boolean has(int anyFlag) {
        return (flags & anyFlag) != 0;
    }

    @SuppressWarnings("ByteBufferBackingArray") // The buffer is allocated whole.
    byte[] encode() {
        return Records.start(Records.Type.HOLD, EXTRA_BYTES)
                .putLong(host)
                .putLong(since)
                .putLong(0)
                .putLong(start)
                .putLong(end)
                .putLong(digest)
                .putInt(support)
                .putInt(flags)
                .array();
    }

    /** Takes a hold's first two fields and its further bytes. Returns null for a plain hold. */
    static @Nullable Vote decode(long host, long since, ByteBuffer extra) {
        if (extra.remaining() >= RESULTS_BYTES) {
            // Of the hosts of release 0.4 that agree, only one publishes. It gets the benefit of every doubt.
            final long sender = extra.getLong();
            final long start = extra.getLong();
            extra.getLong();
            return new Vote(sender, 0, start, extra.getLong(), (int) extra.getLong(), Integer.MAX_VALUE, 0);
        }
        return extra.remaining() < EXTRA_BYTES
                ? null
                : new Vote(
                        host,
                        since,
                        extra.getLong(),
                        extra.getLong(),
                        (int) extra.getLong(),
                        extra.getInt(),
                        extra.getInt());
    }
}
