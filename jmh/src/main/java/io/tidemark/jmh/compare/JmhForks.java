package io.tidemark.jmh.compare;

import io.tidemark.jmh.cluster.Jvm;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.openjdk.jmh.results.IterationResult;
import org.openjdk.jmh.runner.Runner;
import org.openjdk.jmh.runner.RunnerException;
import org.openjdk.jmh.runner.options.ChainedOptionsBuilder;
import org.openjdk.jmh.runner.options.OptionsBuilder;
import org.openjdk.jmh.runner.options.TimeValue;

/**
 * Runs JMH methods in alternating forks. A sample is the median of one fork's measured iterations. If a method's first
 * fork is not warm, it is repeated with twice the warm-up, which later forks keep.
 */
final class JmhForks {
    static final String SCORE = "score";
    /** The median of the times that a benchmark samples. */
    static final String MEDIAN = "p0.50";
    /** The score, divided by the parameter {@code batchRecords}. */
    static final String PER_RECORD = "perRecord";

    private static final long TIMEOUT_MINUTES = 2;
    private static final TimeValue ITERATION_TIME = TimeValue.milliseconds(300);
    private static final int WARMUP_FACTOR_MAX = 2;
    private static final String CLASS_PATH = "java.class.path";

    private JmhForks() {}

    static void run(List<Source.Jmh> sources, Effort effort, Samples samples, Path target) {
        List<Source.Jmh> turns = new ArrayList<>(sources);
        Map<Source.Jmh, Integer> warmups = new HashMap<>();
        long startNs = System.nanoTime();
        for (int round = 0; effort.needsRound(round, System.nanoTime() - startNs); round++) {
            for (Source.Jmh source : turns) {
                Path log = target.resolve("compare/" + source.benchmark() + "-" + String.join("-", source.parameters())
                        + source.build().suffix() + ".log");
                try {
                    int count = warmups.getOrDefault(source, source.warmups());
                    Map<String, Double> metrics = sample(source, count, log);
                    while (round == 0 && !Samples.isWarm(metrics) && count < WARMUP_FACTOR_MAX * source.warmups()) {
                        count *= 2;
                        metrics = sample(source, count, log);
                    }
                    warmups.put(source, count);
                    samples.add(source, metrics);
                } catch (RunnerException | RuntimeException e) {
                    samples.fail(source, e + ": log=" + log);
                }
            }
            turns.removeIf(samples::hasFailed);
            Collections.reverse(turns);
        }
    }

    private static Map<String, Double> sample(Source.Jmh source, int warmups, Path log) throws RunnerException {
        // JMH gives its forks the class path in this property, and has no option for it.
        String own = System.setProperty(CLASS_PATH, source.build().classPath());
        try {
            return medians(fork(options(source).warmupIterations(warmups).output(log.toString())));
        } finally {
            System.setProperty(CLASS_PATH, own);
        }
    }

    private static ChainedOptionsBuilder options(Source.Jmh source) {
        ChainedOptionsBuilder options = new OptionsBuilder()
                .include(Pattern.quote("." + source.benchmark()) + "$")
                .forks(1)
                .shouldFailOnError(true)
                .addProfiler(CompilerProfiler.class)
                .warmupTime(ITERATION_TIME)
                .measurementIterations(source.iterations())
                .measurementTime(ITERATION_TIME);
        for (String parameter : source.parameters()) {
            String[] pair = parameter.split("=", 2);
            options.param(pair[0], pair[1]);
        }
        return options;
    }

    private static Collection<IterationResult> fork(ChainedOptionsBuilder options) throws RunnerException {
        // JMH's own timeout only interrupts the benchmark.
        List<ProcessHandle> clusters = ProcessHandle.current().children().toList();
        CompletableFuture<Void> kill = CompletableFuture.runAsync(
                () -> ProcessHandle.current()
                        .children()
                        .filter(child -> !clusters.contains(child))
                        .forEach(Jvm::stop),
                CompletableFuture.delayedExecutor(TIMEOUT_MINUTES, TimeUnit.MINUTES));
        try {
            return new Runner(options.build()).runSingle().getAggregatedResult().getIterationResults();
        } finally {
            kill.cancel(false);
        }
    }

    private static Map<String, Double> medians(Collection<IterationResult> iterations) {
        return iterations.stream()
                .flatMap(iteration -> metrics(iteration).entrySet().stream())
                .collect(Collectors.groupingBy(
                        Map.Entry::getKey,
                        Collectors.mapping(
                                Map.Entry::getValue,
                                Collectors.collectingAndThen(Collectors.toList(), Result::median))));
    }

    private static Map<String, Double> metrics(IterationResult iteration) {
        Map<String, Double> metrics = new HashMap<>();
        iteration.getSecondaryResults().forEach((name, result) -> metrics.put(name, result.getScore()));
        double score = iteration.getPrimaryResult().getScore();
        metrics.put(SCORE, score);
        String batchRecords = iteration.getBenchmarkParams().getParam("batchRecords");
        if (batchRecords != null) {
            metrics.put(PER_RECORD, score / Integer.parseInt(batchRecords));
        }
        return metrics;
    }
}
