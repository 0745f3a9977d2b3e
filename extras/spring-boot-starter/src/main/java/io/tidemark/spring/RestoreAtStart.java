package io.tidemark.spring;

import io.tidemark.backup.BackupException;
import io.tidemark.backup.Restore;
import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerState;
import io.tidemark.client.Client;
import io.tidemark.client.TidemarkException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.core.PriorityOrdered;

/**
 * Restores an empty cluster before Spring passes its broker to any bean. Waiting for the client would be too late for
 * the beans that use the broker itself, or its Kafka address. Clients of other processes are admitted only afterwards,
 * because a single record of theirs would make the cluster count as used.
 */
final class RestoreAtStart implements BeanPostProcessor, PriorityOrdered, SmartInitializingSingleton {
    private static final Logger LOG = LoggerFactory.getLogger(RestoreAtStart.class);

    private final ListableBeanFactory beans;
    private volatile boolean hasSeenBroker;

    RestoreAtStart(ListableBeanFactory beans) {
        this.beans = beans;
    }

    /** Spring then registers it before it creates the application's post-processors, which may need the broker. */
    @Override
    public int getOrder() {
        return LOWEST_PRECEDENCE;
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (bean instanceof Broker broker) {
            hasSeenBroker = true;
            TidemarkProperties properties = beans.getBean(TidemarkProperties.class);
            try {
                properties.restoreLocation().ifPresent(location -> restore(broker, location, properties));
                // An application's own bean uses startEmbeddedOnly also in the tests and profiles without a restore.
                broker.admitClients();
            } catch (RuntimeException | Error e) {
                // Spring does not destroy a bean whose creation has failed.
                broker.close();
                throw e;
            }
        }
        return bean;
    }

    private static void restore(Broker broker, String location, TidemarkProperties properties) {
        if (!broker.coordination().startsWith("local:")) {
            throw needsLocalBroker();
        }
        if (broker.isExposed()) {
            throw new InvalidPropertiesException(PropertyNames.BACKUP_RESTORE.property()
                    + " cannot restore a broker with a fixed port that other processes can already write to; start it"
                    + " with Broker.startEmbeddedOnly, or define a BrokerConfig bean instead of the Broker bean");
        }
        // A wrong setting should not fail the start only after a long restore.
        var unused = BackupProperties.builder(location, properties);
        if (broker.state().status() == BrokerState.Status.FENCED) {
            LOG.warn(
                    "nothing is restored, because the broker is fenced: {}",
                    broker.state().reason());
            return;
        }
        Restore.Builder restore = Restore.builder(location).ifEmpty();
        try (Client client = broker.client()) {
            TidemarkAutoConfiguration.untilShutdown(
                    () -> BackupProperties.check(PropertyNames.BACKUP_LOCATION, () -> restore.plan(client))
                            .run());
        } catch (BackupException | TidemarkException e) {
            throw new RestoreFailedException(e);
        }
    }

    @Override
    public void afterSingletonsInstantiated() {
        if (beans.getBean(TidemarkProperties.class).restoreLocation().isEmpty()) {
            return;
        }
        if (beans.getBeanProvider(Broker.class).getIfUnique() == null) {
            throw needsLocalBroker();
        }
        if (!hasSeenBroker && beans.getBeanNamesForType(Broker.class).length > 0) {
            throw new InvalidPropertiesException(PropertyNames.BACKUP_RESTORE.property()
                    + " cannot restore a broker that Spring has not created, or has created before its post-processors;"
                    + " define the broker in a @Bean method, and use it in no BeanFactoryPostProcessor");
        }
    }

    private static InvalidPropertiesException needsLocalBroker() {
        return new InvalidPropertiesException(PropertyNames.BACKUP_RESTORE.property()
                + " needs one embedded broker with tidemark.coordination=local:; remove the property. In a cluster, an"
                + " empty broker gets its records from the others, and a lost cluster needs 'tidemark backup restore'");
    }
}
