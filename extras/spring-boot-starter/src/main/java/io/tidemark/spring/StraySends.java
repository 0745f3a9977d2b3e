package io.tidemark.spring;

import io.tidemark.text.LogText;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notices sends that a transactional listener method makes on another thread. They cannot join its transaction, because
 * nothing says which attempt they belong to. A send is rejected if its stack shows code of a running method. Any other
 * may come from an unrelated part of the application, so it only causes a warning. Thread-safe.
 */
final class StraySends {
    private static final Logger LOG = LoggerFactory.getLogger(TidemarkTemplate.class);
    private static final StackWalker STACK = StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE);
    private static final int WARNINGS_MAX = 100;

    private final Set<Delivery> running = ConcurrentHashMap.newKeySet();
    private final Set<String> warned = ConcurrentHashMap.newKeySet();
    private volatile boolean hasTransactions;

    void add(Delivery transactional) {
        hasTransactions = true;
        running.add(transactional);
    }

    void remove(Delivery delivery) {
        running.remove(delivery);
    }

    /** Checks a send on a thread that runs no listener method. */
    void check(String topic) {
        List<StackWalker.StackFrame> frames = running.isEmpty() ? List.of() : STACK.walk(Stream::toList);
        IllegalStateException rejection = null;
        for (Delivery delivery : running) {
            if (isDetachedFrom(delivery.method(), frames)) {
                rejection = new IllegalStateException("a transactional listener sends on another thread: method="
                        + delivery.method() + ", topic=" + topic + "; send through its Message there");
                delivery.fail(rejection);
            }
        }
        if (rejection != null) {
            throw rejection;
        }
        if (hasTransactions && warned.size() < WARNINGS_MAX && warned.add(topic)) {
            LOG.warn(
                    "a send is not part of any listener's transaction: topic={}, thread={}; if a transactional"
                            + " listener has caused it, send through its Message; this is logged once per topic",
                    LogText.escape(topic),
                    LogText.escape(Thread.currentThread().getName()));
        }
    }

    /** A stack that starts in the method's own body is a direct call by the application, unless the method is async. */
    private static boolean isDetachedFrom(Method method, List<StackWalker.StackFrame> frames) {
        return frames.stream()
                .filter(frame -> isPartOf(method, frame))
                .reduce((inner, outer) -> outer)
                .filter(frame -> !frame.getMethodName().equals(method.getName()) || ListenerMethod.isAsync(method))
                .isPresent();
    }

    /** Returns whether the frame is in the method, or in one of its lambdas or anonymous classes. */
    private static boolean isPartOf(Method method, StackWalker.StackFrame frame) {
        Class<?> type = frame.getDeclaringClass();
        if (type != method.getDeclaringClass()) {
            return type.getNestHost() == method.getDeclaringClass().getNestHost()
                    && method.equals(type.getEnclosingMethod());
        }
        String name = method.getName();
        boolean hasName = frame.getMethodName().startsWith("lambda$" + name + "$")
                || frame.getMethodName().equals(name);
        // The name does not tell overloads apart.
        return hasName
                && Stream.of(type.getDeclaredMethods())
                        .noneMatch(other -> other.getName().equals(name) && !other.isBridge() && !other.equals(method));
    }
}
