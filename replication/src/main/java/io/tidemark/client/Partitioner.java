package io.tidemark.client;

import java.nio.ByteBuffer;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Selects the partition of each record that names none. It runs on the sending threads, so it must be thread-safe. If
 * it throws, or returns a partition that does not exist, only that send fails.
 */
@FunctionalInterface
public interface Partitioner {
    /**
     * Selects a partition.
     *
     * @param topic the topic name
     * @param key the key, or null; must not be changed or kept
     * @param partitionCount the number of partitions, 1 or more
     * @return 0 to {@code partitionCount - 1}
     */
    int partition(String topic, byte @Nullable [] key, int partitionCount);

    /**
     * Selects the partition for {@code sendBuffer}. Copies the key to an array; override it to avoid the allocation.
     *
     * @param topic the topic name
     * @param key its remaining bytes; position and limit must not be changed
     * @param partitionCount the number of partitions, 1 or more
     * @return 0 to {@code partitionCount - 1}
     */
    default int partitionBuffer(String topic, ByteBuffer key, int partitionCount) {
        final byte[] bytes = new byte[key.remaining()];
        key.get(key.position(), bytes);
        return partition(topic, bytes, partitionCount);
    }

    /**
     * Selects the partition for {@code sendBuffer}. Copies the key to an array; override it to avoid the allocation.
     *
     * @param topic the topic name
     * @param key its bytes from index 0 to its capacity
     * @param partitionCount the number of partitions, 1 or more
     * @return 0 to {@code partitionCount - 1}
     */
    default int partitionBuffer(String topic, DirectBuffer key, int partitionCount) {
        final byte[] bytes = new byte[key.capacity()];
        key.getBytes(0, bytes);
        return partition(topic, bytes, partitionCount);
    }
}
