package io.tidemark.jmh.compare;

import java.math.BigDecimal;
import java.math.MathContext;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** A measured row. */
record Result(Row.Heading heading, List<Series> series) {
    /** From this share of the CPU time in the JIT compilers on, a system does not count as warm. */
    static final int COMPILER_PERCENT_MAX = 5;

    /** One system's samples, in the order in which they were taken, with the median share of its compilers. */
    record Series(
            String label, List<Double> samples, @Nullable String failure, double compilerPercent) {
        double median() {
            return Result.median(samples);
        }

        boolean wasCold() {
            return compilerPercent >= COMPILER_PERCENT_MAX;
        }
    }

    /** The ratio of the medians with the extreme ratios of paired samples, or one series' median and extremes. */
    record Summary(double value, double low, double high) {}

    boolean failed() {
        return series.stream().anyMatch(each -> each.failure() != null);
    }

    boolean hasRatio() {
        return series.size() == 2;
    }

    Summary summary() {
        if (!hasRatio()) {
            Series only = series.get(0);
            return new Summary(only.median(), Collections.min(only.samples()), Collections.max(only.samples()));
        }
        boolean isInverse = heading.kind() == Row.Kind.TIME;
        Series dividend = series.get(isInverse ? 1 : 0);
        Series divisor = series.get(isInverse ? 0 : 1);
        var ratios = IntStream.range(
                        0, Math.min(dividend.samples().size(), divisor.samples().size()))
                .mapToDouble(i -> dividend.samples().get(i) / divisor.samples().get(i))
                .summaryStatistics();
        return new Summary(dividend.median() / divisor.median(), ratios.getMin(), ratios.getMax());
    }

    boolean missesTarget() {
        Double target = heading.aim();
        return target != null && !failed() && summary().value() < target;
    }

    boolean hasSpeedup() {
        return hasRatio() && !failed();
    }

    /** Returns whether the warm-up flatters Tidemark. Shares of 4 % and 6 % do not, although only one is warm. */
    boolean hasColdPeer() {
        return hasSpeedup()
                && !series.get(0).wasCold()
                && series.get(1).compilerPercent() - series.get(0).compilerPercent() >= COMPILER_PERCENT_MAX;
    }

    boolean loses() {
        return hasSpeedup() && summary().value() < 1;
    }

    String figureText(int index) {
        Series each = series.get(index);
        if (each.failure() != null) {
            return "failed";
        }
        return number(each.median()) + " " + heading.unit() + (each.wasCold() ? " †" : "");
    }

    String summaryText() {
        if (failed()) {
            return "failed";
        }
        Summary summary = summary();
        int digits = Rows.isInReadme(heading) ? 2 : 3;
        String spread = series.get(0).samples().size() == 1
                ? "one sample"
                : number(summary.low(), digits) + " to " + number(summary.high(), digits);
        return number(summary.value(), digits) + summaryUnit() + " (" + spread + ")";
    }

    String targetText() {
        Double target = heading.aim();
        if (target == null) {
            return "";
        }
        String bound = "≥ " + number(target) + summaryUnit();
        return failed() ? bound : bound + (missesTarget() ? ", missed" : ", met");
    }

    private String summaryUnit() {
        return hasRatio() ? " ×" : " " + heading.unit();
    }

    static double median(List<Double> values) {
        List<Double> sorted = values.stream().sorted().toList();
        return (sorted.get((sorted.size() - 1) / 2) + sorted.get(sorted.size() / 2)) / 2;
    }

    /** Rounds to three significant digits. */
    static String number(double value) {
        return number(value, 3);
    }

    private static String number(double value, int digits) {
        if (!Double.isFinite(value)) {
            return Double.toString(value);
        }
        BigDecimal rounded =
                BigDecimal.valueOf(value).round(new MathContext(digits)).stripTrailingZeros();
        return String.format(Locale.ROOT, "%,." + Math.max(0, rounded.scale()) + "f", rounded);
    }
}
