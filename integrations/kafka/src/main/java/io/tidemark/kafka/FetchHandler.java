package io.tidemark.kafka;

import io.tidemark.partition.PartitionId;
import io.tidemark.security.Right;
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
 * Serves every Fetch as a consumer's, whatever its replica id: it needs READ and ends at the high watermark. Session id
 * 0 in the reply declines fetch sessions.
 */
final class FetchHandler implements ApiHandler<FetchRequestData> {
    private final BrokerView broker;

    FetchHandler(BrokerView broker) {
        this.broker = broker;
    }

    @Override
    public void handle(FetchRequestData request, KafkaCall call) {
        FetchResponseData response = new FetchResponseData();
        if (request.sessionEpoch() > 0) {
            call.reply(response.setErrorCode(Errors.FETCH_SESSION_ID_NOT_FOUND.code()));
            return;
        }
        Map<PartitionId, FetchedPartition> partitions = new LinkedHashMap<>();
        boolean hasError = false;
        for (FetchTopic wanted : request.topics()) {
            RequestedTopic topic = RequestedTopic.resolve(broker, call, Right.READ, wanted.topic());
            FetchableTopicResponse results = new FetchableTopicResponse().setTopic(wanted.topic());
            response.responses().add(results);
            for (FetchPartition partition : wanted.partitions()) {
                PartitionId id = topic.partition(partition.partition());
                PartitionData result = new PartitionData()
                        .setPartitionIndex(partition.partition())
                        .setHighWatermark(-1)
                        .setRecords(MemoryRecords.EMPTY);
                if (id == null) {
                    hasError = true;
                    results.partitions().add(result.setErrorCode(topic.error().code()));
                } else if (!partitions.containsKey(id)) {
                    partitions.put(id, new FetchedPartition(id, partition, result, call));
                    results.partitions().add(result);
                }
            }
        }
        ClientSession session = call.session();
        FetchState state =
                session.state(FetchState.class, () -> new FetchState(new PartitionRequests(broker, session)));
        new PendingFetch(request, call, response, partitions, state)
                .start(hasError || partitions.isEmpty() ? 0 : request.maxWaitMs());
    }
}
