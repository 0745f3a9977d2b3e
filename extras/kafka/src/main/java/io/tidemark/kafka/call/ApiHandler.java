package io.tidemark.kafka.call;

import org.apache.kafka.common.protocol.ApiMessage;

/**
 * Serves one API on the listener's thread, without blocking. An exception closes the caller's connection.
 *
 * <p>A connection has either any number of Produce requests in progress, or one other request.
 */
@FunctionalInterface
public interface ApiHandler<R extends ApiMessage> {
    /** Completes the call now or later. Record batches in the request are valid only until this returns. */
    void handle(R request, KafkaCall call);
}
