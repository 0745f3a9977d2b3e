package io.tidemark.spring;

import io.tidemark.broker.Broker;
import io.tidemark.client.Client;
import io.tidemark.statemachine.Replicated;
import io.tidemark.statemachine.StateMachine;
import java.util.function.Consumer;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Lazy;

/**
 * Replicates the application's {@link StateMachine} bean if {@code tidemark.machine-name} is set. The bean alone does
 * not suffice, because the application may start a host with it itself.
 */
@AutoConfiguration(after = TidemarkAutoConfiguration.class)
@Conditional(Conditions.MachineConfigured.class)
public final class TidemarkMachineAutoConfiguration {
    TidemarkMachineAutoConfiguration() {}

    @Bean
    @Lazy(false)
    @ConditionalOnMissingBean
    Replicated<?, ?> tidemarkMachine(
            TidemarkProperties properties,
            ObjectProvider<StateMachine<?, ?>> machines,
            ObjectProvider<Broker> brokers,
            ObjectProvider<Client> clients,
            ObjectProvider<Consumer<Replicated.Builder>> customizers,
            ListableBeanFactory beans) {
        StateMachine<?, ?> machine = machines.getIfUnique();
        Client client = clients.getIfUnique();
        if (machine == null || client == null) {
            throw new InvalidPropertiesException(
                    machine == null
                            ? "tidemark.machine-name needs exactly one bean of type StateMachine, or a primary one"
                            : "tidemark.machine-name needs a broker, or tidemark.client.bootstrap-servers");
        }
        String name = properties.machineName();
        Broker broker = properties.bootstrapServers().isPresent() ? null : brokers.getIfUnique();
        Replicated.Builder builder =
                broker == null ? Replicated.builder(name, client) : Replicated.builder(name, broker);
        builder.strictResults(properties.hasStrictResults());
        customizers.orderedStream().forEach(customizer -> customizer.accept(builder));
        return start(builder, machine, beans);
    }

    private static <C, R> Replicated<C, R> start(
            Replicated.Builder builder, StateMachine<C, R> machine, ListableBeanFactory beans) {
        Class<?> type = AopProxyUtils.ultimateTargetClass(machine);
        Codecs codecs = new Codecs(beans, type.getClassLoader());
        return builder.start(machine, codecs.<C>ofMachine(type, 0), codecs.<R>ofMachine(type, 1));
    }
}
