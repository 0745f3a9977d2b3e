package io.tidemark.pipeline;

import io.tidemark.security.internal.Caller;
import io.tidemark.wire.GroupCodec;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.sbe.GroupRequestDecoder;

/** A group request that counts as pending on its connection until it gets its one reply. Owned by the lane. */
final class GroupExchange {
    final GroupRequest request;
    private final InboundConnection source;
    private final long correlationId;
    private final int requestBytes;
    private final MessageWriter writer;
    private boolean replied;

    GroupExchange(GroupRequest request, InboundConnection source, GroupRequestDecoder message, MessageWriter writer) {
        this.request = request;
        this.source = source;
        this.correlationId = message.correlationId();
        this.requestBytes = message.encodedLength();
        this.writer = writer;
        source.onParked();
    }

    /** Returns the encoded size of the request and this reply together. */
    int bytesWith(GroupReply reply) {
        GroupCodec.encode(writer, correlationId, reply);
        return requestBytes + writer.length();
    }

    void reply(GroupReply reply) {
        if (!replied) {
            replied = true;
            source.onUnparked();
            Caller caller = source.caller();
            GroupCodec.encode(
                    writer, correlationId, caller == null ? reply : GroupAuthorization.filter(caller, request, reply));
            source.send(writer.buffer(), 0, writer.length());
        }
    }
}
