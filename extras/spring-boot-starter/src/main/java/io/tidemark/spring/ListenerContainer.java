package io.tidemark.spring;

import io.tidemark.client.Client;
import io.tidemark.client.Listener;
import io.tidemark.client.NewTopic;
import io.tidemark.log.thread.Runner;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.AnnotationUtils;

/**
 * Creates the topics of beans, and runs the {@link TidemarkListener} methods. It starts after all beans exist, and
 * stops before any is destroyed.
 */
final class ListenerContainer implements SmartLifecycle {
    /** That of Spring Kafka's containers. */
    private static final int PHASE = Integer.MAX_VALUE - 100;

    private final ConfigurableListableBeanFactory beans;
    private final TopicBeans topics;
    private final Traces traces;
    private final ObjectProvider<Consumer<Listener.Builder<?>>> customizers;
    private final List<Listener> listeners = new ArrayList<>();
    private volatile boolean isRunning;

    ListenerContainer(
            ConfigurableListableBeanFactory beans,
            TopicBeans topics,
            Traces traces,
            ObjectProvider<Consumer<Listener.Builder<?>>> customizers) {
        this.beans = beans;
        this.topics = topics;
        this.traces = traces;
        this.customizers = customizers;
    }

    @Override
    public synchronized void start() {
        // Checks all methods first, so that none runs in an application that fails to start.
        List<Supplier<Listener>> starts = new ArrayList<>();
        for (String name : beans.getBeanNamesForType(Object.class, true, false)) {
            methodsOf(name).forEach((method, annotation) -> starts.add(prepare(name, method, annotation)));
        }
        if (beans.getBeanNamesForType(NewTopic.class).length > 0) {
            beans.getBeanProvider(Client.class).ifUnique(client -> topics.create(client, name -> true));
        }
        isRunning = true;
        starts.forEach(start -> listeners.add(start.get()));
    }

    private Map<Method, TidemarkListener> methodsOf(String name) {
        try {
            Class<?> type =
                    ScopedProxyUtils.isScopedTarget(name) ? null : AutoProxyUtils.determineTargetClass(beans, name);
            if (type == null
                    || type.getName().startsWith("org.springframework.")
                    || !AnnotationUtils.isCandidateClass(type, TidemarkListener.class)) {
                return Map.of();
            }
            return MethodIntrospector.selectMethods(type, (MethodIntrospector.MetadataLookup<TidemarkListener>)
                    method -> AnnotatedElementUtils.findMergedAnnotation(method, TidemarkListener.class));
        } catch (RuntimeException | LinkageError unresolvable) {
            // A lazy bean can name classes that are absent. Spring skips its event listeners likewise.
            return Map.of();
        }
    }

    private Supplier<Listener> prepare(String name, Method method, TidemarkListener annotation) {
        Client client = beans.getBeanProvider(Client.class).getIfUnique();
        try {
            if (client == null) {
                throw new IllegalArgumentException("it needs a broker, or tidemark.client.bootstrap-servers");
            }
            ListenerMethod handler = new ListenerMethod(beans, beans.getBean(name), method, annotation, traces);
            Listener.Builder<Object> builder = handler.builder(
                    client,
                    new Codecs(beans, beans.getBeanClassLoader()),
                    fresh -> customizers.orderedStream().forEach(customizer -> customizer.accept(fresh)));
            return () -> builder.start(handler);
        } catch (IllegalArgumentException e) {
            throw new InvalidPropertiesException("invalid @TidemarkListener: method="
                    + method.getDeclaringClass().getName() + "." + method.getName() + "; " + e.getMessage());
        }
    }

    /** Closes the listeners at the same time, so that their stop timeouts do not add up. */
    @Override
    public synchronized void stop() {
        Runner runner = new Runner("tidemark-stop-listener");
        List<Thread> closing = listeners.stream()
                .map(listener -> runner.newThread(listener::close))
                .toList();
        closing.forEach(Thread::start);
        closing.forEach(Runner::join);
        listeners.clear();
        isRunning = false;
    }

    @Override
    public boolean isRunning() {
        return isRunning;
    }

    @Override
    public int getPhase() {
        return PHASE;
    }
}
