package io.tidemark.kafka.coordinator;

import io.tidemark.kafka.broker.BrokerView;
import io.tidemark.kafka.call.ClientSession;
import io.tidemark.kafka.call.KafkaCall;
import io.tidemark.kafka.message.KafkaErrors;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.partition.PartitionId;
import io.tidemark.security.ResourceType;
import io.tidemark.security.Right;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupOffset;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.TransactionRef;
import io.tidemark.wire.TransactionRequest;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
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
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData.TxnOffsetCommitResponsePartition;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData.TxnOffsetCommitResponseTopic;
import org.apache.kafka.common.protocol.Errors;

/**
 * Serves OffsetCommit, TxnOffsetCommit and OffsetDelete. The coordinator rejects a request as a whole, so partitions
 * that must fail individually are left out of it.
 */
public final class OffsetChangeHandler {
    private final BrokerView broker;
    private final GroupRouter router;
    private final TransactionRouter transactions;

    public OffsetChangeHandler(BrokerView broker, GroupRouter router, TransactionRouter transactions) {
        this.transactions = transactions;
        this.broker = broker;
        this.router = router;
    }

    public void commit(OffsetCommitRequestData request, KafkaCall call) {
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
            Errors error = errorOf(reply);
            response.topics().stream()
                    .flatMap(topic -> topic.partitions().stream())
                    .filter(at -> at.errorCode() == Errors.NONE.code() || error == Errors.GROUP_AUTHORIZATION_FAILED)
                    .forEach(at -> at.setErrorCode(error.code()));
            call.reply(response);
        });
    }

    private static Errors errorOf(GroupReply reply) {
        // Kafka's reply has no message, and the text of the native code would blame the group's size.
        if (reply.isCoordinatorFull() && !reply.code().retriable()) {
            return Errors.THROTTLING_QUOTA_EXCEEDED;
        }
        return reply.code() == ErrorCode.CONCURRENT_TRANSACTIONS
                ? Errors.COORDINATOR_LOAD_IN_PROGRESS
                : KafkaErrors.ofGroup(reply.code());
    }

    public void commitInTransaction(TxnOffsetCommitRequestData request, KafkaCall call) {
        Selection selection = new Selection(call.session());
        TxnOffsetCommitResponseData response = new TxnOffsetCommitResponseData();
        for (TxnOffsetCommitRequestTopic topic : request.topics()) {
            TxnOffsetCommitResponseTopic result = new TxnOffsetCommitResponseTopic().setName(topic.name());
            response.topics().add(result);
            for (TxnOffsetCommitRequestPartition at : topic.partitions()) {
                String metadata = Objects.requireNonNullElse(at.committedMetadata(), "");
                Errors error = selection.add(
                        topic.name(), at.partitionIndex(), at.committedOffset(), at.committedLeaderEpoch(), metadata);
                result.partitions()
                        .add(new TxnOffsetCommitResponsePartition()
                                .setPartitionIndex(at.partitionIndex())
                                .setErrorCode(error.code()));
            }
        }
        Consumer<Errors> reply = cause -> {
            // A producer would treat STALE_MEMBER_EPOCH as fatal.
            Errors error = cause == Errors.STALE_MEMBER_EPOCH ? Errors.ILLEGAL_GENERATION : cause;
            response.topics().stream()
                    .flatMap(topic -> topic.partitions().stream())
                    .filter(at -> at.errorCode() == Errors.NONE.code())
                    .forEach(at -> at.setErrorCode(error.code()));
            call.reply(response);
        };
        String group = request.groupId();
        if (TransactionRouter.deny(call, request.transactionalId()) != null) {
            reply.accept(Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
        } else if (call.session().check(Right.READ, ResourceType.GROUP, group) != null || group.isEmpty()) {
            reply.accept(group.isEmpty() ? Errors.INVALID_GROUP_ID : Errors.GROUP_AUTHORIZATION_FAILED);
        } else {
            TransactionRef producer = TransactionRouter.producer(request.producerId(), request.producerEpoch());
            GroupRequest.Membership member = GroupRouter.membership(
                    request.memberId(), request.groupInstanceId(), request.generationIdOrMemberEpoch());
            transactions.verify(
                    call,
                    new TransactionRequest.Verify(request.transactionalId(), producer, List.of(), group),
                    verified -> {
                        if (verified.code() == ErrorCode.NONE) {
                            GroupRequest commit = new GroupRequest.Commit(
                                    group,
                                    member,
                                    selection.offsets(),
                                    verified.transaction().ref());
                            router.send(
                                    call,
                                    commit,
                                    stored -> reply.accept(AbortableErrors.of(stored.code(), call, errorOf(stored))));
                        } else {
                            reply.accept(
                                    verified.code().retriable()
                                            ? Errors.COORDINATOR_LOAD_IN_PROGRESS
                                            : AbortableErrors.of(
                                                    verified.code(),
                                                    call,
                                                    KafkaErrors.ofTransaction(verified.code(), false)));
                        }
                    });
        }
    }

    public void delete(OffsetDeleteRequestData request, KafkaCall call) {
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
            if (metadata.length() > OffsetFetchHandler.METADATA_LENGTH_MAX) {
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
