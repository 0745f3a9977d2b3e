package io.tidemark.coordinator.group;

import io.tidemark.log.TopicPartition;
import io.tidemark.wire.ConsumerProtocol;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupOffset;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Predicate;

/** Interprets the subscriptions and assignments of members that are consumers. */
final class Subscriptions {
    private Subscriptions() {}

    /** Returns the topics that a member of either protocol subscribes to. */
    static Set<String> topicsOf(GroupRequest.Join join) {
        Set<String> topics = new TreeSet<>();
        topicLists(join).forEach(entry -> topics.addAll(ConsumerProtocol.decodeSubscription(entry.content())));
        return topics;
    }

    /** Most members have the same list, which is decoded once. */
    static Set<String> topicsOfAll(Collection<Member> members) {
        Set<byte[]> lists = new TreeSet<>(Arrays::compare);
        members.forEach(member -> topicLists(member.join).forEach(entry -> lists.add(entry.content())));
        Set<String> topics = new TreeSet<>();
        lists.forEach(list -> topics.addAll(ConsumerProtocol.decodeSubscription(list)));
        return topics;
    }

    static List<GroupRequest.Entry> topicLists(GroupRequest.Join join) {
        return join.protocols().stream()
                .filter(entry -> !GroupRequest.Reconcile.TEXTS.contains(entry.name()))
                .toList();
    }

    /** Lets a member use the array of another that has the same matches. A pattern can match many topics. */
    static void shareMatches(Member member, Collection<Member> members) {
        byte[] own = member.subscription(GroupRequest.Reconcile.MATCHES);
        members.stream()
                .filter(other -> other != member && own.length > 0)
                .map(other -> other.subscription(GroupRequest.Reconcile.MATCHES))
                .filter(matches -> Arrays.equals(matches, own))
                .findFirst()
                .ifPresent(matches -> member.join
                        .protocols()
                        .replaceAll(
                                part -> part.content() == own ? new GroupRequest.Entry(part.name(), matches) : part));
    }

    /** Returns the memory that {@link #shareMatches} has saved. */
    static long sharedBytes(Collection<Member> members) {
        Set<byte[]> seen = Collections.newSetFromMap(new IdentityHashMap<>());
        return members.stream()
                .map(member -> member.subscription(GroupRequest.Reconcile.MATCHES))
                .filter(matches -> !seen.add(matches))
                .mapToLong(matches -> matches.length)
                .sum();
    }

    /** Applies a heartbeat of the consumer protocol, which has only what has changed. */
    static GroupRequest.Join merge(GroupRequest.Join known, GroupRequest.Join sent) {
        Map<String, GroupRequest.Entry> parts = new TreeMap<>();
        known.protocols().forEach(part -> parts.put(part.name(), part));
        sent.protocols()
                .forEach(part -> parts.merge(
                        part.name(), part, (old, next) -> Arrays.equals(old.content(), next.content()) ? old : next));
        parts.values().removeIf(part -> part.content().length == 0);
        return new GroupRequest.Join(
                known.group(),
                known.memberId(),
                known.instanceId(),
                known.clientId(),
                sent.sessionTimeoutMs(),
                (sent.rebalanceTimeoutMs() > 0 ? sent : known).rebalanceTimeoutMs(),
                ConsumerProtocol.TYPE,
                new ArrayList<>(parts.values()));
    }

    /** A rejection has one of the offsets for each topic that the members read. */
    static GroupReply checkUnread(String group, Collection<Member> members, List<GroupOffset> wanted) {
        Predicate<String> isRead = readBy(members);
        Set<UUID> seen = new HashSet<>();
        List<GroupOffset> read = wanted.stream()
                .filter(offset -> isRead.test(offset.topic()) && seen.add(offset.topicId()))
                .toList();
        if (read.isEmpty()) {
            return GroupReply.OK;
        }
        return GroupReply.of(
                        ErrorCode.NON_EMPTY_GROUP,
                        "the group has members that read the topic: group=" + group + ", topic="
                                + GroupLimits.shorten(read.get(0).topic())
                                + "; unsubscribe or stop them first, and wait for the session timeout of any that"
                                + " crashed")
                .withOffsets(read);
    }

    /** Tests whether a member subscribes to a topic or still has a partition of it. Malformed bytes match any topic. */
    private static Predicate<String> readBy(Collection<Member> members) {
        Set<String> topics = new HashSet<>();
        try {
            for (Member member : members) {
                for (GroupRequest.Entry protocol : topicLists(member.join)) {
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
    static boolean haveNewPartitions(Collection<Member> members, String protocol, Function<String, TopicShape> shapes) {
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
                .anyMatch(topic -> shapes.apply(topic).partitions() - 1 > highest.getOrDefault(topic, -1));
    }
}
