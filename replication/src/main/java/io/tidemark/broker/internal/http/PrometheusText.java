package io.tidemark.broker.internal.http;

import io.tidemark.metrics.Histogram;
import io.tidemark.metrics.Metric;
import java.math.BigDecimal;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Formats metrics in version 0.0.4 of the Prometheus text format, a few KiB at a time. */
final class PrometheusText implements Iterator<String> {
    static final String CONTENT_TYPE = "text/plain; version=0.0.4";

    private static final int PIECE_LENGTH = 4096;

    /** A label of the current family. Adjacent series share most values, so it keeps the text of its last one. */
    private static final class Label {
        private final String key;
        private final String start;
        private String value = "";
        private String escaped = "";

        Label(String key) {
            this.key = key;
            this.start = key.replace('.', '_') + "=\"";
        }

        void append(StringBuilder out, Map<String, String> values) {
            String next = values.getOrDefault(key, "");
            if (!next.equals(value)) {
                value = next;
                escaped = escape(next).replace("\"", "\\\"");
            }
            out.append(start).append(escaped).append('"');
        }
    }

    private final StringBuilder out = new StringBuilder();
    private final Iterator<Metric> metrics;
    private String family = "";
    private String name = "";
    private List<Label> labels = List.of();

    private PrometheusText(Iterator<Metric> metrics) {
        this.metrics = metrics;
    }

    static Iterable<String> of(List<Metric> metrics) {
        return () -> new PrometheusText(metrics.iterator());
    }

    @Override
    public boolean hasNext() {
        return metrics.hasNext();
    }

    @Override
    public String next() {
        out.setLength(0);
        do {
            append(metrics.next());
        } while (metrics.hasNext() && out.length() < PIECE_LENGTH);
        return out.toString();
    }

    private void append(Metric metric) {
        if (!metric.name().equals(family)) {
            family = metric.name();
            name = "tidemark_" + family.replace('.', '_') + (metric.type() == Metric.Type.COUNTER ? "_total" : "");
            labels = metric.labels().keySet().stream().sorted().map(Label::new).toList();
            comment("HELP", name, escape(metric.help()));
            comment("TYPE", name, metric.type().name().toLowerCase(Locale.ROOT));
        }
        series(metric);
    }

    private void comment(String kind, String name, String text) {
        out.append(String.join(" ", "#", kind, name, text)).append('\n');
    }

    private void series(Metric metric) {
        Histogram histogram = metric.histogram();
        if (histogram == null) {
            sample("", metric, "").append(metric.value()).append('\n');
            return;
        }
        for (Histogram.Bucket bucket : histogram.buckets()) {
            String bound =
                    BigDecimal.valueOf(bucket.upperBound()).stripTrailingZeros().toPlainString();
            sample("_bucket", metric, bound).append(bucket.count()).append('\n');
        }
        sample("_bucket", metric, "+Inf").append(histogram.count()).append('\n');
        sample("_sum", metric, "").append(histogram.sum()).append('\n');
        sample("_count", metric, "").append(histogram.count()).append('\n');
    }

    /** Appends a line up to its value. {@code bound} is empty except for a bucket. */
    private StringBuilder sample(String suffix, Metric metric, String bound) {
        out.append(name).append(suffix);
        char separator = '{';
        for (Label label : labels) {
            label.append(out.append(separator), metric.labels());
            separator = ',';
        }
        if (!bound.isEmpty()) {
            out.append(separator).append("le=\"").append(bound).append('"');
        }
        return out.append(labels.isEmpty() && bound.isEmpty() ? " " : "} ");
    }

    private static String escape(String text) {
        return text.replace("\\", "\\\\").replace("\n", "\\n");
    }
}
