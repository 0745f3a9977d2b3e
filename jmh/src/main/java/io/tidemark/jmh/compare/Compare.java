package io.tidemark.jmh.compare;

import io.tidemark.jmh.cluster.Jvm;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import joptsimple.OptionException;
import joptsimple.OptionParser;
import joptsimple.OptionSet;

/** The command behind {@code jmh/compare}. */
public final class Compare {
    private static final String USAGE = """
        Usage: jmh/compare [--quick | --short | --brief] [--rows PREFIX,...] [--release COMMIT]
                           [--warm-up SECONDS] [--json FILE] [--page]
               jmh/compare --page FILE...
               jmh/compare --insert FILE
               jmh/compare --flag ...  runs Tidemark with --add-exports; must come first (default: --no-flag)
          --quick  take one sample of each figure instead of three to five
          --short  take three samples, and start each cluster only once, even for the README's rows
          --brief  take two or three samples (three for the README's rows), and shorten the clusters' warm-ups
          --rows   run only the rows whose names start with one of the prefixes
          --release  also run each row on the build of an earlier commit or tag, and print the ratio to it
          --warm-up  the longest warm-up of a cluster for one load (default: 90; --brief and --quick: 45; --short: 25)
          --list   print the rows without running them
          --json   write all samples to FILE as sections finish (default: jmh/target/compare/last.json)
          --page   rewrite the measured sections of docs/reference/performance.md as they finish, or
                   from the given JSON files; a later file replaces rows of an earlier one
          --insert  rewrite the sections of a JSON file from any machine, with the rows of its --release,
                   and name that machine below each table
        Exit status: 0 if all rows were measured, 1 if one failed, 2 for a bad argument or file.
        """;

    /** Stores the results of a section. */
    interface SectionListener {
        void onMeasured(List<Result> section) throws IOException;
    }

    private Compare() {}

    public static void main(String[] arguments) throws InterruptedException {
        Runtime.getRuntime()
                .addShutdownHook(
                        new Thread(() -> ProcessHandle.current().children().forEach(Jvm::stop)));
        try {
            System.exit(run(Path.of(System.getProperty("tidemark.root", ".")), arguments));
        } catch (OptionException | IllegalArgumentException | IOException e) {
            System.err.println("compare: " + e.getMessage() + "; see jmh/compare --help");
            System.exit(2);
        }
    }

    static int run(Path root, String... arguments) throws IOException, InterruptedException {
        OptionParser parser = parserWithFlags();
        var prefixes = parser.accepts("rows").withRequiredArg().withValuesSeparatedBy(',');
        var json = parser.accepts("json")
                .withRequiredArg()
                .defaultsTo(root.resolve("jmh/target/compare/last.json").toString());
        var release = parser.accepts("release").withRequiredArg();
        var warmUp = parser.accepts("warm-up").withRequiredArg().ofType(Integer.class);
        var insert = parser.accepts("insert")
                .availableUnless("page", "rows", "release", "json", "quick", "short", "brief", "warm-up")
                .withRequiredArg();
        var files = parser.nonOptions();
        OptionSet options = parser.parse(arguments);
        List<Row> rows = Rows.select(options.valuesOf(prefixes));
        List<Row.Heading> all =
                Rows.select(List.of()).stream().map(Row::heading).toList();
        Effort effort = effort(options);
        Duration warmupMax = options.has(warmUp) ? Duration.ofSeconds(options.valueOf(warmUp)) : effort.warmupMax();
        if (warmupMax.isNegative()) {
            throw new IllegalArgumentException("--warm-up must be 0 or more: seconds=" + warmupMax.toSeconds());
        }
        Path page = root.resolve("docs/reference/performance.md");
        if (options.has("help")) {
            System.out.print(USAGE);
        } else if (options.has("list")) {
            rows.forEach(row -> System.out.printf(
                    "%-32s %s: %s%n",
                    row.heading().id(), row.heading().section(), row.heading().title()));
        } else if (options.has(insert) && options.valuesOf(files).isEmpty()) {
            Page.insert(page, all, Report.read(Path.of(options.valueOf(insert))));
        } else if (!options.valuesOf(files).isEmpty()) {
            if (!options.has("page")
                    || effort != Effort.FULL
                    || options.has(prefixes)
                    || options.has(json)
                    || options.has(warmUp)
                    || options.has(release)) {
                throw new IllegalArgumentException(
                        "files need --page and no other option: files=" + options.valuesOf(files));
            }
            List<Report> reports = new ArrayList<>();
            for (String file : options.valuesOf(files)) {
                reports.add(Report.read(Path.of(file)));
            }
            Page.rewrite(page, all, reports);
        } else {
            Path target = root.resolve("jmh/target");
            List<Row> measured =
                    options.has(release) ? Rows.against(Build.release(target, options.valueOf(release)), rows) : rows;
            Report report = Report.start(effort);
            Path file = Path.of(options.valueOf(json));
            if (options.has("page")) {
                Page.prepare(page, all, rows.stream().map(Row::heading).toList(), report);
            }
            Files.createDirectories(file.toAbsolutePath().getParent());
            report.write(file);
            System.out.println(report.machine() + "; commit: " + report.commit() + "; mode: " + report.mode());
            measure(measured, effort, warmupMax, target, results -> {
                report.rows().addAll(results);
                report.write(file);
                if (options.has("page")) {
                    Page.rewrite(page, all, List.of(report));
                }
            });
            return report.rows().stream().anyMatch(Result::failed) ? 1 : 0;
        }
        return 0;
    }

    private static OptionParser parserWithFlags() {
        OptionParser parser = new OptionParser();
        List.of("quick", "list", "page", "help").forEach(parser::accepts);
        parser.accepts("brief").availableUnless("quick");
        parser.accepts("short").availableUnless("quick", "brief");
        return parser;
    }

    private static Effort effort(OptionSet options) {
        if (options.has("quick")) {
            return Effort.QUICK;
        }
        if (options.has("short")) {
            return Effort.SHORT;
        }
        return options.has("brief") ? Effort.BRIEF : Effort.FULL;
    }

    /** Measures one section after another. The sources of a section take turns, and share no samples with another. */
    static void measure(List<Row> rows, Effort effort, Duration warmupMax, Path target, SectionListener listener)
            throws IOException, InterruptedException {
        long startNs = System.nanoTime();
        Files.createDirectories(target.resolve("compare"));
        try (ClusterRounds clusters = new ClusterRounds(effort, warmupMax, target)) {
            for (List<Row> left = rows; !left.isEmpty(); ) {
                String title = left.get(0).heading().section();
                List<Row> section = left.stream()
                        .takeWhile(row -> row.heading().section().equals(title))
                        .toList();
                left = left.subList(section.size(), left.size());
                System.err.println("compare: measuring " + title);
                StolenTime before = StolenTime.now();
                Samples samples = new Samples();
                JmhForks.run(sources(section, Source.Jmh.class), effort, samples, target);
                ColdStarts.run(sources(section, Source.Start.class), effort, samples, target);
                List<Row> inReadme = section.stream()
                        .filter(row -> Rows.isInReadme(row.heading()))
                        .toList();
                clusters.run(
                        sources(section, Source.Cluster.class),
                        sources(inReadme, Source.Cluster.class),
                        sources(left, Source.Cluster.class),
                        samples);
                List<Result> results = section.stream().map(samples::result).toList();
                results.forEach(result -> print(result, Duration.ofNanos(System.nanoTime() - startNs)));
                System.out.println("        CPU time that the hypervisor took during this section: "
                        + StolenTime.now().percentSince(before) + " %");
                listener.onMeasured(results);
            }
        }
    }

    private static <T extends Source> List<T> sources(List<Row> rows, Class<T> kind) {
        return rows.stream()
                .flatMap(row -> row.figures().stream())
                .map(Row.Figure::source)
                .filter(kind::isInstance)
                .map(kind::cast)
                .distinct()
                .toList();
    }

    private static void print(Result result, Duration elapsed) {
        String figures = result.hasRatio()
                ? result.figureText(0) + "; " + result.series().get(1).label() + ": " + result.figureText(1)
                : "";
        System.out.printf(
                "%4d s  %-36s %-26s %-16s %s%n",
                elapsed.toSeconds(), result.heading().id(), result.summaryText(), result.targetText(), figures);
        if (result.hasColdPeer()) {
            System.out.println("        only Tidemark was warm, so the page shows no ratio");
        }
        for (Result.Series series : result.series()) {
            if (series.failure() != null) {
                System.out.println("        " + series.label() + ": " + series.failure());
            }
        }
    }
}
