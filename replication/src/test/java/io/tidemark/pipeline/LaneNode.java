package io.tidemark.pipeline;

import io.tidemark.coordinator.group.GroupFixtures;
import io.tidemark.coordinator.service.GroupService;
import io.tidemark.fetch.FetchConfig;
import io.tidemark.fetch.ReplicationThrottle;
import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.partition.LagLimit;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.ProducerTable;
import io.tidemark.partition.Replica;
import io.tidemark.pipeline.append.ProducerReplay;
import io.tidemark.pipeline.connection.ConnectionHandoff;
import io.tidemark.pipeline.context.LaneConfig;
import io.tidemark.pipeline.context.LaneContext;
import io.tidemark.pipeline.context.LaneCounters;
import io.tidemark.pipeline.context.LaneLimits;
import io.tidemark.pipeline.context.LaneService;
import io.tidemark.pipeline.context.LeaseRule;
import io.tidemark.pipeline.event.PartitionAssignment;
import io.tidemark.pipeline.progress.SyncAgent;
import io.tidemark.pipeline.ring.LaneProxy;
import io.tidemark.pipeline.state.LogHandle;
import io.tidemark.pipeline.state.PartitionGauge;
import io.tidemark.security.internal.BrokerSecurity;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.agrona.concurrent.EpochClock;
import org.agrona.concurrent.NanoClock;
import org.jspecify.annotations.Nullable;

/** A broker's lane without a broker: real stages and logs, a network in memory, stepped by the test's thread. */
final class LaneNode {
    record Settings(LaneLimits limits, FetchConfig fetch, boolean continuesAcksAll) {
        static Settings defaults() {
            return new Settings(LaneLimits.defaults(), FetchConfig.defaults(), false);
        }
    }

    /** The real service, so that tests of allocation and timers include it. */
    static final LaneService.Factory GROUPS =
            GroupService.factory(GroupFixtures.settings(Long.MAX_VALUE, 0, 64L << 20), List.of());

    final int id;
    final Path directory;
    final FakeConductor conductor = new FakeConductor();
    final LaneCounters counters = new LaneCounters();
    final ReplicationThrottle throttle = new ReplicationThrottle(ReplicationThrottle.UNLIMITED);
    final Map<PartitionId, Log> logs = new LinkedHashMap<>();
    final Map<PartitionId, LogHandle> handles = new HashMap<>();
    private final FakeNetwork network;
    private final NanoClock clock;
    private final Settings settings;
    private @Nullable LaneAgent agent;
    private FakeNetwork.@Nullable FakeTransport transport;
    long incarnation;
    boolean leaseValid = true;
    /** The incarnation that holds the lease, or -1 for any. */
    long leasedIncarnation = -1;
    /** Whether the sync agent is stepped with the lane. */
    boolean syncs = true;

    Executor loaders = Runnable::run;
    EpochClock wallClock = () -> 0;

    Function<Path, Log> opener = directory -> Log.openSingleWriter(directory, LogConfig.defaults());

    @Nullable
    Throwable throwOnLease;

    int throwAtLeaseCall = -1;
    int leaseCalls;
    ClusterImage image = ClusterImage.empty(LaneCluster.CLUSTER_ID);

    LaneNode(int id, Path directory, FakeNetwork network, NanoClock clock, Settings settings) {
        this.id = id;
        this.directory = directory;
        this.network = network;
        this.clock = clock;
        this.settings = settings;
    }

    Replica self() {
        return new Replica(id, incarnation);
    }

    LaneAgent agent() {
        LaneAgent current = agent;
        if (current == null) {
            throw new IllegalStateException("not started");
        }
        return current;
    }

    LaneProxy proxy() {
        return agent().proxy();
    }

    FakeNetwork.FakeTransport transport() {
        FakeNetwork.FakeTransport current = transport;
        if (current == null) {
            throw new IllegalStateException("not started");
        }
        return current;
    }

    boolean isRunning() {
        return agent != null;
    }

    void start() {
        incarnation++;
        LaneAgent started = new LaneAgent(context());
        agent = started;
        started.loadOn(load -> loaders.execute(load));
        started.onStart();
        started.proxy().registered(self(), LaneCluster.CLUSTER_ID);
    }

    LaneContext context() {
        LaneConfig config = new LaneConfig(
                id,
                0,
                "node" + id,
                0,
                new LagLimit(LaneCluster.LAG_NS, LagLimit.NO_LIMIT),
                settings.limits(),
                settings.fetch(),
                1 << 20);
        return new LaneContext(
                config,
                name -> {
                    FakeNetwork.FakeTransport opened = network.open(name);
                    transport = opened;
                    return opened;
                },
                clock,
                conductor,
                () -> image,
                new LeaseRule(this::lease, ignored -> settings.continuesAcksAll(), () -> false, false),
                counters,
                new ConnectionHandoff(1),
                throttle,
                () -> wallClock.time(),
                GROUPS,
                BrokerSecurity.none());
    }

    private boolean lease(long candidate) {
        if (leaseCalls++ == throwAtLeaseCall) {
            Throwable cause = throwOnLease;
            if (cause instanceof Error error) {
                throw error;
            } else if (cause instanceof RuntimeException exception) {
                throw exception;
            }
        }
        return leaseValid && (leasedIncarnation < 0 || leasedIncarnation == candidate);
    }

    /** Applies a record, opening the log if this broker is a replica and has none open. */
    void apply(PartitionId pid, PartitionState state) {
        LogHandle handle = null;
        if (state.isReplica(id)) {
            handle = handles.get(pid);
            if (handle == null) {
                Log log = opener.apply(directory.resolve(pid.topicId() + "-" + pid.partition()));
                ProducerTable producers = new ProducerTable();
                ProducerReplay.rebuild(producers, log);
                handle = new LogHandle(log, producers, -1, new PartitionGauge());
                logs.put(pid, log);
                handles.put(pid, handle);
            }
        }
        proxy().applyState(new PartitionAssignment(pid, state, handle, self()));
    }

    /** Puts an empty log in the place of one that the lane has released. */
    void renew(PartitionId pid) {
        log(pid).close();
        logs.remove(pid);
        handles.remove(pid);
        opener = directory ->
                Log.openSingleWriter(directory.resolveSibling(directory.getFileName() + "-new"), LogConfig.defaults());
    }

    int step() {
        LaneAgent current = agent;
        return current == null ? 0 : current.doWork() + (syncs ? syncAgent(0).doWork() : 0);
    }

    /** Only the first agent is woken, unless a test allows more. */
    SyncAgent syncAgent(int number) {
        return agent().sync().agents().get(number);
    }

    /** Runs a sync agent until it is idle, and returns how many requests it has completed. */
    long runSyncs(int number) {
        SyncAgent sync = syncAgent(number);
        long before = sync.replies();
        while (sync.doWork() > 0) {
            // Each request takes two cycles.
        }
        return sync.replies() - before;
    }

    Log log(PartitionId pid) {
        Log log = logs.get(pid);
        if (log == null) {
            throw new IllegalStateException("no log: " + pid);
        }
        return log;
    }

    PartitionGauge gauge(PartitionId pid) {
        LogHandle handle = handles.get(pid);
        if (handle == null) {
            throw new IllegalStateException("no log: " + pid);
        }
        return handle.gauge();
    }

    /** Stops the lane and closes the logs, as if the process had gone. */
    void stop() {
        LaneAgent current = agent;
        if (current != null) {
            current.proxy().stop();
            current.onClose();
            agent = null;
        }
        for (Log log : logs.values()) {
            log.close();
        }
        logs.clear();
        handles.clear();
    }
}
