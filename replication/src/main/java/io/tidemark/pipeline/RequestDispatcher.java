package io.tidemark.pipeline;

import io.tidemark.fetch.FetchService;
import io.tidemark.fetch.FetchSession;
import io.tidemark.fetch.PartitionMap;
import io.tidemark.image.ClusterImage;
import io.tidemark.log.LogFeature;
import io.tidemark.log.TransactionMarker;
import io.tidemark.partition.Replica;
import io.tidemark.partition.TransactionTable;
import io.tidemark.security.Principal;
import io.tidemark.security.internal.AccessControl;
import io.tidemark.security.internal.Caller;
import io.tidemark.transport.ConnectionProblem;
import io.tidemark.transport.Frame;
import io.tidemark.transport.local.LocalMessage;
import io.tidemark.wire.AdminCommand;
import io.tidemark.wire.AdminSettings;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.FrameDescriptor;
import io.tidemark.wire.GroupsTopic;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.Role;
import io.tidemark.wire.TransactionRequest;
import io.tidemark.wire.WireFormatException;
import io.tidemark.wire.sbe.AdminRequestDecoder;
import io.tidemark.wire.sbe.BarrierRequestDecoder;
import io.tidemark.wire.sbe.ConditionalProduceRequestDecoder;
import io.tidemark.wire.sbe.ConsumeRequestDecoder;
import io.tidemark.wire.sbe.DeleteRecordsRequestDecoder;
import io.tidemark.wire.sbe.DescribeBrokerRequestDecoder;
import io.tidemark.wire.sbe.FetchRequestDecoder;
import io.tidemark.wire.sbe.HelloDecoder;
import io.tidemark.wire.sbe.InitProducerIdRequestDecoder;
import io.tidemark.wire.sbe.LoginRequestDecoder;
import io.tidemark.wire.sbe.MarkerRequestDecoder;
import io.tidemark.wire.sbe.MetadataRequestDecoder;
import io.tidemark.wire.sbe.OffsetsRequestDecoder;
import io.tidemark.wire.sbe.ProduceRequestDecoder;
import io.tidemark.wire.sbe.ProducersRequestDecoder;
import io.tidemark.wire.sbe.UpdateStatesRequestDecoder;
import io.tidemark.wire.sbe.WitnessReplyEncoder;
import io.tidemark.wire.sbe.WitnessRequestDecoder;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Dispatches frames from accepted connections. Handles handshakes and metadata requests, turns partition requests into
 * events, and forwards the rest to the conductor. Owned by the lane.
 */
final class RequestDispatcher {
    /** Caps the timeout that a client requests. */
    static final int PRODUCE_WAIT_MAX_MS = 300_000;

    private static final long MILLISECOND_NS = 1_000_000L;
    private static final int MARKER_WAIT_MS = 5_000;
    private static final int WRITER_BYTES_KEPT_MAX = 256 * 1024;

    /** What the dispatcher asks its lane before it accepts a request. */
    interface LaneStatus {
        /** Returns the time of the current duty cycle. */
        long nowNs();

        /** Returns whether another request with acks ALL may wait for its commit. */
        boolean hasRoomForPending();

        /** Returns why the lane failed, or null if it has not. */
        @Nullable
        Throwable fenceCause();
    }

    private final LaneStatus lane;
    private final LaneContext context;
    private final PartitionMap<LanePartition> partitions;
    private final FetchService fetches;
    private final BarrierService barriers;
    private final LaneService service;
    private final Authentication authentication;

    private final MessageReader reader = new MessageReader();
    private final MessageWriter writer = new MessageWriter();
    private MessageWriter metadataWriter = new MessageWriter();
    private @Nullable Replica self;
    private String clusterId = "";

    RequestDispatcher(
            LaneStatus lane,
            LaneContext context,
            PartitionMap<LanePartition> partitions,
            FetchService fetches,
            BarrierService barriers,
            LaneService service) {
        this.lane = lane;
        this.context = context;
        this.partitions = partitions;
        this.fetches = fetches;
        this.barriers = barriers;
        this.service = service;
        this.authentication = new Authentication(context.security());
    }

    void onRegistered(Replica newSelf, String newClusterId) {
        self = newSelf;
        clusterId = newClusterId;
    }

    /** Accepts only client handshakes until the next registration. */
    void onFence() {
        self = null;
    }

    /**
     * A batch has only control events or only produce requests: the progress stage reads the log end when a role
     * changes, so no append may run ahead of that. Other requests share their decoders and pass one at a time.
     */
    static boolean canBatch(@Nullable LocalMessage request, @Nullable LocalMessage next) {
        if (request == null || next == null) {
            return request == null && next == null;
        }
        return request.frame().templateId() == ProduceRequestDecoder.TEMPLATE_ID
                && next.frame().templateId() == ProduceRequestDecoder.TEMPLATE_ID;
    }

    /** Decodes a request into an empty event, or handles it here and leaves the event empty. */
    void onFrame(InboundConnection source, Frame frame, ReplicationEvent event) {
        Role role = source.role();
        int template = frame.templateId();
        if (role == null && template == LoginRequestDecoder.TEMPLATE_ID) {
            authentication.onLogin(source, frame);
            return;
        }
        if (role == null) {
            if (template != HelloDecoder.TEMPLATE_ID) {
                throw new WireFormatException(
                        "the first message of a connection must be a Hello: templateId=" + template);
            }
            onHello(source, frame, event);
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
                .incarnation(self == null ? -1 : self.incarnation())
                .isDead((short) 0)
                .unheardCount(unheard.size());
        unheard.forEach(process -> group.next().brokerId(process.broker()).incarnation(process.incarnation()));
        source.send(writer.buffer(), 0, writer.length());
    }

    private void onHello(InboundConnection source, Frame frame, ReplicationEvent event) {
        HelloDecoder hello = reader.hello(frame.buffer(), frame.headerIndex(), frame.headerLength());
        source.peerVersion(hello.actingVersion());
        Role role = Role.of(hello.role());
        int version = hello.protocolVersion();
        int laneIndex = hello.lane();
        int broker = hello.brokerId();
        long incarnation = hello.incarnation();
        String cluster = hello.clusterId();
        if (role == Role.FOLLOWER && (broker < 0 || incarnation < 0)) {
            throw new WireFormatException(
                    "invalid follower: message=Hello, brokerId=" + broker + ", incarnation=" + incarnation);
        }
        if (!checkIdentity(source, role)) {
            return;
        }
        ConnectionHandoff.Endpoint endpoint = context.handoff().endpoint(laneIndex);
        if (endpoint != null && laneIndex != context.config().lane() && version == FrameDescriptor.PROTOCOL_VERSION) {
            Principal principal = source.principal();
            source.connection()
                    .handOver(
                            frame,
                            endpoint.transport(),
                            moved -> endpoint.acceptor().apply(moved).authenticatedAs(principal));
            return;
        }
        ErrorCode code = ErrorCode.NONE;
        String message = "";
        if (version != FrameDescriptor.PROTOCOL_VERSION) {
            code = ErrorCode.UNSUPPORTED_VERSION;
            message = "protocolVersion=" + version + ", expected=" + FrameDescriptor.PROTOCOL_VERSION;
        } else if (self == null && role != Role.CLIENT) {
            code = ErrorCode.COORDINATION_LOST;
            message = "the broker is not currently registered";
        } else if (self != null && !cluster.equals(clusterId) && !(cluster.isEmpty() && role == Role.CLIENT)) {
            code = ErrorCode.WRONG_CLUSTER;
            message = "clusterId=" + cluster + ", expected=" + clusterId;
        } else if (laneIndex != context.config().lane()) {
            boolean isLane = laneIndex < context.handoff().lanes();
            code = isLane ? ErrorCode.BROKER_CLOSING : ErrorCode.INVALID_REQUEST;
            message = (isLane ? "the lane is not running: lane=" : "no such lane: lane=") + laneIndex + ", lanes="
                    + context.handoff().lanes() + ", brokerId="
                    + context.config().brokerId();
        } else if (role == Role.FOLLOWER && lacksTransactions(source)) {
            code = ErrorCode.UNSUPPORTED_VERSION;
            message = "the leader's data uses a feature that the follower's release does not know: feature="
                    + LogFeature.TRANSACTIONS.label() + ", follower=" + broker + "; upgrade the follower to release "
                    + LogFeature.TRANSACTIONS.since() + " or a later one";
        } else if (role == Role.FOLLOWER && lane.fenceCause() != null) {
            code = ErrorCode.INTERNAL;
            message = code.text();
        } else if (!source.connection().admit(role != Role.CLIENT)) {
            code = ErrorCode.BACK_PRESSURE;
            message = "too many client connections; close clients, or raise max.connections or max.connections.per.ip";
        } else if (restrict(source)) {
            // The client needs its name for denials whose reply has no message.
            message = source.principal().name();
        }
        replyToHello(source, code, message);
        if (code != ErrorCode.NONE) {
            return;
        }
        FetchSession session = role == Role.FOLLOWER ? fetches.open(source.connection(), broker, incarnation) : null;
        source.onHandshake(role, broker, incarnation, session);
        if (session != null && incarnation > 0) {
            // A newer incarnation proves that the earlier process is dead.
            event.type = EventType.PEER_DEAD;
            event.replica = new Replica(broker, incarnation - 1);
        }
    }

    /** Such a follower could later lead the partition, and would show aborted records and forget open transactions. */
    private boolean lacksTransactions(InboundConnection follower) {
        // All logs of a broker are in one data directory.
        LanePartition any = follower.peerVersion() < TransactionRequest.SINCE_VERSION ? partitions.any() : null;
        return any != null && any.log.producers().areTransactionsUsed();
    }

    /** Rejects a Hello without the required authentication, or with a role that its principal may not have. */
    private boolean checkIdentity(InboundConnection source, Role role) {
        String unauthenticated = authentication.identify(source);
        if (unauthenticated != null) {
            replyToHello(source, ErrorCode.AUTHENTICATION_FAILED, unauthenticated);
            return false;
        }
        AccessControl access = context.security().access();
        if (role != Role.CLIENT && !access.mayActAsBroker(source.principal())) {
            replyToHello(
                    source,
                    ErrorCode.AUTHORIZATION_FAILED,
                    access.denyBroker(source.principal(), source.connection().remoteAddress()));
            return false;
        }
        return true;
    }

    /** Subjects the connection's requests to the authorizer. Returns false if they need no checks. */
    private boolean restrict(InboundConnection source) {
        if (source.connection().isInProcess() && source.connection().peerPrincipal() == null) {
            return false;
        }
        Caller caller = context.security()
                .access()
                .caller(source.principal(), source.connection().remoteAddress());
        if (caller != null) {
            source.restrict(new RequestAuthorization(source, caller, partitions, reader, writer));
        }
        return caller != null;
    }

    /** Even a rejection names this incarnation, because a probe treats any other as evidence of an exit. */
    private void replyToHello(InboundConnection source, ErrorCode code, String message) {
        Replica known = self;
        writer.helloReply()
                .code(code.code())
                .brokerId(context.config().brokerId())
                .incarnation(known == null ? -1 : known.incarnation())
                .batchBytesMax(context.config().batchBytesMax())
                .clusterId(clusterId)
                .message(message);
        source.send(writer.buffer(), 0, writer.length());
        if (code != ErrorCode.NONE) {
            source.closeAfterReply();
        }
    }

    private void onProduce(InboundConnection source, Frame frame, ReplicationEvent event) {
        ProduceRequestDecoder request =
                reader.produceRequest(frame.buffer(), frame.headerIndex(), frame.headerLength());
        event.correlationId = request.correlationId();
        event.partition = partitions.get(request.topicIdHigh(), request.topicIdLow(), request.partition());
        event.leaderEpoch = request.leaderEpoch();
        event.acks = request.acks();
        event.transactionNumber = request.transactionNumber();
        acceptProduce(source, frame, event, request.topicIdHigh(), request.timeoutMs());
    }

    private void onConditionalProduce(InboundConnection source, Frame frame, ReplicationEvent event) {
        ConditionalProduceRequestDecoder request =
                reader.conditionalProduceRequest(frame.buffer(), frame.headerIndex(), frame.headerLength());
        event.correlationId = request.correlationId();
        event.partition = partitions.get(request.topicIdHigh(), request.topicIdLow(), request.partition());
        event.leaderEpoch = request.leaderEpoch();
        event.acks = AcksCode.ALL;
        event.isConditional = true;
        event.expectedOffset = request.expectedOffset();
        event.requiredEpoch = request.requiredEpoch();
        if (Math.min(event.expectedOffset, event.requiredEpoch) < AppendConditions.NONE) {
            event.fail(
                    ErrorCode.INVALID_REQUEST,
                    "conditions must be -1 or more: expectedOffset=" + event.expectedOffset + ", requiredEpoch="
                            + event.requiredEpoch);
        }
        acceptProduce(source, frame, event, request.topicIdHigh(), request.timeoutMs());
    }

    private void onMarker(InboundConnection source, Frame frame, ReplicationEvent event) {
        MarkerRequestDecoder request = reader.markerRequest(frame.buffer(), frame.headerIndex(), frame.headerLength());
        event.correlationId = request.correlationId();
        event.partition = partitions.get(request.topicIdHigh(), request.topicIdLow(), request.partition());
        event.leaderEpoch = -1;
        event.acks = AcksCode.ALL;
        event.marker = new TransactionMarker(
                request.producerId(),
                request.producerEpoch(),
                request.commits() == 1,
                request.transactionNumber(),
                request.hangingOffset());
        if (!TransactionTable.isTransactional(request.producerId())
                || request.producerEpoch() < 0
                || (request.hangingOffset() < 0 && request.transactionNumber() < 1)) {
            event.fail(ErrorCode.INVALID_REQUEST, "the marker names no transaction: " + event.marker);
        }
        // The groups topic takes markers too.
        acceptProduce(source, frame, event, 0, MARKER_WAIT_MS);
    }

    private void onProducers(InboundConnection source, Frame frame) {
        ProducersRequestDecoder request =
                reader.producersRequest(frame.buffer(), frame.headerIndex(), frame.headerLength());
        ProducersReplies.send(
                source,
                request.correlationId(),
                partitions.get(request.topicIdHigh(), request.topicIdLow(), request.partition()));
    }

    private void acceptProduce(
            InboundConnection source, Frame frame, ReplicationEvent event, long topicIdHigh, int timeoutMs) {
        event.type = EventType.PRODUCE;
        event.source = source;
        int waitMs = Math.min(Math.max(0, timeoutMs), PRODUCE_WAIT_MAX_MS);
        event.receivedNs = lane.nowNs();
        event.deadlineNs = event.receivedNs + waitMs * MILLISECOND_NS;
        event.buffer = frame.buffer();
        event.index = frame.payloadIndex();
        event.length = frame.payloadLength();
        if (event.acks < AcksCode.ALL || event.acks > AcksCode.LEADER) {
            event.fail(ErrorCode.INVALID_REQUEST, "acks must be -1, 0 or 1: acks=" + event.acks);
        } else if (topicIdHigh == GroupsTopic.ID_HIGH) {
            event.fail(ErrorCode.INVALID_REQUEST, "clients cannot write to the internal topic of consumer groups");
        } else if (source.isOverfull() || (event.acks == AcksCode.ALL && !lane.hasRoomForPending())) {
            LaneCounters.add(context.counters().backPressure(), 1);
            event.fail(ErrorCode.BACK_PRESSURE, null);
        } else if (event.acks == AcksCode.ALL) {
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
        if (lacksTransactions(source)) {
            // It connected before the first transaction. The reply to its next Hello gives the reason.
            source.closeAfterReply();
            return;
        }
        FetchRequestDecoder request = reader.fetchRequest(frame.buffer(), frame.headerIndex(), frame.headerLength());
        for (FetchRequestDecoder.PartitionsDecoder entry : request.partitions()) {
            if (entry.partition() < 0) {
                throw new WireFormatException(
                        "negative partition: message=FetchRequest, partition=" + entry.partition());
            }
        }
        event.fetchRequest = request.sbeRewind();
        event.type = EventType.FETCH;
        event.source = source;
    }

    private void onConsume(InboundConnection source, Frame frame, ReplicationEvent event) {
        ConsumeRequestDecoder request =
                reader.consumeRequest(frame.buffer(), frame.headerIndex(), frame.headerLength());
        event.type = EventType.CONSUME;
        event.source = source;
        event.correlationId = request.correlationId();
        event.consumeRequest = request;
        if (source.isOverfull()) {
            LaneCounters.add(context.counters().backPressure(), 1);
            event.fail(ErrorCode.BACK_PRESSURE, null);
        }
    }

    private void onOffsets(InboundConnection source, Frame frame, ReplicationEvent event) {
        OffsetsRequestDecoder request =
                reader.offsetsRequest(frame.buffer(), frame.headerIndex(), frame.headerLength());
        event.type = EventType.OFFSETS;
        event.findTimestamp = request.findTimestamp();
        event.findEpoch = request.findEpoch();
        event.source = source;
        event.correlationId = request.correlationId();
        event.partition = partitions.get(request.topicIdHigh(), request.topicIdLow(), request.partition());
        event.leaderEpoch = request.leaderEpoch();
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
        event.type = EventType.DELETE_RECORDS;
        event.source = source;
        event.correlationId = request.correlationId();
        event.logStartOffset = request.beforeOffset();
        event.partition = partitions.get(request.topicIdHigh(), request.topicIdLow(), request.partition());
        if (request.topicIdHigh() == GroupsTopic.ID_HIGH) {
            event.fail(ErrorCode.INVALID_REQUEST, "the records of an internal topic cannot be deleted");
        } else if (event.partition != null
                && context.image()
                        .get()
                        .topic(event.partition.id.topicId())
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
