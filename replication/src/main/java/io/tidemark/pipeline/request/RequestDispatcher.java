package io.tidemark.pipeline.request;

import io.tidemark.fetch.LoadScheduler;
import io.tidemark.fetch.PartitionMap;
import io.tidemark.log.TransactionMarker;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.partition.Replica;
import io.tidemark.partition.TransactionTable;
import io.tidemark.pipeline.connection.InboundConnection;
import io.tidemark.pipeline.context.LaneContext;
import io.tidemark.pipeline.context.LaneCounters;
import io.tidemark.pipeline.context.LaneService;
import io.tidemark.pipeline.event.AcksCode;
import io.tidemark.pipeline.event.EventType;
import io.tidemark.pipeline.event.ProduceRequest;
import io.tidemark.pipeline.event.ReplicationEvent;
import io.tidemark.pipeline.state.LanePartition;
import io.tidemark.security.Principal;
import io.tidemark.security.internal.Caller;
import io.tidemark.transport.ConnectionProblem;
import io.tidemark.transport.Frame;
import io.tidemark.transport.local.LocalMessage;
import io.tidemark.wire.AdminCommand;
import io.tidemark.wire.AdminSettings;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupsTopic;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.Role;
import io.tidemark.wire.WireFormatException;
import io.tidemark.wire.sbe.AdminRequestDecoder;
import io.tidemark.wire.sbe.BarrierRequestDecoder;
import io.tidemark.wire.sbe.ConditionalProduceRequestDecoder;
import io.tidemark.wire.sbe.ConsumeRequestDecoder;
import io.tidemark.wire.sbe.DeleteRecordsRequestDecoder;
import io.tidemark.wire.sbe.DescribeBrokerRequestDecoder;
import io.tidemark.wire.sbe.FetchRequestDecoder;
import io.tidemark.wire.sbe.InitProducerIdRequestDecoder;
import io.tidemark.wire.sbe.MarkerRequestDecoder;
import io.tidemark.wire.sbe.MetadataRequestDecoder;
import io.tidemark.wire.sbe.OffsetsRequestDecoder;
import io.tidemark.wire.sbe.ProduceRequestDecoder;
import io.tidemark.wire.sbe.ProducersRequestDecoder;
import io.tidemark.wire.sbe.RecordTimesRequestDecoder;
import io.tidemark.wire.sbe.StorageRequestDecoder;
import io.tidemark.wire.sbe.UpdateStatesRequestDecoder;
import io.tidemark.wire.sbe.WitnessReplyEncoder;
import io.tidemark.wire.sbe.WitnessRequestDecoder;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Dispatches frames from accepted connections. {@link #onFrame} has one case for each type of request. A case turns the
 * request into an event, replies to it at once, passes it to a service, or forwards it to the conductor. Owned by the
 * lane.
 */
public final class RequestDispatcher {
    private static final int WRITER_BYTES_KEPT_MAX = 256 * 1024;

    private final LaneStatus lane;
    private final LaneContext context;
    private final PartitionMap<LanePartition> partitions;
    private final Handshakes handshakes;
    private final BarrierService barriers;
    private final LaneService service;
    private final LoadScheduler loads;

    private final MessageReader reader = new MessageReader();
    private final MessageWriter writer = new MessageWriter();
    private MessageWriter metadataWriter = new MessageWriter();

    public RequestDispatcher(
            LaneStatus lane,
            LaneContext context,
            PartitionMap<LanePartition> partitions,
            Handshakes handshakes,
            BarrierService barriers,
            LaneService service,
            LoadScheduler loads) {
        this.lane = lane;
        this.context = context;
        this.partitions = partitions;
        this.handshakes = handshakes;
        this.barriers = barriers;
        this.service = service;
        this.loads = loads;
    }

    /**
     * A batch has only control events or only produce requests: the progress stage reads the log end when a role
     * changes, so no append may run ahead of that. Other requests share their decoders and pass one at a time.
     */
    public static boolean canBatch(@Nullable LocalMessage request, @Nullable LocalMessage next) {
        if (request == null || next == null) {
            return request == null && next == null;
        }
        return request.frame().templateId() == ProduceRequestDecoder.TEMPLATE_ID
                && next.frame().templateId() == ProduceRequestDecoder.TEMPLATE_ID;
    }

    /** Decodes a request into an empty event, or handles it here and leaves the event empty. */
    public void onFrame(InboundConnection source, Frame frame, ReplicationEvent event) {
        Role role = source.role();
        int template = frame.templateId();
        if (role == null) {
            handshakes.onFrame(source, frame, event);
            return;
        }
        if (!source.authorize(frame)) {
            return;
        }
        switch (template) {
            case ProduceRequestDecoder.TEMPLATE_ID -> onProduce(source, frame, event);
            case ConditionalProduceRequestDecoder.TEMPLATE_ID -> onConditionalProduce(source, frame, event);
            case MarkerRequestDecoder.TEMPLATE_ID -> onMarker(source, frame, event);
            case ProducersRequestDecoder.TEMPLATE_ID -> onProducers(source, frame);
            case DeleteRecordsRequestDecoder.TEMPLATE_ID -> onDeleteRecords(source, frame, event);
            case FetchRequestDecoder.TEMPLATE_ID -> onFetch(source, frame, event);
            case ConsumeRequestDecoder.TEMPLATE_ID -> onConsume(source, frame, event);
            case OffsetsRequestDecoder.TEMPLATE_ID -> onOffsets(source, frame, event);
            case RecordTimesRequestDecoder.TEMPLATE_ID -> onRecordTimes(source, frame);
            case StorageRequestDecoder.TEMPLATE_ID -> onStorage(source, frame);
            case BarrierRequestDecoder.TEMPLATE_ID -> onBarrier(source, frame);
            case MetadataRequestDecoder.TEMPLATE_ID -> onMetadata(source, frame);
            case AdminRequestDecoder.TEMPLATE_ID -> onAdmin(source, frame);
            case InitProducerIdRequestDecoder.TEMPLATE_ID, DescribeBrokerRequestDecoder.TEMPLATE_ID ->
                forward(source, frame, template);
            case UpdateStatesRequestDecoder.TEMPLATE_ID -> {
                if (role != Role.CONTROLLER) {
                    throw new WireFormatException("only a controller may send states: role=" + role);
                }
                forward(source, frame, template);
            }
            case WitnessRequestDecoder.TEMPLATE_ID -> onWitness(source, frame);
            default -> onServiceRequest(source, frame, template);
        }
    }

    /** A request about this broker itself is a heartbeat. The lane replies, because the conductor may be busy. */
    private void onWitness(InboundConnection source, Frame frame) {
        if (source.role() != Role.PROBE) {
            throw new WireFormatException("only a probe may ask for a witness: role=" + source.role());
        }
        WitnessRequestDecoder request =
                reader.witnessRequest(frame.buffer(), frame.headerIndex(), frame.headerLength());
        if (request.brokerId() != context.config().brokerId()) {
            forward(source, frame, WitnessRequestDecoder.TEMPLATE_ID);
            return;
        }
        List<Replica> unheard = context.conductor().unheard();
        WitnessReplyEncoder.UnheardEncoder group = writer.witnessReply()
                .correlationId(request.correlationId())
                .brokerId(request.brokerId())
                .incarnation(handshakes.incarnation())
                .isDead((short) 0)
                .unheardCount(unheard.size());
        unheard.forEach(process -> group.next().brokerId(process.broker()).incarnation(process.incarnation()));
        source.send(writer.buffer(), 0, writer.length());
    }

    private void onProduce(InboundConnection source, Frame frame, ReplicationEvent event) {
        ProduceRequestDecoder request =
                reader.produceRequest(frame.buffer(), frame.headerIndex(), frame.headerLength());
        LanePartition partition = partitions.get(request.topicIdHigh(), request.topicIdLow(), request.partition());
        event.beginRequest(EventType.PRODUCE, source, request.correlationId(), partition);
        event.produce.fill(request, frame, lane.nowNs());
        admitProduce(source, event, request.topicIdHigh());
    }

    private void onConditionalProduce(InboundConnection source, Frame frame, ReplicationEvent event) {
        ConditionalProduceRequestDecoder request =
                reader.conditionalProduceRequest(frame.buffer(), frame.headerIndex(), frame.headerLength());
        LanePartition partition = partitions.get(request.topicIdHigh(), request.topicIdLow(), request.partition());
        event.beginRequest(EventType.PRODUCE, source, request.correlationId(), partition);
        event.produce.fill(request, frame, lane.nowNs());
        if (Math.min(request.expectedOffset(), request.requiredEpoch()) < ProduceRequest.ANY) {
            event.fail(
                    ErrorCode.INVALID_REQUEST,
                    "conditions must be -1 or more: expectedOffset=" + request.expectedOffset() + ", requiredEpoch="
                            + request.requiredEpoch());
        }
        admitProduce(source, event, request.topicIdHigh());
    }

    private void onMarker(InboundConnection source, Frame frame, ReplicationEvent event) {
        MarkerRequestDecoder request = reader.markerRequest(frame.buffer(), frame.headerIndex(), frame.headerLength());
        LanePartition partition = partitions.get(request.topicIdHigh(), request.topicIdLow(), request.partition());
        TransactionMarker marker = new TransactionMarker(
                request.producerId(),
                request.producerEpoch(),
                request.commits() == 1,
                request.transactionNumber(),
                request.hangingOffset());
        event.beginRequest(EventType.PRODUCE, source, request.correlationId(), partition);
        event.produce.fill(marker, frame, lane.nowNs());
        if (!TransactionTable.isTransactional(request.producerId())
                || request.producerEpoch() < 0
                || (request.hangingOffset() < 0 && request.transactionNumber() < 1)) {
            event.fail(ErrorCode.INVALID_REQUEST, "the marker names no transaction: " + marker);
        }
        // The groups topic takes markers too.
        admitProduce(source, event, 0);
    }

    private void onProducers(InboundConnection source, Frame frame) {
        ProducersRequestDecoder request =
                reader.producersRequest(frame.buffer(), frame.headerIndex(), frame.headerLength());
        ProducersReplies.send(
                source,
                request.correlationId(),
                partitions.get(request.topicIdHigh(), request.topicIdLow(), request.partition()));
    }

    /** Fails the event if the request is invalid, or if the lane or the connection has too many pending requests. */
    private void admitProduce(InboundConnection source, ReplicationEvent event, long topicIdHigh) {
        int acks = event.produce.acks();
        if (acks < AcksCode.ALL || acks > AcksCode.LEADER) {
            event.fail(ErrorCode.INVALID_REQUEST, "acks must be -1, 0 or 1: acks=" + acks);
        } else if (topicIdHigh == GroupsTopic.ID_HIGH) {
            event.fail(ErrorCode.INVALID_REQUEST, "clients cannot write to the internal topic of consumer groups");
        } else if (source.isOverfull() || (acks == AcksCode.ALL && !lane.hasRoomForPending())) {
            LaneCounters.add(context.counters().backPressure(), 1);
            event.fail(ErrorCode.BACK_PRESSURE, null);
        } else if (acks == AcksCode.ALL) {
            String rejection = source.rejectWait();
            if (rejection != null) {
                LaneCounters.add(context.counters().backPressure(), 1);
                event.fail(ErrorCode.BACK_PRESSURE, rejection);
            }
        }
    }

    private void onFetch(InboundConnection source, Frame frame, ReplicationEvent event) {
        if (source.session() == null) {
            throw new WireFormatException("only a follower may fetch: role=" + source.role());
        }
        FetchRequestDecoder request = reader.fetchRequest(frame.buffer(), frame.headerIndex(), frame.headerLength());
        for (FetchRequestDecoder.PartitionsDecoder entry : request.partitions()) {
            if (entry.partition() < 0) {
                throw new WireFormatException(
                        "negative partition: message=FetchRequest, partition=" + entry.partition());
            }
        }
        event.read.fill(request.sbeRewind());
        // The fetch session keeps the correlation id, and looks up the partitions.
        event.beginRequest(EventType.FETCH, source, -1, null);
    }

    private void onConsume(InboundConnection source, Frame frame, ReplicationEvent event) {
        ConsumeRequestDecoder request =
                reader.consumeRequest(frame.buffer(), frame.headerIndex(), frame.headerLength());
        event.beginRequest(EventType.CONSUME, source, request.correlationId(), null);
        event.read.fill(request);
        if (source.isOverfull()) {
            LaneCounters.add(context.counters().backPressure(), 1);
            event.fail(ErrorCode.BACK_PRESSURE, null);
        }
    }

    private void onOffsets(InboundConnection source, Frame frame, ReplicationEvent event) {
        OffsetsRequestDecoder request =
                reader.offsetsRequest(frame.buffer(), frame.headerIndex(), frame.headerLength());
        LanePartition partition = partitions.get(request.topicIdHigh(), request.topicIdLow(), request.partition());
        event.beginRequest(EventType.OFFSETS, source, request.correlationId(), partition);
        event.offsets.fillLookup(request.leaderEpoch(), request.findTimestamp(), request.findEpoch(), null);
    }

    private void onRecordTimes(InboundConnection source, Frame frame) {
        RecordTimesRequestDecoder request =
                reader.recordTimesRequest(frame.buffer(), frame.headerIndex(), frame.headerLength());
        LanePartition partition = partitions.get(request.topicIdHigh(), request.topicIdLow(), request.partition());
        RecordTimesLookup.submit(source, request, partition, loads);
    }

    private void onStorage(InboundConnection source, Frame frame) {
        StorageRequestDecoder request =
                reader.storageRequest(frame.buffer(), frame.headerIndex(), frame.headerLength());
        StorageReplies.send(source, request, context);
    }

    private void onBarrier(InboundConnection source, Frame frame) {
        BarrierRequestDecoder request =
                reader.barrierRequest(frame.buffer(), frame.headerIndex(), frame.headerLength());
        if (lane.fenceCause() == null) {
            barriers.onRequest(source, request, lane.nowNs());
        } else {
            barriers.reject(source, request.correlationId(), ErrorCode.INTERNAL, "");
        }
    }

    /** A forwarded command needs the rights of its client. A restricted sender has only its own, checked earlier. */
    private void onAdmin(InboundConnection source, Frame frame) {
        String client = AdminCommand.decode(
                        reader.adminRequest(frame.buffer(), frame.headerIndex(), frame.headerLength()))
                .settings()
                .getOrDefault(AdminSettings.PRINCIPAL, "");
        Caller caller = client.isEmpty() || source.caller() != null
                ? null
                : context.security()
                        .access()
                        .caller(new Principal(client), source.connection().remoteAddress());
        if (caller == null || new RequestAuthorization(source, caller, partitions, reader, writer).admit(frame)) {
            forward(source, frame, AdminRequestDecoder.TEMPLATE_ID);
        }
    }

    private void onServiceRequest(InboundConnection source, Frame frame, int template) {
        if (template != service.templateId()) {
            throw new WireFormatException("unsupported request type: templateId=" + template);
        }
        if (!service.onRequest(source, frame)) {
            forward(source, frame, template);
        }
    }

    private void onDeleteRecords(InboundConnection source, Frame frame, ReplicationEvent event) {
        DeleteRecordsRequestDecoder request =
                reader.deleteRecordsRequest(frame.buffer(), frame.headerIndex(), frame.headerLength());
        LanePartition partition = partitions.get(request.topicIdHigh(), request.topicIdLow(), request.partition());
        event.beginRequest(EventType.DELETE_RECORDS, source, request.correlationId(), partition);
        event.offsets.fillDeletion(request.beforeOffset());
        if (request.topicIdHigh() == GroupsTopic.ID_HIGH) {
            event.fail(ErrorCode.INVALID_REQUEST, "the records of an internal topic cannot be deleted");
        } else if (partition != null
                && context.image()
                        .get()
                        .topic(partition.id.topicId())
                        .filter(topic ->
                                topic.config().isCompacted() && !topic.config().hasRetention())
                        .isPresent()) {
            event.fail(ErrorCode.INVALID_REQUEST, "the topic has cleanup.policy=compact; set compact,delete first");
        }
    }

    private void onMetadata(InboundConnection source, Frame frame) {
        MetadataRequestDecoder request =
                reader.metadataRequest(frame.buffer(), frame.headerIndex(), frame.headerLength());
        ClusterImage image = context.image().get();
        try {
            MetadataReplies.encode(metadataWriter, request, image, source.caller());
            source.send(metadataWriter.buffer(), 0, metadataWriter.length());
        } finally {
            if (metadataWriter.buffer().capacity() > WRITER_BYTES_KEPT_MAX) {
                metadataWriter = new MessageWriter();
            }
        }
    }

    private void forward(InboundConnection source, Frame frame, int template) {
        if (source.isOverfull()) {
            throw new WireFormatException("too many pending requests on one connection: pending=" + source.pending());
        }
        byte[] header = new byte[frame.headerLength()];
        frame.buffer().getBytes(frame.headerIndex(), header);
        if (context.conductor()
                .forward(context.config().lane(), source.connection().id(), template, header)) {
            source.forwarded().onForwarded(header.length);
        } else {
            source.connection().report(ConnectionProblem.TOO_MANY_FORWARDED, "");
            source.closeAfterReply();
        }
    }
}
