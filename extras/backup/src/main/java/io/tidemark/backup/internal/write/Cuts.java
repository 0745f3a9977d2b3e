package io.tidemark.backup.internal.write;

import io.tidemark.backup.internal.Leaders;
import io.tidemark.backup.internal.store.PartitionBackup;
import io.tidemark.backup.internal.store.PartitionCopy;
import io.tidemark.backup.internal.store.Point;
import io.tidemark.backup.internal.store.TopicBackup;
import io.tidemark.backup.internal.store.WriterSettings;
import io.tidemark.client.Admin;
import io.tidemark.client.AuthorizationException;
import io.tidemark.client.ClientClosedException;
import io.tidemark.client.ClusterDescription;
import io.tidemark.client.PartitionDescription;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.internal.agent.OffsetsCall;
import io.tidemark.log.TopicPartition;
import io.tidemark.wire.GroupOffset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Takes one {@linkplain ClusterCut cut} of the cluster, and updates the point's topics. The order of its requests is
 * the rule:
 *
 * <ol>
 *   <li>The log starts. Whatever let an application delete records, such as a snapshot, is then below the cut.
 *   <li>The groups' offsets. Whatever a group wrote before it committed one is then below the cut.
 *   <li>The topics once more, because that output may be in a topic that was created during the second step.
 *   <li>The ends.
 * </ol>
 */
final class Cuts {
    /** An estimate of the heap for a group's offset, without its metadata. */
    private static final int COMMIT_BYTES = 64;

    /** The writer holds the offsets of up to three cuts. */
    private static final int HEAP_PART = 16;

    private static final int GROUPS_AT_ONCE = 16;

    private final Admin admin;
    private final Leaders leaders;
    private final Point point;
    private final WriterSettings settings;
    private final Rights rights;
    private final Supplier<PartitionCopy> newCopy;
    private final Map<TopicPartition, PartitionBackup> partitions = new HashMap<>();
    private final Map<PartitionBackup, OffsetsCall.Offsets> bounds = new HashMap<>();
    private final Set<TopicPartition> belowMinIsr = new HashSet<>();
    private final List<TopicPartition> unlisted = new ArrayList<>();
    private final Set<String> deniedGroups = new TreeSet<>();
    private Map<TopicBackup, String> hidden = Map.of();

    Cuts(
            Admin admin,
            Leaders leaders,
            Point point,
            WriterSettings settings,
            Rights rights,
            Supplier<PartitionCopy> newCopy) {
        this.admin = admin;
        this.leaders = leaders;
        this.point = point;
        this.settings = settings;
        this.rights = rights;
        this.newCopy = newCopy;
    }

    /** Marks each partition that is not in the cut as behind. Call it once. */
    ClusterCut take() throws InterruptedException {
        final long timeMs = settings.nowMs();
        point.partitions().forEach(PartitionBackup::onNewCut);
        followTopics();
        Map<UUID, List<TopicBackup.Commit>> commits = null;
        String groupsProblem = "";
        try {
            commits = readCommits();
            rights.warnOfGroups(deniedGroups);
        } catch (ClientClosedException e) {
            throw e;
        } catch (TidemarkException | IllegalStateException e) {
            groupsProblem = String.valueOf(e.getMessage());
        }
        followTopics();
        rights.warnIfPartial(leaders.context());
        return withEnds(timeMs, commits, groupsProblem);
    }

    /** Takes a cut without the groups' offsets, instead of {@link #take}. */
    ClusterCut takeEnds() throws InterruptedException {
        followTopics();
        return withEnds(settings.nowMs(), null, "");
    }

    private ClusterCut withEnds(
            long timeMs, @Nullable Map<UUID, List<TopicBackup.Commit>> commits, String groupsProblem)
            throws InterruptedException {
        hidden.forEach((topic, reason) -> topic.partitions().forEach(partition -> partition.markBehind(reason)));
        final Map<TopicPartition, Long> offsets = leaders.ends(
                bounds.keySet().stream().map(PartitionBackup::name).toList(), belowMinIsr, this::onFailure);
        final Map<PartitionBackup, ClusterCut.End> ends = new HashMap<>();
        bounds.forEach((partition, before) -> {
            final Long offset = offsets.get(partition.name());
            final ClusterCut.End end =
                    new ClusterCut.End(before, offset == null ? before.end() : offset, offset != null);
            if (belowMinIsr.contains(partition.name())
                    && !partition.copy().isBroken()
                    && end.lacksRecordsOf(partition.copy())) {
                // The leader may be stale (R17a), and a new copy of its log would replace the complete one.
                partition.markBehind("its leader is below min ISR, and lacks copied records; start the missing"
                        + " brokers, or lower the topic's min ISR if they are lost");
            } else {
                ends.put(partition, end);
            }
        });
        return new ClusterCut(timeMs, ends, belowMinIsr, commits, groupsProblem, unlisted);
    }

    /** Describes the topics, and reads the bounds of the partitions that this cut has not seen yet. */
    private void followTopics() throws InterruptedException {
        final List<TopicDescription> topics = admin.describeTopics().stream()
                .filter(topic ->
                        settings.includes(topic.name()) && !topic.partitions().isEmpty())
                .toList();
        final ClusterDescription cluster = admin.describeCluster();
        leaders.releaseUndone(topics);
        final Set<UUID> listed = topics.stream().map(TopicDescription::topicId).collect(Collectors.toSet());
        hidden = rights.hidden(
                leaders.context(),
                point.topics().stream()
                        .filter(topic -> !listed.contains(topic.id()) && settings.includes(topic.name()))
                        .toList());
        point.follow(
                        topics,
                        hidden.keySet(),
                        leaders.context().agent().cluster().hasAuthorizer(),
                        newCopy)
                .forEach(leaders::release);
        bounds.keySet().removeIf(partition -> !listed.contains(partition.topicId()));
        belowMinIsr.clear();
        unlisted.clear();
        final Map<TopicPartition, Integer> epochs = new HashMap<>();
        for (TopicDescription topic : topics) {
            final TopicBackup known = Objects.requireNonNull(point.topic(topic.topicId()));
            known.partitions().stream()
                    .skip(topic.partitions().size())
                    .forEach(partition -> unlisted.add(partition.name()));
            for (PartitionDescription state : topic.partitions()) {
                final PartitionBackup partition = known.partitions().get(state.partition());
                partition.deletesConsumed(TopicBackup.deletesConsumed(topic.settings()));
                if (state.isBelowMinIsr() && !cluster.isOffline(state)) {
                    belowMinIsr.add(partition.name());
                }
                if (partition.equals(partitions.put(partition.name(), partition))) {
                    continue;
                }
                if (cluster.isOffline(state)) {
                    partition.markBehind(
                            "offline" + (state.offlineReason().isEmpty() ? "" : ": ") + state.offlineReason());
                } else {
                    epochs.put(partition.name(), partition.copy().leaderEpoch());
                }
            }
        }
        leaders.bounds(epochs, this::onFailure).forEach((name, offsets) -> {
            final PartitionBackup partition = Objects.requireNonNull(partitions.get(name));
            if (offsets.topicId().equals(partition.topicId())) {
                bounds.put(partition, offsets);
            } else {
                partition.markBehind("the topic was deleted and created again");
            }
        });
    }

    private void onFailure(TopicPartition name, TidemarkException failure) {
        final PartitionBackup partition = Objects.requireNonNull(partitions.get(name));
        partition.markBehind(String.valueOf(failure.getMessage()));
        if (failure instanceof AuthorizationException) {
            bounds.remove(partition);
        }
    }

    /** Without its group, a restored topic would delete what the other groups have consumed. */
    private boolean holdsRecords(GroupOffset at) {
        final PartitionBackup partition = point.partition(at.topicId(), at.partition());
        return partition != null && partition.deletesConsumed();
    }

    private Map<UUID, List<TopicBackup.Commit>> readCommits() {
        final Map<UUID, List<TopicBackup.Commit>> byId = new HashMap<>();
        point.topics().forEach(topic -> byId.put(topic.id(), new ArrayList<>()));
        // A group that is no longer listed was deleted, unless the request for its offsets is denied.
        final Set<String> names = new TreeSet<>(admin.listConsumerGroups());
        point.topics().stream()
                .flatMap(topic -> topic.commits().stream().map(TopicBackup.Commit::group))
                .filter(group -> !names.contains(group))
                .forEach(names::add);
        final List<String> all = List.copyOf(names);
        final long bytesMax = Runtime.getRuntime().maxMemory() / HEAP_PART;
        long bytes = 0;
        for (int from = 0; from < all.size(); from += GROUPS_AT_ONCE) {
            final List<String> groups = all.subList(from, Math.min(all.size(), from + GROUPS_AT_ONCE));
            final Map<String, List<GroupOffset>> offsets = leaders.offsetsOf(groups);
            for (String group : groups) {
                if (!offsets.containsKey(group)) {
                    deniedGroups.add(group);
                }
                for (GroupOffset at : offsets.getOrDefault(group, List.of())) {
                    final List<TopicBackup.Commit> commits = byId.get(at.topicId());
                    if (at.partition() < 0) {
                        // The principal may not describe the topic, which keeps its former offsets.
                        byId.remove(at.topicId());
                    } else if (commits != null && (at.offset() >= 0 || holdsRecords(at))) {
                        commits.add(new TopicBackup.Commit(group, at.partition(), at.offset(), at.metadata()));
                        bytes += COMMIT_BYTES + at.metadata().length();
                    }
                }
            }
            if (bytes > bytesMax) {
                throw new IllegalStateException("the groups' offsets need more than a sixteenth of the heap: maxBytes="
                        + bytesMax + "; give the backup's JVM a larger heap, or delete unused groups");
            }
        }
        hidden.keySet().forEach(topic -> byId.remove(topic.id()));
        byId.forEach((id, commits) -> Objects.requireNonNull(point.topic(id)).commits().stream()
                .filter(commit -> deniedGroups.contains(commit.group()))
                .forEach(commits::add));
        return byId;
    }
}
