package io.tidemark.metrics;

import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The value of one series in a snapshot. The name and labels identify the series. Series of the same name are adjacent
 * in a snapshot, and have the same help text, type and label names.
 *
 * @param name lower-case words separated by dots, such as {@code records.in}
 * @param help a one-line description
 * @param type how the value changes
 * @param labels in no particular order; the values may contain any character
 * @param value the value of a counter or gauge, or the number of observations of a histogram
 * @param histogram the distribution; null unless the type is {@link Type#HISTOGRAM}
 */
public record Metric(
        String name,
        String help,
        Type type,
        Map<String, String> labels,
        long value,
        @Nullable Histogram histogram) {
    /** The kinds of metric. */
    public enum Type {
        /** A total that never decreases while its series exists. */
        COUNTER,
        /** A current value. */
        GAUGE,
        /** A distribution of durations. Its name ends in {@code .seconds}. */
        HISTOGRAM
    }

    /** Creates an immutable value. */
    public Metric {
        Objects.requireNonNull(name, "name");
        Objects.requireNonNull(help, "help");
        labels = Map.copyOf(labels);
        if ((Objects.requireNonNull(type, "type") == Type.HISTOGRAM) != (histogram != null)) {
            throw new IllegalArgumentException(
                    "a metric has a histogram if and only if its type is HISTOGRAM: name=" + name + ", type=" + type);
        }
    }
}
