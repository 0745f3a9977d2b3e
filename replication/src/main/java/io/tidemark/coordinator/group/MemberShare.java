package io.tidemark.coordinator.group;

import io.tidemark.log.TopicPartition;
import io.tidemark.wire.ConsumerProtocol;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.MemberDetails;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;

/** A member's progress in an incremental group. Its partitions are in {@link Ownership}. */
final class MemberShare {
    /** Changes when a static member restarts. */
    Member member;
    /** The protocol with which a classic member has joined. Empty for a member of the consumer protocol. */
    String classicProtocol;
    /** Whether a static member has stopped. It keeps its partitions for one session. */
    boolean isAway;

    /** A heartbeat with a lower epoch was overtaken by a later request. */
    int oldestEpoch;

    // The other fields are not stored.

    /** Whether the member has sent its current epoch, and so knows its assignment. */
    boolean isInformed;
    /** Whether the log lacks the member's subscription. */
    boolean isUnstored;

    Status status = Status.SETTLED;
    /** When the member is removed because it delays the group. */
    long deadlineMs = Long.MAX_VALUE;

    /** The matches of a member that has found a new topic with the same pattern. They count for targets only. */
    private byte[] expected = Member.NO_BYTES;

    private int heartbeatsSinceExpected;

    /** What separates a member from its target. A later constant takes precedence. */
    enum Status {
        SETTLED,
        /** A partition that it should get or has dropped is not free yet. */
        WAITING,
        /** It must give a partition up, or can take one. */
        DUE
    }

    MemberShare(Member member, String classicProtocol) {
        this.member = member;
        this.classicProtocol = classicProtocol;
    }

    void onJoined(Member joined, String protocol) {
        member = joined;
        classicProtocol = protocol;
        oldestEpoch = joined.epoch;
        isAway = false;
        isInformed = false;
        deadlineMs = Long.MAX_VALUE;
        expected = Member.NO_BYTES;
    }

    void expect(byte[] matches) {
        expected = matches;
        heartbeatsSinceExpected = 0;
    }

    /**
     * Takes a heartbeat, and returns whether it shows which expected topics the member may read. The Kafka port sends
     * new matches right after the reply to a heartbeat, so the second one does.
     */
    boolean endExpectation(boolean hasNewSubscription) {
        if (expected.length == 0 || (++heartbeatsSinceExpected < 2 && !hasNewSubscription)) {
            return false;
        }
        expected = Member.NO_BYTES;
        return true;
    }

    /** Returns whether the member waits for a reply that may grant it its targets. */
    boolean canTake() {
        return member.isWaiting() && expected.length == 0;
    }

    boolean isClassic() {
        return !classicProtocol.isEmpty();
    }

    /** Starts, continues or ends the member's rebalance timeout. */
    void setAwaited(boolean isAwaited, long nowMs) {
        deadlineMs = isAwaited ? Math.min(deadlineMs, nowMs + member.rebalanceTimeoutMs()) : Long.MAX_VALUE;
    }

    void raise(Status least) {
        if (least.compareTo(status) > 0) {
            status = least;
        }
    }

    String text(String part) {
        return new String(member.subscription(part), StandardCharsets.UTF_8);
    }

    /** Returns the encoded lists of the topics in which the member can have targets. */
    List<byte[]> topicLists() {
        return Stream.concat(
                        Subscriptions.topicLists(member.join).stream().map(GroupRequest.Entry::content),
                        Stream.of(expected))
                .toList();
    }

    GroupReply.Member describe(List<TopicPartition> target) {
        byte[] names = member.subscription(isClassic() ? classicProtocol : GroupRequest.Reconcile.NAMES);
        MemberDetails details = new MemberDetails(
                ConsumerProtocol.decodeSubscription(names),
                text(GroupRequest.Reconcile.PATTERN),
                text(GroupRequest.Reconcile.RACK),
                isAway ? GroupRequest.Reconcile.AWAY : member.epoch,
                isClassic(),
                target);
        return member.describeWith(details.encode());
    }
}
