package io.tidemark.client;

import io.tidemark.coordination.internal.support.TypedProperties;
import io.tidemark.text.ConfigKeys;
import io.tidemark.text.LogText;
import io.tidemark.text.Unit;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Reads typed values from properties and collects the problems. As in Kafka, values need not be strings. */
final class ClientProperties {
    private final Properties properties;
    private final Map<String, String> values;
    private final List<String> problems;

    ClientProperties(Properties properties) {
        this.properties = properties;
        this.values = ConfigKeys.read(properties);
        TypedProperties.checkHostsAndRacks(values);
        this.problems = ClientKeys.problems(values);
    }

    /** Returns the bootstrap brokers or, as for a consumer of Kafka 0.8, the ZooKeeper ensemble. */
    String target() {
        final List<String> targets = new ArrayList<>();
        text("bootstrap.servers", targets::add);
        if (targets.isEmpty()) {
            text("zookeeper.connect", text -> targets.add(ConfigKeys.zooKeeperUri(text)));
        }
        if (targets.isEmpty()) {
            problems.add("a required key is missing: key=bootstrap.servers");
        }
        if (!problems.isEmpty()) {
            throw new IllegalArgumentException("ClientConfig: " + String.join("; ", problems));
        }
        return targets.get(0);
    }

    /** Returns the entries as stripped text. */
    Properties normalized() {
        final Properties normalized = new Properties();
        normalized.putAll(values);
        return normalized;
    }

    void warnOfUnread() {
        ClientKeys.warnOfUnread(values);
    }

    /** Reads a key under all of its names. The parser returns null for an invalid value. */
    private <T> void read(String key, Function<String, @Nullable T> parser, String allowed, Consumer<T> setter) {
        final Map<String, T> given = new TreeMap<>();
        for (String name : ClientKeys.namesOf(key)) {
            final String text = values.get(name);
            if (text == null) {
                continue;
            }
            final T value;
            try {
                value = parser.apply(Unit.toPlain(key, text));
            } catch (IllegalArgumentException expected) {
                reject(name, String.valueOf(expected.getMessage()));
                continue;
            }
            if (value == null) {
                reject(name, allowed);
                continue;
            }
            given.put(name, value);
            try {
                setter.accept(value);
            } catch (NumberFormatException e) {
                reject(name, allowed);
            }
        }
        if (Set.copyOf(given.values()).size() > 1) {
            problems.add(String.join(" conflicts with ", given.keySet()) + "; remove one");
        }
    }

    void text(String key, Consumer<String> setter) {
        read(key, text -> text, "an integer in the range of the setting", setter);
    }

    void millis(String key, Consumer<Duration> setter) {
        text(key, text -> setter.accept(Duration.ofMillis(Long.parseLong(text))));
    }

    <T> void choice(String key, Map<String, T> choices, Consumer<T> setter) {
        final String allowed = String.join(", ", new TreeSet<>(choices.keySet()));
        read(key, text -> choices.get(text.toLowerCase(Locale.ROOT)), allowed, setter);
    }

    /** Instantiates a class, given as such or by name. */
    <T> void instance(String key, Class<T> type, Consumer<T> setter) {
        text(key, name -> {
            final ClassLoader loader = Thread.currentThread().getContextClassLoader();
            try {
                final Class<?> found = properties.get(key) instanceof Class<?> given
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
        problems.add(key + "=" + LogText.escape(values.get(key)) + ", allowed: " + allowed);
    }

    List<String> problems() {
        return problems;
    }
}
