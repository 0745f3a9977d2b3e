package io.tidemark.kafka;

import org.apache.kafka.common.protocol.ApiMessage;

/** A reply that is sent once the handler and every partition that it added are done. */
final class GatheredReply {
    private final Runnable reply;
    private int remaining = 1;

    GatheredReply(KafkaCall call, ApiMessage response) {
        this(() -> call.reply(response));
    }

    GatheredReply(Runnable reply) {
        this.reply = reply;
    }

    void add() {
        remaining++;
    }

    void done() {
        if (--remaining == 0) {
            reply.run();
        }
    }
}
