package io.tidemark.jmh.compare;

import io.tidemark.jmh.compare.Row.Figure;
import io.tidemark.jmh.compare.Row.Heading;
import io.tidemark.jmh.compare.Row.Kind;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Compares the guide's local queue with SQLite, and a listener's transactions with and without an inbox. */
public final class GuideRows {
    private static final int WARMUPS = 4;
    private static final int ITERATIONS = 4;

    private final List<Row> rows = new ArrayList<>();

    private GuideRows() {
        queue("oneAdder", "messages/s", Kind.RATE, JmhForks.SCORE);
        queue("sixteenAdders", "messages/s", Kind.RATE, JmhForks.SCORE);
        queue("drain", "messages/s", Kind.RATE, JmhForks.SCORE);
        queue("delivery", "µs", Kind.TIME, JmhForks.MEDIAN);

        inbox("batches", List.of(inboxFigure("batches", true), inboxFigure("batches", false)));
        inbox("singleRecords", List.of(inboxFigure("singleRecords", true)));
    }

    /** The argument is the directory {@code jmh/target}. */
    public static void main(String[] arguments) throws IOException, InterruptedException {
        if (arguments.length != 1) {
            throw new IllegalArgumentException("give the directory jmh/target; see jmh/results.md");
        }
        Path target = Path.of(arguments[0]);
        List<Result> results = new ArrayList<>();
        List<Row> all = new GuideRows().rows;
        Compare.measure(all, Effort.FULL, Effort.FULL.warmupMax(), target, results::addAll);
        System.exit(results.stream().anyMatch(Result::failed) ? 1 : 0);
    }

    private void queue(String method, String unit, Kind kind, String metric) {
        String benchmark = "QueueBenchmark." + method;
        Figure own = new Figure("Tidemark", jmh(benchmark, "system=tidemark"), metric);
        rows.add(new Row(
                new Heading("queue-" + method, "Queue", method, unit, kind, null),
                List.of(own, new Figure("SQLite", jmh(benchmark, "system=sqlite"), metric))));
    }

    private void inbox(String method, List<Figure> figures) {
        rows.add(new Row(new Heading("inbox-" + method, "Inbox", method, "records/s", Kind.RATE, null), figures));
    }

    private static Figure inboxFigure(String method, boolean hasInbox) {
        Source source = jmh("InboxBenchmark." + method, "hasInbox=" + hasInbox);
        return new Figure(hasInbox ? "Tidemark" : "No inbox", source, JmhForks.SCORE);
    }

    private static Source jmh(String method, String parameter) {
        return new Source.Jmh(Build.CURRENT, method, WARMUPS, ITERATIONS, List.of(parameter));
    }
}
