package io.tidemark.kafka.admin;

import io.tidemark.kafka.admin.AdminOutcome.Rejection;
import io.tidemark.kafka.broker.BrokerView;
import io.tidemark.kafka.call.ApiHandler;
import io.tidemark.kafka.call.KafkaCall;
import io.tidemark.metadata.image.TopicKey;
import io.tidemark.security.ResourceType;
import io.tidemark.security.Right;
import io.tidemark.text.LogText;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsSynonym;
import org.apache.kafka.common.protocol.Errors;

/** Serves DescribeConfigs for topics and for this broker. A group has no settings. */
public final class DescribeConfigsHandler implements ApiHandler<DescribeConfigsRequestData> {
    private static final byte DYNAMIC_BROKER_SOURCE = 2;
    private static final byte DYNAMIC_DEFAULT_SOURCE = 3;

    private final BrokerView broker;
    private final ConfigCatalog configs;

    public DescribeConfigsHandler(BrokerView broker, ConfigCatalog configs) {
        this.broker = broker;
        this.configs = configs;
    }

    @Override
    public void handle(DescribeConfigsRequestData request, KafkaCall call) {
        if (request.resources().stream().anyMatch(resource -> resource.resourceType() == ConfigCatalog.BROKER_RESOURCE)
                && call.session().may(Right.DESCRIBE, ResourceType.CLUSTER, "")) {
            ReassignmentThrottle.read(call.session(), rate -> reply(request, call, rate));
        } else {
            reply(request, call, "");
        }
    }

    private void reply(DescribeConfigsRequestData request, KafkaCall call, String throttle) {
        AdminExchange admin = new AdminExchange(broker, call, KafkaCall.DEFAULT_TIMEOUT_MS);
        DescribeConfigsResponseData response = new DescribeConfigsResponseData();
        // Duplicates would multiply the size of the reply.
        Set<String> seen = new HashSet<>();
        for (DescribeConfigsResource resource : request.resources()) {
            if (seen.add(resource.resourceType() + ":" + resource.resourceName())) {
                DescribeConfigsResult result = new DescribeConfigsResult()
                        .setResourceType(resource.resourceType())
                        .setResourceName(resource.resourceName());
                List<String> keys = Objects.requireNonNullElse(resource.configurationKeys(), List.of());
                AdminOutcome outcome =
                        AdminOutcome.ofChecks(() -> result.setConfigs(entries(admin, resource, throttle).stream()
                                .filter(entry -> keys.isEmpty() || keys.contains(entry.name()))
                                .map(entry -> describe(entry, request.includeSynonyms()))
                                .toList()));
                response.results().add(result.setErrorCode(outcome.code()).setErrorMessage(outcome.message()));
            }
        }
        call.reply(response);
    }

    private Collection<ConfigCatalog.Entry> entries(
            AdminExchange admin, DescribeConfigsResource resource, String throttle) {
        String name = resource.resourceName();
        if (resource.resourceType() == ConfigCatalog.TOPIC_RESOURCE) {
            admin.requireOnTopic(Right.DESCRIBE, name);
            return configs.ofTopic(admin.existingTopic(name), broker.image());
        }
        if (resource.resourceType() == ConfigCatalog.GROUP_RESOURCE) {
            admin.requireOnGroup(Right.DESCRIBE, name);
            return List.of();
        }
        if (resource.resourceType() != ConfigCatalog.BROKER_RESOURCE) {
            throw new Rejection(
                    Errors.INVALID_REQUEST,
                    "only topics and brokers have settings: resourceType=" + resource.resourceType());
        }
        admin.requireOnCluster(Right.DESCRIBE);
        if (name.isEmpty()) {
            // This asks for dynamic defaults of all brokers.
            return rates(throttle, DYNAMIC_DEFAULT_SOURCE).toList();
        }
        if (!name.equals(Integer.toString(broker.config().brokerId()))) {
            throw new Rejection(
                    Errors.INVALID_REQUEST,
                    "a broker describes only itself: brokerId="
                            + broker.config().brokerId() + ", requested=" + LogText.escape(name));
        }
        Collection<ConfigCatalog.Entry> own =
                configs.ofBroker(broker.image(), admin.runningBrokers().size());
        return Stream.concat(own.stream(), rates(throttle, DYNAMIC_BROKER_SOURCE))
                .toList();
    }

    private static Stream<ConfigCatalog.Entry> rates(String throttle, byte source) {
        return throttle.isEmpty()
                ? Stream.empty()
                : ReassignmentThrottle.KEYS.stream()
                        .map(key -> new ConfigCatalog.Entry(key, TopicKey.Type.LONG, throttle, source, false));
    }

    private DescribeConfigsResourceResult describe(ConfigCatalog.Entry entry, boolean withSynonyms) {
        DescribeConfigsResourceResult result = new DescribeConfigsResourceResult()
                .setName(entry.name())
                .setValue(entry.value())
                .setReadOnly(entry.isReadOnly())
                .setConfigSource(entry.source())
                .setConfigType(entry.typeCode())
                .setDocumentation(null);
        if (withSynonyms) {
            for (ConfigCatalog.Entry synonym : configs.synonyms(entry)) {
                result.synonyms()
                        .add(new DescribeConfigsSynonym()
                                .setName(synonym.name())
                                .setValue(synonym.value())
                                .setSource(synonym.source()));
            }
        }
        return result;
    }
}
