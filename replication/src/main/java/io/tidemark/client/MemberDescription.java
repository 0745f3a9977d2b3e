package io.tidemark.client;

import io.tidemark.log.TopicPartition;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A member of a consumer group.
 *
 * @param memberId the id that the coordinator assigned
 * @param groupInstanceId the id of a static member, otherwise null
 * @param assignment the member's partitions, which are reliable only while the group is stable
 */
public record MemberDescription(String memberId, @Nullable String groupInstanceId, List<TopicPartition> assignment) {}
