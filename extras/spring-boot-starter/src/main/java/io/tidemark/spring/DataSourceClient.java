package io.tidemark.spring;

import io.tidemark.broker.BrokerConfig;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.Optional;
import javax.sql.DataSource;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.NoSuchBeanDefinitionException;

/**
 * The broker's coordination client for {@code tidemark.coordination=datasource:CLUSTER}. The bean is no {@link
 * Coordination} itself, so that it never competes with one of the application.
 */
record DataSourceClient(Optional<Coordination> client) implements AutoCloseable {
    private static final String SCHEME = "datasource:";

    private static final String OWN_BEAN = "tidemarkDataSource";

    /** Found by name, because the starter does not depend on the back end. */
    private static final String BACK_END = "io.tidemark.coordination.postgres.PostgresCoordination";

    static boolean isSelected(BrokerConfig config) {
        return config.coordination().startsWith(SCHEME);
    }

    static DataSourceClient open(BrokerConfig config, BeanFactory beans) {
        if (!isSelected(config)) {
            // An application may ask for all its beans.
            return new DataSourceClient(Optional.empty());
        }
        CoordinationConfig settings = config.coordinationSecurity()
                .applyTo(CoordinationConfig.builder().clientName("tidemark-" + config.brokerId() + "-coordination"))
                .build();
        String cluster = config.coordination().substring(SCHEME.length());
        try {
            Method open =
                    Class.forName(BACK_END).getMethod("open", DataSource.class, String.class, CoordinationConfig.class);
            return new DataSourceClient(
                    Optional.of((Coordination) open.invoke(null, dataSource(beans), cluster, settings)));
        } catch (InvocationTargetException rejected) {
            throw invalid(config, String.valueOf(rejected.getTargetException().getMessage()));
        } catch (ReflectiveOperationException missing) {
            throw invalid(config, "add the dependency io.tidemark:tidemark-coordination-postgres");
        } catch (NoSuchBeanDefinitionException unclear) {
            throw invalid(config, "the application needs one DataSource, a primary one, or one named " + OWN_BEAN);
        }
    }

    private static DataSource dataSource(BeanFactory beans) {
        return beans.containsBean(OWN_BEAN)
                ? beans.getBean(OWN_BEAN, DataSource.class)
                : beans.getBean(DataSource.class);
    }

    private static InvalidPropertiesException invalid(BrokerConfig config, String advice) {
        return new InvalidPropertiesException(
                "cannot use tidemark.coordination=" + config.coordination() + ": " + advice);
    }

    @Override
    public void close() {
        client.ifPresent(Coordination::close);
    }
}
