package io.tidemark.migration;

import java.util.List;
import java.util.UUID;

/**
 * The result of a {@link MetadataRebuild}, or of its dry run.
 *
 * @param clusterId the id of the cluster
 * @param partitions the rebuilt partitions, ordered by topic and number
 * @param warnings what the operator should check, such as settings that could not be recovered
 * @param risks reasons why acknowledged records may be lost; any of them requires consent
 */
public record RebuildReport(String clusterId, List<Partition> partitions, List<String> warnings, List<String> risks) {
    /**
     * One rebuilt partition.
     *
     * @param topic the topic's name
     * @param topicId the topic's id
     * @param partition the partition's number
     * @param replicas the assigned brokers
     * @param isr the brokers with the most complete log, one of which must start before the partition has a leader;
     *     empty if there is no usable log, in which case the first replica that starts leads
     * @param endOffset the end offset of that log
     * @param isLossDeclared whether this rebuild declares that committed records may be lost
     */
    public record Partition(
            String topic,
            UUID topicId,
            int partition,
            List<Integer> replicas,
            List<Integer> isr,
            long endOffset,
            boolean isLossDeclared) {}
}
