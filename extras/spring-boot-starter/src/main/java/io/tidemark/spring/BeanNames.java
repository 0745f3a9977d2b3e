package io.tidemark.spring;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.BeanDefinitionRegistryPostProcessor;

/**
 * Keeps the starter's beans from taking names that an application may use. A new bean's name starts with {@link
 * #PREFIX}.
 *
 * <p>Beans that were released under a plain name get that name back if it is free, and keep the other as an alias.
 * This is decided after Spring has read all definitions, because any auto-configuration may still take the name.
 */
final class BeanNames implements BeanDefinitionRegistryPostProcessor {
    static final String PREFIX = "io.tidemark.spring.";

    private static final List<String> RELEASED = List.of(
            "tidemarkAvailability",
            "tidemarkDataSourceClient",
            "tidemarkListeners",
            "tidemarkTemplate",
            "tidemarkTopics",
            "tidemarkTraces");

    @Override
    public void postProcessBeanDefinitionRegistry(BeanDefinitionRegistry registry) {
        ConfigurableListableBeanFactory beans = (ConfigurableListableBeanFactory) registry;
        for (String plain : RELEASED) {
            String qualified = PREFIX + plain;
            if (!beans.containsBeanDefinition(qualified)) {
                continue;
            }
            // The starter of a parent context may have the name.
            if (!beans.containsBean(plain) || List.of(beans.getAliases(plain)).contains(qualified)) {
                BeanDefinition definition = registry.getBeanDefinition(qualified);
                registry.removeBeanDefinition(qualified);
                registry.registerBeanDefinition(plain, definition);
                registry.registerAlias(plain, qualified);
            } else if (isReplacement(beans.getType(plain, false), beans.getType(qualified, false))) {
                registry.removeBeanDefinition(qualified);
            }
        }
    }

    /** Spring Boot 3.1 and earlier have no default for this. */
    @Override
    public void postProcessBeanFactory(ConfigurableListableBeanFactory beans) {}

    /** A bean with the plain name and the same type, such as a mock of the template, replaces the starter's. */
    private static boolean isReplacement(@Nullable Class<?> applications, @Nullable Class<?> starters) {
        return applications != null && starters != null && starters.isAssignableFrom(applications);
    }
}
