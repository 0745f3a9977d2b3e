package io.tidemark.jmh.compare;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.jmh.compare.KeysMember.Engine;
import io.tidemark.jmh.compare.Row.Figure;
import io.tidemark.jmh.compare.Row.Heading;
import io.tidemark.jmh.compare.Row.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.StringJoiner;

/** The command behind {@code jmh/compare-keys}: a listener with {@code orderedByKey} beside Parallel Consumer. */
public final class KeysComparison {
    private final Map<Engine, Map<String, List<Double>>> samples = new EnumMap<>(Engine.class);
    private final Path target;
    private final Effort effort;
    private boolean hasFailed;

    private interface Scenario {
        Map<String, Double> run(KeysGroup group) throws IOException;
    }

    private KeysComparison(Path target, Effort effort) {
        this.target = target;
        this.effort = effort;
    }

    /** The arguments are the directory {@code jmh/target}, the name of an {@link Effort}, and a built release. */
    public static void main(String[] arguments) throws IOException {
        var comparison = new KeysComparison(Path.of(arguments[0]), Effort.valueOf(arguments[1]));
        Files.createDirectories(comparison.target.resolve("compare"));
        Build release = Build.release(comparison.target, arguments[2]);
        comparison.measureGroups();
        comparison.printGroups();
        comparison.compareEmptyHandlers(release);
        System.exit(comparison.hasFailed ? 1 : 0);
    }

    private void measureGroups() throws IOException {
        BrokerConfig config = BrokerConfig.builder()
                .brokerId(1)
                .dataDirectory(Files.createTempDirectory("broker"))
                .coordination("local:")
                .host("127.0.0.1")
                .port(0)
                .kafkaPort(0)
                .build();
        try (Broker broker = Broker.start(config)) {
            KeysGroup.fill(broker);
            List<Engine> turns = new ArrayList<>(List.of(Engine.values()));
            for (int round = 0; round < (effort == Effort.QUICK ? 1 : 3); round++) {
                int number = round;
                for (Scenario scenario :
                        List.<Scenario>of(group -> group.kill(number), KeysGroup::rebalance, KeysGroup::stuck)) {
                    turns.forEach(engine -> sample(broker, engine, scenario));
                }
                Collections.reverse(turns);
            }
        }
    }

    private void sample(Broker broker, Engine engine, Scenario scenario) {
        long startNs = System.nanoTime();
        try (KeysGroup group = new KeysGroup(broker, engine, target)) {
            Map<String, Double> metrics = scenario.run(group);
            System.err.printf("compare: %s %s in %.0f s%n", engine, metrics, (System.nanoTime() - startNs) / 1e9);
            metrics.forEach((name, value) -> values(engine, name).add(value));
        } catch (IOException | IllegalStateException e) {
            System.err.println("compare: a sample failed: " + e);
            hasFailed = true;
        }
    }

    private List<Double> values(Engine engine, String metric) {
        return samples.computeIfAbsent(engine, key -> new HashMap<>())
                .computeIfAbsent(metric, key -> new ArrayList<>());
    }

    private void printGroups() {
        System.out.println("| | Tidemark | Parallel Consumer | Parallel Consumer, tuned |\n|---|---|---|---|");
        printRow("Rate", "rate", "records/s");
        printRow("Repeats after a kill", "kill-repeats", "records");
        printRow("From the kill to the next new record", "pause", "ms");
        printRow("Repeats in a join and a close", "rebalance-repeats", "records");
        printRow("Beside a stuck key: other records finished", "stuck-finished", "%");
        printRow("Beside a stuck key: rate", "stuck-rate", "records/s");
        printRow("Beside a stuck key: from the kill to the next new record", "stuck-pause", "ms");
        printRow("Beside a stuck key: rate after the takeover", "takeover-rate", "records/s");
        printRow("Beside a stuck key: repeats after the kill", "stuck-repeats", "records");
        System.out.println("\n| Tidemark's rate | Ratio |\n|---|---|");
        printRatio("To that of Parallel Consumer", "rate", Engine.PEER);
        printRatio("To that of the tuned one", "rate", Engine.TUNED_PEER);
        printRatio("Beside a stuck key, to that without one", "stuck-rate", Engine.TIDEMARK);
        printRatio("After the takeover, to that without a stuck key", "takeover-rate", Engine.TIDEMARK);
    }

    private void printRow(String title, String metric, String unit) {
        StringJoiner line = new StringJoiner(" | ", "| ", " |").add(title);
        for (Engine engine : Engine.values()) {
            line.add(summary(unit, List.of(values(engine, metric))));
        }
        System.out.println(line);
    }

    private void printRatio(String title, String metric, Engine base) {
        String ratio = summary("", List.of(values(Engine.TIDEMARK, metric), values(base, "rate")));
        System.out.println("| " + title + " | " + ratio + " |");
    }

    private static String summary(String unit, List<List<Double>> series) {
        if (series.stream().anyMatch(List::isEmpty)) {
            return "not reached";
        }
        return new Result(
                        heading(unit),
                        series.stream()
                                .map(values -> new Result.Series("", values, null, 0))
                                .toList())
                .summaryText();
    }

    private static Heading heading(String unit) {
        return new Heading("keys", "", "", unit, Kind.RATE, null);
    }

    private void compareEmptyHandlers(Build release) {
        Source.Jmh plain = emptyHandlers(Build.CURRENT, false);
        Source.Jmh byKey = emptyHandlers(Build.CURRENT, true);
        Source.Jmh released = emptyHandlers(release, false);
        Samples forks = new Samples();
        JmhForks.run(List.of(plain, byKey, released), effort, forks, target);
        printRatio("Empty handlers without the setting, to " + release.name(), forks, plain, released);
        printRatio("Empty handlers with the setting, to those without", forks, byKey, plain);
    }

    private static Source.Jmh emptyHandlers(Build build, boolean isOrderedByKey) {
        List<String> parameters = List.of("client=tcp", "valueBytes=100", "orderedByKey=" + isOrderedByKey);
        return new Source.Jmh(build, "ListenerBenchmark.read", 2, 2, parameters);
    }

    private void printRatio(String title, Samples forks, Source own, Source base) {
        Result result = forks.result(new Row(
                heading("records/s"),
                List.of(new Figure("", own, "listenerRate"), new Figure("", base, "listenerRate"))));
        System.out.printf(
                "| %s | %s: %s and %s |%n", title, result.summaryText(), result.figureText(0), result.figureText(1));
        result.series().stream()
                .map(Result.Series::failure)
                .filter(Objects::nonNull)
                .forEach(System.err::println);
        hasFailed |= result.failed();
    }
}
