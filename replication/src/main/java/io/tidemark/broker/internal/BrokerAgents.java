package io.tidemark.broker.internal;

import io.tidemark.broker.BrokerConfig;
import io.tidemark.broker.BrokerStartException;
import io.tidemark.broker.ControllerConfig;
import io.tidemark.broker.OnCoordinationLoss;
import io.tidemark.conductor.ConductorAgent;
import io.tidemark.conductor.ConductorContext;
import io.tidemark.conductor.ConductorObserver;
import io.tidemark.conductor.DiskProgress;
import io.tidemark.conductor.MaintenanceAgent;
import io.tidemark.conductor.session.StoreOpener;
import io.tidemark.conductor.session.StoreSwitch;
import io.tidemark.controller.ControllerSettings;
import io.tidemark.controller.KafkaTopicSettings;
import io.tidemark.controller.PartitionMemory;
import io.tidemark.controller.TopicDefaults;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordinator.group.GroupMemory;
import io.tidemark.coordinator.group.GroupSettings;
import io.tidemark.coordinator.service.GroupService;
import io.tidemark.fetch.FetchConfig;
import io.tidemark.fetch.ReplicationThrottle;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogDurability;
import io.tidemark.log.LogStore;
import io.tidemark.log.LogStoreConfig;
import io.tidemark.log.StorageException;
import io.tidemark.log.TimestampType;
import io.tidemark.log.retention.RetentionRules;
import io.tidemark.metadata.image.TopicConfig;
import io.tidemark.metadata.move.Store;
import io.tidemark.partition.LagLimit;
import io.tidemark.partition.ProducerMemory;
import io.tidemark.pipeline.LaneAgent;
import io.tidemark.pipeline.connection.ConnectionHandoff;
import io.tidemark.pipeline.context.DiskShortage;
import io.tidemark.pipeline.context.LaneConfig;
import io.tidemark.pipeline.context.LaneContext;
import io.tidemark.pipeline.context.LaneCounters;
import io.tidemark.pipeline.context.LaneLimits;
import io.tidemark.pipeline.context.LeaseRule;
import io.tidemark.pipeline.ring.LaneProxy;
import io.tidemark.security.internal.BrokerSecurity;
import io.tidemark.security.internal.OwnCertificates;
import io.tidemark.transport.TransportFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import org.agrona.concurrent.EpochClock;
import org.agrona.concurrent.NanoClock;

/** Creates and connects a broker's agents. The owner starts them and chooses their threads. Not thread-safe. */
public final class BrokerAgents {
    private final List<LaneCounters> laneCounters = new ArrayList<>();
    private final int portOverride;
    private final boolean continuesAll;
    private final LogStore store;
    private final BrokerSecurity security;
    private final MemoryBudgets memory = new MemoryBudgets();

    private final StoreSwitch stores;
    private final CountedCoordination coordination;
    private final EnsembleView ensemble;
    private final MaintenanceAgent maintenance;
    private final ConductorAgent conductor;
    private final ConnectionHandoff handoff;
    private final GroupSettings groups;
    private final List<LaneAgent> lanes = new ArrayList<>();

    /** The dependencies and limits that the simulator replaces. */
    public record Dependencies(
            NanoClock nanoClock,
            EpochClock epochClock,
            RandomGenerator random,
            TransportFactory transports,
            Stores stores,
            DiskProgress diskProgress,
            LaneLimits limits,
            FetchConfig fetch,
            BrokerSecurity security,
            StoreOpener storeOpener) {}

    /** Opens or creates a data directory. */
    @FunctionalInterface
    public interface Stores {
        LogStore open(Path directory, LogStoreConfig config);
    }

    public BrokerAgents(
            BrokerConfig config,
            LogStore store,
            Coordination coordination,
            Dependencies dependencies,
            ConductorObserver monitor) {
        this.store = store;
        handoff = new ConnectionHandoff(config.lanes());
        security = dependencies.security();
        stores = new StoreSwitch(config.brokerId(), config.coordination(), coordination, dependencies.storeOpener());
        this.coordination = new CountedCoordination(config.brokerId(), stores);
        ensemble = new EnsembleView(this.coordination, this.coordination::isConnected);
        continuesAll = config.onCoordinationLoss() == OnCoordinationLoss.CONTINUE_ACKS_ALL;
        portOverride = config.advertisedPort();
        long producerBytes = MemoryShare.PRODUCERS.of(config.memoryBytes());
        ProducerMemory producers = new ProducerMemory(producerBytes, config.lanes());
        memory.add(MemoryShare.PRODUCERS, producerBytes, producers::usedBytes, producers::evictions);
        maintenance = new MaintenanceAgent(
                threadName(config, "maintenance"),
                config.brokerId(),
                store,
                logConfig(config),
                producers,
                dependencies.nanoClock());
        ReplicationThrottle throttle = new ReplicationThrottle(config.replicationThrottleBytes());
        conductor = new ConductorAgent(new ConductorContext(
                threadName(config, "conductor"),
                identity(config),
                this.coordination,
                stores,
                dependencies.transports(),
                maintenance,
                dependencies.diskProgress(),
                dependencies.nanoClock(),
                dependencies.epochClock(),
                dependencies.random(),
                controllerSettings(config.controller()),
                () -> count(dependencies.epochClock(), config),
                ensemble::members,
                monitor,
                throttle));
        maintenance.useMetadata(conductor::image);
        maintenance.eachCycle(nowNs -> {
            conductor.checkLiveness(nowNs);
            this.coordination.maintainWatches(nowNs);
        });
        groups = new GroupSettings(
                config.offsetsRetention().toMillis(),
                config.groupInitialRebalanceDelay().toMillis(),
                config.groupMemoryBytes(),
                config.transactionalIdExpiration().toMillis(),
                config.transactionalIdMemoryBytes());
        createLanes(config, dependencies, throttle);
        reportMemory(config);
        passLogEventsToLanes();
    }

    private void createLanes(BrokerConfig config, Dependencies dependencies, ReplicationThrottle throttle) {
        List<LaneProxy> proxies = new ArrayList<>();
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
                            dependencies.limits(),
                            dependencies.fetch(),
                            config.batchBytesMax()),
                    dependencies.transports(),
                    dependencies.nanoClock(),
                    conductor,
                    conductor::image,
                    new LeaseRule(
                            conductor.lease()::isValid,
                            conductor.lease()::mayContinue,
                            stores::isEmbedded,
                            continuesAll),
                    counters,
                    handoff,
                    throttle,
                    dependencies.epochClock(),
                    GroupService.factory(groups, proxies),
                    dependencies.security())));
            proxies.add(lanes.get(number).proxy());
        }
    }

    private void passLogEventsToLanes() {
        // Only the lane that owns the log acts on this.
        store.onOwnerWork(log -> lanes.forEach(lane -> lane.proxy().logWork(log)));
        store.onCorruption((log, corruption) -> {
            // The lane knows whether another replica can take over.
            lanes.forEach(lane -> lane.proxy().logCorrupt(log, corruption));
            return false;
        });
    }

    private ConductorContext.Identity identity(BrokerConfig config) {
        return new ConductorContext.Identity(
                config.brokerId(),
                config.advertisedHost(),
                config.rack(),
                store.replicas().life().identity().directoryId().toString(),
                config.dataDirectory(),
                config.sessionTtl(),
                config.brokerSilenceMax().equals(LogConfig.FOREVER)
                        ? 0
                        : config.brokerSilenceMax().toNanos(),
                // The other half is reserved for closing the session.
                config.closeTimeout().dividedBy(2),
                topicDefaults(config),
                config.deleteTopicEnable(),
                config.onCoordinationLoss() != OnCoordinationLoss.STOP,
                MemoryShare.PARTITIONS.of(config.memoryBytes()),
                store.replicas().fileNames(),
                new RetentionRules(config.retentionAge().toMillis(), config.retentionBytes()));
    }

    private void reportMemory(BrokerConfig config) {
        long total = config.memoryBytes();
        memory.add(
                MemoryShare.GROUPS, config.groupMemoryBytes(), groups.memory()::usedBytes, groups.memory()::rejections);
        memory.add(
                MemoryShare.TRANSACTIONAL_IDS,
                config.transactionalIdMemoryBytes(),
                groups.idMemory()::usedBytes,
                groups.idMemory()::rejections);
        memory.add(
                MemoryShare.INDEXES,
                MemoryShare.INDEXES.of(total),
                () -> store.memory().indexBytes(),
                () -> store.memory().earlyRolls());
        memory.add(
                MemoryShare.SEGMENTS,
                MemoryShare.SEGMENTS.of(total),
                () -> store.memory().segmentBytes(),
                () -> store.memory().enlargedSegments());
        memory.add(
                MemoryShare.PARTITIONS,
                MemoryShare.PARTITIONS.of(total),
                () -> PartitionMemory.usedBytes(conductor.image(), config.brokerId()),
                () -> 0);
        memory.add(
                MemoryShare.CLEANER,
                config.cleanerMemoryBytes(),
                () -> store.memory().cleanerBytes(),
                () -> 0);
    }

    /**
     * Opens the data directory.
     *
     * @throws BrokerStartException if it cannot be opened or belongs to another broker; it is left closed
     */
    public static LogStore openStore(BrokerConfig config, Dependencies dependencies) {
        LogStore opened;
        try {
            opened = dependencies
                    .stores()
                    .open(
                            config.dataDirectory(),
                            LogStoreConfig.builder()
                                    .bytesMax(config.dataBytesMax())
                                    .reserveBytes(config.reserveBytes())
                                    .scrubInterval(config.scrubInterval())
                                    .flushBytes(config.flushBytes())
                                    // The store uses as much again for active segments, and half for unused pages.
                                    .indexMemoryBytes(MemoryShare.INDEXES.of(config.memoryBytes()) / 5 * 2)
                                    .segmentMemoryBytes(MemoryShare.SEGMENTS.of(config.memoryBytes()))
                                    .cleanerMemoryBytes(config.cleanerMemoryBytes())
                                    .build());
        } catch (StorageException failed) {
            throw new BrokerStartException(
                    "data directory cannot be opened: dataDirectory=" + config.dataDirectory() + ": "
                            + failed.getMessage(),
                    failed);
        }
        OptionalInt owner = opened.replicas().life().identity().nodeId();
        if (owner.isPresent() && owner.getAsInt() != config.brokerId()) {
            BrokerStartException rejected = new BrokerStartException(
                    "data directory belongs to another broker: dataDirectory=" + config.dataDirectory()
                            + ", directoryBrokerId=" + owner.getAsInt() + ", brokerId=" + config.brokerId()
                            + "; start broker " + owner.getAsInt() + " with it, or give broker " + config.brokerId()
                            + " its own directory");
            try {
                opened.close();
            } catch (StorageException failed) {
                rejected.addSuppressed(failed);
            }
            throw rejected;
        }
        return opened;
    }

    public static String threadName(BrokerConfig config, String part) {
        return "tidemark-" + config.brokerId() + "-" + part;
    }

    public static LogConfig logConfig(BrokerConfig config) {
        LogConfig.Builder log = LogConfig.builder()
                // The lanes decide when a replica is fsynced.
                .durability(LogDurability.PAGE_CACHE)
                .segmentBytes(config.segmentBytes())
                .indexIntervalBytes(config.indexIntervalBytes())
                .batchBytesMax(config.batchBytesMax())
                .timestampType(config.timestamps().type())
                .timestampDifferenceMax(config.timestamps().differenceMax())
                .retentionBytes(config.retentionBytes())
                .flushInterval(config.flushInterval());
        // The size limit tells a chosen age from the default.
        if (config.isRetentionAgeSet()) {
            log.retentionAge(config.retentionAge());
        }
        return log.build();
    }

    public LogStore store() {
        return store;
    }

    /** Returns the coordination store in use. Thread-safe. */
    public Store coordinationStore() {
        return stores.current();
    }

    /** Returns whether the broker has a working session in that store. Thread-safe. */
    public boolean isConnected() {
        return coordination.isConnected();
    }

    /** Returns why the broker has had no working watches for too long, or empty. Thread-safe. */
    public Optional<String> watchProblem() {
        return coordination.watchProblem();
    }

    /** Thread-safe. */
    OwnCertificates certificates() {
        return security.tls().certificates();
    }

    /** See {@link LeaseRule}. */
    boolean continuesAll() {
        return continuesAll;
    }

    /** Describes a replica that a violated invariant has stopped, if there is one. Thread-safe. */
    Optional<String> replicaProblem() {
        return laneCounters.stream()
                .flatMap(lane -> lane.metrics().violations())
                .findFirst();
    }

    public EnsembleView ensemble() {
        return ensemble;
    }

    public MemoryBudgets memory() {
        return memory;
    }

    GroupMemory groupMemory() {
        return groups.memory();
    }

    /** Returns the maintenance agent, which may block on disk I/O. */
    public MaintenanceAgent maintenance() {
        return maintenance;
    }

    public ConnectionHandoff handoff() {
        return handoff;
    }

    public ConductorAgent conductor() {
        return conductor;
    }

    /** Returns the lanes in order. Lane 0 accepts all connections, so start it last, then call {@link #attachLanes}. */
    public List<LaneAgent> lanes() {
        return Collections.unmodifiableList(lanes);
    }

    /** Registers the lanes with the conductor. All must have started. */
    public void attachLanes() {
        conductor.attach(lanes(), advertisedPort());
    }

    /** Returns the port that others connect to. Lane 0 must have started. */
    public int advertisedPort() {
        int boundPort = lanes.get(0).address().join().getPort();
        return portOverride == 0 ? boundPort : portOverride;
    }

    private Map<String, Long> count(EpochClock clock, BrokerConfig config) {
        Map<String, Long> counters = new TreeMap<>(LaneCounters.sum(laneCounters));
        coordination.addTo(counters);
        Optional<DiskShortage> shortage = conductor.diskShortage();
        boolean isFull =
                store.isLowOnSpace() || shortage.filter(DiskShortage::isFull).isPresent();
        counters.put("disk.low", isFull ? 1L : 0L);
        counters.put("disk.nearly.full", isFull || shortage.isPresent() ? 1L : 0L);
        Map.of(
                        "data.bytes.max", config.dataBytesMax(),
                        "retention.ms", config.retentionAge().toMillis(),
                        "retention.bytes", config.retentionBytes())
                .forEach((key, limit) -> counters.put(key, limit == LogConfig.UNLIMITED ? -1 : limit));
        counters.put("requests.denied", security.access().denials());
        certificates().secondsLeft(clock.time()).ifPresent(left -> counters.put("certificate.expiry.seconds", left));
        counters.put("log.bytes.scrubbed", store.scrubbedBytes());
        counters.merge("log.corruptions", maintenance.corruptOpens(), Long::sum);
        return counters;
    }

    /** Thread-safe. */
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

    public static TopicDefaults topicDefaults(BrokerConfig config) {
        boolean isFlushing = !config.flushInterval().equals(LogConfig.FOREVER);
        return new TopicDefaults(
                config.defaultPartitions(),
                config.defaultReplicationFactor(),
                config.minIsr(),
                new TopicConfig(config.topicDefaults()),
                Map.of(
                        TopicConfig.MAX_MESSAGE_BYTES,
                        Integer.toString(config.batchBytesMax()),
                        TopicConfig.TIMESTAMP_TYPE,
                        config.timestamps().type() == TimestampType.APPEND_TIME
                                ? TopicConfig.LOG_APPEND_TIME
                                : TopicConfig.CREATE_TIME,
                        TopicConfig.TIMESTAMP_BEFORE_MAX_MS,
                        KafkaTopicSettings.UNLIMITED,
                        TopicConfig.TIMESTAMP_AFTER_MAX_MS,
                        KafkaTopicSettings.UNLIMITED,
                        TopicConfig.TIMESTAMP_DIFFERENCE_MAX_MS,
                        KafkaTopicSettings.UNLIMITED,
                        TopicConfig.FLUSH_MS,
                        isFlushing ? Long.toString(config.flushInterval().toMillis()) : KafkaTopicSettings.UNLIMITED));
    }
}
