package io.tidemark.pipeline.context;

import io.tidemark.fetch.ReplicationThrottle;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.pipeline.connection.ConnectionHandoff;
import io.tidemark.security.internal.BrokerSecurity;
import io.tidemark.transport.TransportFactory;
import java.util.function.Supplier;
import org.agrona.concurrent.EpochClock;
import org.agrona.concurrent.NanoClock;

/**
 * The configuration and services shared by a lane's stages. All are called on the lane's thread.
 *
 * @param clock monotonic
 * @param image supplies the cluster's metadata
 */
public record LaneContext(
        LaneConfig config,
        TransportFactory transports,
        NanoClock clock,
        ConductorProxy conductor,
        Supplier<ClusterImage> image,
        LeaseRule lease,
        LaneCounters counters,
        ConnectionHandoff handoff,
        ReplicationThrottle throttle,
        EpochClock wallClock,
        LaneService.Factory service,
        BrokerSecurity security) {}
