package io.tidemark.kafka;

import io.tidemark.image.ClusterImage;
import io.tidemark.image.TopicState;
import io.tidemark.partition.PartitionId;
import io.tidemark.security.ResourceType;
import io.tidemark.security.Right;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupOffset;
import io.tidemark.wire.GroupRequest;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetCommitResponseData.OffsetCommitResponsePartition;
import org.apache.kafka.common.message.OffsetCommitResponseData.OffsetCommitResponseTopic;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestPartition;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestTopic;
import org.apache.kafka.common.message.OffsetDeleteResponseData;
import org.apache.kafka.common.message.OffsetDeleteResponseData.OffsetDeleteResponsePartition;
import org.apache.kafka.common.message.OffsetDeleteResponseData.OffsetDeleteResponseTopic;
import org.apache.kafka.common.protocol.Errors;

/**
 * Serves OffsetCommit and OffsetDelete. The coordinator rejects a request as a whole, so partitions that must fail
 * individually are left out of it.
 */
final class OffsetChangeHandler {
    private final BrokerView broker;
    private final GroupRouter router;

    OffsetChangeHandler(BrokerView broker, GroupRouter router) {
        this.broker = broker;
        this.router = router;
    }

    void commit(OffsetCommitRequestData request, KafkaCall call) {
        Selection selection = new Selection(call.session());
        OffsetCommitResponseData response = new OffsetCommitResponseData();
        for (OffsetCommitRequestTopic topic : request.topics()) {
            OffsetCommitResponseTopic result = new OffsetCommitResponseTopic().setName(topic.name());
            response.topics().add(result);
            for (OffsetCommitRequestPartition at : topic.partitions()) {
                Errors error = selection.add(
                        topic.name(),
                        at.partitionIndex(),
                        at.committedOffset(),
                        at.committedLeaderEpoch(),
                        Objects.requireNonNullElse(at.committedMetadata(), ""));
                result.partitions()
                        .add(new OffsetCommitResponsePartition()
                                .setPartitionIndex(at.partitionIndex())
                                .setErrorCode(error.code()));
            }
        }
        GroupRequest.Membership member = GroupRouter.membership(
                request.memberId(), request.groupInstanceId(), request.generationIdOrMemberEpoch());
        router.send(call, new GroupRequest.Commit(request.groupId(), member, selection.offsets()), reply -> {
            // Kafka's reply has no message, and the text of the native code would blame the group's size.
            Errors error = reply.isCoordinatorFull() && !reply.code().retriable()
                    ? Errors.THROTTLING_QUOTA_EXCEEDED
                    : KafkaErrors.ofGroup(reply.code());
            response.topics().stream()
                    .flatMap(topic -> topic.partitions().stream())
                    .filter(at -> at.errorCode() == Errors.NONE.code() || error == Errors.GROUP_AUTHORIZATION_FAILED)
                    .forEach(at -> at.setErrorCode(error.code()));
            call.reply(response);
        });
    }

    void delete(OffsetDeleteRequestData request, KafkaCall call) {
        Selection selection = new Selection(call.session());
        OffsetDeleteResponseData response = new OffsetDeleteResponseData();
        for (OffsetDeleteRequestTopic topic : request.topics()) {
            OffsetDeleteResponseTopic result = new OffsetDeleteResponseTopic().setName(topic.name());
            topic.partitions().stream()
                    .map(OffsetDeleteRequestPartition::partitionIndex)
                    .distinct()
                    .forEach(partition -> {
                        Errors error = selection.add(topic.name(), partition, 0, -1, "");
                        result.partitions()
                                .add(new OffsetDeleteResponsePartition()
                                        .setPartitionIndex(partition)
                                        .setErrorCode(error.code()));
                    });
            response.topics().add(result);
        }
        deleteUnread(new GroupRequest.DeleteOffsets(request.groupId(), selection.offsets()), response, call);
    }

    /** Repeats a rejected request without the topics that the group reads. */
    private void deleteUnread(GroupRequest.DeleteOffsets delete, OffsetDeleteResponseData response, KafkaCall call) {
        router.send(call, delete, reply -> {
            if (reply.code() == ErrorCode.NONE) {
                call.reply(response);
            } else if (reply.offsets().isEmpty()) {
                call.reply(new OffsetDeleteResponseData()
                        .setErrorCode(KafkaErrors.ofGroup(reply.code()).code()));
            } else {
                Set<UUID> readIds =
                        reply.offsets().stream().map(GroupOffset::topicId).collect(Collectors.toSet());
                Set<String> readNames = new HashSet<>();
                List<GroupOffset> rest = new ArrayList<>();
                for (GroupOffset at : delete.offsets()) {
                    if (readIds.contains(at.topicId())) {
                        readNames.add(at.topic());
                    } else {
                        rest.add(at);
                    }
                }
                response.topics().stream()
                        .filter(topic -> readNames.contains(topic.name()))
                        .flatMap(topic -> topic.partitions().stream())
                        .filter(at -> at.errorCode() == Errors.NONE.code())
                        .forEach(at -> at.setErrorCode(Errors.GROUP_SUBSCRIBED_TO_TOPIC.code()));
                deleteUnread(new GroupRequest.DeleteOffsets(delete.group(), rest), response, call);
            }
        });
    }

    /** The acceptable offsets of a request. */
    private final class Selection {
        private final ClientSession session;
        private final ClusterImage image = broker.image();
        private final Map<String, Boolean> mayRead = new HashMap<>();
        private final Map<PartitionId, GroupOffset> accepted = new LinkedHashMap<>();

        Selection(ClientSession session) {
            this.session = session;
        }

        Errors add(String name, int partition, long offset, int leaderEpoch, String metadata) {
            if (!mayRead.computeIfAbsent(name, key -> session.check(Right.READ, ResourceType.TOPIC, key) == null)) {
                return Errors.TOPIC_AUTHORIZATION_FAILED;
            }
            TopicState topic = image.topic(name).orElse(null);
            if (topic == null || partition < 0 || partition >= topic.partitions()) {
                return Errors.UNKNOWN_TOPIC_OR_PARTITION;
            }
            if (metadata.length() > GroupOffset.METADATA_LENGTH_MAX) {
                return Errors.OFFSET_METADATA_TOO_LARGE;
            }
            if (offset < GroupOffset.OFFSET_MIN) {
                return Errors.OFFSET_OUT_OF_RANGE;
            }
            accepted.put(
                    new PartitionId(topic.topicId(), partition),
                    new GroupOffset(name, topic.topicId(), partition, offset, leaderEpoch, metadata));
            return Errors.NONE;
        }

        List<GroupOffset> offsets() {
            return List.copyOf(accepted.values());
        }
    }
}
