package io.tidemark.jmh.compare;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.testing.Sampled;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.runner.BenchmarkList;
import org.openjdk.jmh.runner.BenchmarkListEntry;
import org.openjdk.jmh.runner.Runner;
import org.openjdk.jmh.runner.RunnerException;
import org.openjdk.jmh.runner.format.OutputFormatFactory;
import org.openjdk.jmh.runner.options.OptionsBuilder;
import org.openjdk.jmh.runner.options.VerboseMode;

/** Invokes each of Tidemark's own benchmarks once in this JVM, at a small size. */
class BenchmarkSmokeTest {
    private static final Map<String, String> SMALL = Map.of(
            "keys",
            "1000",
            "partitions",
            "10",
            "logMiB",
            "4",
            "segmentMiB",
            "4",
            "iterationMs",
            "5",
            "logs",
            "10",
            "objects",
            "200",
            "samples",
            "1",
            "latencyMs",
            "1",
            "idleSeconds",
            "1");

    @BeforeAll
    static void configure() {
        System.setProperty("tidemark.jmh.logBytes", "2000000");
        System.setProperty("chronicle.analytics.disable", "true");
        System.setProperty("jmh.ignoreLock", "true");
    }

    private static Stream<BenchmarkListEntry> entries() {
        return BenchmarkList.defaultList()
                .getAll(OutputFormatFactory.createFormatInstance(System.out, VerboseMode.SILENT), List.of())
                .stream();
    }

    private static Map<String, String[]> parameters(String name) {
        return entries()
                .filter(entry -> entry.getUsername().equals(name))
                .findAny()
                .orElseThrow(() -> new AssertionError("no benchmark " + name))
                .getParams()
                .orElse(Map.of());
    }

    static Stream<String> benchmarks() {
        return entries()
                .map(BenchmarkListEntry::getUsername)
                .filter(name -> !name.matches(".*\\.(kafka|chronicle)\\w*"))
                .distinct();
    }

    @ParameterizedTest
    @MethodSource("benchmarks")
    @Tag("slow")
    @Sampled(every = 8)
    void runs(String name) throws RunnerException {
        var options = new OptionsBuilder()
                .include(Pattern.quote(name) + "$")
                .forks(0)
                .mode(Mode.SingleShotTime)
                .warmupIterations(0)
                .measurementIterations(1)
                .shouldFailOnError(true)
                .verbosity(VerboseMode.SILENT);
        parameters(name).forEach((key, values) -> options.param(key, SMALL.getOrDefault(key, values[0])));
        assertEquals(
                1,
                new Runner(options.build())
                        .runSingle()
                        .getAggregatedResult()
                        .getIterationResults()
                        .size());
    }

    @Test
    void everyRowNamesOneCaseOfAnExistingBenchmark() {
        for (Row row : Rows.select(List.of())) {
            for (Row.Figure figure : row.figures()) {
                if (figure.source() instanceof Source.Jmh source) {
                    Map<String, String[]> open = new HashMap<>(parameters("io.tidemark.jmh." + source.benchmark()));
                    for (String parameter : source.parameters()) {
                        assertTrue(open.remove(parameter.split("=", 2)[0]) != null, source + " has no " + parameter);
                    }
                    open.forEach((key, values) -> assertEquals(1, values.length, source + " must set " + key));
                }
            }
        }
    }
}
