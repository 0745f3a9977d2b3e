package io.tidemark.spring;

import io.tidemark.broker.Broker;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.core.env.Environment;
import org.springframework.core.env.PropertySource;

/**
 * Supplies {@code spring.kafka.bootstrap-servers} as the last property source, so that any other setting wins. Reading
 * the property starts the broker, because port 0 is resolved only then. Thread-safe.
 */
final class KafkaAddressSource extends PropertySource<BeanFactory> {
    private static final String PROPERTY = "spring.kafka.bootstrap-servers";
    private static final String PROPERTY_IN_KAFKAS_FORM = "spring.kafka.properties.bootstrap.servers";

    private final Environment environment;

    /** Kept because beans cannot be looked up during shutdown. */
    private volatile @Nullable Broker broker;

    KafkaAddressSource(BeanFactory beans, Environment environment) {
        super("tidemarkKafkaAddress", beans);
        this.environment = environment;
    }

    @Override
    public @Nullable Object getProperty(String name) {
        if (!name.equals(PROPERTY) || environment.containsProperty(PROPERTY_IN_KAFKAS_FORM)) {
            return null;
        }
        Broker found = broker;
        if (found == null) {
            found = getSource().getBeanProvider(Broker.class).getIfUnique();
            broker = found;
        }
        return found == null ? null : found.kafkaAddress().orElse(null);
    }
}
