package io.tidemark.client.internal.consumer;

import io.tidemark.client.AuthorizationException;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.agent.ClientAgent;
import io.tidemark.client.internal.agent.ClientTask;
import io.tidemark.client.internal.agent.GroupCall;
import io.tidemark.client.internal.agent.GroupRequests;
import io.tidemark.client.internal.support.AccessFailures;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.log.TopicPartition;
import io.tidemark.text.LogText;
import io.tidemark.wire.ConsumerProtocol;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.GroupRequest.Membership;
import io.tidemark.wire.RebalanceMark;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Joins a group and sends heartbeats. It never joins again by itself: it asks the consumer thread to release the
 * partitions, and that thread calls {@link #join}. Client thread only, except where noted.
 */
final class GroupMember {
    private static final Logger LOG = LoggerFactory.getLogger(GroupMember.class);
    private static final long WARN_NS = 10_000_000_000L;
    private static final long FAILURE_BACKOFF_NS = 500_000_000L;

    /** A message to the consumer thread about its join with this number. */
    sealed interface Event {
        int join();
    }

    /** The join has succeeded. */
    record Assigned(int join, Membership member, List<TopicPartition> partitions) implements Event {}

    /** The consumer must join again, and can still commit. */
    record Revoked(int join) implements Event {}

    /** The consumer is no longer a member. */
    record Lost(int join, @Nullable TidemarkException failure) implements Event {}

    /** The member reads its other topics, but has no right on one. */
    record Denied(int join, AuthorizationException failure) implements Event {}

    private enum State {
        OUTSIDE,
        /** Waits for earlier commits and for fresh metadata. */
        PREPARING,
        JOINING,
        /** The leader waits for the metadata of the other members' topics. */
        ASSIGNING,
        SYNCING,
        STABLE,
        /** Waits for the consumer thread to release its partitions. */
        REVOKING
    }

    private final ConsumerConfig config;
    private final GroupRequests requests;
    private final ChunkQueue chunks;
    private final WatchedTopics watched;
    private final GroupStarts starts;
    private final String instanceId;
    private final long heartbeatNs;
    private final long maxPollNs;
    private final Queue<Event> events = new ConcurrentLinkedQueue<>();
    private volatile long polledAtNs;

    private State state = State.OUTSIDE;
    private int join;
    private Set<String> topics = Set.of();
    private String memberId = "";
    private int generation = -1;
    private boolean mustCheckCoverage;
    private boolean isInStep;
    private boolean hasReportedDenial;
    private List<GroupReply.Member> members = List.of();
    private @Nullable GroupCall call;
    private long nowNs;
    private long heartbeatAtNs;
    private long joinAtNs;
    private long warnAtNs;
    private long reportDenialAtNs;

    GroupMember(
            ConsumerConfig config,
            ClientAgent.Context context,
            GroupRequests requests,
            GroupStarts starts,
            ChunkQueue chunks) {
        this.config = config;
        this.requests = requests;
        this.starts = starts;
        this.chunks = chunks;
        this.instanceId = Objects.requireNonNullElse(config.groupInstanceId(), "");
        this.heartbeatNs = Math.min(
                Deadlines.durationNs(config.heartbeatInterval()), Deadlines.durationNs(config.sessionTimeout()) / 3);
        this.maxPollNs = Deadlines.durationNs(config.maxPollInterval());
        this.nowNs = context.clock().nanoTime();
        this.joinAtNs = nowNs;
        this.watched = new WatchedTopics(context.metadata(), requests.group(), nowNs);
    }

    /** Consumer thread only. */
    @Nullable
    Event nextEvent() {
        return events.poll();
    }

    /** Consumer thread only. */
    boolean hasPendingLoss(int number) {
        return events.stream().anyMatch(event -> event instanceof Lost && event.join() == number);
    }

    /** Restarts the poll interval at this time, which is in the future while a poll waits. Consumer thread only. */
    void polledAt(long timeNs) {
        polledAtNs = timeNs;
    }

    void join(int number, Set<String> subscribed, RebalanceMark allowed) {
        join = number;
        watched.allow(allowed);
        hasReportedDenial &= subscribed.equals(topics);
        topics = subscribed;
        warnAtNs = Deadlines.after(nowNs, WARN_NS);
        prepare();
    }

    private void prepare() {
        cancelCall();
        watched.refresh(topics);
        state = State.PREPARING;
    }

    /** Leaves the group after the queued commits. */
    void leave() {
        if (!memberId.isEmpty()) {
            // If this fails, the session expires.
            requests.enqueue(new GroupRequest.Leave(requests.group(), memberId, instanceId), (reply, failure) -> {});
        }
        memberId = "";
        stop();
    }

    /** Stops the heartbeats without leaving. */
    void stop() {
        cancelCall();
        state = State.OUTSIDE;
    }

    private void cancelCall() {
        if (call != null) {
            call.result().cancel(false);
            call = null;
        }
    }

    /** Returns how long the client thread may park. */
    long idleNs() {
        if (isAssigned() && call == null) {
            return Math.min(
                    Deadlines.left(nowNs, heartbeatAtNs),
                    Math.max(ClientTask.TICK_NS, maxPollNs - Math.max(0, nowNs - polledAtNs)));
        }
        return state == State.OUTSIDE ? Deadlines.FOREVER_NS : ClientTask.TICK_NS;
    }

    private boolean isAssigned() {
        return state == State.STABLE || state == State.REVOKING;
    }

    void tick(long now) {
        nowNs = now;
        if (isInStep && !topics.isEmpty()) {
            // The previous step ran out of memory and may have dropped a reply. The next poll joins again.
            leave();
            publish(new Lost(join, null));
        }
        isInStep = true;
        step(now);
        isInStep = false;
    }

    private void step(long now) {
        if (call != null && call.result().isDone()) {
            final GroupReply reply = GroupRequests.replyOf(call.result());
            call = null;
            onReply(reply);
        }
        if (state == State.PREPARING && watched.isFresh() && requests.isIdle() && Deadlines.passed(now, joinAtNs)) {
            watched.setAsideDenied();
            if (watched.readable().isEmpty()) {
                leaveForDenial(topics);
            } else if (starts.prepare(watched.readable())) {
                sendJoin();
            }
        } else if (state == State.ASSIGNING && watched.isFresh()) {
            watched.remember();
            sendSync(RangeAssignor.assign(members, watched::partitionCount));
        } else if (isAssigned()) {
            keepMembership();
        }
        if (state != State.OUTSIDE && Deadlines.passed(now, warnAtNs)) {
            warnAtNs = Deadlines.after(now, WARN_NS);
            if (call != null || !isAssigned()) {
                LOG.warn(
                        "the consumer is waiting for its group: group={}, state={}; check that brokers"
                                + " are running and that all members poll",
                        LogText.escape(requests.group()),
                        state);
            }
        }
    }

    /** Returns whether one of these topics is denied, in which case the member has left. */
    private boolean leaveForDenial(Collection<String> names) {
        final AuthorizationException denial = watched.denial(names);
        if (denial != null) {
            leave();
            fail(denial);
        }
        return denial != null;
    }

    private void sendJoin() {
        final byte[] subscription = watched.subscription();
        state = State.JOINING;
        call = requests.start(
                new GroupRequest.Join(
                        requests.group(),
                        memberId,
                        instanceId,
                        "tidemark",
                        millis(config.sessionTimeout()),
                        millis(config.maxPollInterval()),
                        ConsumerProtocol.TYPE,
                        List.of(new GroupRequest.Entry(RangeAssignor.NAME, subscription))),
                maxPollNs);
    }

    private static int millis(Duration duration) {
        return (int) Math.min(Integer.MAX_VALUE, TimeUnit.MILLISECONDS.convert(duration));
    }

    private void sendSync(List<GroupRequest.Entry> assignments) {
        state = State.SYNCING;
        call = requests.start(new GroupRequest.Sync(requests.group(), membership(), assignments), maxPollNs);
    }

    private Membership membership() {
        return new Membership(memberId, instanceId, generation);
    }

    private void keepMembership() {
        if (nowNs - polledAtNs > maxPollNs) {
            LOG.warn(
                    "the consumer left its group because it did not poll in time: group={},"
                            + " maxPollInterval={}; raise that or lower maxPollRecords",
                    LogText.escape(requests.group()),
                    config.maxPollInterval());
            leave();
            publish(new Lost(join, null));
            return;
        }
        starts.markMissingTopics(nowNs);
        reportDenial();
        if (watched.hasChanged(nowNs)) {
            revoke();
        }
        if (call == null && Deadlines.passed(nowNs, heartbeatAtNs)) {
            heartbeatAtNs = Deadlines.after(nowNs, heartbeatNs);
            call = requests.start(new GroupRequest.Heartbeat(requests.group(), membership()), 0);
        } else if (call == null && mustCheckCoverage) {
            call = requests.start(new GroupRequest.Describe(requests.group()), 0);
        }
    }

    /** Makes a poll throw now and then. The pause starts after that poll, so that the next one delivers records. */
    private void reportDenial() {
        if (!events.isEmpty() && hasReportedDenial) {
            reportDenialAtNs = Deadlines.after(nowNs, WARN_NS);
        } else if (watched.readable().size() < topics.size()
                && (!hasReportedDenial || Deadlines.passed(nowNs, reportDenialAtNs))) {
            publish(new Denied(join, Objects.requireNonNull(watched.denial(topics))));
            hasReportedDenial = true;
            reportDenialAtNs = Deadlines.after(nowNs, WARN_NS);
        }
    }

    private void revoke() {
        if (state == State.STABLE) {
            state = State.REVOKING;
            publish(new Revoked(join));
        }
    }

    private void onReply(GroupReply reply) {
        switch (reply.code()) {
            case NONE -> onSuccess(reply);
            case MEMBER_ID_REQUIRED -> {
                memberId = reply.memberId();
                sendJoin();
            }
            case REBALANCE_IN_PROGRESS -> {
                if (isAssigned()) {
                    revoke();
                } else {
                    prepare();
                }
            }
            case AUTHENTICATION_FAILED, AUTHORIZATION_FAILED -> fail(AccessFailures.of(reply.code(), reply.message()));
            case UNKNOWN_MEMBER_ID, ILLEGAL_GENERATION -> onRemoved(reply);
            default -> {
                if (!reply.code().retriable() && reply.code() != ErrorCode.INTERNAL) {
                    fail(reply);
                } else if (!isAssigned()) {
                    joinAtNs = Deadlines.after(nowNs, FAILURE_BACKOFF_NS);
                    prepare();
                }
            }
        }
    }

    private void onRemoved(GroupReply reply) {
        if (reply.code() == ErrorCode.UNKNOWN_MEMBER_ID) {
            memberId = "";
        }
        if (isAssigned()) {
            LOG.warn(
                    "the consumer was removed from its group, and joins again when it polls: {}",
                    LogText.escape(requests.describe(reply)));
            stop();
            publish(new Lost(join, null));
        } else {
            prepare();
        }
    }

    private void onSuccess(GroupReply reply) {
        warnAtNs = Deadlines.after(nowNs, WARN_NS + heartbeatNs);
        if (state == State.JOINING) {
            onJoined(reply);
        } else if (state == State.SYNCING) {
            onSynced(reply);
        } else if (mustCheckCoverage && !reply.members().isEmpty()) {
            mustCheckCoverage = false;
            if (!reply.hasMemberDetails() && !coversAllPartitions(reply.members())) {
                watched.forceRebalance();
                revoke();
            }
        }
    }

    private boolean coversAllPartitions(List<GroupReply.Member> all) {
        final Set<TopicPartition> assigned = new HashSet<>();
        try {
            all.forEach(member -> assigned.addAll(ConsumerProtocol.decodeAssignment(member.assignment())));
        } catch (IllegalArgumentException e) {
            return false;
        }
        return watched.readable().stream()
                .allMatch(topic -> IntStream.range(0, watched.partitionCount(topic))
                        .allMatch(number -> assigned.contains(new TopicPartition(topic, number))));
    }

    private void onJoined(GroupReply reply) {
        // A restarted static member gets its old assignment, although partitions may have been added while it was down.
        mustCheckCoverage |= memberId.isEmpty();
        memberId = reply.memberId();
        generation = reply.group().generation();
        if (memberId.equals(reply.group().leaderId())) {
            members = reply.members();
            final Set<String> all = new TreeSet<>();
            members.forEach(member -> all.addAll(ConsumerProtocol.decodeSubscription(member.subscription())));
            // This leader cannot assign a topic that another member may read, so another member must lead.
            if (leaveForDenial(all)) {
                return;
            }
            all.addAll(topics);
            watched.refresh(all);
            state = State.ASSIGNING;
        } else {
            sendSync(List.of());
        }
    }

    private void onSynced(GroupReply reply) {
        final List<TopicPartition> partitions;
        try {
            partitions = ConsumerProtocol.decodeAssignment(reply.assignment());
        } catch (IllegalArgumentException e) {
            fail(GroupReply.of(ErrorCode.INCONSISTENT_GROUP_PROTOCOL, String.valueOf(e.getMessage())));
            return;
        }
        if (partitions.stream().allMatch(name -> watched.readable().contains(name.topic()))) {
            if (reply.group().leaderId().isEmpty()) {
                // The coordinator may not know of a deletion yet. If the topic is new instead, the member joins again.
                partitions.removeIf(name -> watched.wasMissing(name.topic()));
            }
            state = State.STABLE;
            heartbeatAtNs = Deadlines.after(nowNs, heartbeatNs);
            starts.onAssigned(membership(), partitions, nowNs);
            publish(new Assigned(join, membership(), partitions));
        } else {
            // The assignment is for an earlier subscription. Leaving forces a rebalance.
            leave();
            joinAtNs = Deadlines.after(nowNs, FAILURE_BACKOFF_NS);
            prepare();
        }
    }

    private void fail(GroupReply reply) {
        fail(new TidemarkException(reply.code(), "cannot be a group member: " + requests.describe(reply), null));
    }

    /** Keeps the member id, so that a fenced static member stays fenced and does not displace its successor. */
    private void fail(TidemarkException failure) {
        stop();
        joinAtNs = Deadlines.after(nowNs, FAILURE_BACKOFF_NS);
        publish(new Lost(join, failure));
    }

    private void publish(Event event) {
        events.add(event);
        chunks.stopDelivery();
    }
}
