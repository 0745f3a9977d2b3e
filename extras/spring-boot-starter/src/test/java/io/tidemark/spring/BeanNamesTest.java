package io.tidemark.spring;

import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import io.tidemark.client.NewTopic;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.DependsOn;
import org.springframework.stereotype.Component;

/** An application may use any bean name that is not reserved, and may refer to some beans by their plain names. */
final class BeanNamesTest {
    private static final List<String> RESERVED = List.of(
            "tidemarkBroker",
            "tidemarkBrokerConfig",
            "tidemarkBrokerFirst",
            "tidemarkBrokerMetrics",
            "tidemarkClient",
            "tidemarkClientMetrics",
            "tidemarkHealthIndicator",
            "tidemarkKafkaAddress",
            "tidemarkMachine",
            "tidemarkMachineMetrics",
            "tidemarkMissingBrokerCheck",
            "tidemarkProperties");
    private static final Map<String, Class<?>> RELEASED = Map.of(
            "tidemarkAvailability", BrokerAvailability.class,
            "tidemarkDataSourceClient", DataSourceClient.class,
            "tidemarkListeners", ListenerContainer.class,
            "tidemarkTemplate", TidemarkTemplate.class,
            "tidemarkTopics", TopicBeans.class,
            "tidemarkTraces", Traces.class);

    @TempDir
    Path directory;

    /** Any type that the starter does not know. */
    record Own() {}

    @Component("tidemarkListeners")
    static class Orders {
        final List<String> seen = new CopyOnWriteArrayList<>();

        @Bean
        static NewTopic tidemarkTopics() {
            return NewTopic.builder("orders").partitions(1).build();
        }

        @Bean({"own", "tidemarkTemplate"})
        static Own own() {
            return new Own();
        }

        @TidemarkListener(topic = "orders", group = "billing")
        void on(String order) {
            seen.add(order);
        }
    }

    @AutoConfiguration(after = {TidemarkListenerAutoConfiguration.class, TidemarkActuatorAutoConfiguration.class})
    static class Later {
        @Bean
        Own tidemarkAvailability() {
            return new Own();
        }

        @Bean
        @ConditionalOnMissingBean(name = "tidemarkTraces")
        Own tidemarkTraces() {
            return new Own();
        }
    }

    @DependsOn({"tidemarkTopics", "tidemarkListeners"})
    record Dependent(@Qualifier("tidemarkTemplate") Object template) {}

    private ApplicationContextRunner runner() {
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(
                        TidemarkAutoConfiguration.class,
                        TidemarkListenerAutoConfiguration.class,
                        TidemarkActuatorAutoConfiguration.class))
                .withPropertyValues(
                        "tidemark.broker-id=1", "tidemark.data-directory=" + directory, "tidemark.coordination=local:");
    }

    @Test
    @Tag("slow")
    void shouldGiveNoNewBeanAPlainName() {
        List<String> names = new ClassFileImporter()
                        .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
                        .importPackages("io.tidemark.spring")
                        .stream()
                        .flatMap(type -> type.getMethods().stream())
                        .filter(method -> method.isAnnotatedWith(Bean.class))
                        .flatMap(method -> {
                            Bean bean = method.getAnnotationOfType(Bean.class);
                            String[] given = bean.value().length > 0 ? bean.value() : bean.name();
                            return given.length > 0 ? Stream.of(given) : Stream.of(method.getName());
                        })
                        .toList();

        assertTrue(names.contains("tidemarkBroker"), names::toString);
        assertEquals(
                List.of(),
                names.stream()
                        .filter(name -> !name.startsWith(BeanNames.PREFIX) && !RESERVED.contains(name))
                        .toList(),
                "an application may have a bean of this name; start the name with BeanNames.PREFIX");
    }

    @Test
    @Tag("slow")
    void shouldWorkBesideTheApplicationsBeansOfTheSameNames() {
        runner().withUserConfiguration(Orders.class)
                .withConfiguration(AutoConfigurations.of(Later.class))
                .withBean("tidemarkDataSourceClient", Own.class, Own::new)
                .run(context -> {
                    RELEASED.forEach((name, type) -> {
                        assertFalse(type.isInstance(context.getBean(name)), name);
                        assertInstanceOf(type, context.getBean(BeanNames.PREFIX + name));
                    });
                    assertInstanceOf(BrokerAvailability.class, context.getBean(ApplicationAvailability.class));

                    context.getBean(TidemarkTemplate.class)
                            .send("orders", null, "pears")
                            .join();
                    Orders orders = context.getBean("tidemarkListeners", Orders.class);
                    await("the record", () -> orders.seen.contains("pears"));
                });
    }

    @Test
    void shouldAnswerToThePlainNamesThatAreFree() {
        runner().withUserConfiguration(Dependent.class).run(context -> {
            RELEASED.forEach((name, type) -> assertEquals(List.of(name), List.of(context.getBeanNamesForType(type))));
            TidemarkTemplate template = context.getBean(TidemarkTemplate.class);
            assertSame(template, context.getBean(Dependent.class).template());

            new ApplicationContextRunner()
                    .withParent(context)
                    .withConfiguration(AutoConfigurations.of(TidemarkListenerAutoConfiguration.class))
                    .run(child -> {
                        assertSame(template, child.getBean(TidemarkTemplate.class));
                        assertSame(child.getBean(ListenerContainer.class), child.getBean("tidemarkListeners"));
                    });
        });
    }

    @Test
    void shouldLetATemplateOfThePlainNameReplaceTheStarters() {
        TidemarkTemplate own = new TidemarkTemplate(null, null, null, false);

        runner().withBean("tidemarkTemplate", TidemarkTemplate.class, () -> own)
                .run(context -> assertSame(own, context.getBean(TidemarkTemplate.class)));
    }
}
