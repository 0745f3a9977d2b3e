package io.tidemark.kafka.coordinator;

import io.tidemark.kafka.broker.Timers;
import io.tidemark.kafka.call.ClientSession;
import io.tidemark.kafka.call.KafkaCall;
import org.jspecify.annotations.Nullable;

/**
 * Closes the connection of a librdkafka producer whose transaction does not end soon after AddOffsetsToTxn. Listener
 * thread only.
 *
 * <p>librdkafka caches a group's coordinator. If that broker leaves the metadata, the client stops connecting to it but
 * keeps it in the cache. Its next TxnOffsetCommit then waits without a timeout, until any of its connections changes
 * state. The client uses this connection only for its transaction coordinator, so one that is merely slow reconnects
 * and continues its transaction.
 *
 * <p>Source: librdkafka's {@code rd_kafka_coord_req_fsm}, and its bug reports 5456 and 5511.
 */
final class StalledOffsets implements ClientSession.State {
    private static final long WAIT_MS = 3_000;

    private Timers.@Nullable Timer timer;

    static void onOffsetsAdded(KafkaCall call) {
        if (call.isLibrdkafka()) {
            of(call).close();
            of(call).timer = call.session().schedule(WAIT_MS, call.session()::disconnect);
        }
    }

    /** AddPartitionsToTxn is no sign of progress, because the client sends it in the background. */
    static void onEnd(KafkaCall call) {
        of(call).close();
    }

    private static StalledOffsets of(KafkaCall call) {
        return call.session().state(StalledOffsets.class, StalledOffsets::new);
    }

    @Override
    public void close() {
        if (timer != null) {
            timer.cancel();
            timer = null;
        }
    }
}
