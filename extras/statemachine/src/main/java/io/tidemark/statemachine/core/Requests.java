package io.tidemark.statemachine.core;

import io.tidemark.statemachine.RequestId;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.UUID;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The most recently applied request ids and their results. A command is applied at or after its id's offset, so an
 * unknown id is new if that offset is above the offset of every evicted command.
 */
final class Requests {
    private final Limits limits;
    private final Map<RequestId, Request> byId = new LinkedHashMap<>();
    private final ArrayDeque<Request> withResult = new ArrayDeque<>();
    private long evictedOffset = -1;
    private long resultBytes;

    private static final class Request {
        final long offset;
        final int checksum;
        Outcome outcome;

        Request(long offset, int checksum, Outcome outcome) {
            this.offset = offset;
            this.checksum = checksum;
            this.outcome = outcome;
        }
    }

    Requests(Limits limits) {
        this.limits = limits;
    }

    static int checksum(byte[] command) {
        final CRC32C crc = new CRC32C();
        crc.update(command);
        return (int) crc.getValue();
    }

    /** Returns the outcome of a command that must not be applied again, or null if the command is new. */
    @Nullable
    Outcome find(RequestId id, int checksum) {
        final Request request = byId.get(id);
        if (request == null) {
            return id.offset() <= evictedOffset ? Outcome.EXPIRED : null;
        }
        return request.checksum == checksum ? request.outcome : Outcome.INVALID_ID;
    }

    void add(RequestId id, long offset, int checksum, Outcome outcome) {
        final Request request = new Request(offset, checksum, outcome);
        byId.put(id, request);
        if (outcome.status() == Outcome.Status.APPLIED) {
            withResult.add(request);
            resultBytes += outcome.retainedBytes();
        }
        if (byId.size() > limits.requests()) {
            final Iterator<Request> oldestFirst = byId.values().iterator();
            final Request oldest = oldestFirst.next();
            oldestFirst.remove();
            evictedOffset = oldest.offset;
            if (oldest.outcome.status() == Outcome.Status.APPLIED) {
                dropResult();
            }
        }
        while (resultBytes > limits.resultBytes()) {
            dropResult();
        }
    }

    private void dropResult() {
        final Request oldest = withResult.removeFirst();
        resultBytes -= oldest.outcome.retainedBytes();
        oldest.outcome = Outcome.EXPIRED;
    }

    void write(DataOutput out) throws IOException {
        out.writeLong(evictedOffset);
        out.writeInt(byId.size());
        for (Map.Entry<RequestId, Request> entry : byId.entrySet()) {
            final RequestId id = entry.getKey();
            out.writeLong(id.offset());
            out.writeLong(id.unique().getMostSignificantBits());
            out.writeLong(id.unique().getLeastSignificantBits());
            out.writeLong(entry.getValue().offset);
            out.writeInt(entry.getValue().checksum);
            entry.getValue().outcome.write(out);
        }
    }

    void read(DataInput in) throws IOException {
        byId.clear();
        withResult.clear();
        resultBytes = 0;
        evictedOffset = in.readLong();
        for (int count = in.readInt(); count > 0; count--) {
            final RequestId id = new RequestId(in.readLong(), new UUID(in.readLong(), in.readLong()));
            add(id, in.readLong(), in.readInt(), Outcome.read(in));
        }
    }
}
