package io.tidemark.client.internal.agent;

import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.sbe.ConditionalProduceRequestEncoder;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/** Encodes what all conditional appends have in common. */
public final class ConditionalRequests {
    private ConditionalRequests() {}

    /** The broker must time out first, because the client's timeout closes the connection. */
    public static long brokerWaitNs(ClientAgent.Context context) {
        return context.requestTimeoutNs() / 4 * 3;
    }

    /** Begins a request. The caller must set the expected offset and the required epoch, with -1 for none. */
    public static ConditionalProduceRequestEncoder begin(
            MessageWriter writer, long correlationId, UUID topicId, int partition, int leaderEpoch, long waitNs) {
        return writer.conditionalProduceRequest()
                .correlationId(correlationId)
                .topicIdHigh(topicId.getMostSignificantBits())
                .topicIdLow(topicId.getLeastSignificantBits())
                .partition(partition)
                .leaderEpoch(leaderEpoch)
                .timeoutMs((int) Math.min(Integer.MAX_VALUE, TimeUnit.NANOSECONDS.toMillis(waitNs)));
    }
}
