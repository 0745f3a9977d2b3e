package io.tidemark.spring;

import io.tidemark.client.Client;
import io.tidemark.client.Listener;
import io.tidemark.client.NewTopic;
import io.tidemark.log.thread.Runner;
import io.tidemark.text.LogText;
import java.lang.reflect.Method;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.springframework.beans.TypeMismatchException;
import org.springframework.beans.factory.BeanExpressionException;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.SmartLifecycle;

/**
 * Creates the topics of beans, and runs the {@link TidemarkListener} methods. It starts after all beans exist, and
 * stops before any is destroyed.
 */
final class ListenerContainer implements SmartLifecycle, ListenerRegistry {
    /** That of Spring Kafka's containers. */
    private static final int PHASE = Integer.MAX_VALUE - 100;

    private final ConfigurableListableBeanFactory beans;
    private final ListenerBeans found;
    private final TopicBeans topics;
    private final Traces traces;
    private final Predicate<Throwable> temporaryErrors;
    private final ObjectProvider<Consumer<Listener.Builder<?>>> customizers;

    /** Orders starts and stops. Both wait, so a monitor would block the carrier of a virtual thread. */
    private final Lock lifecycle = new ReentrantLock();

    /** Guards the listeners. A handler may use them while a stop waits for that handler. */
    private final Lock registry = new ReentrantLock();

    private final Map<String, Listener> listeners = new TreeMap<>();

    private volatile boolean isRunning;

    ListenerContainer(
            ConfigurableListableBeanFactory beans,
            TopicBeans topics,
            Traces traces,
            TemporaryErrors temporaryErrors,
            ObjectProvider<Consumer<Listener.Builder<?>>> customizers) {
        this.beans = beans;
        this.found = beans.getBean(ListenerBeans.class);
        this.topics = topics;
        this.traces = traces;
        this.temporaryErrors = temporaryErrors == TemporaryErrors.NONE
                ? temporaryErrors
                : temporaryErrors.or(new ReadOnlyErrors(beans));
        this.customizers = customizers;
    }

    @Override
    public void start() {
        lifecycle.lock();
        try {
            startAll();
        } finally {
            lifecycle.unlock();
        }
    }

    private void startAll() {
        // Checks all methods first, so that none runs in an application that fails to start.
        ListenerTypes types = new ListenerTypes();
        Map<String, Supplier<Listener>> starts = prepare(found.createAll(), types);
        if (beans.getBeanNamesForType(NewTopic.class).length > 0) {
            beans.getBeanProvider(Client.class).ifUnique(client -> topics.create(client, name -> true));
        }
        registry.lock();
        try {
            listeners.clear();
            isRunning = true;
            launch(starts);
        } finally {
            registry.unlock();
        }
        found.watch(late -> launch(prepare(late, types)));
    }

    /** Does not take the lifecycle's lock, because a handler may create a bean while a stop waits for that handler. */
    private void launch(Map<String, Supplier<Listener>> starts) {
        registry.lock();
        try {
            if (isRunning) {
                starts.forEach((id, start) -> listeners.put(id, start.get()));
            }
        } finally {
            registry.unlock();
        }
    }

    private Map<String, Listener> listeners() {
        registry.lock();
        try {
            return new TreeMap<>(listeners);
        } finally {
            registry.unlock();
        }
    }

    @Override
    public Set<String> ids() {
        return Set.copyOf(listeners().keySet());
    }

    @Override
    public Listener get(String id) {
        Map<String, Listener> all = listeners();
        Listener listener = all.get(id);
        if (listener == null) {
            throw new IllegalArgumentException("no listener method has this id, or the application has not started:"
                    + " id=" + LogText.escape(id) + ", ids=" + all.keySet());
        }
        return listener;
    }

    private Map<String, Supplier<Listener>> prepare(Map<String, Object> byName, ListenerTypes types) {
        Map<String, Supplier<Listener>> starts = new LinkedHashMap<>();
        byName.forEach((name, bean) -> ListenerBeans.methodsOf(bean)
                .forEach((method, annotation) -> prepare(name, bean, method, annotation, starts, types)));
        types.check();
        if (!starts.isEmpty()) {
            ReadOnlyErrors.watchTransactions(beans);
        }
        return starts;
    }

    private void prepare(
            String name,
            Object bean,
            Method method,
            TidemarkListener annotation,
            Map<String, Supplier<Listener>> starts,
            ListenerTypes types) {
        Client client = beans.getBeanProvider(Client.class).getIfUnique();
        try {
            if (client == null) {
                throw new IllegalArgumentException("it needs a broker, or tidemark.client.bootstrap-servers");
            }
            ListenerMethod handler = new ListenerMethod(beans, bean, method, annotation, traces);
            Listener.Builder<Object> builder =
                    handler.builder(client, new Codecs(beans, beans.getBeanClassLoader()), this::applyDefaults);
            String id = handler.id(name);
            if (starts.put(id, () -> types.guard(handler, start(method, handler, builder))) != null
                    || (isRunning && ids().contains(id))) {
                throw new IllegalArgumentException("another method has the same id: id=" + id);
            }
            types.add(handler);
        } catch (IllegalArgumentException | BeanExpressionException | TypeMismatchException e) {
            throw invalid(method, e);
        }
    }

    /** Only the start shows whether the annotation conflicts with a bean with defaults. */
    private static Listener start(Method method, ListenerMethod handler, Listener.Builder<Object> builder) {
        try {
            return handler.start(builder);
        } catch (IllegalArgumentException e) {
            throw invalid(method, e);
        }
    }

    private static InvalidPropertiesException invalid(Method method, RuntimeException reason) {
        return new InvalidPropertiesException("invalid @TidemarkListener: method="
                + method.getDeclaringClass().getName() + "." + method.getName() + "; " + reason.getMessage());
    }

    private void applyDefaults(Listener.Builder<?> builder) {
        builder.temporaryIf(temporaryErrors);
        customizers.orderedStream().forEach(customizer -> customizer.accept(builder));
    }

    /** Closes the listeners at the same time, so that their stop timeouts do not add up. */
    @Override
    public void stop() {
        lifecycle.lock();
        try {
            // First, so that no listener starts after the list is read.
            isRunning = false;
            Runner runner = new Runner("tidemark-stop-listener");
            List<Thread> closing = listeners().values().stream()
                    .map(listener -> runner.newThread(listener::close))
                    .toList();
            closing.forEach(Thread::start);
            closing.forEach(Runner::join);
        } finally {
            lifecycle.unlock();
        }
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
