package io.tidemark.spring;

import io.tidemark.backup.Backup;
import io.tidemark.broker.Broker;
import io.tidemark.client.Client;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.DestructionAwareBeanPostProcessor;
import org.springframework.core.PriorityOrdered;

/**
 * Runs the backup of {@code tidemark.backup.location}. Thread-safe.
 *
 * <p>It reads from the embedded broker through a client of its own, or else through the {@link Client} bean. It closes
 * just before that bean is destroyed, which follows all beans that use it. As an ordinary bean it would close before
 * those that were created earlier, and its last point would lack what they send or commit when they stop.
 */
final class ApplicationBackup
        implements DestructionAwareBeanPostProcessor, PriorityOrdered, SmartInitializingSingleton, DisposableBean {
    static final String BEAN = BeanNames.PREFIX + "tidemarkBackup";

    private static final Logger LOG = LoggerFactory.getLogger(ApplicationBackup.class);

    /** A backup, the name of the bean from which it reads, and the client that was opened for it. */
    private record Running(
            Backup backup, String source, @Nullable Client ownClient) {}

    private final ConfigurableListableBeanFactory beans;
    private volatile @Nullable Running running;

    ApplicationBackup(ConfigurableListableBeanFactory beans) {
        this.beans = beans;
    }

    /** Spring then registers it before it creates the application's post-processors, which may need the broker. */
    @Override
    public int getOrder() {
        return LOWEST_PRECEDENCE;
    }

    /** Returns null if the backup is turned off. Contacts neither the store nor the cluster. Call it once. */
    @Nullable
    Backup start() {
        TidemarkProperties properties = beans.getBean(TidemarkProperties.class);
        String location = properties.backupLocation().orElse(null);
        if (location == null) {
            return null;
        }
        Backup.Builder builder = BackupProperties.builder(location, properties);
        Running started = BackupProperties.check(PropertyNames.BACKUP_LOCATION, () -> start(builder));
        running = started;
        return started.backup;
    }

    private Running start(Backup.Builder builder) {
        Broker broker = beans.getBeanProvider(Broker.class).getIfUnique();
        if (broker != null) {
            if (broker.coordination().startsWith("local:")) {
                // No other instance can be running, so a lease is that of a killed one.
                builder.takeOver();
            }
            Client client = broker.client();
            return new Running(builder.start(client), nameOf(Broker.class), client);
        }
        Client client = beans.getBeanProvider(Client.class).getIfUnique();
        if (client == null) {
            throw new InvalidPropertiesException("tidemark.backup.location needs a broker or one Client bean;"
                    + " configure a broker, or set tidemark.client.bootstrap-servers");
        }
        return new Running(builder.start(client), nameOf(Client.class), null);
    }

    /** Returns the starter's backup while it runs. */
    @Nullable
    Backup running() {
        Running current = running;
        return current == null ? null : current.backup;
    }

    private String nameOf(Class<?> type) {
        return beans.resolveNamedBean(type).getBeanName();
    }

    /** An ahead-of-time build has no bean for a location that appears only at run time. */
    @Override
    public void afterSingletonsInstantiated() {
        if (beans.containsBeanDefinition(BEAN)) {
            return;
        }
        if (BeanFactoryUtils.beanNamesForTypeIncludingAncestors(beans, Backup.class, true, false).length == 0) {
            var unused = start();
        } else if (beans.getBean(TidemarkProperties.class).backupLocation().isPresent()) {
            LOG.info("another Backup bean replaces the backup of tidemark.backup.location");
        }
    }

    @Override
    public boolean requiresDestruction(Object bean) {
        return bean instanceof Broker || bean instanceof Client;
    }

    @Override
    public void postProcessBeforeDestruction(Object bean, String name) {
        Running current = running;
        if (current != null && current.source.equals(name)) {
            destroy();
        }
    }

    /** Spring calls this last. It matters if this context does not destroy the bean from which the backup reads. */
    @Override
    public void destroy() {
        Running current = running;
        running = null;
        if (current != null) {
            current.backup.close();
            if (current.ownClient != null) {
                current.ownClient.close();
            }
        }
    }
}
