package io.tidemark.coordinator.group;

import io.tidemark.log.TopicPartition;
import io.tidemark.wire.ConsumerProtocol;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.RebalanceMark;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** A member of a group, with the request that it is waiting on. */
final class Member {
    static final byte[] NO_BYTES = new byte[0];

    final String id;
    /** The latest join, which has the member's timeouts and protocols. */
    GroupRequest.Join join;

    byte[] assignment;
    /** Replaces the group's generation while the group is incremental. */
    int epoch;

    private long joinBytes;
    private long sessionEndMs;
    /** A join while the group prepares a rebalance, or a sync while it completes one. */
    private @Nullable Consumer<GroupReply> waiting;

    Member(String id, GroupRequest.Join join, byte[] assignment) {
        this.id = id;
        this.join = join;
        this.assignment = assignment;
    }

    void assign(List<TopicPartition> partitions) {
        assignment = ConsumerProtocol.encodeAssignment(partitions);
    }

    void rejoin(GroupRequest.Join latest) {
        join = latest;
        joinBytes = 0;
    }

    /** Returns the estimated size without the assignment. */
    long joinBytes() {
        if (joinBytes == 0) {
            joinBytes = GroupLimits.bytes(join);
        }
        return joinBytes;
    }

    /** Returns a member to store in place of removed ones. A coordinator of any release expires it, and rebalances. */
    Member expiredCopy() {
        return new Member(
                "",
                new GroupRequest.Join(join.group(), "", "", "", 0, 0, join.protocolType(), join.protocols()),
                NO_BYTES);
    }

    int rebalanceTimeoutMs() {
        return join.rebalanceTimeoutMs() > 0 ? join.rebalanceTimeoutMs() : join.sessionTimeoutMs();
    }

    void renew(long nowMs) {
        sessionEndMs = nowMs + join.sessionTimeoutMs();
    }

    /** A session does not expire while the member waits for the coordinator. */
    long deadlineMs() {
        return isWaiting() ? Long.MAX_VALUE : sessionEndMs;
    }

    boolean isWaiting() {
        return waiting != null;
    }

    void await(Consumer<GroupReply> reply, long nowMs) {
        complete(GroupReply.of(ErrorCode.REBALANCE_IN_PROGRESS, "replaced by a later request: memberId=" + id), nowMs);
        waiting = reply;
    }

    /** Replies to the waiting request, if there is one. */
    void complete(GroupReply reply, long nowMs) {
        Consumer<GroupReply> request = waiting;
        if (request != null) {
            waiting = null;
            renew(nowMs);
            request.accept(reply);
        }
    }

    List<String> protocolNames() {
        return join.protocols().stream().map(GroupRequest.Entry::name).toList();
    }

    boolean supports(String protocol) {
        for (GroupRequest.Entry entry : join.protocols()) {
            if (entry.name().equals(protocol)) {
                return true;
            }
        }
        return false;
    }

    byte[] subscription(String protocol) {
        for (GroupRequest.Entry entry : join.protocols()) {
            if (entry.name().equals(protocol)) {
                return entry.content();
            }
        }
        return NO_BYTES;
    }

    /** Returns whether this is a classic member that lets the coordinator assign. */
    boolean allowsIncremental() {
        return RebalanceMark.INCREMENTAL.isIn(subscription(GroupRequest.Reconcile.RANGE));
    }

    /** Returns whether this member can be the reason why a stored group of classic members is incremental. */
    boolean hasMark() {
        return allowsIncremental() || RebalanceMark.WITHOUT_CALLBACKS.isIn(subscription(GroupRequest.Reconcile.RANGE));
    }

    boolean hasProtocols(List<GroupRequest.Entry> others) {
        return protocolNames()
                        .equals(others.stream().map(GroupRequest.Entry::name).toList())
                && IntStream.range(0, others.size())
                        .allMatch(i -> Arrays.equals(
                                others.get(i).content(), join.protocols().get(i).content()));
    }

    /**
     * Returns the part of a subscription that a restart must keep to avoid a rebalance. For Kafka's consumer format
     * that is the topic list, since the rest describes the previous assignment.
     */
    ByteBuffer subscribedTopics(String protocol) {
        ByteBuffer bytes = ByteBuffer.wrap(subscription(protocol));
        int end = Short.BYTES + Integer.BYTES;
        if (!join.protocolType().equals(ConsumerProtocol.TYPE) || bytes.limit() < end) {
            return bytes;
        }
        for (int left = bytes.getInt(Short.BYTES); left > 0; left--) {
            if (end + Short.BYTES > bytes.limit()) {
                return bytes;
            }
            end += Short.BYTES + bytes.getChar(end);
        }
        return bytes.position(Short.BYTES).limit(Math.min(end, bytes.limit()));
    }

    GroupReply.Member describe(String protocol) {
        return describeWith(subscription(protocol));
    }

    GroupReply.Member describeWith(byte[] subscription) {
        return new GroupReply.Member(id, join.instanceId(), join.clientId(), subscription, assignment);
    }
}
