package io.tidemark.pipeline.completion;

import io.tidemark.fetch.ConsumeService;
import io.tidemark.pipeline.connection.InboundConnection;
import io.tidemark.pipeline.event.ReplicationEvent;
import io.tidemark.wire.ErrorCode;

/** Fails requests that the stages could not handle. Owned by the lane. */
public record Rejections(CompletionStage completion, ConsumeService consumes) {
    /** Replies with the event's error, or INTERNAL, unless a stage has replied. */
    public void reject(ReplicationEvent event) {
        InboundConnection source = event.source();
        if (source == null || event.isReplied()) {
            return;
        }
        ErrorCode code = event.hasFailed() ? event.code() : ErrorCode.INTERNAL;
        switch (event.type()) {
            case PRODUCE, OFFSETS -> completion.reject(event, code, event.message());
            case CONSUME -> {
                event.markReplied();
                consumes.reject(source, event.correlationId(), code);
            }
            default -> source.closeAfterReply();
        }
    }
}
