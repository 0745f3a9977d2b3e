package io.tidemark.kafka.records;

import io.tidemark.kafka.broker.BrokerView;
import io.tidemark.kafka.call.KafkaCall;
import io.tidemark.kafka.call.RequestedTopic;
import io.tidemark.kafka.records.FetchSession.Topic;
import io.tidemark.partition.PartitionId;
import io.tidemark.security.Right;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

/** The reply to one Fetch, and the partitions that are read for it. */
final class FetchReply {
    /** A topic that the client may or may not read, and its part of the reply. */
    record Part(Topic name, RequestedTopic topic, FetchableTopicResponse results) {}

    private final BrokerView broker;
    private final KafkaCall call;
    private final boolean hasIds;
    private final FetchResponseData response = new FetchResponseData();
    private final Map<Topic, Part> parts = new HashMap<>();
    private final Map<PartitionId, FetchedPartition> partitions = new LinkedHashMap<>();
    private boolean hasError;

    FetchReply(BrokerView broker, KafkaCall call, boolean hasIds) {
        this.broker = broker;
        this.call = call;
        this.hasIds = hasIds;
    }

    FetchResponseData response() {
        return response;
    }

    Map<PartitionId, FetchedPartition> partitions() {
        return partitions;
    }

    /** Returns whether a partition was unknown or denied. */
    boolean hasError() {
        return hasError;
    }

    /** Adds a topic to the reply, and checks the right to it, unless that was done already. */
    Part partFor(Topic name) {
        return parts.computeIfAbsent(name, unused -> {
            RequestedTopic topic = hasIds
                    ? RequestedTopic.resolve(broker, call, Right.READ, name.id())
                    : RequestedTopic.resolve(broker, call, Right.READ, name.name());
            FetchableTopicResponse results =
                    new FetchableTopicResponse().setTopic(name.name()).setTopicId(name.id());
            response.responses().add(results);
            return new Part(name, topic, results);
        });
    }

    /** Returns the partition to read, or null if it has an error or was added before. */
    @Nullable
    FetchedPartition add(Part part, FetchPartition wanted) {
        PartitionId id = part.topic.partition(wanted.partition());
        if (partitions.containsKey(id)) {
            return null;
        }
        PartitionData result = new PartitionData()
                .setPartitionIndex(wanted.partition())
                .setHighWatermark(-1)
                .setRecords(MemoryRecords.EMPTY);
        part.results.partitions().add(result);
        if (id == null) {
            hasError = true;
            Errors error = hasIds && part.topic.isUnknown() ? Errors.UNKNOWN_TOPIC_ID : part.topic.error();
            result.setErrorCode(error.code());
            return null;
        }
        FetchedPartition partition = new FetchedPartition(part.name, id, wanted, result, call);
        partitions.put(id, partition);
        return partition;
    }
}
