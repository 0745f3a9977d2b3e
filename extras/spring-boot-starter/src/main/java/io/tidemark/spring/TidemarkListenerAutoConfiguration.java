package io.tidemark.spring;

import io.micrometer.observation.ObservationRegistry;
import io.tidemark.client.Client;
import io.tidemark.client.Listener;
import java.util.function.Consumer;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.sql.init.dependency.DependsOnDatabaseInitialization;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.util.function.SingletonSupplier;

/** Runs the {@link TidemarkListener} methods, creates the topics of beans, and provides the beans that send. */
@AutoConfiguration(after = TidemarkAutoConfiguration.class)
@Conditional(Conditions.Enabled.class)
@Import({BeanNames.class, ListenerBeans.class, OutboxStart.BeforeFilters.class})
public final class TidemarkListenerAutoConfiguration {
    TidemarkListenerAutoConfiguration() {}

    @Bean(BeanNames.PREFIX + "tidemarkTraces")
    Traces tidemarkTraces(ObjectProvider<ObservationRegistry> registries) {
        return new Traces(SingletonSupplier.of(() -> registries.getIfUnique(() -> ObservationRegistry.NOOP)));
    }

    @Bean(BeanNames.PREFIX + "tidemarkTopics")
    TopicBeans tidemarkTopics(ConfigurableListableBeanFactory beans) {
        return new TopicBeans(beans, beans.containsBean(TidemarkOutbox.BEAN));
    }

    @Bean(BeanNames.PREFIX + "tidemarkTemplate")
    @Lazy
    @ConditionalOnSingleCandidate(Client.class)
    @ConditionalOnMissingBean(name = BeanNames.PREFIX + "tidemarkTemplate")
    TidemarkTemplate tidemarkTemplate(
            Client client, ConfigurableListableBeanFactory beans, TopicBeans topics, Traces traces) {
        Codecs codecs = new Codecs(beans, beans.getBeanClassLoader());
        return new TidemarkTemplate(
                new SharedProducer(client, topics), codecs, traces, /* ignoresTransactions= */ false);
    }

    @Bean(BeanNames.PREFIX + "tidemarkTransactionWatcher")
    @ConditionalOnClass(name = ApplicationDatabase.SPRING_LISTENER)
    static TransactionWatcher tidemarkTransactionWatcher() {
        return new TransactionWatcher();
    }

    @Bean(BeanNames.PREFIX + "tidemarkOutboxTransactions")
    @Conditional(Conditions.OutboxConfigured.class)
    static OutboxTransactions tidemarkOutboxTransactions() {
        return new OutboxTransactions();
    }

    @Bean(BeanNames.PREFIX + "tidemarkManagedOutbox")
    @Conditional(Conditions.OutboxConfigured.class)
    ManagedOutbox tidemarkManagedOutbox(
            ConfigurableListableBeanFactory beans,
            TidemarkProperties properties,
            Traces traces,
            OutboxTransactions transactions) {
        return new ManagedOutbox(beans, properties, traces, transactions);
    }

    @Bean(TidemarkOutbox.BEAN)
    @Conditional(Conditions.OutboxConfigured.class)
    TidemarkOutbox tidemarkOutbox(Client client, ManagedOutbox managed) {
        return managed.newBean(client);
    }

    /** Not lazy, because the rows of an earlier run may wait. */
    @Bean(TidemarkOutbox.START_BEAN)
    @Lazy(false)
    @DependsOnDatabaseInitialization
    @Conditional(Conditions.OutboxConfigured.class)
    OutboxStart tidemarkOutboxStart(ManagedOutbox managed) {
        return new OutboxStart(managed);
    }

    @Bean(BeanNames.PREFIX + "tidemarkInbox")
    @Lazy
    @DependsOnDatabaseInitialization
    @ConditionalOnClass(name = {ApplicationDatabase.SPRING_JDBC, "io.tidemark.jdbc.Inbox"})
    ListenerInbox tidemarkInbox(
            ObjectProvider<TidemarkProperties> properties,
            ConfigurableEnvironment environment,
            ConfigurableListableBeanFactory beans) {
        TidemarkProperties settings = properties.getIfUnique(() -> new TidemarkProperties(environment));
        return new ListenerInbox(beans, settings.inboxRetention());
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
