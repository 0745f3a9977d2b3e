package io.tidemark.jmh.compare;

import io.tidemark.jmh.cluster.CompilerShare;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** The samples and failures of each source of one section. */
final class Samples {
    private final Map<Source, List<Map<String, Double>>> samples = new HashMap<>();
    private final Map<Source, String> failures = new HashMap<>();

    void add(Source source, Map<String, Double> metrics) {
        samples.computeIfAbsent(source, key -> new ArrayList<>()).add(metrics);
    }

    /** Whether the JIT compilers took so little CPU time that a sample shows the compiled code. */
    static boolean isWarm(Map<String, Double> metrics) {
        return metrics.getOrDefault(CompilerShare.METRIC, 0.0) < Result.COMPILER_PERCENT_MAX;
    }

    void fail(Source source, String reason) {
        failures.putIfAbsent(source, reason);
    }

    boolean hasFailed(Source source) {
        return failures.containsKey(source);
    }

    /** Returns the median of each metric of the source. */
    Map<String, Double> medians(Source source) {
        Map<String, Double> medians = new HashMap<>();
        for (Map<String, Double> metrics : samples.getOrDefault(source, List.of())) {
            for (String metric : metrics.keySet()) {
                List<Double> values = values(source, metric);
                medians.put(metric, values.isEmpty() ? Double.NaN : Result.median(values));
            }
        }
        return medians;
    }

    Result result(Row row) {
        return new Result(
                row.heading(), row.figures().stream().map(this::series).toList());
    }

    private List<Double> values(Source source, String metric) {
        return samples.getOrDefault(source, List.of()).stream()
                .map(metrics -> metrics.get(metric))
                .filter(Objects::nonNull)
                .filter(Double::isFinite)
                .toList();
    }

    private Result.Series series(Row.Figure figure) {
        List<Double> values = values(figure.source(), figure.metric());
        List<Double> shares = values(figure.source(), CompilerShare.METRIC);
        String failure = failures.get(figure.source());
        if (failure == null && values.isEmpty()) {
            failure = "no samples: metric=" + figure.metric();
        }
        return new Result.Series(figure.label(), values, failure, shares.isEmpty() ? 0 : Result.median(shares));
    }
}
