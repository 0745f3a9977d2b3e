package io.tidemark.kafka.admin;

import io.tidemark.kafka.admin.AdminOutcome.Rejection;
import io.tidemark.kafka.broker.BrokerView;
import io.tidemark.kafka.call.ApiHandler;
import io.tidemark.kafka.call.ClientSession;
import io.tidemark.kafka.call.KafkaCall;
import io.tidemark.kafka.message.TopicIds;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.security.ResourceType;
import io.tidemark.security.Right;
import io.tidemark.wire.AdminCommand;
import io.tidemark.wire.AdminOperation;
import io.tidemark.wire.AdminSettings;
import io.tidemark.wire.ErrorCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData.DeleteTopicState;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.DeleteTopicsResponseData.DeletableTopicResult;
import org.apache.kafka.common.protocol.Errors;

/** Serves DeleteTopics, by name or by id. */
public final class DeleteTopicsHandler implements ApiHandler<DeleteTopicsRequestData> {
    private static final int FIRST_VERSION_WITH_DISABLED_ERROR = 3;

    private final BrokerView broker;

    public DeleteTopicsHandler(BrokerView broker) {
        this.broker = broker;
    }

    @Override
    public void handle(DeleteTopicsRequestData request, KafkaCall call) {
        AdminExchange admin = new AdminExchange(broker, call, request.timeoutMs());
        List<DeleteTopicState> topics = new ArrayList<>(request.topics());
        request.topicNames().forEach(name -> topics.add(new DeleteTopicState().setName(name)));
        DeleteTopicsResponseData response = new DeleteTopicsResponseData();
        AdminExchange.forEach(
                topics,
                topic -> topic.topicId() + ":" + topic.name(),
                (topic, done) -> delete(admin, topic, call, done),
                (topic, outcome) -> response.responses()
                        .add(new DeletableTopicResult()
                                .setName(topic.name())
                                .setTopicId(topic.topicId())
                                .setErrorCode(outcome.code())
                                .setErrorMessage(outcome.message())),
                () -> call.reply(response));
    }

    private void delete(AdminExchange admin, DeleteTopicState topic, KafkaCall call, Consumer<AdminOutcome> done) {
        boolean isById = topic.name() == null;
        if (isById == topic.topicId().equals(Uuid.ZERO_UUID)) {
            throw new Rejection(Errors.INVALID_REQUEST, "specify either the topic's name or its id");
        }
        UUID id = TopicIds.fromKafka(topic.topicId());
        String name = isById ? nameOf(id, call.session()) : topic.name();
        AdminCommand command = admin.command(
                AdminOperation.DELETE_TOPIC,
                name,
                isById ? Map.of(AdminSettings.TOPIC_ID, id.toString()) : Map.of(),
                List.of());
        admin.changeTopic(
                command,
                () -> checkEnabled(call),
                (outcome, reply) -> done.accept(
                        isById && reply.code() == ErrorCode.UNKNOWN_TOPIC
                                ? new AdminOutcome(Errors.UNKNOWN_TOPIC_ID, reply.message())
                                : outcome));
    }

    private String nameOf(UUID id, ClientSession session) {
        TopicState topic = broker.image()
                .topic(id)
                .orElseThrow(() -> new Rejection(Errors.UNKNOWN_TOPIC_ID, "unknown topic: topicId=" + id));
        if (session.check(Right.DESCRIBE, ResourceType.TOPIC, topic.name()) != null) {
            // The usual text would reveal the name.
            throw new Rejection(Errors.TOPIC_AUTHORIZATION_FAILED, "not authorized: topicId=" + id);
        }
        return topic.name();
    }

    private void checkEnabled(KafkaCall call) {
        if (!broker.config().deleteTopicEnable() && call.version() >= FIRST_VERSION_WITH_DISABLED_ERROR) {
            throw new Rejection(Errors.TOPIC_DELETION_DISABLED, "delete.topic.enable=false");
        }
    }
}
