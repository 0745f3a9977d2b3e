package io.tidemark.broker.internal;

import io.tidemark.client.internal.ClusterReader;
import io.tidemark.controller.ClusterImage;
import io.tidemark.controller.TopicState;
import io.tidemark.log.TopicPartition;
import io.tidemark.partition.PartitionId;
import io.tidemark.wire.GroupOffset;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupsTopic;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/** Reads one {@link ClusterSample}. Blocks for a few seconds if brokers do not reply. */
final class SampleReader {
    private final ClusterReader cluster;
    private final ClusterImage image;
    private final long timeMs;

    SampleReader(ClusterReader cluster, ClusterImage image, long timeMs) {
        this.cluster = cluster;
        this.image = image;
        this.timeMs = timeMs;
    }

    ClusterSample readCluster() {
        List<PartitionId> all = new ArrayList<>();
        image.forEachPartition((id, state) -> all.add(id));
        return read(id -> true, all);
    }

    /** Reads the groups that a broker coordinates, and the partitions that they consume. */
    ClusterSample readGroupsOf(int brokerId) {
        return read(id -> leaderOf(id) == brokerId, List.of());
    }

    private ClusterSample read(Predicate<PartitionId> isWantedCoordinator, List<PartitionId> partitions) {
        List<PartitionId> coordinators = image.topics().stream()
                .filter(TopicState::isInternal)
                .flatMap(topic -> IntStream.range(0, GroupsTopic.PARTITIONS)
                        .mapToObj(number -> new PartitionId(topic.topicId(), number)))
                .filter(isWantedCoordinator)
                .toList();
        List<Integer> online = coordinators.stream()
                .filter(this::isOnline)
                .map(PartitionId::partition)
                .toList();
        // Commits are read first, so that they are not ahead of the high watermarks.
        ClusterReader.Groups found = cluster.groups(online);
        Set<PartitionId> wanted = new HashSet<>(partitions);
        found.descriptions().forEach(group -> group.offsets().forEach(offset -> wanted.add(idOf(offset))));
        ClusterReader.Progress<PartitionId> progress = progress(wanted);
        Map<PartitionId, Long> highWatermarks = progress.highWatermarks();
        List<ClusterSample.Group> groups = found.descriptions().stream()
                .map(group -> withLag(group, highWatermarks))
                .sorted(Comparator.comparing(ClusterSample.Group::id))
                .toList();
        return new ClusterSample(
                timeMs,
                highWatermarks,
                progress.replicaLags(),
                groups,
                found.isComplete() && online.size() == coordinators.size());
    }

    private ClusterReader.Progress<PartitionId> progress(Set<PartitionId> partitions) {
        Map<PartitionId, TopicPartition> names = new HashMap<>();
        for (PartitionId id : partitions) {
            if (isOnline(id)) {
                image.topic(id.topicId())
                        .ifPresent(topic -> names.put(id, new TopicPartition(topic.name(), id.partition())));
            }
        }
        return cluster.progress(names);
    }

    private ClusterSample.Group withLag(GroupReply description, Map<PartitionId, Long> highWatermarks) {
        List<ClusterSample.Offset> offsets = new ArrayList<>();
        for (GroupOffset offset : description.offsets()) {
            if (offset.offset() < 0) {
                continue;
            }
            PartitionId id = idOf(offset);
            Long end = highWatermarks.get(id);
            long lag = end == null ? ClusterSample.UNKNOWN : Math.max(0, end - offset.offset());
            image.topic(id.topicId())
                    .ifPresent(topic -> offsets.add(new ClusterSample.Offset(topic.name(), id, offset.offset(), lag)));
        }
        GroupReply.Summary group = description.group();
        return new ClusterSample.Group(
                group.group(),
                group.state(),
                description.coordinator().brokerId(),
                description.members().size(),
                List.copyOf(offsets));
    }

    private static PartitionId idOf(GroupOffset offset) {
        return new PartitionId(offset.topicId(), offset.partition());
    }

    private boolean isOnline(PartitionId id) {
        return image.brokers().containsKey(leaderOf(id));
    }

    private int leaderOf(PartitionId id) {
        return image.partition(id).map(known -> known.state().leader().broker()).orElse(-1);
    }
}
