package io.tidemark.tools.cli;

import io.tidemark.text.Unit;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.function.Supplier;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Converters for options that take a time, or a number that may have a {@link Unit}. */
public final class UnitOptions {
    private static final int YEARS_MAX = 100;
    private static final BigDecimal HOURS_MAX = BigDecimal.valueOf(YEARS_MAX * 366 * 24);

    private UnitOptions() {}

    /** Seconds, with a fraction. */
    public static final class Seconds implements ITypeConverter<Double> {
        @Override
        public Double convert(String text) {
            return explained(text, () -> time(Unit.SECONDS, text));
        }
    }

    /** Minutes, with a fraction. */
    public static final class Minutes implements ITypeConverter<Double> {
        @Override
        public Double convert(String text) {
            return explained(text, () -> time(Unit.MINUTES, text));
        }
    }

    /** Seconds, without a fraction. */
    public static final class WholeSeconds implements ITypeConverter<Integer> {
        @Override
        public Integer convert(String text) {
            return explained(text, () -> integer(Unit.SECONDS, text));
        }
    }

    /** Milliseconds, without a fraction. */
    public static final class Millis implements ITypeConverter<Long> {
        @Override
        public Long convert(String text) {
            return explained(text, () -> Unit.MILLISECONDS.parse(text));
        }
    }

    /** A duration that names its unit, for an option where a plain number could be mistaken for days or minutes. */
    public static final class WithUnit implements ITypeConverter<Duration> {
        @Override
        public Duration convert(String text) {
            if (!text.matches(".*[A-Za-z] *") || text.endsWith("Infinity")) {
                throw new TypeConversionException("'" + text + "' must have a unit, such as 30s, 10m, 12h or 7d");
            }
            return explained(text, () -> Duration.ofMillis(Math.round(time(Unit.MILLISECONDS, text))));
        }
    }

    /** A size below 2 GiB. */
    public static final class Bytes implements ITypeConverter<Integer> {
        @Override
        public Integer convert(String text) {
            return explained(text, () -> integer(Unit.BYTES, text));
        }
    }

    /** A time with its offset from UTC. */
    public static final class Time implements ITypeConverter<Instant> {
        @Override
        public Instant convert(String text) {
            try {
                return Instant.ofEpochMilli(
                        OffsetDateTime.parse(text).toInstant().toEpochMilli());
            } catch (DateTimeParseException | ArithmeticException e) {
                throw new TypeConversionException("'" + text + "' must be a time such as 2026-01-31T08:00:00Z");
            }
        }
    }

    private static double time(Unit unit, String text) {
        // Double.parseDouble alone would read 7d as 7.
        if (text.matches("[-+]?((\\d+\\.?\\d*|\\.\\d+)([eE][-+]?\\d+)?|Infinity)")) {
            double plain = Double.parseDouble(text);
            if (plain < 0) {
                throw new IllegalArgumentException("0 or more");
            }
            return plain;
        }
        double amount = unit.convert(text).doubleValue();
        if (Unit.HOURS.convert(text).compareTo(HOURS_MAX) > 0) {
            throw new IllegalArgumentException("at most " + YEARS_MAX + " years");
        }
        return amount;
    }

    private static int integer(Unit unit, String text) {
        long value = unit.parse(text);
        if (value != (int) value) {
            throw new IllegalArgumentException("from 0 to " + Integer.MAX_VALUE + ", but is " + value);
        }
        return (int) value;
    }

    private static <T> T explained(String text, Supplier<T> parser) {
        try {
            return parser.get();
        } catch (IllegalArgumentException expected) {
            throw new TypeConversionException("'" + text + "' must be " + expected.getMessage());
        }
    }
}
