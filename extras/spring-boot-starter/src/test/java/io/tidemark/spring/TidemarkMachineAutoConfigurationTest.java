package io.tidemark.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tidemark.statemachine.Codec;
import io.tidemark.statemachine.Replicated;
import io.tidemark.statemachine.Snapshot;
import io.tidemark.statemachine.StateMachine;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;

final class TidemarkMachineAutoConfigurationTest {
    @TempDir
    Path directory;

    record Sell(String item, int count) {}

    abstract static class Stateless<C, R> implements StateMachine<C, R> {
        @Override
        public Snapshot snapshot() {
            return out -> {};
        }

        @Override
        public void restore(InputStream in) {}
    }

    static class Shop extends Stateless<Sell, List<Sell>> {
        @Override
        public List<Sell> apply(long offset, long timeMs, Sell sell) {
            return List.of(new Sell(sell.item(), 10 / sell.count()));
        }
    }

    static class ChangedShop extends Stateless<Sell, List<Sell>> {
        @Override
        public List<Sell> apply(long offset, long timeMs, Sell sell) {
            return List.of();
        }
    }

    record Service(Replicated<Sell, List<Sell>> node) {}

    static class OwnBeans {
        @Bean
        Codec<Sell> constant() {
            return Codec.of(sell -> new byte[0], bytes -> new Sell("constant", 1));
        }

        @Bean
        Consumer<Replicated.Builder> twoReplicas() {
            return builder -> builder.replicas(2);
        }
    }

    private ApplicationContextRunner withBroker() {
        return new ApplicationContextRunner()
                .withClassLoader(new FilteredClassLoader("org.springframework.boot.health"))
                .withConfiguration(AutoConfigurations.of(
                        TidemarkAutoConfiguration.class,
                        TidemarkMachineAutoConfiguration.class,
                        TidemarkActuatorAutoConfiguration.class))
                .withPropertyValues(
                        "tidemark.broker-id=1", "tidemark.data-directory=" + directory, "tidemark.coordination=local:");
    }

    private ApplicationContextRunner withShop() {
        return withBroker()
                .withPropertyValues("tidemark.machine-name=shop")
                .withBean(Shop.class)
                .withBean(Service.class);
    }

    private static String health(ApplicationContext context) {
        return context.getBean(HealthIndicator.class).health().getStatus().getCode();
    }

    @Test
    void shouldReplicateABeanAndFollowItsHealth() {
        withShop().run(context -> {
            var node = context.getBean(Service.class).node();
            assertEquals(
                    List.of(new Sell("pear", 5)),
                    node.submit(new Sell("pear", 2)).join());
            assertEquals("UP", health(context));
            MeterRegistry registry = new SimpleMeterRegistry();
            context.getBeansOfType(MeterBinder.class).values().forEach(binder -> binder.bindTo(registry));
            assertEquals(
                    1,
                    registry.get("tidemark.machine.ready")
                            .tag("machine", "shop")
                            .gauge()
                            .value());

            assertThrows(CompletionException.class, node.submit(new Sell("pear", 0))::join);
            assertEquals("DOWN", health(context));
        });
    }

    @Test
    @Tag("slow")
    void shouldBeDownAfterAChangeOfResultsOnlyIfStrict() {
        withShop()
                .run(context -> context.getBean(Service.class)
                        .node()
                        .submit(new Sell("pear", 2))
                        .join());
        for (boolean isStrict : List.of(false, true)) {
            withBroker()
                    .withPropertyValues("tidemark.machine-name=shop")
                    .withPropertyValues(isStrict ? "tidemark.machine-strict-results=true" : "other=")
                    .withBean(ChangedShop.class)
                    .run(context -> {
                        Replicated<?, ?> node = context.getBean(Replicated.class);
                        node.ready().join();
                        assertTrue(node.status().resultsDiffer());
                        assertEquals(isStrict ? "DOWN" : "UP", health(context));
                    });
        }
    }

    @Test
    @Tag("slow")
    void shouldUseTheApplicationsMapperCodecAndSettings() {
        withShop().withBean(com.fasterxml.jackson.databind.ObjectMapper.class).run(context -> {
            var node = context.getBean(Service.class).node();
            assertEquals(
                    List.of(new Sell("fig", 1)),
                    node.submit(new Sell("fig", 10)).join());
        });
        withShop().withUserConfiguration(OwnBeans.class).run(context -> {
            assertEquals(
                    "constant",
                    new Codecs(context, null)
                            .<Sell>ofMachine(Shop.class, 0)
                            .decode(new byte[0])
                            .item());
            assertThrows(
                    CompletionException.class,
                    context.getBean(Service.class).node().ready()::join);
        });
    }

    @Test
    @Tag("slow")
    void shouldNeedBothTheNameAndTheBean() {
        withBroker()
                .withBean(Shop.class)
                .run(context -> assertEquals(Map.of(), context.getBeansOfType(Replicated.class)));
        withBroker()
                .withPropertyValues("tidemark.machine-name=shop")
                .run(context ->
                        assertTrue(context.getStartupFailure().getMessage().contains("exactly one bean")));
    }
}
