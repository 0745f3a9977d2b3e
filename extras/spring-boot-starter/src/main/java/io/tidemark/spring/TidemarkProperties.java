package io.tidemark.spring;

import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.ClientConfig;
import io.tidemark.spring.PropertyNames.ConfigKey;
import io.tidemark.spring.PropertyNames.Target;
import io.tidemark.text.LogText;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.origin.Origin;
import org.springframework.boot.origin.OriginLookup;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/**
 * The {@code tidemark.*} properties of an environment. The first source that sets a key wins, however it spells the
 * key. Spring's binder cannot do that for a map, in which {@code min-isr} and {@code MIN_ISR} are different entries.
 *
 * <p>The constructor neither fails nor resolves placeholders, because conditions also run in an ahead-of-time build.
 */
final class TidemarkProperties {
    private static final Logger LOG = LoggerFactory.getLogger(TidemarkProperties.class);
    private static final Pattern LIST_ITEM = Pattern.compile("(.+?)(?:\\[(\\d{1,9})]|_(\\d{1,9})_?)");
    private static final int NO_INDEX = -1;

    private final ConfigurableEnvironment environment;
    private final Map<ConfigKey, String> values = new HashMap<>();
    private final List<String> problems = new ArrayList<>();
    private final List<String> ignored = new ArrayList<>();

    TidemarkProperties(ConfigurableEnvironment environment) {
        this.environment = environment;
        for (PropertySource<?> source : environment.getPropertySources()) {
            if (!ConfigurationPropertySources.isAttachedConfigurationPropertySource(source)) {
                read(source);
            }
        }
    }

    private void read(PropertySource<?> source) {
        Map<ConfigKey, TreeMap<Integer, String>> items = new HashMap<>();
        for (String name : names(source)) {
            Object value = source.getProperty(name);
            if (value == null) {
                continue;
            }
            Matcher item = LIST_ITEM.matcher(name);
            boolean isItem = item.matches();
            ConfigKey key = PropertyNames.find(isItem ? item.group(1) : name).orElse(null);
            String text = value.toString();
            if (key == null) {
                unknown(source, name, text);
            } else if (source instanceof SystemEnvironmentPropertySource && text.startsWith("tcp://")) {
                // Kubernetes sets TIDEMARK_PORT and TIDEMARK_KAFKA_PORT like this for services with those names.
                ignored.add(name);
            } else {
                int index =
                        isItem ? Integer.parseInt(Objects.requireNonNullElse(item.group(2), item.group(3))) : NO_INDEX;
                TreeMap<Integer, String> list = items.computeIfAbsent(key, unused -> new TreeMap<>());
                String other = list.put(index, text);
                if ((other != null && !other.equals(text)) || (list.size() > 1 && list.containsKey(NO_INDEX))) {
                    problems.add(key.property() + " is set twice: " + describe(source, name));
                }
            }
        }
        items.forEach((key, list) ->
                values.putIfAbsent(key, String.join(key.name().endsWith(".users") ? ";" : ",", list.values())));
    }

    private static List<String> names(PropertySource<?> source) {
        if (source instanceof EnumerablePropertySource<?> enumerable) {
            return List.of(enumerable.getPropertyNames()).stream()
                    .filter(PropertyNames::hasPrefix)
                    .toList();
        }
        return PropertyNames.all().stream().map(ConfigKey::property).toList();
    }

    /** The process shares its variables and system properties with other software, so only a typo fails there. */
    private void unknown(PropertySource<?> source, String name, String text) {
        if (text.isEmpty() && name.equals("tidemark.client")) {
            return; // An empty YAML section.
        }
        if (name.equals("TIDEMARK_BROKERS")) {
            return; // The command line reads it, so a developer's shell may have it.
        }
        Optional<ConfigKey> nearest = PropertyNames.nearest(name);
        boolean isShared = source instanceof SystemEnvironmentPropertySource
                || source.getName().equals(StandardEnvironment.SYSTEM_PROPERTIES_PROPERTY_SOURCE_NAME);
        if (isShared && (nearest.isEmpty() || text.startsWith("tcp://"))) {
            ignored.add(name);
        } else {
            problems.add("unknown key: " + describe(source, name)
                    + nearest.map(key -> " (did you mean " + key.property() + "?)")
                            .orElse(""));
        }
    }

    private static String describe(PropertySource<?> source, String name) {
        Origin origin = OriginLookup.getOrigin(source, name);
        return "key=" + LogText.escape(name) + ", source=" + (origin == null ? source.getName() : origin);
    }

    /** Rejects unknown and repeated keys. */
    TidemarkProperties checked() {
        if (!problems.isEmpty()) {
            throw new InvalidPropertiesException(String.join("; ", problems));
        }
        if (!ignored.isEmpty()) {
            LOG.warn(
                    "ignoring environment variables and system properties that are not settings: names={}",
                    LogText.escape(ignored));
        }
        return this;
    }

    boolean isEnabled() {
        return flag(PropertyNames.ENABLED).orElse(true);
    }

    boolean allowsBroker() {
        return isEnabled() && flag(PropertyNames.BROKER_ENABLED).orElse(true);
    }

    boolean asksForBroker() {
        return allowsBroker() && (values.containsKey(PropertyNames.BROKER_ENABLED) || hasAny(Target.BROKER));
    }

    boolean asksForClient() {
        return isEnabled() && hasAny(Target.CLIENT);
    }

    private boolean hasAny(Target target) {
        return values.keySet().stream().anyMatch(key -> key.target() == target);
    }

    Optional<String> bootstrapServers() {
        return value(PropertyNames.BOOTSTRAP_SERVERS).filter(text -> !text.isBlank());
    }

    BrokerConfig brokerConfig() {
        return parse(Target.BROKER, BrokerConfig::from);
    }

    ClientConfig clientConfig() {
        return parse(Target.CLIENT, ClientConfig::from);
    }

    private <T> T parse(Target target, Function<Properties, T> parser) {
        Properties properties = new Properties();
        values.keySet().stream()
                .filter(key -> key.target() == target)
                .forEach(key -> properties.setProperty(key.name(), value(key).orElseThrow()));
        try {
            return parser.apply(properties);
        } catch (IllegalArgumentException invalid) {
            throw new InvalidPropertiesException(
                    invalid.getMessage() + "; these keys have the prefix " + new ConfigKey(target, "").property());
        }
    }

    private Optional<Boolean> flag(ConfigKey key) {
        return value(key).map(String::strip).map(text -> {
            if (!text.matches("(?i)true|false")) {
                throw new InvalidPropertiesException(
                        "must be true or false: " + key.property() + "=" + LogText.escape(text));
            }
            return Boolean.parseBoolean(text);
        });
    }

    private Optional<String> value(ConfigKey key) {
        String text = values.get(key);
        // A password in the form ${env:NAME} is read by Tidemark. Spring would replace it with the text NAME.
        if (text == null || (key.name().endsWith("password") && text.startsWith("${env:"))) {
            return Optional.ofNullable(text);
        }
        try {
            return Optional.of(environment.resolveRequiredPlaceholders(text));
        } catch (IllegalArgumentException unresolved) {
            boolean isSecret = key.name().endsWith("password") || key.name().endsWith("jaas.config");
            throw new InvalidPropertiesException("a placeholder has no value: key=" + key.property()
                    + (isSecret ? "" : ", value=" + LogText.escape(text)));
        }
    }
}
