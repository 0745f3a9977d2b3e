package io.tidemark.conductor;

import io.tidemark.conductor.session.BrokerProfile;
import io.tidemark.conductor.session.StoreSwitch;
import io.tidemark.controller.ControllerSettings;
import io.tidemark.controller.TopicDefaults;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.EnsembleMember;
import io.tidemark.fetch.ReplicationThrottle;
import io.tidemark.log.replica.shared.FileNames;
import io.tidemark.log.retention.RetentionRules;
import io.tidemark.metadata.image.Endpoint;
import io.tidemark.transport.TransportFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.agrona.concurrent.EpochClock;
import org.agrona.concurrent.NanoClock;
import org.jspecify.annotations.Nullable;

/**
 * The dependencies and settings of a conductor.
 *
 * @param name the name of the agent and its thread
 * @param coordination not closed by the conductor
 * @param stores where the requests to {@code coordination} end up
 * @param epochClock used for tombstones, never for leases
 * @param random used for placements, ids and retry jitter
 * @param counters the counters of the lanes
 * @param ensemble the members of an embedded ZooKeeper
 */
public record ConductorContext(
        String name,
        Identity identity,
        Coordination coordination,
        StoreSwitch stores,
        TransportFactory transports,
        MaintenanceAgent maintenance,
        DiskProgress diskProgress,
        NanoClock nanoClock,
        EpochClock epochClock,
        RandomGenerator random,
        ControllerSettings controller,
        Supplier<Map<String, Long>> counters,
        Supplier<List<EnsembleMember>> ensemble,
        ConductorObserver observer,
        ReplicationThrottle throttle) {
    /**
     * The broker's identity and cluster settings.
     *
     * @param host the advertised host
     * @param rack may be empty
     * @param storageId identifies the data directory
     * @param sessionTtl the requested session timeout
     * @param silenceMaxNs how long another broker may be silent before it is suspected; 0 for no limit
     * @param leaveTimeout the time allowed for the handover in a controlled shutdown
     * @param outlivesSessions whether the lanes keep serving between session expiry and the next registration
     */
    public record Identity(
            int brokerId,
            String host,
            String rack,
            String storageId,
            Path dataDirectory,
            Duration sessionTtl,
            long silenceMaxNs,
            Duration leaveTimeout,
            TopicDefaults topicDefaults,
            boolean isDeletionAllowed,
            boolean outlivesSessions,
            long partitionMemoryBytes,
            FileNames fileNames,
            RetentionRules retention) {
        BrokerProfile profile(int port, int lanes, @Nullable Endpoint kafka) {
            return new BrokerProfile(
                    brokerId,
                    host,
                    port,
                    lanes,
                    rack,
                    storageId,
                    dataDirectory,
                    sessionTtl,
                    outlivesSessions,
                    kafka,
                    partitionMemoryBytes,
                    fileNames,
                    retention);
        }
    }
}
