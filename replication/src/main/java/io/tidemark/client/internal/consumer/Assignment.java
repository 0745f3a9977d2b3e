package io.tidemark.client.internal.consumer;

import io.tidemark.client.ClientClosedException;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.RecordsLostException;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.internal.agent.ClientAgent;
import io.tidemark.log.TopicPartition;
import io.tidemark.wire.GroupOffset;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The partitions of a consumer. Passes every change on to the fetcher. Consumer thread only. */
final class Assignment {
    private final ClientAgent agent;
    private final Fetcher fetcher;
    private final ConsumerConfig config;
    private final Map<TopicPartition, SeenEpochs> seen = new HashMap<>();

    /** The assigned topics as they were when first assigned. The reset policy does not apply to later partitions. */
    private final Map<String, TopicDescription> initial = new HashMap<>();

    private Map<TopicPartition, AssignedPartition> partitions = Map.of();
    private @Nullable String wholeTopic;

    Assignment(ConsumerConfig config, ClientAgent agent, Fetcher fetcher) {
        this.agent = agent;
        this.fetcher = fetcher;
        this.config = config;
    }

    void replace(Collection<TopicPartition> wanted) {
        change(wanted);
        seen.keySet().retainAll(partitions.keySet());
        initial.keySet().retainAll(wanted.stream().map(TopicPartition::topic).collect(Collectors.toSet()));
    }

    /** Clears the assignment for a rebalance. What was seen is kept for the partitions that come back. */
    void revoke() {
        change(List.of());
        initial.clear();
    }

    /** Declares that the assignment is meant to be all partitions of this topic. */
    void coversTopic(String topic) {
        wholeTopic = topic;
    }

    /** Adds the new partitions of a topic that was assigned as a whole. */
    void followAddedPartitions() {
        final String topic = wholeTopic;
        final int count = topic == null ? 0 : agent.view().partitionCount(topic);
        if (topic != null && count > partitions.size()) {
            change(IntStream.range(0, count)
                    .mapToObj(number -> new TopicPartition(topic, number))
                    .toList());
            coversTopic(topic);
        }
    }

    private AssignedPartition create(TopicPartition name) {
        final TopicDescription now = agent.view().topic(name.topic());
        final TopicDescription first = now == null ? null : initial.putIfAbsent(name.topic(), now);
        final boolean isNew = now != null
                && first != null
                && (!first.topicId().equals(now.topicId())
                        || name.partition() >= first.partitions().size());
        return new AssignedPartition(
                name.topic(),
                name.partition(),
                isNew ? AssignedPartition.BEGINNING : AssignedPartition.startOf(config.autoOffsetReset()),
                config.groupId() != null,
                seen.computeIfAbsent(name, key -> new SeenEpochs()));
    }

    private void change(Collection<TopicPartition> wanted) {
        wholeTopic = null;
        final Map<TopicPartition, AssignedPartition> next = new LinkedHashMap<>();
        for (TopicPartition name : wanted) {
            final AssignedPartition known = partitions.get(name);
            next.put(name, known != null ? known : create(name));
        }
        final List<AssignedPartition> removed = new ArrayList<>();
        partitions.forEach((name, partition) -> {
            if (!next.containsKey(name)) {
                removed.add(partition);
            }
        });
        final List<AssignedPartition> replacement = List.copyOf(next.values());
        try {
            // First, so that an error changes the assignment on neither thread.
            agent.execute(() -> fetcher.assign(replacement));
        } catch (ClientClosedException e) {
            partitions = next;
            throw e;
        }
        partitions = next;
        for (int i = 0; i < removed.size(); i++) {
            // The new generation discards its chunks and its failure.
            removed.get(i).seek(AssignedPartition.NO_POSITION);
        }
    }

    /** Returns an immutable set. */
    Set<TopicPartition> names() {
        return Collections.unmodifiableSet(partitions.keySet());
    }

    Set<TopicPartition> paused() {
        final Set<TopicPartition> paused = new LinkedHashSet<>(partitions.keySet());
        paused.removeIf(name -> !get(name).isPaused());
        return Collections.unmodifiableSet(paused);
    }

    AssignedPartition get(TopicPartition name) {
        return get(name.topic(), name.partition());
    }

    AssignedPartition get(String topic, int partition) {
        final AssignedPartition known = topic != null && TopicPartition.isValidTopic(topic) && partition >= 0
                ? partitions.get(new TopicPartition(topic, partition))
                : null;
        if (known == null) {
            throw new IllegalStateException(
                    "partition not assigned: topic=" + topic + ", partition=" + partition + "; assign it first");
        }
        return known;
    }

    /** Checks all names first, so that a failed call changes nothing. */
    List<AssignedPartition> getAll(Collection<TopicPartition> names) {
        return names.stream().map(this::get).toList();
    }

    /** Returns what was read from a partition, or null if it is not assigned. */
    @Nullable
    SeenEpochs seen(TopicPartition name) {
        final AssignedPartition partition = partitions.get(name);
        if (partition == null) {
            return null;
        }
        // Applies a start offset that was resolved meanwhile.
        partition.position();
        return partition.seen();
    }

    void seek(AssignedPartition partition, long offset) {
        seek(partition, offset, FetchedEpochs.NO_EPOCH, true);
    }

    /** Discards what was fetched after the position, and fetches it again. */
    void retry(AssignedPartition partition) {
        seek(partition, partition.position(), partition.epoch(), false);
    }

    /**
     * Seeks within the log that was read so far, unless a poll has reported that it changed. Offset 0 and the
     * placeholders are valid in any log.
     *
     * @param epoch the leader epoch of the record before the offset, or -1
     * @param resetsCheck false for a reader that only continues, and so still needs the tombstones of earlier records
     */
    void seek(AssignedPartition partition, long offset, int epoch, boolean resetsCheck) {
        partition.position();
        final boolean recreated = forgetReportedChange(partition);
        final SeenEpochs known = partition.seen();
        known.add(epoch, offset - 1, offset);
        final UUID topicId = offset <= 0 ? null : known.topicId();
        move(partition, offset, topicId, topicId != null || offset <= 0 || recreated, resetsCheck);
    }

    /** Seeks to an offset that was just looked up in this topic. */
    void seek(AssignedPartition partition, long offset, UUID topicId) {
        partition.seen().useTopic(topicId);
        partition.seen().truncate(0);
        move(partition, offset, topicId, true, true);
    }

    /** Seeks to a position that an earlier reader has stored, and continues its check for missed tombstones. */
    void resume(AssignedPartition partition, UUID topicId, long offset, int epoch, long safeBelow) {
        partition.seen().useTopic(topicId);
        partition.seen().truncate(0);
        partition.seen().add(epoch, offset - 1, offset);
        // Stopped, so that no read changes the check before the seek applies.
        agent.execute(() -> {
            partition.fetch.stop();
            partition.fetch.tombstones.reset(safeBelow);
        });
        move(partition, offset, topicId, true, false);
    }

    /** Discards what was fetched from this topic, and fetches it again. */
    void refetch(AssignedPartition partition, @Nullable UUID topicId) {
        final long offset = partition.position();
        partition.seen().useTopic(topicId);
        partition.seen().add(partition.epoch(), offset - 1, offset);
        move(partition, offset, topicId, true, false);
    }

    /** Returns whether the change is a recreation of the topic. */
    private static boolean forgetReportedChange(AssignedPartition partition) {
        if (partition.failure() instanceof RecordsLostException lost) {
            partition.seen().truncate(lost.fromOffset());
            if (!lost.isSalvaged()) {
                // A consumer that began at a committed offset has not seen that record, and its commits need the epoch.
                partition.seen().add(partition.fetch.epochs.beforeLoss, lost.fromOffset() - 1, lost.fromOffset());
            }
            partition.reportedLossEnd(lost.toOffset());
        } else {
            partition.reportedLossEnd(-1);
        }
        final boolean recreated = FetchFailures.isOtherTopic(partition.failure());
        if (recreated) {
            partition.seen().truncate(0);
            partition.seen().useTopic(null);
        }
        return recreated;
    }

    private void move(
            AssignedPartition partition, long offset, @Nullable UUID topicId, boolean setsTopic, boolean resetsCheck) {
        final List<SeenEpochs.Range> before = partition.seen().before(offset);
        final int epoch = partition.seen().epochBefore(offset);
        final int generation = partition.newGeneration();
        // First, because it allocates. Without the command, every later chunk would be stale.
        agent.execute(() -> {
            fetcher.restart(partition, generation, offset, before);
            if (resetsCheck) {
                partition.fetch.tombstones.reset(GroupOffset.UNCHECKED);
            }
            if (setsTopic) {
                partition.fetch.topicId(topicId);
            }
        });
        partition.seek(offset, generation);
        partition.advance(offset, epoch);
    }

    /** Returns the partitions that were moved to their log start, whose offset is not known yet. */
    List<TopicPartition> rewinding() {
        final List<TopicPartition> names = new ArrayList<>(partitions.keySet());
        names.removeIf(name -> get(name).position() != AssignedPartition.BEGINNING);
        return names;
    }

    /** Returns the offset after the last delivered record of each partition that has not been moved back before all. */
    Map<TopicPartition, Long> delivered() {
        final Map<TopicPartition, Long> ends = new HashMap<>();
        partitions.forEach((name, partition) -> {
            if (partition.deliveredTo() >= 0) {
                ends.put(name, partition.deliveredTo());
            }
        });
        return ends;
    }

    /** Returns the positions that are known. */
    Map<TopicPartition, OffsetAndMetadata> positions() {
        final Map<TopicPartition, OffsetAndMetadata> positions = new LinkedHashMap<>();
        partitions.forEach((name, partition) -> {
            if (partition.position() >= 0) {
                positions.put(name, new OffsetAndMetadata(partition.position(), partition.epoch(), ""));
            }
        });
        return positions;
    }
}
