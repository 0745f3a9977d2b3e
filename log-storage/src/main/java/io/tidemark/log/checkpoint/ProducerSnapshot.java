package io.tidemark.log.checkpoint;

import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.replica.shared.ProducerHandler;
import java.nio.ByteBuffer;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The idempotent producer state below an offset, as stored in a {@code .snapshot} file. The layout is
 * Kafka's, all numbers big-endian:
 *
 * <pre>
 *  0 version int16 (1)    2 CRC32C int32 (of 6 to the end)    6 number of entries int32    10 entries, 46 bytes each:
 *    0 producerId int64      8 epoch int16        10 lastSequence int32       14 lastOffset int64
 *   22 offsetDelta int32    26 timestamp int64    34 coordinatorEpoch int32   38 currentTxnFirstOffset int64
 * then, in Tidemark's files only: leaderEpoch int32, checksum int32, both of the batch that ends at the offset
 * </pre>
 *
 * <p>An entry is a batch. Kafka writes the last one of each producer. We write each that is remembered, the last one of
 * a producer last, which is the one that counts for Kafka. Two logs that have the same batch at the same offset in the
 * same epoch have the same batches before it, so the last 8 bytes prove the rest: Kafka does not read them.
 *
 * <p>An entry with the last offset -1 is no batch. It has an open transaction, or the number of a last marker.
 *
 * <p>Releases up to 0.3 keep only the batches, and 0.4 trusts what they wrote. Both write the coordinator epoch -1 for
 * each batch, so a 0 in the batches of transactional producers shows that a snapshot has all transactions.
 *
 * <p>Immutable.
 */
public final class ProducerSnapshot {
    /** Bytes of the proof that Kafka's files do not have. */
    private static final int PROOF_BYTES = 8;

    private static final short VERSION = 1;
    private static final int CRC = 2;
    private static final int COUNT = 6;
    private static final int ENTRIES = 10;
    private static final int ENTRY_BYTES = 46;
    private static final int NONE = -1;
    private static final int COMPLETE = 0;

    private final long offset;
    private final ByteBuffer bytes;

    private ProducerSnapshot(long offset, ByteBuffer bytes) {
        this.offset = offset;
        this.bytes = bytes;
    }

    /** Collects the batches of a snapshot. */
    public static final class Builder implements ProducerHandler {
        private ByteBuffer bytes = ByteBuffer.allocate(ENTRIES + 8 * ENTRY_BYTES + PROOF_BYTES);
        private int count;

        public Builder() {
            bytes.position(ENTRIES);
        }

        @Override
        public void onBatch(
                long producerId, short epoch, int baseSequence, long baseOffset, long nextOffset, long timestamp) {
            final int offsetDelta = (int) (nextOffset - 1 - baseOffset);
            beginEntry(producerId, epoch);
            bytes.putInt((baseSequence + offsetDelta) & Integer.MAX_VALUE);
            bytes.putLong(nextOffset - 1).putInt(offsetDelta);
            bytes.putLong(timestamp)
                    .putInt(mayBeTransactional(producerId) ? COMPLETE : NONE)
                    .putLong(NONE);
        }

        @Override
        public void onTransactionalBatch(long producerId, short epoch, long baseOffset, long timestamp) {
            beginEntry(producerId, epoch);
            bytes.putInt(NONE)
                    .putLong(NONE)
                    .putInt(0)
                    .putLong(timestamp)
                    .putInt(NONE)
                    .putLong(baseOffset);
        }

        @Override
        public void onMarker(long producerId, short epoch, int number) {
            beginEntry(producerId, epoch);
            bytes.putInt(NONE)
                    .putLong(NONE)
                    .putInt(0)
                    .putLong(NONE)
                    .putInt(number)
                    .putLong(NONE);
        }

        private void beginEntry(long producerId, short epoch) {
            if (bytes.remaining() < ENTRY_BYTES + PROOF_BYTES) {
                bytes = ByteBuffer.allocate(bytes.capacity() * 2).put(bytes.flip());
            }
            bytes.putLong(producerId).putShort(epoch);
            count++;
        }

        public ProducerSnapshot build(long offset, int leaderEpoch, int checksum) {
            bytes.putInt(leaderEpoch).putInt(checksum).flip();
            bytes.putShort(0, VERSION).putInt(COUNT, count).putInt(CRC, crcOf(bytes));
            return new ProducerSnapshot(offset, bytes);
        }
    }

    /**
     * Reads the content of a file that Tidemark or Kafka wrote.
     *
     * @return the snapshot; null when it is corrupt or of another version
     */
    public static @Nullable ProducerSnapshot decode(long offset, ByteBuffer content) {
        final ByteBuffer bytes = content.slice();
        if (bytes.limit() < ENTRIES || bytes.getShort(0) != VERSION || bytes.getInt(CRC) != crcOf(bytes)) {
            return null;
        }
        final long behind = bytes.limit() - ENTRIES - (long) ENTRY_BYTES * bytes.getInt(COUNT);
        return bytes.getInt(COUNT) >= 0 && (behind == 0 || behind == PROOF_BYTES)
                ? new ProducerSnapshot(offset, bytes)
                : null;
    }

    private static int crcOf(ByteBuffer bytes) {
        final CRC32C crc = new CRC32C();
        crc.update(bytes.duplicate().position(COUNT));
        return (int) crc.getValue();
    }

    /** The exclusive end of the batches covered. */
    public long offset() {
        return offset;
    }

    public ByteBuffer encode() {
        return bytes.duplicate();
    }

    public boolean isBehind(int leaderEpoch, int checksum) {
        final int proof = ENTRIES + ENTRY_BYTES * bytes.getInt(COUNT);
        return proof < bytes.limit() && bytes.getInt(proof) == leaderEpoch && bytes.getInt(proof + 4) == checksum;
    }

    /** The highest id stands for the producers that were evicted, which may be of either kind. */
    private static boolean mayBeTransactional(long producerId) {
        return BatchDescriptor.isTransactionalId(producerId) || producerId == Long.MAX_VALUE;
    }

    /** Whether an earlier release wrote the snapshot, and may have left out transactions. */
    public boolean mayLackTransactions() {
        return anyEntry(at -> mayBeTransactional(bytes.getLong(at))
                && bytes.getLong(at + 14) >= 0
                && bytes.getInt(at + 34) != COMPLETE);
    }

    public boolean hasTransactionalProducer() {
        return anyEntry(at -> BatchDescriptor.isTransactionalId(bytes.getLong(at)));
    }

    private boolean anyEntry(IntPredicate isMatchAt) {
        return IntStream.range(0, bytes.getInt(COUNT)).anyMatch(i -> isMatchAt.test(ENTRIES + i * ENTRY_BYTES));
    }

    public void forEach(ProducerHandler handler) {
        for (int i = 0; i < bytes.getInt(COUNT); i++) {
            final int at = ENTRIES + i * ENTRY_BYTES;
            final long lastOffset = bytes.getLong(at + 14);
            final int offsetDelta = bytes.getInt(at + 22);
            if (lastOffset >= 0) {
                handler.onBatch(
                        bytes.getLong(at),
                        bytes.getShort(at + 8),
                        (bytes.getInt(at + 10) - offsetDelta) & Integer.MAX_VALUE,
                        lastOffset - offsetDelta,
                        lastOffset + 1,
                        bytes.getLong(at + 26));
            } else if (bytes.getLong(at + 38) >= 0) {
                handler.onTransactionalBatch(
                        bytes.getLong(at), bytes.getShort(at + 8), bytes.getLong(at + 38), bytes.getLong(at + 26));
            } else if (bytes.getInt(at + 34) >= 0) {
                handler.onMarker(bytes.getLong(at), bytes.getShort(at + 8), bytes.getInt(at + 34));
            }
        }
    }
}
