package io.tidemark.kafka.records;

import io.tidemark.kafka.broker.BrokerView;
import io.tidemark.kafka.call.ApiHandler;
import io.tidemark.kafka.call.ClientSession;
import io.tidemark.kafka.call.KafkaCall;
import io.tidemark.transport.ReplyMemory;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;

/**
 * Serves every Fetch as a consumer's, whatever its replica id: it needs READ and ends at the high watermark, or at the
 * last stable offset.
 *
 * <p>A follower serves only consumers in its own rack, whatever its replica selector, because a leader with other
 * settings may have sent them. A leader with a selector sends those of other racks to {@link ReadReplicas}.
 *
 * <p>If the reply budget has no room for a Fetch to wait, it returns at once, and an empty reply has a throttle time.
 */
public final class FetchHandler implements ApiHandler<FetchRequestData> {
    /** The estimate for a partition's state, on top of its decoded request. */
    private static final int PARTITION_BYTES = 512;

    private static final int THROTTLE_MS = 100;
    private static final int FIRST_WITH_TOPIC_IDS = 13;

    /**
     * Version 11 can name a follower too, but some of its clients, such as librdkafka 2.0, stay with one that has
     * stopped. Their names do not identify them, because each language binding sends its own.
     */
    private static final int FIRST_REDIRECTED = 12;

    private final BrokerView broker;

    public FetchHandler(BrokerView broker) {
        this.broker = broker;
    }

    @Override
    public void handle(FetchRequestData request, KafkaCall call) {
        FetchState state = FetchState.of(broker, call.session());
        FetchSession session = state.session();
        boolean hasIds = call.version() >= FIRST_WITH_TOPIC_IDS;
        FetchReply reply = new FetchReply(broker, call, hasIds);
        FetchResponseData response = reply.response();
        String rack = request.rackId();
        boolean isInRack = !rack.isEmpty() && rack.equals(broker.config().rack());
        boolean redirects = call.version() >= FIRST_REDIRECTED
                && !broker.config().replicaSelectorClass().isEmpty()
                && !rack.isEmpty()
                && !isInRack;
        boolean readsCommitted = request.isolationLevel() == 1;
        // A watch stands in for a read only if it was made in the same way, and the Fetch would wait for it.
        if (request.maxWaitMs() <= 0
                || request.minBytes() <= 0
                || redirects
                || isInRack != state.requests().allowsFollower()
                || readsCommitted != state.requests().readsCommitted()) {
            session.wakeAll();
        }
        Errors invalid = session.expand(request, hasIds, call.replyMemory());
        if (invalid != Errors.NONE) {
            call.reply(response.setErrorCode(invalid.code()));
            return;
        }
        long count = session.quietCount();
        for (FetchTopic wanted : request.topics()) {
            count += wanted.partitions().size();
        }
        // All that this Fetch will add. Watches of earlier ones are counted already.
        long bytes = call.heapBytes()
                + count * PARTITION_BYTES
                + Math.max(0, count - state.watchCount()) * ClientSession.CALLBACK_BYTES;
        ReplyMemory.Account memory = call.replyMemory();
        if (state.defers(memory.wouldOverflow(bytes))) {
            memory.countRejection();
            call.reply(session.trim(response.setThrottleTimeMs(THROTTLE_MS)));
            return;
        }
        call.retain(count * PARTITION_BYTES);
        state.requests().allowFollower(isInRack);
        state.requests().readCommitted(readsCommitted);
        for (FetchTopic wanted : request.topics()) {
            FetchReply.Part part = reply.partFor(new FetchSession.Topic(wanted.topic(), wanted.topicId()));
            wanted.partitions().forEach(partition -> reply.add(part, partition));
        }
        if (redirects) {
            reply.partitions().values().forEach(partition -> redirect(partition, rack, state));
        }
        int waitMs = reply.hasError() || count == 0 ? 0 : request.maxWaitMs();
        if (waitMs > 0 && memory.wouldBeOverShare(bytes)) {
            memory.countRejection();
            response.setThrottleTimeMs(Math.min(waitMs, THROTTLE_MS));
            waitMs = 0;
        }
        new PendingFetch(request, call, reply, state).start(waitMs);
    }

    private void redirect(FetchedPartition partition, String rack, FetchState state) {
        int follower = ReadReplicas.inRack(broker.image(), broker.config().brokerId(), partition.id(), rack);
        if (follower != ReadReplicas.NONE
                && state.replicas()
                        .tryRedirect(partition.id(), partition.position().offset(), broker.nowNs())) {
            partition.redirectTo(follower);
        }
    }
}
