package io.tidemark.spring;

import jakarta.servlet.ServletContext;
import org.springframework.beans.factory.BeanFactoryInitializer;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.web.servlet.ServletContextInitializer;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.weaving.LoadTimeWeaverAware;
import org.springframework.instrument.classloading.LoadTimeWeaver;
import org.springframework.util.ClassUtils;

/**
 * Starts the outbox after the database's initializers, such as Flyway, and before the application's beans, which may
 * send while they are created. Every version of Spring creates the beans that are {@link LoadTimeWeaverAware} first, so
 * this one has that interface.
 */
final class OutboxStart implements LoadTimeWeaverAware, SmartInitializingSingleton {
    private final ManagedOutbox outbox;

    OutboxStart(ManagedOutbox outbox) {
        this.outbox = outbox;
        outbox.start();
    }

    @Override
    public void setLoadTimeWeaver(LoadTimeWeaver unused) {}

    @Override
    public void afterSingletonsInstantiated() {
        outbox.requireStarted();
    }

    /**
     * A servlet container creates its filters, and the beans that they use, even earlier. It begins with the beans that
     * are a {@link ServletContextInitializer}, in the order of their definitions, so the first of those starts the
     * outbox.
     */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = "jakarta.servlet.ServletContext")
    @Conditional(Conditions.OutboxConfigured.class)
    static class BeforeFilters {
        private static final String BEAN = BeanNames.PREFIX + "tidemarkOutboxBeforeFilters";
        private static final String TEST_PROPERTIES =
                "org.springframework.test.context.support.DynamicPropertyRegistrarBeanInitializer";

        /** Only its creation matters. */
        private record First() implements ServletContextInitializer {
            @Override
            public void onStartup(ServletContext context) {}
        }

        @Bean(BEAN + "Order")
        static BeanFactoryPostProcessor tidemarkOutboxOrder() {
            return beans -> {
                BeanDefinitionRegistry registry = (BeanDefinitionRegistry) beans;
                for (String name : beans.getBeanNamesForType(ServletContextInitializer.class, true, false)) {
                    if (!name.equals(BEAN) && beans.containsBeanDefinition(name) && !beans.containsSingleton(name)) {
                        BeanDefinition definition = registry.getBeanDefinition(name);
                        registry.removeBeanDefinition(name);
                        registry.registerBeanDefinition(name, definition);
                    }
                }
            };
        }

        @Bean(BEAN)
        static ServletContextInitializer tidemarkOutboxBeforeFilters(ConfigurableListableBeanFactory beans) {
            // New threads would inherit Tomcat's class loader, and Tomcat would report them as leaks when it stops.
            ClassLoader containers = ClassUtils.overrideThreadContextClassLoader(beans.getBeanClassLoader());
            try {
                if (!beans.containsSingleton(TidemarkOutbox.START_BEAN)) {
                    applyTestProperties(beans);
                    beans.getBean(TidemarkOutbox.START_BEAN);
                }
            } finally {
                ClassUtils.overrideThreadContextClassLoader(containers);
            }
            return new First();
        }

        /** A test's {@code DynamicPropertyRegistrar} may name the database, but Spring calls it after the filters. */
        @SuppressWarnings("unchecked")
        private static void applyTestProperties(ConfigurableListableBeanFactory beans) {
            if (ClassUtils.isPresent(TEST_PROPERTIES, beans.getBeanClassLoader())) {
                Class<?> type = ClassUtils.resolveClassName(TEST_PROPERTIES, beans.getBeanClassLoader());
                for (Object initializer :
                        beans.getBeansOfType(type, false, false).values()) {
                    ((BeanFactoryInitializer<ListableBeanFactory>) initializer).initialize(beans);
                }
            }
        }
    }
}
