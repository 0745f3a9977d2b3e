package io.tidemark.spring;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.TimeGauge;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.tidemark.backup.Backup;
import io.tidemark.broker.Broker;
import io.tidemark.client.Client;
import io.tidemark.micrometer.TidemarkMetrics;
import io.tidemark.statemachine.Replicated;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnExpression;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.ApplicationAvailabilityBean;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.annotation.Primary;
import org.springframework.core.env.Environment;

/**
 * Adds the broker to the application's readiness state. With Actuator and Micrometer, adds health and meters too.
 *
 * <p><b>Readiness.</b> If the application publishes {@code REFUSING_TRAFFIC} itself, that state applies even if the
 * broker is ready. An application keeps its own state if it has only a client, or defines an
 * {@code ApplicationAvailability} bean. The starter publishes no {@code AvailabilityChangeEvent}, so ask that bean for
 * the state. A stuck listener changes neither readiness nor liveness.
 *
 * <p><b>Health.</b> A state machine is {@code UP} when it is {@code READY}, {@code DOWN} when it is {@code DIVERGED},
 * {@code STOPPED} or {@code CLOSED}, and otherwise {@code OUT_OF_SERVICE}. With an embedded ZooKeeper, the detail
 * {@code ensembleMembers} has the state of each member. A bean named {@code tidemarkHealthIndicator} replaces the
 * indicator. It is {@code OUT_OF_SERVICE} while the cluster lacks records that its backup has.
 *
 * <p><b>Meters.</b> They have the tag {@code broker=ID}, {@code client=default} or {@code machine=NAME}. To replace
 * them, define beans named {@code tidemarkBrokerMetrics}, {@code tidemarkClientMetrics} or
 * {@code tidemarkMachineMetrics}. Those of the one {@code Backup} bean have no tag.
 */
@AutoConfiguration(
        after = {TidemarkAutoConfiguration.class, TidemarkMachineAutoConfiguration.class},
        beforeName = "org.springframework.boot.autoconfigure.availability.ApplicationAvailabilityAutoConfiguration")
@Conditional(Conditions.Enabled.class)
@Import(BeanNames.class)
public final class TidemarkActuatorAutoConfiguration {
    private static final String READINESS = "management.health.tidemark.readiness.enabled";
    private static final String HEALTH_ENABLED =
            "${management.health.tidemark.enabled:${management.health.defaults.enabled:true}}";

    TidemarkActuatorAutoConfiguration() {}

    /** Replaces Spring Boot's bean. It is primary because early releases of Spring Boot 3 keep their own beside it. */
    @Bean(BeanNames.PREFIX + "tidemarkAvailability")
    @Lazy(false)
    @Primary
    @ConditionalOnBean(Broker.class)
    @ConditionalOnMissingBean(ApplicationAvailability.class)
    @ConditionalOnExpression("${" + READINESS + ":${management.health.tidemark.enabled:true}}")
    ApplicationAvailabilityBean tidemarkAvailability(ObjectProvider<Broker> brokers, Environment environment) {
        // The condition has accepted the value, which may be an expression.
        boolean isContinuous = !environment.getProperty(READINESS, "false").equalsIgnoreCase("false");
        return new BrokerAvailability(brokers, isContinuous);
    }

    /** Health for Spring Boot 3. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = "org.springframework.boot.actuate.health.HealthIndicator")
    @ConditionalOnExpression(HEALTH_ENABLED)
    static class Boot3Health {
        @Bean
        @ConditionalOnBean(Client.class)
        @ConditionalOnMissingBean(name = "tidemarkHealthIndicator")
        org.springframework.boot.actuate.health.HealthIndicator tidemarkHealthIndicator(
                ObjectProvider<Broker> brokers,
                ObjectProvider<Client> clients,
                ObjectProvider<Replicated<?, ?>> machines,
                ObjectProvider<ManagedOutbox> outboxes,
                ObjectProvider<BackupHealth> backups) {
            Supplier<HealthCheck.Result> check =
                    HealthCheck.withBackup(HealthCheck.of(brokers, clients, machines, outboxes), backups);
            return () -> {
                HealthCheck.Result result = check.get();
                return org.springframework.boot.actuate.health.Health.status(result.status())
                        .withDetails(result.details())
                        .build();
            };
        }
    }

    /** Health for Spring Boot 4, which has the same types in another package. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = "org.springframework.boot.health.contributor.HealthIndicator")
    @ConditionalOnExpression(HEALTH_ENABLED)
    static class Boot4Health {
        @Bean
        @ConditionalOnBean(Client.class)
        @ConditionalOnMissingBean(name = "tidemarkHealthIndicator")
        HealthIndicator tidemarkHealthIndicator(
                ObjectProvider<Broker> brokers,
                ObjectProvider<Client> clients,
                ObjectProvider<Replicated<?, ?>> machines,
                ObjectProvider<ManagedOutbox> outboxes,
                ObjectProvider<BackupHealth> backups) {
            Supplier<HealthCheck.Result> check =
                    HealthCheck.withBackup(HealthCheck.of(brokers, clients, machines, outboxes), backups);
            return () -> {
                HealthCheck.Result result = check.get();
                return Health.status(result.status())
                        .withDetails(result.details())
                        .build();
            };
        }
    }

    /** Apart from the other meters, because the backup's library may be absent. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(
            name = {
                "io.micrometer.core.instrument.MeterRegistry",
                "io.tidemark.micrometer.TidemarkMetrics",
                "io.tidemark.backup.Backup"
            })
    static class BackupMeters {
        @Bean(BeanNames.PREFIX + "tidemarkBackupMetrics")
        @ConditionalOnSingleCandidate(Backup.class)
        TidemarkMetrics tidemarkBackupMetrics(ObjectProvider<Backup> backups) {
            Backup backup = backups.getIfUnique();
            return new TidemarkMetrics(backup == null ? List::of : backup::metrics, List.of(), Duration.ofSeconds(5));
        }
    }

    /** Actuator binds these beans to its registries. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(
            name = {"io.micrometer.core.instrument.MeterRegistry", "io.tidemark.micrometer.TidemarkMetrics"})
    static class Meters {
        @Bean
        @ConditionalOnSingleCandidate(Broker.class)
        @ConditionalOnMissingBean(name = "tidemarkBrokerMetrics")
        TidemarkMetrics tidemarkBrokerMetrics(Broker broker) {
            return TidemarkMetrics.of(broker);
        }

        @Bean
        @ConditionalOnSingleCandidate(Client.class)
        @ConditionalOnMissingBean(name = "tidemarkClientMetrics")
        TidemarkMetrics tidemarkClientMetrics(Client client) {
            return TidemarkMetrics.of(client, "default");
        }

        @Bean(BeanNames.PREFIX + "tidemarkOutboxMetrics")
        @Conditional(Conditions.OutboxConfigured.class)
        MeterBinder tidemarkOutboxMetrics(ManagedOutbox outbox, TidemarkProperties properties) {
            Supplier<Number> ageMs = () -> outbox.status().oldestAge().toMillis();
            Supplier<Number> otherRows = () -> outbox.otherClusters().stream()
                    .mapToLong(other -> other.rows())
                    .sum();
            return registry -> {
                TimeGauge.builder("tidemark.outbox.oldest.age", ageMs, TimeUnit.MILLISECONDS)
                        .description("The age of the oldest row that waits in the outbox for this cluster")
                        .tag("outbox", properties.outboxName())
                        .register(registry);
                Gauge.builder("tidemark.outbox.other.cluster.rows", otherRows)
                        .description("The rows that wait in the outbox for other clusters")
                        .tag("outbox", properties.outboxName())
                        .register(registry);
            };
        }

        /** Leaves out a second host of one name, because the meters of both would have the same tags. */
        @Bean
        @ConditionalOnBean(Replicated.class)
        @ConditionalOnMissingBean(name = "tidemarkMachineMetrics")
        TidemarkMetrics tidemarkMachineMetrics(List<Replicated<?, ?>> machines) {
            Map<String, Replicated<?, ?>> byName = new TreeMap<>();
            machines.forEach(machine -> byName.putIfAbsent(machine.status().name(), machine));
            return new TidemarkMetrics(
                    () -> byName.values().stream()
                            .flatMap(machine -> machine.metrics().stream())
                            .toList(),
                    List.of(),
                    Duration.ofSeconds(5));
        }
    }
}
