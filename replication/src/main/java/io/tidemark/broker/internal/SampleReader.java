package io.tidemark.broker.internal;

import io.tidemark.client.internal.admin.ClusterReader;
import io.tidemark.log.TopicPartition;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.partition.PartitionId;
import io.tidemark.wire.GroupOffset;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupsTopic;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/** Reads one {@link ClusterSample}. Blocks for a few seconds if brokers do not reply. */
final class SampleReader {
    /** Keeps a jump of the clock from making a group look stuck. */
    private static final long ELAPSED_MAX_MS = 15_000;

    private final ClusterReader cluster;
    private final RecordEnds recordEnds;
    private final ClusterImage image;
    private final long timeMs;
    private final Map<String, List<ClusterSample.Offset>> previous;
    private final int elapsedMs;

    // Written by the client's thread while this one waits for the groups.
    private final Map<PartitionId, SampledOffsets.Partition> consumed = new HashMap<>();
    private final List<ClusterSample.Group> groups = new ArrayList<>();
    private final List<SampledOffsets> allOffsets = new ArrayList<>();
    private long bytesLeft;

    /** Groups are read until they fill {@code groupsBytesMax}. */
    SampleReader(
            ClusterReader cluster,
            RecordEnds recordEnds,
            ClusterImage image,
            EarlierSamples earlier,
            long timeMs,
            long groupsBytesMax) {
        this.recordEnds = recordEnds;
        this.elapsedMs = (int) Math.max(0, Math.min(ELAPSED_MAX_MS, timeMs - earlier.lastTimeMs()));
        this.previous = earlier.offsets();
        this.bytesLeft = groupsBytesMax;
        this.cluster = cluster;
        this.image = image;
        this.timeMs = timeMs;
    }

    ClusterSample readCluster() {
        List<PartitionId> all = new ArrayList<>();
        image.forEachPartition((id, state) -> all.add(id));
        return read(id -> true, all, image.brokers().keySet());
    }

    /** Reads the groups that a broker coordinates, and the partitions that they consume. */
    ClusterSample readGroupsOf(int brokerId) {
        return read(id -> leaderOf(id) == brokerId, List.of(), Set.of());
    }

    private ClusterSample read(
            Predicate<PartitionId> isWantedCoordinator, List<PartitionId> partitions, Set<Integer> brokers) {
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
        consumed.forEach((id, partition) -> {
            partition.highWatermark = highWatermarks.getOrDefault(id, ClusterSample.UNKNOWN);
            partition.logStart = progress.logStart(id);
        });
        allOffsets.forEach(SampledOffsets::reportWaiting);
        recordEnds.apply(consumed, cluster::recordEnds);
        groups.sort(Comparator.comparing(ClusterSample.Group::id));
        return new ClusterSample(
                timeMs,
                progress.logStarts(),
                highWatermarks,
                progress.replicaLags(),
                List.copyOf(groups),
                found.isComplete() && online.size() == coordinators.size(),
                found.unread(),
                cluster.counters(brokers),
                ClusterSample.Usage.NONE);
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
        Map<PartitionId, Long> committed = new HashMap<>();
        Map<String, TopicState> topics = new TreeMap<>();
        for (GroupOffset offset : description.offsets()) {
            if (offset.offset() >= 0) {
                committed.put(new PartitionId(offset.topicId(), offset.partition()), offset.offset());
            }
            image.topic(offset.topicId())
                    .filter(topic -> offset.offset() >= 0 || topic.config().deletesConsumed())
                    .ifPresent(topic -> topics.put(topic.name(), topic));
        }
        description.subscribedTopics().forEach(name -> image.topic(name).ifPresent(topic -> topics.put(name, topic)));
        Map<SampledOffsets.Partition, Long> offsets = new LinkedHashMap<>();
        for (TopicState topic : topics.values()) {
            for (int number = 0; number < topic.partitions(); number++) {
                PartitionId id = new PartitionId(topic.topicId(), number);
                offsets.put(
                        consumed.computeIfAbsent(id, key -> new SampledOffsets.Partition(topic.name(), key)),
                        committed.getOrDefault(id, ClusterSample.UNKNOWN));
            }
        }
        GroupReply.Summary group = description.group();
        // The wait pauses without members, but it does not restart, so that a consumer that keeps failing gets stuck.
        int waitedMs = description.members().isEmpty() ? 0 : elapsedMs;
        SampledOffsets sampled = new SampledOffsets(offsets, previous.getOrDefault(group.group(), List.of()), waitedMs);
        allOffsets.add(sampled);
        groups.add(new ClusterSample.Group(
                group.group(),
                group.state(),
                description.coordinator().brokerId(),
                description.members().size(),
                sampled));
        bytesLeft -= ClusterSample.groupBytes(group.group(), sampled.size());
        return bytesLeft > 0;
    }

    private boolean isOnline(PartitionId id) {
        return image.brokers().containsKey(leaderOf(id));
    }

    private int leaderOf(PartitionId id) {
        return image.partition(id).map(known -> known.state().leader().broker()).orElse(-1);
    }
}
