package io.tidemark.kafka.records;

import io.tidemark.kafka.broker.BrokerView;
import io.tidemark.kafka.call.ApiHandler;
import io.tidemark.kafka.call.ClientSession;
import io.tidemark.kafka.call.KafkaCall;
import io.tidemark.kafka.call.RequestedTopic;
import io.tidemark.partition.PartitionId;
import io.tidemark.security.Right;
import io.tidemark.transport.ReplyMemory;
import java.util.LinkedHashMap;
import java.util.Map;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;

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
        FetchResponseData response = new FetchResponseData();
        FetchState state = FetchState.of(broker, call.session());
        boolean hasIds = call.version() >= FIRST_WITH_TOPIC_IDS;
        Errors invalid = state.session().expand(request, hasIds, call.replyMemory());
        if (invalid != Errors.NONE) {
            call.reply(response.setErrorCode(invalid.code()));
            return;
        }
        long count = 0;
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
            call.reply(state.session().trim(response.setThrottleTimeMs(THROTTLE_MS)));
            return;
        }
        call.retain(count * PARTITION_BYTES);
        Map<PartitionId, FetchedPartition> partitions = new LinkedHashMap<>();
        String rack = request.rackId();
        boolean isInRack = !rack.isEmpty() && rack.equals(broker.config().rack());
        state.requests().allowFollower(isInRack);
        state.requests().readCommitted(request.isolationLevel() == 1);
        boolean hasError = false;
        for (FetchTopic wanted : request.topics()) {
            RequestedTopic topic = hasIds
                    ? RequestedTopic.resolve(broker, call, Right.READ, wanted.topicId())
                    : RequestedTopic.resolve(broker, call, Right.READ, wanted.topic());
            Errors error = hasIds && topic.isUnknown() ? Errors.UNKNOWN_TOPIC_ID : topic.error();
            FetchableTopicResponse results =
                    new FetchableTopicResponse().setTopic(wanted.topic()).setTopicId(wanted.topicId());
            response.responses().add(results);
            for (FetchPartition partition : wanted.partitions()) {
                PartitionId id = topic.partition(partition.partition());
                PartitionData result = new PartitionData()
                        .setPartitionIndex(partition.partition())
                        .setHighWatermark(-1)
                        .setRecords(MemoryRecords.EMPTY);
                if (id == null) {
                    hasError = true;
                    results.partitions().add(result.setErrorCode(error.code()));
                } else if (!partitions.containsKey(id)) {
                    partitions.put(id, new FetchedPartition(id, partition, result, call));
                    results.partitions().add(result);
                }
            }
        }
        boolean mayRedirect = call.version() >= FIRST_REDIRECTED
                && !broker.config().replicaSelectorClass().isEmpty();
        if (mayRedirect && !rack.isEmpty() && !isInRack) {
            partitions.values().forEach(partition -> redirect(partition, rack, state));
        }
        int waitMs = hasError || partitions.isEmpty() ? 0 : request.maxWaitMs();
        if (waitMs > 0 && memory.wouldBeOverShare(bytes)) {
            memory.countRejection();
            response.setThrottleTimeMs(Math.min(waitMs, THROTTLE_MS));
            waitMs = 0;
        }
        new PendingFetch(request, call, response, partitions, state).start(waitMs);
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
