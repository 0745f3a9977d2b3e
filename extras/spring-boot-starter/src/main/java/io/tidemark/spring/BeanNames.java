package io.tidemark.spring;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;

/**
 * Keeps the starter's beans from taking names that an application may use. A new bean's name starts with {@link
 * #PREFIX}.
 *
 * <p>Beans that were released under a plain name get that name as an alias, if it is free. This is decided after Spring
 * has read all definitions, because any auto-configuration may still take the name.
 */
final class BeanNames implements BeanFactoryPostProcessor {
    static final String PREFIX = "io.tidemark.spring.";

    private static final List<String> ALIASES = List.of(
            "tidemarkAvailability",
            "tidemarkDataSourceClient",
            "tidemarkListeners",
            "tidemarkTemplate",
            "tidemarkTopics",
            "tidemarkTraces");

    @Override
    public void postProcessBeanFactory(ConfigurableListableBeanFactory beans) {
        for (String plain : ALIASES) {
            String qualified = PREFIX + plain;
            if (!beans.containsBeanDefinition(qualified)) {
                continue;
            }
            // The alias exists already in a parent context that has the starter, and after an ahead-of-time build.
            if (!beans.containsBean(plain) || List.of(beans.getAliases(plain)).contains(qualified)) {
                beans.registerAlias(qualified, plain);
            } else if (isReplacement(beans.getType(plain, false), beans.getType(qualified, false))) {
                ((BeanDefinitionRegistry) beans).removeBeanDefinition(qualified);
            }
        }
    }

    /** A bean with the plain name and the same type, such as a mock of the template, replaces the starter's. */
    private static boolean isReplacement(@Nullable Class<?> applications, @Nullable Class<?> starters) {
        return applications != null && starters != null && starters.isAssignableFrom(applications);
    }
}
