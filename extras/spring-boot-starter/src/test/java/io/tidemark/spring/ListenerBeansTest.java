package io.tidemark.spring;

import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.client.NewTopic;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.aop.MethodBeforeAdvice;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.BeanCreationException;
import org.springframework.beans.factory.FactoryBean;
import org.springframework.boot.LazyInitializationBeanFactoryPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.annotation.Scope;
import org.springframework.context.annotation.ScopedProxyMode;
import org.springframework.context.support.GenericApplicationContext;

/** Listener methods of beans whose definitions do not name their classes. */
@Tag("slow")
final class ListenerBeansTest {
    @TempDir
    Path directory;

    interface Handler {
        void on(String value);
    }

    abstract static class Named {
        String name;
        Set<String> seen;
    }

    static class Annotated extends Named {
        @TidemarkListener(topic = "orders", group = "#{T(java.util.UUID).randomUUID().toString()}")
        public void on(String value) {
            seen.add(name);
        }
    }

    /** Only this class links the interface with the inherited method. */
    static class Inheriting extends Annotated implements Handler {}

    static class Base {
        final Set<String> seen = ConcurrentHashMap.newKeySet();

        @Bean
        static NewTopic orders() {
            return NewTopic.builder("orders").partitions(1).build();
        }

        Inheriting handler(String name) {
            Inheriting handler = new Inheriting();
            handler.name = name;
            handler.seen = seen;
            return handler;
        }

        Handler proxy(Handler target) {
            ProxyFactory proxy = new ProxyFactory(target);
            proxy.addAdvice((MethodBeforeAdvice) (method, arguments, called) -> seen.add("advice"));
            return (Handler) proxy.getProxy();
        }
    }

    static class Product extends Base {
        @Bean
        FactoryBean<Handler> product() {
            return new FactoryBean<>() {
                @Override
                public Handler getObject() {
                    return handler("product");
                }

                @Override
                public Class<?> getObjectType() {
                    return Handler.class;
                }
            };
        }
    }

    static class Hidden extends Product {
        @Bean
        Handler byInterface() {
            return handler("byInterface");
        }

        @Bean
        Named bySuperclass() {
            return handler("bySuperclass");
        }

        @Bean
        Object byObject() {
            return handler("byObject");
        }

        @Bean
        Handler proxied() {
            return proxy(handler("proxied"));
        }

        @Bean
        Supplier<String> unrelated() {
            return () -> "lazy";
        }
    }

    static class Wrapped extends Base {
        @Bean
        Inheriting target() {
            return handler("target");
        }

        @Bean
        Handler wrapper(Inheriting target) {
            return proxy(target);
        }

        @Bean
        @Scope("prototype")
        Annotated prototype() {
            return handler("prototype");
        }

        @Bean
        @Scope(value = "prototype", proxyMode = ScopedProxyMode.TARGET_CLASS)
        Annotated scoped() {
            return handler("scoped");
        }
    }

    static class Siblings extends Base {
        @Bean
        Inheriting listening() {
            return handler("listening");
        }

        @Bean
        @Lazy
        Named other() {
            throw new IllegalStateException("must stay lazy");
        }

        @Bean
        Annotated annotated() {
            return new Annotated();
        }
    }

    static class Invalid {
        @TidemarkListener(topic = "orders", group = "g")
        void on() {}
    }

    private ApplicationContextRunner eager(Class<?> beans) {
        return new ApplicationContextRunner()
                .withConfiguration(
                        AutoConfigurations.of(TidemarkAutoConfiguration.class, TidemarkListenerAutoConfiguration.class))
                .withUserConfiguration(beans)
                .withPropertyValues(
                        "tidemark.broker-id=1", "tidemark.data-directory=" + directory, "tidemark.coordination=local:");
    }

    private ApplicationContextRunner lazy(Class<?> beans) {
        return eager(beans)
                .withInitializer(context ->
                        context.addBeanFactoryPostProcessor(new LazyInitializationBeanFactoryPostProcessor()));
    }

    private static void assertReceivers(ApplicationContext context, String... names) {
        Set<String> seen = context.getBean(Base.class).seen;
        seen.clear();
        context.getBean(TidemarkTemplate.class).send("orders", null, "a").join();
        await("the listeners", () -> seen.containsAll(List.of(names)));
    }

    private static Set<String> ids(ApplicationContext context) {
        return context.getBean(ListenerRegistry.class).ids();
    }

    @Test
    void shouldStartLazyListenersAndCreateNoOtherBean() {
        lazy(Hidden.class).run(context -> {
            assertEquals(
                    Set.of("product.on", "byInterface.on", "bySuperclass.on", "byObject.on", "proxied.on"),
                    ids(context));
            assertReceivers(context, "product", "byInterface", "bySuperclass", "byObject", "proxied", "advice");
            assertFalse(context.getBeanFactory().containsSingleton("unrelated"));
        });
    }

    @Test
    void shouldCreateNoLazyBeanForSharingASupertypeWithAKnownListener() {
        eager(Siblings.class).run(context -> assertEquals(Set.of("listening.on", "annotated.on"), ids(context)));
    }

    @Test
    void shouldStartTheProductOfAFactoryBeanWithoutLazyInitialization() {
        eager(Product.class).run(context -> assertEquals(Set.of("product.on"), ids(context)));
    }

    @Test
    void shouldStartOneListenerForABeanWithAProxyOrSeveralInstances() {
        eager(Wrapped.class).run(context -> {
            context.getBean("prototype");
            assertReceivers(context, "target", "prototype", "scoped");
            assertEquals(Set.of("target.on", "prototype.on", "scoped.on"), ids(context));
        });
    }

    @Test
    void shouldStartAndStopTheListenerOfABeanThatIsCreatedLater() {
        lazy(Base.class).run(context -> {
            var source = context.getSourceApplicationContext(GenericApplicationContext.class);
            source.registerBean(
                    "late", Handler.class, () -> context.getBean(Base.class).handler("late"));
            source.registerBean(
                    "stopped", Handler.class, () -> context.getBean(Base.class).handler("stopped"));
            context.getBean("late");
            assertReceivers(context, "late");

            context.stop();
            context.getBean("stopped");
            assertEquals(List.of(), context.getBean(Client.class).listeners());
            context.start();
            assertEquals(Set.of("late.on", "stopped.on"), ids(context));
            assertEquals(2, context.getBean(Client.class).listeners().size());
        });
    }

    @Test
    void shouldFailEachCreationOfALateBeanWithAnInvalidMethod() {
        lazy(Base.class).run(context -> {
            context.getSourceApplicationContext(GenericApplicationContext.class).registerBean("late", Invalid.class);
            for (int attempt = 0; attempt < 2; attempt++) {
                var failure = assertThrows(BeanCreationException.class, () -> context.getBean("late"));
                assertTrue(failure.getMessage().contains("must have one parameter"), failure::getMessage);
            }
        });
    }
}
