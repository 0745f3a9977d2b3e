package io.tidemark.spring;

import com.zaxxer.hikari.HikariDataSource;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.transport.ReceiverContext;
import io.micrometer.observation.transport.SenderContext;
import io.tidemark.client.NewTopic;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityListeners;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import jakarta.persistence.PostUpdate;
import jakarta.persistence.Transient;
import jakarta.persistence.Version;
import javax.sql.DataSource;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Profile;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.orm.hibernate5.SpringBeanContainer;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.annotation.EnableTransactionManagement;

/**
 * An application with two databases. Its profile selects JDBC behind a lazy proxy, JPA, or the
 * manager of a parent context.
 */
@EnableTransactionManagement
@ImportAutoConfiguration({
    TidemarkAutoConfiguration.class,
    TidemarkListenerAutoConfiguration.class,
    TidemarkActuatorAutoConfiguration.class
})
class DatabaseApplication {
    static final String MANAGER = "tidemarkTransactionManager";

    /** Without automatic commits, a row outside a transaction would vanish silently. */
    @Bean
    HikariDataSource pool(Environment environment) {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(environment.getProperty("url"));
        pool.setAutoCommit(false);
        pool.setMaximumPoolSize(environment.getProperty("connections", int.class, 6));
        pool.setConnectionTimeout(2000);
        return pool;
    }

    @Bean(MANAGER)
    @Profile("!jpa & !child")
    JdbcTransactionManager jdbcManager(DataSource pool) {
        return new JdbcTransactionManager(new LazyConnectionDataSourceProxy(pool));
    }

    @Bean
    @Profile("jpa")
    LocalContainerEntityManagerFactoryBean entities(DataSource pool, ConfigurableListableBeanFactory beans) {
        var factory = new LocalContainerEntityManagerFactoryBean();
        factory.setDataSource(pool);
        factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
        // As Spring Boot does, so that Spring creates the entity listeners.
        factory.getJpaPropertyMap().put("hibernate.resource.beans.container", new SpringBeanContainer(beans));
        factory.setManagedTypes(PersistenceManagedTypes.of(Account.class.getName()));
        return factory;
    }

    @Bean({"jpaManager", MANAGER})
    @Profile("jpa")
    JpaTransactionManager jpaManager(EntityManagerFactory entities) {
        return new JpaTransactionManager(entities);
    }

    @Bean
    JdbcTransactionManager otherManager(Environment environment) {
        return new JdbcTransactionManager(new DriverManagerDataSource(environment.getProperty("url")));
    }

    @Bean
    JdbcTemplate jdbc(ConfigurableApplicationContext context) {
        return new JdbcTemplate(ApplicationDatabase.of(context).source());
    }

    @Bean
    NewTopic ordersTopic() {
        return NewTopic.builder("orders").partitions(1).build();
    }

    @Bean
    NewTopic mailTopic() {
        return NewTopic.builder("mail").partitions(1).build();
    }

    /** Stands for a tracer: the name of the first observation is the trace's id. */
    @Bean
    ObservationRegistry observations() {
        ObservationRegistry registry = ObservationRegistry.create();
        registry.observationConfig().observationHandler(new ObservationHandler<>() {
            @Override
            public boolean supportsContext(Observation.Context context) {
                return true;
            }

            @Override
            public void onStart(Observation.Context context) {
                var parent = context.getParentObservation();
                String trace = parent == null
                        ? context.getName()
                        : parent.getContextView().get("trace");
                if (context instanceof SenderContext<?> sender) {
                    sender.getSetter().set(null, "traceparent", trace);
                } else if (context instanceof ReceiverContext<?> receiver) {
                    trace = String.valueOf(receiver.getGetter().get(null, "traceparent"));
                }
                context.put("trace", trace);
            }
        });
        return registry;
    }

    /** JPA needs this listener before it can offer transactions, and the outbox needs those. */
    static class AccountEvents {
        private final TidemarkOutbox outbox;

        AccountEvents(TidemarkOutbox outbox) {
            this.outbox = outbox;
        }

        @PostUpdate
        void updated(Account account) {
            if (account.mailOnUpdate != null) {
                outbox.send("mail", "key", account.mailOnUpdate);
            }
        }
    }

    @Entity(name = "account")
    @EntityListeners(AccountEvents.class)
    static class Account {
        @Id
        int id;

        @Version
        int version;

        int cents;

        @Transient
        String mailOnUpdate;
    }
}
