package io.tidemark.spring;

import io.tidemark.backup.Backup;
import io.tidemark.spring.PropertyNames.ConfigKey;
import io.tidemark.text.LogText;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.springframework.boot.convert.DurationStyle;

/** Turns the {@code tidemark.backup.*} properties into a builder. */
final class BackupProperties {
    /** A comma, unless it is in a quantifier such as <code>{1,3}</code>. */
    private static final Pattern SEPARATOR = Pattern.compile(",(?!\\d*})");

    private BackupProperties() {}

    static Backup.Builder builder(String location, TidemarkProperties properties) {
        Backup.Builder builder = check(PropertyNames.BACKUP_LOCATION, () -> Backup.builder(location));
        set(properties, PropertyNames.BACKUP_INTERVAL, text -> builder.interval(duration(text)));
        set(properties, PropertyNames.BACKUP_KEEP, text -> builder.keep(duration(text)));
        set(properties, PropertyNames.BACKUP_WORK_DIRECTORY, text -> builder.workDirectory(Path.of(text)));
        set(
                properties,
                PropertyNames.BACKUP_EXCLUDE,
                text -> SEPARATOR.splitAsStream(text).map(String::strip).forEach(builder::exclude));
        return properties.restoreLocation().isPresent() ? builder.exclusive() : builder;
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

    /** Names the property whose value a step rejects. */
    static <T> T check(ConfigKey key, Supplier<T> step) {
        try {
            return step.get();
        } catch (IllegalArgumentException invalid) {
            throw new InvalidPropertiesException(key.property() + ": " + invalid.getMessage());
        }
    }
}
