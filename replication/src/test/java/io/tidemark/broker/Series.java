package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.metrics.Metric;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/** Reads and awaits the metrics of a broker or client. Labels are given as alternating names and values. */
record Series(Supplier<List<Metric>> source) {
    Optional<Metric> find(String name, String... labels) {
        List<Metric> found = source.get().stream()
                .filter(metric -> metric.name().equals(name))
                .filter(metric -> IntStream.range(0, labels.length / 2)
                        .allMatch(i -> labels[2 * i + 1].equals(metric.labels().get(labels[2 * i]))))
                .toList();
        assertTrue(found.size() <= 1, found::toString);
        return found.stream().findAny();
    }

    long value(String name, String... labels) {
        return find(name, labels).orElseThrow().value();
    }

    void await(long expected, String name, String... labels) {
        try {
            Cluster.await(
                    name + List.of(labels) + " = " + expected,
                    () -> find(name, labels)
                            .filter(metric -> metric.value() == expected)
                            .isPresent());
        } catch (AssertionError late) {
            throw new AssertionError(late.getMessage() + ", found " + find(name, labels), late);
        }
    }

    void awaitNoneWith(String label, String value) {
        Cluster.await(
                "no series with " + label + "=" + value,
                () -> source.get().stream()
                        .noneMatch(metric -> value.equals(metric.labels().get(label))));
    }
}
