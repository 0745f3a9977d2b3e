package io.tidemark.client.internal.admin;

import io.tidemark.client.ConsumerGroupDescription;
import io.tidemark.log.TopicPartition;
import io.tidemark.wire.ConsumerProtocol;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.MemberDetails;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * A group's description, and how its partitions are assigned.
 *
 * @param isIncremental whether the coordinator assigns, instead of the group's leader
 * @param assignor empty until the members have agreed on one
 * @param reason why the coordinator does not assign; may be empty
 * @param moving the member that each moving partition goes to, which only a coordinator that assigns knows
 */
public record GroupDetails(
        ConsumerGroupDescription description,
        boolean isIncremental,
        String assignor,
        String reason,
        Map<TopicPartition, String> moving) {

    static GroupDetails of(ConsumerGroupDescription description, GroupReply reply) {
        final Map<TopicPartition, String> moving = new HashMap<>();
        if (reply.hasMemberDetails()) {
            for (GroupReply.Member member : reply.members()) {
                final Set<TopicPartition> assigned =
                        new HashSet<>(ConsumerProtocol.decodeAssignment(member.assignment()));
                MemberDetails.decode(member.subscription()).target().stream()
                        .filter(name -> !assigned.contains(name))
                        .forEach(name -> moving.put(name, member.memberId()));
            }
        }
        return new GroupDetails(
                description, reply.hasMemberDetails(), reply.group().protocol(), reply.message(), moving);
    }
}
