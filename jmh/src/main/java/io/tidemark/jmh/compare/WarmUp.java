package io.tidemark.jmh.compare;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Decides when a cluster has run a load for long enough. One sample with idle compilers does not show that, because
 * they also pause while the methods that they will compile next collect calls.
 */
final class WarmUp {
    private static final int WINDOW = 3;
    private static final double CHANGE_MAX = 1.1;

    private final List<Map<String, Double>> samples = new ArrayList<>();

    void add(Map<String, Double> metrics) {
        samples.add(metrics);
    }

    /** Returns whether the compilers were idle in the last samples, and these are about as fast as those before. */
    boolean isSteady() {
        int count = samples.size();
        if (count < 2 * WINDOW) {
            return false;
        }
        List<Map<String, Double>> last = samples.subList(count - WINDOW, count);
        double change = speed(last) / speed(samples.subList(count - 2 * WINDOW, count - WINDOW));
        return last.stream().allMatch(Samples::isWarm) && Math.max(change, 1 / change) <= CHANGE_MAX;
    }

    /** A load with a fixed schedule has no rate, so its latency stands in. */
    private static double speed(List<Map<String, Double>> window) {
        return Result.median(window.stream()
                .map(metrics -> metrics.getOrDefault("rate", metrics.getOrDefault("p50", 1.0)))
                .toList());
    }
}
