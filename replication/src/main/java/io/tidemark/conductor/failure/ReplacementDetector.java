package io.tidemark.conductor.failure;

import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.transport.Connection;
import io.tidemark.transport.Frame;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.sbe.HelloReplyDecoder;
import io.tidemark.wire.sbe.MetadataReplyDecoder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Finds out whether the cluster continues without this broker while it has no lease (R10b). Its clients would get no
 * error that moves them to the new leaders. The broker asks others for their metadata, which cannot change in an outage
 * that affects them too. It also finds the silent ISR members, which block writes. Conductor thread only.
 */
public final class ReplacementDetector {
    private static final long INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long SILENCE_MIN_NS = TimeUnit.SECONDS.toNanos(3);
    /** Only the reply to a Hello shows that a peer has stopped serving. This also replaces a connection that hangs. */
    private static final long RECONNECT_NS = TimeUnit.SECONDS.toNanos(2);

    private static final int PEERS_MAX = 5;

    private final PeerContext context;
    private final long silenceMaxNs;
    private final Consumer<String> onReplaced;
    private final List<Peer> peers = new ArrayList<>();
    /** The peers, and all other ISR members. Those only get a Hello. */
    private final List<Peer> watched = new ArrayList<>();

    private final MessageWriter writer = new MessageWriter();
    private final MessageReader reader = new MessageReader();
    private long checkedNs;

    /** {@code onReplaced} receives the reason, and is repeated for as long as that holds. */
    public ReplacementDetector(PeerContext context, Duration sessionTtl, Consumer<String> onReplaced) {
        this.context = context;
        this.silenceMaxNs = Math.max(SILENCE_MIN_NS, sessionTtl.toNanos());
        this.onReplaced = onReplaced;
    }

    public void tick(boolean servesWithoutLease, long nowNs) {
        if (!servesWithoutLease) {
            watched.forEach(Peer::close);
            watched.clear();
            context.view().silentInOutage(List.of());
            peers.clear();
            checkedNs = nowNs;
        } else if (nowNs - checkedNs >= INTERVAL_NS) {
            // A pause of this broker is not silence of the others.
            long elapsedNs = Math.min(nowNs - checkedNs, 2 * INTERVAL_NS);
            checkedNs = nowNs;
            if (peers.isEmpty()) {
                choosePeers();
            }
            watched.forEach(peer -> peer.tick(elapsedNs));
            List<Peer> silent = watched.stream()
                    .filter(peer -> peer.silentNs >= silenceMaxNs)
                    .toList();
            context.view()
                    .silentInOutage(
                            silent.stream().map(link -> link.peer.broker()).toList());
            if (2 * silent.stream().filter(peers::contains).count() > peers.size()) {
                onReplaced.accept("it has no coordination session, and most other brokers are unreachable or fenced");
            }
        }
    }

    /** Takes the next higher ids, wrapping around, so that an outage of all brokers spreads the connections. */
    private void choosePeers() {
        int self = context.handshakes().brokerId();
        context.view().registrations().values().stream()
                .filter(broker -> broker.broker() != self)
                .sorted(Comparator.comparingLong(broker -> Integer.toUnsignedLong(broker.broker() - self)))
                .limit(PEERS_MAX)
                .forEach(broker -> peers.add(new Peer(broker)));
        watched.addAll(peers);
        for (BrokerRegistration broker : context.view().latestRegistrations()) {
            int id = broker.broker();
            boolean isNew = id != self && watched.stream().noneMatch(link -> link.peer.broker() == id);
            if (isNew
                    && context.view().states().stream()
                            .anyMatch(known -> known.state().isrIncarnation(id) >= 0)) {
                watched.add(new Peer(broker));
            }
        }
    }

    /** Another broker, with at most one request in flight. */
    private final class Peer extends PeerLink {
        private boolean mayAsk;
        private long connectedNs;
        /**
         * Counts from the last renewal of the session, so that an isolated broker stops when that expires. With a TTL
         * of 6 s, the lease has ended 4 s after that renewal (R10). Counting from 0 would hold the clients for 4 s
         * longer.
         */
        private long silentNs = silenceMaxNs * 2 / 3;

        Peer(BrokerRegistration broker) {
            super(broker, context.transport(), context.handshakes(), writer);
            this.connectedNs = RECONNECT_NS;
        }

        void tick(long elapsedNs) {
            silentNs += elapsedNs;
            connectedNs += elapsedNs;
            Connection connection = connection();
            if (connectedNs >= (connection == null ? RECONNECT_NS / 4 : RECONNECT_NS)) {
                close();
                connectedNs = 0;
                connect(RECONNECT_NS);
            } else if (connection != null && mayAsk) {
                mayAsk = false;
                // Without a name, the reply would describe all topics.
                writer.metadataRequest().correlationId(0).topicsCount(1).next().name("");
                send(connection);
            }
        }

        void close() {
            mayAsk = false;
            disconnect();
        }

        @Override
        public void onFrame(Connection from, Frame frame) {
            if (from != connection()) {
                return;
            }
            if (frame.templateId() == HelloReplyDecoder.TEMPLATE_ID) {
                HelloReplyDecoder reply = reader.helloReply(frame.buffer(), frame.headerIndex(), frame.headerLength());
                if (ErrorCode.of(reply.code()) != ErrorCode.NONE) {
                    close();
                    return;
                }
            } else if (hasMovedOn(reader.metadataReply(frame.buffer(), frame.headerIndex(), frame.headerLength()))) {
                onReplaced.accept("it has no coordination session, but broker " + peer.broker() + " has one");
            }
            mayAsk = peers.contains(this);
            silentNs = 0;
        }

        /** Returns whether the peer has registered again, or has seen this broker's registration end. */
        private boolean hasMovedOn(MetadataReplyDecoder reply) {
            Map<Integer, Long> incarnations = new HashMap<>();
            for (MetadataReplyDecoder.BrokersDecoder listed : reply.brokers()) {
                incarnations.put(listed.id(), listed.incarnation());
                listed.skipHost();
                listed.skipRack();
            }
            Long ofPeer = incarnations.get(peer.broker());
            long own = incarnations.getOrDefault(context.handshakes().brokerId(), -1L);
            return ofPeer != null
                    && (ofPeer > peer.incarnation()
                            || own != context.handshakes().incarnation());
        }
    }
}
