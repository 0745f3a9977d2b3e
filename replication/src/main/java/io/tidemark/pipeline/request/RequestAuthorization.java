package io.tidemark.pipeline.request;

import io.tidemark.fetch.PartitionMap;
import io.tidemark.pipeline.connection.InboundConnection;
import io.tidemark.pipeline.state.LanePartition;
import io.tidemark.security.ResourceType;
import io.tidemark.security.Right;
import io.tidemark.security.internal.Caller;
import io.tidemark.transport.Frame;
import io.tidemark.wire.AdminCommand;
import io.tidemark.wire.AdminOperation;
import io.tidemark.wire.AdminReply;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.WireFormatException;
import io.tidemark.wire.sbe.AdminRequestDecoder;
import io.tidemark.wire.sbe.BarrierRequestDecoder;
import io.tidemark.wire.sbe.ConditionalProduceRequestDecoder;
import io.tidemark.wire.sbe.ConsumeRequestDecoder;
import io.tidemark.wire.sbe.DeleteRecordsRequestDecoder;
import io.tidemark.wire.sbe.DescribeBrokerReplyEncoder;
import io.tidemark.wire.sbe.DescribeBrokerRequestDecoder;
import io.tidemark.wire.sbe.GroupRequestDecoder;
import io.tidemark.wire.sbe.InitProducerIdRequestDecoder;
import io.tidemark.wire.sbe.MarkerRequestDecoder;
import io.tidemark.wire.sbe.MetadataRequestDecoder;
import io.tidemark.wire.sbe.OffsetsRequestDecoder;
import io.tidemark.wire.sbe.ProduceRequestDecoder;
import io.tidemark.wire.sbe.ProducersRequestDecoder;
import io.tidemark.wire.sbe.RecordTimesRequestDecoder;
import io.tidemark.wire.sbe.StorageRequestDecoder;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Checks the requests of one client that is subject to the authorizer, and replies to those that it denies. It runs
 * before a request becomes an event or is forwarded, and a request type without a rule closes the connection. Owned by
 * the lane.
 */
final class RequestAuthorization implements InboundConnection.Authorization {
    private static final short DENIED = ErrorCode.AUTHORIZATION_FAILED.code();

    private final InboundConnection source;
    private final Caller caller;
    private final PartitionMap<LanePartition> partitions;
    private final MessageReader reader;
    private final MessageWriter writer;

    RequestAuthorization(
            InboundConnection source,
            Caller caller,
            PartitionMap<LanePartition> partitions,
            MessageReader reader,
            MessageWriter writer) {
        this.source = source;
        this.caller = caller;
        this.partitions = partitions;
        this.reader = reader;
        this.writer = writer;
    }

    @Override
    public Caller caller() {
        return caller;
    }

    @Override
    public boolean admit(Frame frame) {
        DirectBuffer buffer = frame.buffer();
        int index = frame.headerIndex();
        int length = frame.headerLength();
        return switch (frame.templateId()) {
            case ProduceRequestDecoder.TEMPLATE_ID -> {
                ProduceRequestDecoder request = reader.produceRequest(buffer, index, length);
                String topic = topic(request.topicIdHigh(), request.topicIdLow(), request.partition());
                yield admitProduce(request.correlationId(), checkTopic(Right.WRITE, topic));
            }
            case MarkerRequestDecoder.TEMPLATE_ID ->
                admitProduce(reader.markerRequest(buffer, index, length).correlationId(), checkCluster(Right.ADMIN));
            case ProducersRequestDecoder.TEMPLATE_ID -> admitProducers(reader.producersRequest(buffer, index, length));
            case ConditionalProduceRequestDecoder.TEMPLATE_ID -> {
                ConditionalProduceRequestDecoder request = reader.conditionalProduceRequest(buffer, index, length);
                String topic = topic(request.topicIdHigh(), request.topicIdLow(), request.partition());
                yield admitProduce(request.correlationId(), checkTopic(Right.WRITE, topic));
            }
            case ConsumeRequestDecoder.TEMPLATE_ID -> {
                ConsumeRequestDecoder request = reader.consumeRequest(buffer, index, length);
                yield admitConsume(
                        request.correlationId(),
                        topic(request.topicIdHigh(), request.topicIdLow(), request.partition()));
            }
            case OffsetsRequestDecoder.TEMPLATE_ID -> admitOffsets(reader.offsetsRequest(buffer, index, length));
            case RecordTimesRequestDecoder.TEMPLATE_ID ->
                admitRecordTimes(reader.recordTimesRequest(buffer, index, length));
            case StorageRequestDecoder.TEMPLATE_ID -> admitStorage(reader.storageRequest(buffer, index, length));
            case BarrierRequestDecoder.TEMPLATE_ID -> admitBarrier(reader.barrierRequest(buffer, index, length));
            case DeleteRecordsRequestDecoder.TEMPLATE_ID ->
                admitDeleteRecords(reader.deleteRecordsRequest(buffer, index, length));
            case AdminRequestDecoder.TEMPLATE_ID -> admitAdmin(reader.adminRequest(buffer, index, length));
            case DescribeBrokerRequestDecoder.TEMPLATE_ID ->
                admitDescribeBroker(reader.describeBrokerRequest(buffer, index, length));
            // MetadataReplies and the lane's service check each resource of these.
            case MetadataRequestDecoder.TEMPLATE_ID, GroupRequestDecoder.TEMPLATE_ID -> true;
            // A producer id is not stored and grants nothing.
            case InitProducerIdRequestDecoder.TEMPLATE_ID -> true;
            default -> throw new WireFormatException("not a request for clients: templateId=" + frame.templateId());
        };
    }

    /** Returns null if the lane has no such partition, in which case the stages reject the request. */
    private @Nullable String topic(long idHigh, long idLow, int number) {
        LanePartition partition = partitions.get(idHigh, idLow, number);
        return partition == null ? null : partition.log.partition().topic();
    }

    private @Nullable String checkTopic(Right right, @Nullable String topic) {
        return topic == null ? null : caller.check(right, ResourceType.TOPIC, topic);
    }

    private boolean admitProducers(ProducersRequestDecoder request) {
        String denial = checkTopic(Right.READ, topic(request.topicIdHigh(), request.topicIdLow(), request.partition()));
        if (denial != null) {
            ProducersReplies.reject(source, request.correlationId(), ErrorCode.AUTHORIZATION_FAILED);
        }
        return denial == null;
    }

    private boolean admitProduce(long correlationId, @Nullable String denial) {
        if (denial != null) {
            writer.produceReply()
                    .correlationId(correlationId)
                    .code(DENIED)
                    .baseOffset(-1)
                    .nextOffset(-1)
                    .message(denial);
            send();
        }
        return denial == null;
    }

    @Override
    public boolean admitConsume(long correlationId, @Nullable String topic) {
        String denial = checkTopic(Right.READ, topic);
        if (denial != null) {
            writer.consumeReply()
                    .correlationId(correlationId)
                    .code(DENIED)
                    .leaderEpoch(-1)
                    .highWatermark(-1)
                    .logStartOffset(-1)
                    .lostFrom(-1)
                    .lostAfterEpoch(-1)
                    .safeBelow(-1)
                    .removedBelow(-1)
                    .lastStableOffset(-1)
                    .message(denial)
                    .putAborted(new byte[0], 0, 0);
            send();
        }
        return denial == null;
    }

    private boolean admitOffsets(OffsetsRequestDecoder request) {
        String denial =
                checkTopic(Right.DESCRIBE, topic(request.topicIdHigh(), request.topicIdLow(), request.partition()));
        if (denial != null) {
            writer.offsetsReply()
                    .correlationId(request.correlationId())
                    .code(DENIED)
                    .logStartOffset(-1)
                    .endOffset(-1)
                    .lastStableOffset(-1)
                    .leaderEpoch(-1)
                    .foundOffset(-1)
                    .foundTimestamp(-1)
                    .foundEpoch(-1);
            send();
        }
        return denial == null;
    }

    private boolean admitRecordTimes(RecordTimesRequestDecoder request) {
        String denial =
                checkTopic(Right.DESCRIBE, topic(request.topicIdHigh(), request.topicIdLow(), request.partition()));
        if (denial != null) {
            RecordTimesLookup.reject(source, request.correlationId(), ErrorCode.AUTHORIZATION_FAILED);
        }
        return denial == null;
    }

    private boolean admitStorage(StorageRequestDecoder request) {
        String denial = checkCluster(Right.DESCRIBE);
        if (denial != null) {
            StorageReplies.reject(source, request.correlationId(), ErrorCode.AUTHORIZATION_FAILED);
        }
        return denial == null;
    }

    private boolean admitBarrier(BarrierRequestDecoder request) {
        String denial = checkTopic(Right.READ, topic(request.topicIdHigh(), request.topicIdLow(), request.partition()));
        if (denial != null) {
            writer.barrierReply()
                    .correlationId(request.correlationId())
                    .code(DENIED)
                    .endOffset(-1)
                    .message(denial);
            send();
        }
        return denial == null;
    }

    private boolean admitDeleteRecords(DeleteRecordsRequestDecoder request) {
        String denial =
                checkTopic(Right.ADMIN, topic(request.topicIdHigh(), request.topicIdLow(), request.partition()));
        if (denial != null) {
            writer.deleteRecordsReply()
                    .correlationId(request.correlationId())
                    .code(DENIED)
                    .beforeOffset(-1)
                    .logStartOffset(-1)
                    .message(denial);
            send();
        }
        return denial == null;
    }

    private boolean admitDescribeBroker(DescribeBrokerRequestDecoder request) {
        String denial = checkCluster(Right.DESCRIBE);
        if (denial != null) {
            DescribeBrokerReplyEncoder reply = writer.describeBrokerReply();
            reply.correlationId(request.correlationId())
                    .code(DENIED)
                    .brokerId(-1)
                    .incarnation(-1)
                    .countersCount(0);
            reply.ensembleMembers("");
            send();
        }
        return denial == null;
    }

    private boolean admitAdmin(AdminRequestDecoder request) {
        String denial = checkAdmin(AdminCommand.decode(request));
        if (denial != null) {
            AdminReply.of(ErrorCode.AUTHORIZATION_FAILED, denial).encode(writer, request.correlationId());
            send();
        }
        return denial == null;
    }

    private @Nullable String checkAdmin(AdminCommand command) {
        AdminOperation operation = AdminOperation.of(command.operation()).orElse(null);
        if (operation == null) {
            return checkCluster(Right.ADMIN);
        }
        return switch (operation) {
            case CREATE_TOPIC, ADD_PARTITIONS, DELETE_TOPIC, ALTER_TOPIC -> checkTopic(Right.ADMIN, command.topic());
            case REASSIGN, CANCEL_REASSIGNMENT, ELECT_PREFERRED, ELECT_UNCLEAN -> checkCluster(Right.ADMIN);
            case DESCRIBE_DELETION -> checkTopic(Right.DESCRIBE, command.topic());
            case REPLICATION_THROTTLE, DRAIN_BROKER ->
                checkCluster(command.settings().isEmpty() ? Right.DESCRIBE : Right.ADMIN);
        };
    }

    private @Nullable String checkCluster(Right right) {
        return caller.check(right, ResourceType.CLUSTER, "");
    }

    private void send() {
        source.send(writer.buffer(), 0, writer.length());
    }
}
