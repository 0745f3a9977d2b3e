package io.tidemark.client;

import io.tidemark.log.TopicPartition;
import java.util.List;
import java.util.Map;

/**
 * A consumer group as its coordinator reports it.
 *
 * @param groupId the group id
 * @param state {@code Empty}, {@code PreparingRebalance}, {@code CompletingRebalance} or {@code Stable}
 * @param generation a number that increases with each rebalance
 * @param coordinator the id of the coordinating broker
 * @param members the current members
 * @param offsets the committed offsets of existing topics
 */
public record ConsumerGroupDescription(
        String groupId,
        String state,
        int generation,
        int coordinator,
        List<MemberDescription> members,
        Map<TopicPartition, OffsetAndMetadata> offsets) {}
