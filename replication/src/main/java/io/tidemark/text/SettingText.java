package io.tidemark.text;

import io.tidemark.log.LogConfig;
import io.tidemark.log.setting.Setting;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Puts the definition of a setting into words, for the manual, help and error messages. The text is Markdown. */
public record SettingText(Setting<?> setting) {
    private record Scale(long size, String suffix) {}

    private static final long DAY_MS = 86_400_000;
    private static final List<Scale> SIZES = List.of(
            new Scale(1L << 40, " TiB"),
            new Scale(1 << 30, " GiB"),
            new Scale(1 << 20, " MiB"),
            new Scale(1 << 10, " KiB"));
    private static final List<Scale> TIMES = List.of(
            new Scale(DAY_MS, " days"),
            new Scale(3_600_000, " h"),
            new Scale(60_000, " min"),
            new Scale(1000, " s"),
            new Scale(1, " ms"));

    /** Returns a row of a table with the columns key, default and meaning. */
    public String row() {
        String method = setting.method().isEmpty() ? "" : " (`" + setting.method() + "`)";
        return "| `" + setting.key() + "`" + method + " | " + shownDefault() + " | " + meaning() + " |\n";
    }

    /** Returns the meaning and the default as sentences, without Markdown. */
    public String help() {
        String byDefault = setting.defaultRule().equals("Required") ? "" : " Default: " + shownDefault() + ".";
        return (meaning() + "." + byDefault).replace("`", "");
    }

    public String shownDefault() {
        if (!setting.defaultRule().isEmpty()) {
            return setting.defaultRule();
        }
        return isUnlimited(setting.defaultValue()) ? "-1 (no limit)" : show(setting.defaultValue());
    }

    /** Returns the default as a properties file would have it, without a unit. */
    public String plainDefault() {
        Object value = setting.defaultValue();
        if (isUnlimited(value)) {
            return "-1";
        }
        if (value instanceof Duration time) {
            return Long.toString(setting.key().endsWith(".us") ? time.toNanos() / 1000 : time.toMillis());
        }
        return value.toString();
    }

    /** Returns the bounds or the choices, or an empty string if the setting has neither. */
    public String range() {
        if (setting.defaultValue() instanceof Enum<?> constant) {
            return Stream.of(constant.getDeclaringClass().getEnumConstants())
                    .map(this::show)
                    .collect(Collectors.joining(", "));
        }
        Setting.Range<?> range = setting.range();
        if (range == null) {
            return "";
        }
        boolean isOpen = isUnlimited(range.max()) || range.max().equals(Integer.MAX_VALUE);
        return show(range.min()) + (isOpen ? " or more" : " to " + show(range.max()));
    }

    private String meaning() {
        String label = setting.range() == null ? ". Values: " : ". Range: ";
        return setting.description() + (range().isEmpty() ? "" : label + range());
    }

    private String show(Object value) {
        if (value.equals(Integer.MAX_VALUE)) {
            return "No limit";
        }
        if (value.equals(LogConfig.SEGMENT_BYTES_MAX)) {
            return "just under 2 GiB";
        }
        if (value instanceof Duration time) {
            return time.toMillis() == DAY_MS ? "24 h" : scaled(time.toMillis(), TIMES);
        }
        String text = value.toString();
        if (text.matches("-?\\d+")) {
            return scaled(Long.parseLong(text), scales());
        }
        // Kafka's client files have their choices in lower case.
        String spelled = setting.method().isEmpty() ? text : text.toLowerCase(Locale.ROOT);
        return text.isEmpty() ? "None" : "`" + spelled + "`";
    }

    private List<Scale> scales() {
        Unit unit = Unit.ofKey(setting.key()).orElse(null);
        if (unit == Unit.BYTES || setting.key().contains("Bytes")) {
            return SIZES;
        }
        return unit == Unit.MILLISECONDS ? TIMES : List.of();
    }

    /** Uses the largest unit that divides the number. */
    private static String scaled(long number, List<Scale> scales) {
        return scales.stream()
                .filter(scale -> number > 0 && number % scale.size() == 0)
                .map(scale -> (number / scale.size()) + scale.suffix())
                .findFirst()
                .orElse(Long.toString(number));
    }

    private static boolean isUnlimited(Object value) {
        return value.equals(LogConfig.FOREVER) || value.equals(LogConfig.UNLIMITED);
    }
}
