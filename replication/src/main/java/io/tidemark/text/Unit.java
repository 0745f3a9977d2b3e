package io.tidemark.text;

import java.math.BigDecimal;
import java.math.MathContext;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The unit of a plain number in a setting or an option, and the parser for values that name their own, such as
 * {@code 7d} or {@code 1GiB}.
 *
 * <p>The message of each IllegalArgumentException says what the value must be, so that it can follow "must be".
 */
public enum Unit {
    BYTES(1),
    MICROSECONDS(1_000),
    MILLISECONDS(1_000_000),
    SECONDS(1_000_000_000),
    MINUTES(60_000_000_000L),
    HOURS(3_600_000_000_000L);

    private static final int LENGTH_MAX = 100;
    private static final Pattern WHOLE = Pattern.compile("[-+]?\\p{Nd}+");
    private static final Pattern TERM = Pattern.compile("(\\d+(?:\\.\\d+)?|\\.\\d+) *([A-Za-z]+) *");
    private static final Pattern ISO_DURATION =
            Pattern.compile("(?i)P(?=T?\\d)(\\d+D)?(T(\\d+H)?(\\d+M)?([\\d.]+S)?)?");
    private static final Pattern SIZE_KEY =
            Pattern.compile(".*\\.bytes(\\.max)?|batch\\.size|buffer\\.memory|log\\.cleaner\\.dedupe\\.buffer\\.size");

    /** All are powers of 1024, as for the JVM and for Spring. */
    private static final Map<String, Long> BYTES_BY_NAME = byName(Map.of(
            "b byte bytes", 1L,
            "k kb ki kib", 1L << 10,
            "m mb mi mib", 1L << 20,
            "g gb gi gib", 1L << 30,
            "t tb ti tib", 1L << 40));

    private static final Map<String, Long> NANOS_BY_NAME = byName(Map.of(
            "us", MICROSECONDS.size,
            "ms", MILLISECONDS.size,
            "s sec second seconds", SECONDS.size,
            "m min minute minutes", MINUTES.size,
            "h hour hours", HOURS.size,
            "d day days", 24 * HOURS.size,
            "w week weeks", 7 * 24 * HOURS.size));

    /** In bytes or nanoseconds. */
    private final long size;

    Unit(long size) {
        this.size = size;
    }

    private static Map<String, Long> byName(Map<String, Long> rows) {
        Map<String, Long> sizes = new HashMap<>();
        rows.forEach((names, size) -> List.of(names.split(" ", -1)).forEach(name -> sizes.put(name, size)));
        return Map.copyOf(sizes);
    }

    /** Returns the unit that the name of a broker, client or topic key implies. */
    public static Optional<Unit> ofKey(String key) {
        return switch (key.substring(key.lastIndexOf('.') + 1)) {
            case "us" -> Optional.of(MICROSECONDS);
            case "ms" -> Optional.of(MILLISECONDS);
            case "seconds" -> Optional.of(SECONDS);
            case "minutes" -> Optional.of(MINUTES);
            case "hours" -> Optional.of(HOURS);
            default -> SIZE_KEY.matcher(key).matches() ? Optional.of(BYTES) : Optional.empty();
        };
    }

    /** Returns whether the text is a whole number without a unit. */
    public static boolean isPlain(String text) {
        return WHOLE.matcher(text).matches();
    }

    /** Converts a duration or size to a plain number in the unit of its key. Returns other values unchanged. */
    public static String toPlain(String key, String text) {
        return text.isEmpty() || isPlain(text)
                ? text
                : ofKey(key).map(unit -> Long.toString(unit.parse(text))).orElse(text);
    }

    /** Returns the value as a whole number in this unit, without rounding. Only a plain number may be negative. */
    public long parse(String text) {
        BigDecimal amount = isPlain(text) && text.length() <= LENGTH_MAX ? new BigDecimal(text) : convert(text);
        if (amount.abs().compareTo(BigDecimal.valueOf(Long.MAX_VALUE)) > 0) {
            throw new IllegalArgumentException("at most " + Long.MAX_VALUE + " " + plural());
        }
        if (amount.stripTrailingZeros().scale() > 0) {
            throw new IllegalArgumentException("a whole number of " + plural());
        }
        return amount.longValueExact();
    }

    /** Converts a value that names its unit to this one. */
    public BigDecimal convert(String text) {
        if (text.isEmpty() || text.length() > LENGTH_MAX) {
            throw malformed();
        }
        if (text.matches("-\\d.*[A-Za-z]")) {
            throw new IllegalArgumentException("0 or more if it has a unit");
        }
        boolean isIso = this != BYTES && ISO_DURATION.matcher(text).matches();
        BigDecimal total = sumOfTerms(isIso ? text.toLowerCase(Locale.ROOT).replaceAll("[pt]", "") : text);
        return total.divide(BigDecimal.valueOf(size), new MathContext(2 * LENGTH_MAX));
    }

    /** A duration may have several terms in descending order, as in {@code 1h30m}. */
    private BigDecimal sumOfTerms(String text) {
        BigDecimal total = BigDecimal.ZERO;
        long previous = Long.MAX_VALUE;
        Matcher term = TERM.matcher(text);
        for (int at = 0; at < text.length(); at = term.end()) {
            if (!term.region(at, text.length()).lookingAt() || (this == BYTES && at > 0)) {
                throw malformed();
            }
            if (this != BYTES && term.group(2).equals("M")) {
                throw new IllegalArgumentException("written with m for minutes or d for days, as M could mean months");
            }
            Long factor = (this == BYTES ? BYTES_BY_NAME : NANOS_BY_NAME)
                    .get(term.group(2).toLowerCase(Locale.ROOT));
            if (factor == null || factor >= previous) {
                throw malformed();
            }
            previous = factor;
            total = total.add(new BigDecimal(term.group(1)).multiply(BigDecimal.valueOf(factor)));
        }
        return total;
    }

    private IllegalArgumentException malformed() {
        return new IllegalArgumentException("a whole number of " + plural() + ", or a number with a unit ("
                + (this == BYTES ? "B, KiB, MiB, GiB, TiB" : "us, ms, s, m, h, d, w") + ")");
    }

    private String plural() {
        return name().toLowerCase(Locale.ROOT);
    }
}
