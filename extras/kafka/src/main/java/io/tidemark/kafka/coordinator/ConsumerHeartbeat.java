package io.tidemark.kafka.coordinator;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import io.tidemark.kafka.broker.BrokerView;
import io.tidemark.kafka.call.ApiHandler;
import io.tidemark.kafka.call.KafkaCall;
import io.tidemark.kafka.message.KafkaErrors;
import io.tidemark.kafka.message.TopicIds;
import io.tidemark.log.TopicPartition;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.security.ResourceType;
import io.tidemark.security.Right;
import io.tidemark.text.LogText;
import io.tidemark.wire.ConsumerProtocol;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.GroupRequest.Entry;
import io.tidemark.wire.GroupRequest.Reconcile;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData.Assignment;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData.TopicPartitions;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Serves one ConsumerGroupHeartbeat. It resolves topic ids and patterns, so the coordinator sees only names. */
public final class ConsumerHeartbeat {
    /**
     * Kafka's Java client sends its heartbeats this many times as often while its partitions move. Other clients keep
     * their interval, because they may use it as the request's timeout, as librdkafka does.
     */
    private static final int REBALANCE_SPEEDUP = 10;

    private static final int HEARTBEATS_PER_SESSION_MIN = 3;

    /** The estimate for each instruction of a compiled pattern, with the matcher's state. */
    private static final long INSTRUCTION_BYTES = 128;

    private final BrokerView broker;
    private final GroupRouter router;
    private final RecentTopics recent;
    private final ConsumerGroupHeartbeatRequestData request;
    private final KafkaCall call;
    private final List<Entry> parts = new ArrayList<>();
    private boolean hasMatched;

    private ConsumerHeartbeat(
            BrokerView broker,
            GroupRouter router,
            RecentTopics recent,
            ConsumerGroupHeartbeatRequestData request,
            KafkaCall call) {
        this.broker = broker;
        this.router = router;
        this.recent = recent;
        this.request = request;
        this.call = call;
    }

    public static ApiHandler<ConsumerGroupHeartbeatRequestData> handler(BrokerView broker, GroupRouter router) {
        RecentTopics recent = new RecentTopics(broker);
        return (request, call) -> new ConsumerHeartbeat(broker, router, recent, request, call).start();
    }

    private void start() {
        if (request.memberId().isEmpty() && call.version() == 0) {
            request.setMemberId(Uuid.randomUuid().toString());
        }
        String denial = call.session().check(Right.READ, ResourceType.GROUP, request.groupId());
        String assignor = request.serverAssignor();
        if (denial != null) {
            fail(Errors.GROUP_AUTHORIZATION_FAILED, denial);
        } else if (request.memberEpoch() < 0) {
            send();
        } else if (assignor != null && !assignor.equals(Reconcile.UNIFORM) && !assignor.equals(Reconcile.RANGE)) {
            fail(
                    Errors.UNSUPPORTED_ASSIGNOR,
                    "ServerAssignor " + LogText.escape(assignor)
                            + " is not supported. Supported assignors: uniform, range.");
        } else if (broker.image().isLoading()) {
            fail(Errors.COORDINATOR_LOAD_IN_PROGRESS, "the broker is loading its topics");
        } else {
            subscribe();
        }
    }

    private void subscribe() {
        if (request.subscribedTopicNames() != null) {
            for (String topic : request.subscribedTopicNames()) {
                String denial = call.session().check(Right.DESCRIBE, ResourceType.TOPIC, topic);
                if (denial != null) {
                    fail(Errors.TOPIC_AUTHORIZATION_FAILED, denial);
                    return;
                }
            }
            addTopics(Reconcile.NAMES, request.subscribedTopicNames());
        }
        addText(Reconcile.ASSIGNOR, request.serverAssignor());
        addText(Reconcile.RACK, request.rackId());
        addText(Reconcile.PATTERN, request.subscribedTopicRegex());
        if (request.subscribedTopicRegex() == null) {
            send();
        } else {
            matchAndSend(request.subscribedTopicRegex());
        }
    }

    private void addText(String part, @Nullable String text) {
        if (text != null) {
            parts.add(new Entry(part, text.getBytes(UTF_8)));
        }
    }

    private void addTopics(String part, List<String> topics) {
        parts.add(new Entry(part, ConsumerProtocol.encodeSubscription(new TreeSet<>(topics), 0)));
    }

    /** Returns null if a topic is unknown here, because a list without it would release its partitions. */
    private byte @Nullable [] owned() {
        if (request.topicPartitions() == null) {
            return null;
        }
        List<TopicPartition> owned = new ArrayList<>();
        for (ConsumerGroupHeartbeatRequestData.TopicPartitions ofTopic : request.topicPartitions()) {
            Optional<TopicState> topic = broker.image().topic(TopicIds.fromKafka(ofTopic.topicId()));
            for (int partition : ofTopic.partitions()) {
                if (topic.isEmpty() || partition < 0) {
                    return null;
                }
                owned.add(new TopicPartition(topic.get().name(), partition));
            }
        }
        return ConsumerProtocol.encodeAssignment(owned);
    }

    private void matchAndSend(String text) {
        Pattern pattern;
        try {
            pattern = TopicPatterns.compile(text);
        } catch (PatternSyntaxException e) {
            fail(
                    Errors.INVALID_REGULAR_EXPRESSION,
                    "invalid RE2 pattern " + LogText.escape(text) + ": " + e.getDescription());
            return;
        }
        hasMatched = true;
        if (request.memberEpoch() == Reconcile.JOIN) {
            recent.expire();
        }
        call.retain(INSTRUCTION_BYTES * pattern.programSize());
        TopicPatterns.of(broker, recent, call.session()).match(request.memberId(), pattern, matches -> {
            addTopics(Reconcile.MATCHES, matches);
            send();
        });
    }

    private void send() {
        GroupRequest.Join join = new GroupRequest.Join(
                request.groupId(),
                request.memberId(),
                Objects.requireNonNullElse(request.instanceId(), ""),
                GroupRouter.clientId(call),
                sessionMs(),
                request.rebalanceTimeoutMs(),
                ConsumerProtocol.TYPE,
                parts);
        router.send(call, new Reconcile(join, request.memberEpoch(), owned()), this::onReply);
    }

    private void onReply(GroupReply reply) {
        ConsumerGroupHeartbeatResponseData response =
                new ConsumerGroupHeartbeatResponseData().setMemberId(request.memberId());
        if (reply.code() != ErrorCode.NONE) {
            fail(errorOf(reply), reply.message());
            return;
        }
        if (request.memberEpoch() < 0) {
            call.reply(response.setMemberEpoch(request.memberEpoch()));
            return;
        }
        String pattern = new String(reply.members().get(0).subscription(), UTF_8);
        if (hasMatched
                || pattern.isEmpty()
                || TopicPatterns.of(broker, recent, call.session()).isCurrent(request.memberId())) {
            replyWithAssignment(response, reply);
        } else {
            matchAndSend(pattern);
        }
    }

    private int sessionMs() {
        return (int) broker.config().groupConsumerSessionTimeout().toMillis();
    }

    private int intervalMs(GroupReply.Summary member) {
        int intervalMs = (int) Math.min(
                broker.config().groupConsumerHeartbeatInterval().toMillis(), sessionMs() / HEARTBEATS_PER_SESSION_MIN);
        return member.state().equals(GroupReply.Summary.STABLE) || !call.isJavaClient()
                ? intervalMs
                : Math.max(1, intervalMs / REBALANCE_SPEEDUP);
    }

    private void replyWithAssignment(ConsumerGroupHeartbeatResponseData response, GroupReply reply) {
        Assignment assignment = new Assignment();
        for (var ofTopic : ConsumerProtocol.byTopic(ConsumerProtocol.decodeAssignment(reply.assignment()))
                .entrySet()) {
            TopicState topic = broker.image().topic(ofTopic.getKey()).orElse(null);
            if (topic == null) {
                // The member keeps its partitions and retries. The coordinator then revokes a deleted topic.
                fail(Errors.COORDINATOR_LOAD_IN_PROGRESS, "an assigned topic is unknown: topic=" + ofTopic.getKey());
                return;
            }
            assignment
                    .topicPartitions()
                    .add(new TopicPartitions()
                            .setTopicId(TopicIds.toKafka(topic.topicId()))
                            .setPartitions(ofTopic.getValue()));
        }
        call.reply(response.setMemberEpoch(reply.group().generation())
                .setHeartbeatIntervalMs(intervalMs(reply.group()))
                .setAssignment(assignment));
    }

    private static Errors errorOf(GroupReply reply) {
        ErrorCode code = MembershipHandler.rebalanceCode(reply);
        return switch (code) {
            case STALE_MEMBER_EPOCH, ILLEGAL_GENERATION -> Errors.FENCED_MEMBER_EPOCH;
            case REBALANCE_IN_PROGRESS -> Errors.COORDINATOR_LOAD_IN_PROGRESS;
            case INCONSISTENT_GROUP_PROTOCOL -> Errors.UNSUPPORTED_ASSIGNOR;
            default -> KafkaErrors.ofGroup(code);
        };
    }

    private void fail(Errors error, String message) {
        call.reply(new ConsumerGroupHeartbeatResponseData()
                .setErrorCode(error.code())
                .setErrorMessage(message));
    }
}
