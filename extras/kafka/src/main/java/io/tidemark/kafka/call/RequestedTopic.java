package io.tidemark.kafka.call;

import io.tidemark.kafka.broker.BrokerView;
import io.tidemark.kafka.message.TopicIds;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.partition.PartitionId;
import io.tidemark.security.ResourceType;
import io.tidemark.security.Right;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** A topic that a request names, after authorization. A denial does not reveal whether it exists. */
public record RequestedTopic(
        @Nullable TopicState state, @Nullable String denial) {
    public static RequestedTopic resolve(BrokerView broker, KafkaCall call, Right right, String name) {
        String denial = call.session().check(right, ResourceType.TOPIC, name);
        return new RequestedTopic(denial == null ? broker.image().topic(name).orElse(null) : null, denial);
    }

    /** An unknown id is not denied, because rights are given by name. */
    public static RequestedTopic resolve(BrokerView broker, KafkaCall call, Right right, Uuid id) {
        TopicState state = broker.image().topic(TopicIds.fromKafka(id)).orElse(null);
        String denial = state == null ? null : call.session().check(right, ResourceType.TOPIC, state.name());
        return new RequestedTopic(denial == null ? state : null, denial);
    }

    public boolean isUnknown() {
        return state == null && denial == null;
    }

    /** Returns null if the partition is denied or unknown; {@link #error} tells which. */
    public @Nullable PartitionId partition(int index) {
        return state == null || index < 0 || index >= state.partitions()
                ? null
                : new PartitionId(state.topicId(), index);
    }

    public Errors error() {
        return denial == null ? Errors.UNKNOWN_TOPIC_OR_PARTITION : Errors.TOPIC_AUTHORIZATION_FAILED;
    }

    public boolean isInternal() {
        return state != null && state.isInternal();
    }
}
