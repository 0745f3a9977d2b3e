package io.tidemark.log.checkpoint;

import io.tidemark.log.CleanupPolicy;
import io.tidemark.log.LogConfig;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.layout.LogFile;
import java.io.IOException;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.ObjLongConsumer;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The sealed file with the settings that decide what a log deletes, as text by their names in {@link LogConfig}. */
public final class SettingsFile {
    public static final String POLICY = "cleanupPolicy";
    public static final String REMOTE = "remote";

    private static final String AGE = "retentionAge";

    /** Whether the application has set the age. Releases up to 0.9 do not write this field, and never update it. */
    private static final String AGE_CHOSEN = "retentionAgeChosen";

    /** The seven days that releases up to 0.9 stored if the application set no age. */
    private static final String FORMER_DEFAULT_AGE = "PT168H";

    private static final String GRACE_PERIOD = "remoteGracePeriod";

    /** Counts the writes of the file, so that an older copy shows. Absent in the first. */
    private static final String GENERATION = "generation";

    private static final String VERSION = "version=1\n";
    private static final String UNLIMITED = "unlimited";
    private static final List<Setting> SETTINGS = List.of(
            new Setting(
                    POLICY, c -> c.cleanupPolicy().label(), (b, text) -> b.cleanupPolicy(CleanupPolicy.parse(text))),
            duration(AGE, LogConfig::retentionAge, LogConfig.Builder::retentionAge),
            size("retentionBytes", LogConfig::retentionBytes, LogConfig.Builder::retentionBytes),
            duration("tombstoneRetention", LogConfig::tombstoneRetention, LogConfig.Builder::tombstoneRetention),
            new Setting(
                    "dirtyRatioMin",
                    c -> Double.toString(c.dirtyRatioMin()),
                    (b, text) -> b.dirtyRatioMin(Double.parseDouble(text))),
            duration("compactionLagMin", LogConfig::compactionLagMin, LogConfig.Builder::compactionLagMin),
            duration("compactionLagMax", LogConfig::compactionLagMax, LogConfig.Builder::compactionLagMax));

    /** Stored only by a log with an archive, so that the files of other logs stay as they were. */
    private static final List<Setting> REMOTE_SETTINGS = List.of(
            new Setting(REMOTE, c -> c.remote().location(), LogConfig.Builder::remote),
            duration("localRetentionAge", c -> c.remote().localRetentionAge(), LogConfig.Builder::localRetentionAge),
            size("localRetentionBytes", c -> c.remote().localRetentionBytes(), LogConfig.Builder::localRetentionBytes),
            duration("uploadInterval", c -> c.remote().uploadInterval(), LogConfig.Builder::uploadInterval),
            size("remoteCacheBytes", c -> c.remote().remoteCacheBytes(), LogConfig.Builder::remoteCacheBytes),
            duration("remoteTimeout", c -> c.remote().remoteTimeout(), LogConfig.Builder::remoteTimeout),
            duration(GRACE_PERIOD, c -> c.remote().remoteGracePeriod(), LogConfig.Builder::remoteGracePeriod));

    /** Stored only once the application has set it. Release 0.9 keeps the line, and does not apply it. */
    private static final Setting CONSUMED =
            duration("retentionConsumed", LogConfig::retentionConsumed, LogConfig.Builder::retentionConsumed);

    private record Setting(String name, Function<LogConfig, String> get, BiConsumer<LogConfig.Builder, String> set) {}

    private SettingsFile() {}

    private static Setting duration(
            String name, Function<LogConfig, Duration> get, BiConsumer<LogConfig.Builder, Duration> set) {
        return new Setting(
                name,
                config -> get.apply(config).equals(LogConfig.FOREVER)
                        ? UNLIMITED
                        : get.apply(config).toString(),
                (builder, text) ->
                        set.accept(builder, text.equals(UNLIMITED) ? LogConfig.FOREVER : Duration.parse(text)));
    }

    private static Setting size(String name, ToLongFunction<LogConfig> get, ObjLongConsumer<LogConfig.Builder> set) {
        return new Setting(
                name, config -> text(get.applyAsLong(config)), (builder, text) -> set.accept(builder, number(text)));
    }

    private static String text(long number) {
        return number == LogConfig.UNLIMITED ? UNLIMITED : Long.toString(number);
    }

    private static long number(String text) {
        return text.equals(UNLIMITED) ? LogConfig.UNLIMITED : Long.parseLong(text);
    }

    /** Returns the stored settings of a configuration, in a new map. */
    public static Map<String, String> valuesOf(LogConfig config) {
        final Map<String, String> values = new LinkedHashMap<>();
        SETTINGS.forEach(setting -> values.put(setting.name, setting.get.apply(config)));
        values.put(AGE_CHOSEN, Boolean.toString(hasChosenAge(config)));
        if (config.explicitSettings().contains(CONSUMED.name)) {
            values.put(CONSUMED.name, CONSUMED.get.apply(config));
        }
        for (final Setting setting : REMOTE_SETTINGS) {
            if (config.remote().isEnabled() || config.explicitSettings().contains(setting.name)) {
                values.put(setting.name, setting.get.apply(config));
            }
        }
        return values;
    }

    /** Returns whether the retention age is the application's choice, even if that equals the default. */
    public static boolean hasChosenAge(LogConfig config) {
        return config.explicitSettings().contains(AGE) || !config.retentionAge().equals(LogConfig.FOREVER);
    }

    /** An age that was never a default is a choice, whatever {@link #AGE_CHOSEN} says: 0.9 may have set it since. */
    private static boolean hasChosenAge(Map<String, String> values) {
        return switch (values.getOrDefault(AGE, "")) {
            case FORMER_DEFAULT_AGE -> "true".equals(values.get(AGE_CHOSEN));
            case UNLIMITED -> !"false".equals(values.get(AGE_CHOSEN));
            default -> true;
        };
    }

    /** Returns a new map in which a configuration's explicit settings replace the stored ones. */
    public static Map<String, String> merged(Map<String, String> stored, LogConfig given) {
        final Map<String, String> next = new LinkedHashMap<>(stored);
        if (!hasChosenAge(stored)) {
            next.put(AGE, UNLIMITED);
        }
        valuesOf(given).forEach((name, text) -> {
            if (given.explicitSettings().contains(name)) {
                next.put(name, text);
            }
        });
        next.put(
                AGE_CHOSEN,
                Boolean.toString(
                        hasChosenAge(stored) || given.explicitSettings().contains(AGE)));
        return next;
    }

    /** Returns whether a name is that of a setting, and not of a fact about one. */
    public static boolean isSetting(String name) {
        return !name.equals(AGE_CHOSEN);
    }

    /** Sets the values in a builder, except an age that nobody has chosen, and returns it. */
    public static LogConfig.Builder apply(Map<String, String> values, LogConfig.Builder builder) {
        for (final Setting setting :
                Stream.concat(SETTINGS.stream(), REMOTE_SETTINGS.stream()).toList()) {
            final String text = values.get(setting.name);
            if (text != null && (!setting.name.equals(AGE) || hasChosenAge(values))) {
                setting.set.accept(builder, text);
            }
        }
        if (values.containsKey(CONSUMED.name)) {
            // A log whose policy is unknown may be a compacted one.
            CONSUMED.set.accept(builder, values.containsKey(POLICY) ? values.get(CONSUMED.name) : UNLIMITED);
        }
        return builder;
    }

    /** Returns null if the file is missing or corrupt. Only the policy may be absent from the result. */
    public static @Nullable Map<String, String> read(FileSystem fileSystem, Path logDirectory) throws IOException {
        final String text = SmallFile.readSealed(fileSystem, LogFile.SETTINGS.in(logDirectory));
        if (text == null || !text.startsWith(VERSION)) {
            return null;
        }
        final Map<String, String> values = new LinkedHashMap<>();
        text.lines()
                .skip(1)
                .map(line -> line.split("=", 2))
                .filter(pair -> pair.length == 2)
                .forEach(pair -> values.put(pair[0], pair[1]));
        try {
            final LogConfig unused = apply(values, LogConfig.builder()).build();
        } catch (final IllegalArgumentException | DateTimeException invalid) {
            return null;
        }
        return SETTINGS.stream().skip(1).allMatch(setting -> values.containsKey(setting.name)) ? values : null;
    }

    /** Returns the grace period of an archive's settings, or 0 if they have none. */
    public static long gracePeriodMs(Map<String, String> values) {
        final String text = values.getOrDefault(GRACE_PERIOD, "PT0S");
        return text.equals(UNLIMITED) ? Long.MAX_VALUE : Duration.parse(text).toMillis();
    }

    public static void putGracePeriodMs(Map<String, String> values, long periodMs) {
        values.put(GRACE_PERIOD, Duration.ofMillis(periodMs).toString());
    }

    /** Removes the generation from what {@link #read} returned, and returns it. */
    public static long takeGeneration(Map<String, String> values) {
        final String text = values.remove(GENERATION);
        return text == null ? 1 : SmallNumber.parse(text);
    }

    /** Replaces the file atomically and durably. */
    public static void write(FileSystem fileSystem, Path logDirectory, Map<String, String> values, long generation)
            throws IOException {
        final StringBuilder text = new StringBuilder(VERSION);
        if (generation > 1) {
            text.append(GENERATION).append('=').append(generation).append('\n');
        }
        values.forEach(
                (name, value) -> text.append(name).append('=').append(value).append('\n'));
        SmallFile.replaceSealed(fileSystem, LogFile.SETTINGS.in(logDirectory), text.toString());
    }
}
