package io.tidemark.kafka.coordinator;

import io.tidemark.kafka.broker.BrokerView;
import io.tidemark.kafka.call.KafkaCall;
import io.tidemark.kafka.call.RequestedTopic;
import io.tidemark.kafka.message.KafkaErrors;
import io.tidemark.partition.PartitionId;
import io.tidemark.security.ResourceType;
import io.tidemark.security.Right;
import io.tidemark.wire.GroupOffset;
import io.tidemark.wire.TransactionRef;
import io.tidemark.wire.TransactionRequest;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.function.Consumer;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddOffsetsToTxnResponseData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData.AddPartitionsToTxnPartitionResult;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData.AddPartitionsToTxnTopicResult;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.protocol.Errors;

/** Serves AddPartitionsToTxn, AddOffsetsToTxn and EndTxn. */
public final class TransactionHandler {
    private static final int FENCED_SINCE = 2;

    private final BrokerView broker;
    private final TransactionRouter router;

    public TransactionHandler(BrokerView broker, TransactionRouter router) {
        this.broker = broker;
        this.router = router;
    }

    /** As in Kafka, nothing is added if any partition has an error of its own. */
    public void addPartitions(AddPartitionsToTxnRequestData request, KafkaCall call) {
        String id = request.v3AndBelowTransactionalId();
        AddPartitionsToTxnResponseData response = new AddPartitionsToTxnResponseData();
        List<AddPartitionsToTxnPartitionResult> accepted = new ArrayList<>();
        List<GroupOffset> partitions = new ArrayList<>();
        boolean isDenied = TransactionRouter.deny(call, id) != null;
        boolean hasError = false;
        for (AddPartitionsToTxnTopic wanted : request.v3AndBelowTopics()) {
            RequestedTopic topic = RequestedTopic.resolve(broker, call, Right.WRITE, wanted.name());
            AddPartitionsToTxnTopicResult results = new AddPartitionsToTxnTopicResult().setName(wanted.name());
            response.resultsByTopicV3AndBelow().add(results);
            for (int index : new LinkedHashSet<>(wanted.partitions())) {
                var result = new AddPartitionsToTxnPartitionResult().setPartitionIndex(index);
                results.resultsByPartition().add(result);
                PartitionId partition = topic.partition(index);
                if (!isDenied && (partition == null || topic.isInternal())) {
                    hasError = true;
                    result.setPartitionErrorCode(
                            (partition == null ? topic.error() : Errors.TOPIC_AUTHORIZATION_FAILED).code());
                } else {
                    accepted.add(result);
                    if (partition != null) {
                        partitions.add(GroupOffset.ofPartition(wanted.name(), partition.topicId(), index));
                    }
                }
            }
        }
        Consumer<Errors> reply = error -> {
            accepted.forEach(result -> result.setPartitionErrorCode(error.code()));
            call.reply(response);
        };
        if (isDenied || hasError || partitions.isEmpty()) {
            reply.accept(isDenied ? Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED : Errors.OPERATION_NOT_ATTEMPTED);
        } else {
            TransactionRef producer =
                    TransactionRouter.producer(request.v3AndBelowProducerId(), request.v3AndBelowProducerEpoch());
            send(call, new TransactionRequest.Add(id, producer, partitions, ""), reply);
        }
    }

    public void addOffsets(AddOffsetsToTxnRequestData request, KafkaCall call) {
        Consumer<Errors> reply = error -> call.reply(new AddOffsetsToTxnResponseData().setErrorCode(error.code()));
        if (TransactionRouter.deny(call, request.transactionalId()) != null) {
            reply.accept(Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
        } else if (call.session().check(Right.READ, ResourceType.GROUP, request.groupId()) != null) {
            reply.accept(Errors.GROUP_AUTHORIZATION_FAILED);
        } else if (request.groupId().isEmpty()) {
            reply.accept(Errors.INVALID_GROUP_ID);
        } else {
            TransactionRef producer = TransactionRouter.producer(request.producerId(), request.producerEpoch());
            send(
                    call,
                    new TransactionRequest.Add(request.transactionalId(), producer, List.of(), request.groupId()),
                    reply.andThen(error -> {
                        if (error == Errors.NONE) {
                            StalledOffsets.onOffsetsAdded(call);
                        }
                    }));
        }
    }

    public void end(EndTxnRequestData request, KafkaCall call) {
        StalledOffsets.onEnd(call);
        Consumer<Errors> reply = error -> call.reply(new EndTxnResponseData().setErrorCode(error.code()));
        if (TransactionRouter.deny(call, request.transactionalId()) != null) {
            reply.accept(Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
        } else {
            TransactionRef producer = TransactionRouter.producer(request.producerId(), request.producerEpoch());
            send(call, new TransactionRequest.End(request.transactionalId(), producer, request.committed()), reply);
        }
    }

    private void send(KafkaCall call, TransactionRequest request, Consumer<Errors> onResult) {
        router.send(
                call,
                request,
                reply -> onResult.accept(AbortableErrors.of(
                        reply.code(), call, KafkaErrors.ofTransaction(reply.code(), call.version() >= FENCED_SINCE))));
    }
}
