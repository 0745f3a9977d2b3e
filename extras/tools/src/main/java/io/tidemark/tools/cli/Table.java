package io.tidemark.tools.cli;

import io.tidemark.text.LogText;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/** A table whose columns are as wide as their cells. A null cell is a figure that no broker has reported. */
public final class Table {
    /** For a cell that is known to have no value. */
    public static final String NONE = "-";

    private static final String UNKNOWN = "?";

    private final String alignments;
    private final List<List<String>> rows = new ArrayList<>();
    private boolean hasUnknown;

    /** {@code alignments} has {@code l} or {@code r} for each column. */
    public Table(String alignments, String... titles) {
        this.alignments = alignments;
        rows.add(List.of(titles));
    }

    public void add(@Nullable Object... cells) {
        hasUnknown |= Arrays.asList(cells).contains(null);
        rows.add(Arrays.stream(cells)
                .map(cell -> cell == null ? UNKNOWN : LogText.escape(cell))
                .toList());
    }

    /** Explains unknown cells on {@code err}, so that {@code out} has only the table. */
    public void print(PrintStream out, PrintStream err) {
        int[] widths = new int[alignments.length()];
        rows.forEach(row -> Arrays.setAll(
                widths, column -> Math.max(widths[column], row.get(column).length())));
        for (List<String> row : rows) {
            StringJoiner line = new StringJoiner("  ");
            for (int column = 0; column < widths.length; column++) {
                String padding = " ".repeat(widths[column] - row.get(column).length());
                line.add(alignments.charAt(column) == 'r' ? padding + row.get(column) : row.get(column) + padding);
            }
            out.println(line.toString().stripTrailing());
        }
        if (hasUnknown) {
            out.flush();
            err.println("note: " + UNKNOWN + " is unknown: the broker is down or slow,"
                    + " or the access rules do not let you describe the cluster");
        }
    }
}
