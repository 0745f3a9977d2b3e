package io.tidemark.spring;

import io.micrometer.observation.ObservationRegistry;
import io.tidemark.client.Client;
import io.tidemark.client.Listener;
import java.util.function.Consumer;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.util.function.SingletonSupplier;

/** Runs the {@link TidemarkListener} methods, creates the topics of beans, and provides a {@link TidemarkTemplate}. */
@AutoConfiguration(after = TidemarkAutoConfiguration.class)
@Conditional(Conditions.Enabled.class)
@Import(BeanNames.class)
public final class TidemarkListenerAutoConfiguration {
    TidemarkListenerAutoConfiguration() {}

    @Bean(BeanNames.PREFIX + "tidemarkTraces")
    Traces tidemarkTraces(ObjectProvider<ObservationRegistry> registries) {
        return new Traces(SingletonSupplier.of(() -> registries.getIfUnique(() -> ObservationRegistry.NOOP)));
    }

    @Bean(BeanNames.PREFIX + "tidemarkTopics")
    TopicBeans tidemarkTopics(ConfigurableListableBeanFactory beans) {
        return new TopicBeans(beans);
    }

    @Bean(BeanNames.PREFIX + "tidemarkTemplate")
    @Lazy
    @ConditionalOnSingleCandidate(Client.class)
    @ConditionalOnMissingBean(name = BeanNames.PREFIX + "tidemarkTemplate")
    TidemarkTemplate tidemarkTemplate(
            Client client, ConfigurableListableBeanFactory beans, TopicBeans topics, Traces traces) {
        return new TidemarkTemplate(client, new Codecs(beans, beans.getBeanClassLoader()), topics, traces);
    }

    @Bean(BeanNames.PREFIX + "tidemarkListeners")
    @Lazy(false)
    ListenerContainer tidemarkListeners(
            ConfigurableListableBeanFactory beans,
            TopicBeans topics,
            Traces traces,
            ObjectProvider<TidemarkProperties> properties,
            ConfigurableEnvironment environment,
            ObjectProvider<Consumer<Listener.Builder<?>>> customizers) {
        TidemarkProperties settings = properties.getIfUnique(() -> new TidemarkProperties(environment));
        return new ListenerContainer(beans, topics, traces, settings.temporaryErrors(), customizers);
    }
}
