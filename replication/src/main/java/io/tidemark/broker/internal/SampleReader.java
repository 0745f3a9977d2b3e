package io.tidemark.broker.internal;

import io.tidemark.client.internal.ClusterReader;
import io.tidemark.group.ConsumerProtocol;
import io.tidemark.image.ClusterImage;
import io.tidemark.image.TopicState;
import io.tidemark.log.TopicPartition;
import io.tidemark.partition.PartitionId;
import io.tidemark.wire.GroupOffset;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupsTopic;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Reads one {@link ClusterSample}. Blocks for a few seconds if brokers do not reply. */
final class SampleReader {
    private final ClusterReader cluster;
    private final ClusterImage image;
    private final long timeMs;

    // Written by the client's thread while this one waits for the groups.
    private final Map<PartitionId, SampledOffsets.Partition> consumed = new HashMap<>();
    private final List<ClusterSample.Group> groups = new ArrayList<>();
    private long bytesLeft;

    /** Groups are read until they fill {@code groupsBytesMax}. */
    SampleReader(ClusterReader cluster, ClusterImage image, long timeMs, long groupsBytesMax) {
        this.bytesLeft = groupsBytesMax;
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
        ClusterReader.Groups found = cluster.groups(online, this::add);
        Set<PartitionId> wanted = new HashSet<>(partitions);
        wanted.addAll(consumed.keySet());
        ClusterReader.Progress<PartitionId> progress = progress(wanted);
        Map<PartitionId, Long> highWatermarks = progress.highWatermarks();
        consumed.forEach(
                (id, partition) -> partition.highWatermark = highWatermarks.getOrDefault(id, ClusterSample.UNKNOWN));
        groups.sort(Comparator.comparing(ClusterSample.Group::id));
        return new ClusterSample(
                timeMs,
                progress.logStarts(),
                highWatermarks,
                progress.replicaLags(),
                List.copyOf(groups),
                found.isComplete() && online.size() == coordinators.size(),
                found.unread());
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

    /** Keeps a compact form of the group, and returns whether there is room for another. */
    private boolean add(GroupReply description) {
        SampledOffsets.Partition[] partitions =
                new SampledOffsets.Partition[description.offsets().size()];
        long[] committed = new long[partitions.length];
        int count = 0;
        for (GroupOffset offset : description.offsets()) {
            SampledOffsets.Partition partition = offset.offset() < 0 ? null : partitionOf(offset);
            if (partition != null) {
                partitions[count] = partition;
                committed[count++] = offset.offset();
            }
        }
        GroupReply.Summary group = description.group();
        List<String> subscribed = subscribedTopics(description);
        groups.add(new ClusterSample.Group(
                group.group(),
                group.state(),
                description.coordinator().brokerId(),
                description.members().size(),
                new SampledOffsets(Arrays.copyOf(partitions, count), Arrays.copyOf(committed, count)),
                subscribed));
        bytesLeft -= ClusterSample.groupBytes(group.group(), count + subscribed.size());
        return bytesLeft > 0;
    }

    /** Returns the image's own strings, which the sample need not account for. */
    private List<String> subscribedTopics(GroupReply description) {
        if (!description.group().protocolType().equals(ConsumerProtocol.TYPE)) {
            return List.of();
        }
        return description.members().stream()
                .flatMap(member -> ConsumerProtocol.decodeSubscription(member.subscription()).stream())
                .distinct()
                .flatMap(name -> image.topic(name).stream())
                .map(TopicState::name)
                .toList();
    }

    /** Returns null if the partition does not exist. */
    private SampledOffsets.@Nullable Partition partitionOf(GroupOffset offset) {
        return consumed.computeIfAbsent(
                new PartitionId(offset.topicId(), offset.partition()),
                id -> image.topic(id.topicId())
                        .filter(topic -> id.partition() < topic.partitions())
                        .map(topic -> new SampledOffsets.Partition(topic.name(), id))
                        .orElse(null));
    }

    private boolean isOnline(PartitionId id) {
        return image.brokers().containsKey(leaderOf(id));
    }

    private int leaderOf(PartitionId id) {
        return image.partition(id).map(known -> known.state().leader().broker()).orElse(-1);
    }
}
