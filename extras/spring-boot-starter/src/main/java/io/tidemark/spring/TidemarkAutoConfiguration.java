package io.tidemark.spring;

import io.tidemark.backup.Backup;
import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.broker.ThreadingMode;
import io.tidemark.client.BrokersUnreachableException;
import io.tidemark.client.Client;
import io.tidemark.client.ClientConfig;
import io.tidemark.client.internal.TidemarkClient;
import io.tidemark.coordination.Coordination;
import io.tidemark.log.thread.Runner;
import io.tidemark.spring.PropertyNames.Target;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.BeanFactoryInitializer;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.logging.LoggingSystem;
import org.springframework.boot.sql.init.dependency.DependsOnDatabaseInitialization;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.support.PropertySourcesPlaceholderConfigurer;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.core.env.PropertySources;

/**
 * Creates a {@link Broker} and a {@link Client} from the {@code tidemark.*} properties.
 *
 * <p>The broker runs from the creation of its bean until its destruction, and is not a {@code Lifecycle}. Spring stops
 * every lifecycle, such as a web server or a listener container, before it destroys any bean. It then destroys beans in
 * the reverse order of their creation, so the broker is created first.
 */
@AutoConfiguration
@Conditional(Conditions.Enabled.class)
@Import(BeanNames.class)
public final class TidemarkAutoConfiguration {
    private static final Logger LOG = LoggerFactory.getLogger(TidemarkAutoConfiguration.class);

    TidemarkAutoConfiguration() {}

    @Bean
    @Lazy(false)
    TidemarkProperties tidemarkProperties(ConfigurableEnvironment environment, ListableBeanFactory beans) {
        TidemarkProperties properties = new TidemarkProperties(environment, placeholderSources(beans)).checked();
        properties.checkBackup(beans.containsBean(Backups.RUNNER));
        List<String> unused = unusedSecurity(properties, beans);
        if (!unused.isEmpty()) {
            throw new InvalidPropertiesException("these security settings have no effect, because the broker is"
                    + " disabled or a bean of the application replaces the configuration: keys=" + unused
                    + "; remove them or leave them empty, and secure that bean, or the client with tidemark.client.*");
        }
        return properties;
    }

    /** Returns the security properties from which no bean of the starter is configured. */
    private static List<String> unusedSecurity(TidemarkProperties properties, ListableBeanFactory beans) {
        List<String> ofClient = properties.securityProperties(Target.CLIENT);
        String[] configs = BeanFactoryUtils.beanNamesForTypeIncludingAncestors(beans, ClientConfig.class, true, false);
        boolean hasClient = beans.containsBeanDefinition("tidemarkClient") && configs.length == 0;
        // A profile may turn the broker off. Its settings mislead only if they could be meant for the client.
        boolean isTurnedOff = !properties.allowsBroker() && !(hasClient && ofClient.isEmpty());
        List<String> unused = new ArrayList<>();
        if (!beans.containsBeanDefinition("tidemarkBrokerConfig") && !isTurnedOff) {
            unused.addAll(properties.securityProperties(Target.BROKER));
        }
        if (!hasClient) {
            unused.addAll(ofClient);
        }
        return unused;
    }

    /** If an application has exactly one placeholder configurer, Spring binds properties from its sources. */
    private static PropertySources placeholderSources(ListableBeanFactory beans) {
        var configurers = beans.getBeansOfType(PropertySourcesPlaceholderConfigurer.class, false, false);
        try {
            return configurers.size() == 1
                    ? configurers.values().iterator().next().getAppliedPropertySources()
                    : new MutablePropertySources();
        } catch (IllegalStateException notAppliedYet) {
            return new MutablePropertySources();
        }
    }

    @Bean
    @Conditional(Conditions.BrokerConfigured.class)
    @ConditionalOnMissingBean({BrokerConfig.class, Broker.class})
    BrokerConfig tidemarkBrokerConfig(TidemarkProperties properties) {
        return properties.brokerConfig();
    }

    /**
     * Created only for a broker that needs it, and so destroyed after that broker and before the data source. It
     * follows Flyway and Liquibase, which may create the tables, and may reject a schema that already has some.
     */
    @Bean(BeanNames.PREFIX + "tidemarkDataSourceClient")
    @Lazy
    @DependsOnDatabaseInitialization
    @Conditional(Conditions.BrokerAllowed.class)
    @ConditionalOnBean(BrokerConfig.class)
    DataSourceClient tidemarkDataSourceClient(BrokerConfig config, BeanFactory beans) {
        return DataSourceClient.open(config, beans);
    }

    @Bean
    @Lazy(false)
    @Conditional(Conditions.BrokerAllowed.class)
    @ConditionalOnBean(BrokerConfig.class)
    @ConditionalOnMissingBean
    Broker tidemarkBroker(
            BrokerConfig config,
            TidemarkProperties properties,
            ObjectProvider<LoggingSystem> logging,
            ObjectProvider<DataSourceClient> database) {
        if (!properties.allowsBroker()) {
            throw builtOtherwise("with");
        }
        if (config.threading() == ThreadingMode.INVOKER) {
            throw new IllegalArgumentException("the starter does not call Broker.invoke: threading=INVOKER;"
                    + " use DEDICATED, or define the Broker bean and invoke it");
        }
        logging.ifUnique(system -> ZooKeeperLogging.applyDefaults(system, config.coordination()));
        if (DataSourceClient.isSelected(config)) {
            Coordination client = database.getObject().client().orElseThrow();
            return untilShutdown(() -> Broker.start(config, client));
        }
        // RestoreAtStart admits the other clients.
        boolean mayRestore = properties.restoreLocation().isPresent();
        return untilShutdown(() -> mayRestore ? Broker.startEmbeddedOnly(config) : Broker.start(config));
    }

    /** Spring's shutdown hook waits for the context to start, so SIGTERM must end a long step of that start. */
    static <T> T untilShutdown(Supplier<T> start) {
        Thread hook = new Runner("tidemark-cancel-start").newThread(Thread.currentThread()::interrupt);
        Runtime.getRuntime().addShutdownHook(hook);
        try {
            return start.get();
        } finally {
            try {
                Runtime.getRuntime().removeShutdownHook(hook);
            } catch (IllegalStateException shuttingDown) {
                // The hook has run or is about to.
            }
        }
    }

    @Bean
    @Conditional(Conditions.ClientConfigured.class)
    @ConditionalOnMissingBean
    Client tidemarkClient(
            TidemarkProperties properties,
            ObjectProvider<ClientConfig> configs,
            ObjectProvider<Broker> brokers,
            ObjectProvider<LoggingSystem> logging) {
        ClientConfig config = configs.getIfAvailable(properties::clientConfig);
        // Also starts the broker for a client that has bootstrap servers, which may include it.
        Broker broker = brokers.getIfUnique();
        String target = properties.bootstrapServers().orElse(null);
        if (target != null) {
            logging.ifUnique(system -> ZooKeeperLogging.applyDefaults(system, target));
            if (broker == null || broker.state().isRunning()) {
                return connect(target, config, properties.asksForOutbox());
            }
            // During a repair of the metadata, no broker is registered or replies.
            String brokerList = target.equals(broker.coordination()) ? broker.address() : target;
            return TidemarkClient.connect(brokerList, config, /* awaitsBroker= */ false);
        }
        if (broker == null) {
            throw new InvalidPropertiesException(
                    "the client needs tidemark.client.bootstrap-servers, or exactly one broker in this application");
        }
        return broker.client(config);
    }

    /** An outbox needs no broker. The first attempt still reports mistakes, such as a rejected login. */
    private static Client connect(String target, ClientConfig config, boolean hasOutbox) {
        try {
            return Client.connect(target, config);
        } catch (BrokersUnreachableException down) {
            if (!hasOutbox) {
                throw down;
            }
            Client client = TidemarkClient.connect(target, config, /* awaitsBroker= */ false);
            LOG.warn("the outbox keeps its rows until a broker replies: {}", down.getMessage());
            return client;
        }
    }

    @Bean
    @ConditionalOnBean(Broker.class)
    static BeanFactoryPostProcessor tidemarkKafkaAddress(ConfigurableEnvironment environment) {
        return beans -> environment.getPropertySources().addLast(new KafkaAddressSource(beans, environment));
    }

    /** An ahead-of-time build fixes the set of beans, so it cannot follow properties that appear only at run time. */
    @Bean
    @Lazy(false)
    @ConditionalOnMissingBean(Broker.class)
    SmartInitializingSingleton tidemarkMissingBrokerCheck(
            TidemarkProperties properties, ObjectProvider<Broker> brokers) {
        return () -> {
            if (properties.asksForBroker() && brokers.stream().findAny().isEmpty()) {
                throw builtOtherwise("without");
            }
        };
    }

    private static InvalidPropertiesException builtOtherwise(String preposition) {
        return new InvalidPropertiesException("the beans were chosen " + preposition
                + " a broker, as in an ahead-of-time build or with a placeholder configurer's files,"
                + " and the properties differ;"
                + " set tidemark.broker-enabled to the same value when building and running");
    }

    /** The beans of the {@code tidemark.backup.*} properties. An application may have excluded their library. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = "io.tidemark.backup.Backup")
    static class Backups {
        static final String RUNNER = BeanNames.PREFIX + "tidemarkBackupRunner";

        @Bean(BeanNames.PREFIX + "tidemarkRestore")
        static RestoreAtStart tidemarkRestore(ConfigurableListableBeanFactory beans) {
            return new RestoreAtStart(beans);
        }

        @Bean(RUNNER)
        static ApplicationBackup tidemarkBackupRunner(ConfigurableListableBeanFactory beans) {
            return new ApplicationBackup(beans);
        }

        /** A backup that no bean holds, as in an ahead-of-time build, counts too. */
        @Bean(BeanNames.PREFIX + "tidemarkBackupHealth")
        BackupHealth tidemarkBackupHealth(ApplicationBackup runner, ObjectProvider<Backup> backups) {
            return () -> Stream.concat(Stream.ofNullable(runner.running()), backups.stream())
                    .flatMap(backup -> backup.refusal().stream())
                    .findFirst();
        }

        /** Lets the application flush the backup, which {@link ApplicationBackup} closes. */
        @Bean(name = ApplicationBackup.BEAN, destroyMethod = "")
        @Lazy(false)
        @Conditional(Conditions.BackupConfigured.class)
        @ConditionalOnMissingBean
        @Nullable
        Backup tidemarkBackup(ApplicationBackup runner) {
            return runner.start();
        }
    }

    /** Spring Boot 3.4 and newer can create a bean before all others. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(BeanFactoryInitializer.class)
    static class BrokerFirst {
        @Bean
        BeanFactoryInitializer<ListableBeanFactory> tidemarkBrokerFirst() {
            return beans -> beans.getBeansOfType(Broker.class, false, false);
        }
    }
}
