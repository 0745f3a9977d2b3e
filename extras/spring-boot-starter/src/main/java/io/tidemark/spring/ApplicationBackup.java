package io.tidemark.spring;

import io.tidemark.backup.Backup;
import io.tidemark.client.Client;
import io.tidemark.metrics.Metric;
import io.tidemark.spring.PropertyNames.ConfigKey;
import io.tidemark.text.LogText;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.core.env.PropertySources;

/** The backup of {@code tidemark.backup.location}, if there is one. It affects neither health nor readiness. */
record ApplicationBackup(Optional<Backup> backup) implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ApplicationBackup.class);

    /** Spring's test framework adds this source to the context of every {@code SpringBootTest}. */
    private static final String TEST_SOURCE = "Inlined Test Properties";

    private static final String DYNAMIC_TEST_SOURCE = "Dynamic Test Properties";

    /** A comma, unless it is in a quantifier such as <code>{1,3}</code>. */
    private static final Pattern SEPARATOR = Pattern.compile(",(?!\\d*})");

    /** Contacts neither the store nor the cluster. */
    static ApplicationBackup start(
            TidemarkProperties properties, PropertySources sources, ObjectProvider<Client> clients) {
        if (isInheritedByTest(properties, sources)) {
            LOG.info("a test runs a backup only if it sets tidemark.backup.location itself");
            return new ApplicationBackup(Optional.empty());
        }
        return new ApplicationBackup(properties
                .text(PropertyNames.BACKUP_LOCATION)
                .map(location -> {
                    Backup.Builder builder = check(PropertyNames.BACKUP_LOCATION, () -> Backup.builder(location));
                    set(properties, PropertyNames.BACKUP_INTERVAL, text -> builder.interval(duration(text)));
                    set(properties, PropertyNames.BACKUP_KEEP, text -> builder.keep(duration(text)));
                    set(properties, PropertyNames.BACKUP_WORK_DIRECTORY, text -> builder.workDirectory(Path.of(text)));
                    set(
                            properties,
                            PropertyNames.BACKUP_EXCLUDE,
                            text -> SEPARATOR
                                    .splitAsStream(text)
                                    .map(String::strip)
                                    .forEach(builder::exclude));
                    Client client = clients.getIfUnique();
                    if (client == null) {
                        throw new InvalidPropertiesException(
                                "tidemark.backup.location needs one Client bean, or a primary"
                                        + " one; configure a broker, or set tidemark.client.bootstrap-servers");
                    }
                    return check(PropertyNames.BACKUP_LOCATION, () -> builder.start(client));
                }));
    }

    /** Each test context is usually a new cluster, whose backup would stay in the application's store for ever. */
    private static boolean isInheritedByTest(TidemarkProperties properties, PropertySources sources) {
        return properties.asksForBackup()
                && sources.contains(TEST_SOURCE)
                && Stream.of(TEST_SOURCE, DYNAMIC_TEST_SOURCE)
                        .flatMap(name -> Stream.ofNullable(sources.get(name)))
                        .noneMatch(source -> source.containsProperty(PropertyNames.BACKUP_LOCATION.property()));
    }

    /** A bare number would mean milliseconds. */
    private static Duration duration(String text) {
        if (!text.matches("[0-9]{1,9}(ms|[smhd])")) {
            throw new IllegalArgumentException(
                    "must be a number with ms, s, m, h or d, such as 5m: value=" + LogText.escape(text));
        }
        return DurationStyle.SIMPLE.parse(text);
    }

    private static void set(TidemarkProperties properties, ConfigKey key, Consumer<String> setter) {
        properties
                .text(key)
                .ifPresent(text -> check(key, () -> {
                    setter.accept(text);
                    return text;
                }));
    }

    private static <T> T check(ConfigKey key, Supplier<T> step) {
        try {
            return step.get();
        } catch (IllegalArgumentException invalid) {
            throw new InvalidPropertiesException(key.property() + ": " + invalid.getMessage());
        }
    }

    List<Metric> metrics() {
        return backup.map(Backup::metrics).orElse(List.of());
    }

    @Override
    public void close() {
        backup.ifPresent(Backup::close);
    }
}
