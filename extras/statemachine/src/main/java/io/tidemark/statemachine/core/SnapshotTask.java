package io.tidemark.statemachine.core;

import io.tidemark.statemachine.Snapshot;
import io.tidemark.statemachine.StateMachine;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** Turns one captured state into chunks and a trailer, and says what may be trimmed once they have been read back. */
public final class SnapshotTask implements AutoCloseable {
    /** The view that declares an empty state. */
    public static final Snapshot EMPTY = out -> {};

    private static final int CHUNK_BYTES_MIN = 64;

    private final long id;
    private final long offset;
    private final int version;
    private final Trim previous;
    private final byte[] replicaState;
    private final Snapshot view;
    private boolean mayBeEmpty;
    private long size;
    private long checksum;

    /** Set by the writing thread, and cleared by the one that watches it. */
    private volatile boolean hasWritten;

    /**
     * The offsets below which the two topics may be deleted.
     *
     * @param commands for the commands topic
     * @param snapshots for the snapshots topic
     */
    public record Trim(long commands, long snapshots) {}

    @SuppressWarnings("ReferenceEquality")
    SnapshotTask(long id, long offset, int version, Trim previous, byte[] replicaState, Snapshot view) {
        this.id = id;
        this.offset = offset;
        this.version = version;
        this.previous = previous;
        this.replicaState = replicaState;
        this.view = view;
        this.mayBeEmpty = view == EMPTY;
    }

    /** Accepts an empty view, because the machine is known to have no state. */
    void allowEmpty() {
        mayBeEmpty = true;
    }

    /**
     * Returns whether the application has written no byte, although nothing shows that its state is empty. It may have
     * forgotten to flush a stream, so such a snapshot does not replace the log or an earlier snapshot.
     */
    public boolean isDoubtful() {
        return size == replicaState.length && !mayBeEmpty;
    }

    /** Returns the offset of the snapshot's request in the commands topic. */
    public long offset() {
        return offset;
    }

    /** Returns where the previous snapshot began, although its topic may have been created again since. */
    public long previousChunk() {
        return previous.snapshots();
    }

    /**
     * Passes the chunks for the snapshots topic to a sink, which must append them in order. Call it once.
     *
     * @param sink returns false for a record that is too large, and then gets smaller ones
     */
    public void write(int chunkBytes, Predicate<byte[]> sink) throws IOException {
        final ChunkOutput out = new ChunkOutput(chunkBytes, sink);
        out.write(replicaState);
        view.writeTo(out);
        out.emit();
        size = out.size;
        checksum = SnapshotScan.seal(out.crc, offset, version);
    }

    /** Returns whether the application has written a byte since the last call. Any thread may ask. */
    public boolean pollProgress() {
        final boolean result = hasWritten;
        if (result) {
            hasWritten = false;
        }
        return result;
    }

    /**
     * Restores the chunks that {@link #write} has passed on into a spare machine, as a new host would.
     *
     * @param records supplies the values of the snapshots topic in order, from the snapshot's first chunk
     */
    public void restoreInto(StateMachine<?, ?> spare, Supplier<byte[]> records) throws IOException {
        final ChunkInput chunks = new ChunkInput(new StoredSnapshot(id, offset, -1, size, checksum, version), records);
        chunks.skipNBytes(replicaState.length);
        if (version != 0) {
            spare.onLogicVersion(version);
        }
        // A machine that ignores the stream needs no bytes.
        mayBeEmpty |= !chunks.restoreInto(spare);
    }

    /** Passes on the record that follows the chunks. Once it is stored, hosts can restore this snapshot. */
    public void writeTrailer(Predicate<byte[]> sink) throws IOException {
        if (!sink.test(trailer())) {
            throw tooLarge();
        }
    }

    private byte[] trailer() {
        if (isDoubtful()) {
            return Records.of(Records.Type.DOUBTFUL_TRAILER, id, offset, size, checksum, version);
        }
        // An earlier release must not restore a state past an upgrade, which it would then ignore.
        return version == 0
                ? Records.of(Records.Type.TRAILER, id, offset, size, checksum)
                : Records.of(Records.Type.VERSIONED_TRAILER, id, offset, size, checksum, version);
    }

    private static IOException tooLarge() {
        return new IOException("the snapshots topic accepts no record; raise its max.message.bytes");
    }

    /** Returns the record that announces this snapshot in the commands topic, or null if a scan did not find it. */
    public byte @Nullable [] doneRecord(SnapshotScan scan) {
        final StoredSnapshot own = scan.at(offset);
        return own == null || own.id() != id ? null : doneRecord(own);
    }

    /** One further byte, which hosts up to release 0.5 ignore, says that the log is not trimmed. */
    @SuppressWarnings("ByteBufferBackingArray") // The buffer is allocated whole.
    private byte[] doneRecord(StoredSnapshot own) {
        return Records.start(Records.Type.SNAPSHOT_DONE, isDoubtful() ? 1 : 0)
                .putLong(offset)
                .putLong(own.firstChunk())
                .putLong(own.size())
                .array();
    }

    /** Returns whether a scan from {@link #previousChunk} must be repeated from the start of the topic. */
    public boolean needsWholeTopic(SnapshotScan scan) {
        return doneRecord(scan) == null || (!isDoubtful() && scan.isDoubtful(previous.commands()));
    }

    /**
     * Returns the start of the previous snapshot that is not doubtful, which remains in case this one cannot be
     * restored. Returns null if the scan did not find it intact, or if this snapshot is doubtful. Trim only after the
     * {@link #doneRecord} is stored.
     */
    public @Nullable Trim trim(SnapshotScan scan) {
        final StoredSnapshot stored = scan.at(previous.commands());
        final boolean isIntact =
                stored != null && stored.firstChunk() == previous.snapshots() && previous.commands() > 0;
        if (!isIntact || isDoubtful()) {
            return null;
        }
        if (!scan.isDoubtful(previous.commands())) {
            return previous;
        }
        // The chunks of a late writer can follow those of newer snapshots, which a trim up to them would delete.
        return scan.from(0).stream()
                .filter(kept -> kept.offset() < previous.commands() && kept.firstChunk() < previous.snapshots())
                .findFirst()
                .map(kept -> new Trim(kept.offset(), kept.firstChunk()))
                .orElse(null);
    }

    @Override
    public void close() {
        view.close();
    }

    private final class ChunkOutput extends OutputStream {
        private final CRC32C crc = new CRC32C();
        private final ByteBuffer buffer;
        private final Predicate<byte[]> sink;
        private int chunkBytes;
        private long chunks;
        private long size;

        /** Stays set if the sink throws, which the application may ignore. */
        private boolean isEmitting;

        ChunkOutput(int chunkBytes, Predicate<byte[]> sink) {
            this.buffer = ByteBuffer.allocate(chunkBytes);
            this.chunkBytes = chunkBytes;
            this.sink = sink;
        }

        @Override
        public void write(int value) throws IOException {
            if (!buffer.hasRemaining()) {
                emit();
            }
            buffer.put((byte) value);
            onWritten();
        }

        @Override
        public void write(byte[] bytes, int from, int length) throws IOException {
            Objects.checkFromIndexSize(from, length, bytes.length);
            for (int done = 0; done < length; ) {
                if (!buffer.hasRemaining()) {
                    emit();
                }
                final int count = Math.min(length - done, buffer.remaining());
                buffer.put(bytes, from + done, count);
                done += count;
                onWritten();
            }
        }

        /** Reads first, which costs no fence for each byte. */
        private void onWritten() {
            if (!hasWritten) {
                hasWritten = true;
            }
        }

        void emit() throws IOException {
            if (isEmitting) {
                throw new IOException("an earlier part of the snapshot was not stored");
            }
            isEmitting = true;
            final int length = buffer.position();
            for (int done = 0; done < length; ) {
                final int count = Math.min(length - done, chunkBytes);
                if (sink.test(Records.start(Records.Type.CHUNK, count)
                        .putLong(id)
                        .putLong(chunks)
                        .put(buffer.array(), done, count)
                        .array())) {
                    chunks++;
                    done += count;
                } else if (count > CHUNK_BYTES_MIN) {
                    chunkBytes = count / 2;
                } else {
                    throw tooLarge();
                }
            }
            crc.update(buffer.array(), 0, length);
            size += length;
            buffer.clear();
            isEmitting = false;
        }
    }
}
