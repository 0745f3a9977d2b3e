package io.tidemark.coordinator.group;

import io.tidemark.wire.ConsumerProtocol;
import io.tidemark.wire.GroupRequest;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Chooses among the protocols that classic members offer. For consumers, a protocol is an assignor. */
final class ClassicProtocols {
    /** The assignors that the coordinator's may replace. Others, such as Kafka Streams', have rules of their own. */
    static final List<String> STANDARD = List.of("range", "roundrobin", "sticky", "cooperative-sticky");

    private ClassicProtocols() {}

    /** Returns the protocols of a join that all members except its sender support. */
    static List<String> usable(GroupRequest.Join join, @Nullable Member sender, Collection<Member> members) {
        return join.protocols().stream()
                .map(GroupRequest.Entry::name)
                .filter(name -> members.stream()
                        .allMatch(member -> member.equals(sender)
                                || (join.protocolType().equals(member.join.protocolType()) && member.supports(name))))
                .toList();
    }

    static boolean isStandard(String protocolType, String protocol) {
        return protocolType.equals(ConsumerProtocol.TYPE) && STANDARD.contains(protocol);
    }

    /** Returns the protocols that all members support, in the first member's order of preference. */
    static List<String> common(Collection<Member> members) {
        return members.isEmpty() ? List.of() : usable(members.iterator().next().join, null, members);
    }

    /** Each member votes for the first common protocol in its list. */
    static String elect(Collection<Member> members) {
        List<String> common = common(members);
        Map<String, Integer> votes = new HashMap<>();
        for (Member member : members) {
            member.protocolNames().stream()
                    .filter(common::contains)
                    .findFirst()
                    .ifPresent(name -> votes.merge(name, 1, Integer::sum));
        }
        return common.stream()
                .max(Comparator.comparingInt(name -> votes.getOrDefault(name, 0)))
                .orElse("");
    }
}
