package io.tidemark.image;

import io.tidemark.partition.PartitionId;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.sbe.GroupSizeEncodingDecoder;
import io.tidemark.wire.sbe.StorageReplyDecoder;
import io.tidemark.wire.sbe.StorageReplyEncoder;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Predicate;

/**
 * What one broker stores: the content of a StorageReply.
 *
 * @param logBytes the size of all its logs, including those that {@code sizes} leaves out
 * @param retentionMs its default for topics; {@link Long#MAX_VALUE} for no limit, as for {@code retentionBytes}
 * @param kafkaAddress empty if it has no Kafka port
 * @param sizes the size of each open replica
 */
public record StorageReport(
        long logBytes,
        Disk disk,
        long retentionMs,
        long retentionBytes,
        String kafkaAddress,
        Map<PartitionId, Long> sizes) {
    public static final int SINCE_VERSION = 7;
    public static final StorageReport NONE = new StorageReport(0, Disk.UNKNOWN, 0, 0, "", Map.of());

    /**
     * The file system of the data directory, as {@code df} shows it: space that is reserved for root is neither used
     * nor free. All figures are 0 if the operating system does not report them.
     */
    public record Disk(long usedBytes, long freeBytes, long capacityBytes) {
        public static final Disk UNKNOWN = new Disk(0, 0, 0);

        public boolean isKnown() {
            return capacityBytes > 0;
        }
    }

    /** Encodes the reply, with the sizes of the visible replicas that fit into one message. */
    public void encode(MessageWriter writer, long correlationId, ErrorCode code, Predicate<PartitionId> isVisible) {
        List<Map.Entry<PartitionId, Long>> visible = sizes.entrySet().stream()
                .filter(replica -> isVisible.test(replica.getKey()))
                .limit(GroupSizeEncodingDecoder.numInGroupMaxValue())
                .toList();
        StorageReplyEncoder reply = writer.storageReply()
                .correlationId(correlationId)
                .code(code.code())
                .logBytes(logBytes)
                .usedBytes(disk.usedBytes)
                .freeBytes(disk.freeBytes)
                .capacityBytes(disk.capacityBytes)
                .retentionMs(retentionMs)
                .retentionBytes(retentionBytes);
        StorageReplyEncoder.ReplicasEncoder replicas = reply.replicasCount(visible.size());
        for (Map.Entry<PartitionId, Long> replica : visible) {
            UUID topicId = replica.getKey().topicId();
            replicas.next()
                    .topicIdHigh(topicId.getMostSignificantBits())
                    .topicIdLow(topicId.getLeastSignificantBits())
                    .partition(replica.getKey().partition())
                    .sizeBytes(replica.getValue());
        }
        reply.kafkaAddress(kafkaAddress);
    }

    public static StorageReport decode(StorageReplyDecoder reply) {
        Map<PartitionId, Long> sizes = new HashMap<>();
        for (StorageReplyDecoder.ReplicasDecoder replica : reply.replicas()) {
            UUID topicId = new UUID(replica.topicIdHigh(), replica.topicIdLow());
            sizes.put(new PartitionId(topicId, replica.partition()), replica.sizeBytes());
        }
        return new StorageReport(
                reply.logBytes(),
                new Disk(reply.usedBytes(), reply.freeBytes(), reply.capacityBytes()),
                reply.retentionMs(),
                reply.retentionBytes(),
                reply.kafkaAddress(),
                Collections.unmodifiableMap(sizes));
    }
}
