package io.tidemark.coordinator.service;

import io.tidemark.coordinator.service.GroupAuthorization.PartialCommit;
import io.tidemark.pipeline.connection.ServiceClient;
import io.tidemark.security.internal.Caller;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupCodec;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.TransactionRequest;
import io.tidemark.wire.sbe.GroupRequestDecoder;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A group request that counts as pending on its connection until it gets its one reply. Owned by the lane. */
final class GroupExchange {
    static final GroupReply OUT_OF_MEMORY = GroupReply.of(
            ErrorCode.COORDINATOR_NOT_AVAILABLE, "the coordinator ran out of memory, and the outcome is unknown");

    /** A larger reply gets a writer of its own, because a writer never shrinks. */
    private static final int SHARED_WRITER_BYTES_MAX = 256 * 1024;

    GroupRequest request;
    private final @Nullable PartialCommit partial;
    private final ServiceClient source;
    private final long correlationId;
    private final int requestBytes;
    private final MessageWriter writer;
    private boolean replied;

    GroupExchange(
            GroupRequest request,
            @Nullable PartialCommit partial,
            ServiceClient source,
            GroupRequestDecoder message,
            MessageWriter writer) {
        this.request = partial == null ? request : partial.allowed();
        this.partial = partial;
        this.source = source;
        this.correlationId = message.correlationId();
        this.requestBytes = message.encodedLength();
        this.writer = writer;
        source.onParked(parkedBytes());
    }

    /** A sync can wait for long, and the coordinator accounts only for the assignments that it has taken. */
    void dropAssignments() {
        if (request instanceof GroupRequest.Sync sync) {
            request = new GroupRequest.Sync(sync.group(), sync.member(), List.of());
        }
    }

    /** A decoded request is larger than its message. */
    private long parkedBytes() {
        return 2L * requestBytes;
    }

    /** Returns whether the reply may be large, and the client is not reading its replies. */
    boolean lacksRoom() {
        return isRead() && !source.hasRoom();
    }

    boolean isHeartbeat() {
        return request instanceof GroupRequest.Heartbeat || request instanceof GroupRequest.Reconcile;
    }

    boolean isRead() {
        return request instanceof GroupRequest.FetchOffsets
                || request instanceof GroupRequest.Describe
                || request instanceof GroupRequest.ListGroups
                || request instanceof TransactionRequest.DescribeTransaction
                || request instanceof TransactionRequest.ListTransactions;
    }

    /** Estimates the size of the request and this reply together. */
    long bytesWith(GroupReply reply) {
        return requestBytes + reply.estimatedBytes();
    }

    void reply(GroupReply outcome) {
        if (!replied) {
            replied = true;
            source.onUnparked(parkedBytes());
            MessageWriter out;
            try {
                GroupReply reply = partial != null && outcome.code() == ErrorCode.NONE
                        ? partial.denial().withCoordinator(outcome.coordinator())
                        : outcome;
                Caller caller = source.caller();
                out = reply.estimatedBytes() > SHARED_WRITER_BYTES_MAX ? new MessageWriter() : writer;
                GroupCodec.encode(
                        out, correlationId, caller == null ? reply : GroupAuthorization.filter(caller, request, reply));
            } catch (OutOfMemoryError e) {
                out = writer;
                GroupCodec.encode(out, correlationId, OUT_OF_MEMORY);
            }
            source.send(out.buffer(), 0, out.length());
        }
    }
}
