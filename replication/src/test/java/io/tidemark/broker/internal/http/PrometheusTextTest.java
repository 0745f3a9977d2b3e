package io.tidemark.broker.internal.http;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.metrics.Histogram;
import io.tidemark.metrics.Metric;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class PrometheusTextTest {
    @Test
    void shouldFormatEveryTypeAndEscapeLabels() {
        Histogram times = new Histogram(3, 2.5, List.of(new Histogram.Bucket(1e-4, 1), new Histogram.Bucket(1, 2)));
        String text = String.join(
                "",
                PrometheusText.of(List.of(
                        new Metric("records.in", "Records", Metric.Type.COUNTER, Map.of(), 7, null),
                        new Metric(
                                "lag",
                                "Lag",
                                Metric.Type.GAUGE,
                                Map.of("topic", "t", "group", "a\\\"} 1\nup"),
                                1,
                                null),
                        new Metric("lag", "Lag", Metric.Type.GAUGE, Map.of("topic", "t", "group", "b"), 2, null),
                        new Metric("wait.seconds", "Wait", Metric.Type.HISTOGRAM, Map.of("lane", "0"), 3, times))));

        assertEquals("""
                # HELP tidemark_records_in_total Records
                # TYPE tidemark_records_in_total counter
                tidemark_records_in_total 7
                # HELP tidemark_lag Lag
                # TYPE tidemark_lag gauge
                tidemark_lag{group="a\\\\\\"} 1\\nup",topic="t"} 1
                tidemark_lag{group="b",topic="t"} 2
                # HELP tidemark_wait_seconds Wait
                # TYPE tidemark_wait_seconds histogram
                tidemark_wait_seconds_bucket{lane="0",le="0.0001"} 1
                tidemark_wait_seconds_bucket{lane="0",le="1"} 2
                tidemark_wait_seconds_bucket{lane="0",le="+Inf"} 3
                tidemark_wait_seconds_sum{lane="0"} 2.5
                tidemark_wait_seconds_count{lane="0"} 3
                """, text);
    }

    @Test
    void shouldLabelEverySeriesOfATextWithManyPieces() {
        List<Metric> metrics = new ArrayList<>();
        StringBuilder expected = new StringBuilder("# HELP tidemark_lag Lag\n# TYPE tidemark_lag gauge\n");
        for (int i = 0; i < 1000; i++) {
            int quotes = i / 7 % 3;
            var labels = Map.of("group.id", "\"".repeat(quotes), "partition", Integer.toString(i));
            metrics.add(new Metric("lag", "Lag", Metric.Type.GAUGE, labels, i, null));
            expected.append("tidemark_lag{group_id=\"" + "\\\"".repeat(quotes) + "\",partition=\"" + i + "\"} " + i)
                    .append('\n');
        }
        assertEquals(expected.toString(), String.join("", PrometheusText.of(metrics)));
    }
}
