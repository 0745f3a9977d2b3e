package io.tidemark.pipeline.request;

import io.tidemark.fetch.FetchService;
import io.tidemark.fetch.FetchSession;
import io.tidemark.fetch.PartitionMap;
import io.tidemark.partition.Replica;
import io.tidemark.pipeline.connection.ConnectionHandoff;
import io.tidemark.pipeline.connection.InboundConnection;
import io.tidemark.pipeline.context.LaneContext;
import io.tidemark.pipeline.event.EventType;
import io.tidemark.pipeline.event.ReplicationEvent;
import io.tidemark.pipeline.state.LanePartition;
import io.tidemark.security.Principal;
import io.tidemark.security.internal.AccessControl;
import io.tidemark.security.internal.Caller;
import io.tidemark.transport.ConnectionProblem;
import io.tidemark.transport.Frame;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.FrameDescriptor;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.OldPeerException;
import io.tidemark.wire.Role;
import io.tidemark.wire.WireFormatException;
import io.tidemark.wire.sbe.HelloDecoder;
import io.tidemark.wire.sbe.LoginRequestDecoder;
import org.jspecify.annotations.Nullable;

/** Handles the frames of a connection up to its Hello, which gives it a principal, a role and a lane. */
public final class Handshakes {
    private final LaneStatus lane;
    private final LaneContext context;
    private final PartitionMap<LanePartition> partitions;
    private final FetchService fetches;
    private final Authentication authentication;
    private final MessageReader reader = new MessageReader();
    private final MessageWriter writer = new MessageWriter();
    private @Nullable Replica self;
    private String clusterId = "";

    public Handshakes(
            LaneStatus lane, LaneContext context, PartitionMap<LanePartition> partitions, FetchService fetches) {
        this.lane = lane;
        this.context = context;
        this.partitions = partitions;
        this.fetches = fetches;
        this.authentication = new Authentication(context.security());
    }

    public void onRegistered(Replica newSelf, String newClusterId) {
        self = newSelf;
        clusterId = newClusterId;
    }

    /** Accepts only client handshakes until the next registration. */
    public void onFence() {
        self = null;
    }

    /** Returns this broker's incarnation, or -1 while it is not registered. */
    long incarnation() {
        return self == null ? -1 : self.incarnation();
    }

    /** Begins the event if a follower's Hello proves that an earlier process is dead. */
    void onFrame(InboundConnection source, Frame frame, ReplicationEvent event) {
        try {
            switch (frame.templateId()) {
                case LoginRequestDecoder.TEMPLATE_ID -> authentication.onLogin(source, frame);
                case HelloDecoder.TEMPLATE_ID -> onHello(source, frame, event);
                default ->
                    throw new WireFormatException(
                            "the first message of a connection must be a Hello: templateId=" + frame.templateId());
            }
        } catch (OldPeerException e) {
            rejectOldPeer(source, frame, String.valueOf(e.getMessage()));
        }
    }

    /** Every release skips the later fields of the reply, and so can show its message. */
    private void rejectOldPeer(InboundConnection source, Frame frame, String reason) {
        source.connection().report(ConnectionProblem.OLD_PEER, ", cause=" + reason);
        if (frame.templateId() == HelloDecoder.TEMPLATE_ID) {
            replyToHello(source, ErrorCode.UNSUPPORTED_VERSION, reason);
        } else {
            authentication.reject(source, 0, ErrorCode.UNSUPPORTED_VERSION, reason);
        }
    }

    private void onHello(InboundConnection source, Frame frame, ReplicationEvent event) {
        HelloDecoder hello = reader.hello(frame.buffer(), frame.headerIndex(), frame.headerLength());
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
        if (!source.connection().isInProcess() && context.handoff().isPortUnwanted()) {
            replyToHello(
                    source,
                    ErrorCode.BROKER_CLOSING,
                    "the broker serves only its embedded clients; set its port (in Spring, tidemark.port)");
            return;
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
        } else if (role == Role.FOLLOWER && lane.fenceCause() != null) {
            code = ErrorCode.INTERNAL;
            message = code.text();
        } else if (role == Role.CLIENT && isTooEarly(source)) {
            code = ErrorCode.BROKER_CLOSING;
            message = "the broker is starting, and serves only its embedded clients so far";
        } else if (!source.connection().admit(role != Role.CLIENT)) {
            code = ErrorCode.BACK_PRESSURE;
            message = "too many client connections; close clients, or raise max.connections or max.connections.per.ip";
        } else if (restrict(source)) {
            // The client needs its name for denials whose reply has no message.
            message = source.principal().name();
        }
        replyToHello(source, code, message);
        if (code == ErrorCode.NONE) {
            onAccepted(source, role, broker, incarnation, event);
        }
    }

    private boolean isTooEarly(InboundConnection client) {
        return context.handoff().isEmbeddedOnly() && !client.connection().isInProcess();
    }

    private void onAccepted(InboundConnection source, Role role, int broker, long incarnation, ReplicationEvent event) {
        FetchSession session = role == Role.FOLLOWER ? fetches.open(source.connection(), broker, incarnation) : null;
        source.onHandshake(role, broker, incarnation, session);
        if (session != null && incarnation > 0) {
            // A newer incarnation proves that the earlier process is dead.
            event.begin(EventType.PEER_DEAD, null);
            event.command.fillPeerDead(new Replica(broker, incarnation - 1));
        }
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
        writer.helloReply()
                .code(code.code())
                .brokerId(context.config().brokerId())
                .incarnation(incarnation())
                .batchBytesMax(context.config().batchBytesMax())
                .clusterId(clusterId)
                .message(message);
        source.send(writer.buffer(), 0, writer.length());
        if (code != ErrorCode.NONE) {
            source.closeAfterReply();
        }
    }
}
