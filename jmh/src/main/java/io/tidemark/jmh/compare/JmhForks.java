package io.tidemark.jmh.compare;

import io.tidemark.jmh.cluster.Jvm;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.openjdk.jmh.profile.GCProfiler;
import org.openjdk.jmh.results.IterationResult;
import org.openjdk.jmh.runner.Runner;
import org.openjdk.jmh.runner.RunnerException;
import org.openjdk.jmh.runner.options.ChainedOptionsBuilder;
import org.openjdk.jmh.runner.options.OptionsBuilder;
import org.openjdk.jmh.runner.options.TimeValue;

/** Runs the JMH methods of a row in alternating forks. Each measured iteration is a sample. */
final class JmhForks {
    static final String SCORE = "score";
    static final String ALLOCATION = "gc.alloc.rate.norm";
    private static final long TIMEOUT_MINUTES = 3;

    private JmhForks() {}

    static void run(Row row, Effort effort, Samples samples, Path target) {
        List<Row.Figure> figures = new ArrayList<>(row.figures());
        Set<Source> sources = new HashSet<>();
        figures.removeIf(figure -> samples.contains(figure.source()) || !sources.add(figure.source()));
        for (int fork = 0; fork < effort.forks; fork++) {
            for (Row.Figure figure : figures) {
                if (figure.source() instanceof Source.Jmh source && !samples.hasFailed(source)) {
                    Path log = target.resolve(
                            "compare/" + source.benchmark() + "-" + String.join("-", source.parameters()) + ".log");
                    ChainedOptionsBuilder options = options(source, effort).output(log.toString());
                    if (figure.metric().equals(ALLOCATION)) {
                        options.addProfiler(GCProfiler.class);
                    }
                    try {
                        fork(options, effort).forEach(iteration -> samples.add(source, metrics(iteration)));
                    } catch (RunnerException | RuntimeException e) {
                        samples.fail(source, e + ": log=" + log);
                    }
                }
            }
            Collections.reverse(figures);
        }
    }

    private static ChainedOptionsBuilder options(Source.Jmh source, Effort effort) {
        TimeValue time = TimeValue.milliseconds(source.iterationMs());
        ChainedOptionsBuilder options = new OptionsBuilder()
                .include(Pattern.quote("." + source.benchmark()) + "$")
                .forks(1)
                .shouldFailOnError(true)
                .warmupIterations(source.warmups() * effort.scale)
                .warmupTime(time)
                .measurementIterations(source.iterations() * effort.scale)
                .measurementTime(time);
        for (String parameter : source.parameters()) {
            String[] pair = parameter.split("=", 2);
            options.param(pair[0], pair[1]);
        }
        return options;
    }

    private static Collection<IterationResult> fork(ChainedOptionsBuilder options, Effort effort)
            throws RunnerException {
        // JMH's own timeout only interrupts the benchmark.
        CompletableFuture<Void> kill = CompletableFuture.runAsync(
                () -> ProcessHandle.current().children().forEach(Jvm::stop),
                CompletableFuture.delayedExecutor(TIMEOUT_MINUTES * effort.scale, TimeUnit.MINUTES));
        try {
            return new Runner(options.build()).runSingle().getAggregatedResult().getIterationResults();
        } finally {
            kill.cancel(false);
        }
    }

    private static Map<String, Double> metrics(IterationResult iteration) {
        Map<String, Double> metrics = new HashMap<>();
        iteration.getSecondaryResults().forEach((name, result) -> metrics.put(name, result.getScore()));
        metrics.put(SCORE, iteration.getPrimaryResult().getScore());
        return metrics;
    }
}
