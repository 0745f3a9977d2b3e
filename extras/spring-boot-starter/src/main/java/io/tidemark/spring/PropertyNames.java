package io.tidemark.spring;

import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.ClientConfig;
import io.tidemark.text.Spelling;
import java.util.Collection;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Maps Spring's property names to the keys of brokers, clients and the starter. Separators and case are ignored. */
final class PropertyNames {
    /** What a key configures. */
    enum Target {
        STARTER,
        BROKER,
        CLIENT
    }

    /** A key as its target spells it, such as {@code data.directory}. */
    record ConfigKey(Target target, String name) {
        /** Returns the name in Spring's style. With dashes, no key is the parent of another in YAML. */
        String property() {
            return (target == Target.CLIENT ? "tidemark.client." : "tidemark.") + name.replace('.', '-');
        }
    }

    static final ConfigKey ENABLED = new ConfigKey(Target.STARTER, "enabled");
    static final ConfigKey BROKER_ENABLED = new ConfigKey(Target.STARTER, "broker.enabled");
    static final ConfigKey BOOTSTRAP_SERVERS = new ConfigKey(Target.CLIENT, "bootstrap.servers");

    private static final int TYPO_EDITS_MAX = 2;

    /** Shorter keys are within two edits of unrelated words, as {@code host} is of {@code home}. */
    private static final int TYPO_LENGTH_MIN = 7;

    private static final Map<String, ConfigKey> KEYS = Stream.of(
                    Stream.of(ENABLED, BROKER_ENABLED, BOOTSTRAP_SERVERS),
                    BrokerConfig.keys().stream().map(name -> new ConfigKey(Target.BROKER, name)),
                    ClientConfig.keys().stream().map(name -> new ConfigKey(Target.CLIENT, name)))
            .flatMap(Function.identity())
            .collect(Collectors.toUnmodifiableMap(key -> letters(key.property()), Function.identity()));

    private PropertyNames() {}

    static Collection<ConfigKey> all() {
        return KEYS.values();
    }

    static boolean hasPrefix(String property) {
        return property.matches("(?i)tidemark[._\\[].+");
    }

    static Optional<ConfigKey> find(String property) {
        return Optional.ofNullable(KEYS.get(letters(property)));
    }

    /** Returns the key that an unknown property probably misspells. */
    static Optional<ConfigKey> nearest(String property) {
        return Spelling.nearest(letters(property), KEYS.keySet(), TYPO_EDITS_MAX)
                .filter(name -> name.length() >= TYPO_LENGTH_MIN)
                .map(KEYS::get);
    }

    private static String letters(String property) {
        return property.substring("tidemark".length()).toLowerCase(Locale.ROOT).replaceAll("[._\\[\\]-]", "");
    }
}
