package io.tidemark.spring;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.beans.factory.FactoryBean;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.autoconfigure.AutoConfigurationPackages;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.AnnotationUtils;

/** Finds the beans that have {@link TidemarkListener} methods, at the start and when they are created. Thread-safe. */
final class ListenerBeans implements BeanPostProcessor {
    private final ConfigurableListableBeanFactory beans;
    private final Map<String, Object> found = new ConcurrentHashMap<>();
    private final Set<String> unreported = ConcurrentHashMap.newKeySet();
    private volatile @Nullable Consumer<Map<String, Object>> watcher;

    ListenerBeans(ConfigurableListableBeanFactory beans) {
        this.beans = beans;
    }

    /** Returns the beans by name. Of the lazy beans, it creates only those that may have a listener method. */
    Map<String, Object> createAll() {
        watcher = null;
        List<String> names = Stream.of(beans.getBeanNamesForType(Object.class, true, false))
                .filter(name -> !ScopedProxyUtils.isScopedTarget(name))
                .toList();
        Set<String> candidates = mayListen(names);
        Map<String, Object> all = new LinkedHashMap<>();
        for (String name : names) {
            if (found.containsKey(name)
                    || candidates.contains(name)
                    || !methodsIn(typeOf(name)).isEmpty()) {
                Object bean = beans.getBean(name);
                unreported.remove(name);
                if (add(name, bean)) {
                    all.put(name, bean);
                }
            }
        }
        return all;
    }

    /**
     * The class of a lazy bean, or of a factory bean's product, may be any subtype of the declared one. Returns those
     * for which the application's packages have such a subtype with a listener method.
     */
    private Set<String> mayListen(List<String> names) {
        Map<String, Class<?>> open = new HashMap<>();
        Set<String> packages = new HashSet<>();
        for (String name : names) {
            Class<?> type = typeOf(name);
            if (type != null
                    && !Modifier.isFinal(type.getModifiers())
                    && beans.containsBeanDefinition(name)
                    && beans.getMergedBeanDefinition(name) instanceof RootBeanDefinition definition
                    && definition.isSingleton()
                    && (!beans.containsSingleton(name) || beans.isFactoryBean(name))) {
                Method factory = definition.getResolvedFactoryMethod();
                String home = (factory == null ? type : factory.getDeclaringClass()).getPackageName();
                // Spring's own lazy beans would cause a search in every application.
                if (!home.startsWith("org.springframework.")) {
                    open.put(name, type);
                    packages.add(home);
                }
            }
        }
        if (!open.isEmpty() && AutoConfigurationPackages.has(beans)) {
            packages.addAll(AutoConfigurationPackages.get(beans));
        }
        List<Class<?>> classes = ListenerClasses.in(packages, beans.getBeanClassLoader());
        // The class of a known bean is no reason to create another bean with the same interface.
        names.forEach(name -> classes.remove(typeOf(name)));
        open.values().removeIf(type -> classes.stream().noneMatch(type::isAssignableFrom));
        return open.keySet();
    }

    /** Passes on each singleton that {@link #createAll} has not returned, on the thread that creates it. */
    void watch(Consumer<Map<String, Object>> later) {
        watcher = later;
        report();
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (!(bean instanceof FactoryBean)
                && beans.containsBeanDefinition(name)
                && beans.isSingleton(name)
                && add(name, bean)) {
            unreported.add(name);
            report();
        }
        return bean;
    }

    private void report() {
        Consumer<Map<String, Object>> current = watcher;
        found.forEach((name, bean) -> {
            if (current != null && unreported.remove(name)) {
                current.accept(Map.of(name, bean));
            }
        });
    }

    /** A proxy of another listener bean would run that bean's methods a second time. */
    private boolean add(String name, Object bean) {
        Object target = AopProxyUtils.getSingletonTarget(bean);
        if (methodsOf(bean).isEmpty()
                || found.entrySet().stream()
                        .anyMatch(other ->
                                other.getValue() == target && !other.getKey().equals(name))) {
            return false;
        }
        found.put(name, bean);
        return true;
    }

    /** A proxy may have an annotated interface that its target lacks. */
    static Map<Method, TidemarkListener> methodsOf(Object bean) {
        Map<Method, TidemarkListener> methods = methodsIn(AopProxyUtils.ultimateTargetClass(bean));
        return methods.isEmpty() ? methodsIn(bean.getClass()) : methods;
    }

    private @Nullable Class<?> typeOf(String name) {
        try {
            return AutoProxyUtils.determineTargetClass(beans, name);
        } catch (RuntimeException | LinkageError unresolvable) {
            return null;
        }
    }

    private static Map<Method, TidemarkListener> methodsIn(@Nullable Class<?> type) {
        try {
            if (type == null || !AnnotationUtils.isCandidateClass(type, TidemarkListener.class)) {
                return Map.of();
            }
            return MethodIntrospector.selectMethods(type, (MethodIntrospector.MetadataLookup<TidemarkListener>)
                    method -> AnnotatedElementUtils.findMergedAnnotation(method, TidemarkListener.class));
        } catch (RuntimeException | LinkageError unresolvable) {
            // A lazy bean can name classes that are absent. Spring skips its event listeners likewise.
            return Map.of();
        }
    }
}
