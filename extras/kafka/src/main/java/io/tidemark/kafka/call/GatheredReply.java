package io.tidemark.kafka.call;

import org.apache.kafka.common.protocol.ApiMessage;

/** A reply that is sent once the handler and every partition that it added are done. */
public final class GatheredReply {
    private final Runnable reply;
    private int remaining = 1;

    public GatheredReply(KafkaCall call, ApiMessage response) {
        this(() -> call.reply(response));
    }

    public GatheredReply(Runnable reply) {
        this.reply = reply;
    }

    public void add() {
        remaining++;
    }

    public void done() {
        if (--remaining == 0) {
            reply.run();
        }
    }
}
