package io.tidemark.statemachine.core;

import io.tidemark.statemachine.Snapshot;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Turns one captured state into chunks and a manifest, and says what may be trimmed once they are stored. {@link
 * #write} and {@link #onAcknowledged} share no field, so two threads may call them.
 */
public final class SnapshotTask implements AutoCloseable {
    private final long id;
    private final long offset;
    private final Trim previous;
    private final byte[] replicaState;
    private final Snapshot view;

    private long chunks;
    private long size;
    private boolean written;

    private long acknowledged;
    private long firstChunk;

    /**
     * The offsets below which the two topics may be deleted.
     *
     * @param commands for the commands topic
     * @param snapshots for the snapshots topic
     */
    public record Trim(long commands, long snapshots) {}

    SnapshotTask(long id, long offset, Trim previous, byte[] replicaState, Snapshot view) {
        this.id = id;
        this.offset = offset;
        this.previous = previous;
        this.replicaState = replicaState;
        this.view = view;
    }

    /** Returns the offset of the snapshot's request in the commands topic. */
    public long offset() {
        return offset;
    }

    /** Passes the records for the snapshots topic to a sink, which must append them in order. Call it once. */
    public void write(int chunkBytes, Consumer<byte[]> sink) throws IOException {
        final ChunkOutput out = new ChunkOutput(chunkBytes, sink);
        out.write(replicaState);
        view.writeTo(out);
        out.emit();
        sink.accept(Records.of(Records.Type.MANIFEST, id, offset, size, SnapshotScan.seal(out.crc, offset)));
        written = true;
    }

    /** Reports, in order, that a record from {@link #write} is stored at an offset of the snapshots topic. */
    public void onAcknowledged(long recordOffset) {
        if (acknowledged++ == 0) {
            firstChunk = recordOffset;
        }
    }

    /**
     * Returns the start of the previous snapshot, which remains in case this one becomes corrupt. Returns null until
     * every chunk and the manifest are acknowledged.
     */
    public @Nullable Trim trim() {
        return written && acknowledged == chunks + 1 ? previous : null;
    }

    /** Returns the record for the commands topic that announces the snapshot. Send it once there is a {@link #trim}. */
    public byte[] doneRecord() {
        return Records.of(Records.Type.SNAPSHOT_DONE, offset, firstChunk, size);
    }

    @Override
    public void close() {
        view.close();
    }

    private final class ChunkOutput extends OutputStream {
        private final CRC32C crc = new CRC32C();
        private final ByteBuffer buffer;
        private final Consumer<byte[]> sink;

        ChunkOutput(int chunkBytes, Consumer<byte[]> sink) {
            this.buffer = ByteBuffer.allocate(chunkBytes);
            this.sink = sink;
        }

        @Override
        public void write(int value) {
            if (!buffer.hasRemaining()) {
                emit();
            }
            buffer.put((byte) value);
        }

        @Override
        public void write(byte[] bytes, int from, int length) {
            Objects.checkFromIndexSize(from, length, bytes.length);
            for (int done = 0; done < length; ) {
                if (!buffer.hasRemaining()) {
                    emit();
                }
                final int count = Math.min(length - done, buffer.remaining());
                buffer.put(bytes, from + done, count);
                done += count;
            }
        }

        void emit() {
            final int length = buffer.position();
            // Counted first: if the sink throws and the application ignores that, the snapshot is never complete.
            final long index = chunks++;
            sink.accept(Records.start(Records.Type.CHUNK, length)
                    .putLong(id)
                    .putLong(index)
                    .put(buffer.array(), 0, length)
                    .array());
            crc.update(buffer.array(), 0, length);
            size += length;
            buffer.clear();
        }
    }
}
