package io.tidemark.coordinator.service;

import io.tidemark.metadata.SlowestGroup;
import io.tidemark.metadata.image.TopicConfig;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.partition.ConsumedDeletion;
import io.tidemark.partition.PartitionId;
import io.tidemark.pipeline.context.LaneService;
import io.tidemark.pipeline.context.LedReplica;
import io.tidemark.wire.GroupOffset;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The partitions that a lane leads of one topic with {@code retention.consumed.ms} (R43). Owned by the lane. */
final class ConsumedTopic {
    private static final class Partition {
        private final LedReplica replica;
        private final ConsumedDeletion deletion = new ConsumedDeletion();

        /** The end of the records that were old enough when the sample began. */
        private long agedBelow;

        /** The lowest offset of the groups in the sample so far. */
        private long consumedBelow;

        private long sentStart;

        Partition(LedReplica replica) {
            this.replica = replica;
        }
    }

    private final Map<Integer, Partition> led = new TreeMap<>();
    private TopicState topic;
    private SlowestGroup slowest = SlowestGroup.NONE;

    ConsumedTopic(TopicState topic) {
        this.topic = topic;
    }

    TopicState state() {
        return topic;
    }

    /** Follows the topic's settings, the leaderships and the ages of the records. Call it between samples. */
    void update(TopicState current, LaneService.LedReplicas replicas, long nowNs) {
        topic = current;
        led.values().removeIf(partition -> !partition.replica.isLeading());
        for (int number = 0; number < topic.partitions(); number++) {
            LedReplica replica =
                    led.containsKey(number) ? null : replicas.find(new PartitionId(topic.topicId(), number));
            if (replica != null && replica.isLeading()) {
                Partition partition = new Partition(replica);
                replica.reportReadsTo(partition.deletion);
                led.put(number, partition);
            }
        }
        long ageMs = topic.config().number(TopicConfig.RETENTION_CONSUMED_MS).orElseThrow();
        for (Partition partition : led.values()) {
            LedReplica replica = partition.replica;
            // Deleting a record of an open transaction would abort it.
            long end = replica.stableOffset();
            long seenBelow = partition.deletion.agedBelow(end, TimeUnit.MILLISECONDS.toNanos(ageMs), nowNs);
            partition.agedBelow = Math.min(end, Math.max(seenBelow, replica.agedBelow(ageMs)));
            long start = replica.partitionStartOffset();
            if (start != partition.sentStart) {
                partition.sentStart = start;
                replica.sendStartOffset();
            }
        }
    }

    /** Returns whether only the groups keep some records. */
    boolean hasAgedRecords() {
        return led.values().stream().anyMatch(partition -> partition.agedBelow > partition.replica.startOffset());
    }

    void beginSample() {
        slowest = SlowestGroup.NONE;
        for (Partition partition : led.values()) {
            partition.consumedBelow = partition.agedBelow;
            partition.deletion.beginSample();
        }
    }

    /** Takes a group of the topic, with its committed offsets by partition. */
    void onGroup(String group, Map<Integer, GroupOffset> offsets) {
        long held = 0;
        for (Map.Entry<Integer, Partition> entry : led.entrySet()) {
            Partition partition = entry.getValue();
            long offset = consumedBelow(partition.replica, offsets.get(entry.getKey()));
            partition.consumedBelow = Math.min(partition.consumedBelow, offset);
            held += Math.max(0, partition.agedBelow - Math.max(offset, partition.replica.startOffset()));
        }
        slowest = slowest.with(group, held);
    }

    /**
     * A group has committed offset 100 in epoch 4. A power failure ends the log at 60, and epoch 5 fills it up to 120.
     * The group has never seen the new records from 60 on, and finds that out when it next reads.
     */
    private static long consumedBelow(LedReplica replica, @Nullable GroupOffset committed) {
        if (committed == null || committed.offset() < 0 || !replica.isLeading()) {
            return 0;
        }
        return replica.hasRecordsBefore(committed.offset(), committed.leaderEpoch()) ? committed.offset() : 0;
    }

    /**
     * Deletes what the samples allow, and returns whether this one has found any such records.
     *
     * @param isValid whether the sample has every group, and the topic still has the settings with which it began
     */
    boolean endSample(boolean isValid) {
        boolean hasConsumed = false;
        for (Partition partition : led.values()) {
            LedReplica replica = partition.replica;
            // Another broker may have newer settings and records than a leader that is cut off or alone (R17a).
            boolean isCurrent = replica.isLeading() && replica.hasLease() && !replica.leadsAloneSinceRegistration();
            long consumedBelow = isValid && isCurrent && slowest.groups() > 0 ? partition.consumedBelow : 0;
            long deletableBelow = partition.deletion.endSample(consumedBelow);
            hasConsumed |= consumedBelow > replica.startOffset();
            if (deletableBelow > replica.startOffset()) {
                replica.deleteConsumed(deletableBelow);
            }
        }
        return hasConsumed;
    }

    /** Returns the result of the last sample, for the partitions of this lane. */
    SlowestGroup slowest() {
        return slowest;
    }

    /** The topic no longer has the setting. */
    void close() {
        led.values().stream()
                .filter(partition -> partition.replica.isLeading())
                .forEach(partition -> partition.replica.reportReadsTo(null));
    }
}
