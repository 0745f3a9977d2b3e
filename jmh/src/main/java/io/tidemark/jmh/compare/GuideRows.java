package io.tidemark.jmh.compare;

import io.tidemark.jmh.compare.Row.Figure;
import io.tidemark.jmh.compare.Row.Heading;
import io.tidemark.jmh.compare.Row.Kind;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Compares the programs of two guides with a peer and with an earlier release. {@link Rows#against} cannot do that,
 * because the guide of release 0.8 had another queue.
 */
public final class GuideRows {
    private static final int WARMUPS = 4;
    private static final int ITERATIONS = 4;

    private final List<Row> rows = new ArrayList<>();
    private final Build release;

    private GuideRows(Build release) {
        this.release = release;
        queue("step", "messages/s", Kind.RATE, JmhForks.SCORE);
        queue("drain", "messages/s", Kind.RATE, JmhForks.SCORE);
        queue("delivery", "µs", Kind.TIME, JmhForks.MEDIAN);

        Figure batches = inbox("batches");
        rows.add(new Row(
                new Heading("inbox-batches-none", "Inbox", "batches", "records/s", Kind.RATE, null),
                List.of(
                        batches,
                        new Figure("No inbox", jmh("InboxBenchmark.batches", "hasInbox=false"), JmhForks.SCORE))));
        inbox("singleRecords");
    }

    /** The arguments are the directory {@code jmh/target} and the commit of a release that is built there. */
    public static void main(String[] arguments) throws IOException, InterruptedException {
        if (arguments.length != 2) {
            throw new IllegalArgumentException("give the directory jmh/target and a commit; see jmh/results.md");
        }
        Path target = Path.of(arguments[0]);
        List<Result> results = new ArrayList<>();
        List<Row> all = new GuideRows(Build.release(target, arguments[1])).rows;
        Compare.measure(all, Effort.FULL, Effort.FULL.warmupMax(), target, results::addAll);
        System.exit(results.stream().anyMatch(Result::failed) ? 1 : 0);
    }

    private void queue(String method, String unit, Kind kind, String metric) {
        String benchmark = "QueueBenchmark." + method;
        Figure own = new Figure("Tidemark", jmh(benchmark, "system=tidemark"), metric);
        rows.add(new Row(
                new Heading("queue-" + method + "-sqlite", "Queue", method, unit, kind, null),
                List.of(own, new Figure("SQLite", jmh(benchmark, "system=sqlite"), metric))));
        add(new Heading("queue-" + method, "Queue", method, unit, kind, null), own, jmh(benchmark, "system=eager"));
    }

    private Figure inbox(String method) {
        Figure own = new Figure("Tidemark", jmh("InboxBenchmark." + method, "hasInbox=true"), JmhForks.SCORE);
        add(new Heading("inbox-" + method, "Inbox", method, "records/s", Kind.RATE, null), own, own.source());
        return own;
    }

    /** Compares a figure with a source that runs on the release. */
    private void add(Heading of, Figure own, Source earlier) {
        rows.add(new Row(
                new Heading(of.id() + release.suffix(), of.section(), of.title(), of.unit(), of.kind(), null),
                List.of(own, new Figure(release.name(), earlier.of(release), own.metric()))));
    }

    private static Source jmh(String method, String parameter) {
        return new Source.Jmh(Build.CURRENT, method, WARMUPS, ITERATIONS, List.of(parameter));
    }
}
