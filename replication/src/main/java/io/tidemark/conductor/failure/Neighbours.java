package io.tidemark.conductor.failure;

import io.tidemark.conductor.cluster.ClusterView;
import io.tidemark.conductor.cluster.Handshakes;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.transport.Connection;
import io.tidemark.transport.Frame;
import io.tidemark.transport.Transport;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.sbe.HelloReplyDecoder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Keeps idle connections to the next brokers in the ring of ids. An early failover needs two witnesses (R13), and only
 * a connected broker can be one. Suppose that broker 1 leads only partitions with the replicas [1, 2], and that broker
 * 2 is the controller. If broker 3 had no connection to broker 1, the failover would wait for the session to expire.
 */
final class Neighbours {
    /** Two, because one neighbour may be the controller. */
    static final int COUNT = 2;

    static final long CHECK_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(100);

    static final long RETRY_NS = TimeUnit.SECONDS.toNanos(1);

    private static final long CONNECT_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(5);

    private final int brokerId;
    private final Transport transport;
    private final Handshakes handshakes;
    private final ClusterView view;
    private final Listener listener;
    private final MessageReader reader = new MessageReader();
    private final MessageWriter writer = new MessageWriter();
    private final Map<Integer, Link> links = new HashMap<>();
    /** Lost connections, reported at the next tick because the local transport may be closing. */
    private final List<BrokerRegistration> lost = new ArrayList<>();

    private long nextCheckNs;
    private boolean hasChecked;

    /** Receives lost connections. */
    @FunctionalInterface
    interface Listener {
        /** A connection was lost after a successful handshake. */
        void connectionLost(int broker, long incarnation);
    }

    Neighbours(Transport transport, Handshakes handshakes, ClusterView view, Listener listener) {
        this.brokerId = handshakes.brokerId();
        this.transport = transport;
        this.handshakes = handshakes;
        this.view = view;
        this.listener = listener;
    }

    int tick(long nowNs) {
        int count = lost.size();
        lost.forEach(broker -> listener.connectionLost(broker.broker(), broker.incarnation()));
        lost.clear();
        if (hasChecked && nextCheckNs - nowNs > 0) {
            return count;
        }
        hasChecked = true;
        nextCheckNs = nowNs + CHECK_INTERVAL_NS;
        Map<Integer, BrokerRegistration> registered = view.registrations();
        BrokerRegistration self = registered.get(brokerId);
        boolean isRegistered = self != null && self.incarnation() == handshakes.incarnation();
        List<BrokerRegistration> next = isRegistered ? next(List.copyOf(registered.values())) : List.of();
        for (Link link : List.copyOf(links.values())) {
            if (next.stream().noneMatch(link.peer::isSameProcess)) {
                links.remove(link.peer.broker());
                link.disconnect();
                count++;
            }
        }
        for (BrokerRegistration broker : next) {
            count += links.computeIfAbsent(broker.broker(), id -> new Link(broker, nowNs))
                    .tick(nowNs);
        }
        return count;
    }

    private List<BrokerRegistration> next(List<BrokerRegistration> sorted) {
        int self = 0;
        while (sorted.get(self).broker() != brokerId) {
            self++;
        }
        List<BrokerRegistration> next = new ArrayList<>(COUNT);
        for (int i = 1; i < sorted.size() && next.size() < COUNT; i++) {
            next.add(sorted.get((self + i) % sorted.size()));
        }
        return next;
    }

    private final class Link extends PeerLink {
        private long nextNs;
        private boolean isHandshakeDone;

        private Link(BrokerRegistration broker, long nowNs) {
            super(broker, transport, handshakes, writer);
            this.nextNs = nowNs;
        }

        private int tick(long nowNs) {
            if (connection() != null) {
                // The retry delay starts when the connection ends.
                nextNs = nowNs + RETRY_NS;
                return 0;
            }
            if (nextNs - nowNs > 0) {
                return 0;
            }
            nextNs = nowNs + RETRY_NS;
            connect(CONNECT_TIMEOUT_NS);
            return 1;
        }

        @Override
        public void onFrame(Connection from, Frame frame) {
            HelloReplyDecoder reply = reader.helloReply(frame.buffer(), frame.headerIndex(), frame.headerLength());
            isHandshakeDone = isPeer(reply.brokerId(), reply.incarnation());
            if (!isHandshakeDone) {
                // Not the registered incarnation. Retry until the registration changes.
                from.skipAddress();
                disconnect();
            }
        }

        @Override
        void onLost() {
            if (isHandshakeDone) {
                isHandshakeDone = false;
                lost.add(peer);
            }
        }
    }
}
