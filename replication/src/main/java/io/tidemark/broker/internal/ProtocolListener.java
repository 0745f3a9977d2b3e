package io.tidemark.broker.internal;

import io.tidemark.broker.BrokerConfig;
import io.tidemark.broker.BrokerState;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metadata.image.Endpoint;
import io.tidemark.metadata.image.StorageReport;
import io.tidemark.partition.PartitionId;
import io.tidemark.security.internal.BrokerSecurity;
import io.tidemark.transport.InboundLimits;
import io.tidemark.transport.TransportFactory;
import io.tidemark.transport.local.LocalLane;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.agrona.concurrent.Agent;
import org.agrona.concurrent.EpochClock;
import org.agrona.concurrent.NanoClock;

/** The non-blocking agent that serves the Kafka port. The module {@code tidemark-kafka} implements it. */
public interface ProtocolListener extends Agent {

    /**
     * What the listener shares with its broker.
     *
     * @param transports apply the broker's TLS and limits, and connect with its identity
     * @param isLapsed tests whether the broker is serving without a lease, as during a coordination outage
     */
    record Context(
            BrokerConfig config,
            TransportFactory transports,
            InboundLimits limits,
            BrokerSecurity security,
            List<? extends LocalLane> lanes,
            Supplier<BrokerState> state,
            BooleanSupplier isLapsed,
            Supplier<ClusterImage> image,
            Supplier<Map<PartitionId, Long>> replicaSizes,
            Supplier<StorageReport.Disk> disk,
            NanoClock clock,
            EpochClock wallClock) {}

    /** Completes with the advertised address once {@link #onStart} has bound the port. */
    CompletableFuture<Endpoint> endpoint();

    /** Lets requests proceed, which wait until the broker has started. Any thread. */
    void startServing();

    /** Waits until there is work. A dedicated thread calls this after every duty cycle. */
    void park();

    /** Ends this and all later waits, so that the agent can be stopped. Any thread. */
    void stopWaiting();
}
