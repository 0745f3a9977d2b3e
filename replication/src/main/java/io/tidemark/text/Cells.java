package io.tidemark.text;

import java.time.Duration;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Formats sizes and times for people. */
public final class Cells {
    private static final List<String> SIZE_UNITS = List.of("KiB", "MiB", "GiB", "TiB");

    private Cells() {}

    public static String size(long bytes) {
        int power = Math.min(SIZE_UNITS.size(), (Long.SIZE - 1 - Long.numberOfLeadingZeros(bytes | 1)) / 10);
        return power == 0
                ? bytes + (bytes == 1 ? " byte" : " bytes")
                : String.format(
                        Locale.ROOT, "%.1f %s", (double) bytes / (1L << (10 * power)), SIZE_UNITS.get(power - 1));
    }

    public static @Nullable String sizeIfKnown(@Nullable Long bytes) {
        return bytes == null ? null : size(bytes);
    }

    /** Formats a duration as an option accepts it, such as {@code 7d} or {@code 1h30m}. */
    public static String time(Duration time) {
        Duration rest = time.minusDays(time.toDays());
        return (time.toDays() > 0 ? time.toDays() + "d" : "")
                + (time.toDays() > 0 && rest.isZero()
                        ? ""
                        : rest.toString().substring(2).toLowerCase(Locale.ROOT));
    }

    /** Formats an age in its two largest units. It is negative if a producer's clock is ahead of ours. */
    public static String age(Duration age) {
        long seconds = Math.abs(age.toMillis() / 1000);
        long unit = seconds >= 86_400 ? 3600 : seconds >= 3600 ? 60 : 1;
        String time = time(Duration.ofSeconds(seconds - seconds % unit));
        return seconds > 0 && age.isNegative() ? "in " + time : time + " ago";
    }
}
