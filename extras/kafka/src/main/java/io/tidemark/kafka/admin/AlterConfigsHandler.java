package io.tidemark.kafka.admin;

import io.tidemark.controller.GroupsTopicPolicy;
import io.tidemark.controller.TopicAlteration;
import io.tidemark.kafka.admin.AdminOutcome.Rejection;
import io.tidemark.kafka.broker.BrokerView;
import io.tidemark.kafka.call.ImageWait;
import io.tidemark.kafka.call.KafkaCall;
import io.tidemark.metadata.image.TopicConfig;
import io.tidemark.metadata.image.TopicKey;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.security.ResourceType;
import io.tidemark.security.Right;
import io.tidemark.text.ConfigKeys;
import io.tidemark.text.LogText;
import io.tidemark.wire.AdminOperation;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Serves IncrementalAlterConfigs, and AlterConfigs, which also resets every setting that it does not name. */
public final class AlterConfigsHandler {
    private static final byte SET = 0;
    private static final byte DELETE = 1;
    private static final byte APPEND = 2;
    private static final byte SUBTRACT = 3;

    private record Edit(
            String name, byte operation, @Nullable String value) {}

    private record Resource(byte type, String name, List<Edit> edits, boolean resetsOthers) {}

    private final BrokerView broker;
    private final ConfigCatalog configs;

    public AlterConfigsHandler(BrokerView broker, ConfigCatalog configs) {
        this.broker = broker;
        this.configs = configs;
    }

    public void replace(AlterConfigsRequestData request, KafkaCall call) {
        List<Resource> resources = new ArrayList<>();
        for (var resource : request.resources()) {
            List<Edit> edits = resource.configs().stream()
                    .map(config -> new Edit(config.name(), SET, config.value()))
                    .toList();
            resources.add(new Resource(resource.resourceType(), resource.resourceName(), edits, true));
        }
        AlterConfigsResponseData response = new AlterConfigsResponseData();
        alterAll(
                resources,
                request.validateOnly(),
                call,
                response,
                (resource, outcome) -> response.responses()
                        .add(new AlterConfigsResponseData.AlterConfigsResourceResponse()
                                .setResourceType(resource.type())
                                .setResourceName(resource.name())
                                .setErrorCode(outcome.code())
                                .setErrorMessage(outcome.message())));
    }

    public void edit(IncrementalAlterConfigsRequestData request, KafkaCall call) {
        List<Resource> resources = new ArrayList<>();
        for (var resource : request.resources()) {
            List<Edit> edits = resource.configs().stream()
                    .map(config -> new Edit(config.name(), config.configOperation(), config.value()))
                    .toList();
            resources.add(new Resource(resource.resourceType(), resource.resourceName(), edits, false));
        }
        IncrementalAlterConfigsResponseData response = new IncrementalAlterConfigsResponseData();
        alterAll(
                resources,
                request.validateOnly(),
                call,
                response,
                (resource, outcome) -> response.responses()
                        .add(new IncrementalAlterConfigsResponseData.AlterConfigsResourceResponse()
                                .setResourceType(resource.type())
                                .setResourceName(resource.name())
                                .setErrorCode(outcome.code())
                                .setErrorMessage(outcome.message())));
    }

    private void alterAll(
            List<Resource> resources,
            boolean validateOnly,
            KafkaCall call,
            ApiMessage response,
            BiConsumer<Resource, AdminOutcome> onOutcome) {
        AdminExchange admin = new AdminExchange(broker, call, KafkaCall.DEFAULT_TIMEOUT_MS);
        // Clients send this to any broker, which may not know of a new topic yet.
        Set<String> topics = resources.stream()
                .filter(resource -> resource.type() == ConfigCatalog.TOPIC_RESOURCE
                        && call.session().maySee(ResourceType.TOPIC, resource.name()))
                .map(Resource::name)
                .collect(Collectors.toSet());
        ImageWait.until(
                broker,
                call,
                image -> topics.stream().allMatch(name -> image.topic(name).isPresent()),
                () -> AdminExchange.forEach(
                        resources,
                        resource -> resource.type() + ":" + resource.name(),
                        (resource, done) -> alter(admin, resource, validateOnly, done),
                        onOutcome,
                        () -> call.reply(response)));
    }

    private void alter(AdminExchange admin, Resource resource, boolean validateOnly, Consumer<AdminOutcome> done) {
        if (resource.type() == ConfigCatalog.GROUP_RESOURCE) {
            admin.requireOnGroup(Right.ADMIN, resource.name());
            resource.edits().forEach(AlterConfigsHandler::requireNoEffectOnGroup);
            done.accept(AdminOutcome.OK);
            return;
        }
        if (resource.type() != ConfigCatalog.TOPIC_RESOURCE) {
            brokerChanges(admin, resource).apply(admin, validateOnly, done);
            return;
        }
        admin.requireOnTopic(Right.ADMIN, resource.name());
        TopicState topic = admin.existingTopic(resource.name());
        Map<String, String> settings = settings(topic, resource);
        Runnable checks = () -> check(topic, settings);
        if (validateOnly) {
            done.accept(AdminOutcome.ofChecks(checks));
        } else {
            admin.changeTopic(
                    admin.command(AdminOperation.ALTER_TOPIC, topic.name(), settings, List.of()),
                    checks,
                    (outcome, reply) -> done.accept(outcome));
        }
    }

    /** Kafka, too, ignores the Streams protocol's settings in a group of another protocol. */
    private static void requireNoEffectOnGroup(Edit edit) {
        if (edit.operation() != DELETE && !edit.name().startsWith("streams.")) {
            throw new Rejection(
                    Errors.INVALID_CONFIG,
                    "a group has no settings of its own: setting=" + LogText.escape(edit.name())
                            + "; the broker keys group.consumer.session.timeout.ms and"
                            + " group.consumer.heartbeat.interval.ms apply to all groups");
        }
    }

    /** The replication rates are a broker's only dynamic settings. */
    private static ReassignmentThrottle brokerChanges(AdminExchange admin, Resource resource) {
        if (resource.type() != ConfigCatalog.BROKER_RESOURCE) {
            throw new Rejection(
                    Errors.INVALID_REQUEST, "only topics and brokers have settings: resourceType=" + resource.type());
        }
        admin.requireOnCluster(Right.ADMIN);
        ReassignmentThrottle throttle = new ReassignmentThrottle();
        if (resource.resetsOthers()) {
            ReassignmentThrottle.KEYS.forEach(throttle::delete);
        }
        for (Edit edit : resource.edits()) {
            switch (edit.operation()) {
                case SET -> throttle.set(edit.name(), edit.value());
                case DELETE -> throttle.delete(edit.name());
                default ->
                    throw new Rejection(
                            Errors.INVALID_REQUEST,
                            "a broker's setting can only be set or deleted: operation=" + edit.operation());
            }
        }
        return throttle;
    }

    private Map<String, String> settings(TopicState topic, Resource resource) {
        TopicChanges changes = new TopicChanges();
        for (Edit edit : resource.edits()) {
            switch (edit.operation()) {
                case SET -> changes.set(edit.name(), edit.value());
                case DELETE -> changes.reset(edit.name());
                case APPEND, SUBTRACT -> changes.set(edit.name(), editedList(topic, edit));
                default ->
                    throw new Rejection(Errors.INVALID_REQUEST, "unknown operation: operation=" + edit.operation());
            }
        }
        if (resource.resetsOthers()) {
            changes.resetOthers();
        }
        return changes.toMap();
    }

    private static String editedList(TopicState topic, Edit edit) {
        if (edit.value() == null
                || TopicKey.named(edit.name())
                        .filter(key -> key.type() == TopicKey.Type.LIST)
                        .isEmpty()) {
            throw new Rejection(
                    Errors.INVALID_CONFIG,
                    "append and subtract need a value and apply only to lists, such as cleanup.policy: setting="
                            + LogText.escape(edit.name()));
        }
        String byDefault = edit.name().equals(TopicConfig.CLEANUP_POLICY) ? TopicConfig.DELETE : "";
        Set<String> items =
                new LinkedHashSet<>(ConfigKeys.items(topic.config().asSet().getOrDefault(edit.name(), byDefault)));
        items.remove(TopicConfig.NONE);
        ConfigKeys.items(edit.value()).forEach(edit.operation() == APPEND ? items::add : items::remove);
        return String.join(",", items);
    }

    private void check(TopicState topic, Map<String, String> settings) {
        if (topic.isInternal() && !GroupsTopicPolicy.ALTERABLE.containsAll(settings.keySet())) {
            throw new Rejection(
                    Errors.INVALID_CONFIG,
                    "the topic is internal: topic=" + topic.name() + "; only " + GroupsTopicPolicy.ALTERABLE
                            + " can be changed");
        }
        try {
            TopicAlteration.altered(topic, configs.defaults().alteration(topic.name(), settings));
        } catch (IllegalArgumentException invalid) {
            throw new Rejection(Errors.INVALID_CONFIG, invalid.getMessage());
        }
    }
}
