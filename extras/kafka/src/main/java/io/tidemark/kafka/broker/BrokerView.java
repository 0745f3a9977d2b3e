package io.tidemark.kafka.broker;

import io.tidemark.broker.BrokerConfig;
import io.tidemark.broker.internal.ProtocolListener;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metadata.image.Endpoint;
import io.tidemark.metadata.image.StorageReport;
import io.tidemark.partition.PartitionId;
import io.tidemark.security.internal.AccessControl;
import io.tidemark.transport.ConnectionProblem;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.PartitionLanes;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The handlers' view of their broker and its cluster. Listener thread only. */
public final class BrokerView {
    private final ProtocolListener.Context context;
    private final Endpoint endpoint;
    private final PeerLinks peers;
    private final MessageWriter writer = new MessageWriter();
    private final MessageReader reader = new MessageReader();

    public BrokerView(ProtocolListener.Context context, Endpoint endpoint, PeerLinks peers) {
        this.context = context;
        this.endpoint = endpoint;
        this.peers = peers;
    }

    public BrokerConfig config() {
        return context.config();
    }

    public ClusterImage image() {
        return context.image().get();
    }

    public Map<PartitionId, Long> replicaSizes() {
        return context.replicaSizes().get();
    }

    public StorageReport.Disk disk() {
        return context.disk().get();
    }

    public AccessControl access() {
        return context.security().access();
    }

    public long nowNs() {
        return context.clock().nanoTime();
    }

    public long timeMs() {
        return context.wallClock().time();
    }

    /** Shared by all handlers: send each request before encoding the next. */
    public MessageWriter writer() {
        return writer;
    }

    public MessageReader reader() {
        return reader;
    }

    public PeerLinks peers() {
        return peers;
    }

    /** Logs a warning, at a limited rate. */
    public void report(ConnectionProblem problem, String details) {
        context.limits().problems().onProblem(problem, details);
    }

    public int laneOf(UUID topicId, int partition) {
        return PartitionLanes.laneOf(
                topicId.getMostSignificantBits(),
                topicId.getLeastSignificantBits(),
                Math.max(0, partition),
                context.lanes().size());
    }

    public static int laneOn(BrokerRegistration broker, PartitionId id) {
        UUID topicId = id.topicId();
        return PartitionLanes.laneOf(
                topicId.getMostSignificantBits(), topicId.getLeastSignificantBits(), id.partition(), broker.lanes());
    }

    /** Returns null unless the broker is this one, or is registered with a Kafka port. */
    public @Nullable Endpoint endpointOf(ClusterImage image, int brokerId) {
        if (brokerId == config().brokerId()) {
            return endpoint;
        }
        BrokerRegistration broker = image.brokers().get(brokerId);
        return broker == null ? null : broker.kafka();
    }

    /** A broker as Kafka clients see it. */
    public record Node(int id, Endpoint endpoint, @Nullable String rack) {}

    public List<Node> nodes(ClusterImage image) {
        Map<Integer, Node> nodes = new TreeMap<>();
        image.brokers().forEach((id, broker) -> {
            if (broker.kafka() != null) {
                nodes.put(id, node(id, broker.kafka(), broker.rack()));
            }
        });
        nodes.put(config().brokerId(), node(config().brokerId(), endpoint, config().rack()));
        return List.copyOf(nodes.values());
    }

    private static Node node(int id, Endpoint endpoint, String rack) {
        return new Node(id, endpoint, rack.isEmpty() ? null : rack);
    }

    /** Returns this broker if clients cannot reach the controller, because any broker forwards admin requests. */
    public int controllerId(ClusterImage image) {
        return endpointOf(image, image.controllerBroker()) == null ? config().brokerId() : image.controllerBroker();
    }
}
