package io.tidemark.kafka;

import io.tidemark.broker.BrokerState;
import io.tidemark.broker.internal.ProtocolListener;
import io.tidemark.image.BrokerRegistration;
import io.tidemark.image.ClusterImage;
import io.tidemark.kafka.broker.NativeLink;
import io.tidemark.kafka.broker.Timers;
import io.tidemark.transport.Connection;
import io.tidemark.transport.ConnectionRefusedException;
import io.tidemark.transport.Frame;
import io.tidemark.transport.Transport;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.sbe.MetadataReplyDecoder;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out whether the cluster continues without this broker while it is fenced. Listener thread only.
 *
 * <p>A Kafka client keeps asking the broker that it is connected to, so a replaced broker must disconnect it. If all
 * brokers are fenced, that would only interrupt what still works. A fenced broker therefore asks others for their
 * metadata. It counts as replaced if one of them does not list it, or if more are silent than reply.
 */
final class ReplacementDetector {
    private static final Logger LOG = LoggerFactory.getLogger(ReplacementDetector.class);
    private static final long CHECK_INTERVAL_MS = 200;
    private static final long SILENCE_MS = 3_000;
    private static final int PEERS_MAX = 5;

    private enum Answer {
        LISTED,
        NOT_LISTED,
        /** The connection was refused, so the process has ended. */
        DOWN
    }

    private final ProtocolListener.Context context;
    private final Transport transport;
    private final Timers timers;
    private final Runnable onReplaced;
    private final Set<Timers.Timer> nextCheck = new HashSet<>();
    private final List<Peer> peers = new ArrayList<>();
    private final MessageWriter writer = new MessageWriter();
    private final MessageReader reader = new MessageReader();
    private boolean isReplaced;

    ReplacementDetector(ProtocolListener.Context context, Transport transport, Timers timers, Runnable onReplaced) {
        this.context = context;
        this.transport = transport;
        this.timers = timers;
        this.onReplaced = onReplaced;
        timers.schedule(CHECK_INTERVAL_MS, nextCheck, this::check);
    }

    /** Schedules the next check if a failed allocation has prevented that. */
    void resume() {
        if (nextCheck.isEmpty()) {
            timers.schedule(CHECK_INTERVAL_MS, nextCheck, this::check);
        }
    }

    boolean isReplaced() {
        return isReplaced && isFenced();
    }

    private boolean isFenced() {
        return context.state().get().status() == BrokerState.Status.FENCED;
    }

    private void check() {
        timers.schedule(CHECK_INTERVAL_MS, nextCheck, this::check);
        if (isFenced()) {
            if (peers.isEmpty()) {
                choosePeers();
            }
            peers.forEach(Peer::ask);
            decide();
        } else if (!peers.isEmpty()) {
            peers.forEach(Peer::disconnect);
            peers.clear();
            isReplaced = false;
        }
    }

    /** Takes the next higher ids, wrapping around, so that an outage of all brokers spreads the connections. */
    private void choosePeers() {
        int self = context.config().brokerId();
        ClusterImage image = context.image().get();
        image.brokers().values().stream()
                .filter(broker -> broker.broker() != self)
                .sorted(Comparator.comparingLong(broker -> Integer.toUnsignedLong(broker.broker() - self)))
                .limit(PEERS_MAX)
                .forEach(broker -> peers.add(new Peer(broker, image.clusterId())));
    }

    private void decide() {
        boolean wasReplaced = isReplaced;
        boolean isUnlisted = peers.stream().anyMatch(peer -> peer.answered(Answer.NOT_LISTED));
        boolean isCutOff = peers.stream().filter(Peer::isSilent).count()
                > peers.stream().filter(peer -> peer.answered(Answer.LISTED)).count();
        isReplaced = isUnlisted || isCutOff;
        if (isReplaced && !wasReplaced) {
            LOG.warn(
                    "Broker {} disconnects its Kafka clients, because it is fenced and {}",
                    context.config().brokerId(),
                    isUnlisted ? "the cluster continues without it" : "most other brokers do not reply");
            onReplaced.run();
        }
    }

    /** Another broker, with at most one request in flight. */
    private final class Peer {
        private final BrokerRegistration broker;
        private final String clusterId;
        private @Nullable Link link;
        private @Nullable Answer answer;

        /** Counts checks, so that a pause of this process does not count against the peer. */
        private long silentMs;

        Peer(BrokerRegistration broker, String clusterId) {
            this.broker = broker;
            this.clusterId = clusterId;
        }

        boolean isSilent() {
            return silentMs > SILENCE_MS;
        }

        boolean answered(Answer expected) {
            return answer == expected && !isSilent();
        }

        void ask() {
            silentMs += CHECK_INTERVAL_MS;
            if (link == null) {
                link = new Link();
            } else {
                link.ask();
            }
        }

        void disconnect() {
            if (link != null) {
                link.connection.close();
            }
        }

        private void onAnswer(Answer latest) {
            answer = latest;
            silentMs = 0;
        }

        private void onMetadata(Frame frame) {
            Set<Integer> ids = new HashSet<>();
            MetadataReplyDecoder reply =
                    reader.metadataReply(frame.buffer(), frame.headerIndex(), frame.headerLength());
            for (MetadataReplyDecoder.BrokersDecoder listed : reply.brokers()) {
                ids.add(listed.id());
                listed.skipHost();
                listed.skipRack();
            }
            // A broker that does not list itself has not read the registrations.
            boolean isUnlisted = ids.contains(broker.broker())
                    && !ids.contains(context.config().brokerId());
            onAnswer(isUnlisted ? Answer.NOT_LISTED : Answer.LISTED);
        }

        private final class Link extends NativeLink {
            private final Connection connection;
            private boolean isAccepted;

            Link() {
                super(0, clusterId);
                connection = transport.connect(
                        broker.host(), broker.port(), TimeUnit.MILLISECONDS.toNanos(SILENCE_MS), this);
            }

            void ask() {
                if (isAccepted && callbacks() == 0) {
                    // Without a name, the reply would describe all topics.
                    writer.metadataRequest().topicsCount(1).next().name("");
                    register(writer, Peer.this::onMetadata);
                    connection.send(writer.buffer(), 0, writer.length());
                    connection.flush();
                }
            }

            @Override
            public void onOpen(Connection opened) {
                super.onOpen(opened);
                opened.flush();
            }

            @Override
            public void onFrame(Connection from, Frame frame) {
                super.onFrame(from, frame);
                if (!isAccepted) {
                    isAccepted = true;
                    // A reply to the Hello ends the silence, even if it rejects one client too many.
                    silentMs = 0;
                    answer = answer == Answer.NOT_LISTED ? answer : Answer.LISTED;
                    ask();
                }
            }

            @Override
            public void onClosed(Connection closed, @Nullable Throwable cause) {
                link = null;
                if (cause instanceof ConnectionRefusedException) {
                    onAnswer(Answer.DOWN);
                }
            }
        }
    }
}
