package io.tidemark.client.internal.producer;

import io.tidemark.client.PartitionDescription;
import io.tidemark.client.Partitioner;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.internal.agent.MetadataSnapshot;
import io.tidemark.log.BatchBuilder;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/** One producer's partition queues for a topic, and the partitioner that selects among them. Thread-safe. */
final class TopicQueues {
    private record Choice(MetadataSnapshot view, int partitionCount, List<Integer> withLeader) {}

    /** The fractional bits of {@link #turn}. */
    private static final int TURN_BITS = 24;

    private static final long WHOLE_TURN = 1L << TURN_BITS;

    /** A small buffer holds at least so many long turns, so that several partitions are served at once. */
    private static final int TURNS_PER_BUFFER_MIN = 8;

    private final String topic;
    private final BatchPool pool;
    private final long deliveryTimeoutNs;
    private final TopicBacklog backlog;
    /** Counts turns in fixed point. A record takes a whole turn, or under a backlog its share of a batch. */
    private final AtomicLong turn;

    private final long turnPerByte;
    /** Replaced as a whole; no element changes after the array is published. */
    private volatile PartitionQueue[] queues = {};

    private volatile @Nullable Choice choice;

    /** The seed selects the first partition for records without a key, so that short-lived producers use them all. */
    TopicQueues(String topic, BatchPool pool, long deliveryTimeoutNs, long seed) {
        this.turn = new AtomicLong(new SplittableRandom(seed).nextInt(1 << 20) * WHOLE_TURN);
        final long turnBytes = Math.min(pool.sizes().batchBytes(), pool.sizes().bufferBytes() / TURNS_PER_BUFFER_MIN);
        this.turnPerByte = WHOLE_TURN / Math.max(1, turnBytes) + 1;
        this.backlog = new TopicBacklog(pool);
        this.topic = topic;
        this.pool = pool;
        this.deliveryTimeoutNs = deliveryTimeoutNs;
    }

    /** The queue of the partition that a key with this {@link Murmur2} hash selects. */
    PartitionQueue byKeyHash(MetadataSnapshot view, int hash) {
        final int count = withPartitions(view).partitionCount;
        return queue(Murmur2.partition(hash, count));
    }

    /** The queue that the application's partitioner selects for a key, which is an array or a buffer. */
    PartitionQueue byPartitioner(MetadataSnapshot view, Partitioner partitioner, @Nullable Object key) {
        final int count = withPartitions(view).partitionCount;
        final int partition;
        if (key == null || key instanceof byte[]) {
            partition = partitioner.partition(topic, (byte[]) key, count);
        } else if (key instanceof ByteBuffer buffer) {
            partition = partitioner.partitionBuffer(topic, buffer, count);
        } else {
            partition = partitioner.partitionBuffer(topic, (DirectBuffer) key, count);
        }
        if (partition < 0 || partition >= count) {
            throw new IllegalArgumentException("the partitioner failed, " + noSuchPartition(topic, partition, count));
        }
        return queue(partition);
    }

    /**
     * Returns the queue whose turn it is, among the partitions that have a leader, or among all if none has. A long
     * turn is measured in bytes: if it lasted until its batch is sent, slow partitions would get the most records.
     */
    PartitionQueue next(MetadataSnapshot view, int contentBytes) {
        final Choice known = withPartitions(view);
        if (known.partitionCount == 1) {
            return queue(0);
        }
        final long step = backlog.needsLongTurns()
                ? Math.min(WHOLE_TURN, BatchBuilder.sizeBound(0, contentBytes) * turnPerByte)
                : WHOLE_TURN;
        final long position = turn.addAndGet(step);
        PartitionQueue queue = queueAt(known, position);
        final boolean beginsTurn = (position & (WHOLE_TURN - 1)) < step;
        if (beginsTurn) {
            final int count = known.withLeader.isEmpty() ? known.partitionCount : known.withLeader.size();
            for (int skipped = 0; skipped < count && backlog.isLagging(queue, count); skipped++) {
                queue = queueAt(known, turn.addAndGet(WHOLE_TURN));
            }
        }
        return queue;
    }

    private PartitionQueue queueAt(Choice known, long position) {
        final int number = (int) (position >>> TURN_BITS) & Integer.MAX_VALUE;
        final int led = known.withLeader.size();
        return queue(
                led == 0 || led == known.partitionCount
                        ? number % known.partitionCount
                        : known.withLeader.get(number % led));
    }

    /**
     * Returns the queue of a given partition.
     *
     * @throws IllegalArgumentException if the topic has no such partition
     */
    PartitionQueue explicit(MetadataSnapshot view, int partition) {
        final int count = choice(view).partitionCount;
        if (partition < 0 || partition >= count) {
            throw new IllegalArgumentException(noSuchPartition(topic, partition, count));
        }
        return queue(partition);
    }

    int partitionCount(MetadataSnapshot view) {
        return choice(view).partitionCount;
    }

    static String noSuchPartition(String topic, int partition, int count) {
        return "no such partition: topic=" + topic + ", partition=" + partition + ", partitionCount=" + count
                + "; the record was not sent";
    }

    private Choice withPartitions(MetadataSnapshot view) {
        final Choice known = choice(view);
        if (known.partitionCount == 0) {
            throw new IllegalArgumentException(
                    "topic without partitions: topic=" + topic + ", partitionCount=0; the record was not sent");
        }
        return known;
    }

    private Choice choice(MetadataSnapshot view) {
        final Choice known = choice;
        return known != null && known.view == view ? known : updateChoice(view);
    }

    private Choice updateChoice(MetadataSnapshot view) {
        final TopicDescription description = view.topic(topic);
        final int count = description == null ? 0 : description.partitions().size();
        final List<Integer> withLeader = description == null
                ? List.of()
                : description.partitions().stream()
                        .filter(partition -> view.address(partition.leader()) != null)
                        .map(PartitionDescription::partition)
                        .toList();
        if (description != null) {
            backlog.batchBytesMax = TopicBatchLimit.fillBytes(description);
        }
        final Choice fresh = new Choice(view, count, withLeader);
        choice = fresh;
        return fresh;
    }

    private PartitionQueue queue(int partition) {
        final PartitionQueue[] known = queues;
        return partition < known.length ? known[partition] : grow(partition + 1);
    }

    /** Synchronized so that each partition gets exactly one queue. Runs once per partition. */
    private synchronized PartitionQueue grow(int count) {
        if (count > queues.length) {
            final PartitionQueue[] grown = Arrays.copyOf(queues, count);
            for (int i = queues.length; i < count; i++) {
                grown[i] = new PartitionQueue(topic, i, pool, backlog, deliveryTimeoutNs);
            }
            queues = grown;
        }
        return queues[count - 1];
    }

    /** Adds the queues that may have incomplete sends. */
    void addBusyTo(Collection<PartitionQueue> busy) {
        for (PartitionQueue queue : queues) {
            if (!queue.isIdle()) {
                busy.add(queue);
            }
        }
    }

    static List<PartitionQueue> allOf(Collection<TopicQueues> topics) {
        final List<PartitionQueue> all = new ArrayList<>();
        topics.forEach(topic -> Collections.addAll(all, topic.queues));
        return all;
    }
}
