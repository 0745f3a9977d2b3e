package io.tidemark.tools.admin;

import io.tidemark.text.Unit;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Parses and prints a rate in bytes per second. */
final class ByteRate implements ITypeConverter<Long> {
    static final String SYNTAX = "bytes per second, such as 500000, 64KiB, 50MiB or 1GiB, or 'unlimited'";

    private static final String UNLIMITED = "unlimited";

    @Override
    public Long convert(String text) {
        if (text.equals(UNLIMITED)) {
            return Long.MAX_VALUE;
        }
        String advice = "specify " + SYNTAX;
        try {
            long rate = Unit.BYTES.parse(text.replaceFirst("(?i)/s$", ""));
            if (rate > 0) {
                return rate;
            }
        } catch (IllegalArgumentException expected) {
            advice = "it must be " + expected.getMessage() + ", or '" + UNLIMITED + "'";
        }
        throw new TypeConversionException("'" + text + "' is not a positive rate; " + advice);
    }

    static String format(long bytesPerSecond) {
        return bytesPerSecond == Long.MAX_VALUE ? UNLIMITED : bytesPerSecond + " bytes/s";
    }
}
