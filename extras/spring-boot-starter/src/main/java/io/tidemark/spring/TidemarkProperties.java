package io.tidemark.spring;

import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.ClientConfig;
import io.tidemark.spring.PropertyNames.ConfigKey;
import io.tidemark.spring.PropertyNames.Target;
import io.tidemark.text.LogText;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.core.env.PropertySources;
import org.springframework.core.env.PropertySourcesPropertyResolver;

/**
 * The {@code tidemark.*} properties of an application.
 *
 * <p>The constructor neither fails nor resolves placeholders, because conditions also run in an ahead-of-time build.
 */
final class TidemarkProperties {
    private static final Logger LOG = LoggerFactory.getLogger(TidemarkProperties.class);

    /** Spring's test framework adds this source to the context of every {@code SpringBootTest}. */
    private static final String TEST_SOURCE = "Inlined Test Properties";

    private static final String DYNAMIC_TEST_SOURCE = "Dynamic Test Properties";

    private final ConfigurableEnvironment environment;
    private final PropertySources placeholders;
    private final SourceReader sources;
    private final Map<ConfigKey, String> values;

    /** Takes the sources of the application's placeholder configurer, which conditions do not have yet. */
    TidemarkProperties(ConfigurableEnvironment environment, PropertySources placeholders) {
        this.environment = environment;
        this.placeholders = placeholders;
        this.sources = new SourceReader(placeholders, environment);
        this.values = sources.values();
    }

    TidemarkProperties(ConfigurableEnvironment environment) {
        this(environment, new MutablePropertySources());
    }

    /** Rejects unknown and repeated keys. */
    TidemarkProperties checked() {
        if (!sources.problems().isEmpty()) {
            throw new InvalidPropertiesException(String.join("; ", sources.problems()));
        }
        if (!sources.ignored().isEmpty()) {
            LOG.warn(
                    "ignoring environment variables and properties that are not settings: names={}",
                    LogText.escape(sources.ignored()));
        }
        return this;
    }

    /** Returns the names of the properties that ask for the protection of a target. */
    List<String> securityProperties(Target target) {
        return values.entrySet().stream()
                .filter(entry -> !entry.getValue().isBlank())
                .filter(entry -> !(entry.getKey().name().startsWith("security.allow.")
                        && entry.getValue().strip().equalsIgnoreCase("true")))
                .map(Map.Entry::getKey)
                .filter(key -> key.target() == target && key.isSecurity())
                .map(ConfigKey::property)
                .sorted()
                .toList();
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

    boolean asksForMachine() {
        return isEnabled() && values.containsKey(PropertyNames.MACHINE_NAME);
    }

    String machineName() {
        return value(PropertyNames.MACHINE_NAME).orElse("").strip();
    }

    boolean asksForOutbox() {
        return values.containsKey(PropertyNames.OUTBOX_NAME);
    }

    String outboxName() {
        return value(PropertyNames.OUTBOX_NAME).orElse("").strip();
    }

    boolean adoptsOutboxRows() {
        return flag(PropertyNames.OUTBOX_ADOPT_ROWS).orElse(false);
    }

    /** A bare number would mean milliseconds, and so silently end the protection. */
    @Nullable
    Duration inboxRetention() {
        String text = value(PropertyNames.INBOX_RETENTION).map(String::strip).orElse(null);
        if (text != null && !text.matches("[1-9][0-9]{0,8}[smhd]")) {
            throw new InvalidPropertiesException("must be a number with s, m, h or d, such as 14d: "
                    + PropertyNames.INBOX_RETENTION.property() + "=" + LogText.escape(text));
        }
        return text == null ? null : DurationStyle.SIMPLE.parse(text);
    }

    boolean asksForBackup() {
        return values.containsKey(PropertyNames.BACKUP_LOCATION);
    }

    /** Returns the location, unless the backup is turned off. */
    Optional<String> backupLocation() {
        return isBackupInheritedByTest() ? Optional.empty() : text(PropertyNames.BACKUP_LOCATION);
    }

    /** Returns the location from which an empty cluster is restored. An empty one turns the restore off too. */
    Optional<String> restoreLocation() {
        return asksForRestore() ? backupLocation() : Optional.empty();
    }

    private boolean asksForRestore() {
        return flag(PropertyNames.BACKUP_RESTORE).orElse(false);
    }

    /** A test would otherwise restore production's records, and its cluster would then succeed production's. */
    private boolean isBackupInheritedByTest() {
        PropertySources all = environment.getPropertySources();
        return all.contains(TEST_SOURCE)
                && Stream.of(TEST_SOURCE, DYNAMIC_TEST_SOURCE)
                        .flatMap(name -> Stream.ofNullable(all.get(name)))
                        .noneMatch(source -> source.containsProperty(PropertyNames.BACKUP_LOCATION.property()));
    }

    /** Rejects settings of the backup that would silently have no effect. */
    void checkBackup(boolean hasLibrary) {
        if (isBackupInheritedByTest()) {
            if (asksForBackup()) {
                LOG.info("a test has a backup and a restore only if it sets tidemark.backup.location itself");
            }
        } else if (asksForRestore() && !asksForBackup()) {
            throw new InvalidPropertiesException(
                    PropertyNames.BACKUP_RESTORE.property() + " needs a backup; set tidemark.backup.location");
        } else if (backupLocation().isPresent() && !hasLibrary) {
            throw new InvalidPropertiesException("tidemark.backup.location needs the backup's library; add the"
                    + " dependency io.tidemark:tidemark-backup, and on the module path require io.tidemark.backup");
        } else if (asksForRestore() && backupLocation().isEmpty()) {
            LOG.warn("the application has no backup and restores none, because tidemark.backup.location is empty");
        }
    }

    /** Returns the value without surrounding spaces, unless it is missing or blank. */
    Optional<String> text(ConfigKey key) {
        return value(key).map(String::strip).filter(text -> !text.isEmpty());
    }

    boolean hasStrictResults() {
        return flag(PropertyNames.MACHINE_STRICT_RESULTS).orElse(false);
    }

    TemporaryErrors temporaryErrors() {
        String text = value(PropertyNames.TEMPORARY_ERRORS).orElse("outages").strip();
        try {
            return TemporaryErrors.valueOf(text.toUpperCase(Locale.ROOT));
        } catch (IllegalArgumentException unknown) {
            throw new InvalidPropertiesException("must be outages, transient or none: "
                    + PropertyNames.TEMPORARY_ERRORS.property() + "=" + LogText.escape(text));
        }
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
            return Optional.of(resolve(text));
        } catch (IllegalArgumentException unresolved) {
            boolean isSecret = key.name().endsWith("password")
                    || key.name().endsWith("jaas.config")
                    || text.contains("@")
                    || text.contains("password=");
            throw new InvalidPropertiesException("a placeholder has no value: key=" + key.property()
                    + (isSecret ? "" : ", value=" + LogText.escape(text)));
        }
    }

    private String resolve(String text) {
        try {
            return environment.resolveRequiredPlaceholders(text);
        } catch (IllegalArgumentException notInEnvironment) {
            return new PropertySourcesPropertyResolver(placeholders).resolveRequiredPlaceholders(text);
        }
    }
}
