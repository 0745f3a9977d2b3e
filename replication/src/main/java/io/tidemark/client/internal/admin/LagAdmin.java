package io.tidemark.client.internal.admin;

import io.tidemark.client.ClusterDescription;
import io.tidemark.client.ConsumerGroupLags;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.internal.agent.MetadataReplyReader;
import io.tidemark.log.TopicPartition;
import io.tidemark.metadata.SlowestGroup;
import io.tidemark.metadata.image.TopicConfig;
import io.tidemark.partition.PartitionId;
import io.tidemark.wire.GroupOffset;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupsTopic;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.ObjLongConsumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** One admin call for the lag of all groups. A group lags in every partition of each topic that it reads. */
final class LagAdmin {
    /** {@code committed} has an offset for each partition of a topic, which is 0 where the group has none. */
    private record Group(String id, String state, int members, Map<UUID, long[]> committed) {
        void forEachOffset(ObjLongConsumer<PartitionId> action) {
            committed.forEach((topicId, offsets) -> {
                for (int number = 0; number < offsets.length; number++) {
                    action.accept(new PartitionId(topicId, number), offsets[number]);
                }
            });
        }
    }

    private final ClusterReader reader;
    private final MetadataReplyReader metadata;
    private final Map<String, TopicDescription> byName = new HashMap<>();
    private final Map<UUID, TopicDescription> byId = new HashMap<>();

    /** Written by the client's thread while the caller waits for the groups. */
    private final List<Group> groups = new ArrayList<>();

    /** Only the given topics count. */
    LagAdmin(ClusterReader reader, MetadataReplyReader metadata, List<TopicDescription> topics) {
        this.reader = reader;
        this.metadata = metadata;
        for (TopicDescription topic : topics) {
            byName.put(topic.name(), topic);
            byId.put(topic.topicId(), topic);
        }
    }

    ConsumerGroupLags read() {
        if (!GroupAdmin.mayHaveGroups(metadata)) {
            return new ConsumerGroupLags(List.of(), true);
        }
        // Commits are read first, so that they are not ahead of the high watermarks.
        final List<Integer> coordinated = withCoordinator();
        final boolean isComplete =
                reader.groups(coordinated, this::add).isComplete() && coordinated.size() == GroupsTopic.PARTITIONS;
        final Map<PartitionId, TopicPartition> names = UsageAdmin.online(
                metadata.cluster(),
                byId.values().stream()
                        .filter(topic ->
                                groups.stream().anyMatch(group -> group.committed.containsKey(topic.topicId())))
                        .toList());
        final ClusterReader.Progress<PartitionId> progress = reader.progress(names);
        final RecordTimes<PartitionId> times = new RecordTimes<>();
        groups.forEach(group -> group.forEachOffset((id, committed) -> {
            final long position = Lag.position(committed, progress.logStart(id));
            final long end = progress.highWatermarks().getOrDefault(id, 0L);
            if (position < end) {
                times.want(id, end, position);
            }
        }));
        reader.read(times, names::get);
        return new ConsumerGroupLags(
                groups.stream()
                        .sorted(Comparator.comparing(Group::id))
                        .map(group -> lagOf(group, progress, times))
                        .toList(),
                isComplete);
    }

    /** Returns the slowest of the groups that read the topics, or null if a coordinator or a leader does not reply. */
    @Nullable
    SlowestGroup slowest() {
        final ConsumerGroupLags lags = read();
        final Set<String> readers = groups.stream()
                .filter(group -> !group.committed.isEmpty())
                .map(Group::id)
                .collect(Collectors.toSet());
        SlowestGroup slowest = SlowestGroup.NONE;
        for (ConsumerGroupLags.Group group : lags.groups()) {
            final Long lag = group.lag();
            if (lag == null) {
                return null;
            }
            slowest = readers.contains(group.groupId()) ? slowest.with(group.groupId(), lag) : slowest;
        }
        return lags.isComplete() ? slowest : null;
    }

    /** Returns the partitions of the groups topic that have a leader, or all if the client may not see that topic. */
    private List<Integer> withCoordinator() {
        final ClusterDescription cluster = metadata.cluster();
        final TopicDescription topic = metadata.topics().stream()
                .filter(each -> GroupsTopic.hasId(each.topicId()))
                .findFirst()
                .orElse(null);
        return IntStream.range(0, GroupsTopic.PARTITIONS)
                .filter(number -> topic == null
                        || number >= topic.partitions().size()
                        || !cluster.isOffline(topic.partitions().get(number)))
                .boxed()
                .toList();
    }

    private boolean add(GroupReply reply) {
        final Map<UUID, long[]> committed = new HashMap<>();
        for (GroupOffset offset : reply.offsets()) {
            final TopicDescription topic = byId.get(offset.topicId());
            if (topic != null
                    && offset.offset() >= 0
                    && offset.partition() < topic.partitions().size()) {
                offsetsIn(topic, committed)[offset.partition()] = offset.offset();
            } else if (topic != null && TopicConfig.deletesConsumed(topic.settings())) {
                offsetsIn(topic, committed);
            }
        }
        for (String name : reply.subscribedTopics()) {
            final TopicDescription topic = byName.get(name);
            if (topic != null) {
                offsetsIn(topic, committed);
            }
        }
        return groups.add(new Group(
                reply.group().group(), reply.group().state(), reply.members().size(), committed));
    }

    private static long[] offsetsIn(TopicDescription topic, Map<UUID, long[]> committed) {
        return committed.computeIfAbsent(
                topic.topicId(), id -> new long[topic.partitions().size()]);
    }

    private static ConsumerGroupLags.Group lagOf(
            Group group, ClusterReader.Progress<PartitionId> progress, RecordTimes<PartitionId> times) {
        final Lag.Total total = new Lag.Total();
        group.forEachOffset((id, committed) -> {
            final long start = progress.logStart(id);
            final Long end = progress.highWatermarks().get(id);
            final long recordEnd = times.recordEnd(id);
            total.add(
                    end == null ? -1 : Lag.of(committed, start, recordEnd == RecordTimes.NONE ? end : recordEnd),
                    times.timestampFrom(id, Lag.position(committed, start)));
        });
        return new ConsumerGroupLags.Group(group.id, group.state, group.members, total.lag(), total.oldestUnread());
    }
}
