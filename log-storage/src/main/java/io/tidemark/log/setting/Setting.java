package io.tidemark.log.setting;

import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The definition of a setting. Configurations take their defaults and ranges from it, and the manual, the command
 * line's help and the starter's metadata are generated from it.
 *
 * @param key the properties key, or the builder's method if there is no key
 * @param method the builder's method, if the manual shows it beside the key; otherwise empty
 * @param defaultValue an empty string if there is none
 * @param defaultRule the default in words if it depends on the machine or on other settings; otherwise empty
 * @param description Markdown, without the final period
 */
public record Setting<T>(
        Section section,
        String key,
        String method,
        T defaultValue,
        String defaultRule,
        @Nullable Range<T> range,
        String description) {
    /** A table in the manual. */
    public record Section(String title) {
        public <T> Setting<T> define(String key, T defaultValue) {
            return new Setting<>(this, key, "", defaultValue, "", null, "");
        }
    }

    /** Inclusive bounds of a number or a duration. */
    public record Range<T>(T min, T max) {
        @SuppressWarnings("unchecked") // Numbers and durations are comparable.
        public boolean contains(T value) {
            Comparable<T> comparable = (Comparable<T>) value;
            return comparable.compareTo(min) >= 0 && comparable.compareTo(max) <= 0;
        }
    }

    public Setting<T> setBy(String builderMethod) {
        return new Setting<>(section, key, builderMethod, defaultValue, defaultRule, range, description);
    }

    public Setting<T> between(T min, T max) {
        return new Setting<>(section, key, method, defaultValue, defaultRule, new Range<>(min, max), description);
    }

    public Setting<T> defaultInWords(String rule) {
        return new Setting<>(section, key, method, defaultValue, rule, range, description);
    }

    public Setting<T> describedAs(String text) {
        return new Setting<>(section, key, method, defaultValue, defaultRule, range, text);
    }

    /** Adds a problem if the value is out of range. */
    public void check(T value, List<String> problems) {
        Objects.requireNonNull(value, key);
        if (range != null && !range.contains(value)) {
            problems.add(key + "=" + value + " is outside " + range.min() + " to " + range.max());
        }
    }
}
