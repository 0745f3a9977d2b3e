package io.tidemark.client.internal.consumer;

import io.tidemark.log.TopicPartition;
import io.tidemark.wire.ConsumerProtocol;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ToIntFunction;

/** Kafka's range assignment: each topic is split into consecutive ranges, one for each member that subscribes to it. */
final class RangeAssignor {
    static final String NAME = "range";

    /** Static members sort by instance id, so that they keep their ranges when their member ids change. */
    private static final Comparator<GroupReply.Member> ORDER = Comparator.comparing(
                    (GroupReply.Member member) -> member.instanceId().isEmpty())
            .thenComparing(GroupReply.Member::instanceId)
            .thenComparing(GroupReply.Member::memberId);

    private RangeAssignor() {}

    static List<GroupRequest.Entry> assign(List<GroupReply.Member> members, ToIntFunction<String> partitionCounts) {
        final Map<String, List<TopicPartition>> byMember = new LinkedHashMap<>();
        final Map<String, List<List<TopicPartition>>> subscribers = new TreeMap<>();
        for (GroupReply.Member member : members.stream().sorted(ORDER).toList()) {
            final List<TopicPartition> share = new ArrayList<>();
            byMember.put(member.memberId(), share);
            for (String topic : ConsumerProtocol.decodeSubscription(member.subscription())) {
                subscribers.computeIfAbsent(topic, key -> new ArrayList<>()).add(share);
            }
        }
        subscribers.forEach((topic, shares) -> {
            final int count = partitionCounts.applyAsInt(topic);
            int next = 0;
            for (int i = 0; i < shares.size(); i++) {
                final int end = next + count / shares.size() + (i < count % shares.size() ? 1 : 0);
                while (next < end) {
                    shares.get(i).add(new TopicPartition(topic, next++));
                }
            }
        });
        return byMember.entrySet().stream()
                .map(share ->
                        new GroupRequest.Entry(share.getKey(), ConsumerProtocol.encodeAssignment(share.getValue())))
                .toList();
    }
}
