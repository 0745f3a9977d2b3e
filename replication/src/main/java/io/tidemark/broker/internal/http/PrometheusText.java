package io.tidemark.broker.internal.http;

import io.tidemark.metrics.Histogram;
import io.tidemark.metrics.Metric;
import java.math.BigDecimal;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Formats metrics in version 0.0.4 of the Prometheus text format, one series at a time. */
final class PrometheusText implements Iterator<String> {
    static final String CONTENT_TYPE = "text/plain; version=0.0.4";

    private final StringBuilder out = new StringBuilder();
    private final Iterator<Metric> metrics;
    private String family = "";
    private String name = "";
    private List<String> labelNames = List.of();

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
        Metric metric = metrics.next();
        out.setLength(0);
        if (!metric.name().equals(family)) {
            family = metric.name();
            name = "tidemark_" + family.replace('.', '_') + (metric.type() == Metric.Type.COUNTER ? "_total" : "");
            labelNames = metric.labels().keySet().stream().sorted().toList();
            comment("HELP", name, escape(metric.help()));
            comment("TYPE", name, metric.type().name().toLowerCase(Locale.ROOT));
        }
        series(name, metric);
        return out.toString();
    }

    private void comment(String kind, String name, String text) {
        out.append(String.join(" ", "#", kind, name, text)).append('\n');
    }

    private void series(String name, Metric metric) {
        String labels = labels(metric.labels());
        Histogram histogram = metric.histogram();
        if (histogram == null) {
            sample(name, labels, metric.value());
            return;
        }
        String prefix = labels.isEmpty() ? "" : labels + ",";
        for (Histogram.Bucket bucket : histogram.buckets()) {
            String bound =
                    BigDecimal.valueOf(bucket.upperBound()).stripTrailingZeros().toPlainString();
            sample(name + "_bucket", prefix + label("le", bound), bucket.count());
        }
        sample(name + "_bucket", prefix + label("le", "+Inf"), histogram.count());
        sample(name + "_sum", labels, histogram.sum());
        sample(name + "_count", labels, histogram.count());
    }

    private void sample(String name, String labels, Number value) {
        out.append(name);
        if (!labels.isEmpty()) {
            out.append('{').append(labels).append('}');
        }
        out.append(' ').append(value).append('\n');
    }

    private String labels(Map<String, String> labels) {
        StringBuilder text = new StringBuilder();
        for (String label : labelNames) {
            text.append(text.isEmpty() ? "" : ",")
                    .append(label(label.replace('.', '_'), labels.getOrDefault(label, "")));
        }
        return text.toString();
    }

    private static String label(String name, String value) {
        return name + "=\"" + escape(value).replace("\"", "\\\"") + '"';
    }

    private static String escape(String text) {
        return text.replace("\\", "\\\\").replace("\n", "\\n");
    }
}
