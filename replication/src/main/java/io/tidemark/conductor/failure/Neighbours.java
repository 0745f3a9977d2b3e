package io.tidemark.conductor.failure;

import io.tidemark.conductor.cluster.ClusterView;
import io.tidemark.conductor.cluster.Handshakes;
import io.tidemark.controller.BrokerRegistration;
import io.tidemark.transport.Connection;
import io.tidemark.transport.ConnectionHandler;
import io.tidemark.transport.Frame;
import io.tidemark.transport.Transport;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.Role;
import io.tidemark.wire.sbe.HelloReplyDecoder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Standing connections with the brokers whose ids come next, the first ones after the last. A death needs two
 * witnesses, and who has no connection with a process is none: without these connections the leader of a partition with
 * two replicas might have the controller as its only one. Nothing is sent on them after the greeting.
 *
 * <p>Owned by the conductor; its transport's handlers run there too.
 */
final class Neighbours {
    /** How many brokers a broker looks at, and is looked at by: one of them may be the controller. */
    static final int COUNT = 2;

    /** Pause between two looks at who is registered. */
    static final long LOOK_NS = TimeUnit.MILLISECONDS.toNanos(100);

    /** Pause after a connection ended or failed. */
    static final long RETRY_NS = TimeUnit.SECONDS.toNanos(1);

    private static final long CONNECT_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(5);

    private final int brokerId;
    private final Transport transport;
    private final Handshakes hellos;
    private final ClusterView view;
    private final Listener listener;
    private final MessageReader reader = new MessageReader();
    private final MessageWriter writer = new MessageWriter();
    private final Map<Integer, Link> links = new HashMap<>();
    /** Whose connection broke since the last tick. Not told at once: the network may have been closed here. */
    private final List<BrokerRegistration> lost = new ArrayList<>();

    private long nextLookNs;
    private boolean hasLooked;

    /** Is told of broken connections. */
    @FunctionalInterface
    interface Listener {
        /**
         * The connection with a process broke, which had greeted.
         *
         * @param broker its id
         * @param incarnation its registration number
         */
        void connectionLost(int broker, long incarnation);
    }

    /**
     * Has no connections yet.
     *
     * @param parts what the conductor shares
     * @param listener is told of broken connections
     */
    Neighbours(FailureDetector.Parts parts, Listener listener) {
        this.brokerId = parts.brokerId();
        this.transport = parts.transport();
        this.hellos = parts.hellos();
        this.view = parts.view();
        this.listener = listener;
    }

    /**
     * Tells of broken connections, connects with new neighbours, and lets go of those that are none any more.
     *
     * @param nowNs now
     * @return count of connections told of, begun or ended
     */
    int tick(long nowNs) {
        int count = lost.size();
        lost.forEach(broker -> listener.connectionLost(broker.broker(), broker.incarnation()));
        lost.clear();
        if (hasLooked && nextLookNs - nowNs > 0) {
            return count;
        }
        hasLooked = true;
        nextLookNs = nowNs + LOOK_NS;
        Map<Integer, BrokerRegistration> registered = view.registrations();
        BrokerRegistration self = registered.get(brokerId);
        boolean isRegistered = self != null && self.incarnation() == hellos.incarnation();
        List<BrokerRegistration> next = isRegistered ? next(List.copyOf(registered.values())) : List.of();
        for (Link link : List.copyOf(links.values())) {
            if (next.stream().noneMatch(link.broker::isSameProcess)) {
                links.remove(link.broker.broker());
                link.end();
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

    /** The connection with one process. */
    private final class Link implements ConnectionHandler {
        private final BrokerRegistration broker;
        private long nextNs;
        private boolean hasGreeted;
        private @Nullable Connection connection;

        private Link(BrokerRegistration broker, long nowNs) {
            this.broker = broker;
            this.nextNs = nowNs;
        }

        private int tick(long nowNs) {
            if (connection != null) {
                // Whenever it ends, the next attempt is that much later.
                nextNs = nowNs + RETRY_NS;
                return 0;
            }
            if (nextNs - nowNs > 0) {
                return 0;
            }
            nextNs = nowNs + RETRY_NS;
            connection = transport.connect(broker.host(), broker.port(), CONNECT_TIMEOUT_NS, this);
            return 1;
        }

        private void end() {
            Connection current = connection;
            connection = null;
            if (current != null) {
                current.close();
            }
        }

        @Override
        public void onOpen(Connection opened) {
            hellos.encode(writer, Role.PROBE, -1);
            opened.send(writer.buffer(), 0, writer.length());
            opened.flush();
        }

        @Override
        public void onFrame(Connection from, Frame frame) {
            HelloReplyDecoder reply = reader.helloReply(frame.buffer(), frame.headerIndex(), frame.headerLength());
            hasGreeted = reply.brokerId() == broker.broker() && reply.incarnation() == broker.incarnation();
            if (!hasGreeted) {
                // Not the process that was registered, or not at present: the registrations will tell.
                end();
            }
        }

        @Override
        public void onReadComplete(Connection from) {
            // Nothing is collected between frames.
        }

        @Override
        public void onWritable(Connection to) {
            // A Hello always fits.
        }

        @Override
        public void onClosed(Connection closed, @Nullable Throwable cause) {
            if (closed != connection) {
                return;
            }
            connection = null;
            if (hasGreeted) {
                hasGreeted = false;
                lost.add(broker);
            }
        }
    }
}
