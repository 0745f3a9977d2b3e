package io.tidemark.kafka.admin;

import io.tidemark.controller.AddPartitions;
import io.tidemark.controller.Placement;
import io.tidemark.controller.TopicCreation;
import io.tidemark.kafka.admin.AdminOutcome.Rejection;
import io.tidemark.kafka.broker.BrokerView;
import io.tidemark.kafka.call.ApiHandler;
import io.tidemark.kafka.call.KafkaCall;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.security.Right;
import io.tidemark.wire.AdminCommand;
import io.tidemark.wire.AdminOperation;
import io.tidemark.wire.AdminSettings;
import io.tidemark.wire.CompactedTopics;
import io.tidemark.wire.ErrorCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsAssignment;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.CreatePartitionsResponseData;
import org.apache.kafka.common.message.CreatePartitionsResponseData.CreatePartitionsTopicResult;
import org.apache.kafka.common.protocol.Errors;

/** Serves CreatePartitions. */
public final class CreatePartitionsHandler implements ApiHandler<CreatePartitionsRequestData> {
    private final BrokerView broker;

    public CreatePartitionsHandler(BrokerView broker) {
        this.broker = broker;
    }

    @Override
    public void handle(CreatePartitionsRequestData request, KafkaCall call) {
        AdminExchange admin = new AdminExchange(broker, call, request.timeoutMs());
        CreatePartitionsResponseData response = new CreatePartitionsResponseData();
        AdminExchange.forEach(
                request.topics(),
                CreatePartitionsTopic::name,
                (topic, done) -> {
                    admin.requireOnTopic(Right.ADMIN, topic.name());
                    checkCompacted(call, topic, () -> add(admin, topic, request.validateOnly(), done), done);
                },
                (topic, outcome) -> response.results()
                        .add(new CreatePartitionsTopicResult()
                                .setName(topic.name())
                                .setErrorCode(outcome.code())
                                .setErrorMessage(outcome.message())),
                () -> call.reply(response));
    }

    /** Goes on unless the request would enlarge a compacted topic that may have records. */
    private void checkCompacted(
            KafkaCall call, CreatePartitionsTopic request, Runnable next, Consumer<AdminOutcome> done) {
        TopicState topic = broker.image().topic(request.name()).orElse(null);
        if (topic == null
                || topic.isInternal()
                || !topic.config().isCompacted()
                || request.count() <= topic.partitions()) {
            next.run();
            return;
        }
        List<Boolean> haveRecords = new ArrayList<>();
        LeaderWait.readOffsets(
                broker,
                call,
                topic.name(),
                offsets -> haveRecords.add(offsets.endOffset() > offsets.logStartOffset()),
                () -> {
                    boolean hasRecords = haveRecords.contains(true);
                    if (hasRecords || haveRecords.size() < topic.partitions()) {
                        done.accept(new AdminOutcome(
                                hasRecords ? Errors.POLICY_VIOLATION : Errors.LEADER_NOT_AVAILABLE,
                                CompactedTopics.whyNotEnlarged(topic.name(), hasRecords)));
                    } else {
                        next.run();
                    }
                });
    }

    private void add(
            AdminExchange admin, CreatePartitionsTopic topic, boolean validateOnly, Consumer<AdminOutcome> done) {
        List<List<Integer>> assignment = topic.assignments() == null
                ? List.of()
                : topic.assignments().stream()
                        .map(CreatePartitionsAssignment::brokerIds)
                        .toList();
        AddPartitions request = new AddPartitions(topic.name(), topic.count(), Placement.SPREAD, assignment);
        Runnable checks = () -> check(admin, request);
        BooleanSupplier lacksBrokers = () -> {
            ClusterImage image = broker.image();
            return image.topic(topic.name())
                    .flatMap(known -> TopicCreation.missingBrokers(
                            request, known.withCurrentFactor(image::partition), admin.runningBrokers()))
                    .isPresent();
        };
        if (validateOnly) {
            admin.validate(lacksBrokers, checks, done);
            return;
        }
        int first = topic.count() - assignment.size();
        AdminCommand command = admin.command(
                AdminOperation.ADD_PARTITIONS,
                topic.name(),
                Map.of(AdminSettings.PARTITIONS, Integer.toString(topic.count())),
                IntStream.range(0, assignment.size())
                        .mapToObj(i -> new AdminCommand.Target("", first + i, assignment.get(i)))
                        .toList());
        admin.changeTopic(
                lacksBrokers.getAsBoolean() ? admin.awaitingBrokers(command) : command,
                checks,
                (outcome, reply) -> done.accept(
                        reply.code() == ErrorCode.NO_CHANGE
                                ? new AdminOutcome(Errors.INVALID_PARTITIONS, reply.message())
                                : outcome));
    }

    private static void check(AdminExchange admin, AddPartitions request) {
        TopicState topic = admin.existingTopic(request.topic());
        if (topic.isInternal()) {
            throw new Rejection(Errors.INVALID_REQUEST, "an internal topic cannot be enlarged: topic=" + topic.name());
        }
        if (request.partitions() <= topic.partitions() || request.partitions() > TopicCreation.PARTITIONS_MAX) {
            throw new Rejection(
                    Errors.INVALID_PARTITIONS,
                    "invalid number of partitions: partitions=" + request.partitions() + "; choose more than "
                            + topic.partitions() + " and at most " + TopicCreation.PARTITIONS_MAX);
        }
        TopicCreation.rejection(request, topic, admin.runningBrokers()).ifPresent(reason -> {
            throw new Rejection(
                    request.assignment().isEmpty()
                            ? Errors.INVALID_REPLICATION_FACTOR
                            : Errors.INVALID_REPLICA_ASSIGNMENT,
                    reason);
        });
    }
}
