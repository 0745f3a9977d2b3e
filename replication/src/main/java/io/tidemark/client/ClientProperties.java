package io.tidemark.client;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Properties;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** Reads typed values from properties and collects the problems. As in Kafka, values need not be strings. */
final class ClientProperties {
    private final Map<String, Object> values = new HashMap<>();
    private final List<String> problems = new ArrayList<>();

    ClientProperties(Properties properties) {
        properties.stringPropertyNames().forEach(key -> values.put(key, properties.getProperty(key)));
        properties.forEach((key, value) -> values.put(key.toString(), value));
    }

    String require(String key) {
        final Object value = values.get(key);
        if (value == null) {
            throw new IllegalArgumentException("a required key is missing: key=" + key);
        }
        return value instanceof Collection<?> list
                ? list.stream().map(String::valueOf).collect(Collectors.joining(","))
                : value.toString().strip();
    }

    void text(String key, Consumer<String> setter) {
        if (values.containsKey(key)) {
            try {
                setter.accept(require(key));
            } catch (NumberFormatException e) {
                reject(key, "an integer in the range of the setting");
            }
        }
    }

    void millis(String key, Consumer<Duration> setter) {
        text(key, text -> setter.accept(Duration.ofMillis(Long.parseLong(text))));
    }

    <T> void choice(String key, Map<String, T> choices, Consumer<T> setter) {
        text(key, text -> {
            final T chosen = choices.get(text.toLowerCase(Locale.ROOT));
            if (chosen == null) {
                reject(key, String.join(", ", new TreeSet<>(choices.keySet())));
            } else {
                setter.accept(chosen);
            }
        });
    }

    /** Instantiates a class, given as such or by name. */
    <T> void instance(String key, Class<T> type, Consumer<T> setter) {
        text(key, name -> {
            final ClassLoader loader = Thread.currentThread().getContextClassLoader();
            try {
                final Class<?> found = values.get(key) instanceof Class<?> given
                        ? given
                        : Class.forName(name, false, loader == null ? type.getClassLoader() : loader);
                setter.accept(found.asSubclass(type).getConstructor().newInstance());
            } catch (ReflectiveOperationException | ClassCastException e) {
                reject(
                        key,
                        "a public " + type.getName() + " with a public constructor without parameters ("
                                + (e.getCause() == null ? e : e.getCause()) + ")");
            }
        });
    }

    private void reject(String key, String allowed) {
        problems.add(key + "=" + values.get(key) + ", allowed: " + allowed);
    }

    List<String> problems() {
        return problems;
    }
}
