package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.metrics.Metric;
import io.tidemark.metrics.internal.MetricName;
import io.tidemark.security.internal.DevelopmentCa;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Keeps the list of metrics and the snapshots in agreement. */
class MetricNamesTest {
    @Test
    void shouldReportEveryCounterAndEveryMetricWithoutLabels(@TempDir Path root, @TempDir Path keys) {
        var security =
                DevelopmentCa.create(keys).config("broker").allowPlaintext(true).build();
        Broker broker =
                Broker.start(SingleBroker.config(root).security(security).build());
        try (broker) {
            assertEquals(0, SingleBroker.createAndSend(broker.address()));
            assertEquals(
                    Stream.of(MetricName.values())
                            .filter(name -> name.labels().isEmpty())
                            .map(MetricName::key)
                            .sorted()
                            .toList(),
                    Stream.concat(broker.metrics().stream(), broker.client().metrics().stream())
                            .filter(metric -> metric.labels().isEmpty())
                            .map(Metric::name)
                            .sorted()
                            .toList());
        }
        Series metrics = new Series(broker::metrics);
        Map<String, Long> counters = new HashMap<>(broker.counters());
        // This one changes with the time, even after the close.
        counters.remove("certificate.expiry.seconds");
        counters.forEach((name, value) ->
                assertEquals(Optional.of(value), metrics.find(name).map(Metric::value), name));
    }
}
