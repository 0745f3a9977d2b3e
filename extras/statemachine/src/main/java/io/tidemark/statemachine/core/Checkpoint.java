package io.tidemark.statemachine.core;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.UUID;
import java.util.zip.CRC32C;

/** Encodes the token that a machine stores with its state on disk, from which its replica continues. */
public final class Checkpoint {
    private static final int MAGIC = 0x544D4350;
    private static final int VERSION = 1;
    private static final int HEADER_BYTES = 5;

    private Checkpoint() {}

    /** Returns the token of a state that a restore is about to replace. */
    public static byte[] ofRestore() throws IOException {
        final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        return seal(bytes, start(bytes));
    }

    /** Returns the token of a replica that {@linkplain Replica#isConsistent() is consistent}. */
    public static byte[] of(Replica replica, UUID topicId) throws IOException {
        final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        final DataOutputStream out = start(bytes);
        out.writeLong(topicId.getMostSignificantBits());
        out.writeLong(topicId.getLeastSignificantBits());
        replica.writeCheckpoint(out);
        return seal(bytes, out);
    }

    private static DataOutputStream start(ByteArrayOutputStream bytes) throws IOException {
        final DataOutputStream out = new DataOutputStream(bytes);
        out.writeInt(MAGIC);
        out.writeByte(VERSION);
        return out;
    }

    private static byte[] seal(ByteArrayOutputStream bytes, DataOutputStream out) throws IOException {
        // Room for the checksum.
        out.writeInt(0);
        final byte[] token = bytes.toByteArray();
        ByteBuffer.wrap(token).putInt(token.length - Integer.BYTES, checksum(token));
        return token;
    }

    private static int checksum(byte[] token) {
        final CRC32C crc = new CRC32C();
        crc.update(token, 0, token.length - Integer.BYTES);
        return (int) crc.getValue();
    }

    /**
     * Makes a new replica continue from a token, and returns false if only a restore may follow.
     *
     * @param endOffset an end of the commands topic from after the token was read
     * @throws IllegalStateException if the token is corrupt, or does not belong to this log
     */
    public static boolean resume(Replica replica, byte[] token, UUID topicId, long endOffset) throws IOException {
        final ByteBuffer fields = ByteBuffer.wrap(token);
        final int length = token.length - HEADER_BYTES - Integer.BYTES;
        if (length < 0 || fields.getInt() != MAGIC || fields.getInt(HEADER_BYTES + length) != checksum(token)) {
            throw new IllegalStateException("open() returned a corrupt token: bytes=" + token.length
                    + "; store the token whole, and delete this host's state to restore it from the log");
        }
        if (fields.get() != VERSION) {
            throw new IllegalStateException("the stored state has a newer format; upgrade Tidemark on this host");
        }
        if (length == 0) {
            replica.requireRestore();
            return false;
        }
        final DataInputStream in = new DataInputStream(new ByteArrayInputStream(token, HEADER_BYTES, length));
        final UUID stored = new UUID(in.readLong(), in.readLong());
        if (!stored.equals(topicId)) {
            throw foreign("storedTopicId=" + stored + ", topicId=" + topicId);
        }
        replica.readCheckpoint(in);
        if (replica.nextOffset() >= endOffset) {
            throw foreign("storedOffset=" + replica.nextOffset() + ", endOffset=" + endOffset);
        }
        return true;
    }

    static IllegalStateException foreign(String details) {
        return new IllegalStateException("the stored state belongs to another log: " + details
                + "; the commands topic was recreated or has lost records, or the host has another name or cluster;"
                + " correct that, or move this host's state away to start from the log");
    }
}
