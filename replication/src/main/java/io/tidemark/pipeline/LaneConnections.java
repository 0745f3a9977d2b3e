package io.tidemark.pipeline;

import io.tidemark.fetch.ConsumeService;
import io.tidemark.fetch.FetchService;
import io.tidemark.fetch.FetchSession;
import io.tidemark.pipeline.connection.ConnectionHandoff;
import io.tidemark.pipeline.connection.ForwardedRequests;
import io.tidemark.pipeline.connection.InboundConnection;
import io.tidemark.pipeline.context.ConductorProxy;
import io.tidemark.pipeline.context.LaneConfig;
import io.tidemark.pipeline.context.LaneContext;
import io.tidemark.pipeline.ring.LaneRing;
import io.tidemark.transport.Connection;
import io.tidemark.transport.Frame;
import io.tidemark.transport.Transport;
import io.tidemark.wire.Role;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import org.agrona.collections.Long2ObjectHashMap;
import org.jspecify.annotations.Nullable;

/** Accepts a lane's connections, flushes them at the end of each batch, and cleans up after those that close. */
final class LaneConnections implements InboundConnection.Owner {
    private final Lane lane;
    private final LaneContext context;
    private final LaneRing ring;
    private final FetchService fetches;
    private final ConsumeService consumes;
    private final ForwardedRequests.Quota forwarded;
    private final Long2ObjectHashMap<InboundConnection> connections = new Long2ObjectHashMap<>();
    private final ArrayList<InboundConnection> toFlush = new ArrayList<>();

    LaneConnections(Lane lane, LaneContext context, LaneRing ring, FetchService fetches, ConsumeService consumes) {
        this.lane = lane;
        this.context = context;
        this.ring = ring;
        this.fetches = fetches;
        this.consumes = consumes;
        this.forwarded = new ForwardedRequests.Quota(
                ConductorProxy.FORWARDED_MAX, context.handoff().lanes());
    }

    /** Starts accepting connections. Only lane 0 binds a socket; the others return port 0. */
    InetSocketAddress listen(Transport transport) {
        LaneConfig config = context.config();
        context.handoff().open(config.lane(), new ConnectionHandoff.Endpoint(transport.unwrap(), this::accept));
        return config.lane() == 0
                ? transport.listen(config.host(), config.port(), this::accept)
                : InetSocketAddress.createUnresolved(config.host(), 0);
    }

    InboundConnection accept(Connection connection) {
        return new InboundConnection(this, connection, context.config().limits().pendingPerConnectionMax(), forwarded);
    }

    @Override
    public void onAccepted(InboundConnection connection) {
        connections.put(connection.connection().id(), connection);
        context.counters().metrics().connections(connections.size());
    }

    @Override
    public void onFrame(InboundConnection connection, Frame frame) {
        lane.onFrame(connection, frame);
    }

    @Override
    public void onBatchEnd() {
        lane.onBatchEnd();
    }

    /** Completes the reads that have waited for this socket. */
    @Override
    public void onWritable(InboundConnection connection) {
        if (consumes.onWritable(connection)) {
            onBatchEnd();
        }
    }

    @Override
    public void flushLater(InboundConnection connection) {
        toFlush.add(connection);
    }

    void flushAll() {
        for (int i = 0; i < toFlush.size(); i++) {
            toFlush.get(i).flush();
        }
        toFlush.clear();
    }

    @Override
    public void onClosed(InboundConnection connection) {
        connections.remove(connection.connection().id());
        context.counters().metrics().connections(connections.size());
        if (connection.hasPendingRequests() && !lane.isResetDue()) {
            consumes.onClosed(connection);
        }
        lane.loads.onClosed(connection.connection());
        FetchSession session = connection.session();
        if (session != null) {
            fetches.close(session);
        }
        boolean isOfBroker = session != null || connection.role() == Role.CONTROLLER;
        if (isOfBroker && !ring.isStopped()) {
            context.conductor().connectionLost(connection.broker(), connection.incarnation());
        }
    }

    /** Returns null if the connection has closed. */
    @Nullable
    InboundConnection find(long id) {
        return connections.get(id);
    }

    void closeAll() {
        new ArrayList<>(connections.values()).forEach(InboundConnection::closeAfterReply);
    }
}
