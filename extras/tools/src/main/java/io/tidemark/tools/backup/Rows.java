package io.tidemark.tools.backup;

import io.tidemark.backup.BackupDescription;
import io.tidemark.backup.BackupStatus;
import io.tidemark.backup.Behind;
import io.tidemark.backup.Gap;
import io.tidemark.text.Cells;
import io.tidemark.text.LogText;
import java.io.PrintStream;
import java.util.List;
import java.util.function.Function;

/** The text form of the results: lines that begin with a label. A time is exact, so that it can select its point. */
final class Rows {
    static final int SHOWN_MAX = 20;

    private final PrintStream out;

    Rows(PrintStream out) {
        this.out = out;
    }

    void add(String label, String text) {
        out.printf("%-9s %s%n", label, LogText.escapeWhole(text));
    }

    /** Adds a line for each of the first items. */
    <T> void addEach(String label, List<T> items, Function<T, String> text) {
        items.stream().limit(SHOWN_MAX).forEach(item -> add(label, text.apply(item)));
        if (items.size() > SHOWN_MAX) {
            add(label, rest(items));
        }
    }

    /** Adds one line with the first names, if there are any. */
    void addNames(String label, List<String> names) {
        if (names.size() > SHOWN_MAX) {
            add(label, String.join(", ", names.subList(0, SHOWN_MAX)) + " " + rest(names));
        } else if (!names.isEmpty()) {
            add(label, String.join(", ", names));
        }
    }

    private static String rest(List<?> items) {
        return "and " + (items.size() - SHOWN_MAX) + " more; --json lists all";
    }

    void addBackup(BackupDescription backup) {
        add("cluster", backup.clusterId() + "  " + contents(backup));
        add("points", backup.firstPoint() + " to " + backup.lastPoint() + ", kept for " + Cells.time(backup.keep()));
        add("complete", completeness(backup));
        addNames("topics", backup.topics());
        addNames("groups", backup.groups());
        addNames("excluded", backup.excluded());
        addEach("behind", backup.behind(), Rows::behind);
        addEach("deleted", backup.deleted(), topic -> topic.name() + ", last seen " + topic.lastPoint());
        addEach("gap", backup.gaps(), Rows::gap);
        if (backup.isDamaged()) {
            add("DAMAGED", "the last point may need a missing or corrupt object; run 'tidemark backup verify'");
        }
    }

    void addStatus(BackupStatus status) {
        addEach("note", status.notes(), note -> note);
        addEach("PROBLEM", status.problems(), problem -> problem);
    }

    void addPoint(BackupDescription backup) {
        add(
                "point",
                backup.lastPoint() + "  " + contents(backup) + firstBehind(backup)
                        + (backup.isDamaged() ? "; DAMAGED" : ""));
    }

    /** Returns a clause that names the first part that is behind, or nothing. */
    static String firstBehind(BackupDescription backup) {
        List<Behind> behind = backup.behind();
        String more = behind.size() > 1 ? " (and " + (behind.size() - 1) + " more)" : "";
        return behind.isEmpty() ? "" : "; behind: " + behind(behind.get(0)) + more;
    }

    private static String contents(BackupDescription backup) {
        return count(backup.topics().size(), "topic") + ", "
                + count(backup.groups().size(), "group") + ", " + Cells.size(backup.sizeBytes());
    }

    private static String completeness(BackupDescription backup) {
        return backup.completeUpTo() == null
                ? "not yet: the first copy is unfinished"
                : "up to " + backup.completeUpTo();
    }

    static String behind(Behind behind) {
        return (behind.partition() == null ? "the groups' offsets" : behind.partition())
                + (behind.completeUpTo() == null ? ", in the first copy" : ", since " + behind.completeUpTo()) + ": "
                + behind.reason();
    }

    static String gap(Gap gap) {
        String cause = switch (gap.cause()) {
            case DELETED_BEFORE_COPY -> "deleted before they were copied";
            case LOST_IN_CLUSTER -> "the cluster had lost them";
            case LOST_IN_BACKUP -> "in a missing or corrupt object";
        };
        return gap.partition() + ", offsets " + gap.fromOffset() + " to " + (gap.toOffset() - 1) + ": " + cause;
    }

    static String count(long count, String noun) {
        return count + " " + noun + (count == 1 ? "" : "s");
    }
}
