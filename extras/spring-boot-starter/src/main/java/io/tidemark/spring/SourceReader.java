package io.tidemark.spring;

import io.tidemark.spring.PropertyNames.ConfigKey;
import io.tidemark.text.LogText;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.boot.origin.Origin;
import org.springframework.boot.origin.OriginLookup;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Finds the {@code tidemark.*} properties in the sources of Spring's binder. The first source that sets a key wins,
 * however it spells the key. The binder cannot do that for a map, in which {@code min-isr} and {@code MIN_ISR} are
 * different entries.
 */
final class SourceReader {
    private static final Pattern LIST_ITEM = Pattern.compile("(.+?)(?:\\[(\\d{1,9})]|[._](\\d{1,9})_?)");
    private static final int NO_INDEX = -1;
    private static final int LOOKED_UP_ITEMS_MAX = 10_000;

    private final Set<PropertySource<?>> seen = Collections.newSetFromMap(new IdentityHashMap<>());
    private final Map<ConfigKey, String> values = new HashMap<>();
    private final List<String> problems = new ArrayList<>();
    private final Set<String> ignored = new LinkedHashSet<>();

    /** Reads the sources of a placeholder configurer, which the binder prefers, and then the environment's. */
    SourceReader(Iterable<PropertySource<?>> placeholders, ConfigurableEnvironment environment) {
        for (Iterable<PropertySource<?>> sources : List.of(placeholders, environment.getPropertySources())) {
            for (ConfigurationPropertySource bound : ConfigurationPropertySources.from(sources)) {
                if (bound.getUnderlyingSource() instanceof PropertySource<?> source && seen.add(source)) {
                    boolean isShared = source instanceof SystemEnvironmentPropertySource
                            || source.getName().equals(StandardEnvironment.SYSTEM_PROPERTIES_PROPERTY_SOURCE_NAME)
                            || !environment.getPropertySources().contains(source.getName());
                    read(bound, source, isShared);
                }
            }
        }
    }

    Map<ConfigKey, String> values() {
        return values;
    }

    List<String> problems() {
        return problems;
    }

    /** Returns the names that look like settings but are not. */
    Set<String> ignored() {
        return ignored;
    }

    /** Names with the environment prefix come first. Those without it apply too, although the binder skips them. */
    private void read(ConfigurationPropertySource bound, PropertySource<?> source, boolean isShared) {
        String prefix = prefixOf(source);
        Entries prefixed = new Entries(source, isShared);
        Entries plain = new Entries(source, isShared);
        boolean isListed = bound instanceof IterableConfigurationPropertySource;
        if (isListed && source instanceof EnumerablePropertySource<?> enumerable) {
            for (String name : enumerable.getPropertyNames()) {
                String rest = prefix == null ? "" : after(prefix, name);
                if (PropertyNames.hasPrefix(rest)) {
                    prefixed.add(name, rest);
                } else if (PropertyNames.hasPrefix(name) || isRelaxed(name)) {
                    plain.add(name, name);
                } else if (PropertyNames.endsWithSecurityKey(name)) {
                    ignored.add(name);
                }
            }
        }
        prefixed.apply();
        plain.apply();
        // A lookup in the environment variables would find those that were ignored on purpose.
        if (!isListed || !(source instanceof SystemEnvironmentPropertySource)) {
            PropertyNames.all().forEach(key -> values.computeIfAbsent(key, absent -> lookUp(bound, key)));
        }
    }

    /** Spring Boot 3 declares the method in {@code OriginLookup}, and 4 in {@code PropertySourceInfo}. */
    private static @Nullable String prefixOf(PropertySource<?> source) {
        for (Class<?> type : ClassUtils.getAllInterfaces(source)) {
            Method getPrefix = ClassUtils.getMethodIfAvailable(type, "getPrefix");
            if (getPrefix != null && type.getName().startsWith("org.springframework.boot.")) {
                return (String) ReflectionUtils.invokeMethod(getPrefix, source);
            }
        }
        return null;
    }

    /** Returns the rest of a name that starts with the prefix in any spelling, or an empty string. */
    private static String after(String prefix, String name) {
        String letters = PropertyNames.letters(prefix);
        for (int i = 0; i < name.length(); i++) {
            boolean isSeparator = name.charAt(i) == '_' || name.charAt(i) == '.';
            if (isSeparator && PropertyNames.letters(name.substring(0, i)).equals(letters)) {
                return name.substring(i + 1);
            }
        }
        return "";
    }

    /** The binder also accepts a key after {@code tide-mark.}, or after a byte order mark. */
    private static boolean isRelaxed(String name) {
        int dot = name.indexOf('.');
        Matcher item = LIST_ITEM.matcher(name);
        return dot > 0
                && PropertyNames.letters(name.substring(0, dot)).equals(PropertyNames.PREFIX)
                && PropertyNames.find(item.matches() ? item.group(1) : name).isPresent();
    }

    /** Asks for a key as the binder does, because a source need not list what it has. */
    private static @Nullable String lookUp(ConfigurationPropertySource bound, ConfigKey key) {
        for (String spelling : key.spellings()) {
            ConfigurationPropertyName name = ConfigurationPropertyName.of(spelling);
            ConfigurationProperty whole = bound.getConfigurationProperty(name);
            if (whole != null) {
                return text(key, whole.getValue());
            }
            List<Object> items = new ArrayList<>();
            while (items.size() < LOOKED_UP_ITEMS_MAX) {
                ConfigurationProperty item = bound.getConfigurationProperty(name.append("[" + items.size() + "]"));
                if (item == null) {
                    break;
                }
                items.add(item.getValue());
            }
            if (!items.isEmpty()) {
                return text(key, items);
            }
        }
        return null;
    }

    private static String text(ConfigKey key, Object value) {
        if (value instanceof Collection<?> items) {
            return items.stream()
                    .map(item -> text(key, item))
                    .collect(Collectors.joining(key.name().endsWith(".users") ? ";" : ","));
        }
        if (value instanceof Object[] items) {
            return text(key, Arrays.asList(items));
        }
        if (value instanceof char[] characters) {
            return new String(characters);
        }
        return value instanceof Class<?> type ? type.getName() : value.toString();
    }

    /** Listed properties of equal precedence. */
    private final class Entries {
        private final PropertySource<?> source;
        private final boolean isShared;
        private final Map<ConfigKey, TreeMap<Integer, String>> items = new HashMap<>();

        Entries(PropertySource<?> source, boolean isShared) {
            this.source = source;
            this.isShared = isShared;
        }

        /** Takes the name in the source, and that name without the environment prefix. */
        void add(String name, String property) {
            Object value = source.getProperty(name);
            if (value == null) {
                return;
            }
            Matcher item = LIST_ITEM.matcher(property);
            boolean isItem = item.matches();
            ConfigKey key =
                    PropertyNames.find(isItem ? item.group(1) : property).orElse(null);
            if (source instanceof SystemEnvironmentPropertySource
                    && value.toString().startsWith("tcp://")) {
                // Kubernetes sets TIDEMARK_PORT and TIDEMARK_KAFKA_PORT like this for services with those names.
                ignored.add(name);
            } else if (key == null) {
                unknown(name, property, value.toString());
            } else {
                int index =
                        isItem ? Integer.parseInt(Objects.requireNonNullElse(item.group(2), item.group(3))) : NO_INDEX;
                String text = text(key, value);
                TreeMap<Integer, String> list = items.computeIfAbsent(key, unused -> new TreeMap<>());
                String other = list.put(index, text);
                if ((other != null && !other.equals(text)) || (list.size() > 1 && list.containsKey(NO_INDEX))) {
                    problems.add(key.property() + " is set twice: " + describe(name));
                }
            }
        }

        /** Other software also sets variables, system properties and placeholders, so only a typo fails there. */
        private void unknown(String name, String property, String text) {
            if (text.isEmpty() && name.equals("tidemark.client")) {
                return; // An empty YAML section.
            }
            if (name.equals("TIDEMARK_BROKERS")) {
                return; // The command line reads it, so a developer's shell may have it.
            }
            Optional<ConfigKey> nearest = PropertyNames.nearest(property);
            if (isShared && (nearest.isEmpty() || text.startsWith("tcp://"))) {
                ignored.add(name);
            } else {
                problems.add("unknown key: " + describe(name)
                        + nearest.map(key -> " (did you mean " + key.property() + "?)")
                                .orElse(""));
            }
        }

        private String describe(String name) {
            Origin origin = OriginLookup.getOrigin(source, name);
            return "key=" + LogText.escape(name) + ", source=" + (origin == null ? source.getName() : origin);
        }

        void apply() {
            items.forEach((key, list) -> values.putIfAbsent(key, text(key, list.values())));
        }
    }
}
