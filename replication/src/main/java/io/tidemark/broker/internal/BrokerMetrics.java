package io.tidemark.broker.internal;

import io.tidemark.broker.BrokerConfig;
import io.tidemark.broker.BrokerState;
import io.tidemark.coordination.EnsembleMember;
import io.tidemark.metadata.Release;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metadata.image.StorageReport;
import io.tidemark.metrics.Metric;
import io.tidemark.metrics.internal.MetricName;
import io.tidemark.metrics.internal.SnapshotBuilder;
import io.tidemark.metrics.internal.Traffic;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.wire.GroupsTopic;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.agrona.concurrent.NanoClock;

/** Builds snapshots from what a broker's threads have published. Thread-safe. */
public final class BrokerMetrics {
    private final BrokerConfig config;
    private final int brokerId;
    private final BrokerAgents agents;
    private final DiskSpace disk;

    /** Must be called before the maintenance thread starts. */
    public BrokerMetrics(BrokerConfig config, BrokerAgents agents, NanoClock clock) {
        this.config = config;
        this.brokerId = config.brokerId();
        this.agents = agents;
        this.disk =
                new DiskSpace(brokerId, config.dataDirectory(), agents.store(), agents.conductor(), clock.nanoTime());
        agents.maintenance().eachCycle(disk::onTime);
        agents.conductor().useDiskSpace(disk::current, disk::shortage);
    }

    public BrokerConfig config() {
        return config;
    }

    public ClusterImage image() {
        return agents.conductor().image();
    }

    /** Returns the size in bytes of each log on this broker. */
    public Map<PartitionId, Long> replicaSizes() {
        return agents.conductor().replicaSizes();
    }

    public StorageReport.Disk disk() {
        return disk.current();
    }

    /** Returns the traffic of each topic through this broker, by topic id. */
    public Map<UUID, Traffic.Counts> topicTraffic() {
        Map<UUID, Traffic.Counts> traffic = new HashMap<>();
        agents.lanes().forEach(lane -> lane.addTopicTraffic(traffic));
        return traffic;
    }

    public List<Metric> snapshot(BrokerState state, ClusterSampler sampler) {
        SnapshotBuilder snapshot = new SnapshotBuilder();
        Map<String, Long> counters = agents.counters();
        for (MetricName name : MetricName.values()) {
            Long value = counters.get(name.key());
            if (value != null) {
                snapshot.add(name, value);
            }
        }
        ClusterImage image = image();
        snapshot.add(MetricName.BROKER_RUNNING, state.isRunning() ? 1 : 0);
        boolean isServing = state.isRunning() || Probes.isContinuing(state, agents.conductor());
        snapshot.add(MetricName.BROKER_SERVING, isServing ? 1 : 0);
        snapshot.add(MetricName.BROKER_RELEASE, 1, Release.CURRENT);
        snapshot.add(MetricName.CONTROLLER_ACTIVE, state.isRunning() && image.controllerBroker() == brokerId ? 1 : 0);
        snapshot.add(MetricName.CONTROLLER_EPOCH, image.controllerEpoch());
        disk.addTo(snapshot);
        agents.memory().addTo(snapshot);
        List<EnsembleMember> ensemble = agents.ensemble().members();
        snapshot.add(MetricName.ENSEMBLE_MEMBERS, ensemble.size());
        ensemble.forEach(member -> addMember(snapshot, member));

        Map<PartitionId, PartitionState> led = new HashMap<>();
        // The metadata of a broker that is not registered may be outdated.
        if (state.isRunning()) {
            snapshot.add(MetricName.BROKERS_REGISTERED, image.brokers().size());
            addReleases(snapshot, image);
            snapshot.add(MetricName.PARTITIONS_OFFLINE, 0);
            image.forEachPartition((id, known) -> {
                int leader = known.state().leader().broker();
                if (leader == brokerId) {
                    led.put(id, known.state());
                } else if (!image.brokers().containsKey(leader)) {
                    snapshot.add(MetricName.PARTITIONS_OFFLINE, 1);
                }
            });
        }
        addLeaderships(snapshot, led.values());
        agents.lanes().forEach(lane -> lane.addMetrics(snapshot, image, led));
        return withGroups(snapshot, image, led.keySet(), sampler);
    }

    /** Counts a broker that is down too, because it may return with any release. */
    private static void addReleases(SnapshotBuilder snapshot, ClusterImage image) {
        Set<Integer> ids = new HashSet<>(image.brokers().keySet());
        image.forEachPartition((id, known) -> {
            ids.addAll(known.state().assignment());
            ids.addAll(known.state().adding());
        });
        for (int id : ids) {
            BrokerRegistration broker = image.brokers().get(id);
            String release = broker == null ? Release.UNKNOWN : Release.shown(broker.release());
            snapshot.add(MetricName.BROKERS_BY_RELEASE, 1, release);
        }
    }

    private static void addMember(SnapshotBuilder snapshot, EnsembleMember member) {
        EnsembleMember.State state = member.state();
        if (state != EnsembleMember.State.UNKNOWN) {
            snapshot.add(MetricName.ENSEMBLE_MEMBER_VOTING, state.isVoting() ? 1 : 0, member.id());
            snapshot.add(MetricName.ENSEMBLE_MEMBER_LEADER, state == EnsembleMember.State.LEADER ? 1 : 0, member.id());
        }
    }

    private static void addLeaderships(SnapshotBuilder snapshot, Collection<PartitionState> led) {
        int underReplicated = 0;
        int underMinIsr = 0;
        for (PartitionState state : led) {
            underReplicated += state.unmarkedIsr().size() < state.assignment().size() ? 1 : 0;
            underMinIsr += state.hasMinIsr() ? 0 : 1;
        }
        snapshot.add(MetricName.PARTITIONS_LED, led.size());
        snapshot.add(MetricName.PARTITIONS_UNDER_REPLICATED, underReplicated);
        snapshot.add(MetricName.PARTITIONS_UNDER_MIN_ISR, underMinIsr);
    }

    private List<Metric> withGroups(
            SnapshotBuilder snapshot, ClusterImage image, Set<PartitionId> led, ClusterSampler sampler) {
        Set<Integer> coordinated = led.stream()
                .filter(id -> GroupsTopic.hasId(id.topicId()))
                .map(PartitionId::partition)
                .collect(Collectors.toSet());
        ClusterSample sample = coordinated.isEmpty() ? ClusterSample.NONE : sampler.latestOfOwnGroups();
        snapshot.add(MetricName.GROUPS_REMOVED, agents.groupMemory().removals());
        snapshot.add(MetricName.GROUPS_UNSAMPLED, sample.unsampledGroups());
        return new GroupSeries(snapshot.build(), sample, image, coordinated);
    }
}
