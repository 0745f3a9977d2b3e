package io.tidemark.pipeline;

import io.tidemark.wire.GroupCodec;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.MessageWriter;

/** A group request that counts as pending on its connection until it gets its one reply. Owned by the lane. */
final class GroupExchange {
    final GroupRequest request;
    private final InboundConnection source;
    private final long correlationId;
    private final MessageWriter writer;
    private boolean replied;

    GroupExchange(GroupRequest request, InboundConnection source, long correlationId, MessageWriter writer) {
        this.request = request;
        this.source = source;
        this.correlationId = correlationId;
        this.writer = writer;
        source.onParked();
    }

    void reply(GroupReply reply) {
        if (!replied) {
            replied = true;
            source.onUnparked();
            GroupCodec.encode(writer, correlationId, reply);
            source.send(writer.buffer(), 0, writer.length());
        }
    }
}
