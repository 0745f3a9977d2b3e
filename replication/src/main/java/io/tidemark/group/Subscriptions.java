package io.tidemark.group;

import io.tidemark.log.TopicPartition;
import io.tidemark.wire.GroupRequest;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;

/** Interprets the subscriptions and assignments of members that use the consumer protocol. */
final class Subscriptions {
    private Subscriptions() {}

    /** Tests whether a member subscribes to a topic or still has a partition of it. Malformed bytes match any topic. */
    static Predicate<String> readBy(Collection<Member> members) {
        Set<String> topics = new HashSet<>();
        try {
            for (Member member : members) {
                for (GroupRequest.Entry protocol : member.join.protocols()) {
                    topics.addAll(ConsumerProtocol.decodeSubscriptionStrictly(protocol.content()));
                }
                ConsumerProtocol.decodeAssignment(member.assignment).forEach(name -> topics.add(name.topic()));
            }
        } catch (IllegalArgumentException malformed) {
            return topic -> true;
        }
        return topics::contains;
    }

    /** Returns whether a subscribed topic has partitions beyond the highest one that is assigned. */
    static boolean haveNewPartitions(
            Collection<Member> members, String protocol, ToIntFunction<String> partitionCounts) {
        Map<String, Integer> highest = new HashMap<>();
        try {
            for (Member member : members) {
                for (TopicPartition name : ConsumerProtocol.decodeAssignment(member.assignment)) {
                    highest.merge(name.topic(), name.partition(), Math::max);
                }
            }
        } catch (IllegalArgumentException malformed) {
            return false;
        }
        return members.stream()
                .flatMap(member -> ConsumerProtocol.decodeSubscription(member.subscription(protocol)).stream())
                .anyMatch(topic -> partitionCounts.applyAsInt(topic) - 1 > highest.getOrDefault(topic, -1));
    }
}
