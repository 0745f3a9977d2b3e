package io.tidemark.spring;

import io.tidemark.client.Listener;
import io.tidemark.client.ListenerStatus;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.springframework.aop.MethodBeforeAdvice;
import org.springframework.aop.framework.ProxyFactory;

/**
 * Keeps methods with different types from dividing the partitions of one topic and group. They may be alternatives, of
 * which {@code autoStart} selects one. Thread-safe.
 */
final class ListenerTypes {
    private final List<ListenerMethod> methods = new CopyOnWriteArrayList<>();
    private final Map<ListenerMethod, Listener> listeners = new ConcurrentHashMap<>();

    void add(ListenerMethod method) {
        methods.add(method);
    }

    /** If none of a group's methods starts automatically, the application is going to start them all. */
    void check() {
        for (ListenerMethod method : methods) {
            List<ListenerMethod> members = membersWith(method);
            ListenerMethod first = members.stream()
                    .filter(ListenerMethod::startsAutomatically)
                    .findFirst()
                    .orElse(members.get(0));
            if (method.startsAutomatically() == first.startsAutomatically()) {
                method.requireTypeOf(first);
            }
        }
    }

    /** Returns a listener that does not start while an alternative with another type runs. */
    Listener guard(ListenerMethod method, Listener listener) {
        listeners.put(method, listener);
        if (membersWith(method).stream().allMatch(method::hasTypeOf)) {
            return listener;
        }
        ProxyFactory proxy = new ProxyFactory(listener);
        proxy.addAdvice((MethodBeforeAdvice) (called, arguments, target) -> {
            if (called.getName().equals("start")) {
                membersWith(method).stream().filter(this::isRunning).forEach(method::requireTypeOf);
            }
        });
        return (Listener) proxy.getProxy(Listener.class.getClassLoader());
    }

    private List<ListenerMethod> membersWith(ListenerMethod method) {
        return methods.stream().filter(method::sharesPartitionsWith).toList();
    }

    private boolean isRunning(ListenerMethod method) {
        Listener listener = listeners.get(method);
        return listener != null && listener.status().state() != ListenerStatus.State.CLOSED;
    }
}
