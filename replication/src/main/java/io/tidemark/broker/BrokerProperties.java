package io.tidemark.broker;

import static io.tidemark.broker.internal.BrokerSetting.parseBoolean;
import static io.tidemark.broker.internal.BrokerSetting.parseEnum;
import static io.tidemark.broker.internal.BrokerSetting.parseMillis;
import static io.tidemark.broker.internal.BrokerSetting.parseTimeLimit;

import io.tidemark.broker.GivenProperties.Value;
import io.tidemark.broker.internal.BrokerSetting;
import io.tidemark.broker.internal.ConfigProblems;
import io.tidemark.coordination.CoordinationSecurity;
import io.tidemark.log.TimestampType;
import io.tidemark.metadata.image.TopicConfig;
import io.tidemark.security.SecurityConfig;
import io.tidemark.text.LogText;
import java.nio.file.InvalidPathException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Parses a {@link BrokerConfig} from properties. */
final class BrokerProperties {
    private static final Logger LOG = LoggerFactory.getLogger(BrokerConfig.class);
    private static final Map<String, BiConsumer<BrokerConfig.Builder, String>> SETTERS = setters();

    /** The prefix for the keys of {@link CoordinationSecurity}. */
    private static final String SECURITY = "coordination.";

    private BrokerProperties() {}

    static Set<String> keys() {
        Set<String> keys = new TreeSet<>(SETTERS.keySet());
        keys.addAll(SecurityConfig.KEYS);
        CoordinationSecurity.SETTINGS.forEach(name -> keys.add(SECURITY + name));
        return keys;
    }

    static BrokerConfig parse(Properties properties, Properties overrides) {
        GivenProperties given = new GivenProperties(properties, overrides);
        BrokerConfig config = parse(given);
        given.warnings().forEach(warning -> LOG.warn("{}", LogText.escape(warning)));
        return config;
    }

    /** Parses all keys. Throws one exception that lists the unknown keys and malformed values. */
    static BrokerConfig parse(GivenProperties given) {
        BrokerConfig.Builder builder = BrokerConfig.builder();
        parseSecurity(given, builder);
        SETTERS.keySet().stream()
                .filter(given::has)
                .forEach(key -> given.offer(key, key, text -> KafkaAliases.withoutUnit(key, key, text)));
        KafkaAliases.offer(given);
        KafkaListeners.offer(given);
        Set<String> known = keys();
        known.addAll(KafkaAliases.names());
        known.addAll(KafkaListeners.KEYS);
        UnusedKeys.check(given, known);

        Map<String, Value> values = given.resolve();
        KafkaAliases.adjust(values);
        Value selector = values.get(BrokerSetting.REPLICA_SELECTOR_CLASS.key());
        if (selector != null && !BrokerSetting.isReplicaSelector(selector.text())) {
            values.remove(BrokerSetting.REPLICA_SELECTOR_CLASS.key());
            given.warn("ignoring an unsupported replica.selector.class: class=" + selector.text()
                    + "; Kafka clients read from leaders unless it is " + BrokerConfig.RACK_AWARE_REPLICA_SELECTOR);
        }
        values.forEach((key, value) -> set(builder, key, value, given));
        given.problems().throwIfAny();
        KafkaListeners.defaultAdvertisedHost(values).ifPresent(builder::advertisedHost);
        try {
            return builder.build();
        } catch (IllegalArgumentException invalid) {
            String message = String.valueOf(invalid.getMessage());
            throw new IllegalArgumentException(message + keysNamedIn(message, values), invalid);
        }
    }

    /** The builder's errors use the names of its methods, which a properties file does not have. */
    private static String keysNamedIn(String message, Map<String, Value> values) {
        Set<String> words = new HashSet<>(List.of(message.split("[^\\w.]+", -1)));
        StringJoiner keys = new StringJoiner(", ", " (keys: ", ")").setEmptyValue("");
        for (BrokerSetting<?> setting : BrokerSetting.all()) {
            Value value = values.get(setting.key());
            String key = value == null ? setting.key() : value.source();
            if (words.contains(setting.name()) && !key.isEmpty() && !key.equals(setting.name())) {
                keys.add(setting.name() + " is set by " + key);
            }
        }
        return keys.toString();
    }

    private static void set(BrokerConfig.Builder builder, String key, Value value, GivenProperties given) {
        String source = value.source();
        String written = source + "=" + given.read(source);
        ConfigProblems problems = given.problems();
        try {
            Objects.requireNonNull(SETTERS.get(key)).accept(builder, value.text());
            if (!source.equals(key)) {
                // The builder checks ranges too, but under a name that the file does not have.
                ConfigProblems ranges = new ConfigProblems();
                BrokerSetting.all().stream()
                        .filter(setting -> setting.key().equals(key))
                        .forEach(setting -> setting.checkText(value.text(), ranges));
                ranges.list().forEach(problem -> problems.add(problem + " (from " + written + ")"));
            }
        } catch (NumberFormatException notANumber) {
            boolean isTooLarge = value.text().matches("\\d+");
            problems.add(source + (isTooLarge ? " is too large: " : " must be a whole number: ") + written);
        } catch (InvalidPathException notAPath) {
            problems.add(source + " must be a path: " + written);
        } catch (IllegalArgumentException notAChoice) {
            problems.add(source + " must be " + notAChoice.getMessage() + ": " + written);
        }
    }

    private static void parseSecurity(GivenProperties given, BrokerConfig.Builder builder) {
        Map<String, String> coordination = new TreeMap<>();
        CoordinationSecurity.SETTINGS.stream()
                .filter(name -> given.has(SECURITY + name))
                .forEach(name -> coordination.put(name, given.read(SECURITY + name)));
        try {
            builder.coordinationSecurity(CoordinationSecurity.from(coordination));
        } catch (IllegalArgumentException unusable) {
            given.problems().add("coordination security: " + unusable.getMessage());
        }
        Properties security = new Properties();
        SecurityConfig.KEYS.stream().filter(given::has).forEach(key -> security.setProperty(key, given.read(key)));
        try {
            builder.security(SecurityConfig.from(security));
        } catch (IllegalArgumentException invalid) {
            given.problems().add(String.valueOf(invalid.getMessage()));
        }
    }

    private static Map<String, BiConsumer<BrokerConfig.Builder, String>> setters() {
        Map<String, BiConsumer<BrokerConfig.Builder, String>> setters = new TreeMap<>();
        for (BrokerSetting<?> setting : BrokerSetting.all()) {
            if (!setting.key().isEmpty()) {
                setters.put(setting.key(), setterOf(setting));
            }
        }
        for (String name : TopicConfig.NAMES_WITH_DEFAULT) {
            setters.putIfAbsent(name, (builder, text) -> builder.topicDefault(name, text));
        }
        // These keys each set one component of a nested configuration.
        setters.put(
                BrokerSetting.TIMESTAMP_TYPE.key(),
                (builder, text) -> builder.timestamps(config -> config.withType(parseEnum(TimestampType.class, text))));
        setters.put(
                BrokerSetting.TIMESTAMP_DIFFERENCE_MAX.key(),
                (builder, text) -> builder.timestamps(config -> config.withDifferenceMax(parseTimeLimit(text))));
        setters.put(
                BrokerSetting.AUTO_LEADER_REBALANCE.key(),
                (builder, text) -> builder.controller(config -> config.withAutoLeaderRebalance(parseBoolean(text))));
        setters.put(
                BrokerSetting.LEADER_IMBALANCE_PERCENT.key(),
                (builder, text) ->
                        builder.controller(config -> config.withLeaderImbalancePercent(Integer.parseInt(text))));
        setters.put(
                BrokerSetting.LEADER_REBALANCE_INTERVAL.key(),
                (builder, text) -> builder.controller(config -> config.withLeaderRebalanceInterval(parseMillis(text))));
        setters.put(
                BrokerSetting.LEADER_ELECTION_WAIT_TIME.key(),
                (builder, text) -> builder.controller(config -> config.withLeaderElectionWaitTime(parseMillis(text))));
        return setters;
    }

    private static <T> BiConsumer<BrokerConfig.Builder, String> setterOf(BrokerSetting<T> setting) {
        return (builder, text) -> builder.set(setting, setting.parser().apply(text));
    }
}
