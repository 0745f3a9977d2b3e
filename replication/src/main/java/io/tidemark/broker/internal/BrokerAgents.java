package io.tidemark.broker.internal;

import io.tidemark.broker.BrokerConfig;
import io.tidemark.broker.BrokerStartException;
import io.tidemark.broker.ControllerConfig;
import io.tidemark.broker.OnCoordinationLoss;
import io.tidemark.conductor.ConductorAgent;
import io.tidemark.conductor.ConductorContext;
import io.tidemark.conductor.ConductorObserver;
import io.tidemark.conductor.MaintenanceAgent;
import io.tidemark.controller.ControllerSettings;
import io.tidemark.coordination.Coordination;
import io.tidemark.fetch.FetchConfig;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogStore;
import io.tidemark.log.LogStoreConfig;
import io.tidemark.log.StorageException;
import io.tidemark.partition.LagLimit;
import io.tidemark.pipeline.ConnectionHandoff;
import io.tidemark.pipeline.LaneAgent;
import io.tidemark.pipeline.LaneConfig;
import io.tidemark.pipeline.LaneContext;
import io.tidemark.pipeline.LaneCounters;
import io.tidemark.pipeline.LaneLimits;
import io.tidemark.pipeline.LeaseRule;
import io.tidemark.transport.TransportFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import org.agrona.concurrent.EpochClock;
import org.agrona.concurrent.NanoClock;

/**
 * The agents of one broker, wired to each other; who steps them, and on which threads, is the business of their owner.
 * None of them has been started when this is made. Used by one thread at a time.
 */
public final class BrokerAgents {
    private final List<LaneCounters> laneCounters = new ArrayList<>();
    private final LogStore store;
    private final CountedCoordination coordination;
    private final MaintenanceAgent maintenance;
    private final ConductorAgent conductor;
    private final List<LaneAgent> lanes = new ArrayList<>();

    /**
     * What a broker takes from its surroundings.
     *
     * @param nanoClock monotonic time
     * @param random randomness for ids and pauses
     * @param transports opens the network of each agent
     * @param stores opens the data folder
     * @param limits of what may wait in a lane
     * @param fetch settings of replication traffic
     */
    public record Seams(
            NanoClock nanoClock,
            EpochClock epochClock,
            RandomGenerator random,
            TransportFactory transports,
            Stores stores,
            LaneLimits limits,
            FetchConfig fetch) {}

    /** Opens data folders. */
    @FunctionalInterface
    public interface Stores {
        /**
         * Opens a data folder, or makes it.
         *
         * @param directory the folder
         * @param config its settings
         * @return the open folder
         * @throws StorageException if the folder is in use or cannot be read or written
         */
        LogStore open(Path directory, LogStoreConfig config);
    }

    /**
     * Makes the agents.
     *
     * @param config how the broker runs
     * @param store its data folder, see {@link #openStore}
     * @param coordination its coordination client
     * @param seams its surroundings
     * @param monitor receives changes of state and leadership
     */
    public BrokerAgents(
            BrokerConfig config, LogStore store, Coordination coordination, Seams seams, ConductorObserver monitor) {
        this.store = store;
        this.coordination = new CountedCoordination(coordination);
        boolean isContinuing = config.onCoordinationLoss() == OnCoordinationLoss.CONTINUE_ACKS_ALL;
        maintenance = new MaintenanceAgent(
                threadName(config, "maintenance"), config.brokerId(), store, logConfig(config), seams.nanoClock());
        conductor = new ConductorAgent(new ConductorContext(
                threadName(config, "conductor"),
                new ConductorContext.Identity(
                        config.brokerId(),
                        config.advertisedHost(),
                        config.rack(),
                        store.life().identity().directoryId().toString(),
                        config.dataDirectory(),
                        config.sessionTtl(),
                        // The other half is left for the end of the session.
                        config.closeTimeout().dividedBy(2),
                        config.minIsr(),
                        config.deleteTopicEnable(),
                        isContinuing),
                this.coordination,
                seams.transports(),
                maintenance,
                seams.nanoClock(),
                seams.epochClock(),
                seams.random(),
                controllerSettings(config.controller()),
                this::count,
                monitor));
        maintenance.eachCycle(nowNs -> {
            conductor.lookAfter(nowNs);
            this.coordination.renewWatches(nowNs);
        });
        ConnectionHandoff doors = new ConnectionHandoff(config.lanes());
        for (int number = 0; number < config.lanes(); number++) {
            LaneCounters counters = new LaneCounters();
            laneCounters.add(counters);
            lanes.add(new LaneAgent(new LaneContext(
                    new LaneConfig(
                            config.brokerId(),
                            number,
                            config.host(),
                            config.port(),
                            new LagLimit(config.replicaLagMax().toNanos(), config.replicaLagMaxRecords()),
                            seams.limits(),
                            seams.fetch()),
                    seams.transports(),
                    seams.nanoClock(),
                    conductor,
                    conductor::image,
                    new LeaseRule(conductor.lease()::isValid, isContinuing),
                    counters,
                    doors)));
        }
        // Only the lane that has the log does anything about it.
        store.onOwnerWork(log -> lanes.forEach(lane -> lane.proxy().logWork(log)));
        store.onDamage((log, corruption) -> {
            // The lane knows whether another replica can take over.
            lanes.forEach(lane -> lane.proxy().logCorrupt(log, corruption));
            return false;
        });
    }

    /**
     * Opens a broker's data folder.
     *
     * @param config how the broker runs
     * @param seams its surroundings
     * @return the open folder
     * @throws BrokerStartException if the folder cannot be opened or belongs to another broker; it is closed then
     */
    public static LogStore openStore(BrokerConfig config, Seams seams) {
        LogStore opened;
        try {
            opened = seams.stores()
                    .open(
                            config.dataDirectory(),
                            LogStoreConfig.builder()
                                    .bytesMax(config.dataBytesMax())
                                    .reserveBytes(config.reserveBytes())
                                    .scrubInterval(config.scrubInterval())
                                    .build());
        } catch (StorageException failed) {
            throw new BrokerStartException(
                    "data folder cannot be opened: dataDirectory=" + config.dataDirectory() + ": "
                            + failed.getMessage(),
                    failed);
        }
        OptionalInt owner = opened.life().identity().nodeId();
        if (owner.isPresent() && owner.getAsInt() != config.brokerId()) {
            BrokerStartException rejected = new BrokerStartException(
                    "data folder belongs to another broker: dataDirectory=" + config.dataDirectory()
                            + ", folderBrokerId=" + owner.getAsInt() + ", brokerId=" + config.brokerId()
                            + "; start broker " + owner.getAsInt() + " with it, or give broker " + config.brokerId()
                            + " a folder of its own");
            try {
                opened.close();
            } catch (StorageException failed) {
                rejected.addSuppressed(failed);
            }
            throw rejected;
        }
        return opened;
    }

    /**
     * What a part of a broker is called.
     *
     * @param config how the broker runs
     * @param part the part
     * @return the name of its thread
     */
    public static String threadName(BrokerConfig config, String part) {
        return "tidemark-" + config.brokerId() + "-" + part;
    }

    /**
     * How the logs of a broker are kept.
     *
     * @param config how the broker runs
     * @return settings of its logs
     */
    public static LogConfig logConfig(BrokerConfig config) {
        return LogConfig.builder()
                .segmentBytes(config.segmentBytes())
                .indexIntervalBytes(config.indexIntervalBytes())
                .batchBytesMax(config.batchBytesMax())
                .timestampType(config.timestamps().type())
                .timestampDifferenceMax(config.timestamps().differenceMax())
                .retentionAge(config.retentionAge())
                .retentionBytes(config.retentionBytes())
                .flushInterval(config.flushInterval())
                .build();
    }

    /**
     * The data folder.
     *
     * @return the open folder
     */
    public LogStore store() {
        return store;
    }

    /**
     * The agent that may wait for the disk.
     *
     * @return the agent
     */
    public MaintenanceAgent maintenance() {
        return maintenance;
    }

    /**
     * The agent that talks to the coordination service.
     *
     * @return the agent
     */
    public ConductorAgent conductor() {
        return conductor;
    }

    /**
     * The agents of the data path. The first one listens for all, so that it is started last; then the conductor is
     * told of them by {@link #attachLanes}.
     *
     * @return the agents, by number
     */
    public List<LaneAgent> lanes() {
        return Collections.unmodifiableList(lanes);
    }

    /** Tells the conductor of the lanes, all of which have started. */
    public void attachLanes() {
        conductor.attach(lanes(), lanes.get(0).address().join().getPort());
    }

    /** What lanes, coordination client and data folder have counted. */
    private Map<String, Long> count() {
        Map<String, Long> counters = new TreeMap<>(LaneCounters.sum(laneCounters));
        coordination.addTo(counters);
        counters.put("log.bytes.scrubbed", store.scrubbedBytes());
        return counters;
    }

    /**
     * What the broker has counted. Any thread.
     *
     * @return values by name
     */
    public Map<String, Long> counters() {
        return conductor.counters();
    }

    private static ControllerSettings controllerSettings(ControllerConfig config) {
        return new ControllerSettings(
                config.autoLeaderRebalance(),
                config.leaderImbalancePercent(),
                config.leaderRebalanceInterval().toNanos(),
                config.leaderElectionWaitTime().toNanos());
    }
}
