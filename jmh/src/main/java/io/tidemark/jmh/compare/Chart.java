package io.tidemark.jmh.compare;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** An SVG bar chart of the page's ratios on a logarithmic axis, with their spread. */
final class Chart {
    private static final int WIDTH = 900;
    private static final int LEFT = 440;
    private static final int TOP = 52;
    private static final int ROW_HEIGHT = 17;
    private static final Pattern SECTION = Pattern.compile(Page.begin("(.+?)") + "(.*?)" + Page.END, Pattern.DOTALL);
    /** A bold line above a table limits what its figures show, so the chart repeats it. */
    private static final Pattern CAPTION = Pattern.compile("\\s*\\*\\*(.+?)\\.?\\*\\*");
    /** The title, the peer, the ratio and its range. */
    private static final Pattern ROW =
            Pattern.compile("\\| ([^|]+) \\|[^|]+\\| ([^|:]+):[^|]+\\| ([\\d,.]+) × \\((?:([\\d,.]+) to ([\\d,.]+))?");

    private final StringBuilder svg = new StringBuilder();
    private double low = 0.5;
    private double high = 2;

    private record Bar(String section, String title, double value, double low, double high) {}

    private Chart() {}

    /** Reads the ratios from the page, because a run may have measured only some of its sections. */
    static String of(String page) {
        List<Bar> bars = new ArrayList<>();
        for (Matcher section = SECTION.matcher(page); section.find(); ) {
            Matcher caption = CAPTION.matcher(section.group(2));
            String title = section.group(1).toUpperCase(Locale.ROOT)
                    + (caption.lookingAt() ? " – " + caption.group(1).replace("`", "") : "");
            for (Matcher row = ROW.matcher(section.group(2)); row.find(); ) {
                String value = row.group(3);
                bars.add(new Bar(
                        title,
                        row.group(1) + " vs " + row.group(2),
                        number(value),
                        number(Objects.requireNonNullElse(row.group(4), value)),
                        number(Objects.requireNonNullElse(row.group(5), value))));
            }
        }
        return new Chart().render(bars);
    }

    private static double number(String text) {
        return Double.parseDouble(text.replace(",", ""));
    }

    private String render(List<Bar> bars) {
        for (Bar bar : bars) {
            low = Math.min(low, Math.scalb(1.0, Math.getExponent(bar.low())));
            high = Math.max(high, bar.high());
        }
        long sections = bars.stream().map(Bar::section).distinct().count();
        int height = TOP + (int) (bars.size() + sections) * ROW_HEIGHT;
        svg.append("<svg xmlns='http://www.w3.org/2000/svg' width='" + WIDTH + "' height='" + height
                + "' font-family='sans-serif' font-size='12'>\n");
        box(0, WIDTH, height / 2, height + 2, "white");
        text(WIDTH - 10, 12, "end", "Right of 1 ×, Tidemark is faster. Black line: spread.");
        for (int power = Math.getExponent(low); power <= Math.getExponent(high); power++) {
            double tick = Math.scalb(1.0, power);
            box(x(tick), x(tick) + 1, (height + TOP - 12) / 2, height - TOP + 12, power == 0 ? "#555" : "#ddd");
            text(x(tick), TOP - 20, "middle", power < 0 ? "1/" + Result.number(1 / tick) : Result.number(tick) + " ×");
        }
        int y = TOP + 4;
        String section = "";
        for (Bar bar : bars) {
            if (!bar.section().equals(section)) {
                section = bar.section();
                text(10, y, "start", section);
                y += ROW_HEIGHT;
            }
            text(LEFT - 12, y, "end", bar.title());
            box(x(1), x(bar.value()), y, 12, bar.value() < 1 ? "#e8925a" : "#6fa8dc");
            box(x(bar.low()), x(bar.high()), y, 2, "black");
            y += ROW_HEIGHT;
        }
        return svg + "</svg>\n";
    }

    private long x(double ratio) {
        return LEFT + Math.round((WIDTH - LEFT - 24) * Math.log(ratio / low) / Math.log(high / low));
    }

    private void box(long from, long to, int middle, int height, String color) {
        svg.append(String.format(
                Locale.ROOT,
                "<rect x='%d' y='%d' width='%d' height='%d' fill='%s'/>\n",
                Math.min(from, to),
                middle - height / 2,
                Math.abs(to - from),
                height,
                color));
    }

    private void text(long x, int middle, String anchor, String text) {
        svg.append(String.format(
                Locale.ROOT,
                "<text x='%d' y='%d' text-anchor='%s'>%s</text>\n",
                x,
                middle + 4,
                anchor,
                text.replace("&", "&amp;").replace("<", "&lt;")));
    }
}
