package io.tidemark.statemachine.core;

import io.tidemark.statemachine.RequestId;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.UUID;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The most recently applied request ids and their results. A command is applied at or after its id's offset, so an
 * unknown id is new if that offset is above the offset of every evicted command.
 */
final class Requests {
    private static final int NULL_RESULT = -1;

    private final Limits limits;

    /** An entry's value is the command's checksum, and the low half of the position of its result. */
    private final RequestTable ids;

    /** Each result is a length and bytes. */
    private final ByteQueue results = new ByteQueue();

    private long resultsStart;

    /** The number of oldest ids whose results are not retained. */
    private int withoutResult;

    private long evictedOffset = -1;
    private long resultBytes;

    Requests(Limits limits) {
        this.limits = limits;
        this.ids = new RequestTable(limits.requests());
    }

    static int checksum(byte[] command) {
        final CRC32C crc = new CRC32C();
        crc.update(command);
        return (int) crc.getValue();
    }

    /** Returns the outcome of a command that must not be applied again, or null if the command is new. */
    @Nullable
    Outcome find(RequestId id, int checksum) {
        final int rank = ids.find(id);
        if (rank == RequestTable.ABSENT) {
            return id.offset() <= evictedOffset ? Outcome.EXPIRED : null;
        }
        return checksumOf(rank) == checksum ? outcomeOf(rank) : Outcome.OTHER_BYTES;
    }

    private int checksumOf(int rank) {
        return (int) (ids.value(rank) >> Integer.SIZE);
    }

    private Outcome outcomeOf(int rank) {
        if (rank < withoutResult) {
            return Outcome.EXPIRED;
        }
        final int distance = (int) (ids.value(rank) - resultsStart);
        final long position = resultsStart + distance;
        final int length = lengthAt(position);
        return Outcome.applied(length == NULL_RESULT ? null : results.get(position + Integer.BYTES, length));
    }

    private int lengthAt(long position) {
        return ByteBuffer.wrap(results.get(position, Integer.BYTES)).getInt();
    }

    /** An outcome without a result may only follow others of its kind. */
    void add(RequestId id, long offset, int checksum, Outcome outcome) {
        if (ids.size() == limits.requests()) {
            evictedOffset = ids.offset(0);
            if (withoutResult == 0) {
                dropResult();
            }
            ids.removeOldest();
            withoutResult--;
        }
        final long bytes = outcome.retainedBytes();
        while (withoutResult < ids.size() && resultBytes + bytes > limits.resultBytes()) {
            dropResult();
        }
        ids.add(id, offset, ((long) checksum << Integer.SIZE) | (results.end() & 0xFFFF_FFFFL));
        if (outcome.status() != Outcome.Status.APPLIED || bytes > limits.resultBytes()) {
            withoutResult++;
            return;
        }
        final byte[] result = outcome.result();
        final byte[] length = new byte[Integer.BYTES];
        ByteBuffer.wrap(length).putInt(result == null ? NULL_RESULT : result.length);
        results.add(length);
        if (result != null) {
            results.add(result);
        }
        resultBytes += bytes;
    }

    private void dropResult() {
        final int length = Math.max(0, lengthAt(resultsStart));
        resultsStart += Integer.BYTES + length;
        results.removeBelow(resultsStart);
        resultBytes -= Outcome.OVERHEAD_BYTES + length;
        withoutResult++;
    }

    void write(DataOutput out) throws IOException {
        out.writeLong(evictedOffset);
        out.writeInt(ids.size());
        for (int rank = 0; rank < ids.size(); rank++) {
            final RequestId id = ids.id(rank);
            out.writeLong(id.offset());
            out.writeLong(id.unique().getMostSignificantBits());
            out.writeLong(id.unique().getLeastSignificantBits());
            out.writeLong(ids.offset(rank));
            out.writeInt(checksumOf(rank));
            outcomeOf(rank).write(out);
        }
    }

    static Requests read(DataInput in, Limits limits) throws IOException {
        final Requests requests = new Requests(limits);
        requests.evictedOffset = in.readLong();
        for (int count = in.readInt(); count > 0; count--) {
            final RequestId id = new RequestId(in.readLong(), new UUID(in.readLong(), in.readLong()));
            requests.add(id, in.readLong(), in.readInt(), Outcome.read(in));
        }
        return requests;
    }
}
