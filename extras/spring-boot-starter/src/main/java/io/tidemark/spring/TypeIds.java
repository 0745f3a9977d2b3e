package io.tidemark.spring;

import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.core.ResolvableType;

/**
 * Keeps the type ids of the elements of collections, maps, arrays and optionals. Jackson writes an element's id only if
 * its declared type asks for one, and the class of {@code List.of(event)} declares none. Thread-safe.
 */
final class TypeIds {
    private final Map<Class<?>, Boolean> known = new ConcurrentHashMap<>();
    private final Predicate<Class<?>> needsId;
    private final UnaryOperator<Object> asRoot;

    /**
     * Default typing writes ids for undeclared types too, so no class needs help then. The function wraps an element,
     * so that Jackson writes it like a record's whole value.
     */
    TypeIds(Predicate<Class<?>> needsId, UnaryOperator<Object> asRoot) {
        this.needsId = needsId;
        this.asRoot = asRoot;
    }

    /** Only the JDK's containers count. Another one may have a serializer or a shape that a copy would lose. */
    static boolean isErased(Class<?> type) {
        return Object[].class.isAssignableFrom(type)
                || (type.getModule().equals(Collection.class.getModule())
                        && ResolvableType.forClass(type).hasUnresolvableGenerics());
    }

    boolean areLostIn(Object value) {
        return elements(value).anyMatch(each -> each != null && (hasId(each) || areLostIn(each)))
                && isErased(value.getClass());
    }

    /** Returns a value with the same JSON as a container that {@linkplain #areLostIn loses ids}, and the ids. */
    Object copy(Object container) {
        if (container instanceof Map<?, ?> map) {
            Map<Object, @Nullable Object> copy = new LinkedHashMap<>();
            map.forEach((key, each) -> copy.put(key, each == null ? null : withId(each)));
            return copy;
        }
        return container instanceof Optional<?> optional
                ? withId(optional.orElseThrow())
                : elements(container)
                        .map(each -> each == null ? null : withId(each))
                        .toList();
    }

    private Object withId(Object element) {
        return areLostIn(element) ? copy(element) : hasId(element) ? asRoot.apply(element) : element;
    }

    private boolean hasId(Object value) {
        return known.computeIfAbsent(value.getClass(), needsId::test);
    }

    private static Stream<?> elements(Object value) {
        if (value instanceof Collection<?> collection) {
            return collection.stream();
        } else if (value instanceof Map<?, ?> map) {
            return map.values().stream();
        } else if (value instanceof Object[] array) {
            return Arrays.stream(array);
        }
        return value instanceof Optional<?> optional ? optional.stream() : Stream.empty();
    }
}
