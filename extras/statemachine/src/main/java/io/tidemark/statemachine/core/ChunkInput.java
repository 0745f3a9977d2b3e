package io.tidemark.statemachine.core;

import io.tidemark.statemachine.StateMachine;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.zip.CRC32C;

/** The bytes of a stored snapshot, one chunk at a time. Verifies them again, because a scan read another copy. */
final class ChunkInput extends InputStream {
    private final StoredSnapshot snapshot;
    private final Supplier<byte[]> records;
    private final CRC32C crc = new CRC32C();
    private ByteBuffer chunk = ByteBuffer.allocate(0);
    private long chunks;
    private long size;
    private boolean verified;
    private long reads;

    ChunkInput(StoredSnapshot snapshot, Supplier<byte[]> records) {
        this.snapshot = snapshot;
        this.records = records;
    }

    @Override
    public int read() throws IOException {
        reads++;
        return fill() ? Byte.toUnsignedInt(chunk.get()) : -1;
    }

    @Override
    public int read(byte[] bytes, int from, int length) throws IOException {
        Objects.checkFromIndexSize(from, length, bytes.length);
        reads++;
        if (length == 0) {
            return 0;
        }
        if (!fill()) {
            return -1;
        }
        final int count = Math.min(length, chunk.remaining());
        chunk.get(bytes, from, count);
        return count;
    }

    @Override
    public int available() {
        reads++;
        return (int) Math.min(Integer.MAX_VALUE, snapshot.size() - size + chunk.remaining());
    }

    /** Passes the remaining bytes to a machine, verifies the checksum, and returns whether the machine used them. */
    boolean restoreInto(StateMachine<?, ?> machine) throws IOException {
        final long readsBefore = reads;
        machine.restore(this);
        while (fill()) {
            chunk.position(chunk.limit());
        }
        return reads != readsBefore;
    }

    private boolean fill() throws IOException {
        while (!chunk.hasRemaining() && size < snapshot.size()) {
            final byte[] record = records.get();
            if (Records.type(record) == Records.Type.CHUNK) {
                final ByteBuffer fields = Records.fields(record);
                if (fields.getLong() == snapshot.id() && fields.getLong() == chunks) {
                    chunks++;
                    size += fields.remaining();
                    crc.update(record, fields.position(), fields.remaining());
                    chunk = fields;
                    verified = size == snapshot.size()
                            && SnapshotScan.seal(crc, snapshot.offset(), snapshot.version()) == snapshot.checksum();
                }
            }
        }
        if (size >= snapshot.size() && !verified) {
            throw new IOException("the snapshot changed after it was verified: offset=" + snapshot.offset());
        }
        return chunk.hasRemaining();
    }
}
