package io.tidemark.tools.cli;

import io.tidemark.text.Unit;
import java.math.BigDecimal;
import java.util.function.Supplier;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Converters for options that take a plain number or one with a {@link Unit}. Each is named after its result. */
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

    /** A size below 2 GiB. */
    public static final class Bytes implements ITypeConverter<Integer> {
        @Override
        public Integer convert(String text) {
            return explained(text, () -> integer(Unit.BYTES, text));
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
