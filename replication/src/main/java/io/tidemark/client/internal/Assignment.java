package io.tidemark.client.internal;

import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.log.TopicPartition;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The partitions of a consumer. Passes every change on to the fetcher. Consumer thread only. */
final class Assignment {
    private final ClientAgent agent;
    private final Fetcher fetcher;
    private final long start;
    private Map<TopicPartition, AssignedPartition> partitions = Map.of();

    Assignment(ConsumerConfig config, ClientAgent agent, Fetcher fetcher) {
        this.agent = agent;
        this.fetcher = fetcher;
        this.start = config.groupId() != null
                ? AssignedPartition.COMMITTED
                : AssignedPartition.startOf(config.autoOffsetReset());
    }

    void replace(Collection<TopicPartition> wanted) {
        final Map<TopicPartition, AssignedPartition> next = new LinkedHashMap<>();
        for (TopicPartition name : wanted) {
            final AssignedPartition known = partitions.get(name);
            next.put(name, known != null ? known : new AssignedPartition(name.topic(), name.partition(), start));
        }
        partitions.forEach((name, partition) -> {
            if (!next.containsKey(name)) {
                // The new generation discards its chunks and its failure.
                partition.seek(AssignedPartition.NO_POSITION);
            }
        });
        partitions = next;
        final List<AssignedPartition> replacement = List.copyOf(next.values());
        agent.execute(() -> fetcher.assign(replacement));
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

    void seek(AssignedPartition partition, long offset) {
        seek(partition, offset, FetchedEpochs.NO_EPOCH);
    }

    /** {@code epoch} is the leader epoch of the record before the offset. */
    void seek(AssignedPartition partition, long offset, int epoch) {
        final int generation = partition.seek(offset);
        partition.advance(offset, epoch);
        agent.execute(() -> {
            partition.fetchFrom(generation, offset);
            partition.fetchedEpochs().add(epoch, offset);
        });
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
