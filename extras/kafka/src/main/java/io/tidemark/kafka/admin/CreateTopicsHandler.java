package io.tidemark.kafka.admin;

import io.tidemark.conductor.AdminCommands;
import io.tidemark.controller.CreateTopic;
import io.tidemark.controller.DiskNames;
import io.tidemark.controller.TopicCreation;
import io.tidemark.kafka.admin.AdminOutcome.Rejection;
import io.tidemark.kafka.broker.BrokerView;
import io.tidemark.kafka.call.ApiHandler;
import io.tidemark.kafka.call.KafkaCall;
import io.tidemark.kafka.message.TopicIds;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.security.Right;
import io.tidemark.wire.AdminCommand;
import io.tidemark.wire.AdminOperation;
import io.tidemark.wire.AdminReply;
import io.tidemark.wire.AdminSettings;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicConfigs;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicResult;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Serves CreateTopics. */
public final class CreateTopicsHandler implements ApiHandler<CreateTopicsRequestData> {
    /** Bounds the reply, which lists the settings of every topic. */
    private static final int TOPICS_MAX = 10_000;

    private final BrokerView broker;
    private final ConfigCatalog configs;

    public CreateTopicsHandler(BrokerView broker, ConfigCatalog configs) {
        this.broker = broker;
        this.configs = configs;
    }

    @Override
    public void handle(CreateTopicsRequestData request, KafkaCall call) {
        AdminExchange admin = new AdminExchange(broker, call, request.timeoutMs());
        CreateTopicsResponseData response = new CreateTopicsResponseData();
        Map<String, TopicState> created = new HashMap<>();
        Set<String> requested = new HashSet<>();
        AdminExchange.forEach(
                request.topics(),
                CreatableTopic::name,
                (topic, done) -> {
                    AdminOutcome started = AdminOutcome.ofChecks(
                            () -> create(admin, topic, request.validateOnly(), created, requested, done));
                    if (!started.isOk()) {
                        done.accept(started);
                    }
                },
                (topic, outcome) -> response.topics()
                        .add(describe(created.get(topic.name()))
                                .setName(topic.name())
                                .setErrorCode(outcome.code())
                                .setErrorMessage(outcome.message())),
                () -> call.reply(response));
    }

    private void create(
            AdminExchange admin,
            CreatableTopic topic,
            boolean validateOnly,
            Map<String, TopicState> created,
            Set<String> requested,
            Consumer<AdminOutcome> done) {
        admin.requireOnTopic(Right.ADMIN, topic.name());
        if (created.size() >= TOPICS_MAX) {
            throw new Rejection(Errors.POLICY_VIOLATION, "too many topics in one request: max=" + TOPICS_MAX);
        }
        checkLayout(topic);
        AdminCommand command =
                admin.command(AdminOperation.CREATE_TOPIC, topic.name(), settings(topic), assignment(topic));
        CreateTopic parsed = parse(command);
        requested.add(topic.name());
        Runnable checks =
                () -> checkAgainstCluster(parsed, admin.runningBrokers(), validateOnly ? created.keySet() : requested);
        BooleanSupplier lacksBrokers = () ->
                TopicCreation.missingBrokers(parsed, admin.runningBrokers()).isPresent();
        Function<UUID, TopicState> expected =
                id -> TopicCreation.topic(parsed, id, admin.runningBrokers().size());
        if (validateOnly) {
            admin.validate(lacksBrokers, checks, outcome -> {
                if (outcome.isOk()) {
                    created.put(topic.name(), expected.apply(AdminReply.NO_TOPIC));
                }
                done.accept(outcome);
            });
            return;
        }
        admin.changeTopic(
                lacksBrokers.getAsBoolean() ? admin.awaitingBrokers(command) : command, checks, (outcome, reply) -> {
                    if (outcome.isOk()) {
                        created.put(
                                topic.name(),
                                broker.image().topic(reply.topicId()).orElseGet(() -> expected.apply(reply.topicId())));
                    }
                    done.accept(outcome);
                });
    }

    /** The controller would mistake a count of 0 for the default. */
    private static void checkLayout(CreatableTopic topic) {
        TopicCreation.nameRejection(topic.name()).ifPresent(reason -> {
            throw new Rejection(Errors.INVALID_TOPIC_EXCEPTION, reason);
        });
        int partitions = topic.numPartitions();
        if (partitions != CreateTopic.DEFAULT && (partitions < 1 || partitions > TopicCreation.PARTITIONS_MAX)) {
            throw new Rejection(
                    Errors.INVALID_PARTITIONS,
                    "invalid number of partitions: partitions=" + partitions + "; choose 1 to "
                            + TopicCreation.PARTITIONS_MAX + ", or -1 for the default");
        }
        if (topic.replicationFactor() != CreateTopic.DEFAULT && topic.replicationFactor() < 1) {
            throw new Rejection(
                    Errors.INVALID_REPLICATION_FACTOR,
                    "invalid replication factor: replicationFactor=" + topic.replicationFactor()
                            + "; choose 1 or more, or -1 for the default");
        }
    }

    private Map<String, String> settings(CreatableTopic topic) {
        TopicChanges changes = new TopicChanges();
        topic.configs().forEach(config -> changes.set(config.name(), config.value()));
        Map<String, String> settings = changes.toMap();
        settings.put(AdminSettings.PARTITIONS, Integer.toString(topic.numPartitions()));
        settings.put(AdminSettings.REPLICATION_FACTOR, Integer.toString(topic.replicationFactor()));
        return settings;
    }

    private static List<AdminCommand.Target> assignment(CreatableTopic topic) {
        List<AdminCommand.Target> targets = topic.assignments().stream()
                .map(each -> new AdminCommand.Target("", each.partitionIndex(), each.brokerIds()))
                .sorted(Comparator.comparingInt(AdminCommand.Target::partition))
                .toList();
        for (int i = 0; i < targets.size(); i++) {
            if (targets.get(i).partition() != i) {
                throw new Rejection(
                        Errors.INVALID_REPLICA_ASSIGNMENT,
                        "partitions must be consecutive from 0: partition="
                                + targets.get(i).partition() + ", expected=" + i);
            }
        }
        return targets;
    }

    private CreateTopic parse(AdminCommand command) {
        try {
            return (CreateTopic) AdminCommands.toRequest(command, configs.defaults());
        } catch (IllegalArgumentException invalid) {
            throw new Rejection(Errors.INVALID_CONFIG, invalid.getMessage());
        }
    }

    /** {@code others} are the request's topics, which the image may lack. */
    private void checkAgainstCluster(CreateTopic topic, List<BrokerRegistration> running, Set<String> others) {
        if (broker.image().topic(topic.name()).isPresent()) {
            throw new Rejection(Errors.TOPIC_ALREADY_EXISTS, "topic exists: topic=" + topic.name());
        }
        TopicCreation.rejection(topic, running).ifPresent(reason -> {
            throw new Rejection(
                    topic.assignment().isEmpty()
                            ? Errors.INVALID_REPLICATION_FACTOR
                            : Errors.INVALID_REPLICA_ASSIGNMENT,
                    reason);
        });
        DiskNames.rejection(topic.name(), broker.image(), others).ifPresent(reason -> {
            throw new Rejection(Errors.INVALID_TOPIC_EXCEPTION, reason);
        });
    }

    private CreatableTopicResult describe(@Nullable TopicState topic) {
        CreatableTopicResult result = new CreatableTopicResult();
        if (topic != null) {
            UUID id = topic.topicId();
            result.setTopicId(TopicIds.toKafka(id))
                    .setNumPartitions(topic.partitions())
                    .setReplicationFactor((short) topic.replicationFactor());
            for (ConfigCatalog.Entry entry : configs.ofTopic(topic, broker.image())) {
                result.configs()
                        .add(new CreatableTopicConfigs()
                                .setName(entry.name())
                                .setValue(entry.value())
                                .setReadOnly(entry.isReadOnly())
                                .setConfigSource(entry.source()));
            }
        }
        return result;
    }
}
