package io.tidemark.metrics.internal;

import io.tidemark.metrics.Histogram;
import io.tidemark.metrics.Metric;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BinaryOperator;

/** Collects one snapshot. Label values are given in the order of {@link MetricName#labels}. Not thread-safe. */
public final class SnapshotBuilder {
    private final Map<MetricName, Map<List<Object>, Long>> values = new EnumMap<>(MetricName.class);
    private final Map<MetricName, List<LatencyRecorder>> recorders = new EnumMap<>(MetricName.class);

    /** Adds to a series, which starts at zero. */
    public void add(MetricName name, long value, Object... labels) {
        merge(name, value, labels, Long::sum);
    }

    public void add(MetricName name, LatencyRecorder recorder) {
        recorders.computeIfAbsent(name, missing -> new ArrayList<>()).add(recorder);
    }

    /** Keeps the largest value given for a series. */
    public void max(MetricName name, long value, Object... labels) {
        merge(name, value, labels, Math::max);
    }

    private void merge(MetricName name, long value, Object[] labels, BinaryOperator<Long> combine) {
        values.computeIfAbsent(name, missing -> new LinkedHashMap<>()).merge(List.of(labels), value, combine);
    }

    public List<Metric> build() {
        List<Metric> metrics = new ArrayList<>();
        values.forEach((name, series) -> series.forEach((labels, value) ->
                metrics.add(new Metric(name.key(), name.help(), name.type(), named(name, labels), value, null))));
        recorders.forEach((name, parts) -> {
            Histogram histogram = LatencyRecorder.merge(parts);
            metrics.add(new Metric(name.key(), name.help(), name.type(), Map.of(), histogram.count(), histogram));
        });
        return Collections.unmodifiableList(metrics);
    }

    private static Map<String, String> named(MetricName name, List<Object> labelValues) {
        Map<String, String> labels = new HashMap<>();
        for (int i = 0; i < name.labels().size(); i++) {
            labels.put(name.labels().get(i), labelValues.get(i).toString());
        }
        return labels;
    }
}
